package explain

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/internal/lists"
	"aergo/merge/hold"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// Groups holds the transactions that wait at a block. A group is a transaction, its leader, and those that
// build on it (see package hold). People see it as one conflict. Before edition 4, and beyond the boundary of
// a shallow clone, each transaction is a group of its own.
type Groups struct {
	ledger  *branch.Ledger
	head    branch.Block
	waiting []cellmerge.Tx
	members map[exchange.TxID][]exchange.TxID // by each member, for groups of several
}

// GroupsAt reads the groups of a block.
func GroupsAt(ctx context.Context, l *branch.Ledger, head branch.Block) (*Groups, error) {
	g := &Groups{ledger: l, head: head, members: map[exchange.TxID][]exchange.TxID{}}
	statuses, err := conflicts.Statuses(ctx, l.State(head))
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(statuses, func(_ cellmerge.Tx, s conflicts.Status) bool { return !s.Waits() })
	if len(statuses) < 2 {
		return g, nil
	}

	g.waiting = slices.SortedFunc(maps.Keys(statuses), cellmerge.Tx.Compare)
	groups, err := hold.Groups(ctx, l, head, g.waiting)
	if err != nil {
		return g, ignoreMissing(err)
	}
	for _, group := range groups {
		if len(group) == 1 {
			continue
		}
		members := txIDs(group)
		for _, tx := range members {
			g.members[tx] = members
		}
	}
	return g, nil
}

func txIDs(txs []cellmerge.Tx) []exchange.TxID {
	return lists.Map(txs, func(tx cellmerge.Tx) exchange.TxID { return exchange.TxID(tx) })
}

// Of returns the group of tx, beginning with its leader.
func (g *Groups) Of(tx exchange.TxID) []exchange.TxID {
	if members := g.members[tx]; members != nil {
		return members
	}
	return []exchange.TxID{tx}
}

// Selected returns the transactions among items that may have a leader or a dependent.
func (g *Groups) Selected(items []object.Selection) []exchange.TxID {
	if len(g.members) == 0 {
		return nil
	}
	named := runset.ByBatch(items)
	for batch, runs := range named {
		named[batch] = runset.Union(runs)
	}
	return slices.DeleteFunc(txIDs(g.waiting), func(tx exchange.TxID) bool {
		return len(runset.Clip(named[tx.Batch], object.Run{First: tx.Index, Count: 1})) == 0
	})
}

// Dependents returns, in order, the waiting transactions that build on one of txs. One that builds on several
// groups is a member of only one, but is found from each.
func (g *Groups) Dependents(ctx context.Context, txs ...exchange.TxID) ([]exchange.TxID, error) {
	if len(g.members) == 0 || len(txs) == 0 {
		return nil, nil
	}
	leaders := lists.Map(txs, func(tx exchange.TxID) cellmerge.Tx { return cellmerge.Tx(tx) })
	found, err := hold.Dependents(ctx, g.ledger, g.head, leaders, g.waiting)
	return txIDs(found), err
}

// Fold returns cells with each group as one option. It omits a cell that has only dependents.
func (g *Groups) Fold(cells []*OpenRecord) (folded []*OpenRecord) {
	if len(g.members) == 0 {
		return cells
	}
	for _, o := range cells {
		short := *o
		short.Others = nil
		for _, x := range o.Others {
			if group := g.Of(x.Tx); group[0] == x.Tx {
				x.Dependents = group[1:]
				short.Others = append(short.Others, x)
			}
		}
		if short.Others != nil {
			folded = append(folded, &short)
		}
	}
	return folded
}

// Fold returns cells of a block as people see them, with each of its [Groups] as one option.
func Fold(ctx context.Context, l *branch.Ledger, at branch.Block, cells []*OpenRecord) ([]*OpenRecord, error) {
	if !slices.ContainsFunc(cells, (*OpenRecord).HasWaiting) {
		return cells, nil
	}
	g, err := GroupsAt(ctx, l, at)
	if err != nil {
		return nil, err
	}
	return g.Fold(cells), nil
}

// HasWaiting reports whether a transaction waits in the cell.
func (o *OpenRecord) HasWaiting() bool {
	return slices.ContainsFunc(o.Others, func(x Option) bool { return x.Waits })
}

// maxCountedWaiting keeps Status cheap, since finding groups reads every waiting transaction.
const maxCountedWaiting = 256

// countDependents returns query.Status.Dependents for a head with open undecided transactions.
func countDependents(ctx context.Context, r *plumbing.Repository, head branch.Block, open uint64) (n uint64, _ error) {
	if open < 2 || open > maxCountedWaiting {
		return 0, nil
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return 0, err
	}
	g, err := GroupsAt(ctx, l, head)
	if err != nil {
		return 0, plumbing.IgnoreLacking(err)
	}
	for tx, members := range g.members {
		if tx != members[0] {
			n++
		}
	}
	return n, nil
}
