package explain

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// Excluded calls fn for every transaction that is excluded at a revision, with the reason that the deciding
// block gives. The latest decision comes first.
func (v Service) Excluded(ctx context.Context, rev string, fn func(exchange.Exclusion) error) error {
	r := v.repo
	b, err := r.Resolve(ctx, plumbing.RevisionOrHead(rev))
	if err != nil {
		return err
	}
	open, records, err := LeftOutAt(ctx, r.Loaded(), b)
	if err != nil {
		return err
	}

	report := func(list []exchange.Exclusion) error {
		for i := range list {
			if err := decideByRecords(ctx, r.Loaded(), b, &list[i]); err != nil {
				return err
			}
			for _, x := range list[i].ByCell(Disputes(records.Against(list[i].Transaction))) {
				if err := fn(x); err != nil {
					return err
				}
			}
		}
		return nil
	}
	if err := findExclusions(ctx, r.Loaded(), b, open, report); err != nil {
		return err
	}
	inherited, err := inheritedDisputes(ctx, r.Loaded(), b, open)
	if err != nil {
		return err
	}
	return report(inherited)
}

// decideByRecords sets x.Decided for an inherited exclusion that names no row, as happens if the block that
// made it is pruned. The conflict records of head then tell whether the transaction still waits.
func decideByRecords(ctx context.Context, l *branch.Ledger, head branch.Block, x *exchange.Exclusion) error {
	if x.Reason != object.ReasonInherited || x.Table != "" || x.Decided {
		return nil
	}
	first, err := l.Block(ctx, x.Block)
	if err != nil {
		return plumbing.IgnoreLacking(err)
	}
	if edition, err := branch.EditionOf(first); err != nil || !editions.Of(edition).CellMerge {
		return err
	}
	status, err := conflicts.StatusOf(ctx, l.State(head), branch.TxID(x.Transaction))
	x.Decided = !status.Waits()
	return err
}

// inheritedDisputes returns exclusions for the transactions in the set left, and removes them from the set.
// These transactions have unresolved conflicts at b although no block of b's chain has excluded them, because
// a merge brought the conflicts from its source. Each exclusion names that merge.
func inheritedDisputes(ctx context.Context, l *branch.Ledger, b branch.Block, left map[exchange.TxID]bool) ([]exchange.Exclusion, error) {
	var out []exchange.Exclusion
	for len(left) > 0 && !b.Parent.IsZero() {
		parent, err := l.Block(ctx, b.Parent)
		if err != nil {
			return nil, err
		}
		before, err := OutlineAt(ctx, l, parent)
		if err != nil {
			return nil, err
		}
		from := len(out)
		for tx := range left {
			if before.Against(tx) == nil {
				delete(left, tx)
				out = append(out, exchange.Exclusion{Transaction: tx, Reason: object.ReasonInherited, Block: b.ID, Partial: true})
			}
		}
		slices.SortFunc(out[from:], func(a, b exchange.Exclusion) int { return a.Transaction.Compare(b.Transaction) })
		b = parent
	}
	return out, nil
}

// ExcludedAt returns the transactions that are excluded at a block.
func ExcludedAt(ctx context.Context, l *branch.Ledger, b branch.Block) (map[exchange.TxID]bool, error) {
	open := map[exchange.TxID]bool{}
	return open, l.Verdicts(b).EachExcluded(ctx, func(batch object.Hash, index uint64) error {
		open[exchange.TxID{Batch: batch, Index: index}] = true
		return nil
	})
}

// LeftOutAt returns the transactions that at block b are excluded or are part of an unresolved conflict about
// a cell, and the outline of these conflicts.
func LeftOutAt(ctx context.Context, l *branch.Ledger, b branch.Block) (map[exchange.TxID]bool, *Records, error) {
	all, err := ExcludedAt(ctx, l, b)
	if err != nil {
		return nil, nil, err
	}
	records, err := OutlineAt(ctx, l, b)
	if err != nil {
		return nil, nil, err
	}
	for tx := range records.byTx {
		all[tx] = true
	}
	return all, records, nil
}

