package worktree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/format"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/table"
	"aergo/worktree/book"
	"aergo/worktree/filename"
	"aergo/worktree/journal"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// sheetTable is one table of a workbook, with the file as it is now.
type sheetTable struct {
	name  string
	state *record.File
	edits *edits
}

// compareBooks finds how a workbook differs from an earlier version, apart from the values of its tables.
func (e *edits) compareBooks(then importer.File) error {
	err := e.book.Compare(then)
	e.hasNewForm, e.hasOldForm = e.book.Own.Size() > 0, e.book.IsOld
	return err
}

// newBook returns the edits of a workbook, before they are found.
func (cp *comparer) newBook(main sheetTable, others []sheetTable) *book.Edits {
	sheetOf := func(s sheetTable) book.Sheet { return book.Sheet{State: s.state, Edits: &s.edits.Edits} }
	return book.NewEdits(cp.contents, cp.tracking, lists.Map(append([]sheetTable{main}, others...), sheetOf))
}

// openBook reads a workbook's other tables into e, for compareBooks. It does nothing unless the file is a
// workbook whose form is stored in the repository.
func (cp *comparer) openBook(ctx context.Context, name string, e *edits) error {
	if !filename.HasTrackingRow(name) || !filename.IsWorkbook(name) || cp.record.IsPrivate(name) {
		return nil
	}
	others, err := cp.openOtherTables(ctx, name)
	for _, other := range others {
		if errors.Is(other.edits.readErr, format.ErrSheet) {
			return hint.With(format.NewError(format.ErrSheet, "the sheet for table %s is missing", other.state.Table),
				"restore the sheet, or stop tracking it: aergo add --untrack "+other.name)
		}
		if other.edits.readErr != nil {
			return fmt.Errorf("%s: %w", other.name, other.edits.readErr)
		}
	}
	e.book = cp.newBook(sheetTable{name, cp.record.Files[name], e}, others)
	return err
}

// openOtherTables reads the other tables of a workbook. It skips tables that no longer exist, whose sheets
// count as ordinary sheets.
func (cp *comparer) openOtherTables(ctx context.Context, path string) (all []sheetTable, err error) {
	for _, name := range cp.record.OtherTables(path) {
		w := cp.record.Files[name]
		schema, err := cp.api.Schema(ctx, w.Table, "")
		if errors.Is(err, repo.ErrNoTable) || err == nil && !importer.HasKey(schema) {
			continue
		}
		e, err := cp.editsWithCopy(ctx, name)
		if err != nil {
			return nil, err
		}
		all = append(all, sheetTable{name, w, e})
	}
	return all, nil
}

// uneditedCopy returns the edits that a file would have if it were equal to its copy.
func (cp *comparer) uneditedCopy(ctx context.Context, name string) (*edits, error) {
	e, w := &edits{}, cp.record.Files[name]
	if err := cp.readCopy(ctx, w, e); err != nil || !filename.IsWorkbook(name) {
		return e, err
	}
	var others []sheetTable
	for _, other := range cp.record.OtherTables(name) {
		sheet := sheetTable{other, cp.record.Files[other], &edits{}}
		if err := cp.readCopy(ctx, sheet.state, sheet.edits); err != nil {
			return nil, err
		}
		others = append(others, sheet)
	}
	e.book = cp.newBook(sheetTable{name, w, e}, others)
	return e, e.compareBooks(e.Copy)
}

// findCommittedForm compares a workbook with the forms of earlier commits, if the user has said that it is
// outdated. The record has only the forms that aergo has replaced since the last save. If the file is only
// suspected, such a form is a question.
func (cp *comparer) findCommittedForm(ctx context.Context, name string, e *edits) error {
	isStated, isBase := e.stated != statedBase{}, e.stated.revision != ""
	isAsked := func(other string) bool { return cp.cache[other] != nil && cp.cache[other].question != nil } // as openBook has found
	req := repo.LogRequest{Rev: "HEAD", Table: repo.TrackedFilesTable, Merged: true, Limit: 2 * maxEarlierForms}
	switch {
	case e.book == nil || e.book.SinceCopy.Size() == 0, !isStated && (e.question != nil || e.book.Own.CountCells() == 0):
		return nil
	case isBase, !isStated && e.origin().Commit != "":
		req = repo.LogRequest{Rev: cmp.Or(e.stated.revision, e.origin().Commit), Limit: 1}
	case !isStated && !slices.ContainsFunc(cp.record.OtherTables(name), isAsked) && !cp.record.Files[name].IsInQuestion:
		return nil
	}
	err := cp.api.SearchLog(ctx, req, func(b repo.Block) error {
		at, err := cp.api.Resolve(ctx, b.ID.String())
		if err != nil {
			return err
		}
		return withScratchTree(journal.At(cp.api, at), func(t *Tree) error {
			if data, err := (sharer{t}).writeShared(ctx, name); data == nil { // the commit may lack the file
				return err
			}
			then, err := t.comparer.uneditedCopy(ctx, name)
			if err == nil && e.book.Consider(then.book, isBase) {
				e.formCommit = b.ID.String()
			}
			return err
		})
	})
	if e.formCommit != "" && !isStated {
		e.question, e.agreed = askAbout(earlierForm), nil
	}
	e.hasNewForm, e.hasOldForm = e.book.Own.Size() > 0, e.book.IsOld
	return importer.IgnoreNoVersion(err)
}

