package simulation

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/ops/blobstore"
	"aergo/ops/walk"
	"aergo/repo"
)

const privateFiles = "papers"

// privateFileFamily returns the operations that store and get private files with two readers. The readers
// fetch the files from each other, since the central repository is a shared folder. The name of each file
// ends with the names of its author and its other reader.
func privateFileFamily() family {
	return family{operations: []operation{
		{"private-put", 3, (*actor).putPrivateFile},
		{"private-get", 3, after((*actor).putPrivateFile, (*actor).getPrivateFile)},
	}}
}

func (a *actor) putPrivateFile() bool {
	reader := a.oneOf(a.plan.team()...)
	name := strings.Join([]string{a.newWord("f"), a.identity, reader}, "-")
	a.writeFile("../content", name)
	e := edit{kind: insertion, cell: cell{table: privateFiles, row: name}, word: name}
	return a.change(fmt.Sprintf("file put ../content --table %s --to %s --readers %s", privateFiles, name, reader), e)
}

func (a *actor) getPrivateFile() bool {
	name := a.oneOf(a.view.table(privateFiles).keys()...)
	if name == "" {
		return false
	}
	readers := strings.Split(name, "-")[1:]
	line := fmt.Sprintf("file get %s --table %s --from ../%s --force --to ../content", name, privateFiles, readers[0])
	if !a.run(line) {
		return a.last.problem.Code == "private" && !slices.Contains(readers, a.identity)
	}
	if got := a.readFile("../content")[0]; got != name || !slices.Contains(readers, a.identity) {
		a.report(violationf("private file", "! "+a.name+" "+line, "%s has read %q from %s", a.name, got, name))
	}
	return true
}

// checkPrivateFiles returns an error if a site stores the content of a private file that its person may not
// read.
func (w *world) checkPrivateFiles(s *site, r *repo.Repo) error {
	if !w.plan.uses(privateFileFamily()) {
		return nil
	}
	files, err := walk.Files(w.ctx, r.Inside())
	if err != nil {
		return err
	}
	stored, err := blobstore.NewReader(r.Inside(), func(context.Context, blobstore.PrivateFile) error { return nil })
	if err != nil {
		return err
	}
	for ref := range files {
		p, err := stored.Describe(w.ctx, ref)
		if err != nil {
			return err
		}
		if p.IsHere && (s == w.hub || !slices.Contains(strings.Split(p.Readers, ","), s.identity)) {
			return fmt.Errorf("it stores a file that is private to %s", p.Readers)
		}
	}
	return nil
}
