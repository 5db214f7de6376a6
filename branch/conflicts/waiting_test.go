package conflicts_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"aergo/branch/conflicts"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/execution"
)

func (s snapshot) reindexed(t *testing.T) snapshot {
	edits, err := conflicts.Reindex(t.Context(), s.Tree)
	must.Do(t, err)
	return s.with(t, edits...)
}

// The model is a state that is never indexed, so its Set reads all statuses. Indexing the model from scratch
// must give the same state as updating the index step by step.
func TestTheIndexOfWaitingTransactionsChangesNoAnswer(t *testing.T) {
	random.Each(t, 3, func(t *testing.T, seed uint64) {
		r, ctx := rand.New(rand.NewPCG(seed, 0)), t.Context()
		rows := []string{"", "a", "b", "c", "d", "e"}
		model, indexed := emptySnapshot(t), emptySnapshot(t)
		for round, isWanted := range []bool{true, true, true, false} {
			sets := [...]*conflicts.Set{model.conflictSet(t), indexed.conflictSet(t)}
			for i := range 600 {
				s := conflicts.Status{IsAbsent: true, EndsByEdit: r.IntN(2) == 0, Row: rows[r.IntN(len(rows))]}
				switch {
				case !isWanted && i > 9:
					s = conflicts.Status{}
				case round > 0 && r.IntN(2) == 0:
					continue
				}
				for _, set := range sets {
					set.SetStatus(tx(byte(1+i/300), uint64(i)), s)
				}
			}
			edit := &execution.Effect{Key: []byte(rows[1+round]), Kind: execution.EffectDelete}
			if sets[0].Watches(edit.Key) != sets[1].Watches(edit.Key) || sets[0].ApplyEdit(edit) != sets[1].ApplyEdit(edit) {
				t.Fatalf("round %d: the sets disagree about an edit", round)
			}
			model, indexed = model.with(t, sets[0].Edits()...), indexed.with(t, sets[1].Edits()...).reindexed(t)

			is, err := conflicts.IsIndexed(ctx, indexed.Tree)
			must.Do(t, err)
			if is != isWanted || model.reindexed(t).Root() != indexed.Root() {
				t.Fatalf("round %d: indexed is %v, or the index is not the one that the statuses give", round, is)
			}
			got, want := fmt.Sprint(conflicts.CountWaiting(ctx, indexed.Tree)), fmt.Sprint(conflicts.CountWaiting(ctx, model.Tree))
			if got != want {
				t.Errorf("round %d: the counts are %s, want %s", round, got, want)
			}
			if isWanted {
				checkLookups(t, indexed, rows[round])
			}
		}
	})
}

// checkLookups compares the lookups in an indexed state with a scan of all its statuses.
func checkLookups(t *testing.T, s snapshot, row string) {
	all, err := conflicts.Statuses(t.Context(), s.Tree)
	must.Do(t, err)
	where := func(keep func(cellmerge.Tx) bool) []cellmerge.Tx {
		return slices.DeleteFunc(slices.SortedFunc(maps.Keys(all), cellmerge.Tx.Compare), func(id cellmerge.Tx) bool { return !keep(id) })
	}

	got, err := conflicts.WaitingOn(t.Context(), s.Tree, row)
	must.Do(t, err)
	if want := where(func(id cellmerge.Tx) bool { return all[id].Waits() && all[id].Row == row }); !slices.Equal(got, want) {
		t.Errorf("%d wait on %q, want %d", len(got), row, len(want))
	}
	isSecond := func(batch object.Hash) bool { return batch[0] == 2 }
	got, err = conflicts.DifferingStatuses(t.Context(), s.Tree, emptySnapshot(t).Tree, isSecond)
	must.Do(t, err)
	if want := where(func(id cellmerge.Tx) bool { return isSecond(id.Batch) }); !slices.Equal(got, want) {
		t.Errorf("%d statuses of the second batch differ, want %d", len(got), len(want))
	}
}
