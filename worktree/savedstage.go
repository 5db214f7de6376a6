package worktree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/format/form"
	"aergo/format/keyless"
	"aergo/internal/lists"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/table"
	"aergo/worktree/contents"
	"aergo/worktree/draft"
	"aergo/worktree/filename"
	"aergo/worktree/journal"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// A saver stores the bytes of the files that a clone could not rebuild from their tables.
type saver struct {
	*clone
	drafts   *draft.Builder
	comparer *comparer
	forms    *formPlanner

	isOff bool // clones must build each file from its form
}

// hasNewBytes reports whether staging shares the bytes of the file. It does not if they would take back
// others' changes that the user has not seen, or has asked for.
func (p *plan) hasNewBytes(e *edits, req Request) bool {
	if p.state.IsPrivate || req.Form == tracking.Theirs || p.FormDropped || e.isPart || e.isStale() && req.Form != tracking.Mine {
		return false
	}
	return e.hasNewLayout(p.Path) || p.state.Saved.IsDue || len(p.transactions) > 0 || req.Reading != nil
}

// stageSaved stores the files of plans whose bytes are due, once their rows and forms are staged.
func (sv *saver) stageSaved(ctx context.Context, plans []plan, looks tracking.Side) error {
	for i := range plans {
		w := sv.record.Files[filename.Path(plans[i].Path)]
		if w != nil && !w.IsPrivate && (plans[i].sharesBytes || plans[i].NewlyTracked || sv.record.AcceptsFormulas(w)) {
			w.Saved.IsDue = true
		}
	}
	for i := range plans {
		p := &plans[i]
		name := filename.Path(p.Path)
		w := sv.record.Files[name]
		isUnstaged := func(other string) bool { return sv.record.Files[other].Copy != w.Copy }
		if w == nil || !w.Saved.IsDue || slices.ContainsFunc(sv.record.OtherTables(name), isUnstaged) {
			continue
		}
		isStored, err := sv.storeSaved(ctx, name, p, looks)
		if errors.Is(err, repo.ErrTooLarge) {
			p.Notes, err = append(p.Notes, fmt.Sprintf("clones get its rows, but not its exact bytes: %v", err)), nil
		}
		if err != nil {
			return errors.Join(fmt.Errorf("%s: %w", name, err), sv.owner.SaveRecord()) // the rows are staged
		}
		if isStored && p.Transactions == 0 {
			p.Transactions++
		}
	}
	return nil
}

// storeSaved replaces the versions that a file has had by its copy, or by none if the copy needs none. It
// reports whether that took a transaction.
func (sv *saver) storeSaved(ctx context.Context, name string, p *plan, looks tracking.Side) (bool, error) {
	w := sv.record.Files[name]
	if err := sv.tracking.Reread(ctx, name); err != nil {
		return false, err
	}
	_, err := sv.api.Open(ctx, w.Table)
	if err != nil || sv.isOff || sv.record.SharesOnlyRows(name) || !importer.HasLayout(filename.Format(name)) {
		w.Saved.IsDue = false
		return false, err
	}
	versions, err := sv.tracking.Versions(ctx, name, w.Table, "")
	if err != nil {
		return false, err
	}
	before, err := sv.api.Now(ctx)
	if err != nil {
		return false, err
	}

	isKept := func(v filetext.Version) bool { return !w.Saved.Includes(v) && !p.NewlyTracked && !v.IsEmpty() }
	ops := lists.Map(slices.DeleteFunc(slices.Clone(versions), isKept), deletionOf)
	next, clock := record.Saved{}, record.SavedOf(versions, "", "").Clock+1
	if !sv.isRebuilt(ctx, name, p, len(versions) > 0) {
		view, data, err := sv.currentVersion(ctx, name, p)
		if err != nil {
			return false, err
		}
		if view.Conflicts, err = sv.record.OpenFormulas(name, data); err != nil {
			return false, err
		}
		if !sv.record.AcceptsFormulas(w) {
			view.Parts = w.Merge.Parts
		}
		if len(view.Conflicts)+len(view.Parts) > 0 {
			view.Merged = w.Merge.Commit
		}
		if filename.IsWorkbook(name) && len(ops) < len(versions) {
			view.Follows, view.Looks = w.Saved.Clock, string(looks)
		}
		put, err := sv.tracking.VersionPut(ctx, name, clock, view, data)
		if err != nil {
			return false, err
		}
		ops, next = slices.Insert(ops, 0, put), record.Saved{From: put.Key[2].String(), Clock: clock}
	} else {
		if p.isCurrent() {
			w.Layout.Proven = w.Copy
		}
		if len(ops) > 0 { // the file now keeps to its style, which a merge with another version must notice
			l, err := sv.tracking.Layout(ctx, name, w)
			if err != nil {
				return false, err
			}
			ops = append(ops, l.Touch()...)
		}
	}
	if len(ops) > 0 {
		err = sv.applyBesideRows(ctx, before, ops)
	}
	if err == nil {
		w.Saved = next
	}
	return len(ops) > 0, err
}

