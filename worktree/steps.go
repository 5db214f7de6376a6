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

// maxSteps is the number of writes that are remembered separately. Beyond that the oldest are merged, so that
// none is forgotten.
const maxSteps = 32

// step is one write of a file. The steps of a file lead from the version that the user saved last to the
// present one.
type step struct {
	Changes change.List `json:"changes"`
	// From is the version that a workbook carried before the write; empty if it carried none.
	From string `json:"from,omitempty"`
	// Local is set if the changes are the user's own, such as from a put or a checkout. Editing them again
	// undoes no colleague's work.
	Local bool `json:"local,omitempty"`
	// Unattended is set if sync has written other people's changes. Unlike with a pull, the user has not
	// asked for them, and so may not know of them.
	Unattended bool `json:"unattended,omitempty"`
	// IsBlind is set if the changes name their cells but lack their values, because of an erasure.
	IsBlind bool `json:"blind,omitempty"`
}

// version returns the version that the file carries as it is on disk; empty if it carries none.
func (e *edits) version() string {
	if e.File.Rows != nil {
		return docversion.Read(e.File.Data)
	}
	return docversion.Read(e.Copy.Data)
}

// recordStep records aergo's changes to a file, and the file's edits that its table lacks.
func (t *Tree) recordStep(ctx context.Context, w *fileState, e *edits, wrote, ahead change.List) (err error) {
	if e.saved { // after a save, no editor has an older version open
		w.Since, w.Was, w.Open = nil, nil, len(e.Changes)+len(e.unseen) > 0
	}
	if e.saved && len(e.dropped)+len(e.keptColumns) == 0 {
		w.Wider = nil
	}
	if len(droppedIn(e.Copy)) > 0 && !t.Own {
		w.Wider = append([]widerCopy{{w.Copy, w.View}}, w.Wider[:min(len(w.Wider), maxPastCopies-1)]...)
	}
	w.Was = w.Was.Clone()
	for field, name := range change.NamesIn(e.Table.Schema) {
		if old := cmp.Or(w.Was[field], e.WasCalled[field], w.Columns[field]); old != "" && old != name && !t.Own {
			w.Was[field] = old
		}
	}
	if w.Ahead, err = t.storeChanges(ahead, e.Table.Schema); err != nil || len(wrote) == 0 {
		return err
	}
	if t.Own && len(w.Since) == 0 {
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
	if t.Own { // a discarded edit that is saved again is deliberate, so add no version
		return t.mergeSteps(w, e, 0)
	}
	if len(w.Since) > maxSteps {
		return t.mergeSteps(w, e, maxSteps-1)
	}
	return nil
}

// hasIncoming reports whether an operation since a position may have brought other people's changes.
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

// mergeSteps merges step i with the step before it.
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
	both.Local = both.Local && later.Local
	both.Unattended = both.Unattended || later.Unattended
	name, err := t.storeStep(both, e.Table.Schema)
	w.Since = slices.DeleteFunc(slices.Replace(w.Since, i, i+2, name), func(s string) bool { return s == "" })
	return err
}

// storeStep stores a step with its changes keyed by the table's internal field names, which stay the same
// when a column is renamed. It returns the name under which the step is stored, or "" if the step has no
// changes.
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

// loadStep returns the step that storeStep stored, with the keys of the file if that has been read.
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

// loadStoredStep returns a step as it is stored, with its changes by field name.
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

// storeChanges is like storeStep for changes that do not come from a write.
func (t *Tree) storeChanges(all change.List, schema *table.Schema) (string, error) {
	return t.storeStep(step{Changes: all}, schema)
}

// loadChanges returns the changes that storeChanges or storeStep stored.
func (t *Tree) loadChanges(name string, e *edits) (change.List, error) {
	s, err := t.loadStep(name, e)
	return s.Changes, err
}
