package hold

import (
	"cmp"
	"iter"
	"slices"

	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/operation"
	"aergo/table/value"
)

// A transaction whose parts depend on each other would be half applied if one of its values lost in an open
// cell. So no merge opens such a cell, and a choice in an older one takes the whole transaction back. A
// choice of its value stands for the transaction itself.

// holdOverridden takes back the whole of a transaction if a choice replaces one of its values, and its other
// parts may exist for the sake of that value.
func (r *round) holdOverridden() {
	claims := slices.Concat(r.Displaced, r.Overridden())
	slices.SortFunc(claims, compareClaims)
	for _, claim := range slices.CompactFunc(claims, func(a, b cellwise.Claim) bool { return a.Tx == b.Tx }) {
		for _, c := range r.findWriters(claim) {
			if claim.Field != cellmerge.Existence && lineage.AddsRowAt(c, claim.Row) { // the choice is an edit of that row
				continue
			}
			if r.wouldHalve(c, claim) {
				r.displace(c, cell{claim.Row, claim.Field})
			}
		}
	}
}

// wouldHalve reports whether c must not be in effect without its value of a cell.
func (r *round) wouldHalve(c *change, claim cellwise.Claim) bool {
	_, setsCell := valueSetBy(c, cell{claim.Row, claim.Field})
	return setsCell && r.isApplied(c) && r.hasUnlikeParts(c) && !r.IsRuled(claim.Row, claim.Field)
}

// displace takes c back. If that is impossible, its rivals on the row wait instead.
func (r *round) displace(c *change, at cell) {
	if r.mayHold(c) {
		r.hold(c, at.conflict(object.FateDisplaced))
		return
	}
	rows := map[string]bool{at.row: true}
	for _, rival := range r.applied(append(r.incoming(rows), r.appliedSince([]*change{c}, rows)...)) {
		if r.areConcurrent(rival.Tx, c.Tx) {
			r.hold(rival, at.conflict(object.FateWaits))
		}
	}
}

// findWriters returns the transaction of a claim or, if that is a choice, those whose value it has chosen. A
// claim on a whole row also stands for its earlier writers.
func (r *round) findWriters(claim cellwise.Claim) (writers []*change) {
	c := r.Read(claim.Tx)
	if c == nil || isSchema(claim.Row) {
		return nil
	}
	at := cell{claim.Row, claim.Field}
	chosen, _ := valueSetBy(c, at)
	if at.field == cellmerge.Existence && chosen != nil {
		writers = r.findEarlierWriters(c, at.row)
	}
	if !r.lives.IsChoice(c) {
		return append(writers, c)
	}
	if c.ByMerge { // it may confirm what its own block has brought
		for _, w := range r.ReadOnlyIn(c.Position.Block, r.past.Before(c.Tx), map[string]bool{at.row: true}) {
			if v, ok := valueSetBy(w, at); ok && !w.ByMerge && value.Equal(v, chosen) {
				writers = append(writers, w)
			}
		}
	}
	for _, rival := range r.OpenCells(at.row)[at.field] {
		if rival.By == (cellmerge.Tx{}) || value.Equal(rival.Value, chosen) {
			continue
		}
		for _, w := range r.ReadOnlyIn(c.Position.Block, r.past.Before(rival.By), map[string]bool{at.row: true}) {
			if v, ok := valueSetBy(w, at); ok && value.Equal(v, chosen) && r.areConcurrent(w.Tx, rival.By) {
				writers = append(writers, w)
			}
		}
	}
	return cellwise.InOrder(writers)
}

// findEarlierWriters returns the atomic transactions before c that have written a row, unseen by a choice to
// delete it. Only the last writer is listed in the conflict.
func (r *round) findEarlierWriters(c *change, row string) (writers []*change) {
	for _, rival := range r.OpenCells(row)[cellmerge.Existence] {
		if rival.Value != nil || rival.By == (cellmerge.Tx{}) {
			continue
		}
		if deletion := r.Read(rival.By); deletion == nil || !r.lives.IsChoice(deletion) {
			continue
		}
		for _, w := range r.ReadOnlyIn(c.Position.Block, r.past.Before(rival.By), map[string]bool{row: true}) {
			if v, _ := valueSetBy(w, cell{row: row}); v != nil && w.IsAtomic && r.areConcurrent(w.Tx, rival.By) {
				writers = append(writers, w)
			}
		}
	}
	return writers
}

// valueSetBy returns the value that c leaves in a cell, and whether it sets the cell.
func valueSetBy(c *change, at cell) (v []byte, ok bool) {
	for _, op := range c.Ops {
		switch {
		case string(op.Key) != at.row:
		case op.Code == operation.Del:
			v, ok = nil, at.field == cellmerge.Existence
		case at.field == cellmerge.Existence:
			v, ok = cellmerge.Present(), true
		case !op.Code.IsDelta() && op.ValueOf(at.field) != nil:
			v, ok = op.ValueOf(at.field), true
		}
	}
	return v, ok
}

