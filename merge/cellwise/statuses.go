package cellwise

import (
	"maps"
	"slices"

	"aergo/branch/conflicts"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// The state of a block may hold a [conflicts.Status] for any number of transactions that wait or have waited.
// So a merge reads only the statuses that differ between two blocks, and the statuses of the transactions
// that it encounters.

// loadStatuses reads every [conflicts.Status] at block b: the records of the transactions that wait or have
// waited. It reads none if there are so many that b's state has an index of them.
func (h *history) loadStatuses(b *blockView) {
	var err error
	b.statuses = map[cellmerge.Tx]conflicts.Status{}
	b.hasIndex, err = conflicts.IsIndexed(h.ctx, b.state)
	if !h.fail(err) && !b.hasIndex {
		b.statuses, err = conflicts.Statuses(h.ctx, b.state)
		h.fail(err)
	}
}

// status returns the status of tx at b, or the zero value if it has never waited.
func (h *history) status(b *blockView, tx cellmerge.Tx) conflicts.Status {
	s, known := b.statuses[tx]
	if !known && b.hasIndex {
		var err error
		s, err = conflicts.StatusOf(h.ctx, b.state, tx)
		h.fail(err)
		b.statuses[tx] = s
	}
	return s
}

// allStatuses returns the [conflicts.Status] of every transaction that has a status at the block b.
func (h *history) allStatuses(b *blockView) map[cellmerge.Tx]conflicts.Status {
	if b.hasIndex {
		all, err := conflicts.Statuses(h.ctx, b.state)
		h.fail(err)
		maps.Copy(all, b.statuses)
		b.statuses = all
	}
	return b.statuses
}

// differingStatuses returns, in ascending order, the transactions whose [conflicts.Status] may differ between
// the blocks b and other. If skipsUnknown is set, it leaves out the batches that have no verdict at the block
// other.
func (h *history) differingStatuses(b, other *blockView, skipsUnknown bool) []cellmerge.Tx {
	var isKnown func(object.Hash) bool
	if skipsUnknown {
		isKnown = func(batch object.Hash) bool {
			h.verdict(other, cellmerge.Tx{Batch: batch})
			return len(other.verdicts[batch]) > 0
		}
	}
	txs, err := conflicts.DifferingStatuses(h.ctx, b.state, other.state, isKnown)
	h.fail(err)
	txs = slices.Concat(txs, b.convertedTxs, other.convertedTxs)
	slices.SortFunc(txs, cellmerge.Tx.Compare)
	return slices.Compact(txs)
}

// lackedBy returns, in ascending order, the transactions that are in effect at the block other, but are
// waiting or were given up at the block b.
func (h *history) lackedBy(b, other *blockView) []cellmerge.Tx {
	var txs []cellmerge.Tx
	if b.hasIndex {
		txs = h.differingStatuses(b, other, true)
	} else {
		txs = sortedTxs(b.statuses)
	}
	return slices.DeleteFunc(txs, func(tx cellmerge.Tx) bool { return !h.status(b, tx).IsAbsent || !h.Has(other.ID, tx) })
}

// statusesToMerge returns, in ascending order, the transactions whose recorded status, such as waiting, the
// merge may have to change. If the target's state has an index of these statuses, the result omits the
// batches that the source does not know.
func (p *planner) statusesToMerge() []cellmerge.Tx {
	return p.differingStatuses(p.ours, p.theirs, p.ours.hasIndex)
}
