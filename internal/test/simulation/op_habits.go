package simulation

import "fmt"

// habitFamily returns the operations that users know from git, and that change something.
func habitFamily() family {
	return family{operations: []operation{
		{"commit-table", 4, (*actor).commitTable},
		{"restore-source", 3, (*actor).restoreSource},
		{"replace-branch", 1, after((*actor).workOnNewBranch, (*actor).replaceBranch)},
		{"fetch-prune", 1, (*actor).fetchAndPrune},
		{"set-url", 1, (*actor).moveRemote},
		{"set-upstream", 2, (*actor).trackMain},
		{"push-tags", 1, (*actor).pushTags},
		{"push-to-empty", 1, (*actor).pushToEmpty},
	}}
}

// commitTable commits the table stock, and leaves the edits of other tables pending.
func (a *actor) commitTable() bool {
	if !a.commitAll() || !a.makePending() {
		return false
	}
	own := a.branch().pending
	if !a.run("put memos "+a.newWord("m")+" seen=true", a.stage(edit{kind: remark, cell: cell{table: "memos"}})) {
		return false
	}
	line := "commit " + a.view.table(stock).name + " -m part"
	if !a.isRestored && a.chance(4) {
		line += " --amend"
	}
	isCommitted := a.run(line, func() {
		rest := a.branch().pending.minus(own)
		a.branch().pending = own
		a.commitPending()
		a.model.stage(a.branch(), rest)
	})
	if isCommitted && a.view.pending != 1 {
		a.report(violationf("partial commit", "", "%s has %d uncommitted changes after %s, and not 1", a.name, a.view.pending, line))
	}
	return isCommitted && a.oftenCommit()
}

// restoreSource writes a cell and takes its row from the last commit, which leaves nothing to commit.
func (a *actor) restoreSource() bool {
	c, found := a.pickTextCell()
	if !found || a.view.pending > 0 || len(a.view.conflicts) > 0 || !a.stageWrite(c) {
		return false
	}
	defer a.suspendCrash()()
	line := fmt.Sprintf("restore %s %s --source HEAD", a.view.table(stock).name, c.row)
	return a.must(line, a.dropPending, a.stage(edit{kind: remark, cell: c})) && a.must("commit -m nothing --skip-empty", a.dropPending)
}

// replaceBranch gives a new branch the name of another one.
func (a *actor) replaceBranch() bool {
	old, name := a.newWord("b"), a.pickOtherBranch()
	create := func() { a.repo.branches[old] = &branch{committed: a.branch().committed} }
	if name == "" || name == a.main() || a.branch().logic != "" || !a.run("branch "+old, create) {
		return false
	}
	return a.run(fmt.Sprintf("branch -M %s %s", old, name), func() {
		a.repo.branches[name] = a.repo.branches[old]
		delete(a.repo.branches, old)
	})
}

// fetchAndPrune fetches a branch that the hub then deletes, and forgets it.
func (a *actor) fetchAndPrune() bool {
	name, hub := a.newWord("b"), a.actor(a.hub, 0)
	if !hub.run("branch "+name) || !a.fetch() || !hub.run("branch -d "+name) || !a.run("fetch --prune "+a.remote) {
		return false
	}
	if _, exists := a.blockAt(a.remote + "/" + name); exists {
		a.report(violationf("stale branch", "", "%s still has %s/%s", a.name, a.remote, name))
	}
	return true
}

// moveRemote gives origin an address without a repository, and then its own again.
func (a *actor) moveRemote() bool {
	if !a.run("remote get-url origin") {
		return false
	}
	a.setVariable("url", "aergo -C "+a.folder+" remote get-url origin", a.last.field("url"))
	isMoved := a.run("remote set-url origin ../" + a.newWord("nowhere"))
	defer a.suspendCrash()()
	if isMoved && a.run("fetch origin") {
		a.report(violationf("old address", "", "%s has fetched from a remote that has moved away", a.name))
	}
	if !isMoved || a.chance(2) || !a.undo(1) {
		a.must("remote set-url origin $url")
	}
	a.undoLog = nil // an undo would leave the clone without its hub
	return isMoved && a.fetch()
}

// trackMain makes a new branch track the hub's main branch, which a bare pull must merge, and to which a bare
// push must send nothing.
func (a *actor) trackMain() bool {
	start := a.repo.current
	if !a.checkOutNew() || !a.fetch() || !a.run("branch -u "+a.remote+"/"+a.main()) || !a.commitWrite() {
		return false
	}
	a.run("pull", a.mergeFrom(a.hubMaster, false))
	if a.run("push") {
		a.report(violationf("wrong branch", "", "%s has pushed to an upstream of another name", a.name))
	}
	return a.run("branch --unset-upstream") && a.checkOutBranch(start)
}

// pushTags tags a commit that the hub has, and sends the tag alone.
func (a *actor) pushTags() bool {
	name := a.newWord("t")
	return a.run(fmt.Sprintf("tag %s %s/%s", name, a.remote, a.main())) && a.run(fmt.Sprintf("push %s %s", a.remote, name))
}

// pushToEmpty pushes to an empty folder that is no remote. A clone must refuse that, and change nothing.
func (a *actor) pushToEmpty() bool {
	folder := a.newWord("empty")
	a.makeFolder(folder)
	if a.run("push ../" + folder) {
		a.report(violationf("first push", "", "%s has moved their clone to an empty folder", a.name))
	}
	return a.violation == nil
}
