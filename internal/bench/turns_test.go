package bench

import (
	"fmt"
	"path/filepath"
	"strconv"

	"aergo/internal/test/rows"
)

// verbs holds a tool's command lines for the operations that all tools perform in turn.
type verbs struct {
	data      string   // the folder in which the tool stores its data
	afterCopy []string // the command to run in a copied repository; nil for none
	commit    []string
	diff      []string // shows the last commit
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

// operation is a line of the report, and the command for each run.
type operation struct {
	name string
	args func(run int) []string
}

// copyOf copies the repository of a tool.
func (t *tableBench) copyOf(with tool, base string) string {
	folder := t.copyFolder(base)
	if with.afterCopy != nil {
		t.run(with, folder, with.afterCopy...)
	}
	return folder
}

// runStoring is like run, but also measures by how much the tool's data folder grows.
func (t *tableBench) runStoring(with tool, folder string, args ...string) cost {
	return t.runStoringUpTo(with, 0, folder, args...)
}

func (t *tableBench) runStoringUpTo(with tool, worst int, folder string, args ...string) cost {
	data := filepath.Join(folder, with.data)
	before := t.diskUsage(data)
	c := t.runUpTo(with, worst, folder, args...)
	c.diskBytes = t.diskUsage(data) - before
	return c
}

// measureFixedCosts measures the operations whose cost should not depend on the table's size.
func (t *tableBench) measureFixedCosts(with tool, base string, further ...operation) {
	folder := t.copyOf(with, base)
	for _, o := range append([]operation{
		{"status", fixedArgs("status")},
		{"branch", numberedArgs("branch", "branch")},
		{"tag", numberedArgs("tag", "tag")},
		{"checkout -b", numberedArgs("checkout", "-b", "new")},
		{"checkout", func(run int) []string { return []string{"checkout", []string{"master", "branch0"}[run%2]} }},
	}, further...) {
		t.add(with.name, o.name, t.repeat(with, folder, shortRuns, o.args))
	}
	t.remove(folder)
}

// measureClones measures the function clone, which clones the repository to a given path.
func (t *tableBench) measureClones(with tool, clone func(to string) cost) {
	var took []cost
	for i := range t.runs {
		to := filepath.Join(t.folder, "clone"+strconv.Itoa(i))
		took = append(took, clone(to))
		t.remove(to)
	}
	t.add(with.name, opCopy, took)
}

// measureChanges measures applying, committing and diffing count changes that are scattered over the table.
func (t *tableBench) measureChanges(with tool, base string, count int) {
	folder := t.copyOf(with, base)
	var applied, committed, differ []cost
	for run := range runsFor(count) {
		applied = append(applied, t.runStoring(with, folder, with.change(t, folder, rows.Changes{Rows: t.n, Count: count, Round: run})...))
		committed = append(committed, t.runStoring(with, folder, with.commit...))
		differ = append(differ, t.run(with, folder, with.diff...))
	}
	t.add(with.name, "apply "+formatCount(count), applied)
	t.add(with.name, "commit of "+formatCount(count), committed)
	t.add(with.name, "diff of "+formatCount(count), differ)
	if with.name == t.aergo.name {
		t.measureLimit("apply "+formatCount(count), applied)
	}
	t.remove(folder)
}

// measureMerges measures the merge of two branches that each change count rows.
func (t *tableBench) measureMerges(with tool, base string, kind mergeKind, count int) {
	folder := t.copyOf(with, base)
	for i, side := range kind.sides(t.n, count) {
		t.run(with, folder, "checkout", "master")
		t.run(with, folder, "checkout", "-b", fmt.Sprint("side", i))
		t.run(with, folder, with.change(t, folder, side)...)
		t.run(with, folder, with.commit...)
	}
	args, worst := with.merge(kind)
	var merged []cost
	for range runsFor(count) {
		at := t.copyOf(with, folder)
		merged = append(merged, t.runStoringUpTo(with, worst, at, args...))
		t.remove(at)
	}
	t.add(with.name, mergeName(kind, count), merged)
	if with.name == t.aergo.name {
		t.measureLimit(mergeName(kind, count), merged)
	}
	t.remove(folder)
}

// runsFor returns the number of runs for a command whose cost grows with the number of changes.
func runsFor(count int) int {
	if count < 100_000 {
		return shortRuns
	}
	return longRuns
}
