package worktree

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"aergo/format/docversion"
	"aergo/ops/importer/change"
	"aergo/table"
)

// maxSteps is how many of aergo's writes to a working file are remembered separately. If there are more, the
// oldest writes are combined, so that none is forgotten.
const maxSteps = 32

// step records one write by aergo to a working file. Together, a file's steps lead from the version that the
// user saved last to the file's current version.
type step struct {
	Changes change.List `json:"changes"`
	// From is the version identifier that was stored inside a workbook before the write. It is empty if the
	// workbook had no such identifier.
	From string `json:"from,omitempty"`
	// Local is set if the changes that aergo wrote to the file are the user's own, such as from a put or a
	// checkout. If the user then overwrites these changes, no colleague's work is undone.
	Local bool `json:"local,omitempty"`
	// Unattended is set if aergo sync wrote other people's changes to the file. The user did not ask for
	// these changes, as they would have with a pull, and so may not know of them.
	Unattended bool `json:"unattended,omitempty"`
	// IsBlind is set if the changes name their cells but lack their values, because of an erasure.
	IsBlind bool `json:"blind,omitempty"`
	// Kept lists the lines of a file without a key that have only passed to another row (keptlines.go).
	Kept []keptLine `json:"kept,omitempty"`
}

// version returns the version stamp that the workbook on disk holds in its document properties, or "" if the
// file has none.
func (e *edits) version() string {
	if e.File.Rows != nil {
		return docversion.Read(e.File.Data)
	}
	return docversion.Read(e.Copy.Data)
}

// recordStep records in w that aergo has written some changes, the argument wrote, to a working file. It also
// records the argument ahead: the edits in the file that its table does not have yet.
func (t *Tree) recordStep(ctx context.Context, w *fileState, e *edits, wrote, ahead change.List) (err error) {
	if e.saved { // after a save, no editor has an older version open
		if err := recordSave(t, w, e); err != nil {
			return err
		}
		w.Was, w.Gained, w.Open = nil, nil, len(e.Changes)+len(e.unseen) > 0
	}
	if e.saved && len(e.dropped)+len(e.keptColumns) == 0 {
		w.Wider = nil
	}
	if len(droppedIn(e.Copy)) > 0 && !t.cause.Discards {
		w.Wider = append([]widerCopy{{w.Copy, w.View}}, w.Wider[:min(len(w.Wider), maxPastCopies-1)]...)
	}
	w.Was = w.Was.Clone()
	for field, name := range change.NamesIn(e.Table.Schema) {
		if old := cmp.Or(w.Was[field], e.WasCalled[field], w.Columns[field]); old != "" && old != name && !t.cause.Discards {
			w.Was[field] = old
		}
		if w.Columns[field] == "" && !t.cause.Discards {
			w.Gained = append(slices.Clip(w.Gained), field)
		}
	}
	if w.Ahead, err = t.storeChanges(ahead, e.Table.Schema); err != nil || len(wrote) == 0 {
		return err
	}
	if t.cause.Discards && len(w.Since) == 0 {
		return nil
	}
	isIncoming, err := t.hasIncoming(ctx, w.Shows)
	if err != nil {
		return err
	}
	s := step{Changes: wrote, From: e.version(), Local: !isIncoming && len(e.unseen) == 0}
	s.Unattended = t.Unattended && !s.Local
	name, err := t.storeStep(s, e.Table.Schema)
	if err != nil {
		return err
	}

	w.Since = append([]string{name}, w.Since...)
	if t.cause.Discards { // a discarded edit that is saved again is deliberate, so add no version
		return t.mergeSteps(w, e, 0)
	}
	if len(w.Since) > maxSteps {
		return t.mergeSteps(w, e, maxSteps-1)
	}
	return nil
}

// hasIncoming reports whether any operation that was logged after the position since, such as a pull or a
// merge, may have brought in other people's changes.
func (t *Tree) hasIncoming(ctx context.Context, since position) (bool, error) {
	for entry, err := range t.api.Operations(ctx) {
		if err != nil || entry.N <= since.Operation {
			return false, err
		}
		if entry.Daemon || slices.Contains([]string{"pull", "merge", "push", "seal", "proposal", "network"}, entry.Verb) {
			return true, nil
		}
	}
	return false, nil
}

// mergeSteps combines two of aergo's recorded writes to a file into one: w.Since[i] and the next older write.
func (t *Tree) mergeSteps(w *fileState, e *edits, i int) error {
	later, err := t.loadStep(w.Since[i], e)
	if err != nil {
		return err
	}
	both, err := t.loadStep(w.Since[i+1], e)
	if err != nil {
		return err
	}
	both.Changes = both.Changes.Then(later.Changes)
	both.Kept = append(both.Kept, later.Kept...)
	both.Local = both.Local && later.Local
	both.Unattended = both.Unattended || later.Unattended
	name, err := t.storeStep(both, e.Table.Schema)
	w.Since = slices.DeleteFunc(slices.Replace(w.Since, i, i+2, name), func(s string) bool { return s == "" })
	return err
}

// storeStep stores s, the record of one write by aergo to a working file. The changes in s are stored under
// the table's internal field names, which stay the same when a column is renamed. It returns the name under
// which s is stored, or "" if s has no changes.
func (t *Tree) storeStep(s step, schema *table.Schema) (string, error) {
	if len(s.Changes) == 0 {
		return "", nil
	}
	s.Changes = s.Changes.Named(change.NamesIn(schema).Reversed())
	data, err := json.Marshal(s)
	if err != nil {
		return "", err
	}
	return t.storeContent(data)
}

// loadStep returns the [step], the record of one write of a file, that storeStep has stored under name. If
// the working file has been read (e.File), the keys in the step's changes are spelled as in that file.
func (t *Tree) loadStep(name string, e *edits) (step, error) {
	s, err := t.loadStoredStep(name)
	if err != nil || name == "" {
		return s, err
	}
	s.Changes = s.Changes.Named(change.NamesIn(e.Table.Schema))
	if e.File.Rows != nil {
		s.Changes = e.File.Keyed(s.Changes)
	}
	return s, nil
}

// loadSteps returns the named steps, as loadStep does.
func loadSteps(t *Tree, names []string, e *edits) (steps []step, err error) {
	steps = make([]step, len(names))
	for i, name := range names {
		if steps[i], err = t.loadStep(name, e); err != nil {
			return nil, err
		}
	}
	return steps, nil
}

// loadStoredStep loads the named [step], the record of one write by aergo to a working file. It returns the
// step as stored, with its changes keyed by field name rather than by the columns' current names.
func (t *Tree) loadStoredStep(name string) (s step, err error) {
	if name == "" {
		return s, nil
	}
	data, err := t.loadContent(name)
	if err != nil {
		return s, err
	}
	if bytes.HasPrefix(data, []byte("[")) { // release 0.3 stored the changes alone
		err = json.Unmarshal(data, &s.Changes)
	} else {
		err = json.Unmarshal(data, &s)
	}
	return s, err
}

// storeChanges stores a list of changes as storeStep does, for changes that aergo has not made by writing the
// working file.
func (t *Tree) storeChanges(all change.List, schema *table.Schema) (string, error) {
	return t.storeStep(step{Changes: all}, schema)
}

// loadChanges returns the changes to a working file's rows that storeChanges or storeStep has stored under
// name.
func (t *Tree) loadChanges(name string, e *edits) (change.List, error) {
	s, err := t.loadStep(name, e)
	return s.Changes, err
}
