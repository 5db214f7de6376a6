package importer

import (
	"bytes"
	"slices"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/importer/change"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/rowname"
	"aergo/table/value"
)

// RowName returns what people call a row of the file or of its copy. The column omitted is no part of it.
func (e *Edits) RowName(tuple []byte, omitted string) rowname.Name {
	var fields []value.Field
	for _, f := range []File{e.File, e.Copy} {
		if f.Rows == nil || fields != nil {
			continue
		}
		if r := f.rowAt(f.Rows.Find(tuple)); r != nil {
			fields = table.FieldList(r.data)
		}
		for i := range fields {
			fields[i].Name = f.Names[fields[i].Name]
		}
	}
	i, isChanged := slices.BinarySearchFunc(e.Changes, tuple, func(c format.Change, t []byte) int { return bytes.Compare(c.Tuple, t) })
	if fields == nil && isChanged && e.Changes[i].Removed { // there is no copy that has it
		fields = lists.Map(e.Changes[i].Fields, func(f format.FieldChange) value.Field { return value.Field{Name: f.Name, Enc: f.Before} })
	}
	fields = slices.DeleteFunc(fields, func(f value.Field) bool { return f.Name == "" || f.Name == omitted && len(fields) > 1 })
	components, _ := key.Decode(tuple) // a damaged key names no row
	return rowname.Of(e.Table.Schema, components, fields)
}

// NameRows returns the cells with the names of their rows, if their keys are hidden.
func (e *Edits) NameRows(cells change.Cells) change.Cells {
	if e.Table == nil || !hiddenkey.Is(e.Table.Schema.Key) {
		return cells
	}
	cells = slices.Clone(cells)
	for i, c := range cells {
		if name := e.RowName(key.Append(nil, key.Text(c.Key)), c.Field); name.Title != rowname.Empty { // an excerpt may lack the row
			cells[i].Row = name.String()
		}
	}
	return cells
}
