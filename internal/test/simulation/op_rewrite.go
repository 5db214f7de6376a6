package simulation

import "fmt"

// rewriteFamily undoes commands and rewrites commits. No such operation may drop a commit that another
// repository has.
func rewriteFamily() family {
	return family{operations: []operation{
		{"undo", 5, func(a *actor) bool { return a.undo(1) }},
		{"undo-several", 4, func(a *actor) bool { return a.undo(2 + a.random.IntN(2)) }},
		{"amend", 3, (*actor).amend},
		{"reset", 4, (*actor).reset},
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
	return a.run(line, func() { a.repo = earlier.copy() })
}

func (a *actor) amend() bool {
	return !a.isRestored && a.run("commit --amend -m "+a.newWord("better"), a.commitPending)
}

func (a *actor) reset() bool {
	revision := a.oneOf("HEAD~1", "HEAD~1", "HEAD~2")
	target, known := a.versionAt(revision)
	if !known || a.isRestored {
		return false
	}
	if a.chance(3) {
		return a.run("reset --hard "+revision, func() {
			a.branch().committed = target
			a.dropPending()
		})
	}
	return a.run("reset "+revision, func() {
		b := a.branch()
		b.pending = b.all().minus(target)
		b.committed = target
	})
}