func deletionOf(v filetext.Version) table.Spec {
	return table.Spec{Code: table.Del, Table: v.Table, Key: v.Key}
}

// applyBesideRows stages operations that change no file's rows, so files that were current stay so. Each is a
// transaction of its own: as parts of larger ones, two deletions of one version would conflict.
func (sv *saver) applyBesideRows(ctx context.Context, before journal.Position, ops []table.Spec) error {
	if _, err := sv.api.Apply(ctx, record.AddOperation, slices.Collect(slices.Chunk(ops, 1))); err != nil {
		return err
	}
	after, err := sv.api.Now(ctx)
	for _, w := range sv.record.Files {
		if w.Shows == before && after.Operation == before.Operation+1 {
			w.Shows = after
		}
	}
	return err
}

// currentVersion returns a file's copy with the present rows of its tables. A version must hold no value that
// was replaced before it was stored, since an erasure would not look for it there.
func (sv *saver) currentVersion(ctx context.Context, name string, p *plan) (view filetext.View, data []byte, err error) {
	main := sv.record.Files[name]
	view = filetext.View{Sum: main.Copy, Form: filetext.DigestWithDetails(main.Form.Shared, main.Form.Details), Outline: main.Form.Outline}
	if filename.IsWorkbook(name) {
		view.Stored = main.Form.Shared
	}
	if p.edits != nil {
		data, err = p.edits.File.Whole()
	} else {
		data, err = sv.contents.Load(main.Copy)
	}
	if err != nil {
		return view, nil, err
	}
	for _, other := range sv.record.WithOtherTables(name) {
		w := sv.record.Files[other]
		next, err := viewTable(name, w, sv.contents.Load)
		if err != nil {
			return view, nil, err
		}
		view.Tables = append(view.Tables, next)
		if w.Layout.Copy == main.Copy {
			view.Tables[len(view.Tables)-1].Layout = w.Layout.Shared
		}
	}
	isCurrent := (p.Made || p.edits != nil && main.Shows != journal.Position{}) && len(view.Tables) == 1
	if isCurrent && !main.MayHoldErased && !(filename.IsWorkbook(name) && main.Marked != "") {
		return view, data, nil
	}

	d, err := sv.drafts.PatchRows(ctx, name, view, data)
	if err != nil {
		return view, nil, err
	}
	original := data
	if p.isPatched || main.MayHoldErased {
		original = nil
	}
	patched, err := d.WithoutRemains(original)
	if err != nil || bytes.Equal(patched, data) {
		return view, data, err
	}
	view.Sum, view.Tables = contents.Name(patched), nil
	for _, part := range d.Tables {
		next, err := viewTable(name, part.State, sv.contents.Load)
		if err != nil {
			return view, nil, err
		}
		next.View = part.State.View
		view.Tables = append(view.Tables, next)
	}
	return view, patched, nil
}

// viewTable says how to read one table of a file's copy. A workbook's hidden keys are recorded, since
// its rows have formats and notes that a wrong guess would lose.
func viewTable(name string, w *record.File, loadContent func(string) ([]byte, error)) (filetext.TableView, error) {
	view := filetext.TableView{Table: w.Table, View: importer.View{Columns: w.Columns, Reading: w.Reading}}
	if w.Rows == "" || !filename.IsWorkbook(name) {
		return view, nil
	}
	data, err := loadContent(w.Rows)
	if err != nil {
		return view, err
	}
	rows, err := keyless.Parse(data)
	view.Keys = rows.Order()
	return view, err
}

