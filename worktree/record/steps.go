package record

import (
	"bytes"
	"encoding/json"
	"slices"

	"aergo/format/docversion"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/table"
	"aergo/table/value"
)

// MaxSteps is how many of aergo's writes to a working file are remembered separately. If there are more, the
// oldest writes are combined, so that none is forgotten.
const MaxSteps = 32

// maxPassedRows is how many rows of a step are remembered once the user has saved a later version. That is
// enough to notice a file that lacks the step.
const maxPassedRows = 256

// Step records one write by aergo to a working file, or one save by its user. Together, a file's steps lead
// from its earlier versions to the current one.
type Step struct {
	Changes change.List `json:"changes"`
	// From is the version identifier that was stored inside a workbook before the write. It is empty if the
	// workbook had no such identifier.
	From   string            `json:"from,omitempty"`
	Origin docversion.Origin `json:"origin,omitzero"` // likewise
	// Authors are the other people whose changes it has brought, as far as they are known.
	Authors []string `json:"authors,omitempty"`
	// Local is set if the changes that aergo wrote to the file are the user's own, such as from a put or a
	// checkout. If the user then overwrites these changes, no colleague's work is undone.
	Local bool `json:"local,omitempty"`
	// IsDeliberate is set if the user has left the earlier version behind, and nothing has arrived: in a
	// save, an undo, or a checkout of an older commit.
	IsDeliberate bool `json:"deliberate,omitempty"`
	// IsCut is set if Changes has only maxPassedRows of the rows.
	IsCut bool `json:"cut,omitempty"`
	// IsBlind is set if the changes name their cells but lack their values, because of an erasure.
	IsBlind bool `json:"blind,omitempty"`
	// Kept lists the lines of a file without a key that have only passed to another row.
	Kept []KeptLine `json:"kept,omitempty"`
}

// KeptLine is a line that a write has passed from one row to another. It holds their encoded keys.
type KeptLine struct {
	From []byte `json:"from"`
	To   []byte `json:"to"`
}

// StoreStep stores s, the record of one write by aergo to a working file. The changes in s are stored under
// the table's internal field names, which stay the same when a column is renamed. It returns the name under
// which s is stored, or "" if s has no changes.
func (r *Record) StoreStep(s Step, schema *table.Schema) (string, error) {
	if len(s.Changes) == 0 {
		return "", nil
	}
	s.Changes = s.Changes.Named(change.NamesIn(schema).Reversed())
	data, err := json.Marshal(s)
	if err != nil {
		return "", err
	}
	return r.contents.Put(data)
}

// LoadStep returns the [Step], the record of one write of a file, that StoreStep has stored under name. If
// the working file has been read (e.File), the keys in the step's changes are spelled as in that file.
func (r *Record) LoadStep(name string, e *importer.Edits) (Step, error) {
	s, err := r.loadStoredStep(name)
	if err != nil || name == "" {
		return s, err
	}
	s.Changes = s.Changes.Named(change.NamesIn(e.Table.Schema))
	if e.File.Rows != nil {
		s.Changes = e.File.Keyed(s.Changes)
	}
	return s, nil
}

// LoadSteps returns the named steps, as LoadStep does.
func (r *Record) LoadSteps(names []string, e *importer.Edits) (steps []Step, err error) {
	steps = make([]Step, len(names))
	for i, name := range names {
		if steps[i], err = r.LoadStep(name, e); err != nil {
			return nil, err
		}
	}
	return steps, nil
}

