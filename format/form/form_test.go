package form_test

import (
	"errors"
	"strings"
	"testing"

	"aergo/format"
	"aergo/format/form"
	"aergo/internal/test/must"
	"aergo/table"
	"aergo/table/value"
)

func read(t *testing.T, text string) form.File {
	t.Helper()
	opt := format.Options{Key: []string{"id"}}
	rows, err := format.ReadCSV(strings.NewReader(text), opt)
	must.Do(t, err)
	must.Do(t, rows.Sort())
	return form.File{Format: "csv", Rows: rows, Options: opt}
}

func schema() *table.Schema {
	return &table.Schema{Key: []string{"id"}, Columns: []table.Column{
		{Name: "id", Type: value.TypeText},
		{Name: "a", Type: value.TypeText, Position: 1},
		{Name: "b", Type: value.TypeText, Position: 2},
	}}
}

// stored returns the row that holds the form of a file.
func stored(t *testing.T, file form.File) []byte {
	t.Helper()
	f, err := form.FromFile(file, schema())
	must.Do(t, err)
	var put table.Spec
	must.Do(t, f.Store(&put, nil))
	row, err := table.AppendRow(nil, put.Fields)
	must.Do(t, err)
	return row
}

func TestEveryCloneWritesTheFileAsItsAuthorKnowsIt(t *testing.T) {
	for text, isPlain := range map[string]bool{
		"id,a,b\nk,x,y\n":              true,
		"b,id,a\ny,k,x\n":              false,
		"id\ta\tb\nk\tx\ty":            false,
		"\ufeffid;a;b\r\nk;x;y\r\n":    false,
		"Our stock\n\nid,a,b\nk,x,y\n": false,
	} {
		file := read(t, text)
		row := stored(t, file)
		if isPlain != (table.FieldCount(row) == 0) {
			t.Errorf("of %q is stored %q", text, row)
		}

		f, err := form.FromRow(row, func(enc []byte) ([]byte, error) { return enc, nil })
		must.Do(t, err)
		var out strings.Builder
		columns := func() ([]format.Column, error) { return format.SchemaColumns(schema()), nil }
		w, err := f.NewWriter("csv", &out, format.Output{Columns: columns}, schema())
		must.Do(t, err)
		err = file.Rows.Each(func(_ int, tuple, row []byte) error { return w.WriteRow(tuple, row) })
		must.Do(t, errors.Join(err, w.Close()))
		if out.String() != text {
			t.Errorf("%q is written as %q", text, out.String())
		}
	}
}

func TestPeopleChangeAFormAndProgramsDoNot(t *testing.T) {
	names := map[string]string{"a": "a", "b": "b", "c": "c"}
	for text, want := range map[string]bool{
		"Our stock\n\nid,a,b\nl,v,w\n":                 false, // other values
		"\"Our stock\";;\r\n;;\r\nid;a;b\r\nk;x;y\r\n": false, // saved by a spreadsheet
		"Our stock\n\nid,b\nk,y\n":                     false,
		"Our stock\n\nid,a,b,c\nk,x,y,z\n":             false,
		"Our stock\n\nid,c,a,b\nk,z,x,y\n":             true,
		"Our stock\n\nid,b,a\nk,y,x\n":                 true,
		"Their stock\n\nid,a,b\nk,x,y\n":               false, // the title belongs to the frame, not the form
	} {
		d := form.Compare(read(t, "Our stock\n\nid,a,b\nk,x,y\n"), read(t, text), names, names)
		if d.Changed != want {
			t.Errorf("%q has changed the form: %v, want %v", text, d.Changed, want)
		}
	}
}
