package cellwise

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/repo/editions"
	"aergo/table/cellmerge"
)

// With these functions, internal/e2e/merges compares the short paths of a merge with the general one.

// PlainRows returns the results that cellmerge would give for the rows that a merge treats as uncontested,
// and so does not pass to cellmerge.
func PlainRows(ctx context.Context, l *branch.Ledger, target, source branch.Block) (map[string]cellmerge.Row, error) {
	sides := branch.Sides{Target: target, Source: source, Nodes: l.Objects, Directory: l.Directory}
	p, err := newPlanner(ctx, l, editions.Of(l.Edition), sides)
	if err != nil {
		return nil, err
	}
	p.readIncoming(p.findIncoming())
	p.findContested()
	p.findDecided()
	p.spreadContested()
	plain := map[string]cellmerge.Row{}
	for _, row := range p.sortedRows {
		if !p.contested[row.key] {
			plain[row.key], p.contested[row.key] = cellmerge.Row{}, true
		}
	}
	if len(plain) == 0 {
		return nil, p.err
	}
	p.mergeContested(&trial{planner: p, frozen: map[string]bool{}})
	for row := range plain {
		plain[row] = p.merge.Row(row).Row
	}
	return plain, p.err
}

// InWindowsOf returns a Merger that sifts a merge in windows of so many operations.
func InWindowsOf(rules editions.Rules, operations int) Merger {
	return Merger{Rules: rules, window: operations}
}

// CountSifted returns the number of incoming transactions that the planner has held in memory, and the number
// of those that have passed its sieve.
func (a *Attempt) CountSifted() (read, passed int) {
	for i := 0; a.p.sieve != nil && i < len(a.p.sieve.pieces); i++ {
		passed += int(a.p.sieve.pieces[i].count)
	}
	return len(a.p.txs), max(passed-len(a.p.txs), 0)
}

// WithoutShortPath returns a Merger that reads all transactions, and leaves all contested rows to cellmerge.
func WithoutShortPath(rules editions.Rules) Merger { return Merger{Rules: rules, hasNoShortPath: true} }

// CountShortCuts counts the cells in simple conflicts, and the rows classified without their leaves.
func (a *Attempt) CountShortCuts() (clashes, unread int) {
	return len(a.p.clashCells), len(slices.DeleteFunc(slices.Clone(a.p.sortedRows), func(row *touchedRow) bool { return !row.isUnread }))
}
