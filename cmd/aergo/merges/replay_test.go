package merges

import (
	"testing"

	rowkey "aergo/repo/state/key"

	"aergo/repo"
)

// TestReplaySetFindsRowOfAssignment checks which row an assignment refers to, including rows whose keys
// contain the separators ":" and "=".
func TestReplaySetFindsRowOfAssignment(t *testing.T) {
	rows := func(keys ...string) []changedRow {
		var ops []repo.Operation
		for _, k := range keys {
			ops = append(ops, repo.Operation{Table: "t", Key: []rowkey.Component{rowkey.Text(k)}})
		}
		return changedRows(ops)
	}
	for _, c := range []struct {
		rows []changedRow
		arg  string
		at   int
		rest string
	}{
		{rows("a"), "n=5", 0, "n=5"},
		{rows("a"), "t/a:n=5", 0, "n=5"},
		{rows("a"), "n=t/a:5", 0, "n=t/a:5"},
		{rows("a"), `n:={"x":1}`, 0, `n:={"x":1}`},
		{rows("a"), "t/b:n=5", -1, "t/b:n=5"},
		{rows("a", "a"), "n=5", 0, "n=5"},
		{rows("a", "b"), "n=5", -1, "n=5"},
		{rows("a", "b"), "t/b:n:=5", 1, "n:=5"},
		{rows("a", "a:b"), "t/a:b:n=5", 1, "n=5"},
		{rows("a=1", "b"), "t/a=1:n=5", 0, "n=5"},
		{nil, "n=5", -1, "n=5"},
	} {
		if at, rest := matchRow(c.rows, c.arg); at != c.at || rest != c.rest {
			t.Errorf("%q means row %d and %q, want %d and %q", c.arg, at, rest, c.at, c.rest)
		}
	}
}
