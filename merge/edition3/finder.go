package edition3

import (
	"cmp"
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/merge"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/operation"
)

// A relative is a member of a family: an original, and its reverts that change numbers. The original counts
// as restoring itself. So on every branch, the counts of the relatives in effect must add up to 0 or 1.
type relative struct {
	branch.TxID
	object.Revert
}

func originalOf(r object.Revert) relative {
	return relative{branch.TxID{Batch: r.Original.Batch, Index: r.Original.Index}, object.Revert{Original: r.Original, Restores: true}}
}

// strayFinder examines one merge block. It keeps the first error in err.
type strayFinder struct {
	ctx      context.Context
	ledger   *branch.Ledger
	merged   branch.Block
	chunks   branch.ChunkReader
	nodes    *state.Cache
	verdicts map[[2]object.Hash][]object.Run                // by block and batch
	families map[object.Hash]map[object.Original][]relative // by the block that an original was signed on
	lost     []relative                                     // the reverts that find has seen the merge leave out
	err      error
}

func newStrayFinder(ctx context.Context, l *branch.Ledger, merged branch.Block) *strayFinder {
	return &strayFinder{
		ctx: ctx, ledger: l, merged: merged, chunks: branch.ChunkReader{Chain: l.Chain}, nodes: state.NewCache(nil, 16<<20),
		verdicts: map[[2]object.Hash][]object.Run{}, families: map[object.Hash]map[object.Original][]relative{},
	}
}

// find returns the stray reverts that side has and other lacks. It reads no transactions unless the merge has
// left out one that side has, or includes one that side has left out.
func (f *strayFinder) find(side, other branch.Block) (found []StrayRevert) {
	lost, kept := f.findAbsent(f.merged, side), f.readRevertsAmong(f.findAbsent(side, f.merged))
	if len(lost)+len(kept) == 0 {
		return nil
	}
	gained := slices.Concat(f.readRevertsSince(other), f.readRevertsAmong(f.findAbsent(other, f.merged)))

	// A mark is suspect if the transaction that it undoes is lost, or if a twin is kept.
	isSuspect := map[object.Revert]bool{}
	for _, r := range kept {
		isSuspect[r.Revert] = true
	}
	for _, r := range f.readRevertsAmong(lost) {
		isSuspect[object.Revert{Original: r.Original, Restores: !r.Restores}] = true
		f.lost = append(f.lost, r)
	}
	for _, r := range gained {
		if _, isLost := slices.BinarySearchFunc(lost, originalOf(r.Revert).TxID, branch.TxID.Compare); isLost && !r.Restores {
			isSuspect[r.Revert] = true
		}
	}
	for _, r := range gained {
		if isSuspect[r.Revert] && f.has(side, r.TxID) && f.isStray(r) && !f.isSurplus(side, r, f.has) && !f.isSurplus(other, r, f.has) {
			found = append(found, StrayRevert{Tx: r.TxID, Mark: r.Revert})
			delete(isSuspect, r.Revert)
		}
	}
	return found
}

// findShared returns a stray revert that both sides have. Each must then have balanced it with another
// relative, and the merge has left out both.
func (f *strayFinder) findShared(p *merge.Plan) []StrayRevert {
	isLost := map[object.Revert]bool{}
	for _, lost := range f.lost {
		original := originalOf(lost.Revert)
		isSecond := isLost[lost.Revert] || lost.Restores && f.status(f.merged, original.TxID).IsAbsent
		isLost[lost.Revert] = true
		if !isSecond {
			continue
		}
		for _, r := range f.readFamily(original) {
			if f.has(f.merged, r.TxID) && f.isStray(r) && !f.isSurplus(p.Target, r, f.has) && !f.isSurplus(p.Source, r, f.has) {
				return []StrayRevert{{Tx: r.TxID, Mark: r.Revert}}
			}
		}
	}
	return nil
}

// isStray reports whether the merge applies r in vain, or lets it wait although it can never be right.
func (f *strayFinder) isStray(r relative) bool {
	mayApply := func(b branch.Block, tx branch.TxID) bool { return f.has(b, tx) || f.status(b, tx).Waits() }
	if f.has(f.merged, r.TxID) {
		return f.isSurplus(f.merged, r, f.has)
	}
	return mayApply(f.merged, r.TxID) && f.isSurplus(f.merged, r, mayApply)
}

// isSurplus reports whether too many relatives of the same kind as r count at b.
func (f *strayFinder) isSurplus(b branch.Block, r relative, counts func(branch.Block, branch.TxID) bool) bool {
	count := 0
	for _, member := range f.readFamily(originalOf(r.Revert)) {
		if counts(b, member.TxID) {
			count += member.Count()
		}
	}
	return count < 0 && !r.Restores || count > 1 && r.Restores
}

