package hold

import (
	"slices"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
	"aergo/table/migration"
	"aergo/table/operation"
)

// rowIndex lists transactions by their rows. Most can only depend on one that shares a row with them, so a
// graph about a few need not take the thousands that may wait for other reasons.
type rowIndex struct {
	all        []cellmerge.Tx
	byRow      map[string][]cellmerge.Tx
	byTable    map[string][]cellmerge.Tx
	reachesFar bool // one of all does
}

// reachesFar reports whether a transaction may be linked to one on other rows, as a migration or a revert
// may. The parts of a large transaction are linked only to each other.
func reachesFar(tx *object.Transaction, ops []operation.Op) bool {
	definesOrRecords := func(op operation.Op) bool { return isDefinition(op) || migration.RecordsVersions(op.Table) }
	return !tx.IsOrdinary() || tx.IsTied() || slices.ContainsFunc(ops, definesOrRecords)
}

// newRowIndex returns the index of some ascending transactions.
func (r *round) newRowIndex(txs []cellmerge.Tx) *rowIndex {
	x := &rowIndex{all: txs, byRow: make(map[string][]cellmerge.Tx, len(txs)), byTable: map[string][]cellmerge.Tx{}}
	add := branch.WithOperations(r.ledger.Runtime, func(t branch.StoredTx, ops []operation.Op) {
		tx := cellmerge.Tx{Batch: t.Batch.ID, Index: t.Index}
		x.reachesFar = x.reachesFar || reachesFar(t.Tx, ops)
		for _, op := range ops {
			x.byRow[string(op.Key)] = append(x.byRow[string(op.Key)], tx)
			x.byTable[op.Table] = append(x.byTable[op.Table], tx)
		}
	})
	chunks := branch.ChunkReader{Chain: r.ledger.Chain}
	for i := 0; i < len(txs) && !x.reachesFar && r.Err() == nil; i++ {
		r.Fail(chunks.Each(r.ctx, txs[i].Batch, []object.Run{{First: txs[i].Index, Count: 1}}, add))
	}
	return x
}

// withRelated returns, in order, some changes and the transactions of x that may be linked to them, directly
// or not.
func (r *round) withRelated(x *rowIndex, changes []*change) []*change {
	isFound, isSearched := txsOf(changes), map[string]bool{}
	for i := 0; i < len(changes) && len(x.all) > 0; i++ {
		c := changes[i]
		if x.reachesFar || isPart(c) || reachesFar(c.Body, c.Ops) {
			return cellwise.InOrder(append(changes, r.readAll(x.all)...))
		}
		for _, op := range c.Ops {
			place, txs := string(op.Key), x.byRow[string(op.Key)]
			if r.lives.IsGuessed(r.Target(), op.Table) || r.lives.IsGuessed(r.past.Before(c.Tx), op.Table) { // a shift links rows
				place, txs = string(key.TablePrefix(op.Table)), x.byTable[op.Table]
			}
			if isSearched[place] {
				continue
			}
			isSearched[place] = true
			for _, other := range r.readAll(slices.DeleteFunc(slices.Clone(txs), func(tx cellmerge.Tx) bool { return isFound[tx] })) {
				changes, isFound[other.Tx] = append(changes, other), true
			}
		}
	}
	return cellwise.InOrder(changes)
}