// loadStoredStep loads the named [Step], the record of one write by aergo to a working file. It returns the
// step as stored, with its changes keyed by field name rather than by the columns' current names.
func (r *Record) loadStoredStep(name string) (s Step, err error) {
	if name == "" {
		return s, nil
	}
	data, err := r.contents.Load(name)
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

// StoreChanges stores a list of changes as StoreStep does, for changes that aergo has not made by writing the
// working file.
func (r *Record) StoreChanges(all change.List, schema *table.Schema) (string, error) {
	return r.StoreStep(Step{Changes: all}, schema)
}

// LoadChanges returns the changes to a working file's rows that StoreChanges or StoreStep has stored under
// name.
func (r *Record) LoadChanges(name string, e *importer.Edits) (change.List, error) {
	s, err := r.LoadStep(name, e)
	return s.Changes, err
}

// MergeSteps combines two of aergo's recorded writes to a file into one: w.Since[i] and the next older write.
func (r *Record) MergeSteps(w *File, e *importer.Edits, i int) error {
	pair, err := r.LoadSteps(w.Since[i:i+2], e)
	if err != nil {
		return err
	}
	later, both := pair[0], pair[1]
	both.Changes = both.Changes.Then(later.Changes)
	both.Kept = append(both.Kept, later.Kept...)
	both.Local, both.IsDeliberate = both.Local && later.Local, both.IsDeliberate && later.IsDeliberate
	both.Authors = AuthorsOf([]Step{both, later})
	name, err := r.StoreStep(both, e.Table.Schema)
	w.Since = slices.DeleteFunc(slices.Replace(w.Since, i, i+2, name), func(s string) bool { return s == "" })
	return err
}

// AuthorsOf returns the other people whose changes some steps have written.
func AuthorsOf(steps []Step) (names []string) {
	for _, s := range steps {
		names = append(names, s.Authors...)
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// AddSave records that the user has saved the file, which ends the list w.Since. The save comes from the
// version before the newest missed steps, which are therefore no part of its past.
func (r *Record) AddSave(w *File, e *importer.Edits, save Step, missed int) error {
	agreed, err := r.LoadChanges(w.Agreed, e)
	if err != nil {
		return err
	}
	steps, err := r.LoadSteps(w.Since[min(missed, len(w.Since)):], e)
	if err != nil {
		return err
	}
	save.Changes = agreed.Then(save.Changes)
	w.Since, w.Passed = nil, w.Passed[max(missed-len(w.Since), 0):]
	w.Agreed, w.Answer, w.WasCounted, w.IsInQuestion = "", "", false, false
	schema := e.Table.Schema.Copy()
	for _, name := range e.Fresh {
		schema.Columns = append(schema.Columns, table.Column{Name: name, ID: e.Table.Schema.NewID(name)})
	}
	return r.AddPassed(w, schema, slices.Insert(steps, 0, save)...)
}

// AddPassed puts steps, newest first, at the front of w.Passed.
func (r *Record) AddPassed(w *File, schema *table.Schema, steps ...Step) error {
	if r.contents.IsInMemory() { // versions from git are never outdated
		return nil
	}
	var names []string
	for _, s := range steps {
		if n := len(s.Changes); n > maxPassedRows {
			s.Changes, s.Kept, s.IsCut = s.Changes[n-maxPassedRows:], nil, true
		}
		name, err := r.StoreStep(s, schema)
		if err != nil {
			return err
		}
		if name != "" {
			names = append(names, name)
		}
	}
	names = append(names, w.Passed...)
	w.Passed = names[:min(len(names), MaxSteps)]
	return nil
}

// TranslateStep stores a step again with other keys, and returns its new name.
func (r *Record) TranslateStep(id string, shown *importer.Table, keys importer.KeyMap) (string, error) {
	s, err := r.LoadStep(id, &importer.Edits{Table: shown})
	if err != nil {
		return "", err
	}
	if s.Changes, err = keys.Translate(s.Changes); err != nil {
		return "", err
	}
	return r.StoreStep(s, shown.Schema)
}

// BlindSteps removes the values from the recorded writes (steps) of a file, since any of the values may have
// been erased. The steps still name the cells that aergo has written. So if an editor that had the file open
// saves the old values over these cells, aergo asks, and an erased value cannot return as an
// edit. Deleted rows that the file has kept lose their values likewise.
func (r *Record) BlindSteps(w *File) (err error) {
	for i, name := range w.Since {
		if w.Since[i], err = r.blindStep(name); err != nil {
			return err
		}
	}
	if w.Deleted != "" {
		w.Deleted, err = r.blindStep(w.Deleted)
	}
	return err
}

// blindStep stores a copy of the named step without its values, and returns the copy's name.
func (r *Record) blindStep(name string) (string, error) {
	s, err := r.loadStoredStep(name)
	if err != nil {
		return name, err
	}
	unknown := value.AppendText(nil, "?") // a change needs two different sides
	for _, row := range s.Changes {
		for j := range row.Fields {
			row.Fields[j].Before, row.Fields[j].After = nil, unknown
		}
	}
	data, err := json.Marshal(Step{Changes: s.Changes, IsBlind: true})
	if err != nil {
		return name, err
	}
	return r.contents.Put(data)
}
