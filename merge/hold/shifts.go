package hold

import (
	"slices"

	"aergo/internal/lists"
	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/table/operation"
)

// The transactions of a [lineage.Shift] are one group, and clash with every unseen change of their rows.

// findDoubtfulRows returns the keys that a shift may have given to different rows on the two sides.
func (r *round) findDoubtfulRows() map[string]bool {
	rows := map[string]bool{}
	mayShift := func(name string) bool {
		return (r.HasFile[name] || r.sides.IsReplay || r.lives.IsGuessed(r.Target(), name)) && r.lives.FindKey(r.Target(), name) != nil
	}
	r.EachCommonRow(mayShift, func(name, row string, ours, theirs []byte) {
		isAlike := ours != nil && r.lives.FindKey(r.Target(), name).AreAlike(ours, theirs) // a row that is gone may have moved
		if r.sides.IsReplay || !r.Corrected[row] && !isAlike {
			rows[row] = true
		}
	})
	return rows
}

// findShifts adds a clash wherever a shift meets another change. A shift loses once, by its first
// transaction.
func (f *clashFinder) findShifts(row string, theirs, ours rowWork) {
	losers, winners := theirs, ours
	if f.oursLose {
		losers, winners = ours, theirs
	}
	if f.shiftAlike(losers, winners) {
		return
	}
	for _, s := range losers {
		own := f.lives.FindShift(s)
		cause, rival := f.findShiftInTheWay(s, winners)
		if cause == nil || f.isShiftFound[own] {
			continue
		}
		found := clash{cell: cell{row: row}, incoming: s.Change, ours: rival, words: "the sides mean different rows by this " + cause.Name}
		if cause.IsGuessed {
			found.words += ", which was only guessed to be the key"
		}
		if own != nil {
			found.incoming, f.isShiftFound[own] = f.findFirst(own, s), true
		}
		if f.oursLose {
			found.incoming, found.ours = found.ours, found.incoming
		}
		f.found = append(f.found, found)
	}
}

// shiftAlike reports whether both sides begin by giving a key to the same row, and then leave it there.
func (r *round) shiftAlike(a, b rowWork) bool {
	x, y, row := r.lives.FindShift(a[0]), r.lives.FindShift(b[0]), string(a[0].Op.Key)
	isLater := func(s step) bool { return !slices.Contains([]*lineage.Shift{nil, x, y}, r.lives.FindShift(s)) }
	return x != nil && y != nil && x.AreAlike(r.past.Row(x.Block, row).Fields, r.past.Row(y.Block, row).Fields) &&
		!slices.ContainsFunc(a, isLater) && !slices.ContainsFunc(b, isLater)
}

// findShiftInTheWay returns a shift, of s or of one of rivals, that the other has not seen, and that
// rival.
func (r *round) findShiftInTheWay(s step, rivals rowWork) (*lineage.Shift, *change) {
	for _, rival := range rivals {
		for _, pair := range [...][2]step{{s, rival}, {rival, s}} {
			found, other := r.lives.FindShift(pair[0]), pair[1]
			if found == nil || other.ByMerge || !r.areConcurrent(s.Tx, rival.Tx) {
				continue
			}
			// A row that was typed over needs no hold if its cells show the whole conflict: with both names,
			// or with the only value that has changed beside a name.
			isName := func(f operation.Arg) bool { return found.IsName(f.Name) }
			goesUnnoticed := func(f operation.Arg) bool { return other.Op.Code.IsDelta() || pair[0].Op.ValueOf(f.Name) == nil }
			hidesName := len(pair[0].Op.Fields) > 2 && other.Op.Fields != nil && !slices.ContainsFunc(other.Op.Fields, isName)
			if !found.IsTypedOver() || hidesName || slices.ContainsFunc(other.Op.Fields, goesUnnoticed) {
				return found, rival.Change
			}
		}
	}
	return nil, nil
}

// findFirst returns the first transaction of a shift, on which the others depend. s is one of its steps.
func (r *round) findFirst(own *lineage.Shift, s step) *change {
	if own.IsTypedOver() {
		return s.Change
	}
	rows := lists.SetOf(own.Keys)
	return cellwise.InOrder(append(r.applied(r.ReadOnlyIn(own.Block, r.past.Before(s.Tx), rows)), s.Change))[0]
}
