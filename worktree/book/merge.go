package book

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"aergo/format/docversion"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/atomicfile"
	"aergo/ops/filetext"
	"aergo/repo"
	"aergo/worktree/contents"
	"aergo/worktree/disk"
	"aergo/worktree/draft"
	"aergo/worktree/filename"
	"aergo/worktree/journal"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// A Merge is a working file that may have a saved version from each side of a merge. [filetext.Book] decides
// how these merge. A Merge gives the file the result, and keeps the copies of the sides beside it.
type Merge struct {
	api      *journal.Journal
	disk     *disk.Folder
	contents *contents.Store
	record   *record.Record
	tracking *tracking.Files

	file *draft.Saved
}

// NewMerge returns the merge of a file's versions.
func NewMerge(
	api *journal.Journal, folder *disk.Folder, store *contents.Store, r *record.Record, files *tracking.Files, file *draft.Saved,
) *Merge {
	return &Merge{api: api, disk: folder, contents: store, record: r, tracking: files, file: file}
}

// FormulaConflict lists the formulas and other parts of a workbook that do not agree with all sides of a
// merge.
type FormulaConflict struct {
	Path     string
	Formulas workbook.Changes // as the workbook has them
	Parts    []string         // in words
	Files    []string         // the workbook as each side saved it
	People   []string         // who has saved these
}

// Subject names what is in conflict.
func (c FormulaConflict) Subject() string {
	return filetext.NewConflict(c.Path, c.Formulas.Addresses(), c.Parts).Subject()
}

// String describes the conflict, and how to resolve it.
func (c FormulaConflict) String() string {
	text := "conflict in " + c.Subject()
	if len(c.People) > 0 {
		text += ", between " + strings.Join(c.People, " and ")
	}
	switch files := strings.Join(c.Files, " and "); {
	case files == "":
		return text + "; correct and commit the workbook"
	case len(c.Parts) > 0:
		return fmt.Sprintf("%s; compare with %s; then correct the workbook, delete these copies, and run aergo commit -a", text, files)
	default:
		return fmt.Sprintf("%s; compare with %s; then correct the workbook or delete these copies, and run aergo commit -a", text, files)
	}
}

const keepsBothSides = "both versions stay in the history: aergo log FILE lists them, and aergo show REV:FILE prints one"

// A Report is what the user must be told of a merged workbook.
type Report struct {
	Notes   []string
	LeftOut []string // those of them that say what it may lack of one side
}

// Check corrects the formulas of an unedited workbook that has several saved versions. If it cannot, it
// writes these versions beside the workbook.
func (m *Merge) Check(ctx context.Context, out *Report) error {
	w, versions := m.record.Files[m.file.Name], record.SavedOf(m.file.Versions, "", "").Digest
	if w == nil || !filename.IsWorkbook(m.file.Name) || w.Merge.Versions == versions && w.Merge.Copy == w.Copy {
		return nil
	}
	if w.Form.Shared == "" || w.Saved.IsDue {
		return nil
	}
	next, err := m.file.Book.CarriedConflicts(ctx)
	if err != nil {
		return err
	}
	var sides []filetext.Version
	if next.Merged != "" {
		sides, _ = m.tracking.Versions(ctx, m.file.Name, m.file.Table, next.Merged) // a shallow clone lacks them
		sides = slices.DeleteFunc(sides, filetext.Version.IsEmpty)
	}
	if m.file.Book.IsMerged() {
		old, err := m.record.UneditedCopy(m.file.Name)
		if old == nil {
			return err
		}
		choice, err := m.file.Book.ChooseSide(ctx)
		if err != nil {
			return err
		}
		if w.Merge.Versions != versions && len(choice.Notes) > 0 {
			out.Notes, out.LeftOut = slices.Concat(choice.Notes, []string{keepsBothSides}), choice.Notes
		}
		conflicts, err := m.mergeFormulas(ctx, w, old)
		switch {
		case errors.Is(err, filetext.ErrNoBase) && w.Merge.Versions != versions:
			out.Notes = append(out.Notes, "check its formulas: "+filetext.ErrNoBase.Error())
		case errors.Is(err, filetext.ErrNoBase): // the user has been told
		case err != nil:
			return err
		}
		if len(conflicts)+len(choice.Conflicts) > 0 {
			next.Parts = append(next.Parts, choice.Conflicts...)
			status, err := m.api.Status(ctx)
			if err != nil {
				return err
			}
			next.Conflicts, next.Merged, sides = append(next.Conflicts, conflicts...), status.Head.String(), m.file.Versions
		}
	}

	before := w.Merge
	if err := m.recordConflicts(ctx, w, next, sides); err != nil {
		return err
	}
	now := FormulaConflict{m.file.Name, w.Merge.Formulas, w.Merge.Parts, w.Merge.Files, w.Merge.People}
	if now.Subject() != "" && now.Subject() != (FormulaConflict{Formulas: before.Formulas, Parts: before.Parts}).Subject() {
		out.Notes = append(out.Notes, now.String())
	}
	return nil
}

