package worktree

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"aergo/format/form"
	"aergo/format/formats"
	"aergo/internal/problem"
	"aergo/ops/importer"
	"aergo/repo/editions"
	"aergo/table"
)

// ErrForm is wrapped when a file's form has changed both locally and in the shared version.
//
// A file's form is shared through its row in TiesTable. It is stored only when the file is added or its form
// is changed, so edits of cells never conflict there. This file stages forms; create.go writes them.
var ErrForm = problem.New("files.form", "its layout was changed both here and in the shared version")

// Side says whose form a file is to have.
type Side string

// The sides. By default the side that has changed the form wins.
const (
	Mine   Side = "mine"   // others get the file's
	Theirs Side = "theirs" // the file gets the shared one
)

// formState is what is remembered of a file's form.
type formState struct {
	// Shared names the shared form that the copy descends from. It is empty if there is none: the file
	// existed before it was tracked, or before forms were shared.
	Shared string `json:"shared,omitempty"`
	// Replaced is the gist of the form that aergo has written another one over, until the file is saved with
	// that. A workbook has Earlier instead, the oldest first (book.go).
	Replaced string        `json:"replaced,omitempty"`
	Earlier  []earlierForm `json:"earlier,omitempty"`
	bookState

	// next is the state once the planned transaction is pending. Its Shared is empty if that stores the whole
	// form.
	next *formState
}

// outdated is the name of no shared form, so that the next write brings the one there is.
const outdated = "outdated"

// sharedForm returns a hash of a file's shared form, as of the last call of trackedFiles.
func (t *Tree) sharedForm(name string) string {
	layout, _ := table.Lookup(t.trackingRows[name], form.LayoutField)
	workbook, _ := table.Lookup(t.trackingRows[name], form.WorkbookField)
	template, _ := table.Lookup(t.trackingRows[name], form.TemplateField)
	sum := sha256.Sum256(slices.Concat(layout, workbook, template))
	return hex.EncodeToString(sum[:16])
}

// hasNewerForm reports whether others have given a file a form that it has not got yet.
func (t *Tree) hasNewerForm(name string, w *fileState) bool {
	if !hasTrackingRow(name) || !form.Has(formatOf(name)) {
		return false
	}
	if w.Form.Shared == "" {
		return t.sharedForm(name) != t.sharedForm("") // which is the name of none
	}
	return w.Form.Shared != t.sharedForm(name)
}

// compareForms finds whether somebody has changed the form of a file since a version of it.
func (e *edits) compareForms(name string, w *fileState, then importer.File) error {
	if !hasTrackingRow(name) {
		return nil
	}
	if e.book != nil {
		return e.compareBooks(w, then)
	}
	before := then.Names.Clone()
	// A column that comes back after a drop has kept its place in a template. In a CSV file its place has to
	// be shared like that of any new column, since other clones have removed it.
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
func (e *edits) hasEdits(w *fileState) bool {
	return e.fault != nil || e.hasNewForm || len(e.Changes)+len(e.Fresh)+len(e.Renamed)+len(w.Disputed) > 0
}

// planForm adds the transaction that shares the form of a file, if that is to be done.
func (t *Tree) planForm(ctx context.Context, p *plan, e *edits, req Request) error {
	isRetabled := !slices.Equal(p.written.Form.Tables, t.tablesOf(t.otherTables(p.Path)))
	switch {
	case !hasTrackingRow(p.Path) || !form.Has(formatOf(p.Path)):
		return nil
	case req.Form == Theirs, req.Form == "" && (e.hasOldForm && e.book == nil || (e.hasNewForm || e.hasOldForm) && req.Drops):
		p.formSide, p.FormDropped = Theirs, req.Drops
		if e.book != nil {
			p.written.Form.next = &formState{bookState: bookState{Outline: e.book.sinceCopy.now.Outline}}
		}
		if e.hasOldForm && !req.Drops {
			p.Notes = append(p.Notes, "it was saved over a newer layout, which will be restored; to share yours instead, run aergo add FILE --form mine")
		}
		return nil
	case req.Form == "" && !e.hasNewForm && !e.hasOldForm && !isRetabled:
		return nil
	}

	if err := t.readCopy(ctx, p.written, e); err != nil || !editions.Of(e.Table.Edition).LongValues {
		return err // whose rows hold no long values
	}
	planPut := t.planWholeForm
	if isWorkbook(p.Path) {
		planPut = t.planBook
	}
	put, next, err := planPut(ctx, p, e, req)
	if err != nil {
		return err
	}
	p.formSide, p.written.Form.next = Mine, &next
	if len(put.Fields)+len(put.Unset) > 0 {
		p.transactions, p.Form = append(p.transactions, []table.Spec{put}), true
		p.Transactions++
	}
	return nil
}

// planWholeForm returns the put that shares the form of a file, and the state of the form afterwards.
func (t *Tree) planWholeForm(_ context.Context, p *plan, e *edits, req Request) (put table.Spec, after formState, err error) {
	if req.Form != Mine && t.hasNewerForm(p.Path, p.written) {
		return put, after, fmt.Errorf("%s: %w", p.Path, ErrForm)
	}
	file := e.latestFile()
	put, err = importer.FormPut(p.Path, t.trackingRows[p.Path], file.File, columnsIn(file, e.Table.Schema))
	return put, after, err
}

// columnsIn returns a schema whose columns have the names that they have in the file.
func columnsIn(file importer.File, schema *table.Schema) *table.Schema {
	out, inFile := schema.Copy(), file.Names.Reversed()
	for i := range out.Columns {
		if name := inFile[out.Columns[i].Name]; name != "" {
			out.Columns[i].Rename(name)
		}
	}
	return out
}

// recordStagedForm records the decision of planForm, once its transaction is pending.
func (t *Tree) recordStagedForm(ctx context.Context, p *plan) (err error) {
	if p.edits != nil {
		p.written.Aliases = nil
	}
	switch {
	case isOtherTable(p.Path):
	case p.formSide == Theirs:
		p.written.Form.Shared = outdated
		if next := p.written.Form.next; next != nil { // the outline is always that of the copy
			p.written.Form.Outline, p.written.Form.Earlier = next.Outline, nil
		}
	case p.formSide == Mine:
		_, err = t.trackedFiles(ctx)
		p.written.Form = *cmp.Or(p.written.Form.next, &formState{})
		p.written.Form.Shared = cmp.Or(p.written.Form.Shared, t.sharedForm(p.Path))
		if isWorkbook(p.Path) {
			p.written.Past = nil // which have another outline
		}
	case p.edits != nil:
		p.written.Form.Replaced, p.written.Form.Earlier = "", nil
	}
	return err
}
