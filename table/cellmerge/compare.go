package cellmerge

import (
	"bytes"
	"maps"
	"slices"

	"aergo/table/value"
)

// cellSide holds the state of a cell on one side of a merge, for mergeByValue.
type cellSide struct {
	number int       // 0 for ours, 1 for theirs
	ops    []*CellOp // the ops on the cell that only this side has
	// cell is the content of the cell on this side. Each value that the other side may not have seen names
	// the transaction that wrote it.
	cell Cell
	// misfit is the side's last addition (incr, append or remove) that cannot be applied to a value of the
	// other side.
	misfit *CellOp
	// isExplained is set if applying this side's operations to the merge base gives this side's values. If it
	// is not set, the values came from a contract call, or from an earlier merge that combined several
	// values.
	isExplained bool
}

// cellBase is the content of a cell that both sides have had in common.
type cellBase struct {
	cell Cell // a single absent value if the sides share no history
	// isSingle is set if one block contains exactly the operations on the cell that both sides of the merge
	// have seen. The field block then names that block, or is zero if the sides share no history. After
	// criss-cross merges there may be no such block, and the field cell then holds the values of all merge
	// bases.
	block    Block
	isSingle bool
}

// mergeByValue merges the cell by comparing the two sides' values (rules 1, 2, 5, 6 and 9 of the package
// comment). It returns nil if a contract call may have produced the source's value: calls run again on the
// target, so their results must not be copied.
//
// It first applies each side's additions (increments, appends and removals) to the other side's values. Both
// then contain the same additions, and any remaining difference is due to writes. With a base of 20, ours +=
// 5 and theirs = 100, it compares 25 with 105. Our side has only added, so it counts as unchanged and the
// result is 105. If our side had written 50, neither would be unchanged, both writes would survive, and the
// cell would be open with 50 and 100.
func (c *cellMerge) mergeByValue() Cell {
	ops := [2][]*CellOp{c.cellOps(c.own[0]), c.cellOps(c.own[1])}
	ourCell := c.rowAt(c.Ours).cell(c.field)
	theirCell := c.rowAt(c.Theirs).cell(c.field)
	isUntouched := len(ops[0])+len(ops[1]) == 0
	if isUntouched && len(ourCell)+len(theirCell) == 2 && ourCell.sameValues(theirCell) {
		return ourCell
	}

	base := c.findBase()
	ours, theirs := c.loadSide(0, ops[0], base), c.loadSide(1, ops[1], base)
	if (!theirs.isExplained || c.field == Existence || c.hasLostWrite(theirs)) && c.lastCall(c.Theirs, c.Ours) != (Tx{}) {
		return nil
	}

	o, t := c.withOtherAdditions(ours, theirs, base), c.withOtherAdditions(theirs, ours, base)
	if base.isSingle && !base.cell.IsOpen() && !o.sameValues(t) {
		if c.isUnchanged(ours, base) {
			return c.withCoauthors(t, o, c.Theirs)
		}
		if c.isUnchanged(theirs, base) {
			return c.withCoauthors(o, t, c.Ours)
		}
	}

	c.attributeChange(ours, o, base)
	c.attributeChange(theirs, t, base)
	kept := slices.Concat(c.survivors(ours, theirs, o, t), c.survivors(theirs, ours, t, o))
	if len(kept) == 0 { // each side has overwritten the other's value; keep both to be safe
		kept = slices.Concat(c.attributeAll(ours, o), c.attributeAll(theirs, t))
	}
	if kept.IsOpen() && !o.IsOpen() && !t.IsOpen() && c.field != Existence {
		if v, ok := c.joinValues(base, ours, theirs, o.Shown(), t.Shown()); ok {
			return Cell{{Value: v}}
		}
	}
	return kept
}

// hasLostWrite reports whether the source has written the cell, but shows a value that results from none of
// its writes. If that value equals the base value, a contract call has restored it by chance. The cell then
// looks unchanged, but the write must not be skipped.
func (c *cellMerge) hasLostWrite(theirs *cellSide) bool {
	if !c.Options(c.key).KeepsWritesAfterCalls || theirs.cell.IsOpen() || c.lastCall(c.Theirs, c.Ours) == (Tx{}) {
		return false
	}
	written := c.writtenValues(c.Theirs, theirs.ops)
	return len(written) > 0 && !written.Has(theirs.cell.Shown())
}

