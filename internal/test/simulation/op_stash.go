package simulation

// stashFamily returns the simulated operations that stash pending edits, bring them back, or drop them.
func stashFamily() family {
	return family{weight: 3, operations: []operation{
		{"stash", 4, (*actor).stash},
		{"stash-and-edit", 6, func(a *actor) bool {
			c, found := a.clashOfCells()
			return found && a.collideBy((*actor).collideWithStash, c)
		}},
		{"stash-pop", 5, after((*actor).stash, (*actor).popStash)},
		{"stash-apply", 2, after((*actor).stash, (*actor).applyStash)},
		{"stash-drop", 1, after((*actor).stash, (*actor).dropStash)},
		{"restore", 2, (*actor).restore},
	}}
}

// makePending makes an edit if none is pending, and reports whether any edit is pending afterwards.
func (a *actor) makePending() bool {
	if c, found := a.pickTextCell(); found && a.view.pending == 0 {
		a.stageWrite(c)
	}
	return a.view.pending > 0
}

func (a *actor) stash() bool {
	if !a.makePending() {
		return false
	}
	a.stashed[a.branch().pending] = move{a.committedView(a.site).snapshot(), a.view.snapshot()}
	return a.run("stash", func() {
		a.repo.stashes = append(a.repo.stashes, a.branch().pending)
		a.dropPending()
	})
}

func (a *actor) popStash() bool {
	if len(a.repo.stashes) == 0 {
		return false
	}
	m := a.stashed[a.repo.stashes[len(a.repo.stashes)-1]]
	isPopped := a.run("stash pop", func() {
		edits := a.repo.popStash()
		a.model.stage(a.branch(), edits)
		if a.last.problem.Code == "stale" {
			a.keepInStash(a.model.list(edits))
		}
	})
	if isPopped && !a.mayHaveErasedInStash() {
		a.checkMove(m, a.before.snapshot(), a.view.snapshot(), func(cell) bool { return false })
	}
	return isPopped
}

// mayHaveErasedInStash reports whether a stash may differ from its move, since an erasure rewrites stashes.
func (a *actor) mayHaveErasedInStash() bool {
	return a.model.exempts("a stash after an erasure", 10, a.hasErased)
}

// applyStash applies the newest stash, and then drops it or takes that back. The model cannot express an edit
// that is made twice, so no later undo may return to the state between.
func (a *actor) applyStash() bool {
	if len(a.repo.stashes) == 0 {
		return false
	}
	edits, logged := a.repo.stashes[len(a.repo.stashes)-1], len(a.undoLog)
	isApplied := a.run("stash apply", func() { a.model.stage(a.branch(), edits) })
	if len(a.undoLog) == logged { // it was refused, or has changed nothing
		return isApplied && a.dropStash()
	}
	if isApplied && !a.mayHaveErasedInStash() {
		a.checkMove(a.stashed[edits], a.before.snapshot(), a.view.snapshot(), func(cell) bool { return false })
	}
	defer a.suspendCrash()()
	if !a.chance(3) || !a.undo(1) {
		a.dropStash()
	}
	a.undoLog = nil
	return isApplied
}

// maxSplitEdits bounds the edits among which keepInStash searches.
const maxSplitEdits = 12

// keepInStash follows a stash pop that has applied only some of its edits. The command does not name all the
// others, so keepInStash looks for a part of the edits whose return to the stash satisfies the invariants.
func (a *actor) keepInStash(edits []*edit) {
	b := a.branch()
	staged := b.pending
	for choice := 1; choice < 1<<min(len(edits), maxSplitEdits)-1; choice++ {
		var kept set
		for i, e := range edits {
			if choice>>i&1 == 1 {
				kept = kept.union(setOf(e))
			}
		}
		b.pending = staged.minus(kept)
		if checkInvariants(&a.model, a.site) == nil {
			a.repo.stashes = append(a.repo.stashes, kept)
			return
		}
	}
	b.pending = staged
}

func (a *actor) dropStash() bool {
	return len(a.repo.stashes) > 0 && a.must("stash drop", func() { a.repo.popStash() })
}

func (a *actor) restore() bool {
	if !a.makePending() {
		return false
	}
	if a.chance(2) {
		return a.run("restore "+a.view.table(stock).name, a.dropPendingIn(cell{table: stock}))
	}
	return a.run("restore", a.dropPending)
}

func (a *actor) dropPending() { a.branch().pending = set{} }

// dropPendingIn returns a function that removes a table's pending edits from the simulation's model of the
// current branch.
func (a *actor) dropPendingIn(table cell) effect {
	return func() {
		b := a.branch()
		b.pending = b.pending.minus(setOf(a.edits().filter(func(e *edit) bool { return table.contains(e.cell) })...))
	}
}
