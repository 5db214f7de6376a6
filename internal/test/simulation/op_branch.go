package simulation

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// branchFamily returns the simulated operations on local branches and tags.
func branchFamily() family {
	return family{weight: 2, operations: []operation{
		{"checkout-new", 3, (*actor).checkOutNew},
		{"branch", 2, func(a *actor) bool { return a.createBranch("") }},
		{"branch-with-logic", 2, func(a *actor) bool { return a.createBranch(a.oneOf("ours", "theirs")) }},
		{"checkout", 5, after((*actor).workOnNewBranch, (*actor).checkOut)},
		{"merge", 6, after((*actor).workOnNewBranch, (*actor).merge)},
		{"merge-both-ways", 3, after((*actor).workOnNewBranch, (*actor).mergeBothWays)},
		{"merge-into", 1, after((*actor).workOnNewBranch, (*actor).mergeInto)},
		{"rename-branch", 1, after((*actor).workOnNewBranch, (*actor).renameBranch)},
		{"delete-branch", 1, after((*actor).workOnNewBranch, (*actor).deleteBranch)},
		{"edit-hub-branch", 1, (*actor).editHubBranch},
		{"tag", 1, (*actor).createTag},
		{"share-tag", 2, func(a *actor) bool { return a.createTag() && a.meetColleague() != nil }},
		{"delete-tag", 1, (*actor).deleteTag},
	}}
}

// pickOtherBranch returns a branch that is not checked out, or "" if there is none.
func (a *actor) pickOtherBranch() string {
	names := slices.Sorted(maps.Keys(a.repo.branches))
	return a.oneOf(slices.DeleteFunc(names, func(name string) bool { return name == a.repo.current })...)
}

// checkOutNew starts a branch, to which the pending edits move.
func (a *actor) checkOutNew() bool {
	name := a.newWord("b")
	return a.branch().logic == "" && a.run("checkout -b "+name, func() {
		a.repo.branches[name] = new(*a.branch())
		a.dropPending()
		a.repo.current = name
	})
}

// workOnNewBranch commits a value on a new branch, and returns to the current one.
func (a *actor) workOnNewBranch() bool {
	start := a.repo.current
	return a.checkOutNew() && a.commitWrite() && a.checkOutBranch(start)
}

func (a *actor) createBranch(logic string) bool {
	name := a.newWord("b")
	line := a.orCall("branch "+name, "branch", name)
	if logic != "" {
		line = "branch " + name + " --merge-logic=" + logic
	}
	return a.branch().logic == "" && a.run(line, func() {
		a.repo.branches[name] = &branch{committed: a.branch().committed, logic: logic}
	})
}

func (a *actor) checkOut() bool { return a.checkOutBranch(a.pickOtherBranch()) }

func (a *actor) checkOutBranch(name string) bool {
	return name != "" && a.run(a.orCall("checkout "+name, "switch", name), func() { a.repo.current = name })
}

func (a *actor) merge() bool { return a.mergeBranch(a.pickOtherBranch()) }

// mergeBothWays merges another branch into the current branch. It then checks out the other branch, and
// merges the original branch into it.
func (a *actor) mergeBothWays() bool {
	first, other := a.repo.current, a.pickOtherBranch()
	return a.mergeBranch(other) && a.checkOutBranch(other) && a.mergeBranch(first)
}

func (a *actor) mergeBranch(name string) bool {
	option, decides := a.pickMergeOption()
	source := func() set { return a.repo.branches[name].committed }
	line := a.orCall("merge "+name+option, "merge", name, "", strings.TrimPrefix(option, " --"))
	return name != "" && a.mergeAsPreviewed(line, a.mergeFrom(source, decides))
}

func (a *actor) mergeInto() bool {
	name := a.pickOtherBranch()
	if name == "" || a.repo.branches[name].logic != "" { // decisions by merge logic could not be read from the view
		return false
	}
	return a.mergeAsPreviewed(fmt.Sprintf("merge %s --into %s", a.repo.current, name), func() {
		target := a.repo.branches[name]
		target.committed = target.committed.union(a.branch().committed)
	})
}

func (a *actor) renameBranch() bool {
	old, name := a.pickOtherBranch(), a.newWord("b")
	return old != "" && old != a.main() && a.run(fmt.Sprintf("branch -m %s %s", old, name), func() {
		a.repo.branches[name] = a.repo.branches[old]
		delete(a.repo.branches, old)
	})
}

func (a *actor) deleteBranch() bool {
	name := a.pickOtherBranch()
	line := a.oneOf(a.orCall("branch -d "+name, "delete_branch", name), a.orCall("branch -D "+name, "delete_branch", name, "true"))
	return name != "" && name != a.main() && a.run(line, func() { delete(a.repo.branches, name) })
}

// editHubBranch creates a branch without commits in the hub, and then renames and deletes it by pushing.
func (a *actor) editHubBranch() bool {
	name, newName := a.newWord("b"), a.newWord("b")
	return a.actor(a.hub, 0).run("branch "+name) && a.run("fetch "+a.remote) &&
		a.run(fmt.Sprintf("push %s:%s --rename %s", a.remote, name, newName)) && a.run(fmt.Sprintf("push --delete %s:%s", a.remote, newName))
}

func (a *actor) createTag() bool {
	name := a.newWord("t")
	return a.run(a.orCall("tag "+name, "tag", name))
}

func (a *actor) deleteTag() bool {
	name := a.newWord("t")
	return a.run("tag "+name) && a.run("tag -d "+name)
}