// withCoauthors returns cell, which belongs to the block given as of, with further writers of its values. It
// appends each [Alternative] of other whose value cell already has, if that block has not seen the
// alternative's writer. A later write must have seen all these writers to replace the value.
func (c *cellMerge) withCoauthors(cell, other Cell, of Block) Cell {
	for _, a := range other {
		if cell.Has(a.Value) && !c.Has(of, a.By) {
			cell = append(cell, a)
		}
	}
	return cell
}

// findBase returns the content of the cell that both sides have had in common.
func (c *cellMerge) findBase() cellBase {
	var out cellBase
	for _, b := range c.Bases(c.Ours, c.Theirs) {
		since := filterOps(c.cellOps(c.opsOnlyIn(c.Ours, b)), func(a *CellOp) bool { return c.Has(c.Theirs, a.Tx) })
		cell := c.rowAt(b).cell(c.field).withAdditions(since)
		isAhead := len(c.cellOps(c.opsOnlyIn(b, c.Ours)))+len(c.cellOps(c.opsOnlyIn(b, c.Theirs))) > 0
		isBehind := c.lacksSharedCall(b) || slices.ContainsFunc(since, func(a *CellOp) bool { return !a.isAddition() || c.Lacks(b, a.Tx) })
		if !isAhead && !isBehind && c.isUsableBase(b) {
			return cellBase{cell: cell, block: b, isSingle: true}
		}
		_, written := c.liveWrites(since)
		out.cell = slices.Concat(out.cell, cell, c.rowAt(b).cell(c.field), written)
	}
	if out.cell == nil { // the sides share no history, so both began with an absent value
		return cellBase{cell: Cell{{}}, isSingle: true}
	}
	return out
}

// lacksSharedCall reports whether a merge base other than b has both a contract call that b lacks and a
// different value in the cell. The values on the two sides of the merge may then derive from that other
// value, rather than from the value in b.
func (c *cellMerge) lacksSharedCall(b Block) bool {
	return c.Options(c.key).KeepsWritesAfterCalls && slices.ContainsFunc(c.Bases(c.Ours, c.Theirs), func(other Block) bool {
		return other != b && c.lastCall(other, b) != Tx{} && !c.rowAt(other).cell(c.field).sameValues(c.rowAt(b).cell(c.field))
	})
}

// isUsableBase reports whether the sides' values can be derived from the cell in block b. They cannot if b
// has deleted a row that a side has kept.
func (c *cellMerge) isUsableBase(b Block) bool {
	if c.field == Existence || c.rowAt(b).Fields != nil {
		return true
	}
	return !slices.ContainsFunc(c.sides[:], func(side Block) bool {
		ops := c.opsOnlyIn(side, b).all
		return len(ops) > 0 && !c.createsRow(ops[0])
	})
}

// loadSide returns the state of the cell on the side of the merge with the given number. ops are the
// operations on the cell that only that side has.
func (c *cellMerge) loadSide(number int, ops []*CellOp, base cellBase) *cellSide {
	s := &cellSide{number: number, ops: ops, cell: c.rowAt(c.sides[number]).cell(c.field)}
	written := c.writtenValues(c.sides[number], ops)
	isExplained := func(a Alternative) bool { return written.Has(a.Value) || base.cell.withAdditions(ops).Has(a.Value) }
	s.isExplained = !slices.ContainsFunc(s.cell, func(a Alternative) bool { return !isExplained(a) })
	if len(s.cell) == 1 && !(len(written) > 0 && s.onlyAdds(base)) {
		// If there are several merge bases, a list that equals its value in one base may still have lost an
		// element that another base added.
		isOld := base.cell.withAdditions(ops).Has(s.cell.Shown()) && (base.isSingle || !c.tracksMovesOf(s.cell.Shown()))
		s.cell = attribute(s.cell.Shown(), written, isOld)
	}
	return s
}

// writtenValues returns the writes among ops that have not been overwritten. The value of each write includes
// the later additions in block b, such as increments.
func (c *cellMerge) writtenValues(b Block, ops []*CellOp) Cell {
	writes, written := c.liveWrites(ops)
	if writes == nil || written.Has(c.rowAt(b).cell(c.field).Shown()) {
		return written
	}
	for _, w := range writes { // the writers may have missed additions that are not in ops
		ops = sortedOps(ops, filterOps(c.opsOnlyIn(b, c.Before(w.Tx)).forField(c.field), (*CellOp).isAddition))
	}
	_, written = c.liveWrites(ops)
	return written
}

