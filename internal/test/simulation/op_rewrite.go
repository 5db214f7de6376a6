package simulation

import (
	"fmt"
	"slices"
	"strings"
)

// rewriteFamily undoes commands and rewrites commits. No such operation may drop a commit that another
// repository has.
func rewriteFamily() family {
	return family{weight: 4, operations: []operation{
		{"undo", 5, func(a *actor) bool { return a.undo(1) }},
		{"undo-several", 4, func(a *actor) bool { return a.undo(2 + a.random.IntN(2)) }},
		{"amend", 4, func(a *actor) bool { return (a.chance(2) || a.commitWrite()) && a.amend() }},
		{"reset", 7, (*actor).reset},
		{"give-way", 2, (*actor).giveWay},
		{"rewrite-published", 6, (*actor).rewritePublished},
	}}
}

func (a *actor) undo(count int) bool {
	if count > len(a.undoLog) || a.isRestored {
		return false
	}
	line := "undo"
	if count > 1 {
		line = fmt.Sprint("undo ", count)
	}
	earlier := a.undoLog[len(a.undoLog)-count]
	isUndone := a.run(line, func() { a.repo = earlier.copy() })
	if a.remote == "daemon" && !strings.Contains(a.execute("remote").output, `"daemon"`) { // its addition is undone too
		a.remote = "origin"
	}
	return isUndone
}

func (a *actor) amend() bool {
	return !a.isRestored && a.run("commit --amend -m "+a.newWord("better"), a.commitPending)
}

func (a *actor) reset() bool {
	revision := a.oneOf("HEAD~1", "HEAD~1", "HEAD~2")
	if a.chance(2) && !(a.commitWrite() && a.makePending()) { // an unpublished commit, below uncommitted work
		return false
	}
	_, known := a.versionAt(revision)
	if a.chance(3) {
		return known && !a.isRestored && a.resetTo(revision, "--hard")
	}
	return known && !a.isRestored && a.resetTo(revision)
}

func (a *actor) resetTo(revision string, options ...string) bool {
	target, known := a.versionAt(revision)
	if !known {
		target = a.recommittedVersion(revision)
	}
	line := strings.Join(slices.Concat([]string{"reset"}, options, []string{a.unambiguousName(revision)}), " ")
	if slices.Contains(options, "--hard") {
		return a.run(line, func() { *a.branch() = branch{committed: target, logic: a.branch().logic} })
	}
	return a.run(line, func() {
		b := a.branch()
		b.committed, b.pending = target, b.all().minus(target)
		if a.view.pending == 0 && a.model.differOnlyInDecisions(b.pending, set{}) {
			a.dropPending()
		}
	})
}

// rewritePublished commits an addition, lets it reach another branch or repository, and tries to take it
// back. Whatever is allowed, the addition must count once after both have met again.
func (a *actor) rewritePublished() bool {
	other := a.colleague()
	if other == nil || !a.stageAddition(a.pickCounter(stock), a.newSale()) || !a.commit() {
		return false
	}
	undo := func() bool { return a.undo(1 + a.random.IntN(2)) }
	reset := func() bool {
		_, known := a.versionAt("HEAD~1")
		return known && !a.isRestored && a.resetTo("HEAD~1")
	}
	amend := func() bool { return (a.chance(2) || a.makePending()) && a.amend() }
	if a.chance(3) {
		return a.createBranch("") && pick(a.random, reset, amend, amend)() && a.commitAll() && a.merge()
	}

	pull := func() bool { return other.pullBranchOf(a, "../"+a.folder) }
	if !pick(a.random, a.push, a.sync, pull)() {
		return false
	}
	if pick(a.random, undo, reset, amend)() && a.commitAll() {
		_ = a.sync() && other.sync()
	}
	return true
}
