package worktree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/format/charset"
	"aergo/contract/table/formats"
	"aergo/repo"
)

// Written says what became of a file when the tables had changed.
type Written struct {
	Path, Table string
	Rows        uint64 // that have changed in the file
	Created     bool
	Disputed    []Cell   // that the file keeps as somebody has them there
	Left        error    // why the file was left as it is
	Notes       []string // what people should know of it
	Recoded     string   // the encoding that it had and has no longer, as that lacks a character
}

// Write brings the files to what the tables have now. What somebody has edited and not taken in yet
// stays in them. It returns the files that it has changed or had to leave.
func (t *Tree) Write(ctx context.Context) ([]Written, error) {
	if t.record.None {
		return nil, nil
	}
	ties, err := t.ties(ctx)
	if err != nil || len(ties)+len(t.record.Files) == 0 {
		return nil, err
	}
	release, err := t.acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	if ties, err = t.ties(ctx); err != nil { // somebody may have added a file while this one waited
		return nil, err
	}
	for name, w := range t.record.Files {
		if ties[name] != w.Table { // the file stays, and is nobody's any more
			delete(t.record.Files, name)
		}
	}
	var out []Written
	for _, name := range paths(ties) {
		w, err := t.write(ctx, name, ties[name])
		if err == nil {
			err = t.reform(ctx, &w)
		}
		if (isElsewhere(name) || t.record.Files[name] != nil) && (errors.Is(err, repo.ErrNoTable) || errors.Is(err, ErrKey)) {
			continue // this branch has other tables, or the table has been dropped
		}
		if err != nil {
			w.Left = err
		}
		if w.Rows > 0 || w.Created || w.Left != nil || len(w.Disputed)+len(w.Notes) > 0 {
			out = append(out, w)
		}
	}
	return out, t.save()
}

// write brings one file to what its table has now. If the file's encoding does not have a character of it, the file is in
// UTF-8 from then on.
func (t *Tree) write(ctx context.Context, name, tableName string) (out Written, err error) {
	out, err = t.writeAs(ctx, name, tableName)
	w := t.record.Files[name]
	if w == nil || w.Reading.Encoding == "" || !errors.Is(err, format.ErrEncoding) {
		return out, err
	}
	before := w.Reading.Encoding
	if err := t.recode(name, w); err != nil {
		return out, err
	}
	out, err = t.writeAs(ctx, name, tableName)
	out.Recoded = before
	return out, err
}

// recode writes a file, and the copy of it, in UTF-8 with a mark by which spreadsheets know it.
func (t *Tree) recode(name string, w *written) error {
	enc, _, _ := charset.Named(w.Reading.Encoding)
	if enc == nil {
		return fmt.Errorf("%w: %s", format.ErrEncoding, w.Reading.Encoding)
	}
	recoded := func(data []byte) ([]byte, error) {
		if showsUnicode(data) {
			return data, nil
		}
		text, err := enc.NewDecoder().Bytes(data)
		return append([]byte("\ufeff"), text...), err
	}
	copied, err := t.kept(w.Copy)
	if err != nil {
		return err
	}
	if copied, err = recoded(copied); err != nil {
		return err
	}
	data, err := t.read(name)
	if errors.Is(err, fs.ErrNotExist) {
		data, err = nil, nil
	} else if err == nil {
		data, err = recoded(data)
	}
	if err != nil {
		return err
	}
	w.Reading.Encoding = ""
	if data == nil {
		w.Copy, err = t.keep(copied)
		return err
	}
	return t.store(name, w, copied, data)
}

func (t *Tree) writeAs(ctx context.Context, name, tableName string) (out Written, err error) {
	out = Written{Path: name, Table: tableName}
	if err := t.check(name); err != nil {
		return out, err
	}
	w := t.record.Files[name]
	if w == nil {
		return t.create(ctx, out)
	}
	at, err := t.place(ctx)
	if err != nil {
		return out, err
	}
	_, missing := t.stat(name)
	out.Created = errors.Is(missing, fs.ErrNotExist)
	if !out.Created {
		current, err := t.isCurrent(ctx, w.Shows, at)
		if current {
			w.Shows = at
		}
		if err != nil || current {
			return out, err
		}
	}
	since, known, _ := t.changedSince(ctx, w) // else all rows tell
	if out.Created || !known || len(since) > 0 {
		err = t.catchUp(ctx, &out, w, at.Block, since, known)
	}
	if err == nil {
		w.Shows = at
	}
	return out, err
}

