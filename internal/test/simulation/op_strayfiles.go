package simulation

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// strayFile is the file that Windows' file manager leaves in folders.
const strayFile = "desktop.ini"

// strayFileFamily changes a folder as file managers and sync clients do.
func strayFileFamily() family {
	return family{operations: []operation{
		{"rename-file", 3, (*actor).renameFile},
		{"file-in-the-way", 2, (*actor).workAroundFile},
		{"drop-stray-files", 2, (*actor).dropStrayFiles},
		{"conflicted-copies", 1, (*actor).repairConflictedCopies},
	}}
}

// renameFile renames the working file of the table stock. It then restores the name, by undo or by hand,
// since the other operations rely on it.
func (a *actor) renameFile() bool {
	const renamed = "stock-renamed.csv"
	if len(a.readFile(stockFile)) < 2 {
		return false
	}
	a.move(stockFile, renamed)
	a.must("checkout " + a.repo.current)
	if _, err := os.Stat(a.path(a.folder, stockFile)); err == nil {
		a.report(violationf("files", "[ ! -e "+a.folder+"/"+stockFile+" ]", "%s: the renamed file was written under its old name", a.name))
	}

	earlier := a.repo.copy()
	if !a.isRestored && a.chance(2) && a.must("add "+renamed, a.stage(edit{kind: remark, cell: cell{table: "aergo-files"}})) {
		a.must("undo", func() { a.repo = earlier })
		a.undoLog = nil // undoing the undo would rename the file again
		return a.violation == nil
	}
	a.move(renamed, stockFile)
	return a.must("checkout " + a.repo.current)
}

func (a *actor) move(from, to string) {
	if a.violation == nil {
		a.script.add(fmt.Sprintf("mv %[1]s/%[2]s %[1]s/%[3]s", a.folder, from, to))
		a.check(os.Rename(a.path(a.folder, from), a.path(a.folder, to)))
	}
}

// workAroundFile restores a backup, and saves another file under the name of the working file before aergo
// has written that. No command may read or change the file. Once it is moved away, the working file returns.
func (a *actor) workAroundFile() bool {
	c, found := a.pickTextCell()
	file := parseCSV(a.readFile(stockFile))
	if !found || !file.apply(*a.model.record(a.newWrite(c))) || !a.writeBackup() { // no branch has this write
		return false
	}
	a.restoreWithoutFiles()
	a.writeFile(stockFile, file.lines()...)

	commitAll := func() bool { return a.run("commit -a -m work", a.commitPending) }
	for range 3 {
		pick(a.random, a.sync, a.pull, a.put, a.checkOut, a.restore, commitAll)()
		if a.violation == nil && !slices.Equal(a.readFile(stockFile), file.lines()) {
			a.report(violationf("files", "", "%s: a file that aergo has not written was changed", a.name))
		}
	}

	a.remove(a.folder + "/" + stockFile)
	if a.must("checkout " + a.repo.current) {
		a.report(a.checkWorkingFile())
	}
	return a.violation == nil
}

// dropStrayFiles writes the files that other programs leave behind. It adds a file sync client's "conflicted
// copy" of a working file, with a value that must never appear in a table, and puts desktop.ini files into
// the repository's folder.
func (a *actor) dropStrayFiles() bool {
	file := parseCSV(a.readFile(stockFile))
	file.rows = append(file.rows, slices.Repeat([]string{"stray"}, len(file.header)))
	a.writeFile("stock.sync-conflict-20260302-093612-ABCDEFG.csv", file.lines()...)
	for _, folder := range []string{"", "refs/", "refs/branches/", "refs/tags/", "refs/remotes/", "packs/", "pools/", "files/"} {
		if _, err := os.Stat(a.path(a.folder, ".aergo/"+folder)); err == nil {
			a.writeFile(".aergo/"+folder+strayFile, "[.ShellClassInfo]")
		}
	}
	return a.must("status")
}

// repairConflictedCopies gives the checked-out branch and the newest pack the names of a sync client's
// conflicted copies. The repair must bring everything back.
func (a *actor) repairConflictedCopies() bool {
	packs, _ := fs.Glob(os.DirFS(a.path(a.folder)), ".aergo/packs/pack-????????.aergo")
	if len(packs) == 0 {
		return false
	}
	mark := "-" + a.newWord("PC")
	pack, branch := strings.TrimSuffix(packs[len(packs)-1], ".aergo"), ".aergo/refs/branches/"+a.repo.current
	a.move(pack+".aergo", pack+mark+".aergo")
	a.move(branch, branch+mark)
	return a.must("fsck --repair")
}