// attribute returns a cell that lists the value v once for each transaction that wrote v. The writers are
// taken from the argument written:
//
//   - If some alternatives in written equal v, their writers count.
//   - Otherwise, if isOld is set, v was already in the merge base and needs no writer.
//   - Otherwise an earlier merge has combined the alternatives into v, and all their writers count.
func attribute(v []byte, written Cell, isOld bool) Cell {
	var out Cell
	for _, w := range written {
		if value.Equal(w.Value, v) || !written.Has(v) && !isOld {
			out = append(out, Alternative{v, w.By})
		}
	}
	if out == nil {
		return Cell{{Value: v}}
	}
	return out
}

// onlyAdds reports whether the side has done nothing to the base value but apply additions (incr, append,
// remove) or change the stored form of a long list.
func (s *cellSide) onlyAdds(base cellBase) bool {
	v := base.cell.Shown()
	for _, a := range s.ops {
		if a.repacksList(v) {
			v = a.Value
			continue
		}
		v, _ = applyAdditions(v, []*CellOp{a})
		if !a.isAddition() {
			return false
		}
	}
	return len(base.cell) == 1 && !s.cell.IsOpen() && value.Equal(v, s.cell.Shown())
}

// withOtherAdditions returns the cell of the side to, with the additions of the side from applied: its
// increments and its changes of list elements. It sets from.misfit if an addition cannot be applied. It skips
// list elements whose membership has not changed on balance, such as an element that was appended and removed
// again.
func (c *cellMerge) withOtherAdditions(to, from *cellSide, base cellBase) Cell {
	additions := filterOps(from.ops, func(a *CellOp) bool {
		if !base.isSingle || a.Kind != Append && a.Kind != Remove {
			return a.isAddition()
		}
		had, knew := value.Holds(base.cell.Shown(), a.Value)
		has, known := value.Holds(from.cell.Shown(), a.Value)
		return !knew || !known || had != has
	})
	out := slices.Clone(to.cell)
	for i := range out {
		var misfit *CellOp
		out[i].Value, misfit = applyAdditions(out[i].Value, additions)
		if misfit != nil {
			from.misfit = misfit
		}
	}
	return out
}

// isUnchanged reports whether a side still has the base value, apart from its own additions. Resolving a
// conflict counts as a change even if the base value is chosen.
func (c *cellMerge) isUnchanged(s *cellSide, base cellBase) bool {
	if s.misfit != nil || c.isEdited(s, base) || !s.cell.sameValues(base.cell.withAdditions(s.ops)) && !s.onlyAdds(base) {
		return false
	}
	return !slices.ContainsFunc(s.ops, c.isChoice) && !c.revertsCall(s)
}

// revertsCall reports whether s is the source side of the merge, and has set the cell back to the base value
// after a contract call may have changed it. The call runs again on the target, so that write is needed there
// too.
//
// Suppose a call pays 10 out of a balance of 100, and the revert of the call writes 100 back. If that counted
// as no change, a target with a balance of 50 would run the call without the write and end with 40, although
// the revert still takes the 10 back from the payee.
func (c *cellMerge) revertsCall(s *cellSide) bool {
	if s.number == 0 || c.field == Existence || !c.Options(c.key).KeepsWritesAfterCalls || c.lastCall(c.Theirs, c.Ours) == (Tx{}) {
		return false
	}
	return slices.ContainsFunc(s.ops, func(w *CellOp) bool { return w.Kind == Write && c.lastCall(w.Place.Block, c.Ours) != Tx{} })
}

// isEdited reports whether the cell being merged is the row's existence, and the side s has changed the row
// since the base. Increments count as an edit even if they cancel out: a deposit and an equal withdrawal
// still conflict with a deletion.
func (c *cellMerge) isEdited(s *cellSide, base cellBase) bool {
	if c.field != Existence || !base.isSingle || base.block == (Block{}) {
		return false
	}
	was, is := c.rowAt(base.block), c.rowAt(c.sides[s.number])
	if was.Fields == nil || is.Fields == nil {
		return false
	}
	return !bytes.Equal(was.Fields, is.Fields) || !maps.EqualFunc(was.Open, is.Open, Cell.sameValues) ||
		slices.ContainsFunc(c.own[s.number].all, func(a *CellOp) bool { return a.Kind == Add })
}

