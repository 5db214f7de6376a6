package formats

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"

	"aergo/format"
	"aergo/internal/test/must"
	"aergo/table"
	"aergo/table/value"
)

// sample is a table with values that file formats tend to alter.
const sample = `[
{"id":1,"text":"=1+1","sum":2450.50,"long":1234567890123456789,"yes":true,"tags":["a",1],"raw":{"$bytes":"AP8="}},
{"id":2,"text":" 007\n\"x\",\t;","sum":-0.001,"long":-7,"yes":false,"tags":[],"raw":{"$bytes":""}},
{"id":3,"text":"","sum":null,"long":null,"yes":null,"tags":null,"raw":null},
{"id":4,"text":"x","sum":1000000000000000000000,"long":0,"yes":true,"tags":[],"raw":{"$bytes":"AA=="}}
]`

func read(t *testing.T, name, in string, opt format.Options) *format.Table {
	t.Helper()
	opt.Key = []string{"id"}
	tab, err := Read(name, strings.NewReader(in), opt)
	if err == nil {
		err = tab.Sort()
	}
	must.Do(t, err)
	return tab
}

func write(t *testing.T, f format.Format, tab *format.Table, before string) string {
	t.Helper()
	var b bytes.Buffer
	out := format.Output{
		Table: "items", Null: nullOf(f), Columns: func() ([]format.Column, error) { return tab.Columns(), nil },
		Rows: func(fn func(tuple, row []byte) error) error {
			return tab.Each(func(_ int, tuple, row []byte) error { return fn(tuple, row) })
		},
	}
	if before != "" {
		out.Before = io.NewSectionReader(strings.NewReader(before), 0, int64(len(before)))
	}
	w, err := f.NewWriter(&b, out)
	must.Do(t, err)
	must.Do(t, tab.Each(func(_ int, tuple, row []byte) error { return w.WriteRow(tuple, row) }))
	must.Do(t, errors.Join(w.Close(), w.Close()))
	return b.String()
}

// nullOf returns the null marker for CSV and TSV, which store only text, and nil for the other formats.
func nullOf(f format.Format) *string {
	word := "NULL"
	if f.Name() == "tsv" || f.Name() == "csv" {
		return &word
	}
	return nil
}

// TestEveryFormatHoldsATable writes a table in each format and reads it back with the columns' types stated.
// It then repeats both steps, writing over the existing file.
func TestEveryFormatHoldsATable(t *testing.T) {
	want := read(t, "json", sample, format.Options{})
	types := map[string]value.Type{}
	for _, c := range want.Columns() {
		types[c.Name] = c.Type
	}
	for _, f := range all {
		if f.Name() == "toml" { // TOML has neither null nor integers above 64 bits
			continue
		}
		t.Run(f.Name(), func(t *testing.T) {
			file := ""
			for range 2 {
				file = write(t, f, want, file)
				compare(t, read(t, "", file, format.Options{Types: types, Null: nullOf(f)}), want, HasForm(f.Name()))
			}
		})
	}
}

// compare checks that got has the same rows as want. Numbers may differ in scale. A sheet has null for
// whatever leaves its cell empty.
func compare(t *testing.T, got, want *format.Table, isSheet bool) {
	t.Helper()
	if got.Len() != want.Len() {
		t.Fatalf("%d rows, want %d", got.Len(), want.Len())
	}
	var rows [][]byte
	must.Do(t, want.Each(func(_ int, tuple, row []byte) error {
		rows = append(rows, bytes.Clone(tuple), bytes.Clone(row))
		return nil
	}))
	must.Do(t, got.Each(func(i int, tuple, row []byte) error {
		if !bytes.Equal(tuple, rows[2*i]) {
			t.Errorf("row %d has key %x, want %x", i, tuple, rows[2*i])
		}
		for _, f := range table.FieldList(rows[2*i+1]) {
			if isSheet && len(value.AppendPlain(nil, f.Enc)) == 0 {
				f.Enc = value.AppendNull(nil)
			}
			enc, ok := table.Lookup(row, f.Name)
			if !ok || !value.Equal(enc, f.Enc) {
				t.Errorf("row %d: %s is %s, want %s", i, f.Name, value.AppendJSON(nil, enc), value.AppendJSON(nil, f.Enc))
			}
		}
		return nil
	}))
}