// readFamily returns an original with its relatives. It returns none if the merge does not know the original,
// since a revert's author can name any transaction.
func (f *strayFinder) readFamily(original relative) []relative {
	runs, err := f.ledger.Verdicts(f.merged).Runs(f.ctx, original.Original.MarkHeight, original.Batch)
	if f.fail(err) || !runset.Has(runs, original.Index) {
		return nil
	}
	batch, err := f.ledger.Batch(f.ctx, original.Batch)
	if f.fail(err) {
		return nil
	}
	families := f.families[batch.Mark.Block]
	if families == nil {
		signedOn, err := f.ledger.Block(f.ctx, batch.Mark.Block)
		if f.fail(err) {
			return nil
		}
		families = map[object.Original][]relative{}
		for _, r := range f.readRevertsSince(signedOn) {
			families[r.Original] = append(families[r.Original], r)
		}
		f.families[signedOn.ID] = families
	}
	return append([]relative{original}, families[original.Original]...)
}

// findAbsent returns, in ascending order, the transactions that wait or are given up at b, and are in effect
// at other.
func (f *strayFinder) findAbsent(b, other branch.Block) []branch.TxID {
	isShared := func(batch object.Hash) bool { return len(f.runs(b, batch)) > 0 && len(f.runs(other, batch)) > 0 }
	txs, err := conflicts.DifferingStatuses(f.ctx, f.ledger.State(b), f.ledger.State(other), isShared)
	f.fail(err)
	return slices.DeleteFunc(txs, func(tx branch.TxID) bool { return !f.status(b, tx).IsAbsent || !f.has(other, tx) })
}

// readRevertsSince returns the reverts that have a verdict in the merge, and none at b.
func (f *strayFinder) readRevertsSince(b branch.Block) (found []relative) {
	f.fail(branch.EachMissing(f.ctx, f.ledger.Verdicts(b), f.ledger.Verdicts(f.merged), func(e branch.BatchVerdicts) error {
		found = append(found, f.readReverts(e.Batch, e.Runs...)...)
		return f.err
	}))
	return found
}

func (f *strayFinder) readRevertsAmong(txs []branch.TxID) (found []relative) {
	for _, tx := range txs {
		found = append(found, f.readReverts(tx.Batch, object.Run{First: tx.Index, Count: 1})...)
	}
	return found
}

// readReverts leaves out blank reverts, and those of lists, which do no harm if they run once too often.
func (f *strayFinder) readReverts(id object.Hash, runs ...object.Run) (found []relative) {
	runtime, isIncr := f.ledger.Runtime, func(op operation.Op) bool { return op.Code == operation.Incr }
	batch, err := f.ledger.Batch(f.ctx, id)
	if f.fail(err) {
		return nil
	}
	read := func(index uint64, tx *object.Transaction, chunk *object.Chunk) error {
		if mark, ok := tx.Revert(); ok {
			runtime.Operations(tx, runtime.Prepare(chunk.Names), func(ops []operation.Op) {
				if slices.ContainsFunc(ops, isIncr) {
					found = append(found, relative{branch.TxID{Batch: id, Index: index}, mark})
				}
			})
		}
		return nil
	}
	for _, run := range runs {
		f.fail(f.chunks.Transactions(f.ctx, batch, run.First, run.Count, read))
	}
	return found
}

// knows reports whether tx has a verdict at b.
func (f *strayFinder) knows(b branch.Block, tx branch.TxID) bool {
	return runset.Has(f.runs(b, tx.Batch), tx.Index)
}

// has reports whether tx is in effect at b.
func (f *strayFinder) has(b branch.Block, tx branch.TxID) bool {
	return f.knows(b, tx) && !f.status(b, tx).IsAbsent
}

func (f *strayFinder) status(b branch.Block, tx branch.TxID) conflicts.Status {
	s, err := conflicts.StatusOf(f.ctx, f.ledger.State(b).Cached(f.nodes), tx)
	f.fail(err)
	return s
}

// runs returns the verdicts of b on a batch.
func (f *strayFinder) runs(b branch.Block, id object.Hash) []object.Run {
	runs, isKnown := f.verdicts[[2]object.Hash{b.ID, id}]
	if isKnown {
		return runs
	}
	batch, err := f.ledger.Batch(f.ctx, id)
	if !f.fail(err) {
		runs, err = f.ledger.Verdicts(b).Runs(f.ctx, batch.Mark.Height, id)
		f.fail(err)
	}
	f.verdicts[[2]object.Hash{b.ID, id}] = runs
	return runs
}

func (f *strayFinder) fail(err error) bool {
	f.err = cmp.Or(f.err, err)
	return f.err != nil
}
