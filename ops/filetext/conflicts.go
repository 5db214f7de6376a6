package filetext

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/format/workbook"
	"aergo/ops/exchange"
	"aergo/ops/importer"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
)

// FindConflicts returns the workbooks whose formulas or formatting are in conflict at the commit rev. Unless
// since is empty, it leaves out the conflicts that this commit has too.
//
// A workbook that cannot be built has none, and neither has one whose history a partial clone lacks. Writing
// the file reports these.
func FindConflicts(ctx context.Context, r importer.Reader, rev, since string) (all []exchange.WorkbookConflict, _ error) {
	if rev == since && rev != "" {
		return nil, nil
	}
	reader := &watchedReader{Reader: r}
	files, _ := ListFiles(ctx, reader, rev) // reader keeps this error, and the following ones
	for _, f := range files {
		if !f.isWorkbook() {
			continue
		}
		now, before := openBook(ctx, reader, f, rev), &Book{}
		if since != "" && len(now.Versions) > 0 {
			if then, err := f.At(ctx, reader, since); err == nil {
				before = openBook(ctx, reader, then, since)
			}
		}
		if slices.EqualFunc(now.Versions, before.Versions, Version.Is) {
			continue
		}
		if c := now.findConflict(ctx); c.Subject() != "" && c.Subject() != before.findConflict(ctx).Subject() {
			all = append(all, c)
		}
	}
	return all, cmp.Or(ctx.Err(), reader.failure)
}

func openBook(ctx context.Context, r *watchedReader, f File, rev string) *Book {
	versions, _ := ReadVersions(ctx, r, f.Name, rev) // r keeps the error
	return &Book{Tables: pinned{r, rev}, File: f, Versions: versions}
}

// findConflict returns what is in conflict in the workbook, as far as it can be read.
func (b *Book) findConflict(ctx context.Context) exchange.WorkbookConflict {
	view, _ := b.CarriedConflicts(ctx)
	if b.IsMerged() {
		_, formulas, _ := b.MergeFormulas(ctx, nil, func() (*Draft, error) { return b.Build(ctx) })
		choice, _ := b.ChooseSide(ctx)
		view.Conflicts, view.Parts = append(view.Conflicts, formulas...), append(view.Parts, choice.Conflicts...)
	}
	return NewConflict(b.File.Path, view.Conflicts, view.Parts)
}

// CarriedConflicts returns the view of the newest version whose author has left conflicts open, if any.
func (b *Book) CarriedConflicts(ctx context.Context) (View, error) {
	for _, v := range b.Versions {
		if v.IsEmpty() {
			continue
		}
		view, err := v.ReadView(ctx)
		if err != nil {
			return View{}, err
		}
		if len(view.Conflicts)+len(view.Parts) > 0 {
			return view, nil
		}
	}
	return View{}, nil
}

// NewConflict describes the conflicts of a workbook.
func NewConflict(path string, formulas []workbook.Address, parts []string) exchange.WorkbookConflict {
	c, distinct := exchange.WorkbookConflict{Path: path, Parts: parts}, workbook.Changes{}
	for _, a := range formulas {
		distinct[a] = ""
	}
	for _, a := range distinct.Addresses() {
		c.Formulas = append(c.Formulas, a.String())
	}
	return c
}

// ListCells returns each part and formula of a conflict as a field of its file's row.
func ListCells(c exchange.WorkbookConflict) (all []exchange.OpenCell) {
	for _, field := range slices.Concat(c.Parts, c.Formulas) {
		all = append(all, exchange.OpenCell{
			Table: query.TrackedFilesTable, Key: []key.Component{key.Text(c.Path)}, Field: field, Summary: "conflict in " + c.Subject(),
		})
	}
	return all
}

// watchedReader keeps the first failure to read the repository. That tells a failing disk, which must fail a
// merge, from a workbook that does not fit its tables, which must not.
type watchedReader struct {
	importer.Reader
	failure error
}

func (w *watchedReader) watch(err error) error {
	absences := []error{query.ErrNoTable, plumbing.ErrOtherTable, store.ErrNotFound, branch.ErrErased, ErrNoText}
	if !plumbing.IsLacking(err) && !slices.ContainsFunc(absences, func(absence error) bool { return errors.Is(err, absence) }) {
		w.failure = cmp.Or(w.failure, err)
	}
	return err
}

func (w *watchedReader) Rows(ctx context.Context, tableID, at string, fn func(query.Row) error) error {
	var own error // of fn, which watches its own reads
	err := w.Reader.Rows(ctx, tableID, at, func(row query.Row) error {
		own = fn(row)
		return own
	})
	if own != nil {
		return err
	}
	return w.watch(err)
}

func (w *watchedReader) Schema(ctx context.Context, tableID, at string) (*table.Schema, error) {
	schema, err := w.Reader.Schema(ctx, tableID, at)
	return schema, w.watch(err)
}

func (w *watchedReader) ReadValue(ctx context.Context, enc []byte) ([]byte, error) {
	whole, err := w.Reader.ReadValue(ctx, enc)
	return whole, w.watch(err)
}