func TestFormatsAreFound(t *testing.T) {
	tab := read(t, "json", `[{"id":1,"v":"x"}]`, format.Options{})
	for _, f := range all {
		for _, suffix := range f.Suffixes() {
			if got := ByFileName("A.B" + strings.ToUpper(suffix)); got == nil || got.Name() != f.Name() {
				t.Errorf("%s is %v, want %s", suffix, got, f.Name())
			}
		}
		if f.Name() == "tsv" || f.Name() == "csv" {
			continue
		}
		file := write(t, f, tab, "")
		compare(t, read(t, "", file, format.Options{}), tab, false)
		if !f.Begins([]byte(file)) {
			continue
		}
		if _, err := Read("csv", strings.NewReader(file), format.Options{Key: []string{"id"}}); !errors.Is(err, format.ErrFormat) ||
			err.Error() != "line 1: file is in "+f.Name()+" format, not csv" {
			t.Errorf("%s read as csv: %v", f.Name(), err)
		}
		// A truncated file must be refused without a panic.
		for _, n := range []int{len(file) / 2, len(file) - 5, 20} {
			var at *format.Error
			if _, err := Read(f.Name(), strings.NewReader(file[:n]), format.Options{Key: []string{"id"}}); !errors.As(err, &at) {
				t.Errorf("%s, %d bytes of %d: %v", f.Name(), n, len(file), err)
			}
		}
	}
	if ByFileName("people.xls") != nil || ByFileName("people") != nil {
		t.Error("a format is made up")
	}
	if _, err := ByName("xml"); !errors.Is(err, format.ErrFormat) {
		t.Error(err)
	}
}

func TestWritersRejectUnrepresentableValues(t *testing.T) {
	for name, c := range map[string]struct{ in, want string }{
		"parquet": {`[{"id":1,"v":"x"},{"id":2,"v":7}]`, "key 2, column v: a Parquet column needs values of one type, but this column has several types"},
		"sqlite":  {`[{"id":1,"v":1234567890123456.78}]`, "key 1, column v: 1234567890123456.78 would be rounded"},
		"ods":     {`[{"id":1,"v":"a\u0001"}]`, "key 1, column v: text has a control character, which a spreadsheet cannot hold"},
		"xlsx":    {`[{"id":1,"v":"` + strings.Repeat("x", 40000) + `"}]`, "key 1, column v: text exceeds a cell's limit of 32767 characters"},
	} {
		f, err := ByName(name)
		must.Do(t, err)
		tab := read(t, "json", c.in, format.Options{})
		w, err := f.NewWriter(io.Discard, format.Output{
			Table: "t", Columns: func() ([]format.Column, error) { return tab.Columns(), nil },
			Rows: func(fn func(tuple, row []byte) error) error {
				return tab.Each(func(_ int, tuple, row []byte) error { return fn(tuple, row) })
			},
		})
		if err == nil {
			err = tab.Each(func(_ int, tuple, row []byte) error { return w.WriteRow(tuple, row) })
		}
		if !errors.Is(err, format.ErrRefused) || err.Error() != c.want {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
	}
}

// A file of an unsupported kind is refused with an error that names the kind, even if some of its bytes look
// like CSV.
func TestForeignFilesAreNamed(t *testing.T) {
	for begin, want := range map[string]string{
		"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1\x00\nid,v\n1,2\n": "" +
			"file is a workbook in the old XLS format, which aergo cannot read",
		"PK\x03\x04\x14\x00\x00\x08\x00\x00mimetypeapplication/vnd.oasis.opendocument.text": "file is an OpenDocument file without sheets, which aergo cannot read",
		"\x1f\x8b\x08\x00": "file is compressed with gzip, which aergo cannot read",
	} {
		for _, name := range []string{"", "csv"} {
			if _, err := Read(name, strings.NewReader(begin), format.Options{Key: []string{"id"}}); !errors.Is(err, format.ErrForeign) ||
				err.Error() != want {
				t.Errorf("%q as %q: %v", begin, name, err)
			}
		}
	}
}
