package conflicts_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"

	"aergo/branch/conflicts"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/cellmerge"
)

// manyOpen returns a state with one hidden row, and n rows with conflicts whose keys are their numbers.
func manyOpen(t *testing.T, n int) snapshot {
	t.Helper()
	rows := map[string]cellmerge.Row{"hidden": hiddenRow(rowWith(t, 1))}
	for i := range n {
		rows[fmt.Sprint(i)] = conflictBetween(1, 2)
	}
	return emptySnapshot(t).withRows(t, rows)
}

// meteredNodes counts the nodes that are read, and fails every read once err is set.
type meteredNodes struct {
	state.NodeReader
	reads atomic.Int64 // a cursor reads ahead in other goroutines
	err   error
}

func (m *meteredNodes) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	m.reads.Add(1)
	if m.err != nil {
		return nil, m.err
	}
	return m.NodeReader.Get(ctx, h)
}

func TestALargeSetReadsOnlyTheRowsThatItIsAskedAbout(t *testing.T) {
	s := manyOpen(t, 5000)
	nodes := &meteredNodes{NodeReader: s.nodes}
	k, err := conflicts.Open(t.Context(), state.New(nodes, s.Root()))
	must.Do(t, err)

	wantEqual(t, "an open row", k.Row("7"), conflictBetween(1, 2))
	wantEqual(t, "a hidden row", k.Row("hidden"), hiddenRow(rowWith(t, 1)))
	wantEqual(t, "watched", [2]bool{k.Watches([]byte("8")), k.Watches([]byte("closed"))}, [2]bool{true, false})
	k.SetRow("9", cellmerge.Row{})
	wantEqual(t, "a decided row", [2]bool{k.Watches([]byte("9")), k.Row("9").Open != nil}, [2]bool{})
	wantEqual(t, "edits", summarizeEdits(k.Edits()), "-cell-cell")
	if n := nodes.reads.Load(); n > 40 {
		t.Errorf("%d nodes were read", n)
	}

	wantEqual(t, "open rows, without the decided one", len(k.Rows()), 5000)
	must.Do(t, k.Err())
}

func TestASetKeepsTheErrorOfALookup(t *testing.T) {
	s, broken := manyOpen(t, 1000), errors.New("broken")
	for name, lookup := range map[string]func(*conflicts.Set){
		"Row":     func(k *conflicts.Set) { k.Row("7") },
		"Watches": func(k *conflicts.Set) { k.Watches([]byte("7")) },
		"SetRow":  func(k *conflicts.Set) { k.SetRow("7", cellmerge.Row{}) },
		"Rows":    func(k *conflicts.Set) { k.Rows() },
	} {
		nodes := &meteredNodes{NodeReader: s.nodes}
		k, err := conflicts.Open(t.Context(), state.New(nodes, s.Root()))
		must.Do(t, err)
		nodes.err = broken
		lookup(k)
		if !errors.Is(k.Err(), broken) {
			t.Errorf("%s: %v", name, k.Err())
		}
	}
}

func TestDiffersComparesOneRow(t *testing.T) {
	a := manyOpen(t, 3)
	b := a.withRows(t, map[string]cellmerge.Row{"0": {}, "1": conflictBetween(1, 3), "hidden": hiddenRow(rowWith(t, 2))})
	for row, want := range map[string]bool{"0": true, "1": true, "hidden": true, "2": false, "closed": false} {
		got, err := conflicts.Differs(t.Context(), a.Tree, b.Tree, row)
		must.Do(t, err)
		wantEqual(t, row, got, want)
	}
	rows, err := conflicts.OpenRows(t.Context(), b.Tree)
	must.Do(t, err)
	wantEqual(t, "open rows", rows, []string{"1", "2", "hidden"})
}
