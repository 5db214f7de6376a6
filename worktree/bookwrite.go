package worktree

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"aergo/format/docversion"
	"aergo/format/form"
	"aergo/format/workbook"
	"aergo/worktree/draft"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// applySharedBook does the work of applySharedForm for a workbook. It patches other people's changes
// ([form.Details]) into the file, and rebuilds the file only if they have stored a whole new workbook.
func (wr *writer) applySharedBook(ctx context.Context, out *WriteResult, w *record.File) error {
	if !filename.HasTrackingRow(out.Path) || w.IsPrivate {
		return nil
	}
	shared, err := wr.tracking.Details(ctx, out.Path)
	needsRebuild := wr.tracking.HasNewerForm(out.Path, w)
	if err != nil || !needsRebuild && maps.Equal(shared, w.Form.Details) {
		return err
	}
	e, err := wr.comparer.editsWithCopy(ctx, out.Path)
	if err != nil {
		return err
	}
	others, err := wr.comparer.openOtherTables(ctx, out.Path)
	switch {
	case err != nil:
		return err
	case w.Form.Shared == "" || needsRebuild && e.book != nil && len(e.book.Own.OtherChanges) > 0:
		out.Notes = append(out.Notes, keepsOwnForm)
		return nil
	case e.hasEdits(w) || e.hasOldForm || slices.ContainsFunc(others, func(o sheetTable) bool { return o.edits.hasEdits(o.state) }):
		out.Notes = append(out.Notes, waitsForEdits)
		return nil
	}

	before, err := wr.comparer.newBook(sheetTable{out.Path, w, e}, others).Latest().Strip()
	if err != nil {
		return err
	}
	d := &draft.Draft{Outline: before.Snapshot(w.Form.Outline).Outline}
	for _, table := range append([]sheetTable{{out.Path, w, e}}, others...) {
		state := *table.state // the record stays as it is unless the file is written
		d.Add(draft.NewTable(table.name, &state, table.edits.Table, table.edits.Latest()))
	}
	if needsRebuild {
		d, err = wr.drafts.BuildBook(ctx, out.Path, d.Tables[0].State)
	} else {
		d, err = wr.drafts.PatchBook(ctx, d, shared)
	}
	if err != nil {
		w.Form.Shared, w.Form.Details = wr.tracking.FormDigest(out.Path), shared // so that the note is shown only once
		out.Notes = append(out.Notes, fmt.Sprintf(formDoesNotFit, err))
		return ctx.Err()
	}
	return wr.writeDraft(out, d, before.Snapshot(w.Form.Outline), e, shared)
}

// writeDraft overwrites a workbook with the new version in d, and remembers the form that the overwritten
// version had.
func (wr *writer) writeDraft(out *WriteResult, d *draft.Draft, before *workbook.Snapshot, e *edits, shared form.Details) error {
	data, err := docversion.Renew(d.Data())
	if err != nil {
		return err
	}
	d.Tables[0].File.Data = data
	state := &d.Tables[0].State.Form
	earlier := record.EarlierForm{Book: state.Book, Shared: state.Shared, Version: wr.stampsBefore(e).From, Next: docversion.Read(data)}
	d.Share(wr.tracking.FormDigest(out.Path), shared)
	// Forget the overwritten versions of the workbook's form in two cases. If the user has discarded their
	// own form, they may make the same edits again. If the replaced form has other tables than the new form,
	// the two cannot be compared.
	if wr.cause.Discards || earlier.Shared == record.OutdatedForm || !slices.Equal(earlier.Tables, state.Tables) {
		state.Earlier = nil
	} else {
		snapshot, err := json.Marshal(before)
		if err == nil {
			earlier.Snapshot, err = wr.contents.Put(snapshot)
		}
		if err != nil {
			return err
		}
		state.Earlier = append(slices.Clone(state.Earlier), earlier)
	}
	if len(state.Earlier) > maxEarlierForms {
		state.Earlier = slices.Delete(state.Earlier, 1, 2)
	}

	if err := wr.drafts.Put(d, e.version(), earlier.Next); err != nil {
		return err
	}
	out.Notes = append(append(out.Notes, d.Notes...), hasSharedForm)
	return nil
}

// dropErasedCopies removes the remains of erased values from a workbook and from its stored copy: in strings
// that no cell shows, in previews, and in the results of formulas outside its tables. A clone does not know
// the values, so all these go. It waits while the file cannot be read.
func (wr *writer) dropErasedCopies(ctx context.Context, name string) error {
	w := wr.record.Files[name]
	if w == nil || !w.MayHoldErased {
		return nil
	}
	e, err := wr.comparer.editsWithCopy(ctx, name)
	if err != nil {
		return err
	}
	others, err := wr.comparer.openOtherTables(ctx, name)
	if err != nil {
		return err
	}
	if e.readErr != nil || slices.ContainsFunc(others, func(o sheetTable) bool { return o.edits.readErr != nil }) {
		return nil
	}

	copied, file, err := wr.comparer.newBook(sheetTable{name, w, e}, others).DropCopies()
	if err == nil {
		err = wr.record.WriteWithCopy(name, w, copied, file)
	}
	w.MayHoldErased = err != nil
	return err
}

// maxEarlierForms limits how many earlier versions of a workbook's form are remembered. Beyond this number
// the second oldest is dropped, so that the oldest always stays.
const maxEarlierForms = 4
