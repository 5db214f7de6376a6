package main_test

import (
	"fmt"
	"path/filepath"
	"strconv"

	"aergo/internal/test/rows"
)

// verbs are how a tool is asked for what all of them do, in turns.
type verbs struct {
	data    string   // the folder in which it keeps what it stores
	settles []string // the command that a copied repository wants first; nil for none
	commit  []string
	diff    []string // of the last commit
	// change puts changes into a file, and returns the command that takes them from there.
	change func(t *tableBench, folder string, changes rows.Changes) []string
	// merge returns the command that merges side0, and its highest exit code.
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
	folder := t.clone(base)
	if with.settles != nil {
		t.run(with, folder, with.settles...)
	}
	return folder
}

// storing is run for a command that stores something: the disk's growth is part of the cost.
func (t *tableBench) storing(with tool, folder string, args ...string) cost {
	return t.storingUpTo(with, 0, folder, args...)
}

func (t *tableBench) storingUpTo(with tool, worst int, folder string, args ...string) cost {
	data := filepath.Join(folder, with.data)
	before := t.weigh(data)
	c := t.runUpTo(with, worst, folder, args...)
	c.diskBytes = t.weigh(data) - before
	return c
}

// names measures what should not depend on the table's size.
func (t *tableBench) names(with tool, base string, further ...operation) {
	folder := t.copyOf(with, base)
	for _, o := range append([]operation{
		{"status", same("status")},
		{"branch", numbered("branch", "branch")},
		{"tag", numbered("tag", "tag")},
		{"checkout -b", numbered("checkout", "-b", "new")},
		{"checkout", func(run int) []string { return []string{"checkout", []string{"master", "branch0"}[run%2]} }},
	}, further...) {
		t.add(with.name, o.name, t.repeat(with, folder, shortRuns, o.args))
	}
	t.remove(folder)
}

// clones measures a clone, which a function makes.
func (t *tableBench) clones(with tool, clone func(to string) cost) {
	var took []cost
	for i := range t.runs {
		to := filepath.Join(t.folder, "clone"+strconv.Itoa(i))
		took = append(took, clone(to))
		t.remove(to)
	}
	t.add(with.name, opCopy, took)
}

// changes measures preparing, committing and showing changes all over the table.
func (t *tableBench) changes(with tool, base string, count int) {
	folder := t.copyOf(with, base)
	var applied, committed, differ []cost
	for run := range runsFor(count) {
		applied = append(applied, t.storing(with, folder, with.change(t, folder, rows.Changes{Rows: t.n, Count: count, Round: run})...))
		committed = append(committed, t.storing(with, folder, with.commit...))
		differ = append(differ, t.run(with, folder, with.diff...))
	}
	t.add(with.name, "apply "+short(count), applied)
	t.add(with.name, "commit of "+short(count), committed)
	t.add(with.name, "diff of "+short(count), differ)
	if with.name == t.aergo.name {
		t.limit("apply "+short(count), applied)
	}
	t.remove(folder)
}

// merges measures the merge of two branches that each change count rows.
func (t *tableBench) merges(with tool, base string, kind mergeKind, count int) {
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
		merged = append(merged, t.storingUpTo(with, worst, at, args...))
		t.remove(at)
	}
	t.add(with.name, mergeName(kind, count), merged)
	if with.name == t.aergo.name {
		t.limit(mergeName(kind, count), merged)
	}
	t.remove(folder)
}

// runsFor returns how often a command is run whose cost follows the number of changes.
func runsFor(count int) int {
	if count < 100_000 {
		return shortRuns
	}
	return longRuns
}
