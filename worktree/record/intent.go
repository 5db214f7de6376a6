package record

import (
	"context"
	"maps"

	"aergo/repo"
	"aergo/worktree/contents"
	"aergo/worktree/journal"
)

// Intent is a write-ahead entry for the clone's record of a working file. It holds the record's next state,
// and the information needed to tell whether the change has happened.
//
// A table or a file is changed first, and the record afterwards. After a crash in between, the table and the
// file each seem to have made the same change. That is harmless except in a number, where the change would
// count twice or be disputed, and in the form of a workbook, where a row would be inserted twice. So only
// these use intents.
type Intent struct {
	Then  *File  `json:"then"`
	File  string `json:"file,omitempty"`  // for a write, the name of the file's new content; otherwise empty
	After uint64 `json:"after,omitempty"` // for staging, the last operation before the add
	// Others holds the records of a workbook's other tables by name, if the workbook's form is being written.
	// Otherwise it is nil.
	Others map[string]*File `json:"others,omitzero"`
}

// AddOperation is the name of staging in the operation log.
const AddOperation = "add"

// LogIntent records, ahead of a change, the [File] and the stored copy that a working file will have
// after the change. So a crash during the change cannot make an edit count twice (see [Intent]). The caller
// saves the record before it makes the change.
func (r *Record) LogIntent(w *File, next File, copied []byte, entry Intent) (err error) {
	next.Shows, next.Sighting, entry.Then = journal.Position{}, Sighting{}, &next
	if next.Copy, err = r.contents.Put(copied); err != nil {
		return err
	}
	w.Intent = &entry
	return nil
}

// WriteLogged writes a workbook, after recording the states that its tables have once that has happened.
func (r *Record) WriteLogged(name string, data []byte, next *Intent) error {
	w := r.Files[name]
	w.Intent = next
	defer func() { w.Intent = nil }()
	if err := r.Write(); err != nil {
		return err
	}
	return r.disk.Write(name, data)
}

// ResolveIntents handles the write-ahead entries ([Intent]) that another process has left in the records of
// working files. It applies an entry if the entry's change has happened, and otherwise discards it.
func (r *Record) ResolveIntents(ctx context.Context, api repo.API) error {
	for name, w := range r.Files {
		entry := w.Intent
		if entry == nil {
			continue
		}
		w.Intent, r.isAsLoaded = nil, false
		if entry.Then == nil {
			continue
		}
		done, err := r.hasHappened(ctx, api, name, entry)
		if err != nil {
			return err
		}
		if done && entry.Others != nil {
			r.Forget(name)
			maps.Copy(r.Files, entry.Others)
		}
		if done {
			r.Files[name] = entry.Then
		}
	}
	return nil
}

func (r *Record) hasHappened(ctx context.Context, api repo.API, name string, pending *Intent) (bool, error) {
	if pending.File != "" {
		data, err := r.disk.Read(name)
		return err == nil && contents.Name(data) == pending.File, nil
	}
	for entry, err := range api.Operations(ctx) {
		if err != nil || entry.N <= pending.After || entry.Verb == AddOperation {
			return err == nil && entry.N > pending.After, err
		}
	}
	return false, nil
}
