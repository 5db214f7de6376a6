package worktree

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/format/form"
	"aergo/format/workbook"
	"aergo/ops/importer"
	"aergo/table"
)

// The details of a workbook (see form.Details) are kept in step like the cells of a table, from three sides:
// the shared fields, the fields as they were when the file last got them (formState.Details), and the user's
// changes since the copy. A shared field that differs from the remembered one is a colleague's change, which
// is patched into the file. If the user has changed the same address, neither is overwritten.

// sharedDetails returns the details in a file's row, as of the last call of trackedFiles.
func (t *Tree) sharedDetails(ctx context.Context, name string) (form.Details, error) {
	return form.DetailsIn(t.trackingRows[name], func(enc []byte) ([]byte, error) { return t.api.ReadValue(ctx, enc) })
}

// knownDetails returns the shared details that the file has.
func (s *formState) knownDetails() form.Details { return parseDetails(s.Details) }

func (s *formState) setKnownDetails(known form.Details) { s.Details = formatDetails(known) }

func parseDetails(texts map[string]string) form.Details {
	details := form.Details{}
	for name, text := range texts {
		if a, ok := workbook.ParseAddress(name); ok {
			details[a] = text
		}
	}
	return details
}

func formatDetails(details form.Details) map[string]string {
	texts := map[string]string{}
	for a, text := range details {
		texts[a.String()] = text
	}
	return texts
}

// unseenDetails returns the changes of a saved file that are no edits: if all details that aergo has patched
// are as they were before, a program that had the file open has saved the old version over them.
func (s *formState) unseenDetails(changes form.Details) form.Details {
	before := parseDetails(s.Patched)
	for a, old := range before {
		if text, ok := changes[a]; !ok || text != old {
			return nil
		}
	}
	return before
}

// newerDetails returns the shared details that the file lacks, and the known ones that are no longer shared.
func (s *formState) newerDetails(shared form.Details) (newer, gone form.Details) {
	newer, gone = form.Details{}, s.knownDetails()
	for a, text := range shared {
		if old, ok := gone[a]; !ok || old != text {
			newer[a] = text
		}
		delete(gone, a)
	}
	return newer, gone
}

// formPut returns the put that shares the changes of a file's form, and the state of the form afterwards.
// With isMine the file wins where a colleague has changed the same detail, or the rest of the form.
func (t *Tree) formPut(ctx context.Context, p *plan, e *edits, isMine bool) (put table.Spec, after formState, err error) {
	shared, err := t.sharedDetails(ctx, p.Path)
	if err != nil {
		return put, after, err
	}
	state, own := &p.written.Form, maps.Clone(e.form.Details)
	known := state.knownDetails()
	if unseen := e.unseenDetails.Addresses(); len(unseen) > 0 && !isMine {
		for _, a := range unseen { // the next write patches them again
			known[a] = own[a]
			delete(own, a)
		}
		p.Notes = append(p.Notes, fmt.Sprintf("it was saved over newer cells such as %s, which it gets again; "+
			"to change them, edit again and use aergo add FILE --form mine", unseen[0]))
	}
	newer, _ := state.newerDetails(shared)
	clash := describeClash(own, newer)
	if clash != "" && !isMine {
		return put, after, fmt.Errorf("%s: %w: %s", p.Path, ErrForm, clash)
	}

	next := maps.Clone(shared)
	maps.Copy(next, own)
	maps.Copy(known, own)
	fits := form.FitsRow(next)
	put, after.Shared = importer.TrackingPut(p.Path), state.Shared
	if e.form.Restructured || len(e.form.Details) == 0 || !fits || state.Shared == "" || isMine && clash == "" {
		if !isMine && (t.hasNewerForm(p.Path, p.written) || !fits && len(newer) > 0) {
			return put, after, fmt.Errorf("%s: %w", p.Path, ErrForm)
		}
		file := e.latestFile()
		if put, err = importer.FormPut(p.Path, t.trackingRows[p.Path], file.File, columnsIn(file, e.Table.Schema)); err != nil {
			return put, after, err
		}
		// The details stay, since removing a field would conflict with a colleague who changes it.
		put.Unset, after.Shared = slices.DeleteFunc(put.Unset, form.IsDetail), ""
	}

	if !fits {
		next, known = nil, nil
	}
	form.StoreDetails(&put, shared, next)
	after.setKnownDetails(known)
	return put, after, nil
}

// describeClash names the first detail that two sides have changed differently, with both texts. It returns
// "" if there is none.
func describeClash(own, theirs form.Details) string {
	for _, a := range own.Addresses() {
		if text, ok := theirs[a]; ok && text != own[a] {
			return fmt.Sprintf("%s is %q in the file, and %q for the others", a, own[a], text)
		}
	}
	return ""
}

// latestFile returns the file as it is now. That is the copy unless it has been saved since.
func (e *edits) latestFile() importer.File {
	if e.File.Rows == nil {
		return e.Copy
	}
	return e.File
}

// patchDetails returns a workbook with the details that others have changed. Everything else stays as the
// user saved it.
func (t *Tree) patchDetails(ctx context.Context, out *WriteResult, w *fileState, e *edits, shared form.Details) (importer.File, error) {
	newer, gone := w.Form.newerDetails(shared)
	if len(gone) > 0 { // as after an undo or a checkout: they are as the stored workbook has them
		scratch := *w
		stored, err := t.inNewForm(ctx, &WriteResult{Path: out.Path}, &scratch, e)
		if err == nil {
			gone, err = stored.Read(gone)
		}
		if err != nil {
			return stored, err
		}
		maps.Copy(newer, gone)
	}
	return patch(out, e.latestFile(), newer)
}

// patch returns a workbook with some details changed, and adds the notes on that to out.
func patch(out *WriteResult, file importer.File, details form.Details) (importer.File, error) {
	data, notes, err := file.Patch(details)
	if err != nil {
		return file, err
	}
	out.Notes = append(out.Notes, notes...)
	return file.Reread(data)
}