// planBook does the work of planForm for a workbook. It prepares the operation that stores in the repository
// the user's changes to anything other than the tables' values.
func (fp *formPlanner) planBook(ctx context.Context, p *plan, e *edits, req Request) (put table.Spec, after record.Form, err error) {
	if e.book == nil {
		if err = fp.comparer.openBook(ctx, p.Path, e); err == nil {
			err = e.compareBooks(e.Copy)
		}
		if err != nil {
			return put, after, &ReadError{Path: p.Path, Table: p.Table, Err: err}
		}
	}
	if req.Form != tracking.Mine && e.hasOldForm {
		p.Notes = append(p.Notes, "it was saved over newer cells or sheets, which will be restored; "+
			"to change them, edit again and run aergo add FILE --form mine")
	}
	return e.book.Plan(ctx, p.Path, book.Request{
		IsMine: req.Form == tracking.Mine, Settle: req.SettleDetail, Tables: fp.record.TablesOf(fp.record.OtherTables(p.Path)),
		HasLostKey: p.outdatesMarks(e, fp.tracking.FormDigest(p.Path)), Renews: p.renewsForm,
	})
}

// checkFormIsCurrent fails with tracking.ErrForm unless a working workbook has received all the changes
// outside its tables' values that others have shared in the repository.
func (fp *formPlanner) checkFormIsCurrent(ctx context.Context, name string) error {
	if _, err := fp.tracking.Read(ctx); err != nil {
		return err
	}
	w := fp.record.Files[name]
	shared, err := fp.tracking.Details(ctx, name)
	if err == nil && (fp.tracking.HasNewerForm(name, w) || !maps.Equal(shared, w.Form.Details)) {
		err = hint.With(
			fmt.Errorf("%s: %w: it is missing other people's changes, and will be updated once you add its edits", name, tracking.ErrForm),
			"run aergo add FILE first, and then this command again")
	}
	return err
}

// FormChanges returns the user's changes to the form of a working file that is a workbook.
func (t *Tree) FormChanges(ctx context.Context, name string) ([]repo.FieldDifference, error) {
	if t.record.Files[name] == nil {
		return nil, fmt.Errorf("%s: %w", name, ErrUntracked)
	}
	e, err := t.comparer.editsNear(ctx, name, nil)
	if err != nil || e.book == nil {
		return nil, err
	}
	return e.book.List(), nil
}

// FormulaConflicts returns the unresolved conflicts, sorted by path.
func (t *Tree) FormulaConflicts() (all []book.FormulaConflict) {
	for _, name := range t.record.Names() {
		if m := t.record.Files[name].Merge; len(m.Formulas)+len(m.Parts) > 0 {
			files := slices.DeleteFunc(slices.Clone(m.Files), t.disk.IsMissing)
			all = append(all, book.FormulaConflict{Path: name, Formulas: m.Formulas, Parts: m.Parts, Files: files, People: m.People})
		}
	}
	return all
}

// Rivals returns the saved versions of a workbook from which the clone's file does not descend, and how that
// file relates to the others.
func (t *Tree) Rivals(ctx context.Context, name string) ([]filetext.Version, record.Saved, error) {
	w := t.record.Files[name]
	if w == nil || !filename.IsWorkbook(name) {
		return nil, record.Saved{}, nil
	}
	versions, err := t.tracking.Versions(ctx, name, w.Table, "")
	return slices.DeleteFunc(versions, w.Saved.Includes), w.Saved, err
}

// CompareSides returns what a workbook would lose if it were written from its present saved versions.
func (t *Tree) CompareSides(ctx context.Context, name string) (choice *filetext.Choice, _ error) {
	err := t.update(ctx, func() error {
		if _, err := t.tracking.Read(ctx); err != nil {
			return err
		}
		tableName := t.record.Files[name].Table
		versions, err := t.tracking.Versions(ctx, name, tableName, "")
		if err != nil {
			return err
		}
		choice, err = t.drafts.OpenBook(name, tableName, versions).ChooseSide(ctx)
		return err
	})
	return choice, err
}