// holdHalving keeps a merge from opening a cell in which such a transaction has a value. An incoming one
// waits if its value is not shown; the rules miss that if a later write of the source is listed in its place.
// For one of the target, its challengers wait.
func (r *round) holdHalving() {
	if r.IsPartial() || r.sides.IsReplay {
		return
	}
	for claim, c := range r.eachHalved(r.findOpenClaims()) {
		at := cell{claim.Row, claim.Field}
		if r.past.Has(r.Target(), c.Tx) {
			r.defend(c, at)
			continue
		}
		r.hold(c, at.conflict(object.FateWaits))
	}
}

// findOpenClaims returns the atomic writes in open cells: the source's that are hidden, and the target's.
func (r *round) findOpenClaims() (claims []cellwise.Claim) {
	for row := range r.ContestedRows() {
		open := r.OpenCells(row)
		if open == nil || isSchema(row) {
			continue
		}
		for _, op := range r.past.Only(r.Source(), r.Target(), row) {
			values := open[op.Field]
			isHidden := values != nil && !value.Equal(values.Shown(), op.Value) && !listsRivals(open, op.Field)
			if isHidden && isAtomicWrite(op) && !r.prefersSource() && values[0].By != op.Tx && !r.past.Saw(values[0].By, op.Tx) {
				claims = append(claims, cellwise.Claim{Tx: op.Tx, Row: row, Field: op.Field})
			}
		}
		for _, op := range r.past.Only(r.Target(), r.Source(), row) {
			isSet := isAtomicWrite(op) && !makesRow(op) && (op.Field != cellmerge.Existence || removesRow(op))
			if isSet && open[op.Field].Has(op.Value) && r.sides.Mode != object.ModeOurs {
				claims = append(claims, cellwise.Claim{Tx: op.Tx, Row: row, Field: op.Field})
			}
		}
	}
	return claims
}

// listsRivals reports whether an open cell lists whole rows. Any value of a field would pass for one.
func listsRivals(open map[string]cellmerge.Cell, field string) bool {
	return field == cellmerge.Existence && open[field].HasRivals()
}

// defend holds the incoming writes of a cell that a transaction of the target has set. If the source is
// preferred, that transaction gives way: the signer chooses no value in a row that a side lacks.
func (r *round) defend(defender *change, at cell) {
	for _, op := range r.past.Only(r.Source(), r.Target(), at.row) {
		if op.Field != at.field || op.Kind != cellmerge.Write || !r.areConcurrent(op.Tx, defender.Tx) {
			continue
		}
		switch c := r.Read(op.Tx); {
		case c == nil || !r.isApplied(c) || c.Body.IsTied(): // a migration converts the value, or waits
		case !r.prefersSource():
			r.hold(c, at.conflict(object.FateWaits))
		case at.field != cellmerge.Existence && r.MergedRow(at.row).Ours.Shown() == nil:
			r.displace(defender, at)
		}
	}
}

// eachHalved yields, in order, the claims for which wouldHalve is true. It reads each transaction once.
func (r *round) eachHalved(claims []cellwise.Claim) iter.Seq2[cellwise.Claim, *change] {
	slices.SortFunc(claims, compareClaims)
	return func(yield func(cellwise.Claim, *change) bool) {
		var c *change
		isUnlike := false
		for i, claim := range claims {
			if i == 0 || claim.Tx != claims[i-1].Tx {
				c = r.Read(claim.Tx)
				isUnlike = c != nil && r.hasUnlikeParts(c)
			}
			if isUnlike && r.wouldHalve(c, claim) && !yield(claim, c) {
				return
			}
		}
	}
}

func compareClaims(a, b cellwise.Claim) int {
	return cmp.Or(a.Compare(b.Tx), cmp.Compare(a.Row, b.Row), cmp.Compare(a.Field, b.Field))
}

// hasUnlikeParts is true for a cancellation that returns stock, and false for a statement that treats many
// rows alike, one of which may well be overruled. Changes of schemas have their own conflicts.
func (r *round) hasUnlikeParts(c *change) bool {
	if isPart(c) {
		return r.outlineOf(c).isUnlike
	}
	return c.IsAtomic && differsFrom(c.Ops, c.Ops) && !slices.ContainsFunc(c.Ops, isDefinition)
}

// differsFrom reports whether one of ops is unlike the first of others.
func differsFrom(ops, others []operation.Op) bool {
	return slices.ContainsFunc(ops, func(op operation.Op) bool {
		return op.Table != others[0].Table || op.Code.IsDelta() != others[0].Code.IsDelta()
	})
}