// MarkPartial sets Partial on each exclusion in a remote's merge result whose transaction was applied except
// for some cells. The result does not carry that flag, so it is read from the merge's block.
func MarkPartial(ctx context.Context, r *plumbing.Repository, m *exchange.MergeResult) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return
	}
	body, err := l.BodyOf(ctx, m.Block)
	if err != nil {
		return
	}
	for i := range m.Excluded {
		_, m.Excluded[i].Partial = exclusionIn(body, m.Excluded[i].Transaction)
	}
}

// Overruled is like ExclusionsOf, but omits the transactions whose conflicts have since been resolved.
func Overruled(ctx context.Context, l *branch.Ledger, at branch.Block, entries []branch.BatchVerdicts) ([]exchange.Exclusion, error) {
	list, err := ExclusionsOf(ctx, l, at, entries)
	return slices.DeleteFunc(list, func(x exchange.Exclusion) bool { return x.Decided }), err
}

// findExclusions finds the blocks that excluded the transactions in the set open. It calls fn once for each
// such block, the latest block first, with that block's exclusions in their order, and removes these
// transactions from the set. Transactions that were excluded before the boundary of a shallow clone come
// last, and their exclusions name no block.
func findExclusions(
	ctx context.Context, l *branch.Ledger, b branch.Block, open map[exchange.TxID]bool, fn func([]exchange.Exclusion) error,
) error {
	for head := b; len(open) > 0; {
		list, err := takeExclusions(ctx, l, b, open)
		if plumbing.IsLacking(err) {
			list, err = takeFromRecords(ctx, l, head, b, open)
		}
		if err != nil {
			return err
		}
		if len(list) > 0 {
			if err := fn(list); err != nil {
				return err
			}
		}
		if b.Parent.IsZero() {
			break
		}
		if b, err = l.Block(ctx, b.Parent); err != nil {
			return err
		}
	}
	return nil
}

// takeFromRecords returns an exclusion for each transaction in the argument open, and then empties open. It
// builds the exclusions from the conflict records of the block head. It is used when the clone has only the
// headers of the block passed as missing and of that block's ancestors.
func takeFromRecords(
	ctx context.Context, l *branch.Ledger, head, missing branch.Block, open map[exchange.TxID]bool,
) ([]exchange.Exclusion, error) {
	beyond := fmt.Errorf("cannot show %d changes that earlier commits left out: %w", len(open), plumbing.BeyondError(missing))
	if edition, err := branch.EditionOf(missing); err != nil || !editions.Of(edition).RecordsConflicts {
		return nil, beyond
	}
	records, err := readAllRecords(ctx, l, head, knownValues)
	if plumbing.IsLacking(err) {
		return nil, beyond
	}
	if err != nil {
		return nil, err
	}

	var list []exchange.Exclusion
	for _, tx := range slices.SortedFunc(maps.Keys(open), exchange.TxID.Compare) {
		x := exchange.Exclusion{Transaction: tx, Reason: object.ReasonInherited, Decided: true}
		if cells := records.Against(tx); cells != nil {
			x.Table, x.Key = splitStateKey(cells[0].Row)
			x.Field, x.Reason, x.Decided = cells[0].Field, cells[0].reason(), false
		}
		list = append(list, x)
	}
	clear(open)
	return list, nil
}

// takeExclusions returns b's exclusions of the transactions in open, and removes these transactions from
// open.
func takeExclusions(ctx context.Context, l *branch.Ledger, b branch.Block, open map[exchange.TxID]bool) ([]exchange.Exclusion, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return nil, err
	}
	var list []exchange.Exclusion
	for i := range body.Entries {
		for _, x := range body.Entries[i].Excluded {
			id := exchange.TxID{Batch: body.Entries[i].Batch, Index: x.Index}
			if !open[id] {
				continue
			}
			delete(open, id)
			e, err := describeExclusion(ctx, l, b, id, x)
			if err != nil {
				return nil, err
			}
			e.Partial = isPartial(&body.Entries[i], x.Index)
			list = append(list, e)
		}
	}
	return list, nil
}