// attributeChange fills in the writer of a side's value that is new although no write produced it. Such a
// value comes from a contract call, or from additions that cannot be applied to the other side's value.
// Without a writer, the method survivors would mistake it for an old value that both sides have seen.
// attributeChange modifies cell in place.
func (c *cellMerge) attributeChange(s *cellSide, cell Cell, base cellBase) {
	if len(cell) > 1 || cell[0].By != (Tx{}) {
		return
	}
	here, there := c.sides[s.number], c.sides[1-s.number]
	isOld := base.cell.withAdditions(s.ops).Has(s.cell.Shown()) || s.onlyAdds(base)
	switch {
	case s.misfit != nil:
		cell[0].By = s.misfit.Tx
	case isOld && !c.isEdited(s, base):
	case c.lastCall(here, there) != (Tx{}) && (c.field == Existence || !c.isExplainedByOps(here, there, s.cell.Shown())):
		cell[0].By = c.lastCall(here, there)
	case base.isSingle && base.block != (Block{}) && c.rowAt(base.block).Fields != nil:
		cell[0].By = c.attributeAll(s, cell)[0].By
	}
}

// attributeAll returns a copy of cell in which values without a writer are attributed to the side's last
// transaction on the row.
func (c *cellMerge) attributeAll(s *cellSide, cell Cell) Cell {
	here := c.sides[s.number]
	var last Tx
	for _, b := range append([]Block{c.sides[1-s.number]}, c.Bases(c.Ours, c.Theirs)...) {
		if ops := c.opsOnlyIn(here, b).all; len(ops) > 0 {
			last = ops[len(ops)-1].Tx
		} else {
			last = c.lastCall(here, b)
		}
		if last != (Tx{}) {
			break
		}
	}
	cell = slices.Clone(cell)
	for i := range cell {
		if cell[i].By == (Tx{}) {
			cell[i].By = last
		}
	}
	return cell
}

// survivors returns the values of side s that remain in the merged cell (rule 2 of the package comment). A
// value remains if the other side has never seen it, or has seen it and still has it. The parameters mine and
// theirs hold the cell on side s and on the other side, each with the opposite side's additions applied.
func (c *cellMerge) survivors(s, other *cellSide, mine, theirs Cell) Cell {
	var out Cell
	for _, a := range mine {
		if a.By != (Tx{}) && !c.Has(c.sides[other.number], a.By) {
			if theirs.Has(a.Value) || !c.choiceYields(a, s.ops, other.ops) {
				out = append(out, a)
			}
			continue
		}
		isSame := func(b Alternative) bool { return a.By == b.By && value.Equal(a.Value, b.Value) }
		if slices.ContainsFunc(theirs, isSame) || a.By != (Tx{}) && theirs.Has(a.Value) && !c.overwrites(other.ops, a.By) {
			out = append(out, a)
		}
	}
	return out
}

// choiceYields reports whether the cell's value a gives way to a newer value (rule 5 of the package comment).
// That is so if one of ops wrote a by choosing it to resolve a conflict, and an operation in others wrote a
// new value whose author knew the chosen value.
//
// Suppose a cell is open with 15 and 24. Ann chooses 24 while Bob, who has seen 24, writes 30. Ann only
// endorsed a value that Bob has knowingly replaced, so the result is 30 and nothing is open.
func (c *cellMerge) choiceYields(a Alternative, ops, others []*CellOp) bool {
	at := slices.IndexFunc(ops, func(w *CellOp) bool { return w.Tx == a.By && w.Kind == Write })
	if c.field == Existence || at < 0 || !c.isChoice(ops[at]) {
		return false
	}
	choice := ops[at]
	return slices.ContainsFunc(others, func(w *CellOp) bool {
		if w.Kind != Write || c.isChoice(w) || c.sawOp(choice, w) {
			return false
		}
		since := c.cellOps(c.opsOnlyIn(choice.Place.Block, c.Before(w.Tx)))
		unseen := filterOps(since, func(x *CellOp) bool { return x.Kind == Write && !c.sawOp(w, x) && !c.isChoice(x) })
		if len(unseen) > 0 && c.mayBeJoined(choice, w, since) {
			return false
		}
		return !slices.ContainsFunc(unseen, func(x *CellOp) bool { return c.isChosenBy(choice, x) })
	})
}

