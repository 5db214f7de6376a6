package explain

import (
	"testing"

	"aergo/table"
	"aergo/table/value"
)

// The base version of a conflict is unknown if the row that the author saw is not available locally, or if
// the available row is a different version.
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
		row   *trackedRow
		field string
		known bool
	}{
		"no state":              {put, nil, "n", false},
		"another value":         {put, &trackedRow{row: row}, "n", false},
		"no row":                {put, &trackedRow{}, "", false},
		"another version":       {table.Op{Code: table.Del, Key: []byte("k"), RowSeen: other[:]}, &trackedRow{row: row}, "", false},
		"the version":           {table.Op{Code: table.Del, Key: []byte("k"), RowSeen: version[:]}, &trackedRow{row: row}, "", true},
		"a row that it makes":   {table.Op{Code: table.Insert, Key: []byte("k")}, &trackedRow{row: row}, "", true},
		"a number to add to":    {table.Op{Code: table.Incr, Key: []byte("k")}, &trackedRow{row: row}, "n", true},
		"a number that is gone": {table.Op{Code: table.Incr, Key: []byte("k")}, nil, "n", false},
	} {
		d := conflictBuilder{ops: []table.Op{c.op}, first: map[string]int{"k": 0}, authorRows: map[string]*trackedRow{}}
		if c.row != nil {
			d.authorRows["k"] = c.row
		}
		if got := d.baseVersion(&d.ops[0], c.field); got.Known != c.known || !c.known && (got.Exists || got.Value != nil) {
			t.Errorf("%s: base is %+v", name, got)
		}
	}
}
