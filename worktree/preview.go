package worktree

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/ops/plumbing"
	"aergo/worktree/filename"
)

// A Preview is what staging would do to a table.
type Preview struct {
	StageResult
	IsEdited bool            // a tracked file has edits of its table
	Changes  []format.Change // the first changed rows, or a few of a new table
	Columns  []format.Column // of a new table
	Sheet    string          // likewise
}

// MaxPreviewRows limits the changes that a preview lists for a table.
const MaxPreviewRows = 20_000

// Preview returns what Stage would do with working files, and changes nothing. If that would fail, it returns
// what it has found so far.
func (t *Tree) Preview(ctx context.Context, names []string, req Request) (out []Preview, _ error) {
	var plans []plan
	err := t.update(ctx, func() error {
		return t.atomically(ctx, func() (err error) {
			if err := (sharer{t}).decide(ctx, names, req); err != nil {
				return err
			}
			clear(t.Sharing.private) // planning would record that
			if plans, err = t.planAll(ctx, names, req); err != nil {
				return err
			}
			return cmp.Or(listBadRows(plans, t.api.CheckApply(ctx, transactionsOf(plans))), errPreviewed)
		})
	})
	for i := range plans {
		p := &plans[i]
		p.noteOtherChanges()
		p.Added, p.Changed, p.Removed = p.rows.Count() // as listed: with new columns, and without results of formulas
		out = append(out, Preview{StageResult: p.StageResult, IsEdited: p.edits != nil})
		if p.edits != nil {
			out[i].Changes = p.edits.UnderNewNames(p.rows[:min(len(p.rows), MaxPreviewRows)])
		}
	}
	return out, plumbing.Ignore(err, errPreviewed)
}

// PreviewNew is like Preview for a file, or a further sheet of a workbook, that is not tracked yet.
func (t *Tree) PreviewNew(ctx context.Context, name string, req Request) (Preview, error) {
	out := StageResult{Path: name, NewlyTracked: true}
	if !filename.IsOtherTable(name) {
		if err := (sharer{t}).decide(ctx, []string{name}, req); err != nil {
			return Preview{}, err
		}
	}
	file, err := t.importFile(ctx, &out, req, true)
	return Preview{StageResult: out, Changes: file.result.Sample, Columns: file.result.Columns, Sheet: file.reading.Sheet}, err
}

// noteOtherChanges adds a note on what the file changes in a workbook besides the rows of its tables.
func (p *plan) noteOtherChanges() {
	if p.edits == nil || p.edits.book == nil || filename.IsOtherTable(p.Path) {
		return
	}
	own := &p.edits.book.Own
	names := slices.Clone(own.OtherChanges)
	for _, a := range own.Details.Addresses() {
		if at, isThere := own.Now.Outline.Locate(a); isThere {
			names = append(names, at.String())
		}
	}
	if len(names) > 0 {
		p.Notes = append(p.Notes, "changes outside the rows: "+workbook.ListSome(names))
	}
}

// errPreviewed ends a preview with an error, so that the record of working files is not saved.
var errPreviewed = errors.New("previewed")
