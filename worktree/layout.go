package worktree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/format/formats"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/worktree/draft"
	"aergo/worktree/filename"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// hasNewLayout reports whether the file is of a kind whose layout is shared with other clones, and its bytes
// or its table's end differ from its stored version, e.Copy.
func (e *edits) hasNewLayout(name string) bool {
	return e.File.Rows != nil && !filename.IsExternal(name) && !e.isPrivate && importer.HasLayout(e.File.Format) &&
		(!bytes.Equal(e.File.Data, e.Copy.Data) || e.File.Reading.Below != e.Copy.Reading.Below)
}

// isReordered reports whether the user has moved rows of a file whose order is shared.
func (e *edits) isReordered(name string) bool {
	return e.hasNewLayout(name) && len(e.unseen) == 0 && e.IsReordered()
}

// planLayout adds to p the transactions that store a file's layout for all clones. It does so if the file was
// edited, or if the user has stated an encoding or a similar setting.
func (fp *formPlanner) planLayout(ctx context.Context, p *plan, e *edits, req Request) error {
	if !e.hasNewLayout(p.Path) && (req.Reading == nil && req.Form == "" || fp.record.SharesOnlyRows(p.Path)) {
		return nil
	}
	if err := fp.comparer.readCopy(ctx, p.state, e); err != nil || !importer.HasLayout(e.Copy.Format) {
		return err
	}
	hasSharedFrame, err := fp.planFrame(ctx, p, e, req)
	if err != nil {
		return err
	}
	if added, _, _ := e.Changes.Count(); added == 0 && len(e.unseen) > 0 { // the file's layout is stale, and has no new rows to place
		return nil
	}
	l, err := fp.tracking.Layout(ctx, p.Path, p.state)
	if err != nil {
		return err
	}
	edit := importer.LayoutEdit{
		Schema: e.Table.Schema, File: e.File, Copy: e.Copy, Adoption: p.state.Layout.Adoption,
		IsCurrent: p.state.HasLayout(l), IsStale: len(e.unseen) > 0 || e.hasOldForm || len(e.frame.unseen) > 0 && req.Form != tracking.Mine,
	}
	if e.File.Rows == nil {
		edit.File = e.Copy
	}
	if p.isRekeyed {
		edit.Copy = importer.File{}
	}
	all, err := l.Transactions(ctx, edit)
	p.transactions, p.Transactions = append(p.transactions, all...), p.Transactions+uint64(len(all))
	p.Order, p.lacksLayout = e.isReordered(p.Path), p.state.Layout.Shared != l.Digest() || !hasSharedFrame
	p.hasLayout = edit.IsCurrent && !edit.IsStale && hasSharedFrame && !p.isBehind && e.onlyAppendsColumns()
	p.extendsProof = p.hasLayout && p.state.Layout.Proven == p.state.Copy && len(all) == 0
	return err
}

// onlyAppendsColumns reports whether the file's new columns, if any, are where every clone will put them.
func (e *edits) onlyAppendsColumns() bool {
	if len(e.Fresh) == 0 {
		return true
	}
	isReadded := func(name string) bool { return e.Table.Schema.NewID(name) != "" }
	return e.File.Reading.IsText() && !e.hasNewForm && !slices.ContainsFunc(e.Fresh, isReadded) &&
		slices.Equal(e.File.Rows.Dialect().Columns, slices.Concat(e.Copy.Rows.Dialect().Columns, e.Fresh))
}

// stageFirstLayout adds uncommitted transactions that record the row order of one of a workbook's additional
// tables, so that all clones share that order. An import records the order only when it writes the file's row
// in the table of tracked files, and only a workbook's main table has such a row.
func (fp *formPlanner) stageFirstLayout(ctx context.Context, p *plan) error {
	e := &edits{}
	if err := fp.comparer.readCopy(ctx, p.state, e); err != nil || !importer.HasLayout(e.Copy.Format) {
		return err
	}
	l, err := fp.tracking.Layout(ctx, p.Path, p.state)
	if err != nil {
		return err
	}
	all, err := l.Transactions(ctx, importer.LayoutEdit{Schema: e.Table.Schema, File: e.Copy})
	if err != nil || len(all) == 0 {
		return err
	}
	p.Transactions += uint64(len(all))
	_, err = fp.api.Apply(ctx, record.AddOperation, all)
	return err
}

// recordStagedLayout notes in a file's recorded state that the file has the layout which planLayout, or the
// import of a new file, has just stored for all clones. The next time that aergo writes its working files, it
// then need not read the file from which that layout came.
func (fp *formPlanner) recordStagedLayout(ctx context.Context, p *plan) error {
	w := p.state
	if p.sharesFrame {
		w.Layout.Frame, w.Layout.Earlier, w.Layout.Copy = true, nil, ""
	}
	if !p.hasLayout && !p.NewlyTracked || fp.record.SharesOnlyRows(p.Path) || !formats.CanEdit(filename.Format(p.Path)) {
		return nil
	}
	if p.NewlyTracked {
		w.Layout.Adoption = importer.Adoption{Order: true, Spelling: true, Frame: true}
	}
	if err := fp.tracking.Reread(ctx, p.Path); err != nil {
		return err
	}
	l, err := fp.tracking.Layout(ctx, p.Path, w)
	if err == nil && (p.hasLayout || p.Made) {
		fp.tracking.RecordLayout(p.Path, w, l)
	}
	return err
}

