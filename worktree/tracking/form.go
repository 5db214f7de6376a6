package tracking

import (
	"cmp"
	"context"
	"slices"

	"aergo/format/form"
	"aergo/format/frame"
	"aergo/format/workbook"
	"aergo/internal/problem"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/worktree/contents"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// Form returns the layout of a file ([form.Form]) that is stored in the repository and shared by all
// clones.
func (t *Files) Form(ctx context.Context, name string) (form.Form, error) {
	return filetext.ReadForm(ctx, t.api, t.Rows[name])
}

// FormDigest returns a hash of a file's shared form, as of the last call of Read.
func (t *Files) FormDigest(name string) string {
	return filetext.DigestForm(t.Rows[name])
}

// HasNewerForm reports whether other clones have shared a form that the file does not have yet.
func (t *Files) HasNewerForm(name string, w *record.File) bool {
	if !filename.HasTrackingRow(name) || !form.Has(filename.Format(name)) {
		return false
	}
	if w.Form.Shared == "" {
		return t.FormDigest(name) != t.FormDigest("") // FormDigest("") is the hash for no form
	}
	return w.Form.Shared != t.FormDigest(name)
}

// IsCopyShared reports whether the copy of a workbook has nothing that was never shared.
func (t *Files) IsCopyShared(name string, w *record.File) bool {
	return w.Form.Shared != "" && w.Form.Shared != record.OutdatedForm && t.FormDigest(name) != t.FormDigest("")
}

// Details returns the workbook changes ([form.Details]) stored in the file's row of the tracked files
// table, as of the last call of Read.
func (t *Files) Details(ctx context.Context, name string) (form.Details, error) {
	return form.DetailsIn(t.Rows[name], func(enc []byte) ([]byte, error) { return t.api.ReadValue(ctx, enc) })
}

// HasPendingTemplate reports whether a file's template is uncommitted. It is then stored again, so that a
// replaced comment is not published.
func (t *Files) HasPendingTemplate(ctx context.Context, name string) (is bool) {
	err := t.api.Diff(ctx, "", "", repo.TrackedFilesTable, func(d repo.Difference) error {
		isTemplate := func(f repo.FieldDifference) bool { return f.Name == form.TemplateField }
		is = is || len(d.Key) == 1 && d.Key[0].String() == name && slices.ContainsFunc(d.Fields, isTemplate)
		return nil
	})
	return is || err != nil
}

// HasMovedParts reports whether the form of a workbook, as stored in the repository, lists further tables or
// records a change to the arrangement of its sheets, rows or columns (see [workbook.Outline]).
func (t *Files) HasMovedParts(ctx context.Context, name string) bool {
	f, err := t.Form(ctx, name)
	if err != nil || f.Workbook == nil {
		return false
	}
	m, err := f.Manifest(filename.Format(name))
	return err != nil || len(m.Tables) > 0 || !m.Outline.IsPlain() || slices.ContainsFunc(f.Details.Addresses(), workbook.Address.IsOutline)
}

// Frame returns the text around a file's rows (see package frame) as the repository stores it for all
// clones, as of the last call of Read.
func (t *Files) Frame(ctx context.Context, name string) (frame.Frame, error) {
	return filetext.ReadFrame(ctx, t.api, t.Rows[name], filename.Format(name))
}

// FrameDigest returns a text that changes whenever the named file's shared frame changes. The frame is the
// content around the rows, as stored for all clones. The text is empty if no frame is stored.
func (t *Files) FrameDigest(name string) string {
	all := filetext.JoinFields(t.Rows[name], frame.IsField)
	if all == nil {
		return ""
	}
	return contents.Name(all)
}

// FirstName returns the path under which a file was first tracked, which names its layout.
func (t *Files) FirstName(name string, w *record.File) string {
	if filename.IsOtherTable(name) {
		name, w = filename.Path(name), cmp.Or(t.record.Files[filename.Path(name)], w)
	}
	return importer.LayoutPath(cmp.Or(w.RenamedFrom, name), t.Rows[name])
}

// Layout reads the row order and spelling that the repository stores for a file, which all clones share.
func (t *Files) Layout(ctx context.Context, name string, w *record.File) (*importer.Layout, error) {
	return importer.ReadLayout(ctx, t.api, w.Table, t.FirstName(name, w))
}

// RecordLayout records that aergo's stored copy of a file matches the repository in its layout and in the
// text around its rows (the frame).
func (t *Files) RecordLayout(name string, w *record.File, l *importer.Layout) {
	w.Layout.Shared, w.Layout.SharedFrame, w.Layout.Copy = l.Digest(), t.FrameDigest(name), w.Copy
	w.Layout.SharedSpelling = l.SpellingDigest()
}

// RowOrder returns the shared order of the rows of w, a table of the named workbook.
func (t *Files) RowOrder(ctx context.Context, name string, w *record.File) workbook.Order {
	if t.record.SharesOnlyRows(name) {
		return nil
	}
	return filetext.Name{First: t.FirstName(name, w)}.RowOrder(ctx, t.api, w.Table, w.Layout.Adoption.Order || w.Copy == "")
}

// ErrForm is wrapped when a file's form (everything except its table's values, such as titles and styles) has
// changed both locally and in the shared version.
//
// A file's form is shared through its row in repo.TrackedFilesTable. The form is stored only when the file is
// added or its form is changed, so edits of cells never conflict in that row.
var ErrForm = problem.New("files.form", "its formatting was changed both here and in the shared version")

// Side selects whose form a file gets: the local or the shared one.
type Side string

// The choices of which form wins: the working file's or the repository's. By default the form that has been
// changed wins.
const (
	Mine   Side = "mine"   // the file's form becomes the shared form
	Theirs Side = "theirs" // the file gets the shared form
)
