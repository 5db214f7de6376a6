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
//
// Groups finds only the groups that it is asked for, and keeps its first error for Err.
type Groups struct {
	ctx       context.Context
	ledger    *branch.Ledger
	head      branch.Block
	waiting   []cellmerge.Tx                    // ascending; nil until it is needed
	finder    *hold.Absent                      // likewise
	members   map[exchange.TxID][]exchange.TxID // by each member of the groups so far
	isCrowded map[exchange.TxID]bool            // it was found together with a group of several
	err       error
}

// GroupsAt returns the groups of a block.
func GroupsAt(ctx context.Context, l *branch.Ledger, head branch.Block) *Groups {
	return &Groups{ctx: ctx, ledger: l, head: head, members: map[exchange.TxID][]exchange.TxID{}, isCrowded: map[exchange.TxID]bool{}}
}

// Err returns the first error of a method. All answers since are meaningless.
func (g *Groups) Err() error { return ignoreMissing(g.err) }

// listWaiting returns g.waiting, and prepares g.finder if there may be a group of several.
func (g *Groups) listWaiting() []cellmerge.Tx {
	if g.waiting != nil {
		return g.waiting
	}
	g.waiting = []cellmerge.Tx{}
	g.err = conflicts.EachStatus(g.ctx, g.ledger.State(g.head), func(tx cellmerge.Tx, s conflicts.Status) {
		if s.Waits() {
			g.waiting = append(g.waiting, tx)
		}
	})
	if g.err == nil && len(g.waiting) > 1 {
		g.finder, g.err = hold.ReadAbsent(g.ctx, g.ledger, g.head, g.waiting)
	}
	return g.waiting
}

// find adds the group of a waiting transaction to g.members, with the groups around it.
func (g *Groups) find(tx exchange.TxID) {
	_, waits := slices.BinarySearchFunc(g.listWaiting(), cellmerge.Tx(tx), cellmerge.Tx.Compare)
	if !waits || g.finder == nil || g.err != nil || g.members[tx] != nil {
		return
	}
	var groups [][]cellmerge.Tx
	if groups, g.err = g.finder.Groups(cellmerge.Tx(tx)); g.err != nil {
		return
	}
	isCrowded := slices.ContainsFunc(groups, func(group []cellmerge.Tx) bool { return len(group) > 1 })
	for _, members := range lists.Map(groups, txIDs) {
		for _, tx := range members {
			g.members[tx], g.isCrowded[tx] = members, isCrowded
		}
	}
}

func txIDs(txs []cellmerge.Tx) []exchange.TxID {
	return lists.Map(txs, func(tx cellmerge.Tx) exchange.TxID { return exchange.TxID(tx) })
}

// Of returns the group of tx, beginning with its leader.
func (g *Groups) Of(tx exchange.TxID) []exchange.TxID {
	g.find(tx)
	if members := g.members[tx]; members != nil {
		return members
	}
	return []exchange.TxID{tx}
}

// Selected returns the waiting transactions among items.
func (g *Groups) Selected(items []object.Selection) []exchange.TxID {
	named := runset.SetOf(items)
	return slices.DeleteFunc(txIDs(g.listWaiting()), func(tx exchange.TxID) bool { return !named.Has(tx.Batch, tx.Index) })
}

// Dependents returns, in order, the waiting transactions that build on one of txs. One that builds on several
// groups is a member of only one, but is found from each.
func (g *Groups) Dependents(txs ...exchange.TxID) ([]exchange.TxID, error) {
	isLeader := map[cellmerge.Tx]bool{}
	for _, tx := range txs {
		g.find(tx)
		if g.isCrowded[tx] {
			isLeader[cellmerge.Tx(tx)] = true
		}
	}
	if len(isLeader) == 0 || g.err != nil {
		return nil, g.Err()
	}
	found, err := g.finder.Dependents(slices.Collect(maps.Keys(isLeader)), func(tx cellmerge.Tx) bool { return isLeader[tx] })
	return txIDs(found), err
}

// Fold returns cells with each group as one option. It omits a cell that has only dependents.
func (g *Groups) Fold(cells []*OpenRecord) (folded []*OpenRecord, _ error) {
	for _, o := range cells {
		if !o.HasWaiting() {
			folded = append(folded, o)
			continue
		}
		short := *o
		short.Others = nil
		for _, x := range o.Others {
			group := g.Of(x.Tx)
			if len(group) > 1 {
				x.Dependents = group[1:]
			}
			if group[0] == x.Tx {
				short.Others = append(short.Others, x)
			}
		}
		if short.Others != nil {
			folded = append(folded, &short)
		}
	}
	return folded, g.Err()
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
	g := GroupsAt(ctx, l, head)
	for _, tx := range txIDs(g.listWaiting()) {
		if g.Of(tx)[0] != tx {
			n++
		}
	}
	return n, g.Err()
}
