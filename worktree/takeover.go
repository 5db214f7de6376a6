package worktree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// admit checks that this clone may stage the file p.Path, and makes this clone the file's owner. earlier
// lists the files that the same command has named before. If the file is taken over from another clone
// (req.TakeOver), admit sets p.Table to the file's table.
func (t *Tree) admit(ctx context.Context, p *plan, req Request, known *fileIdentities) error {
	if req.TakeOver {
		return t.takeOver(ctx, p, req)
	}
	if p.Table != "" {
		return t.acquire(ctx, p.Path, !req.Unasked && !req.Drops)
	}

	if other := t.otherName(p.Path, known); other != "" {
		return sameFileError(other)
	}
	err := t.checkUnlinked(ctx, p.Path, cmp.Or(req.Table, tableNameOf(p.Path)))
	if err == nil {
		err = t.acquire(ctx, p.Path, true)
	}
	var refusal *OwnerError
	if errors.As(err, &refusal) {
		refusal.IsNew = true
	}
	return err
}

func sameFileError(other string) error {
	return hint.With(fmt.Errorf("%w: it is the same file as %s, and its edits would count twice", ErrPath, other),
		"use only one of the two names")
}

// takeOver makes this clone the owner of a working file. It rebuilds the version of the file against which
// the previous owner found edits, so that this clone imports exactly the edits which that owner has not
// imported yet.
func (t *Tree) takeOver(ctx context.Context, p *plan, req Request) error {
	name, old := p.Path, t.record.Files[p.Path]
	other := t.otherName(name, newFileIdentities(t))
	if other != "" && !isExternal(other) {
		return sameFileError(other)
	}
	var refusal *OwnerError
	if err := t.checkOwner(name); err != nil && !errors.As(err, &refusal) {
		return err
	}
	if refusal == nil && old != nil && !t.needsMarker(name) { // the file belongs to this clone already
		return nil
	}

	last := newMarker("", old)
	last.Block = "" // this clone's own base cannot be trusted
	if refusal != nil && refusal.owner != nil {
		last = *refusal.owner
		if old != nil && t.record.Claims[name].Token == "" && t.isThisClone(&last) {
			last.Block = "" // an earlier release may have dropped the claim, and gone on without updating the marker
		}
	}
	tableName := cmp.Or(p.Table, req.Table, last.Table, tableNameOf(name))
	w, err := t.rebuildBase(ctx, name, tableName, last, req)
	if errors.Is(err, repo.ErrNoTable) || errors.Is(err, ErrKey) { // the file makes a new table
		w, err = nil, nil
	}
	if err != nil {
		return err
	}

	if w != nil {
		if err := t.track(ctx, p, w); err != nil {
			return err
		}
	}
	delete(t.record.Files, other)
	return t.takeOwnership(name)
}

// track records w as the clone's state of the working file at p.Path, and adds the file to
// repo.TrackedFilesTable if the file is new.
func (t *Tree) track(ctx context.Context, p *plan, w *fileState) error {
	if p.Table == "" && !isExternal(p.Path) {
		put := table.Spec{Code: table.Put, Table: repo.TrackedFilesTable, Key: []key.Component{key.Text(p.Path)}}
		put.Fields = []value.Field{{Name: repo.TrackedTableField, Enc: value.AppendText(nil, w.Table)}}
		if _, err := t.api.Apply(ctx, addOperation, [][]table.Spec{{put}}); err != nil {
			return err
		}
	}
	if !isExternal(p.Path) {
		w.Form.Shared = t.sharedForm(p.Path)
	}
	if t.hasMovedParts(ctx, p.Path) { // the file may lack these moves, so the user must decide
		w.Form.Shared = ""
	}
	t.forget(p.Path)
	p.Table = w.Table
	t.record.Files[p.Path] = w
	delete(t.editsCache, p.Path)
	return t.untrackMoved(ctx, p)
}

// hasMovedParts reports whether the form of a workbook, as stored in the repository, lists further tables or
// records a change to the arrangement of its sheets, rows or columns (see [workbook.Outline]).
func (t *Tree) hasMovedParts(ctx context.Context, name string) bool {
	f, err := t.formOf(ctx, name)
	if err != nil || f.Workbook == nil {
		return false
	}
	m, err := f.Manifest(formatOf(name))
	return err != nil || len(m.Tables) > 0 || !m.Outline.IsPlain() || slices.ContainsFunc(f.Details.Addresses(), workbook.Address.IsOutline)
}