// mayBeJoined reports whether the value that choice selected may combine several writes, so that it equals
// none of them. since holds the operations that the author of the write w had not seen. For example, if Ann
// appends to a list while Bob removes from it, and someone chooses the merged list, the chosen value holds
// Ann's element, which Bob had not seen when he made his next write.
func (c *cellMerge) mayBeJoined(choice, w *CellOp, since []*CellOp) bool {
	if !c.Options(c.key).KeepsJoins || c.rowAt(c.Before(w.Tx)).cell(c.field).Has(choice.Value) {
		return false
	}
	return value.KindOf(choice.Value) == value.KindList || c.Options(c.key).HasLogic && !slices.ContainsFunc(since, (*CellOp).isAddition)
}

// isChosenBy takes two cell operations, choice and write. It reports whether the first resolved a conflict by
// picking the value that the second had written. Additions, such as increments, that were made between the
// two are applied to that value before comparing.
func (r *rowMerge) isChosenBy(choice, write *CellOp) bool {
	if !r.sawOp(choice, write) {
		return false
	}
	since := r.opsOnlyIn(choice.Place.Block, r.Before(write.Tx)).forField(write.Field)
	isBetween := func(a *CellOp) bool { return a.isAddition() && r.sawOp(choice, a) && !r.sawOp(write, a) }
	v, _ := applyAdditions(write.Value, filterOps(since, isBetween))
	return value.Equal(v, choice.Value)
}

// joinValues combines the differing values o and t of the two sides into one, and reports whether it could.
// Lists are merged by element; anything else is left to Merge.Join.
func (c *cellMerge) joinValues(base cellBase, ours, theirs *cellSide, o, t []byte) ([]byte, bool) {
	from := base.cell.Shown()
	if !base.isSingle {
		base.block, from = c.joinBases()
	}
	isExact := func(a *CellOp) bool { return a.Exact }
	isDivisible := c.IsIndivisible == nil || !c.IsIndivisible(c.key, c.field)
	if isDivisible && (!base.cell.IsOpen() || !base.isSingle) {
		both, _ := applyAdditions(from, sortedOps(ours.ops, theirs.ops))
		if v, ok := c.joinLists(both, o, t); ok && !slices.ContainsFunc(theirs.ops, isExact) {
			return v, true
		}
	}

	if c.Join == nil {
		return nil, false
	}
	conflict := Conflict{Row: c.key, Field: c.field, Ours: c.rowAt(c.Ours).Fields, Theirs: c.rowAt(c.Theirs).Fields}
	if base.block != (Block{}) {
		conflict.Base = c.rowAt(base.block).Fields
	}
	for _, w := range theirs.ops {
		if w.Kind == Write && w.Tx == theirs.cell[len(theirs.cell)-1].By {
			conflict.Writer = w
		}
	}
	return c.Join(conflict)
}

// joinLists merges two lists that derive from base. It orders its arguments first, so that the result does
// not depend on the direction of the merge.
func (c *cellMerge) joinLists(base, a, b []byte) ([]byte, bool) {
	if bytes.Compare(a, b) > 0 {
		a, b = b, a
	}
	if c.tracksMovesOf(a) {
		return value.MergeListsWithMoves(base, a, b)
	}
	return value.MergeLists(base, a, b)
}

// tracksMovesOf reports whether v is a list, and the merge takes moved list elements into account, as edition
// 3 does (see value.MergeListsWithMoves).
func (c *cellMerge) tracksMovesOf(v []byte) bool {
	return value.KindOf(v) == value.KindList && c.Options(c.key).TracksMoves
}

// joinBases returns the newest merge base of the two sides of a merge that has several merge bases. If there
// are exactly two bases, and the cell's values in them are lists that can be merged, it also returns the
// merged list.
func (c *cellMerge) joinBases() (newest Block, list []byte) {
	bases := c.Bases(c.Ours, c.Theirs)
	if len(bases) != 2 {
		return bases[0], nil
	}
	a, b := c.rowAt(bases[0]).cell(c.field), c.rowAt(bases[1]).cell(c.field)
	if value.KindOf(a.Shown()) != value.KindList || a.IsOpen() || b.IsOpen() {
		return bases[0], nil
	}
	if older := c.Bases(bases[0], bases[1]); len(older) == 1 {
		list, _ = c.joinLists(c.rowAt(older[0]).cell(c.field).Shown(), a.Shown(), b.Shown())
	}
	return bases[0], list
}
