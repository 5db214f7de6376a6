package explain

import (
	"testing"

	"aergo/table"
	"aergo/table/value"
)

// The base version is unknown if the row that an author saw is not here, or another one is.
func TestBaseThatIsNotHere(t *testing.T) {
	row, err := table.AppendRow(nil, []value.Field{{Name: "n", Enc: value.AppendInt(nil, 1)}})
	if err != nil {
		t.Fatal(err)
	}
	other := value.Seen(value.AppendInt(nil, 2))
	version := table.Version(row)
	put := table.Op{Code: table.Put, Key: []byte("k"), SawRow: true, Fields: []table.Arg{{Name: "n", Seen: other[:]}}}
	for name, c := range map[string]struct {
		op    table.Op
		row   *heldRow
		field string
		known bool
	}{
		"no state":              {put, nil, "n", false},
		"another value":         {put, &heldRow{row: row}, "n", false},
		"no row":                {put, &heldRow{}, "", false},
		"another version":       {table.Op{Code: table.Del, Key: []byte("k"), RowSeen: other[:]}, &heldRow{row: row}, "", false},
		"the version":           {table.Op{Code: table.Del, Key: []byte("k"), RowSeen: version[:]}, &heldRow{row: row}, "", true},
		"a row that it makes":   {table.Op{Code: table.Insert, Key: []byte("k")}, &heldRow{row: row}, "", true},
		"a number to add to":    {table.Op{Code: table.Incr, Key: []byte("k")}, &heldRow{row: row}, "n", true},
		"a number that is gone": {table.Op{Code: table.Incr, Key: []byte("k")}, nil, "n", false},
	} {
		d := conflictBuilder{ops: []table.Op{c.op}, first: map[string]int{"k": 0}, seen: map[string]*heldRow{}}
		if c.row != nil {
			d.seen["k"] = c.row
		}
		if got := d.baseVersion(&d.ops[0], c.field); got.Known != c.known || !c.known && (got.Exists || got.Value != nil) {
			t.Errorf("%s: base is %+v", name, got)
		}
	}
}