// catchUp brings a file and its copy to what the table has at a block, which is empty if something is
// pending. since and known are what changedSince has said.
func (t *Tree) catchUp(ctx context.Context, out *Written, w *written, block string, since changes, known bool) error {
	e, err := t.edits(ctx, out.Path)
	if err != nil {
		return err
	}
	if err := t.readCopy(ctx, w, e); err != nil {
		return err
	}
	base, err := w.shaped(e.copy, e.schema, &edits{})
	if err != nil {
		return err
	}
	theirs, err := t.theirs(ctx, w.Table, e.copy, columnsOf(base), since, known)
	if err != nil {
		return err
	}
	if !out.Created && len(theirs)+len(e.unseen) == 0 && bytes.Equal(base.data, e.copy.data) {
		delete(t.found, out.Path)
		return t.remember(w, e.copy) // whose cells may be of other types by now
	}
	if e.fault != nil {
		return e.fault
	}

	copied, notes, err := base.edit(theirs)
	if err != nil {
		return err
	}
	m := merge(e.changes, theirs, counters{countersOf(e.schema).columns, t.Own})
	wrote, reading := e.unseen.then(m.forFile), base.reading
	var file []byte
	if e.file.rows == nil {
		copied, reading, err = t.inOrder(ctx, w, block, e, content{data: copied, reading: reading})
		file = copied
	} else if base, err = w.shaped(e.file, e.schema, e); err == nil {
		wrote = base.within(wrote)
		file, notes, err = base.edit(wrote)
	}
	if err != nil {
		return err
	}

	now := *w // the record stays as it is unless the file is written
	now.leave()
	if err := t.step(&now, e, wrote, m.forTable); err != nil {
		return err
	}
	now.Reading, now.Columns = reading, namesIn(e.schema)
	if err := t.identify(ctx, &now, copied, e.schema); err != nil {
		return err
	}
	disputed := withDisputes(e.disputed, m.disputed)
	now.Disputed = withDisputes(w.Disputed, disputed)
	if err = t.intend(w, e, now, copied, intent{File: nameOf(file)}); err == nil {
		err = t.store(out.Path, &now, copied, file)
	}
	if w.Intent = nil; err != nil {
		return err
	}
	out.Rows, out.Disputed, out.Notes = uint64(len(wrote)), disputed, append(e.noteOnVersion(), notes...)
	if added, _, removed := theirs.count(); out.Created {
		out.Rows = uint64(e.copy.rows.Len()) + added - removed
	}
	*w = now
	return nil
}

// inOrder returns what a file that nobody has edited is to hold, and how that is read. next has the right
// rows and columns; they get the order that they had at the block, if that is remembered. In a file that is
// as aergo writes new ones, new columns stand where the table has them.
func (t *Tree) inOrder(ctx context.Context, w *written, block string, e *edits, next content) ([]byte, Reading, error) {
	if i := slices.IndexFunc(w.Past, func(p past) bool { return p.Block == block }); i >= 0 {
		data, err := t.kept(w.Past[i].Copy)
		return data, w.Past[i].Reading, err
	}
	var fresh []string
	for _, column := range e.schema.Columns {
		if w.Columns[column.Field()] == "" {
			fresh = append(fresh, column.Name)
		}
	}
	if len(fresh) == 0 {
		return next.data, next.reading, nil
	}

	plain := written{Reading: Reading{Format: w.Reading.Format, edition: w.Reading.edition}}
	data, _, _, err := t.show(ctx, w.Table, "", w.Reading.Format)
	if now, bad := plain.readOwn(data, e.schema); err == nil && bad == nil && len(data) > 0 {
		narrow, bad := formats.Reshape(now.reading.Format, data, now.rows, format.Shape{Drop: fresh}, now.opt)
		if bad == nil && bytes.Equal(narrow, e.copy.data) {
			next.data = data
		}
	}
	return next.data, next.reading, err
}

// leave remembers what the file held at a block, before that changes.
func (w *written) leave() {
	if at := w.Shows.Block; at != "" {
		w.Past = append([]past{{Block: at, Copy: w.Copy, Reading: w.Reading}}, slices.DeleteFunc(slices.Clone(w.Past), func(p past) bool { return p.Block == at })...)
		w.Past = w.Past[:min(len(w.Past), keptPast)]
	}
}

// store writes a file, and remembers what its table has. The copy is kept first: a file without one
// would count as edited.
func (t *Tree) store(name string, w *written, base, file []byte) error {
	delete(t.found, name)
	id, err := t.keep(base)
	if err != nil {
		return err
	}
	if err := t.put(name, file); err != nil {
		return err
	}
	if string(base) == string(file) {
		return t.wrote(name, w, id)
	}
	w.Copy = id
	w.Bytes, w.Time = 0, 0
	return nil
}

// create writes a file that is not there yet. One that is there becomes the working file if it has what its
// table has; what another one of the name holds nobody knows, so it is left alone.
func (t *Tree) create(ctx context.Context, out Written) (Written, error) {
	at, err := t.place(ctx)
	if err != nil {
		return out, err
	}
	w := &written{Table: out.Table, Shows: at, Reading: Reading{Format: formatOf(out.Path)}}
	data, err := t.read(out.Path)
	if err == nil {
		schema, err := t.schemaAt(ctx, out.Table, "")
		if err != nil {
			return out, err
		}
		if w.Columns = namesIn(schema); t.identify(ctx, w, data, schema) != nil || !t.isTable(ctx, w, data, schema) {
			return out, fmt.Errorf("%w: another file of that name was there before", ErrUntied)
		}
	} else {
		if data, err = t.firstFile(ctx, &out, w); err != nil {
			return out, err
		}
		out.Created = true
		if err := t.root.MkdirAll(path.Dir(out.Path), 0o755); err != nil {
			return out, err
		}
		if err := t.put(out.Path, data); err != nil {
			return out, err
		}
	}
	id, err := t.keep(data)
	if err != nil {
		return out, err
	}
	t.record.Files[out.Path] = w
	return out, t.wrote(out.Path, w, id)
}

// isTable says whether a file has the columns and rows of a table, and no others.
func (t *Tree) isTable(ctx context.Context, w *written, data []byte, schema *table.Schema) bool {
	file, err := w.read(w.Reading, data, schema)
	if err != nil || len(file.rows.Columns()) != len(schema.Columns) || len(file.unknownTo(schema)) > 0 {
		return false
	}
	differ, err := t.theirs(ctx, w.Table, file, columnsOf(file), nil, false)
	return err == nil && len(differ) == 0
}
