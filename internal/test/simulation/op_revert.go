package simulation

import (
	"fmt"

	"aergo/repo"
)

// revertFamily returns the simulated operations that revert commits, and cherry-pick them from one branch to
// another.
func revertFamily() family {
	return family{operations: []operation{
		{"revert", 6, func(a *actor) bool { return a.revert(1, false) }},
		{"revert-range", 2, func(a *actor) bool { return a.revert(2, false) }},
		{"revert-unchanged", 2, func(a *actor) bool { return a.revert(1, true) }},
		{"cherry-pick", 4, (*actor).cherryPick},
	}}
}

// editsOf returns the edits of count consecutive blocks, the newest of which is skip blocks behind head. It
// returns nil unless all of them are ordinary commits of rows, because only the merge rules determine which
// edits a merge has applied.
func (a *actor) editsOf(head string, skip, count int) branchEdits {
	areCommits := true
	err := a.inspect(a.site, func(r *repo.Repo) error {
		for n := skip; n < skip+count; n++ {
			block, err := r.Resolve(a.ctx, fmt.Sprintf("%s~%d", head, n))
			if err != nil {
				return err
			}
			areCommits = areCommits && block.Absorbed.IsZero()
		}
		return nil
	})
	after, isAfterKnown := a.versionAt(fmt.Sprintf("%s~%d", head, skip))
	before, isBeforeKnown := a.versionAt(fmt.Sprintf("%s~%d", head, skip+count))

	edits := branchEdits(a.model.list(after.minus(before)))
	if err != nil || !areCommits || !isAfterKnown || !isBeforeKnown || edits.any(func(e *edit) bool { return e.row == "" }) {
		return nil
	}
	return edits
}

// revert reverts count recent commits, which may be other people's.
func (a *actor) revert(count int, keepChanged bool) bool {
	skip := a.random.IntN(3)
	targets := a.editsOf("HEAD", skip, count)
	if len(targets) == 0 || a.isRevertedElsewhere(targets) && a.avoids(doubleRevert) {
		return false
	}
	if targets.any(func(e *edit) bool { return e.isCall }) && a.avoids(revertedCall) {
		return false
	}

	revision := fmt.Sprint("HEAD~", skip)
	if count > 1 {
		revision = fmt.Sprintf("HEAD~%d..HEAD~%d", skip+count, skip)
	}
	line := a.orCall("revert "+revision, "revert", revision)
	if keepChanged {
		line = "revert " + revision + " --keep-changed"
	}
	return a.run(line, func() {
		if a.view.head() == a.before.head() {
			return
		}
		var reversals []edit
		for _, target := range targets {
			reversals = append(reversals, a.newReversal(target, keepChanged))
		}
		a.commitAlone(reversals...)
	})
}

func (a *actor) isRevertedElsewhere(targets branchEdits) bool {
	return branchEdits(a.model.edits).any(func(e *edit) bool { return targets.any(e.cancels.has) })
}

// newReversal returns the edit that reverts target. The reversal may make any older value of the cell
// visible.
func (a *actor) newReversal(target *edit, isDoubtful bool) edit {
	e := edit{kind: reversal, cell: target.cell, dependent: target.dependent, isDoubtful: isDoubtful, cancels: setOf(target)}
	if target.kind == insertion || target.kind == reversal && target.column == "" {
		e.kind = removal
		e.cell = target.wholeRow()
	}
	if target.kind == remark { // the model checks neither a remark nor its reversal
		e.kind = remark
	}
	older := a.edits().filter(func(old *edit) bool { return old != target && old.word != "" && e.contains(old.cell) })
	if target.kind != element {
		e.revives = setOf(older...)
		// Like any write, a reversal resolves a conflict in its cell.
		e.givesUp = setOf(older.filter(func(old *edit) bool { return a.before.listed[old.word] })...)
	}
	return e
}

// cherryPick copies a commit from the simulation's central repository or from another branch. In the model
// the copy is the same edit as the original, and must not count again when the branches are merged.
func (a *actor) cherryPick() bool {
	source := a.pickOtherBranch()
	if source == "" {
		if other := a.colleague(); other != nil && a.hubMaster().minus(a.branch().committed).isEmpty() {
			_ = pick(a.random, other.put, other.increment)() && other.sync()
		}
		a.fetch()
		source = a.remote + "/" + master
	}
	skip := a.random.IntN(2)
	edits := a.editsOf(source, skip, 1)
	if len(edits) == 0 || edits.any(func(e *edit) bool { return !e.cancels.isEmpty() }) {
		return false
	}

	return a.run(fmt.Sprintf("cherry-pick %s~%d", source, skip), func() {
		b := a.branch()
		b.committed = b.committed.union(setOf(edits...))
		// Like any write, a cherry-picked edit resolves a conflict in the cell that it writes.
		a.decide(func(e *edit) bool {
			return !e.dependent && edits.any(func(picked *edit) bool { return picked.overlaps(e.cell) })
		})()
	})
}
