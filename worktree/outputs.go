package worktree

import (
	"context"
	"maps"
	"slices"
	"strings"

	"aergo/worktree/disk"
	"aergo/worktree/filename"
	"aergo/worktree/gitfiles"
	"aergo/worktree/record"
)

// Outputs is a clone's record of the files that aergo has exported or imported. It says whether such a file
// may be replaced, and never which version an import is compared with.
type Outputs struct{ tree *Tree }

// OutputsOf returns the record of a tree.
func OutputsOf(t *Tree) Outputs { return Outputs{t} }

// A Destination is what a clone knows about a file that is to be replaced.
type Destination struct {
	Last      record.Output // zero if there is no record
	IsWorking bool
	IsEdited  bool // it is a working file with edits that are not added
	Git       gitfiles.State
}

// Inspect returns what is known about a part of the file at an absolute path, which a table is to replace.
func (o Outputs) Inspect(ctx context.Context, absolute, part, tableName string) (d Destination, err error) {
	t := o.tree
	d.Last.Commit = t.record.Exports[absolute].Block // all that release 0.7 has recorded
	for _, out := range t.record.Outputs[disk.FollowLinks(absolute)] {
		if strings.EqualFold(out.Part, part) {
			d.Last = out
		}
	}
	if d.Git, err = t.git.StateOf(ctx, absolute, tableName); err != nil {
		return d, err
	}

	isIt := func(name string) bool { return disk.IsSameFile(t.disk.Absolute(filename.Path(name)), absolute) }
	d.IsWorking = slices.ContainsFunc(slices.Collect(maps.Keys(t.record.AllFiles())), isIt)
	if !d.IsWorking {
		return d, nil
	}
	all, err := t.Status(ctx)
	if err != nil {
		return d, err
	}
	d.IsEdited = slices.ContainsFunc(all, func(s FileStatus) bool {
		w := t.record.StateOf(s.Path)
		return w != nil && isIt(s.Path) && (s.IsEdited() || len(s.Disputed) > 0 || !s.IsUsable() || !t.disk.HasSum(s.Path, w.Copy))
	})
	return d, nil
}

// IsGuarded reports whether the CSV file at an absolute path was exported for a spreadsheet.
func (o Outputs) IsGuarded(absolute string) bool {
	return slices.ContainsFunc(o.tree.record.Outputs[disk.FollowLinks(absolute)], func(out record.Output) bool { return out.IsGuarded })
}

// Record notes what aergo has just written to the file at an absolute path, or taken from it. replaced
// is the checksum of a workbook before one of its sheets was written, and otherwise empty.
func (o Outputs) Record(ctx context.Context, absolute string, out record.Output, replaced string) error {
	t, path := o.tree, disk.FollowLinks(absolute)
	return t.update(context.WithoutCancel(ctx), func() error {
		t.record.AddOutput(path, out, replaced)
		return nil
	})
}
