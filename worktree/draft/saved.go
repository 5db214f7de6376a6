package draft

import (
	"bytes"
	"context"
	"slices"

	"aergo/format"
	"aergo/format/formats"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/worktree/contents"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// Saved builds one file from its saved versions.
type Saved struct {
	*Builder
	Name, Table string
	Versions    []filetext.Version // the newest first
	Layouts     *importer.Layouts
	Book        *filetext.Book // nil for a text file

	IsUnmerged bool // no merge has changed the file since it was saved
	KeepsCalls bool // a CSV file gets no guards
	HasCalls   bool // it would have got some
}

// HasContent reports whether some version has not been erased.
func (s *Saved) HasContent() bool {
	return slices.ContainsFunc(s.Versions, func(v filetext.Version) bool { return !v.IsEmpty() })
}

// Describe records in the states of d that it has the shared layout, and was made from the version from.
func (s *Saved) Describe(d *Draft, from string) {
	id := contents.Name(d.Data())
	for _, part := range d.Tables {
		part.State.Copy, part.State.Marked = id, ""
		s.tracking.RecordLayout(part.Name, part.State, s.layoutOf(part))
	}
	now := record.SavedOf(s.Versions, id, from)
	if !filename.IsWorkbook(s.Name) && s.contents.IsLarge(filename.Format(s.Name), len(d.Data())) && !s.record.AddReplaced(&now, d.Patched) {
		now.Copy, now.Replaced = "", "" // the next write tries again
	}
	now.IsMerged = d.isMerged
	d.Tables[0].State.Saved = now
	s.contents.PutIndex(id, d.Tables[0].File)
}

func (s *Saved) layoutOf(part Table) *importer.Layout {
	return s.Layouts.Of(part.State.Table, s.tracking.FirstName(part.Name, part.State))
}

// Build returns the file that follows from the versions, and the id of the one that it stands for.
func (s *Saved) Build(ctx context.Context) (d *Draft, from string, err error) {
	if s.Book != nil {
		return s.buildBook(ctx)
	}
	if len(s.Versions) == 1 {
		d, from, err = s.buildPatched(ctx)
		if err != nil || s.IsUnmerged || d != nil && len(d.Patched) == 0 && !s.LacksLayout(ctx, s.Versions[0]) {
			return d, from, err
		}
	}
	if merged, failure := s.buildMerged(ctx); failure == nil { // patching needs no history, and gives the same values
		return merged, s.Versions[0].ID(), s.guardCalls(merged)
	}
	if len(s.Versions) == 1 {
		return d, from, nil
	}
	return s.buildRespelled(ctx)
}

// buildBook is Build for a workbook.
func (s *Saved) buildBook(ctx context.Context) (*Draft, string, error) {
	patched, from, err := s.Book.FromVersions(ctx)
	if err != nil {
		return nil, "", err
	}
	if patched == nil {
		return nil, "", nil
	}
	details, err := s.tracking.Details(ctx, s.Name)
	if err != nil {
		return nil, "", err
	}
	d, err := s.AdoptPatched(ctx, s.Name, patched)
	if err != nil {
		return nil, "", err
	}
	d.Share(s.tracking.FormDigest(s.Name), details)
	return d, from, nil
}

// buildPatched returns the newest version that has the shared form, patched to match the repository, and
// that version's id. The draft is nil if there is none, because both sides of a merge have changed the form.
func (s *Saved) buildPatched(ctx context.Context) (d *Draft, from string, err error) {
	for _, v := range s.Versions {
		if v.IsEmpty() || d != nil && !formats.HasStyle(filename.Format(s.Name)) {
			continue
		}
		next, err := s.patch(ctx, v)
		switch {
		case d == nil && err != nil:
			return nil, "", err
		case d == nil:
			d, from = next, v.ID()
		case next != nil && err == nil:
			main := d.Tables[0]
			ours, theirs := importer.Patched{File: main.File, Changes: d.Patched}, importer.Patched{File: next.Tables[0].File, Changes: next.Patched}
			main.File = importer.JoinSpellings(ours, theirs, main.Shown.Schema)
		}
	}
	if d == nil {
		return nil, "", nil
	}
	return d, from, s.guardCalls(d)
}

// patch returns a version with the rows, the order and the frame that the repository has now, or nil if it
// has another form.
func (s *Saved) patch(ctx context.Context, v filetext.Version) (*Draft, error) {
	view, err := v.ReadView(ctx)
	if err != nil {
		return nil, err
	}
	shared := s.tracking.FormDigest(s.Name)
	isNewForm := view.Form != shared
	canAmend := formats.IsSeparated(filename.Format(s.Name)) || filetext.WithoutAmendments(view.Form) == filetext.WithoutAmendments(shared)
	if isNewForm && !canAmend || len(view.Tables) == 0 || view.Tables[0].Table != s.Table {
		return nil, nil
	}
	data, err := v.Read(ctx)
	if err != nil {
		return nil, err
	}
	d, err := s.PatchRows(ctx, s.Name, view, data)
	if err != nil || len(d.Tables) < len(view.Tables) {
		return nil, err
	}

	d.Share(shared, nil)
	keepsOrder := bytes.Equal(d.Data(), data) && view.Tables[0].Layout == s.layoutOf(d.Tables[0]).Digest()
	return d, s.arrangeDraft(ctx, d, isNewForm, keepsOrder)
}

// arrangeDraft gives the draft of a text file the shared frame, and the shared order unless it keeps its own.
// With isNewForm it also gets the shared columns and comments.
func (s *Saved) arrangeDraft(ctx context.Context, d *Draft, isNewForm, keepsOrder bool) error {
	main := d.Tables[0]
	req := importer.ArrangeRequest{IsNewForm: isNewForm, KeepsSpelling: true, KeepsOrder: keepsOrder}
	data, _, err := s.Arrange(ctx, main, s.layoutOf(main), req, false) // the user never had that version
	if err != nil {
		return err
	}
	if err := d.Replace(data); err != nil {
		return err
	}

	if isNewForm {
		main.File, err = filetext.WithComments(ctx, s.api, s.tracking.Rows[s.Name], main.File)
	}
	return err
}

// guardCalls keeps a colleague's CSV file from calling a function or a program in a spreadsheet.
func (s *Saved) guardCalls(d *Draft) (err error) {
	if !formats.IsSeparated(filename.Format(s.Name)) {
		return nil
	}
	var own []byte
	if w := s.record.Files[s.Name]; w != nil {
		if own, err = s.contents.Load(w.Copy); err != nil {
			return err
		}
	}
	data, err := format.GuardCalls(d.Data(), d.Tables[0].File.Rows, own)
	if err != nil || s.KeepsCalls {
		s.HasCalls = !bytes.Equal(data, d.Data())
		return err
	}
	return d.Replace(data)
}
