package worktree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/format/formats"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
	"aergo/table"
	"aergo/table/value"
	"aergo/worktree/filename"
	"aergo/worktree/owner"
	"aergo/worktree/record"
)

// admit makes this clone the owner of the file p.Path, and records how much of it is shared.
func (t *Tree) admit(ctx context.Context, p *plan, req Request, known *owner.Identities) error {
	if err := acquire(ctx, t, p, req, known); err != nil {
		return err
	}
	if t.CheckWorkbook != nil && p.Table == "" && filename.IsWorkbook(p.Path) {
		if err := t.CheckWorkbook(t.disk.Absolute(filename.Path(p.Path))); err != nil {
			return err
		}
	}
	return sharer{t}.makePrivate(ctx, p, req)
}

// acquire checks that this clone may stage the file p.Path, and makes this clone the file's owner. known
// lists the files that the same command has named before. If the file is taken over from another clone
// (req.TakeOver), acquire sets p.Table to the file's table.
func acquire(ctx context.Context, t *Tree, p *plan, req Request, known *owner.Identities) error {
	if req.TakeOver {
		return t.takeOver(ctx, p, req)
	}
	if p.Table != "" && (req.Unasked || req.Drops) {
		return t.owner.Acquire(ctx, p.Path, t.comparer.checkUncounted)
	}
	if p.Table != "" {
		return t.owner.Acquire(ctx, p.Path, nil)
	}

	if other := t.owner.OtherName(p.Path, known); other != "" {
		return sameFileError(other)
	}
	err := t.owner.CheckUnlinked(ctx, p.Path, cmp.Or(req.Table, filename.Table(p.Path)))
	if err == nil {
		err = t.owner.Acquire(ctx, p.Path, nil)
	}
	if refusal, ok := errors.AsType[*owner.Error](err); ok {
		refusal.IsNew = true
	}
	return err
}

func sameFileError(other string) error {
	return hint.With(fmt.Errorf("%w: it is the same file as %s, and its edits would count twice", filetext.ErrPath, other),
		"use only one of the two names")
}

// takeOver makes this clone the owner of a working file. It rebuilds the version of the file against which
// the previous owner found edits, so that this clone imports exactly the edits which that owner has not
// imported yet.
func (t *Tree) takeOver(ctx context.Context, p *plan, req Request) error {
	name := p.Path
	other := t.owner.OtherName(name, t.owner.Identities())
	if other != "" && !filename.IsExternal(other) {
		return sameFileError(other)
	}
	last, err := t.owner.Previous(name)
	if err != nil {
		return err
	}
	if last == nil {
		return nil
	}

	tableName := cmp.Or(p.Table, req.Table, last.Table, filename.Table(name))
	w, err := t.rebuildBase(ctx, name, tableName, *last, req)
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
	return t.owner.Take(name)
}

// track records w as the clone's state of the working file at p.Path, and adds the file to
// repo.TrackedFilesTable if the file is new.
func (t *Tree) track(ctx context.Context, p *plan, w *record.File) error {
	if p.Table == "" && !filename.IsExternal(p.Path) {
		put := importer.TrackingPut(p.Path)
		put.Fields = []value.Field{{Name: repo.TrackedTableField, Enc: value.AppendText(nil, w.Table)}}
		if _, err := t.api.Apply(ctx, record.AddOperation, [][]table.Spec{{put}}); err != nil {
			return err
		}
	}
	if !filename.IsExternal(p.Path) {
		w.Form.Shared = t.tracking.FormDigest(p.Path)
	}
	if t.tracking.HasMovedParts(ctx, p.Path) { // the file may lack these moves, so the user must decide
		w.Form.Shared = ""
	}
	t.record.Forget(p.Path)
	p.Table = w.Table
	t.record.Files[p.Path] = w
	delete(t.comparer.cache, p.Path)
	return t.untrackMoved(ctx, p)
}

