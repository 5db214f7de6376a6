package worktree

import (
	"bytes"
	"errors"
	"io/fs"

	"aergo/format"
	"aergo/format/linemerge"
	"aergo/ops/importer/change"
	"aergo/repo/state/key"
	"aergo/worktree/contents"
	"aergo/worktree/linetable"
)

// A plain file, such as README.md, has no rows of its own. Its lines are a table (package linetable), which
// its row among the tracked files names in query.TrackedLinesField. Its copy is the base from which the
// user's edits and the table's changes are merged by line.

// plainFiles compares, stages and writes the plain files.
type plainFiles struct{ *clone }

// PlainEdit returns a plain file as it was last added or written, and as it is now.
func (t *Tree) PlainEdit(name string) (before, after []byte, err error) { return t.plain.read(name) }

// read is PlainEdit. Without its copy, all of an edited file counts as new, and so conflicts with its table.
func (pf *plainFiles) read(name string) (before, after []byte, err error) {
	if pf.disk.WhenRead[name], err = pf.disk.Stamp(name); err != nil {
		return nil, nil, err
	}
	if after, err = pf.disk.Read(name); err != nil {
		return nil, nil, err
	}
	w := pf.record.Plain[name]
	if w == nil {
		return nil, after, nil
	}
	if contents.Name(after) == w.Copy {
		return after, after, nil
	}
	before, err = pf.contents.Load(w.Copy)
	if errors.Is(err, contents.ErrDamaged) {
		return nil, after, nil
	}
	return before, after, err
}

// mergePlain merges by line. A binary file is one line.
func mergePlain(v linemerge.Versions) linemerge.Result {
	switch {
	case bytes.Equal(v.Base, v.Theirs), bytes.Equal(v.Ours, v.Theirs):
		return linemerge.Result{{Text: v.Ours}}
	case bytes.Equal(v.Base, v.Ours):
		return linemerge.Result{{Text: v.Theirs}}
	case linetable.IsBinary(v.Ours), linetable.IsBinary(v.Theirs):
		return linemerge.Result{{Conflict: &v}}
	}
	return linemerge.Merge(v)
}

// changes returns the user's edits to a plain file as changes of rows, keyed by the numbers of the
// lines.
func (pf *plainFiles) changes(name string) (all change.List, _ error) {
	before, after, err := pf.read(name)
	if err != nil {
		return nil, err
	}
	return changedLines(before, after), nil
}

func changedLines(before, after []byte) (all change.List) {
	old, now := linetable.Split(before), linetable.Split(after)
	from, to := 0, 0
	for i, j := range append(linemerge.Align(old, now), len(now)) {
		for j >= 0 && (from < i || to < j) {
			c := format.Change{Tuple: key.Append(nil, key.Uint(uint64(to+1))), Added: from == i, Removed: to == j}
			f := format.FieldChange{Name: linetable.TextField}
			if !c.Added {
				f.Before, from = linetable.Encode(old[from]), from+1
			}
			if !c.Removed {
				f.After, to = linetable.Encode(now[to]), to+1
			}
			c.Fields = []format.FieldChange{f}
			all = append(all, c)
		}
		if j >= 0 {
			from, to = i+1, j+1
		}
	}
	return all
}

// status returns the plain files that are edited or missing.
func (pf *plainFiles) status() (out []FileStatus) {
	for name, w := range pf.record.Plain {
		s := FileStatus{Path: name, Table: w.Table, IsPlain: true}
		_, isEdited, err := pf.record.ReadIfTouched(name, w)
		if isEdited {
			var changes change.List
			changes, err = pf.changes(name)
			s.Added, s.Changed, s.Removed = changes.Count()
		}
		s.Missing = errors.Is(err, fs.ErrNotExist)
		if err != nil && !s.Missing {
			s.Unread = err.Error()
		}
		if isEdited || err != nil {
			out = append(out, s)
		}
	}
	return out
}
