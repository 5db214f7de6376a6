package worktree

import (
	"context"
	"maps"

	"aergo/ops/importer/change"
)

// intent is a write-ahead entry for the clone's record of a working file. It holds the record's next state,
// and the information needed to tell whether the change has happened.
//
// A table or a file is changed first, and the record afterwards. After a crash in between, the table and the
// file each seem to have made the same change. That is harmless except in a counter, where the change would
// count twice, and in the form of a workbook, where a row would be inserted twice. So only tables with
// counters and the forms of workbooks use intents.
type intent struct {
	Then  *fileState `json:"then"`
	File  string     `json:"file,omitempty"`  // for a write, the name of the file's new content; otherwise empty
	After uint64     `json:"after,omitempty"` // for staging, the last operation before the add
	// Others holds the records of a workbook's other tables by name, if the workbook's form is being written.
	// Otherwise it is nil.
	Others map[string]*fileState `json:"others,omitzero"`
}

// logIntent records, ahead of a change, the [fileState] and the stored copy that a working file will have
// after the change. So a crash during the change cannot make an edit count twice (see [intent]). The caller
// saves the record before it makes the change.
func (t *Tree) logIntent(w *fileState, next fileState, copied []byte, entry intent) (err error) {
	next.Shows, next.sighting, entry.Then = position{}, sighting{}, &next
	if next.Copy, err = t.storeContent(copied); err != nil {
		return err
	}
	w.Intent = &entry
	return nil
}

// logWrite saves an [intent] for a working file that is about to be overwritten with the bytes in file. It
// does nothing unless the file's table has counters.
func (t *Tree) logWrite(w *fileState, e *edits, next fileState, copied, file []byte) error {
	if !needsIntent(e) {
		return nil
	}
	if err := t.logIntent(w, next, copied, intent{File: contentName(file)}); err != nil {
		return err
	}
	return t.save()
}

func needsIntent(e *edits) bool { return len(change.CountersOf(e.Table.Schema).Columns) > 0 }

// resolveIntents handles the write-ahead entries ([intent]) that another process has left in the records of
// working files. It applies an entry if the entry's change has happened, and otherwise discards it.
func (t *Tree) resolveIntents(ctx context.Context) error {
	for name, w := range t.record.Files {
		entry := w.Intent
		if entry == nil {
			continue
		}
		w.Intent, t.isAsLoaded = nil, false
		if entry.Then == nil {
			continue
		}
		done, err := t.hasHappened(ctx, name, entry)
		if err != nil {
			return err
		}
		if done && entry.Others != nil {
			t.forget(name)
			maps.Copy(t.record.Files, entry.Others)
		}
		if done {
			t.record.Files[name] = entry.Then
		}
	}
	return nil
}

func (t *Tree) hasHappened(ctx context.Context, name string, pending *intent) (bool, error) {
	if pending.File != "" {
		data, err := t.read(name)
		return err == nil && contentName(data) == pending.File, nil
	}
	for entry, err := range t.api.Operations(ctx) {
		if err != nil || entry.N <= pending.After || entry.Verb == addOperation {
			return err == nil && entry.N > pending.After, err
		}
	}
	return false, nil
}
