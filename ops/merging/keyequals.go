package merging

import (
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/merge/lineage"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// A row that moves to another key is created anew, so the merge does not see that both sides have changed
// one of its numbers alike. Nor could a change that waits under the old key be applied under the new one. So
// such changes are staged again once the rows have moved, as keycells.go does with conflicts.

// equalRow is a row in which both sides have made an equal change.
type equalRow struct {
	*openRow               // only its keys
	old, now []value.Field // the numbers at the merge base, and on both sides
	work     lineage.Work  // what is in effect on a side
}

// noteEqualChanges adds the table's rows with equal changes to f.equal.
func (f *rowFollower) noteEqualChanges(r *rowVersions) {
	if r.at[0] == "" || r.at[1] == "" || f.choosesSide() || f.followsGit() {
		return
	}
	var work lineage.Work
	for _, key := range slices.Compact(slices.Sorted(slices.Values(r.keys()))) {
		work = append(work, f.work[key]...)
	}
	if len(work) < 2 {
		return
	}

	past := f.past.History()
	ours, theirs := past.Row(f.heads[0].ID, r.at[0]), past.Row(f.heads[1].ID, r.at[1])
	row := equalRow{openRow: &openRow{of: f.keyChange, oldKey: f.tupleOf(r.key)}}
	for _, old := range table.FieldList(past.Row(f.shared.ID, r.key).Fields) {
		now := ours.Cell(old.Name).Shown()
		isAlike := value.IsNumber(old.Enc) && value.IsNumber(now) && !value.Equal(now, old.Enc) && value.Equal(now, theirs.Cell(old.Name).Shown())
		if isAlike && f.policy().AreTwoChanges(f.ctx, f.ledger, f.past, old.Name, work) {
			row.old, row.now = append(row.old, old), append(row.now, value.Field{Name: old.Name, Enc: now})
		}
	}
	if f.takenKeys[r.key] { // it returns under the key that it has on a side
		row.oldKey, row.newKey = nil, f.tupleOf(r.at[0])
		if f.theirsRekeyed {
			row.newKey = f.tupleOf(r.at[1])
		}
	}
	if row.old != nil {
		isAbsent := func(o lineage.Operation) bool {
			return !past.Has(f.heads[0].ID, o.Tx) && !past.Has(f.heads[1].ID, o.Tx)
		}
		row.work = slices.DeleteFunc(work, isAbsent)
		f.equal = append(f.equal, row)
	}
}

// askAboutEqualChanges stages the changes of k.equal on top of head, and returns the new head. It skips a
// change that waits with its transaction: an answer would apply it without the rest.
func (k keySetter) askAboutEqualChanges(head branch.Block) (branch.Block, error) {
	records, err := conflicts.Open(k.ctx, k.ledger.State(head))
	if err != nil {
		return head, err
	}
	var neutral, change []table.Spec
	for _, r := range k.equal {
		followMoves([]*openRow{r.openRow}, r.of, k.moves[r.of.table].moves, true)
		merged, _, err := k.ledger.State(head).Get(k.ctx, rowkey.RowFromEncoded(r.of.table, r.newKey))
		if err != nil {
			return head, err
		}
		for i, now := range r.now {
			waits := func(o lineage.Operation) bool { return o.Op.ValueOf(now.Name) != nil && records.Status(o.Tx).IsAbsent }
			if shown, _ := table.Lookup(merged, now.Name); value.Equal(shown, now.Enc) && !slices.ContainsFunc(r.work, waits) {
				neutral = append(neutral, r.of.newSpec(table.Put, r.newKey, r.old[i:i+1]))
				change = append(change, r.of.newSpec(table.Put, r.newKey, r.now[i:i+1]))
			}
		}
	}
	if err := records.Err(); err != nil {
		return head, err
	}
	if change == nil {
		return head, nil
	}
	k.takenKeys = nil // these rows are back, and their changes may wait
	head, err = k.mergeForks(head, neutral, [][]table.Spec{change, change})
	if err != nil {
		return head, k.blameMove(k.equal[0].of, true, err)
	}
	return head, nil
}