// describeExclusion decodes an exclusion of block b. If b only took over the exclusion from a merged branch,
// the row and field come from the block that first excluded the transaction, provided that the clone has that
// block.
func describeExclusion(
	ctx context.Context, l *branch.Ledger, b branch.Block, id exchange.TxID, x object.Exclusion,
) (exchange.Exclusion, error) {
	edition, err := branch.EditionOf(b)
	if err != nil {
		return exchange.Exclusion{}, err
	}
	e := exchange.ExclusionOf(id.Batch, x)
	if x.Reason == object.ReasonInherited {
		body, err := l.BodyOf(ctx, x.Block)
		if plumbing.IsLacking(err) {
			body = new(object.Body)
		} else if err != nil {
			return e, err
		}
		if first, _ := exclusionIn(body, id); first != nil {
			was := exchange.ExclusionOf(id.Batch, *first)
			e.Op, e.Table, e.Key, e.Field, e.Words = was.Op, was.Table, was.Key, was.Field, was.Words
		}
	}
	e.Block = cmp.Or(e.Block, b.ID)
	e.Decided = editions.Of(edition).RevisitsExclusions && e.Table != ""
	return e, nil
}

// exclusionIn returns the record in a block's body of why a transaction was excluded, or nil if there is no
// such record. partial is true if the transaction was applied except for some cells.
func exclusionIn(body *object.Body, id exchange.TxID) (reason *object.Exclusion, partial bool) {
	for i := range body.Entries {
		e := &body.Entries[i]
		for j := range e.Excluded {
			if e.Batch == id.Batch && e.Excluded[j].Index == id.Index {
				return &e.Excluded[j], isPartial(e, id.Index)
			}
		}
	}
	return nil, false
}

// isPartial reports whether, according to the verdicts in e, the transaction with the given index was applied
// except for some cells.
func isPartial(e *object.Entry, index uint64) bool {
	verdict, _ := runset.VerdictOf(e.Runs, index)
	return verdict == object.VerdictPartial
}

// ExclusionsOf returns the exclusions of the transactions in the given entries of a verdict tree, the oldest
// decision first.
func ExclusionsOf(ctx context.Context, l *branch.Ledger, at branch.Block, entries []branch.BatchVerdicts) ([]exchange.Exclusion, error) {
	open := map[exchange.TxID]bool{}
	for i := range entries {
		for _, run := range entries[i].Runs {
			for n := range run.Count {
				open[exchange.TxID{Batch: entries[i].Batch, Index: run.First + n}] = true
			}
		}
	}
	if len(open) == 0 {
		return nil, nil
	}
	list, err := OldestFirst(ctx, l, at, open)
	if err != nil {
		return nil, err
	}
	records, err := OutlineAt(ctx, l, at)
	if err != nil {
		return nil, err
	}
	for i := range list {
		list[i] = list[i].ByCell(Disputes(records.Against(list[i].Transaction)))[0]
	}
	return list, nil
}

// OldestFirst returns the exclusions of the transactions in the set open, as they stand at the given block.
// The exclusions made by the branch's own blocks come first, oldest first. They are followed by the conflicts
// that merges have brought from their sources.
func OldestFirst(ctx context.Context, l *branch.Ledger, at branch.Block, open map[exchange.TxID]bool) ([]exchange.Exclusion, error) {
	var lists [][]exchange.Exclusion
	err := findExclusions(ctx, l, at, open, func(list []exchange.Exclusion) error {
		lists = append(lists, list)
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.Reverse(lists)
	inherited, err := inheritedDisputes(ctx, l, at, open)
	return slices.Concat(append(lists, inherited)...), err
}
