package worktree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/spelling"
	"aergo/repo"
)

// edits is what somebody has changed in a file since it was written or taken in.
type edits struct {
	schema     *table.Schema // as it is now
	copy, file content       // without rows if there was no need to read them
	missing    bool          // the file is not there
	fault      error         // why it cannot be read

	changes changes   // from the copy to the file, had that been saved with what is unseen
	fresh   []string  // columns that the table does not have
	renamed []Renamed // columns that it has under another name
	notes   []string  // on what a spreadsheet alone has changed

	hasNewForm bool // somebody has changed the file's form
	hasOldForm bool // it was saved with the one that aergo has replaced

	wasCalled map[string]string // names of columns, by field, that the file has from an earlier version
	saved     bool              // the file has other rows than aergo wrote last
	unseen    changes           // what aergo has written into the file, and it was saved without
	disputed  []Cell            // that aergo has written, and that are edited in the older version as well
	returned  Cell              // the one cell that was edited, if it goes back to what it was before aergo wrote it
}

// edits is compare for a file that has not been compared yet.
func (t *Tree) edits(ctx context.Context, name string) (e *edits, err error) {
	if e = t.found[name]; e == nil {
		if e, err = t.compare(ctx, name, false, true); err == nil {
			t.found[name] = e
		}
	}
	return e, err
}

// compare compares a file with what was written into it last. With asIs no column counts as renamed, and no
// key as one that has lost its zeros. mayBeOld says that the file may descend from an earlier version.
func (t *Tree) compare(ctx context.Context, name string, asIs, mayBeOld bool) (*edits, error) {
	w, e := t.record.Files[name], &edits{}
	if _, err := t.stat(name); err != nil {
		e.missing = true
		return e, nil
	}
	data, edited, err := t.file(name, w)
	if err != nil || !edited && (w.Ahead == "" || data == nil) {
		return e, err
	}
	if err := t.readCopy(ctx, w, e); err != nil {
		return nil, err
	}

	r := e.copy.reading // which knows how dates were written, and the columns that do not fit
	if r.Order = w.Reading.Order; e.readFile(w, r, data, asIs) && !asIs {
		e.fault = e.rename(w)
	}
	if e.fault == nil {
		e.fault = e.compareForms(name, w)
	}
	if e.fault != nil {
		return &edits{schema: e.schema, copy: e.copy, fault: e.fault}, nil
	}
	if e.saved = true; !mayBeOld {
		return e, e.find()
	}
	if err := e.find(); err != nil {
		return nil, err
	}
	return e, t.descend(w, e)
}

// readCopy reads the schema and the copy, unless that has been done.
func (t *Tree) readCopy(ctx context.Context, w *written, e *edits) (err error) {
	if e.copy.rows != nil {
		return nil
	}
	if e.schema, err = t.schemaAt(ctx, w.Table, ""); err != nil {
		return err
	}
	if err := errors.Join(t.follow(ctx, &w.Reading), t.recall(w)); err != nil {
		return err
	}
	data, err := t.kept(w.Copy)
	if err != nil {
		return err
	}

	// A column of texts like 01/02/2024 may have become one of dates since.
	r := w.Reading
	r.Order = ""
	e.copy, err = inEitherOrder(r, func(r Reading) (content, error) { return w.readLoosely(r, data, e.schema, true) }, func(c content) (changes, error) {
		return t.theirs(ctx, w.Table, c, columnsOf(c), nil, false)
	})
	if err != nil {
		e.copy, err = w.readOwn(data, e.schema)
	}
	return err
}

// readFile reads the file beside its copy, and says whether it can be read. Keys that have lost their zeros
// are those that they were, unless they are to be taken as they are.
func (e *edits) readFile(w *written, r Reading, data []byte, asIs bool) bool {
	e.file, e.fault = inEitherOrder(r, func(r Reading) (content, error) { return w.read(r, data, e.schema) }, func(c content) (changes, error) {
		return between(e.copy, c)
	})
	if e.fault == nil && !asIs {
		e.file = e.file.resaved(e.copy)
	}
	return e.fault == nil
}

// inEitherOrder reads a file. Where its cells do not show whether the day or the month comes first, it takes
// the order in which fewer cells differ from what is known, and fails if there is none.
func inEitherOrder(r Reading, read func(Reading) (content, error), differ func(content) (changes, error)) (content, error) {
	c, doubt := read(r)
	if !errors.Is(doubt, format.ErrDateOrder) {
		return c, doubt
	}
	var both [2]content
	lead := 0 // of the first
	for i, order := range []string{"dmy", "mdy"} {
		var all changes
		var err error
		r.Order = order
		if both[i], err = read(r); err == nil {
			all, err = differ(both[i])
		}
		if err != nil {
			return c, doubt
		}
		for j := range all {
			lead += (2*i - 1) * len(all[j].Fields)
		}
	}
	switch {
	case lead > 0:
		return both[0], nil
	case lead < 0:
		return both[1], nil
	}
	return c, doubt
}

