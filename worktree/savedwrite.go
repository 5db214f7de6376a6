package worktree

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/format/docversion"
	"aergo/format/formats"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/worktree/book"
	"aergo/worktree/draft"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// savedWrite is the part of updating a file that concerns its saved versions. The file first gets its tables'
// changes like any other, which records them for an editor that has it open (steps.go). If it has no edits,
// it is then replaced by the bytes that follow from the repository alone, and that a new clone gets too.
type savedWrite struct {
	*clone
	file  *draft.Saved
	merge *book.Merge

	headMoved  bool         // as in Cause
	wasCurrent bool         // before this write, the copy followed from the same versions
	columns    change.Names // and had these columns
	isRestyled bool         // the layout of a text file has changed since the copy got it
	isErasing  bool         // dropErasedCopies may change a workbook that finish then restores
}

const overridesAliases = "the merge may have written out old values of aliases; compare the file with both sides"

func (wr *writer) newSavedWrite(name, tableName string, versions []filetext.Version, layouts *importer.Layouts) *savedWrite {
	file := &draft.Saved{Builder: wr.drafts, Name: name, Table: tableName, Versions: versions, Layouts: layouts}
	file.KeepsCalls = wr.cause.keepsCalls
	if filename.IsWorkbook(name) {
		file.Book = wr.drafts.OpenBook(name, tableName, versions)
	}
	merge := book.NewMerge(wr.api, wr.disk, wr.contents, wr.record, wr.tracking, file)
	return &savedWrite{clone: wr.clone, file: file, merge: merge, headMoved: wr.cause.HeadMoved}
}

// beginSavedWrite reads a file's versions, and records what has become of those that the file had.
func (wr *writer) beginSavedWrite(ctx context.Context, name, tableName string, layouts *importer.Layouts) (*savedWrite, error) {
	versions, err := wr.tracking.Versions(ctx, name, tableName, "")
	s, w := wr.newSavedWrite(name, tableName, versions, layouts), wr.record.Files[name]
	if err != nil || w == nil {
		return s, err
	}
	now := record.SavedOf(versions, "", "")
	s.isErasing = w.MayHoldErased
	s.isRestyled = formats.HasStyle(filename.Format(name)) && w.Layout.Shared != layouts.Of(tableName, wr.tracking.FirstName(name, w)).Digest()
	s.wasCurrent, s.columns = w.Saved.Digest == now.Digest && w.Saved.Copy == w.Copy && !s.isRestyled, w.Columns
	s.file.IsUnmerged, w.KeepsMembers = s.wasCurrent && !w.Saved.IsMerged && !wr.cause.HeadMoved, s.file.HasContent()
	switch {
	case w.Saved.Digest == now.Digest && w.Saved.Clock == now.Clock:
	case s.file.HasContent():
		w.Saved.IsDue = false
	default:
		if len(versions) > 0 && now.Clock >= w.Saved.Clock { // an erasure has emptied them, and the file keeps its bytes
			now.From = w.Saved.From
		}
		w.Saved, w.Layout.Copy = now, ""
	}
	return s, nil
}

// keepsSpelling reports whether the file's text is an author's, and not one that the shared style gives.
func (s *savedWrite) keepsSpelling() bool {
	w := s.record.Files[s.file.Name]
	return s.file.HasContent() || w != nil && (w.Saved.IsDue || w.Saved.From != "")
}

// create writes a missing file from its versions, and reports whether it has.
func (s *savedWrite) create(ctx context.Context, out *WriteResult) (bool, error) {
	if s.record.Files[s.file.Name] != nil || !s.file.HasContent() || !s.disk.IsMissing(s.file.Name) {
		return false, nil
	}
	d, from, err := s.file.Build(ctx)
	if d == nil || err != nil {
		return false, ctx.Err() // finish reports why
	}
	if err := s.disk.Write(s.file.Name, d.Data()); err != nil {
		return false, err
	}
	out.Created, out.Rows, out.Notes = true, uint64(d.Tables[0].File.Rows.Len()), d.DescribeOthers()
	s.file.Describe(d, from)
	return true, s.file.Record(d)
}

