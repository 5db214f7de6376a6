package rewrite

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table/execution"
	"aergo/table/migration"
)

// tiedRun is a run of tied transactions that is being reverted. It is reverted whole or not at all, and the
// inverses are tied too, so that a merge treats them likewise.
type tiedRun struct {
	start   uint64 // where the inverses begin in the pending batch
	refusal error  // set if one of its tables is to be left alone
	// isRecorded is set if it has a record. Its inverse then gets one, which has a data step on the tables
	// that it has rewritten.
	isRecorded bool
	isGroup    bool // it is no migration, but stands for a large transaction, and so does its inverse
}

// enterMigration updates u.migration before applied[last] is reverted. The later ones have had their turn.
func (u *reverter) enterMigration(applied []branch.TxTrace, last int) {
	follows := func(i int) bool {
		return i > 0 && i < len(applied) && applied[i].Batch.ID == applied[i-1].Batch.ID &&
			(applied[i].IsTied || applied[i].Group != "" && applied[i].Group == applied[i-1].Group)
	}
	switch {
	case follows(last + 1):
	case follows(last), migration.ReadRecord(applied[last].Statements).HasDataStep():
		u.migration = &tiedRun{start: u.pending.Count(), isGroup: applied[last].Group != ""}
		for i := last; i == last || follows(i+1); i-- {
			u.migration.refusal = cmp.Or(u.migration.refusal, u.kept.check(&applied[i]))
			u.migration.isRecorded = applied[i].Statements != nil
		}
	default:
		u.migration = nil
	}
}

// revertWhole is revertAll, but starts again without the groups of which that has kept a part.
func (u *reverter) revertWhole(applied []branch.TxTrace, w store.Writer, skipChanged bool) ([]SkippedTx, error) {
	kept, err := u.revertAll(applied, w, skipChanged)
	if err != nil {
		return kept, err
	}
	type groupID struct {
		batch object.Hash
		group string
	}
	byTx, isKept := map[exchange.TxID]SkippedTx{}, map[groupID]bool{}
	for _, x := range kept {
		byTx[x.Transaction] = x
	}
	var parts []SkippedTx
	for _, t := range applied {
		if x, ok := byTx[exchange.TxID{Batch: t.Batch.ID, Index: t.Index}]; ok && t.Group != "" && !isKept[groupID{t.Batch.ID, t.Group}] {
			parts, isKept[groupID{t.Batch.ID, t.Group}] = append(parts, x), true
		}
	}
	if parts == nil {
		return kept, nil
	}

	rest := slices.DeleteFunc(slices.Clone(applied), func(t branch.TxTrace) bool { return isKept[groupID{t.Batch.ID, t.Group}] })
	if len(rest) == 0 {
		return parts, errOverwritten()
	}
	if err := u.begin(u.tip, rest, u.kept, u.drops); err != nil {
		return nil, err
	}
	kept, err = u.revertWhole(rest, w, skipChanged)
	return append(kept, parts...), err
}

// checkNotCompletion refuses to revert the commit that completes a picked migration without that migration.
// The rows that it has converted would be back in the old units, beside the others.
func checkNotCompletion(ctx context.Context, r *plumbing.Repository, applied []branch.TxTrace, name string) error {
	if len(applied) == 0 {
		return nil
	}
	if record := migration.ReadRecord(applied[0].Statements); record == nil || !record.Completes {
		return nil
	}
	batch := applied[0].Batch
	_, end, isRange := strings.Cut(name, "..")
	if !isRange {
		if applied[len(applied)-1].Batch.ID != batch.ID { // a merge has brought it with other work
			return nil
		}
		commits, err := query.Of(r).CommitsOf(ctx, []object.Hash{batch.ID})
		if err != nil {
			return err
		}
		end = commits[0].Short()
	}
	return hint.With(fmt.Errorf("revert: %w: the commit %q completes the migration before it", edit.ErrRefused, batch.Message),
		"revert both with aergo revert "+hint.Quote(batch.Mark.Block.Short()+"~1.."+end))
}

// omitPassingRows takes the changes of a merge block, and leaves out the rows that a migration adds and
// deletes again. A conversion of the key moves each row to a hidden key and back. The merge has only the net
// change of the schema, in which the hidden key never exists, so no revert could restore these rows.
func omitPassingRows(traces []branch.TxTrace) []branch.TxTrace {
	type rowOfBatch struct {
		batch object.Hash
		row   string
	}
	isNew, isGone := map[rowOfBatch]bool{}, map[rowOfBatch]bool{} // isNew only while all its changes are tied
	for _, t := range traces {
		for i, e := range t.Effects {
			at := rowOfBatch{t.Batch.ID, string(e.Key)}
			wasNew, isKnown := isNew[at]
			isNew[at], isGone[at] = t.IsTied && (wasNew || !isKnown && t.Before[i] == nil), t.After[i] == nil
		}
	}

	var kept []branch.TxTrace
	for _, t := range traces {
		short := t
		short.Effects, short.Before, short.After = nil, nil, nil
		for i, e := range t.Effects {
			at := rowOfBatch{t.Batch.ID, string(e.Key)}
			if !isNew[at] || !isGone[at] {
				addEffect(&short, e, t.Before[i], t.After[i])
			}
		}
		kept = append(kept, short)
	}
	return kept
}

// foldConversions takes the changes of a merge block, and lets a row that the merge adds and then converts
// begin with its converted values. Its revert then only deletes it. If it wrote the old units first, they
// would come back in a conflict about that deletion.
func foldConversions(traces []branch.TxTrace) []branch.TxTrace {
	created := map[string]*[]byte{} // the rows that nothing has changed since, as their creations leave them
	var folded []branch.TxTrace
	for _, t := range traces {
		if t.Batch.ByMerge() && len(t.Effects) == 1 && t.Effects[0].Kind == execution.EffectFields {
			if row := created[string(t.Effects[0].Key)]; row != nil {
				*row = t.After[0]
				continue
			}
		}
		t.After = slices.Clone(t.After)
		for i, e := range t.Effects {
			delete(created, string(e.Key))
			if t.Before[i] == nil && t.After[i] != nil && rowkey.Kind(e.Key[0]) == rowkey.KindRow {
				created[string(e.Key)] = &t.After[i]
			}
		}
		folded = append(folded, t)
	}
	return folded
}
