package cellmerge

import (
	"cmp"
	"slices"
)

// replay rebuilds the cell from its ops, by applying rules 2 and 6 of the package documentation literally. It
// is needed where a side's value is useless, because the side has deleted the row or the value includes the
// effect of an excluded op.
//
// A write cannot be undone, so replay never subtracts. It starts from a block whose value includes no
// excluded op, and applies the ops that this block is missing. The result thus includes each op that is not
// excluded exactly once, and no excluded op. A value survives unless it is followed by a write whose author
// had seen it. A surviving value gets the additions that its own writer had not seen.
//
// Suppose stock is 20. Our side adds 5. Their side writes 100 in a transaction that has to wait, and then
// subtracts 3. Their 97 includes the waiting write, so replay starts from our 25 and applies only the -3,
// which gives 22.
func (c *cellMerge) replay() Cell {
	start, isKnown := c.findStart()
	cell := Cell{{}}
	if isKnown {
		cell = c.rowAt(start).cell(c.field)
	}
	if c.missesTargetCalls(start) {
		start, cell = c.undoKeepingCalls()
		isKnown = true
	}
	missing := c.missingOps(start)
	if len(missing) == 0 {
		return c.attributeStart(start, cell)
	}

	concurrent := c.concurrentOps(start, missing)
	if len(cell) == 1 {
		isOld := slices.ContainsFunc(missing, func(w *CellOp) bool { return !w.isAddition() && c.authorView(w, concurrent).Has(cell.Shown()) })
		cell = attribute(cell.Shown(), c.writtenValues(start, concurrent), isOld)
	}

	if c.field == Existence {
		return c.replayExistence(start, cell, concurrent, missing)
	}

	var out Cell
	all := sortedOps(concurrent, missing)
	for _, a := range cell {
		if a.By == (Tx{}) && isKnown {
			a.By = c.findCall(start, a, missing, concurrent)
		}
		if !c.overwrites(missing, a.By) {
			out = append(out, sumOrSplit(a, c.missedByValue(start, a, missing))...)
		}
	}
	// The start block's value normally stands for the concurrent writes in that block. If the value is
	// unknown, replay these writes too.
	replaysAll := !isKnown && c.Options(c.key).ReplaysUnseenWrites
	for i, w := range all {
		if w.Kind == Write && (replaysAll || !c.Has(start, w.Tx)) && !c.isOverwritten(all, i) {
			out = append(out, sumOrSplit(Alternative{w.Value, w.Tx}, c.missedAdditions(w, all))...)
		}
	}
	if out == nil { // the row was recreated, and the field has had only additions since
		return sumOrSplit(Alternative{}, c.liveAdditions(all))
	}

	yields := func(a Alternative) bool { return out.IsOpen() && c.choiceYields(a, all, all) }
	kept := slices.DeleteFunc(slices.Clone(out), yields)
	if len(kept) > 0 {
		return kept
	}
	return out
}

// missedByValue returns the additions in ops, such as increments, that the writer of a value in block b had
// not seen. It is like missedAdditions, for a caller that knows only the transaction that wrote the value,
// and not the operation.
func (c *cellMerge) missedByValue(b Block, a Alternative, ops []*CellOp) []*CellOp {
	if a.By == (Tx{}) {
		return ops
	}
	ops = filterOps(ops, func(d *CellOp) bool { return d.isAddition() && !c.Saw(a.By, d.Tx) })
	if !slices.ContainsFunc(ops, func(d *CellOp) bool { return c.Lacks(c.Before(a.By), d.Tx) }) {
		return ops
	}
	for _, w := range c.cellOps(c.opsOnlyIn(b, c.Before(a.By))) {
		if w.Tx == a.By && w.Kind == Write {
			return c.missedAdditions(w, ops)
		}
	}
	return ops
}

// replayExistence finishes the method replay for the cell that says whether the row exists. In this cell,
// only a deletion of the row overwrites an edit, and only an edit overwrites a deletion. An edit does not
// overwrite earlier edits, because the author of a deletion may have seen the later edit while the earlier
// edits were still waiting to be applied.
func (c *cellMerge) replayExistence(start Block, cell Cell, concurrent, missing []*CellOp) (out Cell) {
	all := sortedOps(concurrent, missing)
	against := [2][]*CellOp{filterOps(all, (*CellOp).deletesRow), filterOps(all, func(a *CellOp) bool { return !a.deletesRow() })}
	survives := func(a Alternative) bool {
		if a.Value == nil {
			return !c.overwrites(against[1], a.By)
		}
		return !c.overwrites(against[0], a.By)
	}
	for _, a := range cell {
		if a.By == (Tx{}) {
			a.By = c.findCall(start, a, missing, concurrent)
		}
		if a.By != (Tx{}) && survives(a) {
			out = append(out, a)
		}
	}

	var kept []*CellOp
	for i, w := range all {
		isUndone := i+1 < len(all) && all[i+1].Tx == w.Tx // superseded later in the same transaction
		if (!c.Has(start, w.Tx) || cell.Has(w.Value)) && !isUndone && survives(Alternative{w.Value, w.Tx}) {
			kept = append(kept, w)
		}
	}
	_, newest := c.liveWrites(kept)
	return append(out, newest...)
}

