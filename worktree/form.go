package worktree

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/format/form"
	"aergo/format/formats"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/table"
	"aergo/worktree/filename"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// A formPlanner adds to a plan what a file shares besides its rows: its form, frame, layout and results.
type formPlanner struct {
	*clone
	comparer *comparer
}

// compareForms determines whether the file's form differs from the form of an earlier version of the file,
// and sets hasNewForm and hasOldForm accordingly. The earlier version is the last argument.
func (e *edits) compareForms(name string, w *record.File, then importer.File) error {
	if !filename.HasTrackingRow(name) || w.IsPrivate {
		return nil
	}
	if e.book != nil {
		return e.compareBooks(then)
	}
	before := then.Names.Clone()
	// If a column was dropped and comes back, a document's template still has its position. A CSV file does
	// not, since other clones have removed the column, so there the position has to be shared like the
	// position of any new column.
	for _, name := range e.Fresh {
		if !formats.IsSeparated(then.Format) {
			before[name] = name
		}
	}
	d := form.Compare(then.File, e.File.File, before, e.File.Names)
	e.hasOldForm = d.Changed && d.After == w.Form.Replaced
	e.hasNewForm = d.Changed && !e.hasOldForm
	return nil
}

// hasEdits reports whether a file has changes that are not staged.
func (e *edits) hasEdits(w *record.File) bool {
	return e.readErr != nil || e.hasNewForm || len(e.Changes)+len(e.Fresh)+len(e.Lacking)+len(e.Renamed)+len(e.Damage())+len(w.Disputed) > 0
}

// planForm adds to the plan p the transaction that stores a file's form for all clones, if the form has
// changed or the request asks for that.
func (fp *formPlanner) planForm(ctx context.Context, p *plan, e *edits, req Request) error {
	if e.book != nil {
		p.Notes = append(p.Notes, e.book.DescribeLoss()...)
	}
	isRetabled := !slices.Equal(p.state.Form.Tables, fp.record.TablesOf(fp.record.OtherTables(p.Path)))
	switch {
	case !filename.HasTrackingRow(p.Path) || p.state.IsPrivate || !form.Has(filename.Format(p.Path)):
		return nil
	case req.Form == tracking.Theirs, req.Form == "" && (e.hasOldForm && e.book == nil || (e.hasNewForm || e.hasOldForm) && req.Drops):
		p.formSide, p.FormDropped = tracking.Theirs, req.Drops
		if e.book != nil {
			p.nextForm = &record.Form{Book: record.Book{Outline: e.book.SinceCopy.Now.Outline}}
		}
		if e.hasOldForm && !req.Drops {
			p.Notes = append(p.Notes, "it was saved over newer formatting, which will be restored; to share yours instead, run aergo add FILE --form mine")
		}
		return nil
	case req.Form == "" && !e.hasNewForm && !e.hasOldForm && !isRetabled && !p.outdatesMarks(e, fp.tracking.FormDigest(p.Path)):
		return nil
	}

	if err := fp.comparer.readCopy(ctx, p.state, e); err != nil {
		return err
	}
	planPut := fp.planTextForm
	if filename.IsWorkbook(p.Path) {
		planPut = fp.planBook
	}
	put, next, err := planPut(ctx, p, e, req)
	if err != nil {
		return err
	}
	p.formSide, p.nextForm = tracking.Mine, &next
	if len(put.Fields)+len(put.Unset) > 0 {
		p.transactions, p.Form = append(p.transactions, []table.Spec{put}), true
		p.Transactions++
	}
	return nil
}

// planWholeForm returns the put operation that stores a file's whole form in the repository for all clones,
// and the state of the form afterwards.
func (fp *formPlanner) planWholeForm(p *plan, e *edits, req Request) (put table.Spec, after record.Form, err error) {
	if req.Form != tracking.Mine && fp.tracking.HasNewerForm(p.Path, p.state) {
		return put, after, fmt.Errorf("%s: %w", p.Path, tracking.ErrForm)
	}
	file := e.Latest()
	put, err = importer.FormPut(p.Path, fp.tracking.Rows[p.Path], file.File, filetext.ColumnsIn(file, e.Table.Schema))
	return put, after, err
}

// recordStagedForm updates the working file's record according to which version of the file's form planForm
// has chosen, the user's or the repository's. It is called once the planned transaction is pending.
func (fp *formPlanner) recordStagedForm(ctx context.Context, p *plan) (err error) {
	if p.edits != nil {
		p.state.Aliases = nil
	}
	switch {
	case filename.IsOtherTable(p.Path), p.state.IsPrivate:
	case p.formSide == tracking.Theirs:
		p.state.Form.Shared = record.OutdatedForm
		if next := p.nextForm; next != nil { // the outline is always that of the copy
			p.state.Form.Outline, p.state.Form.Earlier = next.Outline, nil
		}
	case p.formSide == tracking.Mine:
		err = fp.tracking.Reread(ctx, p.Path)
		p.state.Form = *cmp.Or(p.nextForm, &record.Form{})
		p.state.Form.Shared = cmp.Or(p.state.Form.Shared, fp.tracking.FormDigest(p.Path))
		if filename.IsWorkbook(p.Path) {
			p.state.Past = nil // past copies have another outline
		}
	case p.edits != nil:
		p.state.Form.Replaced, p.state.Form.Earlier = "", nil
	}
	return err
}