// rebuildBase returns a new [record.File] for a file that this clone takes over from another clone. Its
// stored copy is the present file, but with the rows that the table had at last.Block, the block that the
// previous owner noted beside the file. If that block is unavailable, the table's present rows are used,
// which is right only if the file agrees with the table or the user says that the file wins.
func (t *Tree) rebuildBase(ctx context.Context, name, tableName string, last owner.Marker, req Request) (*record.File, error) {
	rev := last.Block
	then, err := importer.Open(ctx, t.api, tableName, rev)
	if err != nil || req.AsIs || last.Table != tableName {
		rev = ""
		if then, err = t.api.Open(ctx, tableName); err != nil {
			return nil, err
		}
	}
	data, err := t.disk.Read(name)
	if err != nil {
		return nil, err
	}

	w := &record.File{Table: tableName, View: importer.View{Columns: change.NamesIn(then.Schema), Reading: last.Reading}}
	if req.Reading != nil {
		w.Reading = *req.Reading
	}
	w.Reading.Format = filename.Format(name)
	if err := anchorLastRow(&w.Reading, data); err != nil {
		return nil, err
	}
	if w.Reading.Known, err = then.Known(ctx, rev); err != nil {
		return nil, err
	}
	file, err := readKnownColumns(w, then, data)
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
		return nil, &owner.Error{Path: name, Reason: reason, Problem: owner.UnknownBase}
	}
	if data, _, err = filetext.EditRows(file, back, nil); err != nil {
		return nil, err
	}
	if file, err = w.ReadOwn(then, data); err != nil {
		return nil, err
	}
	if err := t.record.StoreRowKeys(w, file); err != nil {
		return nil, err
	}
	w.Copy, err = t.contents.Put(data)
	return w, err
}

// readKnownColumns reads a file without the columns that a table lacks.
func readKnownColumns(w *record.File, shown *importer.Table, data []byte) (importer.File, error) {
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
		tracked, err := t.tracking.ReadAll(ctx)
		if err != nil {
			return err
		}
		for _, name := range names {
			if tracked[name] == "" {
				return fmt.Errorf("%s: %w", name, ErrUntracked)
			}
			if filename.IsOtherTable(name) {
				if err := t.untrackTable(ctx, name); err != nil {
					return err
				}
			} else if !t.record.SharesOnlyRows(name) {
				if !errors.Is(t.owner.Check(name), owner.ErrOwned) {
					return fmt.Errorf("%s: %w", name, ErrTrackedByAll)
				}
				t.record.SetClaim(name, record.Claim{Lost: true, Untracked: true})
			}
			t.record.Forget(name)
		}
		return nil
	})
}

// ErrTrackedByAll reports that a file cannot be untracked in one clone, because all clones track it.
var ErrTrackedByAll = problem.New("files.shared-tie", "the file is tracked in every clone")

// hasUnclaimedEdits reports whether there may be edits in a file that lacks the marker that says which clone
// owns it, because it was added before aergo wrote such markers. Such edits are checked against the table, so
// it is best to pull before adding them.
func (t *Tree) hasUnclaimedEdits() bool {
	return slices.ContainsFunc(sortedPaths(t.Touched()), func(name string) bool {
		return t.record.Claims[name] == record.Claim{} && t.owner.NeedsMarker(name)
	})
}

// checkUncounted is called before a clone first claims a file that was added by a release without ownership
// markers. It returns an owner.Error if the file and the table have both changed a counter, or both have new
// rows without a key, since another clone may then have staged the file's edits already.
func (cp *comparer) checkUncounted(ctx context.Context, name string) error {
	if !cp.api.Accumulates(ctx, cp.record.Files[name].Table) {
		return nil
	}
	e, err := cp.edits(ctx, name)
	if err != nil || len(e.Changes) == 0 {
		return err
	}
	tableChanges, err := e.Table.Beyond(ctx, e.Copy, importer.TableChanges{})
	if err != nil {
		return err
	}

	mine, counters := e.Changes.ByKey(), change.CountersOf(e.Table.Schema).Columns
	hasNewRows := e.File.HidesKey() && slices.ContainsFunc(e.Changes, func(c format.Change) bool { return c.Added })
	both := tableChanges.Where(func(c *format.Change, f *format.FieldChange) bool {
		return counters[f.Name] && change.FieldIn(mine[string(c.Tuple)], f.Name) != nil
	})
	if !slices.ContainsFunc(both, func(c format.Change) bool { return len(c.Fields) > 0 || c.Added && hasNewRows }) {
		return nil
	}
	reason := "the table has similar changes, so another clone may already have added this file's edits"
	return &owner.Error{Path: name, Reason: reason, Problem: owner.Unconfirmed}
}