// sumOrSplit applies the additions among ops to the value of a, and returns a cell with the result. An
// addition that cannot be applied to that value becomes a second, conflicting value of the cell, so that it
// is not lost.
func sumOrSplit(a Alternative, ops []*CellOp) Cell {
	v, misfit := applyAdditions(a.Value, ops)
	if misfit != nil {
		return Cell{{v, a.By}, {misfit.Value, misfit.Tx}}
	}
	return Cell{{v, a.By}}
}

// liveAdditions returns the additions among ops that have not been overwritten. The ops must be on one cell,
// and sorted.
func (m *Merge) liveAdditions(ops []*CellOp) (out []*CellOp) {
	for i, a := range ops {
		if a.isAddition() && !m.isOverwritten(ops, i) {
			out = append(out, a)
		}
	}
	return out
}

// attributeStart returns the result of a replay that has no ops to apply. The argument cell is the cell's
// content in start, the block from which the replay begins. If start is a side of the merge, the result also
// names the transaction that wrote the value, which is searched for among the transactions that the other
// side has not seen.
func (c *cellMerge) attributeStart(start Block, cell Cell) Cell {
	side := slices.Index(c.sides[:], start)
	if side < 0 || len(cell) > 1 {
		return cell
	}
	return attribute(cell.Shown(), c.writtenValues(start, c.cellOps(c.own[side])), true)
}

// concurrentOps returns the sorted operations on the cell that the block passed as start has, but that the
// author of some operation in missing had not seen. If such an unseen operation was waiting, unapplied, on
// that author's branch, the operations that may have overwritten it are included too.
func (c *cellMerge) concurrentOps(start Block, missing []*CellOp) []*CellOp {
	var lists [][]*CellOp
	done := map[Block]bool{}
	since := func(tx Tx) (Block, []*CellOp) {
		before := c.Before(tx)
		if done[before] {
			return before, nil
		}
		done[before] = true
		lists = append(lists, c.cellOpsWithClears(c.opsOnlyIn(start, before)))
		return before, lists[len(lists)-1]
	}
	for i, e := range missing {
		if i > 0 && e.Batch == missing[i-1].Batch && e.Place.Block == missing[i-1].Place.Block {
			continue // the same block came before both
		}
		before, ops := since(e.Tx)
		for _, a := range ops {
			if c.Lacks(before, a.Tx) {
				since(a.Tx)
			}
		}
	}
	return sortedOps(lists...)
}

// findCall returns the contract call that may have produced a, a value that the cell has in the block start
// without a known writer. It returns the zero Tx if the author of a write in missing had seen the value,
// which is then overwritten like any old value. concurrent is the result of concurrentOps.
func (c *cellMerge) findCall(start Block, a Alternative, missing, concurrent []*CellOp) Tx {
	var call Tx
	for _, w := range missing {
		if w.isAddition() {
			continue
		}
		before := c.Before(w.Tx)
		call = c.lastCall(start, before)
		if call == (Tx{}) {
			return call
		}
		isSame := c.field != Existence || !w.deletesRow() || slices.Equal(c.rowAt(before).Fields, c.rowAt(start).Fields)
		if isSame && c.authorView(w, concurrent).Has(a.Value) || c.field != Existence && c.isExplainedByOps(start, before, a.Value) {
			return Tx{}
		}
	}
	return call
}

// isExplainedByOps reports whether ops alone account for v, the field's value in the block passed as in. It
// applies the ops to the row as it was at a merge base of that block and the block other. If they account for
// v, no contract call produced the value.
func (c *cellMerge) isExplainedByOps(in, other Block, v []byte) bool {
	lacksRow := func(b Block) bool { return c.rowAt(b).Fields == nil }
	bases := slices.DeleteFunc(slices.Clone(c.Bases(in, other)), lacksRow)
	for _, a := range c.opsOnlyIn(in, other).forField(Existence) {
		if len(bases) == 0 {
			bases = slices.DeleteFunc(slices.Clone(c.Bases(c.Before(a.Tx), other)), lacksRow)
		}
	}
	return slices.ContainsFunc(bases, func(b Block) bool {
		if waiting := c.opsOnlyIn(b, in).forField(c.field); len(waiting) > 0 {
			b = c.Before(waiting[0].Tx)
		}
		since := c.cellOps(c.opsOnlyIn(in, b))
		_, written := c.liveWrites(since)
		return written.Has(v) || len(written) == 0 && c.rowAt(b).cell(c.field).withAdditions(since).Has(v)
	})
}