// finish replaces an unedited file by the result of build. out is the result of the write so far.
func (s *savedWrite) finish(ctx context.Context, out *WriteResult) error {
	w := s.record.Files[s.file.Name]
	if w == nil || w.Saved.IsDue || !s.file.HasContent() || out.Left == nil && s.wasCurrent && w.Saved.Copy == w.Copy {
		return nil
	}
	if out.Left == nil && s.keepsPatches(w, out.changes) {
		w.Saved.Copy = w.Copy
		return nil
	}
	if out.Left == nil && s.keepsCopy(ctx, w) {
		w.Saved = record.SavedOf(s.file.Versions, w.Copy, w.Saved.From)
		return nil
	}
	old, err := s.record.UneditedCopy(s.file.Name)
	if err != nil {
		return err
	}
	if old == nil {
		return s.respellEdited(ctx, out)
	}

	d, from, err := s.file.Build(ctx)
	if err != nil && out.Left == nil {
		out.Notes = append(out.Notes, fmt.Sprintf("written from its table, since the saved file does not fit: %v", err))
	}
	if d == nil || err != nil {
		w.Saved = record.SavedOf(s.file.Versions, w.Copy, w.Saved.From)
		return ctx.Err()
	}
	if d.OverridesAliases && !s.wasCurrent {
		out.Notes, out.IsUrgent = append(out.Notes, overridesAliases), true
	}
	if err := d.StampIfCounting(); err != nil {
		return err
	}
	s.file.Describe(d, from)
	if bytes.Equal(old, d.Data()) {
		return s.file.Record(d)
	}
	if err := s.file.Put(d, docversion.Read(old), docversion.Read(d.Data())); err != nil {
		return err
	}
	out.Left = nil
	out.Rearranged = out.Rearranged || out.Rows == 0 && !s.isErasing // with changed rows, only a workbook's stamp may differ
	return nil
}

// respellEdited gives the rows that were just patched into an edited document their authors' bytes.
// Otherwise the user's next commit would share aergo's spelling, such as "no" for no.
func (s *savedWrite) respellEdited(ctx context.Context, out *WriteResult) error {
	w := s.record.Files[s.file.Name]
	hasOtherNotes := slices.ContainsFunc(out.Notes, func(note string) bool { return note != waitsForEdits && note != keepsOwnForm })
	isClean := out.Left == nil && out.Dropped == nil && len(w.Disputed) == 0 && !hasOtherNotes
	if !isClean || out.Rows == 0 || s.wasCurrent || !formats.MayBeDocument(filename.Format(s.file.Name)) {
		return nil
	}
	copied, err := s.contents.Load(w.Copy)
	if err != nil {
		return err
	}
	file, err := s.disk.Read(s.file.Name)
	if err != nil {
		return err
	}
	d, from, err := s.file.Build(ctx)
	if d == nil || err != nil { // the patched file is right in all but spelling
		return ctx.Err()
	}
	data := d.WithEdits(copied, file)
	if data == nil {
		return nil
	}
	s.file.Describe(d, from)
	next := d.Tables[0].State
	if err := s.record.WriteWithCopy(s.file.Name, next, d.Data(), data); err != nil {
		return err
	}
	*w, out.Notes = *next, nil
	return nil
}

// keepsPatches reports whether a large file stays as its latest changes have left it, so that the cost
// follows the change. If so, it has recorded them.
func (s *savedWrite) keepsPatches(w *record.File, changes change.List) bool {
	if w.Saved.IsMerged && s.headMoved { // a further merge may give another text
		return false
	}
	return s.wasCurrent && w.Saved.Copy != "" && len(s.file.Versions) == 1 && maps.Equal(s.columns, w.Columns) &&
		s.contents.IsLarge(filename.Format(s.file.Name), int(w.Bytes)) &&
		(filename.IsWorkbook(s.file.Name) || s.record.AddReplaced(&w.Saved, changes))
}

// keepsCopy reports whether the copy is its version already, or must not be replaced by one.
func (s *savedWrite) keepsCopy(ctx context.Context, w *record.File) bool {
	isOwn := slices.ContainsFunc(s.file.Versions, func(v filetext.Version) bool { return v.ID() == w.Saved.From })
	switch {
	case filename.IsWorkbook(s.file.Name) && w.Form.Shared == "": // it may have what no other file has
		return true
	case filename.IsWorkbook(s.file.Name) && isOwn && len(s.file.Versions) > 1:
		preferred, _ := s.file.Book.Preferred(ctx) // if it is canceled, it has chosen none
		return preferred == nil || preferred.ID() == w.Saved.From
	case len(s.file.Versions) > 1, s.isRestyled && s.file.LacksLayout(ctx, s.file.Versions[0]):
		return false
	}
	view, err := s.file.Versions[0].ReadView(ctx)
	if err != nil || view.Sum != w.Copy {
		return false
	}
	w.Saved.From = s.file.Versions[0].ID()
	return true
}

// reportMerge checks a merged workbook, and adds its notes to out.
func (s *savedWrite) reportMerge(ctx context.Context, out *WriteResult) error {
	var report book.Report
	err := s.merge.Check(ctx, &report)
	out.Notes, out.LeftOut, out.IsUrgent = append(out.Notes, report.Notes...), report.LeftOut, out.IsUrgent || len(report.Notes) > 0
	return err
}
