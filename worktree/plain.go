package worktree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"

	"aergo/format"
	"aergo/format/linemerge"
	"aergo/ops/importer/change"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
	"aergo/worktree/linetable"
)

// A plain file, such as README.md, has no rows of its own. Its lines are a table (package linetable), which
// its row among the tracked files names in query.TrackedLinesField. Its copy is the base from which the
// user's edits and the table's changes are merged by line.

// PlainFiles returns the table of each plain file at a revision, by path.
func PlainFiles(ctx context.Context, api repo.API, rev string) (map[string]string, error) {
	files := map[string]string{}
	err := api.Rows(ctx, repo.TrackedFilesTable, rev, func(row repo.Row) error {
		_, hasRows := table.Lookup(row.Data, repo.TrackedTableField)
		enc, _ := table.Lookup(row.Data, query.TrackedLinesField)
		comps, err := key.Decode(row.Tuple)
		if name, ok := value.AsText(enc); ok && !hasRows && len(comps) == 1 {
			files[comps[0].String()] = string(name)
		}
		return err
	})
	if err != nil && !isAbsentTable(err) {
		return nil, err
	}
	for name, tableName := range files {
		schema, err := api.Schema(ctx, tableName, rev)
		if err != nil && !isAbsentTable(err) {
			return nil, err
		}
		if !linetable.Is(schema) { // it was dropped, or a filtered clone omits it
			delete(files, name)
		}
	}
	return files, nil
}

func isAbsentTable(err error) bool {
	return errors.Is(err, repo.ErrNoTable) || errors.Is(err, repo.ErrOtherTable)
}

// ReadLines returns the lines of a plain file at a revision, or none if its table does not exist there.
func ReadLines(ctx context.Context, api repo.API, tableName, rev string) (lines linetable.Lines, _ error) {
	err := api.Rows(ctx, tableName, rev, repo.WholeRows(ctx, api, func(row repo.Row) error {
		comps, err := key.Decode(row.Tuple)
		if len(comps) == 1 {
			lines = append(lines, linetable.Line{Place: comps[0].String(), Text: linetable.TextOf(table.FieldList(row.Data))})
		}
		return err
	}))
	if errors.Is(err, repo.ErrNoTable) {
		return nil, nil
	}
	return lines, err
}

// PlainEdit returns a plain file as it was last added or written, and as it is now. Without its copy, all of
// an edited file counts as new, and so conflicts with its table.
func (t *Tree) PlainEdit(name string) (before, after []byte, err error) {
	if t.readStamps[name], err = t.stamp(name); err != nil {
		return nil, nil, err
	}
	if after, err = t.read(name); err != nil {
		return nil, nil, err
	}
	w := t.record.Plain[name]
	if w == nil {
		return nil, after, nil
	}
	if contentName(after) == w.Copy {
		return after, after, nil
	}
	before, err = t.loadContent(w.Copy)
	if errors.Is(err, errDamaged) {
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

// plainChanges returns the user's edits to a plain file as changes of rows, keyed by the numbers of the
// lines.
func (t *Tree) plainChanges(name string) (all change.List, _ error) {
	before, after, err := t.PlainEdit(name)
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

// plainStatus returns the plain files that are edited or missing.
func (t *Tree) plainStatus() (out []FileStatus) {
	for name, w := range t.record.Plain {
		s := FileStatus{Path: name, Table: w.Table, IsPlain: true}
		_, isEdited, err := t.readIfTouched(name, w)
		if isEdited {
			var changes change.List
			changes, err = t.plainChanges(name)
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

// allFiles returns the records of the files with rows and of the plain files.
func (r *record) allFiles() map[string]*fileState {
	all := map[string]*fileState{}
	maps.Copy(all, r.Plain)
	maps.Copy(all, r.Files)
	return all
}

// stateOf returns the record of a file of either kind, or nil.
func (r *record) stateOf(name string) *fileState { return cmp.Or(r.Files[name], r.Plain[name]) }

// allTracked is like trackedFiles, but includes the plain files.
func (t *Tree) allTracked(ctx context.Context) (map[string]string, error) {
	tracked, err := t.trackedFiles(ctx)
	if err != nil || !t.tracksAny {
		return tracked, err
	}
	all, err := PlainFiles(ctx, t.api, "")
	if err != nil {
		return nil, err
	}
	maps.Copy(all, tracked)
	return all, nil
}