// renewSaved prepares a commit, so that it publishes no replaced values. It stores a file's uncommitted form
// or version again if the file has changed since. With amends, those of the head count as uncommitted.
func (t *Tree) renewSaved(ctx context.Context, amends bool) error {
	if !slices.ContainsFunc(t.record.Names(), func(name string) bool { return t.record.Files[name].Saved.Clock > 0 }) {
		return nil
	}
	parent := "HEAD"
	if amends {
		status, err := t.api.Status(ctx)
		if err != nil {
			return err
		}
		if status.Pending == 0 { // no value is replaced, and a refused amend must not leave one behind
			return nil
		}
		parent = "HEAD~1"
	}
	return t.update(ctx, func() error {
		if _, err := t.tracking.Read(ctx); err != nil {
			return err
		}
		for _, name := range t.record.Names() {
			err := t.saver.renew(ctx, name, parent)
			if err != nil && !errors.Is(err, repo.ErrNoTable) && !errors.Is(err, ErrKey) {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
		return nil
	})
}

func (sv *saver) renew(ctx context.Context, name, parent string) error {
	versions, err := sv.tracking.UncommittedVersions(ctx, name, parent)
	if err != nil || len(versions) == 0 {
		return err
	}
	before, err := sv.api.Now(ctx)
	if err != nil {
		return err
	}
	isDropped, err := sv.api.IsDropped(ctx, sv.record.Files[name].Table)
	if err != nil {
		return err
	}
	if isDropped {
		return sv.applyBesideRows(ctx, before, lists.Map(versions, deletionOf))
	}

	isOutdated, err := sv.isOutdated(ctx, name, versions[0], before)
	if err != nil {
		return err
	}
	hasNewForm, err := sv.renewForm(ctx, name, parent)
	if err != nil || !isOutdated && !hasNewForm {
		return err
	}
	_, err = sv.storeSaved(ctx, name, &plan{isBehind: true, isPatched: isOutdated}, "")
	return err
}

// renewForm stores the whole form of a file's copy if parent lacks both the stored form and some of its
// comments or cells, since the form may have the texts that these replace. It reports whether it has.
func (sv *saver) renewForm(ctx context.Context, name, parent string) (bool, error) {
	w := sv.record.Files[name]
	if w.Form.Shared != sv.tracking.FormDigest(name) || len(w.Form.Details) == 0 && !filetext.HasAmendments(sv.tracking.Rows[name]) {
		return false, nil
	}
	files, err := filetext.ListFiles(ctx, sv.api, parent)
	if err != nil {
		return false, err
	}
	var committed []byte
	if i := slices.IndexFunc(files, func(f filetext.File) bool { return f.Path == name }); i >= 0 {
		committed = files[i].Row
	}
	hasNewForm, hasNewParts := false, false
	for field, enc := range table.Fields(sv.tracking.Rows[name]) {
		if old, _ := table.Lookup(committed, string(field)); !bytes.Equal(old, enc) {
			hasNewForm = hasNewForm || string(field) == form.TemplateField || string(field) == form.WorkbookField
			hasNewParts = hasNewParts || form.IsAmendment(string(field)) || form.IsDetail(string(field))
		}
	}
	if !hasNewForm || !hasNewParts {
		return false, nil
	}

	e, err := sv.comparer.uneditedCopy(ctx, name)
	if err != nil {
		return false, err
	}
	p := &plan{StageResult: StageResult{Path: name}, state: w, renewsForm: true}
	if err := sv.forms.planForm(ctx, p, e, Request{Form: tracking.Mine}); err != nil || len(p.transactions) == 0 {
		return false, err
	}
	before, err := sv.api.Now(ctx)
	if err != nil {
		return false, err
	}
	if err := sv.applyBesideRows(ctx, before, p.transactions[0]); err != nil {
		return false, err
	}
	return true, sv.forms.recordStagedForm(ctx, p)
}

// isOutdated reports whether a version of a file differs from its tables at the position now.
func (sv *saver) isOutdated(ctx context.Context, name string, v filetext.Version, now journal.Position) (bool, error) {
	w := sv.record.Files[name]
	view, err := v.ReadView(ctx)
	if err != nil || view.Sum == w.Copy && w.Shows.Operation == now.Operation && len(view.Tables) == 1 {
		return false, err
	}
	data, err := v.Read(ctx)
	if err != nil {
		return false, err
	}
	d, err := sv.drafts.PatchRows(ctx, name, view, data)
	return err == nil && !bytes.Equal(d.Data(), data), ctx.Err()
}
