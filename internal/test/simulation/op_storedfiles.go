package simulation

import (
	"fmt"

	"aergo/ops/blobstore"
	"aergo/ops/walk"
	"aergo/repo"
)

const storedFiles = "files"

// storedFileFamily stores the contents of files, and moves them between volumes.
func storedFileFamily() family {
	return family{operations: []operation{
		{"file-put", 4, (*actor).putFile},
		{"file-cell", 1, after((*actor).putFile, (*actor).putFileIntoCell)},
		{"file-cp", 2, after((*actor).putFile, (*actor).copyFile)},
		{"file-rm", 2, after((*actor).putFile, (*actor).removeFile)},
		{"file-get", 3, after((*actor).putFile, (*actor).getFile)},
		{"volume", 1, (*actor).useVolume},
	}}
}

const fileContent = "the content of every stored file"

func (a *actor) newFile() edit {
	name := a.newWord("f")
	a.writeFile("../content", fileContent, name)
	return edit{kind: insertion, cell: cell{table: storedFiles, row: name}, word: name}
}

func (a *actor) pickFile() string { return a.oneOf(a.view.table(storedFiles).keys()...) }

func (a *actor) putFile() bool {
	e := a.newFile()
	return a.change("file put ../content --to "+e.row, e)
}

func (a *actor) putFileIntoCell() bool {
	if a.pickFile() == "" {
		return false
	}
	e := a.newFile()
	return a.change(fmt.Sprintf("put %s %s content:=@../content", storedFiles, e.row), e)
}

func (a *actor) copyFile() bool {
	from := a.pickFile()
	if from == "" {
		return false
	}
	e := a.newFile()
	return a.change(fmt.Sprintf("file cp %s %s", from, e.row), e)
}

func (a *actor) removeFile() bool {
	name := a.pickFile()
	return name != "" && a.change("file rm "+name, edit{kind: removal, cell: cell{table: storedFiles, row: name}})
}

// getFile reads a stored file. In a clone without file contents, that fetches the file.
func (a *actor) getFile() bool {
	name := a.pickFile()
	if name == "" || !a.run("file get --force --to ../content "+name) {
		return false
	}
	if got := a.readFile("../content")[0]; got != fileContent {
		a.report(violationf("stored file", "grep 'every stored file' content", "%s: %s begins with %q", a.name, name, got))
	}
	return true
}

// useVolume moves long values to a second volume and back, and then removes that volume.
func (a *actor) useVolume() bool {
	volume := a.newWord("volume")
	a.makeFolder(volume)
	if !a.run("store add ../" + volume) {
		return false
	}
	a.must("store values volumes")
	a.must("store repair")
	a.must("store values rows")
	a.must("store remove ../" + volume)
	a.remove(volume)
	return true
}

// checkFileContents returns an error if a repository lacks the content of a stored file, unless it was cloned
// without contents, or has recorded that its next fetch must get some.
func (w *world) checkFileContents(r *repo.Repo) error {
	inside := r.Inside()
	if !w.plan.uses(storedFileFamily()) || inside.Config().Files != "" || blobstore.IsIncomplete(inside) {
		return nil
	}
	files, err := walk.Files(w.ctx, inside)
	if err != nil {
		return err
	}
	absent, err := blobstore.FindAbsent(inside, files)
	if err == nil && len(absent) > 0 {
		err = fmt.Errorf("the contents of %d stored files are missing", len(absent))
	}
	return err
}
