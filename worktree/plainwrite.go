package worktree

import (
	"bytes"
	"context"
	"fmt"

	"aergo/format/linemerge"
	"aergo/internal/lists"
	"aergo/ops/importer"
	"aergo/worktree/journal"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// LineConflictError means that the edits to a plain file conflict with its table. It matches ErrDisputed.
type LineConflictError struct {
	Path     string
	IsMarked bool // the file shows both sides
}

func (e *LineConflictError) Error() string {
	if e.IsMarked {
		return "your edits conflict with newer lines; the file shows both between <<<<<<< and >>>>>>>"
	}
	return "your edits conflict with newer lines"
}

// Unwrap returns ErrDisputed.
func (e *LineConflictError) Unwrap() error { return ErrDisputed }

// writeAll is Tree.writeAll for the plain files. tracked has the files with rows.
func (pf *plainFiles) writeAll(
	ctx context.Context, plain, tracked map[string]string, changed *changedTables, headMoved bool,
) (out []WriteResult, _ error) {
	if len(plain)+len(pf.record.Plain) == 0 {
		return nil, nil
	}
	at, err := pf.api.Now(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range sortedPaths(pf.record.Plain) {
		if w := pf.record.Plain[name]; plain[name] == "" {
			out = append(out, pf.leave(name, w, plain, tracked[name] != "", headMoved)...)
		}
	}
	for _, name := range sortedPaths(plain) {
		done := WriteResult{Path: name, Table: plain[name], IsPlain: true}
		done.Left = pf.write(ctx, &done, at, changed)
		if done.Left != nil || done.Created || done.Rows > 0 {
			out = append(out, done)
		}
	}
	return out, nil
}

// leave handles a file that is no longer a plain file of the branch: it has been renamed, has got rows,
// or is not tracked.
func (pf *plainFiles) leave(name string, w *record.File, plain map[string]string, hasRows, headMoved bool) []WriteResult {
	defer delete(pf.record.Plain, name)
	defer delete(pf.disk.WhenRead, name)
	for _, other := range sortedPaths(plain) {
		isNewName := plain[other] == w.Table && pf.record.Plain[other] == nil && pf.owner.CheckPlace(other) == nil && pf.disk.IsMissing(other)
		if isNewName && pf.owner.Rename(name, other) == nil {
			pf.record.Plain[other] = w
			return []WriteResult{{Path: other, Table: w.Table, IsPlain: true, Notes: []string{"renamed from " + name}}}
		}
	}
	if (hasRows || headMoved) && pf.owner.IsDisposable(name, !hasRows) && pf.disk.Remove(name) && !hasRows {
		return []WriteResult{{Path: name, Table: w.Table, IsPlain: true, Removed: true}}
	}
	return nil
}

func (pf *plainFiles) write(ctx context.Context, out *WriteResult, at journal.Position, changed *changedTables) error {
	name, w := out.Path, pf.record.Plain[out.Path]
	if err := pf.owner.CheckPlace(name); err != nil {
		return err
	}
	out.Created = pf.disk.IsMissing(name)
	if w != nil && w.Table == out.Table && !out.Created && (changed.spares(ctx, pf.api, w, at) || pf.isCurrent(ctx, w)) {
		w.Shows = at
		return nil
	}
	lines, err := tracking.ReadLines(ctx, pf.api, out.Table, "")
	if err != nil {
		return err
	}
	v := linemerge.Versions{Theirs: lines.Bytes()}
	if out.Created {
		delete(pf.disk.WhenRead, name)
	} else if v.Base, v.Ours, err = pf.read(name); err != nil {
		return err
	}
	if w == nil && !out.Created && (!bytes.Equal(v.Ours, v.Theirs) || pf.record.TrackedSpelling(name) != "") {
		return fmt.Errorf("%w: another file of that name already exists", ErrUntracked)
	}

	merged := mergePlain(v)
	if merged.Conflicts() > 0 {
		return &LineConflictError{Path: name}
	}
	next, file := &record.File{Table: out.Table, Shows: at, HasMarkers: w != nil && w.HasMarkers}, merged.Ours()
	out.Rows = uint64(len(changedLines(v.Ours, file)))
	if out.Created || out.Rows > 0 {
		if err := pf.disk.Write(name, file); err != nil {
			return err
		}
	}
	return pf.store(name, next, v.Theirs, file)
}

// isCurrent reports whether a table is known not to have changed since its file's copy was stored.
func (pf *plainFiles) isCurrent(ctx context.Context, w *record.File) bool {
	since, _ := importer.ChangedSince(ctx, pf.api, w.Table, w.Shows.Block) // on error, all lines are compared
	return since.IsAll && len(since.Changes) == 0
}

// store stores the copy and the record of a plain file that has the content file.
func (pf *plainFiles) store(name string, w *record.File, copied, file []byte) error {
	if err := pf.record.PutCopy(name, w, copied); err != nil {
		return err
	}
	if !bytes.Equal(copied, file) {
		w.Sighting = record.Sighting{}
	}
	lists.Put(&pf.record.Plain, name, w)
	return nil
}
