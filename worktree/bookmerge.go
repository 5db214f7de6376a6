package worktree

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/docversion"
	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/saved"
	"aergo/table/value"
)

// mergeState records the check of a merged workbook against the saved version of each side (see
// [workbook.Merge]). Every clone checks for itself, until somebody adds the workbook again.
type mergeState struct {
	Versions string   `json:"versions,omitempty"` // as savedState.Digest
	Copy     string   `json:"copy,omitempty"`     // the copy that has been checked
	Cells    []string `json:"cells,omitempty"`    // the formulas in conflict
	Files    []string `json:"files,omitempty"`    // the sides' versions, which were written because of them
}

// FormulaConflict lists the formulas of a workbook that do not agree with all sides of a merge.
type FormulaConflict struct {
	Path  string
	Cells []string
	Files []string // the workbook as each side saved it
}

// String describes the conflict, and how to resolve it.
func (c FormulaConflict) String() string {
	const maxCells = 10
	cells := strings.Join(c.Cells[:min(len(c.Cells), maxCells)], ", ")
	if len(c.Cells) > maxCells {
		cells += fmt.Sprintf(" and %d more", len(c.Cells)-maxCells)
	}
	return fmt.Sprintf("conflict in the formulas of %s; compare with %s, correct and commit the workbook, and delete these copies",
		cells, strings.Join(c.Files, " and "))
}

// FormulaConflicts returns the conflicts whose copies the user has not deleted yet, sorted by path.
func (t *Tree) FormulaConflicts() (all []FormulaConflict) {
	for _, name := range sortedPaths(t.record.Files) {
		m := t.record.Files[name].Merge
		if files := slices.DeleteFunc(slices.Clone(m.Files), t.isMissing); len(files) > 0 {
			all = append(all, FormulaConflict{name, m.Cells, files})
		}
	}
	return all
}

// checkMerge corrects the formulas of an unedited workbook that has several saved versions. If it cannot, it
// writes these versions beside the workbook.
func (s *savedWrite) checkMerge(ctx context.Context, out *WriteResult) error {
	w, versions := s.record.Files[s.name], stateOf(s.versions, "", "").Digest
	if w == nil || !isWorkbook(s.name) || w.Merge.Versions == versions && w.Merge.Copy == w.Copy {
		return nil
	}
	if w.Merge.Versions != versions {
		w.Merge = mergeState{}
	}
	if len(s.versions) < 2 || w.Form.Shared == "" || w.Saved.IsDue || slices.ContainsFunc(s.versions, savedVersion.isEmpty) {
		return nil
	}
	old, err := s.uneditedFile()
	if old == nil {
		return err
	}

	conflicts, err := s.mergeFormulas(ctx, w, old)
	switch {
	case errors.Is(err, errNoBase) && w.Merge.Versions == "":
		out.Notes = append(out.Notes, "check its formulas: "+errNoBase.Error())
	case errors.Is(err, errNoBase):
	case err != nil:
		return err
	case len(conflicts) > 0 && w.Merge.Cells == nil:
		if err := s.keepSides(ctx, w, conflicts); err != nil {
			return err
		}
		out.Notes = append(out.Notes, FormulaConflict{s.name, w.Merge.Cells, w.Merge.Files}.String())
	}
	w.Merge.Versions, w.Merge.Copy = versions, w.Copy
	return nil
}

// mergeFormulas writes the workbook old with the formulas of its sides, and returns those in conflict.
func (s *savedWrite) mergeFormulas(ctx context.Context, w *fileState, old []byte) ([]workbook.Address, error) {
	kind, _ := formats.Workbook(formatOf(s.name)) // checkMerge has checked that it is a workbook
	m, err := s.readMerge(ctx, kind, w)
	if err != nil || m.Base == nil {
		return nil, err
	}
	view := savedView{Outline: w.Form.Outline}
	for _, name := range s.withOtherTables(s.name) {
		state, e := s.record.Files[name], &edits{}
		if err := s.readCopy(ctx, state, e); err != nil {
			return nil, err
		}
		sheet, err := e.Copy.FollowSheet(old)
		if err != nil {
			return nil, err
		}
		m.Keys[sheet] = format.KeyNames(e.Copy.Rows.Columns())
		view.Tables = append(view.Tables, savedTable{Table: state.Table, View: state.View})
	}
	done, err := kind.MergeFormulas(old, m)
	if err != nil || bytes.Equal(done.Data, old) {
		return done.Conflicts, err
	}

	d, err := s.patchRows(ctx, s.name, view, done.Data) // a cell that has lost its formula gets the table's value
	if err != nil {
		return nil, err
	}
	s.describe(d, w.Saved.From)
	return done.Conflicts, s.putDraft(d, docversion.Read(old), docversion.Read(d.data()))
}

