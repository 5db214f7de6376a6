// Package form describes everything in a file except its table's values: a CSV file's dialect, titles and
// column order, or a workbook's formulas, styles and other sheets. A form is stored in fields of a row,
// so that every clone can write the file as its authors know it.
//
// Differences that arise merely from saving a file with another program do not count as a change of form. The
// package does not access a repository.
package form

import (
	"encoding/json"
	"errors"
	"slices"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/hint"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// The fields in which a working file's form is stored, in the row that describes the file. A file with
// aergo's default form has none of these fields.
const (
	LayoutField   = "layout"   // Layout, as JSON in a text
	WorkbookField = "workbook" // bytes
	TemplateField = "template" // bytes
)

// Form is the form of one file. The zero value is the form of a new file.
type Form struct {
	Layout
	Amendments Amendments // changes since Layout or Template was stored
	Template   []byte     // template of a document; nil for other files
	Workbook   []byte     // the workbook without its table's values; nil for other formats
	Details    Details    // changes since Workbook was stored

	Order workbook.Order // places the rows that Workbook lacks; it is not stored
	// Beside, for a form without a Workbook, is a workbook that gets the table as a further sheet. It is not
	// stored.
	Beside []byte
}

// Layout describes how a CSV file is written, or where a workbook's table is.
type Layout struct {
	format.Dialect
	Decimal   string `json:"decimal,omitempty"` // the decimal mark, if the user has specified it
	Sheet     string `json:"sheet,omitempty"`
	HeaderRow int    `json:"header_row,omitempty"`
	Below     int    `json:"below,omitempty"` // number of rows below the table
	// Fields maps the form's column names to the names under which rows store the columns' values, where the
	// two differ. The stored names stay the same when columns are renamed.
	Fields map[string]string `json:"fields,omitempty"`
}

// File holds the content of a parsed file, and the options with which it was read. Its Rows are sorted.
type File struct {
	Format  string
	Data    []byte // needed only for a workbook or a document
	Rows    *format.Table
	Options format.Options
	// OmitsTitle keeps the lines above a CSV header out of the form, since they are stored separately (see
	// package frame).
	OmitsTitle  bool
	TableSheets []string // as in workbook.Format
}

// Has reports whether files of a format have a form.
func Has(formatName string) bool {
	return formats.IsSeparated(formatName) || formats.HasForm(formatName) || formats.MayBeDocument(formatName)
}

// FromFile returns the form of a file. The file's columns must have the same names as in schema.
func FromFile(file File, schema *table.Schema) (f Form, err error) {
	switch opt := file.Options; {
	case formats.IsSeparated(file.Format):
		f.Dialect, f.Unsorted = file.Rows.Dialect(), false
		if file.OmitsTitle {
			f.Preamble = ""
		}
		if opt.Decimal != 0 {
			f.Decimal = string(opt.Decimal)
		}
		if slices.Equal(f.Columns, visibleColumns(schema)) {
			f.Columns = nil
		}
		if file.Format == "tsv" && f.Delimiter == "\t" {
			f.Delimiter = ""
		} else if file.Format == "tsv" && f.Delimiter == "" && len(file.Rows.Columns()) > 1 {
			f.Delimiter = ","
		}
		if len(f.Columns)+len(f.Notations) == 0 {
			return f, nil
		}
	case formats.HasForm(file.Format):
		return FromBook(Book{file}, []*table.Schema{schema}, workbook.Manifest{})
	case file.syntax() != nil:
		if err := f.loadTemplate(file); err != nil {
			return f, err
		}
	default:
		return f, nil
	}

	f.Fields = renamedFields(schema)
	return f, nil
}

// renamedFields maps column names to field names, for the columns where the two differ.
func renamedFields(schema *table.Schema) map[string]string {
	fields := map[string]string{}
	for _, c := range schema.Columns {
		if c.Field() != c.Name {
			fields[c.Name] = c.Field()
		}
	}
	return fields
}

// visibleColumns returns the columns that a new file of a table has.
func visibleColumns(schema *table.Schema) (names []string) {
	for _, c := range format.SchemaColumns(schema) {
		if c.Name != hiddenkey.Column || !c.Key {
			names = append(names, c.Name)
		}
	}
	return names
}

// Store adds field changes to the operation put, so that f replaces the form that is stored in row. The
// argument row is nil if the row does not exist yet.
func (f *Form) Store(put *table.Spec, row []byte) error {
	layout, err := json.Marshal(f.Layout)
	for _, field := range []struct {
		value.Field
		isNone bool
	}{
		{value.Field{Name: LayoutField, Enc: value.AppendText(nil, string(layout))}, string(layout) == "{}"},
		{value.Field{Name: WorkbookField, Enc: value.AppendBytes(nil, f.Workbook)}, f.Workbook == nil},
		{value.Field{Name: TemplateField, Enc: value.AppendBytes(nil, f.Template)}, f.Template == nil},
	} {
		switch old, had := table.Lookup(row, field.Name); {
		case field.isNone && had:
			put.Unset = append(put.Unset, field.Name)
		case !field.isNone && string(old) != string(field.Enc):
			put.Fields = append(put.Fields, field.Field)
		}
	}
	for field := range table.Fields(row) {
		if IsAmendment(string(field)) {
			put.Unset = append(put.Unset, string(field))
		}
	}
	old, _ := DetailsIn(row, func(enc []byte) ([]byte, error) { return enc, nil }) // cannot fail
	StoreDetails(put, old, f.Details)
	return err
}

// LayoutIn returns the [Layout] that is stored in a row of the table of tracked files. It fails if the layout
// is so long that it is stored outside the row.
func LayoutIn(row []byte) (l Layout, err error) {
	enc, _ := table.Lookup(row, LayoutField)
	text, _ := value.AsText(enc)
	err = json.Unmarshal(text, &l)
	return l, err
}

// FromRow returns the form that a row holds. loadValue returns the full content of a field's value, which may
// be stored outside the row if it is long.
func FromRow(row []byte, loadValue func(enc []byte) ([]byte, error)) (f Form, err error) {
	for _, name := range []string{LayoutField, WorkbookField, TemplateField} {
		enc, there := table.Lookup(row, name)
		if !there {
			continue
		}
		if enc, err = loadValue(enc); err != nil {
			return f, err
		}
		text, isText := value.AsText(enc)
		book, isBytes := value.AsBytes(enc)
		switch {
		case name == WorkbookField && isBytes:
			f.Workbook = book
		case name == TemplateField && isBytes:
			f.Template = append([]byte{}, book...) // non-nil even if empty
		case name != LayoutField || !isText || json.Unmarshal(text, &f.Layout) != nil:
			return f, hint.With(errors.New("it is damaged"),
				"the stored formatting of the table's file is damaged, but the rows are not; aergo export TABLE writes them without it")
		}
	}
	for field, enc := range table.Fields(row) {
		if !IsAmendment(string(field)) {
			continue
		}
		if enc, err = loadValue(enc); err != nil {
			return f, err
		}
		if f.Amendments == nil {
			f.Amendments = Amendments{}
		}
		text, _ := value.AsText(enc)
		f.Amendments[string(field)] = string(text)
	}
	if f.Workbook != nil {
		f.Details, err = DetailsIn(row, loadValue)
	}
	return f, err
}