// takeOwnership makes this clone the owner of a working file. It replaces the records that name the previous
// owner: the marker file, and the tag by which a hard-linked file is recognized. The previous owner stops
// using the file when it sees the change.
func (t *Tree) takeOwnership(name string) error {
	info, err := t.stat(name)
	if err != nil {
		return err
	}
	if hasLinks(info) || t.checkLinkTag(name, info) != nil {
		t.writeLinkTag(name, info)
	}
	if isExternal(name) || t.enclosingOwner(name, false) != nil {
		return t.writeMarker(name, t.needsMarker(name))
	}
	delete(t.record.Claims, name)
	if err := t.writeRecord(); err != nil {
		return err
	}
	return t.removeMarker(name)
}

// rebuildBase returns a new [fileState] for a file that this clone takes over from another clone. Its stored
// copy is the present file, but with the rows that the table had at last.Block, the block that the previous
// owner noted beside the file. If that block is unavailable, the table's present rows are used, which is
// right only if the file agrees with the table or the user says that the file wins.
func (t *Tree) rebuildBase(ctx context.Context, name, tableName string, last marker, req Request) (*fileState, error) {
	rev := last.Block
	then, err := importer.Open(ctx, t.api, tableName, rev)
	if err != nil || req.AsIs || last.Table != tableName {
		rev = ""
		if then, err = t.table(ctx, tableName); err != nil {
			return nil, err
		}
	}
	data, err := t.read(name)
	if err != nil {
		return nil, err
	}

	w := &fileState{Table: tableName, View: importer.View{Columns: change.NamesIn(then.Schema), Reading: last.Reading}}
	if req.Reading != nil {
		w.Reading = *req.Reading
	}
	w.Reading.Format = formatOf(name)
	if err := anchorLastRow(&w.Reading, data); err != nil {
		return nil, err
	}
	if w.Reading.Known, err = then.Known(ctx, rev); err != nil {
		return nil, err
	}
	file, err := w.readKnownColumns(then, data)
	if err != nil {
		return nil, err
	}

	back, err := then.Beyond(ctx, file, importer.TableChanges{})
	if err != nil {
		return nil, err
	}
	if len(back) > 0 && rev == "" && !req.AsIs {
		reason := fmt.Sprintf("cannot tell which of its edits were already added: it differs from table %s, starting at row %s",
			tableName, change.KeyText(back[0].Tuple))
		return nil, &OwnerError{Path: name, Reason: reason, Problem: UnknownBase}
	}
	if data, _, err = editRows(file, back, nil); err != nil {
		return nil, err
	}
	if file, err = w.ReadOwn(then, data); err != nil {
		return nil, err
	}
	if err := t.storeRowKeys(w, file); err != nil {
		return nil, err
	}
	w.Copy, err = t.storeContent(data)
	return w, err
}

// readKnownColumns reads a file without the columns that a table lacks.
func (w *fileState) readKnownColumns(shown *importer.Table, data []byte) (importer.File, error) {
	file, err := w.Read(shown, w.Reading, data)
	if err != nil {
		return file, err
	}
	w.Reading = file.Reading
	fresh := file.UnknownTo(shown.Schema)
	if len(fresh) == 0 {
		return file, nil
	}
	if data, err = formats.Reshape(file.Reading.Format, data, file.Rows, format.Shape{Drop: fresh}, file.Options); err != nil {
		return file, err
	}
	return w.ReadOwn(shown, data)
}

// Untrack makes this clone stop using files, and leaves them and their tables as they are. A file in the
// clone's own folder is tracked by all clones, so it can be untracked only while it belongs to another clone.
func (t *Tree) Untrack(ctx context.Context, names []string) error {
	return t.update(ctx, func() error {
		tracked, err := t.allTracked(ctx)
		if err != nil {
			return err
		}
		for _, name := range names {
			if tracked[name] == "" {
				return fmt.Errorf("%s: %w", name, ErrUntracked)
			}
			if isOtherTable(name) {
				if err := t.untrackTable(ctx, name); err != nil {
					return err
				}
			} else if !isExternal(name) {
				if !errors.Is(t.checkOwner(name), ErrOwned) {
					return fmt.Errorf("%s: %w", name, ErrTrackedByAll)
				}
				t.setClaim(name, claim{Lost: true, Untracked: true})
			}
			t.forget(name)
		}
		return nil
	})
}

// ErrTrackedByAll reports that a file cannot be untracked in one clone, because all clones track it.
var ErrTrackedByAll = problem.New("files.shared-tie", "the file is tracked in every clone")