// mergeFormulas writes the workbook old with the formulas of its sides, and returns those in conflict.
func (m *Merge) mergeFormulas(ctx context.Context, w *record.File, old []byte) ([]workbook.Address, error) {
	corrected, conflicts, err := m.file.Book.MergeFormulas(ctx, old, func() (*filetext.Draft, error) { return m.readCopy(ctx, w) })
	if err != nil {
		return nil, err
	}
	if corrected == nil {
		return conflicts, nil
	}
	d, err := m.file.AdoptPatched(ctx, m.file.Name, corrected)
	if err != nil {
		return nil, err
	}
	m.file.Describe(d, w.Saved.From)
	return conflicts, m.file.Put(d, docversion.Read(old), docversion.Read(d.Data()))
}

// readCopy returns the workbook as the clone has written it.
func (m *Merge) readCopy(ctx context.Context, w *record.File) (*filetext.Draft, error) {
	d := &filetext.Draft{Outline: w.Form.Outline}
	for _, name := range m.record.WithOtherTables(m.file.Name) {
		state := m.record.Files[name]
		shown, err := m.api.Open(ctx, state.Table)
		if err != nil {
			return nil, err
		}
		copied, err := m.record.ReadCopy(ctx, state, shown)
		if err != nil {
			return nil, err
		}
		d.Parts = append(d.Parts, &filetext.Part{View: new(state.View), Shown: shown, File: copied})
	}
	return d, nil
}

// recordConflicts replaces w.Merge by the conflicts that view lists. It writes each side's version as a
// conflicted copy, which status lists and add refuses, and removes the unchanged copies of earlier conflicts.
func (m *Merge) recordConflicts(ctx context.Context, w *record.File, view filetext.View, sides []filetext.Version) error {
	next := record.Merge{Versions: record.SavedOf(m.file.Versions, "", "").Digest, Copy: w.Copy, Commit: view.Merged, Parts: view.Parts}
	if len(view.Conflicts) > 0 {
		data, err := m.contents.Load(w.Copy)
		if err != nil {
			return err
		}
		kind, _ := formats.Workbook(filename.Format(m.file.Name)) // Check has checked that it is a workbook
		if next.Formulas, err = kind.Inputs(data, view.Conflicts); err != nil {
			return err
		}
	}
	for _, v := range sides {
		data, err := v.Read(ctx)
		if err != nil {
			return err
		}
		name := m.sideName(data)
		next.Files = append(next.Files, name)
		if !m.disk.IsMissing(name) || slices.Contains(w.Merge.Files, name) {
			continue
		}
		if err := m.disk.Write(name, data); err != nil {
			return err
		}
	}

	next.People = m.findAuthors(ctx, sides, view.Merged)

	for _, name := range w.Merge.Files {
		if data, err := m.disk.Read(name); err == nil && name == m.sideName(data) && !slices.Contains(next.Files, name) {
			_ = atomicfile.Remove(m.disk.Root, name) // status lists a copy that stays
		}
	}
	w.Merge = next
	return nil
}

// findAuthors returns the names of those who have saved the versions, or nil if this clone cannot tell.
func (m *Merge) findAuthors(ctx context.Context, versions []filetext.Version, rev string) []string {
	if len(versions) == 0 {
		return nil
	}
	names := make([]string, len(versions))
	err := m.api.BlameTable(ctx, versions[0].Table, rev, func(row repo.RowBlame) error {
		if i := slices.IndexFunc(versions, func(v filetext.Version) bool { return slices.Equal(v.Key, row.Key) }); i >= 0 {
			names[i] = row.Author.Name
		}
		return nil
	})
	if err != nil { // a shallow clone lacks their commits
		return nil
	}
	if slices.Contains(names, "") {
		return nil
	}
	return names
}

func (m *Merge) sideName(data []byte) string {
	suffix := path.Ext(m.file.Name)
	return fmt.Sprintf("%s (conflict %.6s)%s", strings.TrimSuffix(m.file.Name, suffix), contents.Name(data), suffix)
}
