package worktree

import (
	"cmp"
	"context"
	"slices"

	"aergo/format"
	"aergo/format/docversion"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
	"aergo/worktree/record"
)

// version returns the version stamp that the workbook on disk holds in its document properties, or "" if the
// file has none.
func (e *edits) version() string { return docversion.Read(e.Latest().Data) }

// origin is like version, for the stamp of an export or a download.
func (e *edits) origin() docversion.Origin { return docversion.ReadOrigin(e.Latest().Data) }

// recordSave records in w that the user has saved the file with the edits e.
func (e *edits) recordSave(r *record.Record, w *record.File) error {
	w.Missed = e.missedAuthors
	rows := e.typed.ByKey() // a file that lacks a new row lacks its results too
	results := e.Results.Where(func(c *format.Change, _ *format.FieldChange) bool { return cmp.Or(rows[string(c.Tuple)], c).Added })
	save := record.Step{Changes: e.typed.Then(results), From: e.version(), Origin: e.origin(), Local: true, IsDeliberate: true}
	return r.AddSave(w, &e.Edits, save, e.missed)
}

// recordStep records in w that aergo has written some changes, the argument wrote, to a working file. It also
// records the argument ahead: the edits in the file that its table does not have yet.
func (wr *writer) recordStep(ctx context.Context, w *record.File, e *edits, wrote, ahead change.List) (err error) {
	if e.saved {
		if err := e.recordSave(wr.record, w); err != nil {
			return err
		}
		w.Was, w.Gained, w.Open = nil, nil, len(e.Changes)+len(e.unseen) > 0
	}
	if e.saved && len(e.dropped)+len(e.keptColumns) == 0 {
		w.Wider = nil
	}
	if len(filetext.DroppedIn(e.Copy)) > 0 && !wr.cause.Discards {
		w.Wider = append([]record.WiderCopy{{Copy: w.Copy, View: w.View}}, w.Wider[:min(len(w.Wider), record.MaxPastCopies-1)]...)
	}
	w.Was = w.Was.Clone()
	for field, name := range change.NamesIn(e.Table.Schema) {
		if old := cmp.Or(w.Was[field], e.WasCalled[field], w.Columns[field]); old != "" && old != name && !wr.cause.Discards {
			w.Was[field] = old
		}
		if w.Columns[field] == "" && !wr.cause.Discards {
			w.Gained = append(slices.Clip(w.Gained), field)
		}
	}
	if w.Ahead, err = wr.record.StoreChanges(ahead, e.Table.Schema); err != nil || len(wrote) == 0 {
		return err
	}
	s := wr.stampsBefore(e)
	s.Changes, s.Local, s.IsDeliberate = wrote, true, true
	if wr.cause.Discards && len(w.Since) == 0 {
		return wr.record.AddPassed(w, e.Table.Schema, s)
	}
	if err := describeWrite(ctx, wr.api, w, &s); err != nil {
		return err
	}
	isCounter := change.CountersOf(e.Table.Schema).Columns
	others := e.WithoutResults(wrote).Where(func(_ *format.Change, f *format.FieldChange) bool { return !isCounter[f.Name] })
	w.Missed, w.WasCounted = nil, !s.Local && !wr.cause.Discards && len(others) == 0 && len(isCounter) > 0
	name, err := wr.record.StoreStep(s, e.Table.Schema)
	if err != nil {
		return err
	}

	w.Since = append([]string{name}, w.Since...)
	if wr.cause.Discards { // a discarded edit that is saved again is deliberate, so add no version
		return wr.record.MergeSteps(w, &e.Edits, 0)
	}
	if len(w.Since) > record.MaxSteps {
		return wr.record.MergeSteps(w, &e.Edits, record.MaxSteps-1)
	}
	return nil
}

// stampsBefore returns a step with the stamps that a file had before this update. Each of a workbook's tables
// and its form get a write with a new stamp, but an editor can hold only the first.
func (wr *writer) stampsBefore(e *edits) record.Step {
	if wr.first == nil {
		wr.first = &record.Step{From: e.version(), Origin: e.origin()}
	}
	return *wr.first
}

// describeWrite says in s whose changes a file is about to get.
func describeWrite(ctx context.Context, api repo.API, w *record.File, s *record.Step) error {
	// A pull from the user's own clone counts too. A merge does if its authors are unknown.
	incoming := []string{"pull", "push", "seal", "proposal", "network"}
	if w.Shows.Block == "" {
		incoming = append(incoming, "merge")
	}
	user, isIncoming, isCheckout := "", false, true
	for entry, err := range api.Operations(ctx) {
		if err != nil {
			return err
		}
		if entry.N <= w.Shows.Operation {
			break
		}
		if !entry.Daemon {
			user = cmp.Or(user, entry.Who)
		}
		isIncoming, isCheckout = entry.Daemon || slices.Contains(incoming, entry.Verb), isCheckout && entry.Verb == "checkout"
		if isIncoming {
			break
		}
	}

	s.Authors, s.IsDeliberate = w.Missed, false
	if w.Shows.Block != "" {
		authors, hasCommits, err := importer.AuthorsSince(ctx, api, w.Table, w.Shows.Block, user)
		if err != nil {
			return err
		}
		s.Authors, s.IsDeliberate = record.AuthorsOf([]record.Step{*s, {Authors: authors}}), isCheckout && !hasCommits && len(w.Missed) == 0
	}
	s.Local = !isIncoming && len(s.Authors) == 0
	return nil
}
