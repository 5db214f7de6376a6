package query

import (
	"context"
	"errors"

	"aergo/branch"
	"aergo/ops/plumbing"
	rowkey "aergo/repo/state/key"
	"aergo/table/execution"
)

// Bookkeeping is what a network's own calls of its governor change: fees, rewards and terms. It comes with
// almost every commit, so people are shown it only when they ask for its tables.

// Longer comparisons show their bookkeeping, because finding it would cost more than the differences do.
const (
	bookkeepingBlocks       = 1000
	bookkeepingTransactions = 100_000
)

// authoredTables is the set of the tables, by ID, that people have changed. If it is nil, they may have
// changed any.
type authoredTables map[string]bool

func (t authoredTables) has(id string) bool { return t == nil || t[id] }

// findAuthoredTables returns the tables that people have changed between two blocks. Any other table differs
// only by bookkeeping. A merge lists all that it brings, so the first parents are enough.
func findAuthoredTables(ctx context.Context, l *branch.Ledger, a, b branch.Block) (authoredTables, error) {
	if !plumbing.IsGoverned(l) || a.ID == b.ID {
		return nil, nil
	}
	tables, transactions := authoredTables{}, uint64(0)
	for blocks := 0; a.ID != b.ID; blocks++ {
		if a.Height > b.Height {
			a, b = b, a
		}
		body, err := l.Body(ctx, b)
		if err != nil {
			return nil, plumbing.IgnoreLacking(err)
		}
		transactions += body.Transactions()
		if transactions > bookkeepingTransactions || blocks == bookkeepingBlocks || b.Parent.IsZero() {
			return nil, nil
		}
		if err = EachDeclared(ctx, l, b, body, tables.add); err == nil {
			b, err = l.Block(ctx, b.Parent)
		}
		if errors.Is(err, errUnknownAccess) || plumbing.IsLacking(err) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
	}
	return tables, nil
}

// add notes the table that an access changes, unless the access is bookkeeping.
func (t authoredTables) add(batch branch.Batch, _ uint64, a execution.Access) error {
	if batch.IsSystem() || a.Mode == execution.Read {
		return nil
	}
	_, id, _, err := rowkey.Split(a.Key)
	if err != nil && a.Part == execution.PartAll {
		return errUnknownAccess
	}
	t[id] = true
	return nil
}
