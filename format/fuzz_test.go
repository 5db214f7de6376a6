package format

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"unicode/utf8"

	"aergo/internal/test/must"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// sortedRows sorts tab and returns its rows. It returns false if sorting fails because of a duplicate or
// overlong key, and fails the test on any other error.
func sortedRows(t *testing.T, tab *Table) ([]testRow, bool) {
	if err := tab.Sort(); err != nil {
		if !errors.Is(err, ErrDuplicate) && !errors.Is(err, ErrLimit) {
			t.Fatal(err)
		}
		return nil, false
	}
	var rows []testRow
	err := tab.Each(func(i int, tuple, row []byte) error {
		if err := table.CheckRow(row); err != nil {
			return err
		}
		if _, err := key.Decode(tuple); err != nil {
			return err
		}
		rows = append(rows, testRow{bytes.Clone(tuple), bytes.Clone(row)})
		return nil
	})
	must.Do(t, err)
	return rows, true
}

// statedTypes returns the key columns of tab, and the type that was inferred for each column.
func statedTypes(tab *Table) (keyNames []string, types map[string]value.Type) {
	types = map[string]value.Type{}
	for _, c := range tab.Columns() {
		types[c.Name] = c.Type
		if c.Key {
			keyNames = append(keyNames, c.Name)
		}
	}
	return keyNames, types
}

func FuzzReadCSV(f *testing.F) {
	f.Add([]byte("id,v\n1,a\n2,\"b\"\"c\"\r\n"), false)
	f.Add([]byte("\ufeffid,v,w\nx,1.50,\n\"y\n\",-2,true\n"), true)
	f.Add([]byte("id\n0 \n\"\""), false)
	f.Add([]byte("id\n0,\n\"\""), false)
	f.Add([]byte("id,  0,"), false)
	f.Add([]byte(multicodec), false)
	f.Fuzz(func(t *testing.T, in []byte, withNull bool) {
		opt := Options{Key: []string{"id"}}
		if withNull {
			opt.Null = ptr("")
		}
		tab, err := ReadCSV(bytes.NewReader(in), opt)
		if err != nil {
			var place *Error
			if !errors.As(err, &place) {
				t.Fatalf("%v has no place", err)
			}
			return
		}
		rows, ok := sortedRows(t, tab)
		if !ok {
			return
		}
		once := writeCSV(t, tab, CSVOptions{Null: opt.Null})
		again, err := ReadCSV(bytes.NewReader([]byte(once)), opt)
		if err != nil {
			t.Fatalf("%q is refused: %v", once, err)
		}
		if err := checkRows(again, rows); err != nil {
			t.Fatalf("%q: %v", once, err)
		}
		if twice := writeCSV(t, again, CSVOptions{Null: opt.Null}); once != twice {
			t.Fatalf("%q is written again as %q", once, twice)
		}
	})
}

func FuzzReadJSON(f *testing.F) {
	f.Add([]byte(`[{"id":1,"a":{"b":[1,{"c":null}]}},{"id":"x","a.b":1.50}]`))
	f.Add([]byte("{\"key\":\"5\",\"fields\":{\"v\":{\"$bytes\":\"AA==\"}}}\n{\"key\":-7,\"fields\":{}}"))
	f.Add([]byte(`{"id":"\u00e9\ud83d\ude00","$$value":{"$value":1,"x":{}}}`))
	f.Fuzz(func(t *testing.T, in []byte) {
		tab, err := ReadJSON(bytes.NewReader(in), Options{Key: []string{"id"}})
		if err != nil {
			var place *Error
			if !errors.As(err, &place) || place.Line == 0 {
				t.Fatalf("%v has no place", err)
			}
			return
		}
		rows, ok := sortedRows(t, tab)
		if !ok {
			return
		}
		keyNames, types := statedTypes(tab)
		if types["id"] == value.TypeAny && len(rows) > 0 {
			return // exported keys do not distinguish texts from integers
		}
		var b bytes.Buffer
		write(t, NewJSONLinesWriter(&b), nil, rows)
		again, err := ReadJSON(bytes.NewReader(b.Bytes()), Options{Key: keyNames, Types: types})
		if err != nil {
			t.Fatalf("%s is refused: %v", &b, err)
		}
		if err := checkRows(again, rows); err != nil {
			t.Fatalf("%s: %v", &b, err)
		}
	})
}

func FuzzCheckJSONAgreesWithEncodingJSON(f *testing.F) {
	for _, s := range []string{`{"a":[1,-0.5e+3,"\u00e9\\"],"b":{}} `, "[01]", `"\x"`, "nul", "", "1.", "{,}", "\x00", "0\x00"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, in []byte) {
		var r value.JSONReader
		r.Begin(in)
		err := errors.Join(r.Skip(), r.End())
		got, want := err == nil, json.Valid(in) && utf8.Valid(in)
		// Two differences are expected: encoding/json accepts an unpaired surrogate, and it accepts duplicate
		// member names.
		if got != want && (got || !bytes.Contains(bytes.ToLower(in), []byte(`\ud`)) && !strings.Contains(err.Error(), "stands twice")) {
			t.Fatalf("%q: %v, encoding/json says %v", in, err, want)
		}
	})
}
