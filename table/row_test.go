package table

import (
	"bytes"
	"fmt"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/table/value"
)

// TestFinderAgreesWithLookup looks up fields of wide rows in random order, and compares a Finder with Lookup.
func TestFinderAgreesWithLookup(t *testing.T) {
	r := random.New(t)
	var rows [][]byte
	for n := range 3 {
		var fields []value.Field
		for i := range 400 + n {
			fields = append(fields, value.Field{Name: fmt.Sprintf("f%04d", 2*i), Enc: value.AppendUint(nil, uint64(r.Uint32()))})
		}
		row, err := AppendRow(nil, fields)
		must.Do(t, err)
		rows = append(rows, row)
	}
	var f Finder
	for range 5000 {
		row, name := rows[r.IntN(20)/9], fmt.Sprintf("f%04d", r.IntN(820))
		want, there := Lookup(row, name)
		if got, ok := f.Lookup(row, name); ok != there || !bytes.Equal(got, want) {
			t.Fatalf("%s is %x, %v, want %x, %v", name, got, ok, want, there)
		}
	}
}