// applyLayout updates a file, which already has its table's rows, to the layout and the frame (the content
// around the rows) that all clones share. A CSV file also gets the shared order of columns. applyLayout does
// nothing while the file has edits.
func (wr *writer) applyLayout(ctx context.Context, out *WriteResult, layouts *importer.Layouts, keepsSpelling bool) error {
	w := wr.record.Files[out.Path]
	if w == nil || wr.record.SharesOnlyRows(out.Path) || !formats.CanEdit(filename.Format(out.Path)) {
		return nil
	}
	l := layouts.Of(w.Table, wr.tracking.FirstName(out.Path, w))
	req := importer.ArrangeRequest{IsNewForm: formats.IsSeparated(filename.Format(out.Path)) && wr.tracking.HasNewerForm(out.Path, w)}
	req.KeepsSpelling = keepsSpelling
	req.HasOtherDecimals = w.Layout.HasOtherDecimals(l)
	isSharedChange := req.IsNewForm || w.Layout.SharedFrame != wr.tracking.FrameDigest(out.Path)
	if w.HasLayout(l) && !isSharedChange {
		return nil
	}
	hasSpelling := out.isBare && !l.HasStyle() && !isSharedChange && w.Form.Shared == wr.tracking.FormDigest("")
	req.KeepsSpelling = req.KeepsSpelling || hasSpelling
	if hasSpelling && l.IsEmpty() {
		w.Layout.Adoption, w.Layout.Proven = importer.Adoption{Order: true, Spelling: true, Frame: true}, w.Copy
		wr.tracking.RecordLayout(out.Path, w, l)
		wr.comparer.indexFirstCopy(ctx, w)
		return nil
	}
	if !isSharedChange && w.Layout.Shared == l.Digest() && w.Layout.Copy == out.patch.from {
		req.Changes = out.patch.changes
	}
	added, _, removed := req.Changes.Count()
	if req.Changes != nil && added+removed == 0 && filename.IsWorkbook(out.Path) && w.Layout.Order {
		wr.tracking.RecordLayout(out.Path, w, l) // a workbook's layout is only its row order
		return nil
	}
	e, err := wr.comparer.editsNear(ctx, out.Path, req.Changes)
	switch {
	case err != nil || e.missing:
		return err
	case e.hasBytesOfCopy():
	case req.IsNewForm && e.hasNewForm:
		out.Notes = append(out.Notes, keepsOwnForm)
		return nil
	case isSharedChange:
		out.Notes = append(out.Notes, waitsForEdits)
		fallthrough
	default:
		return nil
	}
	err = wr.writeLayout(ctx, out, l, e, req, isSharedChange)
	if !errors.Is(err, importer.ErrExcerpt) {
		return err
	}
	if e, err = wr.comparer.edits(ctx, out.Path); err != nil || !e.hasBytesOfCopy() {
		return err
	}
	return wr.writeLayout(ctx, out, l, e, req, isSharedChange)
}

// hasBytesOfCopy reports whether the working file exists and is identical to its stored copy, the version
// from which the user's edits start.
func (e *edits) hasBytesOfCopy() bool {
	return !e.missing && e.readErr == nil && (e.File.Rows == nil || bytes.Equal(e.File.Data, e.Copy.Data))
}

// writeLayout is like applyLayout, for a working file that the user has not edited. isSharedChange is set if
// other clones have changed the file's form or its [frame.Frame].
func (wr *writer) writeLayout(
	ctx context.Context, out *WriteResult, l *importer.Layout, e *edits, req importer.ArrangeRequest, isSharedChange bool,
) error {
	w := wr.record.Files[out.Path]
	if err := wr.comparer.readCopy(ctx, w, e); err != nil || !importer.HasLayout(e.Copy.Format) {
		return err
	}

	now := *w // the record stays as it is unless the file is written
	part := draft.NewTable(out.Path, &now, e.Table, e.Copy)
	data, isRestructured, err := wr.drafts.Arrange(ctx, part, l, req, !wr.cause.Discards) // a discarded version may be made again
	switch {
	case err != nil && e.Copy.IsExcerpt():
		return importer.ErrExcerpt
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil && isSharedChange:
		now = *w
		out.Notes = append(out.Notes, fmt.Sprintf(formDoesNotFit, err))
	case err != nil:
		now = *w
		out.Notes = append(out.Notes, fmt.Sprintf("kept your row order and formatting, since the shared ones do not fit: %v", err))
	case !bytes.Equal(data, e.Copy.Data):
		whole, next, err := expand(e.Copy, data, nil)
		if err == nil {
			err = wr.record.WriteWithCopy(out.Path, &now, whole, whole)
		}
		if err != nil {
			return err
		}
		if next.Rows != nil {
			wr.contents.PutIndex(now.Copy, next)
		}
		out.Rearranged = true
	}

	if out.Created { // the user has not seen an earlier version
		now.Layout.Earlier, now.Form.Replaced = w.Layout.Earlier, w.Form.Replaced
	} else if isRestructured {
		out.Notes = append(out.Notes, hasSharedForm)
	}
	if req.IsNewForm {
		now.Form.Shared = wr.tracking.FormDigest(out.Path) // even if it does not fit, so that the note is shown only once
	}
	wr.tracking.RecordLayout(out.Path, &now, l)
	*w = now
	return nil
}

// rowPatch describes a write to a working file that only changed rows: it names the file's earlier stored
// copy, and lists the changes made to that copy.
type rowPatch struct {
	from    string // the name of the earlier copy
	changes change.List
}