// readMerge reads the sides, oldest first. It leaves out their base if they have no formulas.
func (s *savedWrite) readMerge(ctx context.Context, kind workbook.Format, w *fileState) (m workbook.Merge, err error) {
	m.Keys = map[string][]string{}
	for _, v := range slices.Backward(s.versions) {
		data, err := s.readSaved(ctx, s.name, v)
		if err != nil {
			return m, err
		}
		earlier, _ := s.savedVersions(ctx, s.name, s.table, v.revision()) // findBase reports the error
		m.Sides = append(m.Sides, workbook.Side{Data: data, IsPatched: slices.ContainsFunc(earlier, s.isSide)})
	}
	if !slices.ContainsFunc(m.Sides, func(side workbook.Side) bool { return kind.HasFormulas(side.Data) }) {
		return m, nil
	}

	base, rev, err := s.findBase(ctx)
	if err != nil {
		return m, cmp.Or(ctx.Err(), errNoBase)
	}
	if m.Base, err = s.readSaved(ctx, s.name, base); err != nil {
		return m, err
	}
	m.Edited, err = s.detailsEditedSince(ctx, w, rev)
	return m, err
}

func (s *savedWrite) isSide(v savedVersion) bool {
	return slices.ContainsFunc(s.versions, func(side savedVersion) bool { return side.id() == v.id() })
}

// revision returns the commit on top of which v was saved.
func (v savedVersion) revision() string {
	enc, _ := table.Lookup(v.row, saved.BaseField)
	text, _ := value.AsText(enc)
	return string(text)
}

var errNoBase = errors.New("it was merged, and this clone lacks the version from which both sides started")

// findBase returns the newest version from which all sides descend, and a commit that has it. It replaces the
// newest version by those before it until one is left.
func (s *savedWrite) findBase(ctx context.Context) (base savedVersion, rev string, err error) {
	open := slices.Clone(s.versions)
	for len(open) > 1 || s.isSide(open[0]) {
		rev = open[0].revision()
		earlier, err := s.savedVersions(ctx, s.name, s.table, rev)
		if err != nil || len(earlier) == 0 || earlier[0].clock >= open[0].clock {
			return base, "", errNoBase
		}
		open = append(open[1:], earlier...)
		slices.SortFunc(open, newestFirst)
		open = slices.CompactFunc(open, func(a, b savedVersion) bool { return a.id() == b.id() })
	}
	if open[0].isEmpty() {
		return base, "", errNoBase
	}
	return open[0], rev, nil
}

// detailsEditedSince returns where the file has details that differ from those at rev.
func (s *savedWrite) detailsEditedSince(ctx context.Context, w *fileState, rev string) (all []workbook.Address, err error) {
	var then bookState
	err = s.api.Rows(ctx, repo.TrackedFilesTable, rev, func(row repo.Row) (err error) {
		if bytes.Equal(row.Tuple, key.Append(nil, key.Text(s.name))) {
			then.Details, err = form.DetailsIn(row.Data, func(enc []byte) ([]byte, error) { return s.api.ReadValue(ctx, enc) })
		}
		return err
	})
	for a := range joinDetails(then.newerDetails(w.Form.Details)) {
		if at, ok := w.Form.Outline.Locate(a); ok {
			all = append(all, at)
		}
	}
	return all, err
}

// keepSides writes each side's version as a conflicted copy, which status lists and add refuses.
func (s *savedWrite) keepSides(ctx context.Context, w *fileState, conflicts []workbook.Address) error {
	var m mergeState
	for _, a := range conflicts {
		m.Cells = append(m.Cells, a.String())
	}
	for _, v := range s.versions {
		data, err := s.readSaved(ctx, s.name, v)
		if err != nil {
			return err
		}
		suffix := path.Ext(s.name)
		name := fmt.Sprintf("%s (conflict %.6s)%s", strings.TrimSuffix(s.name, suffix), contentName(data), suffix)
		m.Files = append(m.Files, name)
		if !s.isMissing(name) {
			continue
		}
		if err := s.writeFile(name, data); err != nil {
			return err
		}
	}
	w.Merge = m
	return nil
}
