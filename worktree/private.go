package worktree

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/hint"
	"aergo/repo"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// makePrivate makes a tracked file private, if decide has found that. It is called before the file is
// planned. What the file has shared before stays shared.
func (s sharer) makePrivate(ctx context.Context, p *plan, req Request) (err error) {
	name := filename.Path(p.Path)
	if !s.Sharing.private[name] || p.Table == "" {
		return nil
	}
	schema, missing := s.api.Schema(ctx, p.Table, "")
	isGone := schema == nil && missing == nil || errors.Is(missing, repo.ErrNoTable)
	if isGone && !req.Unasked && !req.Drops { // the file makes it again
		p.Table, p.newTable = "", p.Table
		return nil
	}

	switch {
	case s.record.Files[name] != nil: // as usual
	case req.AsIs:
		err = s.adopt(ctx, name, p.Table)
	default:
		_, err = s.newWriter(Cause{}).write(ctx, name, p.Table)
	}
	if err != nil {
		return err
	}
	w := s.record.Files[name]
	if w.IsPrivate {
		return nil
	}

	// The user may think that they are taking these back, and a commit could no longer renew them.
	uncommitted, err := s.tracking.UncommittedVersions(ctx, name, "HEAD")
	if err != nil {
		return err
	}
	if len(uncommitted) > 0 {
		return hint.With(fmt.Errorf("%w: the whole workbook has been added already", ErrUnchosen),
			"take that back with aergo undo, or commit it; then run this command again")
	}
	w.Saved, w.Merge, w.Form = record.Saved{}, record.Merge{}, record.Form{}
	return s.setPrivate(ctx, name)
}

// setPrivate marks all tables of a workbook. It ties the main table to its sheet by name, or the table
// might move to a private sheet that has the key's columns.
func (s sharer) setPrivate(ctx context.Context, name string) error {
	for _, part := range s.record.WithOtherTables(name) {
		w := s.record.Files[part]
		w.IsPrivate, w.Past = true, nil
		s.comparer.Drop(part)
	}
	w := s.record.Files[name]
	if w.Reading.Sheet != "" {
		return nil
	}
	data, err := s.contents.Load(w.Copy)
	if err == nil {
		w.Reading.Sheet = s.sheetOf(ctx, w, data)
	}
	return err
}

// publish marks the workbook of a new table as private, and gives the other clones a sheet for that table. A
// scratch tree builds it from the rows, and adds it to the shared workbook like any user.
func (s sharer) publish(ctx context.Context, p *plan) error {
	name := filename.Path(p.Path)
	if err := s.setPrivate(ctx, name); err != nil {
		return err
	}
	sheet := p.state.Reading.Sheet
	p.Notes = append(p.Notes, "clones get only its rows; its formulas, formats and other sheets stay in this file")

	return withScratchTree(s.api, func(t *Tree) error {
		t.saver.isOff = true // this clone could not renew a saved version before a commit
		before, err := sharer{t}.writeShared(ctx, name)
		if err != nil {
			return err
		}
		if slices.Contains(t.record.TablesOf(t.record.Names()), p.Table) {
			return nil
		}
		if hasSheet(name, before, sheet) {
			p.Notes = append(p.Notes, fmt.Sprintf("their workbook does not show it, since that has another sheet %q", sheet))
			return nil
		}

		shown, err := t.api.Open(ctx, p.Table)
		if err != nil {
			return err
		}
		data, _, err := shown.Show(ctx, filename.Format(name), form.Form{Layout: form.Layout{Sheet: sheet}, Beside: before})
		if err != nil {
			return err
		}
		if err := errors.Join(t.disk.Root.MkdirAll(path.Dir(name), 0o700), t.disk.Root.WriteFile(name, data, 0o600)); err != nil {
			return err
		}
		t.Sharing.Share = ShareWorkbook
		staged, err := t.Stage(ctx, []string{name}, Request{Table: p.Table, Reading: &ReadSettings{Sheet: sheet}})
		for i := range staged {
			p.Transactions += staged[i].Transactions
		}
		return err
	})
}

// writeShared writes a workbook into a scratch tree, and returns its bytes, or nil if the branch has none.
func (s sharer) writeShared(ctx context.Context, name string) ([]byte, error) {
	tracked, err := s.tracking.Read(ctx)
	if err != nil {
		return nil, err
	}
	if tracked[name] == "" {
		return nil, nil
	}
	err = s.writeOnly(ctx, name)
	if errors.Is(err, repo.ErrNoTable) || errors.Is(err, repo.ErrOtherTable) || errors.Is(err, ErrKey) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return s.disk.Read(name)
}

// hasSheet reports whether data, a workbook with the given name or nil, has a sheet.
func hasSheet(name string, data []byte, sheet string) bool {
	kind, _ := formats.Workbook(filename.Format(name)) // it is a workbook
	b, err := kind.OpenBytes(data)
	return err == nil && slices.ContainsFunc(b.Sheets(), func(s workbook.Sheet) bool { return strings.EqualFold(s.Name, sheet) })
}

func withScratchTree(api repo.API, fn func(t *Tree) error) error {
	return withScratch(func(folder string) error { return With(api, folder, "", fn) })
}
