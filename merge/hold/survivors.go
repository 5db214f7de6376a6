package hold

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/table/cellmerge"
)

// A decision may take several blocks, and the choice of a row in one can outweigh what another applies or
// takes back. So its result is audited as a whole, by counting how often each row is created and deleted.

// FindSurvivor returns a transaction whose row should have gone between two blocks, and is still there.
// Either the transaction deletes that row and was applied, or it has created it and was taken back. The
// result is zero unless the transaction's other parts depend on that.
func FindSurvivor(ctx context.Context, l *branch.Ledger, before, after branch.Block) (cellmerge.Tx, error) {
	r, err := Policy{}.compare(ctx, l, before, after)
	if err != nil {
		return cellmerge.Tx{}, err
	}
	gained, removers := map[string]int{}, map[string]cellmerge.Tx{}
	book := func(changes []*change, sign int) {
		for _, c := range changes {
			isUnlike := c.IsAtomic && hasUnlikeParts(c.Ops)
			for i := range c.Ops {
				row, n := string(c.Ops[i].Key), sign*r.lives.EventOf(step{Change: c, Op: &c.Ops[i]}).Gain()
				gained[row] += n
				if n < 0 && isUnlike {
					removers[row] = c.Tx
				}
			}
		}
	}
	book(r.applied(r.incoming(nil)), 1)
	book(r.readAll(r.LackedBy(after.ID, before.ID)), -1)
	for _, row := range slices.Sorted(maps.Keys(removers)) {
		if gained[row] < 0 && r.past.Row(after.ID, row).Fields != nil {
			return removers[row], r.Err()
		}
	}
	return cellmerge.Tx{}, r.Err()
}
