package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/rows"
)

// verbs holds a tool's command lines for the operations that all tools perform in turn.
type verbs struct {
	data      string   // the folder in which the tool stores its data
	afterCopy []string // the command to run in a copied repository; nil for none
	commit    []string
	diff      []string // shows the last commit
	addRules  []string // makes the name NOT NULL, and adds a CHECK of the amount; nil if the tool has no rules
	// change writes changes to a file, and returns the command that applies them.
	change func(t *tableBench, folder string, changes rows.Changes) []string
	// merge returns the command that merges side0, and the highest exit code to accept from it.
	merge func(kind mergeKind) (args []string, worst int)
}

// competitor is a tool with the repository that its commands are measured on.
type competitor struct {
	tool
	base string
}

// copyOf copies the repository of a tool.
func (t *tableBench) copyOf(with tool, base string) string {
	folder := t.copyFolder(base)
	if with.afterCopy != nil {
		// git rereads a file that is as recent as its index.
		must.Do(t.b, os.Chtimes(filepath.Join(folder, gitFile), time.Time{}, time.Now().Add(-time.Hour)))
		t.run(with, folder, with.afterCopy...)
	}
	return folder
}

// measureImports measures the function load and a commit in new repositories, and returns the last of them.
func (t *tableBench) measureImports(with tool, load func(folder string) cost) (folder string) {
	var took []cost
	for range runs {
		folder = t.newFolder()
		t.run(with, folder, "init")
		took = append(took, load(folder).plus(t.run(with, folder, with.commit...)))
	}
	t.add(with.name, opImport, took)
	return folder
}

// measureFixedCosts measures the operations whose cost should not depend on the table's size.
func (t *tableBench) measureFixedCosts(with tool, base string) {
	folder := t.copyOf(with, base)
	t.add(with.name, "status", t.repeat(with, folder, fixedArgs("status")))
	t.add(with.name, "checkout -b", t.repeat(with, folder, numberedArgs("checkout", "-b", "new")))
	t.remove(folder)
}

// measureChanges measures applying, committing and diffing count changes that are scattered over the table.
func (t *tableBench) measureChanges(with tool, base string, count int) {
	folder := t.copyOf(with, base)
	var changed, compared []cost
	for run := range runs {
		applied := t.run(with, folder, with.change(t, folder, rows.Changes{Rows: t.n, Count: count, Round: run})...)
		changed = append(changed, applied.plus(t.run(with, folder, with.commit...)))
		compared = append(compared, t.run(with, folder, with.diff...))
	}
	t.add(with.name, changeName(count), changed)
	t.add(with.name, "diff of "+formatCount(count)+" rows", compared)
	t.remove(folder)
}

// measureMerges measures the merge of two branches that each change count rows. It returns the costs of these
// changes.
func (t *tableBench) measureMerges(with tool, base string, kind mergeKind, count int) (changed []cost) {
	return t.measureMergesIn(with, t.copyOf(with, base), kind, count, mergeName(kind, count))
}

// measureRuledMerges is like measureMerges, for the table with rules.
func (t *tableBench) measureRuledMerges(with tool, base string, kind mergeKind, count int) {
	folder := t.copyOf(with, base)
	t.run(with, folder, with.addRules...)
	t.run(with, folder, with.commit...)
	t.measureMergesIn(with, folder, kind, count, mergeName(kind, count)+withRules)
}

const withRules = ", with NOT NULL and a CHECK"

// measureMergesIn makes the two branches in folder, measures their merge as job, and removes the folder.
func (t *tableBench) measureMergesIn(with tool, folder string, kind mergeKind, count int, job string) (changed []cost) {
	for i, side := range kind.sides(t.n, count) {
		t.run(with, folder, "checkout", "master")
		t.run(with, folder, "checkout", "-b", fmt.Sprint("side", i))
		applied := t.run(with, folder, with.change(t, folder, side)...)
		changed = append(changed, applied.plus(t.run(with, folder, with.commit...)))
	}
	args, worst := with.merge(kind)
	var merged []cost
	for range runs {
		at := t.copyOf(with, folder)
		merged = append(merged, t.runUpTo(with, worst, at, args...))
		t.remove(at)
	}
	t.add(with.name, job, merged)
	t.remove(folder)
	return changed
}