// authorView returns the cell as the author of w saw it, plus the additions among ops that the author had not
// seen.
func (c *cellMerge) authorView(w *CellOp, ops []*CellOp) Cell {
	isMissed := func(d *CellOp) bool { return d.isAddition() && !c.sawOp(w, d) }
	return c.rowAt(c.Before(w.Tx)).cell(c.field).withAdditions(filterOps(ops, isMissed))
}

// missingOps returns the sorted ops on the cell that the merge includes and block b does not have.
func (c *cellMerge) missingOps(b Block) []*CellOp {
	done := newOpList(c.Done[c.key])
	all := sortedOps(c.cellOpsWithClears(c.opsOnlyIn(c.Ours, b)), c.cellOpsWithClears(c.opsOnlyIn(c.Theirs, b)), c.cellOpsWithClears(done))
	return filterOps(all, func(a *CellOp) bool { return !c.Left[a.Tx] && !c.Has(b, a.Tx) })
}

// cellOpsWithClears is like cellOps, but adds a clearCell op for each operation that replaces or recreates
// the row without writing this field.
func (c *cellMerge) cellOpsWithClears(l *opList) []*CellOp {
	if c.field == Existence {
		return c.cellOps(l)
	}
	var cleared []*CellOp
	rows, named := l.forField(Existence), c.cellOps(l)
	for i, a := range rows {
		if a.deletesRow() || !a.resetsRow() || a.Chooses || c.unhidesRow(a) {
			continue
		}
		var last *CellOp // the previous op on the row, if in the same block
		if i > 0 && rows[i-1].Place.Block == a.Place.Block {
			last = rows[i-1]
		}
		isOwnWrite := func(w *CellOp) bool { return w.Tx == a.Tx && w.Kind == Write }
		isNamed := slices.ContainsFunc(slices.Concat(named, l.forField(c.field)), isOwnWrite)
		if !isNamed && (a.Replaces || last != nil && last.deletesRow() || last == nil && c.findsNoRow(a)) {
			cleared = append(cleared, &CellOp{Tx: a.Tx, Field: c.field, Kind: clearCell, Place: a.Place})
		}
	}
	if cleared == nil {
		return named
	}
	return sortedOps(named, cleared)
}

// findsNoRow reports whether the row was absent before a. The editions only look at the preceding block,
// which is a guess: see Merge.losesCreation.
func (r *rowMerge) findsNoRow(a *CellOp) bool {
	before := r.Before(a.Tx)
	if r.rowAt(before).Shown() != nil {
		return false
	}
	r.hasGuessedAbsence = true
	if !r.checksAbsence {
		return true
	}
	isEarlier := func(x *CellOp) bool {
		return x.Place.Block == a.Place.Block && compareOps(x, a) < 0 && r.isIncluded(x.Tx)
	}
	earlier := filterOps(r.opsOnlyIn(a.Place.Block, before).forField(Existence), isEarlier)
	return earlier == nil || earlier[len(earlier)-1].deletesRow()
}

// findStart returns the block from which the cell's operations are replayed to recompute its value. It
// prefers the head of either side of the merge, or the block before a side deleted the row, and otherwise
// goes back in history. If isKnown is false, the replay must ignore the cell's value in that block, and start
// from an absent value.
func (c *cellMerge) findStart() (b Block, isKnown bool) {
	knows := func(b Block) bool { return c.field == Existence || c.rowAt(b).Fields != nil }
	isCalled := c.lastCall(c.Theirs, c.Ours) != Tx{}
	candidates := []Block{c.Ours, c.Theirs}
	if isCalled {
		candidates = append(candidates[:1], c.Bases(c.Ours, c.Theirs)...)
	}
	for side := range c.own {
		for _, a := range c.own[side].forField(Existence) {
			if a.deletesRow() && !knows(c.sides[side]) && (side == 0 || !isCalled) {
				candidates = append(candidates, c.Before(a.Tx))
			}
		}
	}

	usable := slices.DeleteFunc(candidates, func(b Block) bool { return !knows(b) || c.firstSurplus(b) != nil })
	if slices.Contains(usable, c.Ours) { // the effects of our calls cannot be replayed
		usable = slices.DeleteFunc(usable, func(b Block) bool { return c.lastCall(c.Ours, b) != Tx{} || c.wouldMisplaceCall(b) })
	}
	if len(usable) > 0 { // replay as little as possible, to preserve the results of earlier merges
		return slices.MinFunc(usable, func(a, b Block) int {
			return cmp.Or(len(c.missingOps(a))-len(c.missingOps(b)), slices.Compare(a[:], b[:]))
		}), true
	}

	if isCalled && c.firstSurplus(c.Ours) == nil {
		for _, b := range c.blocksBeforeCalls() {
			for c.Lacks(c.Ours, c.lastCall(b, c.Ours)) { // the call waits on the target
				b = c.Before(c.lastCall(b, c.Ours))
			}
			b = c.rewindSurplus(b)
			if knows(b) && c.lastCall(b, c.Ours) == (Tx{}) {
				return b, true
			}
		}
		return c.Ours, false // the row is new, and the calls will write their fields again
	}

	// Fall back to a block that had the row before any excluded op.
	for _, b = range c.olderBlocks(c.own) {
		b = c.rewindSurplus(b)
		if knows(b) {
			break
		}
	}
	if b == (Block{}) {
		b = c.Ours
	}
	return b, true
}

