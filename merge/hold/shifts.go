package hold

import (
	"maps"
	"slices"

	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/repo/object"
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

// holdShifts holds the loser wherever a shift meets another change.
func (r *round) holdShifts() {
	rows := r.findDoubtfulRows()
	if len(rows) == 0 {
		return
	}
	ours, theirs := lineage.GroupByKey(r.applied(r.unseen(rows)), rows), lineage.GroupByKey(r.applied(r.incoming(rows)), rows)
	losers, winners, fate := theirs, ours, object.FateWaits
	if r.prefersSource() {
		losers, winners, fate = ours, theirs, object.FateDisplaced
	} else if r.sides.Mode == object.ModeOurs {
		fate = object.FateDiscarded
	}
	isHeld := map[*lineage.Shift]bool{}
	for _, row := range slices.Sorted(maps.Keys(losers)) {
		if winners[row] == nil || r.shiftAlike(losers[row], winners[row]) {
			continue
		}
		for _, s := range losers[row] {
			own, cause := r.lives.FindShift(s), r.findShiftInTheWay(s, winners[row])
			if cause == nil || own != nil && isHeld[own] {
				continue
			}
			if !cause.IsTypedOver() && r.OpenCells(row) == nil {
				r.condemn(row, editOfOtherRow)
			}
			loser := s.Change
			if own != nil {
				loser, isHeld[own] = r.findFirst(own, s), true
			}
			words := "the sides mean different rows by this " + cause.Name
			if cause.IsGuessed {
				words += ", which was only guessed to be the key"
			}
			r.hold(loser, entry{HoldCause: object.HoldCause{Fate: fate, Reason: object.ReasonHeld, Row: row, Words: shorten(words)}})
		}
	}
}

// shiftAlike reports whether both sides begin by giving a key to the same row, and then leave it there.
func (r *round) shiftAlike(a, b rowWork) bool {
	x, y, row := r.lives.FindShift(a[0]), r.lives.FindShift(b[0]), string(a[0].Op.Key)
	isLater := func(s step) bool { return !slices.Contains([]*lineage.Shift{nil, x, y}, r.lives.FindShift(s)) }
	return x != nil && y != nil && x.AreAlike(r.past.Row(x.Block, row).Fields, r.past.Row(y.Block, row).Fields) &&
		!slices.ContainsFunc(a, isLater) && !slices.ContainsFunc(b, isLater)
}

// findShiftInTheWay returns a shift, of s or of one of rivals, that the other has not seen.
func (r *round) findShiftInTheWay(s step, rivals rowWork) *lineage.Shift {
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
				return found
			}
		}
	}
	return nil
}

// findFirst returns the first transaction of a shift, on which the others depend. s is one of its steps.
func (r *round) findFirst(own *lineage.Shift, s step) *change {
	if own.IsTypedOver() {
		return s.Change
	}
	rows := map[string]bool{}
	for _, row := range own.Keys {
		rows[row] = true
	}
	return cellwise.InOrder(append(r.applied(r.ReadOnlyIn(own.Block, r.past.Before(s.Tx), rows)), s.Change))[0]
}
