package worktree

import (
	"context"
	"fmt"

	"aergo/format/form"
	"aergo/format/formats"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/table"
	"aergo/table/value"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// maxAmendments is the number of [form.Amendments] beyond which the whole form is stored again.
const maxAmendments = 500

// amendments returns the change of a text file's form as old and new amendments, or nil if it is more than
// that.
func (e *edits) amendments() (before, after form.Amendments) {
	if !formats.IsSeparated(e.File.Format) {
		return form.ChangedComments(e.Copy.File, e.File.File)
	}
	old := e.File.Names.Clone()
	for _, name := range e.Fresh {
		delete(old, name)
	}
	if form.Compare(e.Copy.File, e.File.File, e.Copy.Names, old).Changed {
		return nil, nil
	}
	return nil, form.InsertedColumns(e.File.File, filetext.ColumnsIn(e.File, e.Table.Schema))
}

// planTextForm is like planWholeForm, but stores only amendments if they describe the user's change.
func (fp *formPlanner) planTextForm(ctx context.Context, p *plan, e *edits, req Request) (put table.Spec, next record.Form, err error) {
	shared, damage := fp.tracking.Form(ctx, p.Path)
	if damage != nil || req.Form != "" || !e.hasNewForm || fp.tracking.HasPendingTemplate(ctx, p.Path) {
		return fp.planWholeForm(p, e, req)
	}
	before, after := e.amendments()
	if len(after) == 0 || len(after)+len(shared.Amendments) > maxAmendments {
		return fp.planWholeForm(p, e, req)
	}

	put = importer.TrackingPut(p.Path)
	isBehind, isStale := fp.tracking.HasNewerForm(p.Path, p.state), len(e.unseen) > 0
	for _, field := range sortedPaths(after) {
		switch theirs, isAmended := shared.Amendments[field]; {
		case isAmended && isStale && after[field] == "": // the user has not seen it
		case isAmended && theirs != after[field] && (isStale || isBehind && theirs != before[field]):
			return put, next, fmt.Errorf("%s: %w: %q in your file is %q there", p.Path, tracking.ErrForm, after[field], theirs)
		default:
			put.Fields = append(put.Fields, value.Field{Name: field, Enc: value.AppendText(nil, after[field])})
		}
	}
	if isBehind || isStale {
		next.Shared = filetext.WithoutAmendments(p.state.Form.Shared) + filetext.AmendedMark + record.OutdatedForm
	}
	return put, next, nil
}
