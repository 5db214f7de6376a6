package imports

import (
	"bytes"
	"slices"
	"strings"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/manner"
	"aergo/contract/table/operation"
	"aergo/contract/table/spelling"
	"aergo/contract/value"
	"aergo/repo/edit"
)

// rowDiffer compares rows of a file with those of the table. Columns that the file does not have stay as they
// are, and so does what the file writes only differently.
type rowDiffer struct {
	table    string
	format   string
	isCSV    bool // which does not tell types, nor null, a missing field and an empty text
	columns  map[string]table.Column
	byField  map[string]bool
	asStored bool                    // rows of the file are fields and values as the table has them
	args     []table.Arg             // memory
	whole    func(enc []byte) []byte // returns all that a long value holds, or the value itself if that cannot be read
	defaults []value.Field           // of new rows, in columns that the file does not have
	restyled manner.Tally
	counted  table.Tallies // the counters whose numbers are written
}

// newRowDiffer returns a differ for a file whose columns are in the schema.
func newRowDiffer(req *Request, schema *table.Schema, columns []format.Column, whole func([]byte) []byte) *rowDiffer {
	d := &rowDiffer{
		table: req.Table, format: req.Format, isCSV: req.Format != "json", whole: whole, asStored: true,
		columns: map[string]table.Column{}, byField: map[string]bool{}, restyled: manner.Tally{},
	}
	for _, c := range columns {
		column, ok := schema.Column(c.Name)
		if !ok || c.Key {
			continue
		}
		d.columns[c.Name] = column
		d.byField[column.Field()] = true
		d.asStored = d.asStored && column.ID == "" && (column.Digits == 0 || int(column.Digits) == c.Digits)
	}
	d.defaults = slices.DeleteFunc(edit.DefaultsOf(req.Table, schema), func(f value.Field) bool { return d.byField[f.Name] })
	d.asStored = d.asStored && len(d.defaults) == 0
	return d
}

// diff returns the operation, valid until the next one, that makes a row of the table, nil for none, that of the file, and false if it
// is that already.
func (d *rowDiffer) diff(tuple, old, data []byte) (table.Op, bool) {
	if old != nil && d.asStored && bytes.Equal(old, data) {
		return table.Op{}, false
	}
	op := table.Op{Code: table.Put, Table: d.table, Tuple: tuple, SawRow: old != nil, Fields: d.args[:0]}
	if old == nil && d.asStored && d.isCSV { // so fields are called as their columns
		for name, enc := range table.Fields(data) {
			op.Fields = append(op.Fields, table.Arg{Name: d.columns[string(name)].Name, Value: enc})
		}
		d.args = op.Fields
		return op, true
	}
	had := table.FieldList(old)
	var there map[string]bool
	if !d.isCSV && old != nil {
		there = map[string]bool{}
	}
	for name, enc := range table.Fields(data) {
		column, ok := d.columns[string(name)]
		if !ok {
			column.Name = string(name)
		}
		field := column.Field()
		if there != nil {
			there[field] = true
		}
		var was []byte
		at, ok := slices.BinarySearchFunc(had, field, func(f value.Field, name string) int { return strings.Compare(f.Name, name) })
		if ok {
			was = had[at].Enc
		}
		if ok && d.same(was, enc, column.Type) || !ok && old != nil && d.isCSV && spelling.SamePlain(nil, enc) {
			continue
		}
		if ok {
			d.restyled.See(column.Name, string(value.AppendPlain(nil, was)), string(value.AppendPlain(nil, enc)))
		}
		if column.Counter && old != nil {
			d.counted.Set(d.table, column.Name)
		}
		fitted, _ := spelling.Fit(enc, column.Type, int(column.Digits))
		op.Fields = append(op.Fields, table.Arg{Name: field, Value: fitted, Seen: operation.Found(was)})
	}
	if there != nil {
		for _, f := range had {
			if d.byField[f.Name] && !there[f.Name] {
				op.Fields = append(op.Fields, table.Arg{Name: f.Name, Value: value.AppendAbsent(nil), Seen: operation.Found(f.Enc)})
			}
		}
	}
	if old == nil {
		for _, f := range d.defaults {
			op.Fields = append(op.Fields, table.Arg{Name: f.Name, Value: f.Enc})
		}
	}
	slices.SortFunc(op.Fields, func(a, b table.Arg) int { return strings.Compare(a.Name, b.Name) })
	d.args = op.Fields
	return op, old == nil || len(op.Fields) > 0
}

// same says whether a value of the file is the one that the table has.
func (d *rowDiffer) same(was, enc []byte, t value.Type) bool {
	if value.HasChanges(was) {
		was = d.whole(was)
	}
	if value.Equal(was, enc) || d.isCSV && spelling.SamePlain(was, enc) || IsLostIn(d.format, t, was, enc) {
		return true
	}
	if text, ok := value.AsText(was); ok && d.isCSV && t == value.TypeAny && string(text) == "null" && value.KindOf(enc) == value.KindNull {
		return true // the text null and the value are one cell
	}
	a, _ := spelling.Fit(was, t, 0)
	b, _ := spelling.Fit(enc, t, 0)
	return value.Equal(a, b)
}
