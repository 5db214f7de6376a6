package worktree

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/format/frame"
	"aergo/ops/importer"
	"aergo/table"
	"aergo/worktree/contents"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// The frame of a text file is its content other than the rows; see package frame. It is merged three ways,
// like a row. The three versions come from the stored copy from which the user's edits started, from the file
// itself, and from the file's row in the table of tracked files, which all clones share. Adding the file
// merges the user's changes into the shared frame, and applyLayout writes the result to the file.

// frameEdit holds two versions of a working file's [frame.Frame]: before is from the stored copy from which
// the user's edits started, and after is from the file as it is now.
type frameEdit struct {
	before, after frame.Frame
	// unseen lists the fields of the frame (the content around a file's rows) that aergo had updated in the
	// file, and that have their old values again because the user saved an older version of the file over
	// that update.
	unseen []string
}

// compareFrames finds the changes that a user has made to a saved file's frame, the content around its rows.
// These changes count as a change of the file's form.
func (e *edits) compareFrames(name string, w *record.File) {
	if !e.hasNewLayout(name) {
		return
	}
	f := &e.frame
	f.after = e.File.Frame()
	if f.after == nil {
		return
	}
	f.before = e.Copy.Frame()
	f.unseen = slices.DeleteFunc(frame.Changed(f.before, f.after), func(field string) bool {
		return !slices.Contains(w.Layout.Earlier[field], contents.Name(f.after[field]))
	})
}

// isChanged reports whether the text around the file's rows (its frame) differs from that in aergo's stored
// copy of the file.
func (f *frameEdit) isChanged() bool { return len(frame.Changed(f.before, f.after)) > 0 }

// planFrame adds to p the user's changes to a file's frame, the content around its rows. It reports whether
// the file's frame afterwards equals the frame that all clones share.
func (fp *formPlanner) planFrame(ctx context.Context, p *plan, e *edits, req Request) (isShared bool, err error) {
	f := e.frame
	if e.File.Rows == nil || !e.hasNewLayout(p.Path) {
		f.after = e.Copy.Frame()
		f.before = f.after
	}
	if f.after == nil {
		return true, nil
	}
	shared, err := fp.tracking.Frame(ctx, p.Path)
	if err != nil {
		return false, err
	}
	state, shared := &p.state.Layout, shared.WithLettersOf(f.before)
	if !state.HasFrame(f.before, shared) { // the whole frame is the user's change
		f.before = frame.Frame{frame.Title: f.before[frame.Title]}
	}

	next := shared
	switch {
	case req.Form == tracking.Theirs:
	case req.Drops:
		p.FormDropped = p.FormDropped || e.frame.isChanged()
		return false, nil
	default:
		if next, err = f.mergeInto(shared, state, len(e.unseen) > 0, req.Form == tracking.Mine); err != nil {
			return false, fmt.Errorf("%s: %w", p.Path, err)
		}
	}
	if len(f.unseen) > 0 && req.Form == "" {
		p.Notes = append(p.Notes, fmt.Sprintf("it was saved over newer formatting, whose %s will be restored; "+
			"to share yours instead, run aergo add FILE --form mine", strings.Join(f.unseen, ", ")))
	}
	p.sharesFrame = true
	fp.planFramePut(p, shared, next)
	return len(frame.Changed(next, f.after)) == 0, nil
}

// mergeInto applies the user's changes to a file's frame (the content around its rows) to the frame that all
// clones share, and returns the result. isStale is set if the user edited an older version of the file than
// aergo's stored copy, and so has not seen the parts of the frame that aergo has written since. If isMine is
// set, the file wins every conflict.
func (f *frameEdit) mergeInto(shared frame.Frame, state *record.Layout, isStale, isMine bool) (frame.Frame, error) {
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
				tracking.ErrForm, field, frame.Describe(f.after[field]), frame.Describe(shared[field]))
		}
	}
	return next, nil
}

// planFramePut plans the write that changes a file's stored frame (its content other than rows) from shared
// to next. It adds the write to the put operation that planForm has planned, or to a new transaction if
// planForm has planned none.
func (fp *formPlanner) planFramePut(p *plan, shared, next frame.Frame) {
	row, put := fp.tracking.Rows[p.Path], importer.TrackingPut(p.Path)
	if p.Form {
		put = p.transactions[len(p.transactions)-1][0]
	}
	_, hasField := table.Lookup(row, frame.Title)
	if p.Form && !hasField { // move the title out of a form stored by an earlier edition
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
}
