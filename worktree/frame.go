package worktree

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/format/form"
	"aergo/format/frame"
	"aergo/ops/importer"
	"aergo/table"
)

// The frame of a text file (package frame) is merged three ways, like a row. The three sides are the copy's
// frame, the file's frame, and the shared frame in the file's row of the table of tracked files. Staging
// merges the user's changes into the shared frame, and applyLayout writes the result to the file.

// frameEdit is the frame of a file, and that of its copy.
type frameEdit struct {
	before, after frame.Frame
	// unseen lists the fields that are back at an old value which aergo had replaced, because the user saved
	// an older version of the file over aergo's write.
	unseen []string
}

// maxEarlierValues is how many replaced values of one field are remembered.
const maxEarlierValues = 8

// compareFrames finds the changes of a saved file's frame. They count as a change of its form.
func (e *edits) compareFrames(name string, w *fileState) {
	if !e.hasNewLayout(name) {
		return
	}
	f := &e.frame
	f.after = e.File.Frame()
	if f.after == nil {
		return
	}
	f.before, f.unseen = e.Copy.Frame(), nil
	for _, field := range frame.Changed(f.before, f.after) {
		if slices.Contains(w.Layout.Earlier[field], contentName(f.after[field])) {
			f.unseen = append(f.unseen, field)
		}
	}
}

// isChanged reports whether the file has another frame than its copy.
func (f *frameEdit) isChanged() bool { return len(frame.Changed(f.before, f.after)) > 0 }

// recordFrame remembers the values that aergo has replaced in a file's frame, by their hashes.
func (s *layoutState) recordFrame(before, after frame.Frame) {
	earlier := map[string][]string{}
	maps.Copy(earlier, s.Earlier)
	for _, field := range frame.Changed(before, after) {
		kept := earlier[field][:min(len(earlier[field]), maxEarlierValues-1)]
		earlier[field] = append([]string{contentName(before[field])}, kept...)
	}
	s.Earlier = earlier
}

// sharedFrame returns a file's shared frame, as of the last call of trackedFiles.
func (t *Tree) sharedFrame(ctx context.Context, name string) (frame.Frame, error) {
	var title []string
	if f, err := t.formOf(ctx, name); err == nil { // writing the file reports a damaged form
		title = f.Title(formatOf(name))
	}
	return frame.FromRow(t.trackingRows[name], title, func(enc []byte) ([]byte, error) { return t.api.ReadValue(ctx, enc) })
}

// frameDigest returns a text that changes whenever a file's shared frame does. It is empty if there is none.
func (t *Tree) frameDigest(name string) string {
	var all []byte
	for field, enc := range table.Fields(t.trackingRows[name]) {
		if frame.IsField(string(field)) {
			all = append(append(all, field...), enc...)
		}
	}
	if all == nil {
		return ""
	}
	return contentName(all)
}

// planFrame adds the user's changes of a file's frame to the plan. It reports whether the file has the shared
// frame afterwards.
func (t *Tree) planFrame(ctx context.Context, p *plan, e *edits, req Request) (isShared bool, err error) {
	f := e.frame
	if e.File.Rows == nil || !e.hasNewLayout(p.Path) {
		f.after = e.Copy.Frame()
		f.before = f.after
	}
	if f.after == nil {
		return true, nil
	}
	shared, err := t.sharedFrame(ctx, p.Path)
	if err != nil {
		return false, err
	}
	state := &p.state.Layout
	if !state.HasFrame(f.before, shared) { // the whole frame is the user's change
		f.before = frame.Frame{frame.Title: f.before[frame.Title]}
	}

	next := shared
	switch {
	case req.Form == Theirs:
	case req.Drops:
		p.FormDropped = p.FormDropped || e.frame.isChanged()
		return false, nil
	default:
		if next, err = f.mergeInto(shared, state, len(e.unseen) > 0, req.Form == Mine); err != nil {
			return false, fmt.Errorf("%s: %w", p.Path, err)
		}
	}
	if len(f.unseen) > 0 && req.Form == "" {
		p.Notes = append(p.Notes, fmt.Sprintf("it was saved over a newer layout, whose %s will be restored; "+
			"to share yours instead, run aergo add FILE --form mine", strings.Join(f.unseen, ", ")))
	}
	state.isFramePlanned = true
	return len(frame.Changed(next, f.after)) == 0, t.planFramePut(ctx, p, e, shared, next)
}

// mergeInto returns the shared frame with the user's changes applied. isStale is set if the user edited a
// version of the file older than the stored copy, and so has not seen the frame fields that aergo has written
// since that version. If isMine is set, the file wins every conflict.
func (f *frameEdit) mergeInto(shared frame.Frame, state *layoutState, isStale, isMine bool) (frame.Frame, error) {
	next := maps.Clone(shared)
	for _, field := range frame.Changed(f.before, f.after) {
		merged, ok := frame.Merge(f.before[field], f.after[field], shared[field])
		switch {
		case slices.Contains(f.unseen, field) && !isMine:
		case ok && (!isStale || state.Earlier[field] == nil):
			next.Set(field, merged)
		case isMine:
			next.Set(field, f.after[field])
		default:
			return nil, fmt.Errorf("%w: %s is %s in your file, but %s in the shared version",
				ErrForm, field, frame.Describe(f.after[field]), frame.Describe(shared[field]))
		}
	}
	return next, nil
}

// planFramePut adds the change of a shared frame to the put that planForm has made, or else to a new one.
func (t *Tree) planFramePut(ctx context.Context, p *plan, e *edits, shared, next frame.Frame) error {
	row, put := t.trackingRows[p.Path], importer.TrackingPut(p.Path)
	if p.Form {
		put = p.transactions[len(p.transactions)-1][0]
	}
	_, hasField := table.Lookup(row, frame.Title)
	switch {
	case !importer.HasTitleField(e.Table.Edition):
		if err := t.storeTitleInForm(ctx, &put, p, e, shared, next); err != nil {
			return err
		}
		shared, next = shared.WithoutTitle(), next.WithoutTitle()
	case p.Form && !hasField: // move the title out of a form stored by an earlier edition
		shared = shared.WithoutTitle()
	}
	next.Store(&put, shared)

	switch {
	case p.Form:
		p.transactions[len(p.transactions)-1][0] = put
	case len(put.Fields)+len(put.Unset) > 0:
		p.transactions, p.Form = append(p.transactions, []table.Spec{put}), true
		p.Transactions++
	}
	return nil
}

// storeTitleInForm makes put store the title of next in the file's form, where aergo 0.3 looks for it.
func (t *Tree) storeTitleInForm(ctx context.Context, put *table.Spec, p *plan, e *edits, shared, next frame.Frame) (err error) {
	title := next.Lines(frame.Title)
	var f form.Form
	switch file := e.latestFile(); {
	case p.Form:
		f, err = form.FromFile(file.File, columnsIn(file, e.Table.Schema))
	case slices.Equal(title, shared.Lines(frame.Title)):
		return nil
	default:
		f, err = t.formOf(ctx, p.Path)
	}
	if err != nil || slices.Equal(title, f.Title(formatOf(p.Path))) {
		return err
	}
	f.SetTitle(formatOf(p.Path), title)
	*put = importer.TrackingPut(p.Path)
	return f.Store(put, t.trackingRows[p.Path])
}
