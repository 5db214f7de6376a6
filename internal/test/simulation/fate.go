package simulation

import "slices"

// fate is what a branch owes an edit.
type fate int

const (
	due      fate = iota // it is shown, or listed as a conflict
	optional             // people have disagreed about it, or have removed its row; it may be shown
	void                 // it was knowingly replaced or taken back; only a conflict may still mention it
)

// branchEdits is the edits that one branch has, oldest first.
type branchEdits []*edit

func (all branchEdits) any(match func(*edit) bool) bool { return slices.ContainsFunc(all, match) }

func (all branchEdits) filter(match func(*edit) bool) branchEdits {
	return slices.DeleteFunc(slices.Clone(all), func(e *edit) bool { return !match(e) })
}

// fateOf returns the fate of an edit on a branch that has it.
//
// An edit is due until the branch has another one whose author saw it and acted against it. If ann writes v1
// and ben writes v2 into the same cell, a branch with both owes both. Once cyd has merged them and written
// v3, both are void wherever v3 arrives. If dan has meanwhile chosen v1, then v1 is optional on a branch with
// all four edits: whether a choice outlives a newer value is for the merge rules to say, not for the model.
func (all branchEdits) fateOf(e *edit) fate {
	result := max(all.fateByReversals(e), all.fateByDecisions(e), all.fateByWrites(e))
	switch {
	case result == void && all.isRevived(e):
		return optional
	case result == due && (e.isDoubtful || all.isRemoved(e)):
		return optional
	}
	return result
}

// isRevived reports whether a decision or a revert may have put an edit on show, and was not overwritten.
func (all branchEdits) isRevived(e *edit) bool {
	return all.any(func(reviver *edit) bool {
		return reviver.revives.has(e) && !all.any(func(later *edit) bool {
			return later.kind == write && later.cell == e.cell && later.seen.has(reviver) && all.isUndisputed(later)
		})
	})
}

// isRemoved reports whether a person who saw an edit has deleted its row, column or table. That does not
// count for an addition: a row that is kept after all has every one of them.
func (all branchEdits) isRemoved(e *edit) bool {
	return e.kind != addition && all.any(func(other *edit) bool {
		return other.kind == removal && other.contains(e.cell) && other.seen.has(e)
	})
}

// isUndisputed reports whether an edit was neither taken back nor turned down.
func (all branchEdits) isUndisputed(e *edit) bool {
	return !all.any(func(other *edit) bool { return other.cancels.has(e) || other.givesUp.has(e) })
}

// fateByReversals voids an edit that was taken back. Two reversals of one edit count as one, so it is open
// what reverting just one of them means.
func (all branchEdits) fateByReversals(e *edit) fate {
	reversals := all.filter(func(other *edit) bool { return other.cancels.has(e) })
	switch {
	case len(reversals) == 0:
		return due
	case e.kind == insertion: // an edit of the row that the reversal has not seen may keep the row
		return optional
	case !reversals.any(func(r *edit) bool { return all.fateOf(r) != due }):
		return void
	case len(reversals) == 1 && all.fateOf(reversals[0]) == void && e.word == "":
		return due
	}
	return optional
}

// fateByDecisions voids a value that lost a conflict. An amount may stay where it has already been counted,
// and the value of a deleted row comes back with the row.
func (all branchEdits) fateByDecisions(e *edit) fate {
	switch {
	case !all.any(func(other *edit) bool { return other.givesUp.has(e) }):
		return due
	case e.kind != write || all.any(func(other *edit) bool { return other.kind == removal && other.contains(e.cell) }):
		return optional
	}
	return void
}

// fateByWrites voids a value that was overwritten, unless the newer value was taken back or turned down, or
// may have gone to another row with the same key.
func (all branchEdits) fateByWrites(e *edit) fate {
	if e.kind != write && e.kind != insertion {
		return due
	}
	result := due
	for _, other := range all {
		if other.kind != write || other.cell != e.cell || !other.seen.has(e) {
			continue
		}
		if all.isUndisputed(other) && !all.hasRivals(e.wholeRow()) {
			return void
		}
		result = optional
	}
	return result
}

// isContested reports whether a merge has a reason to ask about an edit: it depends on other rows, its column
// was dropped without sight of it, or its cell has an edit whose author neither saw it nor was seen by its
// author. A decision to leave its row deleted is such an edit too.
func (all branchEdits) isContested(e *edit) bool {
	return e.dependent || all.wasMadeTwice(e.wholeRow()) || all.any(func(other *edit) bool {
		isConcurrent := other != e && !other.seen.has(e) && !e.seen.has(other)
		dropsColumn := other.kind == removal && other.row == "" && other.contains(e.cell) && !other.seen.has(e)
		if isConcurrent && all.keepsDeleted(other, e.wholeRow()) {
			return true
		}
		return dropsColumn || isConcurrent && (other.contains(e.cell) || e.contains(other.cell) || other.row == "" && other.table == e.table)
	})
}

// keepsDeleted reports whether d is a decision that gave up an edit of a row in favour of the row's deletion.
func (all branchEdits) keepsDeleted(d *edit, row cell) bool {
	return d.kind == decision &&
		all.any(func(e *edit) bool { return e.kind == removal && e.cell == row && d.seen.has(e) && !d.givesUp.has(e) }) &&
		all.any(func(e *edit) bool { return e.kind != removal && e.wholeRow() == row && d.givesUp.has(e) })
}

// isOverruled reports whether a row was edited or kept by a person who knew of a deletion. That also
// overrules the deletions that the person could not know of.
func (all branchEdits) isOverruled(row cell) bool {
	return all.any(func(deletion *edit) bool {
		return deletion.kind == removal && deletion.cell == row && all.any(func(e *edit) bool {
			return e.givesUp.has(deletion) || e.kind != removal && e.wholeRow() == row && e.seen.has(deletion)
		})
	})
}

// hasRivals reports whether two people have made a row without knowing of each other.
func (all branchEdits) hasRivals(row cell) bool {
	insertions := all.filter(func(e *edit) bool { return e.kind == insertion && e.wholeRow() == row })
	return insertions.any(func(e *edit) bool {
		return insertions.any(func(other *edit) bool { return other != e && !other.seen.has(e) && !e.seen.has(other) })
	})
}

// wasMadeTwice reports whether a row has several beginnings, so that an addition may belong to a row that is
// no longer the one under this key.
func (all branchEdits) wasMadeTwice(row cell) bool {
	insertions := all.filter(func(e *edit) bool { return e.kind == insertion && e.wholeRow() == row })
	return len(insertions) > 1 || all.any(func(e *edit) bool {
		return e.kind == removal && e.cell == row && all.any(func(other *edit) bool { return other.cancels.has(e) })
	})
}
