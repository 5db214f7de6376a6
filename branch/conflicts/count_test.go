package conflicts_test

import (
	"fmt"
	"reflect"
	"testing"

	"aergo/branch/conflicts"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/state"
	"aergo/table/cellmerge"
)

// recount updates the count of listed transactions in after, and returns the new state and the count.
func recount(t *testing.T, before, after snapshot) (snapshot, uint64) {
	t.Helper()
	edits, err := conflicts.Recount(t.Context(), before.Tree, after.Tree, conflicts.Known{})
	must.Do(t, err)
	after = after.with(t, edits...)
	n, _, err := conflicts.ListedCount(t.Context(), after.Tree)
	must.Do(t, err)
	return after, n
}

func TestTheCountDependsOnlyOnTheRecords(t *testing.T) {
	twoCells := conflictBetween(1, 2)
	twoCells.Open["m"] = twoCells.Open["n"]
	kinds := []struct {
		row    cellmerge.Row
		listed uint64
	}{{}, {}, {}, {conflictBetween(1, 2), 1}, {conflictBetween(1, 2, 3), 2}, {twoCells, 1}, {hiddenRow(rowWith(t, 1)), 1}}

	r := random.New(t)
	s, rows, listed := emptySnapshot(t), map[string]cellmerge.Row{}, map[string]uint64{}
	for range 300 {
		row, kind := fmt.Sprint(r.IntN(3)), kinds[r.IntN(len(kinds))]
		rows[row], listed[row] = kind.row, kind.listed
		var n uint64
		s, n = recount(t, s, s.withRows(t, rows))
		wantEqual(t, "count", n, listed["0"]+listed["1"]+listed["2"])

		upgraded := emptySnapshot(t).withRows(t, rows)
		upgraded, _ = recount(t, upgraded, upgraded)
		wantEqual(t, "root of a state that is counted for the first time", upgraded.Root(), s.Root())
	}
}

func TestAMalformedCountIsRefused(t *testing.T) {
	s := emptySnapshot(t).with(t, state.Edit{Key: []byte("\x30listed"), Value: []byte{0x81}})
	if _, err := conflicts.Recount(t.Context(), s.Tree, s.Tree, conflicts.Known{}); err == nil {
		t.Error("it was accepted")
	}
}

// The known cells are false here, which shows where the answer comes from.
func TestKnownCellsStandInOnlyForTheSameRecords(t *testing.T) {
	written := emptySnapshot(t).withRows(t, map[string]cellmerge.Row{"a": conflictBetween(1, 2)})
	known := conflicts.Known{Root: written.Root(), Cells: []conflicts.OpenCell{{Row: "known"}}}
	list := func(known conflicts.Known, s snapshot) (rows []string) {
		must.Do(t, known.EachCell(t.Context(), s.Tree, func(row, _ string, _ cellmerge.Cell) { rows = append(rows, row) }))
		return rows
	}
	otherRow := state.Edit{Key: []byte("\x10row"), Value: []byte{0x80}}
	wantEqual(t, "the same records", list(known, written.with(t, otherRow)), []string{"known"})
	wantEqual(t, "nothing known", list(conflicts.Known{Root: written.Root()}, written), []string{"a"})
	wantEqual(t, "another value", list(known, written.withRows(t, map[string]cellmerge.Row{"a": conflictBetween(1, 3)})), []string{"a"})
	wantEqual(t, "a resolved cell", list(known, written.withRows(t, map[string]cellmerge.Row{"a": {}})), nil)
}

func TestRecordsOfCellsAreThoseOfASet(t *testing.T) {
	r, set := random.New(t), emptySnapshot(t).conflictSet(t)
	var cells []conflicts.OpenCell
	for i := range 3000 { // enough for several workers
		row, open := fmt.Sprint(i), map[string]cellmerge.Cell{}
		for _, field := range []string{"a", "b", "c"}[:1+r.IntN(3)] {
			open[field] = conflictBetween([]int64{1, 2, 3}[:2+r.IntN(2)]...).Open["n"]
			cells = append(cells, conflicts.OpenCell{Row: row, Field: field, Cell: open[field]})
		}
		set.SetRow(row, cellmerge.Row{Fields: rowWith(t, 1), Open: open})
	}
	records, err := conflicts.RecordsOf(t.Context(), cells, 2)
	must.Do(t, err)
	if !reflect.DeepEqual(records, set.Edits()) {
		t.Error("the records differ")
	}
}
