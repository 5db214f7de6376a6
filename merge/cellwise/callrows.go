package cellwise

import (
	"slices"

	"aergo/branch/ancestry"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/rowcodec"
)

// No table operation records the creation of a row by a contract call, so cellmerge cannot distinguish such a
// row from another new row under the same key. The call itself runs again, and its contract decides how to
// handle the existing row. But an edit that was meant for one of the two rows must not be applied to the
// other:
//
//	ours:   t1: call add(Cy)             creates customers/1 {name: Cy}
//	theirs: t2: call add(Bo)             creates customers/1 {name: Bo}, and customers/2 when it runs again
//	        t3: put customers 1 phone=5  would give Bo's number to Cy
//
// So t3 waits, until a user applies it or gives it up.

// contestRowsOfCalls adds to p.contested each edited row that both sides may have created independently, at
// least one side by a contract call.
func (p *planner) contestRowsOfCalls() {
	for _, row := range p.sortedRows {
		if row.onTarget != nil && p.mayBeCalled(row.key) && p.mayHaveRivals(row.key) && p.isNewOnBothSides(row.key) {
			p.contested[row.key] = true
		}
	}
}

// isNewOnBothSides reports whether the sides show different rows under a key that no merge base has.
func (p *planner) isNewOnBothSides(row string) bool {
	hasRow := func(base ancestry.Block) bool { return p.Row(base.ID, row).Fields != nil }
	return !slices.ContainsFunc(p.common, hasRow) && p.showDifferentRows(row)
}

func (p *planner) showDifferentRows(row string) bool {
	ours, theirs := p.shownRow(p.ours, row), p.shownRow(p.theirs, row)
	return ours != nil && theirs != nil && !cellmerge.SameFields(ours, theirs)
}

// checkRowsOfCalls returns an exclusion if the transaction would mix up two new rows under one key, at least
// one of which a call has created. Otherwise it returns nil.
func (p *planner) checkRowsOfCalls(in *incomingTx) *object.Exclusion {
	if p.IsReplay || p.merge.Forced[in.Tx] {
		return nil
	}
	for i, op := range in.ops {
		row := string(op.Key)
		isCounter := op.Code.IsDelta() && makesRow(&op) // an increment that creates its row applies to any row under the key
		if isCounter || !p.mayHaveRivals(row) || !p.mayBeCalled(row) {
			continue
		}
		if p.isNewOnBothSides(row) && p.isEitherMadeByCall(p.ours.ID, p.theirs.ID, row) || p.waitsForRowOfCall(in, row) {
			return &object.Exclusion{
				Reason: object.ReasonRowChanged, Op: uint64(i), Key: op.Key, Found: rowcodec.VersionOf(p.shownRow(p.ours, row)),
			}
		}
	}
	return nil
}

// isEitherMadeByCall reports whether a contract call must have created the row in block a or in block b. That
// is so if the block has a call that the other block lacks, and no operation that creates the row.
func (p *planner) isEitherMadeByCall(a, b cellmerge.Block, row string) bool {
	isMadeByCall := func(own, other cellmerge.Block) bool {
		makes := func(op *cellmerge.CellOp) bool { return op.Makes }
		return p.Call(own, other, row) != cellmerge.Tx{} && !slices.ContainsFunc(p.Only(own, other, row), makes)
	}
	return isMadeByCall(a, b) || isMadeByCall(b, a)
}

// waitsForRowOfCall reports whether an earlier merge has already held the incoming transaction back because
// both sides had created the given row, at least one side by a contract call. Since that merge, the merge
// base includes the source's version of the row, so the check looks at the blocks before that merge.
func (p *planner) waitsForRowOfCall(in *incomingTx, row string) bool {
	s := p.status(p.ours, in.Tx)
	if !s.Waits() || s.Row != row || s.Field != cellmerge.Existence || !p.showDifferentRows(row) {
		return false
	}
	target := p.ours.ID
	for p.err == nil && p.Lacks(target, in.Tx) {
		target = p.header(target).Parent
	}
	origin, _ := p.origin(in.Tx)
	source := origin.Block
	hasRow := func(b cellmerge.Block) bool { return p.Row(b, row).Fields != nil }
	if p.err != nil || source.IsZero() || !hasRow(target) || slices.ContainsFunc(p.Bases(target, source), hasRow) {
		return false
	}
	return p.isEitherMadeByCall(target, source, row)
}
