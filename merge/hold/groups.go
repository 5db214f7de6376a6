package hold

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/table/cellmerge"
)

// Dependents returns the transactions among waiting that depend on one of leaders, directly or not, in an
// order in which they can be applied. All must wait or be given up at head.
func Dependents(ctx context.Context, l *branch.Ledger, head branch.Block, leaders, waiting []cellmerge.Tx) ([]cellmerge.Tx, error) {
	r, err := Policy{}.compare(ctx, l, head, head)
	if err != nil {
		return nil, err
	}
	isLeader := map[cellmerge.Tx]bool{}
	for _, tx := range leaders {
		isLeader[tx] = true
	}
	g := newGraph(r)
	var found []cellmerge.Tx
	for unit := range g.split(r.readAll(slices.Concat(leaders, waiting))) {
		if !slices.ContainsFunc(unit, func(c *change) bool { return isLeader[c.Tx] }) && g.findUnitLink(unit).on == nil {
			continue
		}
		g.addUnit(unit, link{})
		for _, c := range unit {
			if !isLeader[c.Tx] {
				found = append(found, c.Tx)
			}
		}
	}
	return found, r.Err()
}

// Groups sorts transactions that wait at head into groups. Each begins with its leader, which depends on none
// of the others. A transaction that no block has applied is in no group.
func Groups(ctx context.Context, l *branch.Ledger, head branch.Block, waiting []cellmerge.Tx) ([][]cellmerge.Tx, error) {
	r, err := Policy{}.compare(ctx, l, head, head)
	if err != nil {
		return nil, err
	}
	g := newGraph(r)
	for unit := range g.split(r.readAll(waiting)) {
		g.addUnit(unit, g.findUnitLink(unit))
	}
	groups := make([][]cellmerge.Tx, len(g.groups))
	for i, group := range g.groups {
		for _, m := range group.members {
			groups[i] = append(groups[i], m.Tx)
		}
	}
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
