package cellwise

import (
	"slices"

	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/rowcodec"
)

// A row that a call creates has no origin, so cellmerge cannot tell it from another new row under its key.
// The call itself runs again, and its contract decides what to do about the row that is there. But an edit
// that was meant for one of the two rows must not land in the other:
//
//	ours:   t1: call add(Cy)             creates customers/1 {name: Cy}
//	theirs: t2: call add(Bo)             creates customers/1 {name: Bo}, and customers/2 when it runs again
//	        t3: put customers 1 phone=5  would give Bo's number to Cy
//
// So t3 waits, until a user applies it or gives it up.

// contestRowsOfCalls marks the edited rows that both sides may have created, at least one by a call.
func (p *planner) contestRowsOfCalls() {
	for _, row := range p.sortedRows {
		if row.was != nil && p.mayBeCalled(row.key) && p.mayHaveRivals(row.key) && p.isNewOnBothSides(row.key) {
			p.contested[row.key] = true
		}
	}
}

// isNewOnBothSides reports whether the sides show different rows under a key that no merge base has.
func (p *planner) isNewOnBothSides(row string) bool {
	for _, base := range p.common {
		if p.Row(base.ID, row).Fields != nil {
			return false
		}
	}
	return p.showDifferentRows(row)
}

func (p *planner) showDifferentRows(row string) bool {
	ours, theirs := p.shownRow(p.ours, row), p.shownRow(p.theirs, row)
	return ours != nil && theirs != nil && !cellmerge.SameFields(ours, theirs)
}

// checkRowsOfCalls returns an exclusion if the transaction would mix two new rows of which a call has created
// one, and nil otherwise.
func (p *planner) checkRowsOfCalls(in *incomingTx) *object.Exclusion {
	if p.isReplay() || p.merge.Forced[in.Tx] {
		return nil
	}
	for i, op := range in.ops {
		row := string(op.Key)
		isCounter := op.Code.IsDelta() && makesRow(&op) // it is meant for whichever row is there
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

// isEitherMadeByCall reports whether one of two blocks has a call that the other lacks, and no operation that
// explains its new row.
func (p *planner) isEitherMadeByCall(a, b cellmerge.Block, row string) bool {
	isMadeByCall := func(own, other cellmerge.Block) bool {
		makes := func(op *cellmerge.CellOp) bool { return op.Makes }
		return p.Call(own, other, row) != cellmerge.Tx{} && !slices.ContainsFunc(p.Only(own, other, row), makes)
	}
	return isMadeByCall(a, b) || isMadeByCall(b, a)
}

// waitsForRowOfCall reports whether an earlier merge has found the same obstacle for the transaction. That
// merge has made the source's row part of the merge base, so the question is asked of the blocks before it.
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
