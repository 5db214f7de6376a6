package worktree

import (
	"context"
	"maps"

	"aergo/ops/importer/change"
)

// intent is a write-ahead entry for a file's record: its next state, and how to tell whether the change has
// happened.
//
// A table or a file is changed first, and the record afterwards. A crash in between leaves the same change on
// both sides. That is harmless except in a counter, where it would count twice, so only tables with counters
// use intents, and the forms of workbooks, in which a row would be inserted twice.
type intent struct {
	Then  *fileState `json:"then"`
	File  string     `json:"file,omitempty"`  // the file holds the content of this name; empty for staged edits
	After uint64     `json:"after,omitempty"` // else an add follows this operation
	// Others are the records of a workbook's other tables by name, if its form is written; else nil.
	Others map[string]*fileState `json:"others,omitzero"`
}

// logIntent saves the next record and copy of a file, if its table has counters.
func (t *Tree) logIntent(w *fileState, e *edits, then fileState, copied []byte, when intent) (err error) {
	if !needsIntent(e) {
		return nil
	}
	then.Shows, then.Bytes, then.Time, when.Then = position{}, 0, 0, &then
	if then.Copy, err = t.storeContent(copied); err != nil {
		return err
	}
	w.Intent = &when
	return t.save()
}

// logWrite is logIntent for a file that is about to get a new content.
func (t *Tree) logWrite(w *fileState, e *edits, then fileState, copied, file []byte) error {
	if !needsIntent(e) { // which spares hashing the file
		return nil
	}
	return t.logIntent(w, e, then, copied, intent{File: nameOf(file)})
}

func needsIntent(e *edits) bool { return len(change.CountersOf(e.Table.Schema).Columns) > 0 }

// resolveIntents completes or discards the intents that another process has left.
func (t *Tree) resolveIntents(ctx context.Context) error {
	for name, w := range t.record.Files {
		when := w.Intent
		if w.Intent = nil; when == nil || when.Then == nil {
			continue
		}
		done, err := t.hasHappened(ctx, name, when)
		if err != nil {
			return err
		}
		if done && when.Others != nil {
			t.forget(name)
			maps.Copy(t.record.Files, when.Others)
		}
		if done {
			t.record.Files[name] = when.Then
		}
	}
	return nil
}

func (t *Tree) hasHappened(ctx context.Context, name string, when *intent) (bool, error) {
	if when.File != "" {
		data, err := t.read(name)
		return err == nil && nameOf(data) == when.File, nil
	}
	for entry, err := range t.api.Operations(ctx) {
		if err != nil || entry.N <= when.After || entry.Verb == addOperation {
			return err == nil && entry.N > when.After, err
		}
	}
	return false, nil
}
