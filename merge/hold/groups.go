package hold

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/table/cellmerge"
)

// Absent finds the groups among some transactions that wait or are given up at a block. It is not safe for
// concurrent use, and after an error its answers are meaningless.
type Absent struct {
	round *round
	index *rowIndex
}

// ReadAbsent reads the rows of txs, which must be ascending.
func ReadAbsent(ctx context.Context, l *branch.Ledger, head branch.Block, txs []cellmerge.Tx) (*Absent, error) {
	r, err := Policy{}.compare(ctx, l, head, head)
	if err != nil {
		return nil, err
	}
	return &Absent{r, r.newRowIndex(txs)}, r.Err()
}

// Dependents returns the transactions that depend on one for which isLeader is true, directly or not, in an
// order in which they can be applied. It searches around the given ones.
func (a *Absent) Dependents(around []cellmerge.Tx, isLeader func(cellmerge.Tx) bool) (found []cellmerge.Tx, _ error) {
	r, g := a.round, newGraph(a.round)
	for unit := range g.split(r.withRelated(a.index, r.readAll(around))) {
		if !slices.ContainsFunc(unit, func(c *change) bool { return isLeader(c.Tx) }) && g.findUnitLink(unit).on == nil {
			continue
		}
		g.addUnit(unit, link{})
		for _, c := range unit {
			if !isLeader(c.Tx) {
				found = append(found, c.Tx)
			}
		}
	}
	return found, r.Err()
}

// Groups returns the groups of some transactions, and of all that may be linked to them. Each begins with its
// leader, which depends on none of the others. A transaction that no block has applied is in no group.
func (a *Absent) Groups(around ...cellmerge.Tx) ([][]cellmerge.Tx, error) {
	r := a.round
	changes := r.withRelated(a.index, r.readAll(around))
	if len(changes) == 1 {
		return [][]cellmerge.Tx{{changes[0].Tx}}, r.Err()
	}
	g := newGraph(r)
	for unit := range g.split(changes) {
		g.addUnit(unit, g.findUnitLink(unit))
	}
	groups := lists.Map(g.groups, func(group *group) []cellmerge.Tx {
		return lists.Map(group.members, func(m *member) cellmerge.Tx { return m.Tx })
	})
	return groups, r.Err()
}

// FindTakenBackRows returns the rows of the atomic transactions that are in effect in one block, and not in a
// later one.
func FindTakenBackRows(ctx context.Context, l *branch.Ledger, before, after branch.Block) (map[string]bool, error) {
	r, err := Policy{}.compare(ctx, l, before, after)
	if err != nil {
		return nil, err
	}
	rows := rowsOf(atomic(r.readAll(r.LackedBy(after.ID, before.ID))))
	return rows, r.Err()
}
