package form

import (
	"bytes"
	"cmp"
	"io"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/format/locale"
	"aergo/table"
)

// NewWriter returns a writer of a table in this form. schema is the table's current schema, whose columns may
// have been renamed since the form was stored.
func (f *Form) NewWriter(formatName string, out io.Writer, t format.Output, schema *table.Schema) (format.RowWriter, error) {
	// Pass the keys to a workbook's writer even if the workbook does not show them. The writer matches old
	// and new rows by key, so that a row keeps its hyperlinks and formats when the row above it is deleted.
	if kind, err := formats.Workbook(formatName); f.Workbook != nil && err == nil {
		kind.Order = f.Order
		return kind.Fill(out, f.Workbook, t, f.renamedColumns(schema))
	}
	if formats.HasForm(formatName) {
		t.Sheet, t.Before = f.Sheet, io.NewSectionReader(bytes.NewReader(f.Beside), 0, int64(len(f.Beside)))
	}
	return keyless.Hide(t, func(t format.Output) (format.RowWriter, error) {
		if !formats.IsSeparated(formatName) {
			plain, err := formats.ByName(formatName)
			if err != nil {
				return nil, err
			}
			return plain.NewWriter(out, t)
		}
		d := f.dialect(schema)
		d.HidesUnnamed, d.Delimiter = true, f.dialectFor(formatName).Delimiter
		t.Guarded = true // people open working files in spreadsheets
		return t.NewCSVWriter(out, d)
	})
}

// renamedColumns maps the form's column names to the current names, where the two differ.
func (f *Form) renamedColumns(schema *table.Schema) map[string]string {
	then := map[string]string{}
	for name, field := range f.Fields {
		then[field] = name
	}
	out := map[string]string{}
	for _, c := range schema.Columns {
		old, known := then[c.Field()]
		if _, isOther := f.Fields[c.Field()]; !known && !isOther {
			old = c.Field()
		}
		if old != "" && old != c.Name {
			out[old] = c.Name
		}
	}
	return out
}

// dialect returns the form's CSV dialect, with the current column names.
func (f *Form) dialect(schema *table.Schema) format.Dialect {
	d, renamed := f.Dialect, f.renamedColumns(schema)
	d.Columns, d.Notations = f.OrderedColumns(schema), map[string]locale.Style{}
	for i, name := range d.Columns {
		d.Columns[i] = cmp.Or(renamed[name], name)
	}
	for name, written := range f.Notations {
		d.Notations[cmp.Or(renamed[name], name)] = written
	}
	return d
}

// LayoutsIn returns the form's date layouts, by current column name.
func (f *Form) LayoutsIn(schema *table.Schema) map[string]locale.Layout {
	d := f.dialect(schema)
	return d.Layouts()
}