// find finds the edits, once copy and file have been read.
func (e *edits) find() (err error) {
	if e.copy, err = e.copy.withKeysOf(e.file); err != nil {
		return err
	}
	if e.file, err = e.file.withKeysOf(e.copy); err != nil {
		return err
	}
	all, err := between(e.copy, e.file)
	if err != nil {
		return err
	}
	all, e.notes = edited(e.copy, e.file, all)

	// A column that the table has dropped stays as a new one if somebody has edited it.
	for _, c := range all {
		for _, f := range c.Fields {
			if !c.Removed && e.file.names[f.Name] == "" {
				e.file.names[f.Name] = f.Name
			}
		}
	}
	e.fresh, e.changes = e.file.unknownTo(e.schema), e.inTable(all)
	if len(reversed(e.file.names)) < len(e.file.names) {
		e.fault, e.changes = fmt.Errorf("%w: two of its columns stand for one of the table", repo.ErrColumns), nil
	}
	return nil
}

// inTable returns the changes between copy and file by the table's names of columns. It adds those in the
// columns that the copy has under another name, or not at all.
func (e *edits) inTable(all changes) changes {
	before := reversed(e.copy.names)
	all = all.where(func(c *format.Change, f *format.FieldChange) bool {
		was, is := e.copy.names[f.Name], e.file.names[f.Name]
		if f.Name = is; c.Removed {
			f.Name = was
		}
		return f.Name != "" && (c.Added || c.Removed || was == is)
	})

	for _, k := range e.file.rows.Columns() {
		name := e.file.names[k.Name]
		if name == "" || before[name] == k.Name {
			continue
		}
		var more changes
		_ = e.file.rows.Each(func(_ int, tuple, data []byte) error { // which Sort has read before
			if had := e.copy.rowAt(e.copy.rows.Find(tuple)); had != nil {
				f := format.FieldChange{Name: name, Before: e.copy.plain(before[name], cellIn(had.data, before[name]))}
				if f.After = bytes.Clone(e.copy.plain(before[name], cellIn(data, k.Name))); !spelling.SamePlain(f.Before, f.After) {
					more = append(more, format.Change{Tuple: had.tuple, Fields: []format.FieldChange{f}})
				}
			}
			return nil
		})
		all = all.then(more)
	}
	return all
}

// between returns the rows that differ between two versions, by their own names of the columns that both
// have.
func between(a, b content) (all changes, err error) {
	err = format.Changes(a.rows, b.rows, func(c format.Change) error {
		c.Fields = slices.DeleteFunc(c.Fields, func(f format.FieldChange) bool { return spelling.SamePlain(f.Before, f.After) })
		if isSomething(&c) {
			all = append(all, c)
		}
		return nil
	})
	return all, err
}

// withKeysOf returns the file with keys that compare with those of another version, which may be wider.
func (c content) withKeysOf(other content) (content, error) {
	opt, wider := c.opt, false
	opt.Types = maps.Clone(opt.Types)
	for i, name := range opt.Key {
		has := c.rows.Columns()[i].Type
		if to := has.Join(other.rows.Columns()[i].Type); to != has {
			opt.Types[name], wider = to, true
		}
	}
	if !wider {
		return c, nil
	}
	return c.again(c.data, opt)
}

// unknownTo returns the columns that are new to a table.
func (c content) unknownTo(schema *table.Schema) (names []string) {
	for _, k := range c.rows.Columns() {
		if _, known := schema.Column(c.names[k.Name]); !known && c.names[k.Name] != "" {
			names = append(names, k.Name)
		}
	}
	return names
}

// columnsOf returns the table's names of the columns that versions of a file have, ascending.
func columnsOf(versions ...content) (names []string) {
	for _, c := range versions {
		names = slices.AppendSeq(names, maps.Values(c.names))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// misses says whether the file lacks a column since it was saved over it.
func (e *edits) misses(column string) bool {
	return len(e.unseen) > 0 && reversed(e.file.names)[column] == "" &&
		slices.ContainsFunc(e.unseen, func(c format.Change) bool { return fieldIn(&c, column) != nil })
}

// allNotes returns what people should know of how the edits were found.
func (e *edits) allNotes() []string {
	notes := slices.Concat(e.noteOnVersion(), e.notesOnEdits(), e.notesOnDates(), e.file.styles(), e.notes)
	if len(e.fresh) > 0 {
		notes = append(notes, e.noteOnColumns())
	}
	return notes
}

// noteOnVersion says which version the file was taken to descend from, where there was a choice.
func (e *edits) noteOnVersion() []string {
	if back := e.back(); len(back) > 0 {
		return []string{fmt.Sprintf("it was saved over newer rows, and the table keeps %d of its cells and rows: %s; to change them, edit again and use aergo add --as-is", len(back), back[0])}
	}
	if c := e.returned; c.Field != "" {
		return []string{fmt.Sprintf("%s %s goes back from %q to %q", c.Key, c.Field, c.Table, c.File)}
	}
	return nil
}
