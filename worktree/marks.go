package worktree

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"

	"aergo/format/formats"
	"aergo/repo"
	"aergo/worktree/book"
	"aergo/worktree/contents"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// writeAndMark is like writeAll, and also marks the conflicts in workbooks.
func (t *Tree) writeAndMark(ctx context.Context, cause Cause) ([]WriteResult, error) {
	wr := t.newWriter(cause)
	out, err := t.writeAll(ctx, wr)
	if err != nil || !slices.ContainsFunc(t.record.Names(), filename.IsWorkbook) {
		return out, err
	}
	err = t.update(ctx, func() error {
		for _, name := range t.record.Names() {
			isLeft := slices.ContainsFunc(out, func(w WriteResult) bool { return filename.Path(w.Path) == filename.Path(name) && w.Left != nil })
			if isLeft || !filename.IsWorkbook(name) || t.record.Claims[filename.Path(name)].Untracked {
				continue
			}
			if err := wr.applyMarks(ctx, name); err != nil {
				out = append(out, WriteResult{Path: name, Table: t.record.Files[name].Table, Left: err})
			}
		}
		return ctx.Err()
	})
	return out, err
}

// applyMarks marks the cells of a workbook that are currently in conflict, and removes outdated marks.
func (wr *writer) applyMarks(ctx context.Context, name string) error {
	w := wr.record.Files[name]
	marks, err := book.FindMarks(ctx, wr.api, w, cmp.Or(wr.cause.Advice, "run aergo resolve."))
	if err != nil || len(marks) == 0 && w.Marked == "" || w.Marked == wr.markedState(name, marks) {
		return err
	}
	if data, err := wr.disk.Read(name); len(marks) > 0 || err == nil && formats.MayHaveMarks(filename.Format(name), data) {
		main := wr.record.Files[filename.Path(name)]
		isSaved := main.Saved.Copy == main.Copy
		if err := wr.writeMarks(ctx, name, w, marks); err != nil {
			return err
		}
		if isSaved && len(marks) > 0 { // or the next write would remove them
			main.Saved.Copy = main.Copy
		}
	}
	w.Marked = wr.markedState(name, marks)
	return nil
}

// markedState returns a hash of the given conflict notes, and of the named file's size and modification time.
func (wr *writer) markedState(name string, marks []book.Mark) string {
	stamp, _ := wr.disk.Stamp(name) // zero for a missing file
	text, _ := json.Marshal([]any{stamp, marks})
	return contents.Name(text)[:16]
}

func (wr *writer) writeMarks(ctx context.Context, name string, w *record.File, marks []book.Mark) error {
	if dropped, err := wr.api.IsDropped(ctx, w.Table); err != nil || dropped {
		return err
	}
	e, err := wr.comparer.editsWithCopy(ctx, name)
	if errors.Is(err, repo.ErrNoTable) { // this branch has other tables
		return nil
	}
	if err != nil || e.missing || e.readErr != nil {
		return err
	}
	file := e.Latest()
	data, err := file.WithMarks(book.PlaceMarks(file, marks))
	if err != nil || bytes.Equal(data, file.Data) {
		return err
	}
	if bytes.Equal(file.Data, e.Copy.Data) {
		return wr.record.WriteWithCopy(name, w, data, data)
	}
	return wr.record.WriteWithCopy(name, w, e.Copy.Data, data)
}
