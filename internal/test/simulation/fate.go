package simulation

import "slices"

// fate says whether a branch must, may or must not show an edit.
type fate int

const (
	due      fate = iota // must be shown, or listed as a conflict
	optional             // may be shown: the edit is disputed, or its row was removed
	void                 // knowingly replaced or reverted; may appear only in a conflict
)

// branchEdits lists the edits on one branch, oldest first.
type branchEdits []*edit

func (all branchEdits) any(match func(*edit) bool) bool { return slices.ContainsFunc(all, match) }

func (all branchEdits) filter(match func(*edit) bool) branchEdits {
	return slices.DeleteFunc(slices.Clone(all), func(e *edit) bool { return !match(e) })
}

// fateOf returns the fate of an edit on a branch that has it: due (must be shown or listed as a conflict),
// optional (may be shown), or void (replaced or reverted).
//
// An edit is due until the branch has another edit whose author saw it and acted against it. If ann writes v1
// and ben writes v2 into the same cell, both are due on a branch that has both. Once cyd has merged them and
// written v3, both are void wherever v3 arrives. If dan has meanwhile chosen v1, then v1 is optional on a
// branch with all four edits: the merge rules, not the model, decide whether a choice outlives a newer value.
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

// isRevived reports whether a decision on a conflict, or a revert, may have made the edit e visible again,
// and e's cell has not been overwritten since.
func (all branchEdits) isRevived(e *edit) bool {
	return all.any(func(reviver *edit) bool {
		return reviver.revives.has(e) && !all.any(func(later *edit) bool {
			return (later.kind == write || later.kind == setting) && later.cell == e.cell && later.seen.has(reviver) && all.isUndisputed(later)
		})
	})
}

// isRemoved reports whether a person who saw the edit e has deleted its row, column or table. It is always
// false if e adds to a counter, because a row that survives its deletion keeps all such additions.
func (all branchEdits) isRemoved(e *edit) bool {
	return e.kind != addition && all.any(func(other *edit) bool {
		return other.kind == removal && other.contains(e.cell) && other.seen.has(e)
	})
}

// isUndisputed reports whether e was neither reverted nor rejected by a decision.
func (all branchEdits) isUndisputed(e *edit) bool {
	return !all.any(func(other *edit) bool { return other.cancels.has(e) || other.givesUp.has(e) })
}

// fateByReversals returns the fate of e as far as reverts determine it: normally [void] if e was reverted.
// Two reverts of the same edit count as one, so the model leaves the result undefined if only one of the two
// is itself reverted.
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

// fateByDecisions returns the [fate] of the edit e as far as conflict resolutions determine it. A value that
// lost a conflict is [void]. A rejected addition or transfer is [optional], because it may remain on a branch
// that has already counted it. A losing value in a deleted row is optional too, because it reappears if the
// row does.
func (all branchEdits) fateByDecisions(e *edit) fate {
	switch {
	case !all.any(func(other *edit) bool { return other.givesUp.has(e) }):
		return due
	case e.kind != write || all.any(func(other *edit) bool { return other.kind == removal && other.contains(e.cell) }):
		return optional
	}
	return void
}

// fateByWrites returns whether a branch must, may or must not show the edit e (see [fate]), judging only by
// later writes to the same cell. An overwritten value is [void], unless the newer value was reverted or
// rejected, or may belong to another row with the same key.
func (all branchEdits) fateByWrites(e *edit) fate {
	if e.kind != write && e.kind != insertion && e.kind != setting {
		return due
	}
	result := due
	for _, other := range all {
		if other.kind != write && other.kind != setting || other.cell != e.cell || !other.seen.has(e) {
			continue
		}
		if all.isUndisputed(other) && !all.hasRivals(e.wholeRow()) {
			return void
		}
		result = optional
	}
	return result
}

// isContested reports whether a merge could legitimately report a conflict about the edit e. That is the case
// if e depends on other rows, if its row was created twice, if its column was dropped by an author who had
// not seen e, or if its cell has a concurrent edit. A concurrent decision to leave the row of e deleted
// counts as such an edit.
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

// keepsDeleted reports whether d is a decision that rejected an edit of row in favor of the row's deletion.
func (all branchEdits) keepsDeleted(d *edit, row cell) bool {
	return d.kind == decision &&
		all.any(func(e *edit) bool { return e.kind == removal && e.cell == row && d.seen.has(e) && !d.givesUp.has(e) }) &&
		all.any(func(e *edit) bool { return e.kind != removal && e.wholeRow() == row && d.givesUp.has(e) })
}

// isOverruled reports whether a person who knew of a deletion of row has edited or kept the row. Such an act
// overrules that deletion, and also any deletions of the row that the person had not seen.
func (all branchEdits) isOverruled(row cell) bool {
	return all.any(func(deletion *edit) bool {
		return deletion.kind == removal && deletion.cell == row && all.any(func(e *edit) bool {
			return e.givesUp.has(deletion) || e.kind != removal && e.wholeRow() == row && e.seen.has(deletion)
		})
	})
}

// hasRivals reports whether two people have created row independently.
func (all branchEdits) hasRivals(row cell) bool {
	insertions := all.filter(func(e *edit) bool { return e.kind == insertion && e.wholeRow() == row })
	return insertions.any(func(e *edit) bool {
		return insertions.any(func(other *edit) bool { return other != e && !other.seen.has(e) && !e.seen.has(other) })
	})
}

// wasMadeTwice reports whether row was created or restored more than once. If so, an increment or other
// relative change may belong to an earlier row with the same key.
func (all branchEdits) wasMadeTwice(row cell) bool {
	insertions := all.filter(func(e *edit) bool { return e.kind == insertion && e.wholeRow() == row })
	return len(insertions) > 1 || all.any(func(e *edit) bool {
		return e.kind == removal && e.cell == row && all.any(func(other *edit) bool { return other.cancels.has(e) })
	})
}
