package cellwise

import (
	"cmp"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// If two branches revert the same write, both reverts write the same value, and they merge without trouble.
// But if two branches revert the same addition, such as an increment, both reverts would be applied. So the
// revert of an addition names the original transaction (object.Revert). The invariant is that on every branch
// the original is in effect once or not at all. That is, its count must be 0 or 1, where the count is one,
// minus the number of its reverts, plus the number of reverts of these reverts.
//
// Suppose a sale takes 5 from a stock of 100, and Ann and Bob each revert it. When Ann merges Bob's branch
// the count would be -1, so the merge gives up Bob's revert, and the stock stays 100. Later merges carry that
// decision to other branches, like any other decision: when Bob merges Ann's branch, Ann's revert replaces
// Bob's. Had Ann also reverted her own revert, the count would be 0 with Bob's revert, which would therefore
// apply.

// revertTx is a transaction that is marked as a revert.
type revertTx struct {
	cellmerge.Tx
	object.Revert
}

// findRepeatedReverts finds the reverts that the merge has to drop because another revert has already undone
// the same transaction. It sets p.decided to these reverts, and adds their rows to p.contested.
func (p *planner) findRepeatedReverts() {
	if !p.rules.MarkedReverts {
		return
	}
	p.findDecided()
	decided, originals := p.decided, p.contestedOriginals()
	p.decided = nil
	if len(originals) == 0 {
		return
	}
	joined := &cellmerge.Merge{History: p, Ours: p.ours.ID, Theirs: p.theirs.ID, Left: map[cellmerge.Tx]bool{}}
	decisions := joined.MergeDecisions(decided)

	byBlock := map[cellmerge.Block]map[object.Original][]revertTx{}
	for _, o := range originals {
		original, count := cellmerge.Tx{Batch: o.Batch, Index: o.Index}, 1
		if p.rules.Holds && cmp.Or(decisions[original], p.status(p.ours, original).Decision).Said == cellmerge.GivenUp {
			count = 0 // a hold may have discarded it together with its revert
		}
		before := p.Before(original)
		if byBlock[before] == nil {
			byBlock[before] = p.revertsSince(before)
		}
		for _, tx := range p.findSurplus(count, slices.DeleteFunc(byBlock[before][o], func(r revertTx) bool { return joined.Left[r.Tx] })) {
			ops, _ := p.operations(tx)
			d := cellmerge.DecidedTx{IncomingTx: cellmerge.IncomingTx{Tx: tx, Rows: p.contest(ops)}, IsRepeated: true}
			p.sieve.demandKept(d.Rows)
			p.decided = append(p.decided, d)
		}
	}
}

// contestedOriginals returns the reverted transactions that the merge might undo twice, or restore twice.
// That is possible if each side has reverts of the transaction that the other side lacks, or if the sides
// disagree about giving up such a revert.
func (p *planner) contestedOriginals() []object.Original {
	incoming, found := map[object.Original]bool{}, map[object.Original]bool{}
	for i := range p.txs {
		if r, ok := p.txs[i].tx.Revert(); ok && !p.txs[i].isOmitted {
			incoming[r.Original] = true
		}
	}
	if len(incoming) > 0 {
		for _, r := range p.revertsOnlyIn(p.ours, p.theirs) {
			found[r.Original] = incoming[r.Original]
		}
	}
	for _, d := range p.decided {
		if d.Rows == nil {
			continue
		}
		if r, ok := p.revertOf(d.Tx); ok {
			found[r.Original] = true
		}
	}

	// A revert's author can name any transaction as the original, so only an original that the target knows
	// is looked up.
	maps.DeleteFunc(found, func(o object.Original, isContested bool) bool {
		_, isKnown := p.verdictOf(o)
		return !isContested || !isKnown
	})
	return slices.SortedFunc(maps.Keys(found), func(a, b object.Original) int {
		return cellmerge.Tx{Batch: a.Batch, Index: a.Index}.Compare(cellmerge.Tx{Batch: b.Batch, Index: b.Index})
	})
}

// findSurplus takes the reverts of one original transaction. It returns the reverts that the merge must
// discard, so that the original ends up in effect either once or not at all. It picks the source's reverts
// before the target's, and the latest first. count is that of the original by itself.
func (p *planner) findSurplus(count int, reverts []revertTx) (surplus []cellmerge.Tx) {
	for _, r := range reverts {
		count += r.Count()
	}
	slices.SortFunc(reverts, func(a, b revertTx) int {
		x, _ := p.origin(a.Tx)
		y, _ := p.origin(b.Tx)
		return cmp.Or(y.Compare(x), a.Compare(b.Tx))
	})
	for _, lacking := range [...]*blockView{p.ours, p.theirs} {
		for _, r := range reverts {
			if (count < 0 && !r.Restores || count > 1 && r.Restores) && !p.Has(lacking.ID, r.Tx) {
				count -= r.Count()
				surplus = append(surplus, r.Tx)
			}
		}
	}
	return surplus
}

// revertsSince returns the reverts that either side has and block b lacks, keyed by the transaction that they
// revert.
func (p *planner) revertsSince(b cellmerge.Block) map[object.Original][]revertTx {
	byOriginal := map[object.Original][]revertTx{}
	for _, r := range slices.Concat(p.revertsOnlyIn(p.ours, p.view(b)), p.revertsOnlyIn(p.theirs, p.ours)) {
		byOriginal[r.Original] = append(byOriginal[r.Original], r)
	}
	return byOriginal
}

// revertsOnlyIn returns the reverts that block a has and block b lacks.
func (h *history) revertsOnlyIn(a, b *blockView) (out []revertTx) {
	h.eachRunOnlyIn(a, b, func(batch object.Hash, run object.Run) {
		for _, r := range h.loadReverts(batch) {
			if r.Index >= run.First && r.Index < runset.End(run) && !h.status(a, r.Tx).IsAbsent {
				out = append(out, r)
			}
		}
	})
	return out
}

// loadReverts returns the reverts of a batch, in order. The result is cached.
func (h *history) loadReverts(id object.Hash) []revertTx {
	reverts, known := h.reverts[id]
	if known {
		return reverts
	}
	batch := h.batch(id)
	h.extendHorizon(h.header(batch.Mark.Block).TimeMillis)
	h.eachTransaction(&branch.ChunkReader{Chain: h.ledger.Chain}, batch, 0, batch.Count, func(id cellmerge.Tx, tx *object.Transaction, _ any) {
		if r, ok := tx.Revert(); ok {
			reverts = append(reverts, revertTx{id, r})
		}
	})
	h.reverts[id] = reverts
	return reverts
}

// revertOf reports whether tx is marked as a revert, and returns the mark.
func (h *history) revertOf(tx cellmerge.Tx) (object.Revert, bool) {
	reverts := h.loadReverts(tx.Batch)
	at, found := slices.BinarySearchFunc(reverts, tx, func(r revertTx, tx cellmerge.Tx) int { return r.Compare(tx) })
	if !found {
		return object.Revert{}, false
	}
	return reverts[at].Revert, true
}

// Saw implements cellmerge.History. If two branches have reverted the same transaction, the merge gives up
// one revert and keeps the other. An author who saw the revert that is given up also counts as having seen
// the revert that is kept. Otherwise, the kept revert's increment would be added to a number that the author
// wrote after the other revert.
func (p *planner) Saw(by, tx cellmerge.Tx) bool {
	if p.history.Saw(by, tx) {
		return true
	}
	mark, isRevert := p.marks[tx]
	if !isRevert || !p.rules.MarkedReverts || p.merge == nil || by == tx {
		return false
	}
	return slices.ContainsFunc(p.findGivenUpReverts(mark), func(twin cellmerge.Tx) bool {
		return twin != tx && p.history.Saw(by, twin) && !p.history.Saw(twin, tx) && !p.history.Saw(tx, twin)
	})
}

// findGivenUpReverts returns the transactions that carry the given [object.Revert], and that after the merge
// are given up, which means that they apply on no branch.
func (p *planner) findGivenUpReverts(mark object.Revert) []cellmerge.Tx {
	if p.givenUpReverts != nil {
		return p.givenUpReverts[mark]
	}
	decisions := map[cellmerge.Tx]cellmerge.Decision{}
	for tx, s := range p.allStatuses(p.ours) {
		decisions[tx] = s.Decision
	}
	maps.Copy(decisions, p.decisions)

	p.givenUpReverts = map[object.Revert][]cellmerge.Tx{}
	for _, tx := range sortedTxs(decisions) {
		if decisions[tx].Said != cellmerge.GivenUp {
			continue
		}
		if r, ok := p.revertOf(tx); ok {
			p.givenUpReverts[r] = append(p.givenUpReverts[r], tx)
		}
	}
	return p.givenUpReverts[mark]
}