// wouldMisplaceCall reports whether recomputing the cell by replaying its operations from block b would treat
// a contract call wrongly. That happens in two cases:
//   - The replay would include the effect of a call that waits on the target.
//   - The replay would overwrite a call's effect with a write of the target whose author had not seen the
//     call. The target may have run that call after the write, which a replay cannot repeat.
func (c *cellMerge) wouldMisplaceCall(b Block) bool {
	if !c.Options(c.key).KeepsWritesAfterCalls {
		return false
	}
	return c.lastCall(b, c.Ours) != Tx{} || slices.ContainsFunc(c.missingOps(b), func(w *CellOp) bool {
		return !w.isAddition() && c.Has(c.Ours, w.Tx) && c.lastCall(b, c.Before(w.Tx)) != Tx{}
	})
}

// blocksBeforeCalls returns blocks in which the row may still exist, most recent first. They date from before
// the row was deleted on the target, and from before the source's contract calls.
func (c *cellMerge) blocksBeforeCalls() (blocks []Block) {
	older := append(c.olderBlocks(c.own), c.Theirs)
	var revivers []Block // the op that restored the row may be waiting, and in neither side's ops
	for _, a := range c.opsOnlyIn(older[0], c.Ours).forField(Existence) {
		revivers = append(revivers, c.Before(a.Tx))
	}
	for _, block := range slices.Backward(append(revivers, older...)) {
		for _, a := range c.Open(block, c.key)[Existence] {
			if a.Value == nil && a.By != (Tx{}) {
				blocks = append(blocks, c.Before(a.By))
			}
		}
		blocks = append(append(blocks, block), c.Bases(block, c.Ours)...)
	}
	return blocks
}

// olderBlocks returns the blocks from which a replay of the row's operations could start. The list begins
// with the block before each operation in own that concerns the row's existence, oldest first. It continues
// with the block before each deletion of the row that the target has and the list's first block lacks.
func (r *rowMerge) olderBlocks(own [2]*opList) (blocks []Block) {
	ops := sortedOps(own[0].forField(Existence), own[1].forField(Existence))
	for _, a := range ops {
		blocks = append(blocks, r.Before(a.Tx))
	}
	if len(ops) > 0 {
		for _, d := range filterOps(r.opsOnlyIn(r.Ours, blocks[0]).forField(Existence), (*CellOp).deletesRow) {
			blocks = append(blocks, r.Before(d.Tx))
		}
	}
	return slices.Compact(blocks)
}

// rewindSurplus goes back from b to a block that has no operation that the merge excludes and that may have
// changed the cell. The result may be b itself.
func (c *cellMerge) rewindSurplus(b Block) Block {
	for a := c.firstSurplus(b); a != nil; a = c.firstSurplus(b) {
		b = c.Before(a.Tx)
	}
	return b
}

// firstSurplus returns the oldest operation that block b includes, that the merge excludes, and that may have
// changed the cell. It returns nil if there is no such operation.
func (c *cellMerge) firstSurplus(b Block) *CellOp {
	for _, a := range sortedOps(c.opsOnlyIn(b, c.Ours).all, c.opsOnlyIn(b, c.Theirs).all) {
		if a.Field != c.field && !a.resetsRow() {
			continue
		}
		if c.Left[a.Tx] || !c.Has(c.Ours, a.Tx) && !c.Has(c.Theirs, a.Tx) && !c.Forced[a.Tx] {
			return a
		}
	}
	return nil
}
