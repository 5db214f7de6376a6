package importer

import (
	"bytes"
	"slices"
	"strings"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/importer/change"
	"aergo/table"
)

// removedMembers returns the removal of the fields that the copy has in objects which an imported file states
// without them; see [format.Table.Replaces]. It covers the fields that no row of the file has, since the
// others are compared as columns.
func (e *Edits) removedMembers() (all change.List) {
	inFile := e.File.Names.Reversed()
	isGone := func(name string) bool { return e.Copy.Names[name] != "" && inFile[e.Copy.Names[name]] == "" }
	if e.File.Reading.once == nil || !slices.ContainsFunc(e.Copy.Rows.Columns(), func(c format.Column) bool { return isGone(c.Name) }) {
		return nil // a working file drops such a column
	}

	_ = e.Copy.Rows.Each(func(_ int, tuple, data []byte) error { // cannot fail: Sort has already read the rows
		has := e.File.rowAt(e.File.Rows.Find(tuple))
		if has == nil {
			return nil
		}
		var fields []format.FieldChange
		for name, enc := range table.Fields(data) {
			if isGone(string(name)) && e.File.Rows.Replaces(has.data, string(name)) {
				fields = append(fields, format.FieldChange{Name: e.Copy.Names[string(name)], Before: bytes.Clone(enc)})
			}
		}
		if len(fields) > 0 {
			all = append(all, format.Change{Tuple: bytes.Clone(tuple), Fields: fields})
		}
		return nil
	})
	return all
}

// withMembers returns f with the columns of a schema that it lacks only since no object has such a member.
func (f File) withMembers(schema *table.Schema) File {
	names := lists.Map(schema.Columns, func(c table.Column) string { return c.Name })
	return f.WithRoomFor(schema, slices.DeleteFunc(names, f.Rows.HasObjectOf))
}

// checkNewColumns fails if a file has columns that the table lacks. An object whose members are columns is
// not new, although it needs a column of its own once it is empty or null.
func checkNewColumns(t *Table, fresh []string) error {
	unknown := slices.DeleteFunc(slices.Clone(fresh), func(name string) bool {
		return slices.ContainsFunc(t.Schema.Columns, func(c table.Column) bool { return strings.HasPrefix(c.Name, name+".") })
	})
	if len(unknown) > 0 {
		return &UnknownColumnsError{Table: t.Name, Columns: unknown}
	}
	return nil
}
