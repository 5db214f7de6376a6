package explain

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/conflictsv1"
	"aergo/internal/hint"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
	"aergo/repo/store"
)

// CountOpen sets m.Open to the number of undecided transactions after a merge, and m.StandsFor. It does
// nothing after a dry run. The merge is done even if it fails, and its error says so.
func CountOpen(ctx context.Context, r *plumbing.Repository, m *exchange.MergeResult) error {
	if m.DryRun || m.Block.IsZero() {
		return nil
	}
	if err := plumbing.IgnoreLacking(countOpen(context.WithoutCancel(ctx), r, m)); err != nil {
		return hint.With(fmt.Errorf("the commit is stored, but its conflicts could not be counted: %w", err), "aergo status counts them")
	}
	return nil
}

func countOpen(ctx context.Context, r *plumbing.Repository, m *exchange.MergeResult) error {
	chain, err := r.Chain()
	if err != nil {
		return err
	}
	b, err := chain.Block(ctx, m.Block)
	if err != nil {
		return plumbing.Ignore(err, store.ErrNotFound) // a push has made it elsewhere
	}
	if m.Open, err = CountUndecided(ctx, chain, b); err != nil {
		return err
	}

	shown, err := r.FindCommit(ctx, b)
	if err != nil {
		return err
	}
	if shown.ID != b.ID {
		m.StandsFor = shown.ID
	}
	return nil
}

// CountUndecided counts the transactions that await a decision at a block. It ignores blocks that the clone
// lacks.
func CountUndecided(ctx context.Context, chain branch.Chain, b branch.Block) (uint64, error) {
	l := &branch.Ledger{Chain: chain}
	n, err := countDisputed(ctx, l, b)
	if err != nil {
		return 0, plumbing.IgnoreLacking(err)
	}
	if isNear, err := followsEdition1(ctx, l, b); err == nil && !isNear {
		_, withoutRow, err := conflicts.CountWaiting(ctx, l.State(b))
		return n + withoutRow, plumbing.IgnoreLacking(err)
	}
	others, err := undecidedWithoutCell(ctx, l, b)
	return n + uint64(len(others)), err
}

// countDisputed counts the transactions that are part of an undecided conflict about a cell, or that wait for
// such a conflict to be decided. It reads all these conflicts only if the state does not record the count, as
// before edition 3.
func countDisputed(ctx context.Context, l *branch.Ledger, b branch.Block) (uint64, error) {
	tree := l.State(b)
	n, isRecorded, err := conflicts.ListedCount(ctx, tree)
	if err != nil {
		return 0, err
	}
	isIndexed, err := conflicts.IsIndexed(ctx, tree)
	if err != nil {
		return 0, err
	}
	if isIndexed && !isRecorded { // no count means no listed values, unless records of edition 1 remain
		earlier, err := conflictsv1.List(ctx, tree)
		if err != nil {
			return 0, err
		}
		isRecorded = len(earlier) == 0
	}
	if !isRecorded {
		records, err := OutlineAt(ctx, l, b)
		if err != nil {
			return 0, err
		}
		return uint64(len(records.byTx)), nil
	}

	// A state that lists conflicting values in its cells has been through a merge of edition 2 or later. Such
	// a merge leaves no conflict records of edition 1.
	withRow, _, err := conflicts.CountWaiting(ctx, tree)
	return n + withRow, err
}

// undecidedWithoutCell returns, in ascending order, the transactions that await a decision at b but belong to
// no conflict about a cell. They either wait to be applied without being blocked by a particular row, or were
// excluded by a block of edition 0.
func undecidedWithoutCell(ctx context.Context, l *branch.Ledger, b branch.Block) ([]exchange.TxID, error) {
	found, err := unrecordedExclusions(ctx, l, b)
	if err != nil {
		return nil, err
	}
	statuses, err := conflicts.Statuses(ctx, l.State(b))
	for tx, s := range statuses {
		if s.Waits() && s.Row == "" {
			found[exchange.TxID(tx)] = true
		}
	}
	return slices.SortedFunc(maps.Keys(found), exchange.TxID.Compare), plumbing.IgnoreLacking(err)
}

// maxOpenBlocks bounds the blocks in which unrecordedExclusions searches.
const maxOpenBlocks = 1 << 8

// unrecordedExclusions returns the undecided transactions that are recorded only in block bodies. From
// edition 2 on the state records all undecided transactions, so only headers are read unless a recent block
// has an earlier edition.
func unrecordedExclusions(ctx context.Context, l *branch.Ledger, b branch.Block) (map[exchange.TxID]bool, error) {
	found := map[exchange.TxID]bool{}
	if isNear, err := followsEdition1(ctx, l, b); err != nil || !isNear {
		return found, err
	}
	open, records, err := LeftOutAt(ctx, l, b)
	if err != nil {
		return found, plumbing.IgnoreLacking(err)
	}
	for tx := range records.byTx {
		delete(open, tx)
	}

	for range maxOpenBlocks {
		if len(open) == 0 || b.Parent.IsZero() {
			break
		}
		list, err := takeExclusions(ctx, l, b, open)
		if err != nil {
			return found, plumbing.IgnoreLacking(err)
		}
		for i := range list {
			if !list[i].Decided {
				found[list[i].Transaction] = true
			}
		}
		if b, err = l.Block(ctx, b.Parent); err != nil {
			return found, err
		}
	}
	return found, nil
}

// followsEdition1 reports whether one of the last maxOpenBlocks blocks up to b is of edition 0 or 1. The
// first block of a chain is empty, and does not count.
func followsEdition1(ctx context.Context, l *branch.Ledger, b branch.Block) (bool, error) {
	if b.Height == 0 {
		return false, nil
	}
	// Editions never decrease along a chain, so it is enough to check the edition of the oldest block in the
	// range.
	oldest, err := l.Back(ctx, b, min(b.Height, maxOpenBlocks)-1)
	if err != nil {
		return false, err
	}
	edition, err := branch.EditionOf(oldest)
	return !editions.Of(edition).CellMerge, err
}
