package worktree

import (
	"context"

	"aergo/ops/importer/change"
)

// A table or a file is changed first, and the record afterwards. A crash in between leaves the same change on
// both sides. That is harmless except in a counter, where it would count twice. So for tables with counters
// the record first logs its next state, and how to tell whether the change has happened.

// intent is what is to be remembered of a file once something has happened.
type intent struct {
	Then  *written `json:"then"`
	File  string   `json:"file,omitempty"`  // the file holds the content of this name; empty for edits that are taken in
	After uint64   `json:"after,omitempty"` // else an add follows this operation
}

// intend saves that a file's record is to become another one with this copy, if its table has counters.
func (t *Tree) intend(w *written, e *edits, then written, copied []byte, when intent) (err error) {
	if len(change.CountersOf(e.Table.Schema).Columns) == 0 {
		return nil
	}
	then.Shows, then.Bytes, then.Time, when.Then = place{}, 0, 0, &then
	if then.Copy, err = t.keep(copied); err != nil {
		return err
	}
	w.Intent = &when
	return t.save()
}

// settle completes or discards the intents that another process has left.
func (t *Tree) settle(ctx context.Context) error {
	for name, w := range t.record.Files {
		when := w.Intent
		if w.Intent = nil; when == nil || when.Then == nil {
			continue
		}
		done, err := t.hasHappened(ctx, name, when)
		if err != nil {
			return err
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
	for entry, err := range t.door.Operations(ctx) {
		if err != nil || entry.N <= when.After || entry.Verb == addVerb {
			return err == nil && entry.N > when.After, err
		}
	}
	return false, nil
}
