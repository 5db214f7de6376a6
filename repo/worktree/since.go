package worktree

import (
	"bytes"
	"context"
	"slices"

	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/spelling"
	"aergo/contract/value"
	"aergo/repo"
	"aergo/repo/state/key"
)

// place says when a table was as the copy of its file has it. It makes the cost of writing a file follow
// what has changed since, and not the table's size.
type place struct {
	Operation uint64 `json:"operation"`       // the last in the operation log
	Height    uint64 `json:"height"`          // of the head
	Block     string `json:"block,omitempty"` // the head, if nothing was pending
}

// place returns where the repository stands.
func (t *Tree) place(ctx context.Context) (p place, err error) {
	for entry, err := range t.door.Operations(ctx) {
		if err != nil {
			return p, err
		}
		p.Operation = entry.N
		break
	}
	st, err := t.door.Status(ctx)
	edition := uint64(repo.NewEdition)
	if st.Outdated != nil {
		edition = st.Outdated.Edition
	}
	p.Height, t.edition = st.Height, &edition
	if st.Pending == 0 {
		p.Block = st.Head.String()
	}
	return p, err
}

// follow has a reading follow the repository's edition.
func (t *Tree) follow(ctx context.Context, r *Reading) error {
	if t.edition == nil {
		if _, err := t.place(ctx); err != nil {
			return err
		}
	}
	r.edition = *t.edition
	return nil
}

// isCurrent says whether nothing but commits of what was pending has happened since a place. They leave
// the rows as they are.
func (t *Tree) isCurrent(ctx context.Context, since, now place) (bool, error) {
	commits := uint64(0)
	for entry, err := range t.door.Operations(ctx) {
		switch {
		case err != nil:
			return false, err
		case entry.N <= since.Operation:
			return entry.N == since.Operation && now.Height == since.Height+commits, nil
		case entry.Verb != "commit":
			return false, nil
		}
		commits++
	}
	return false, nil
}

// Behind is a file that does not show yet what others have changed in its table.
type Behind struct {
	Path  string `json:"file"`
	Table string `json:"table"`
	Rows  uint64 `json:"rows"` // that have changed; 0 if only the columns have
}

// Behind returns the files that have not been written since others have moved the branch, as by a push, by path. What is pending is the
// user's own and comes with the next commit, so then there are none.
func (t *Tree) Behind(ctx context.Context) (out []Behind, err error) {
	if len(t.record.Files) == 0 {
		return nil, nil
	}
	at, err := t.place(ctx)
	if err != nil || at.Block == "" {
		return nil, err
	}
	for _, name := range paths(t.record.Files) {
		w := t.record.Files[name]
		if _, err := t.stat(name); err != nil || w.Shows.Block == "" || w.Shows.Block == at.Block {
			continue
		}
		if current, err := t.isCurrent(ctx, w.Shows, at); err != nil || current {
			if err != nil {
				return nil, err
			}
			continue
		}
		all, ok, err := t.changedSince(ctx, w)
		if err == nil && (len(all) > 0 || !ok) { // else the block may be gone, after an undo
			out = append(out, Behind{name, w.Table, uint64(len(all))})
		}
	}
	return out, nil
}

// changedSince returns what a table has changed since the block that its file shows, and false if that is
// not all there is to know: the schema has changed as well, or the file shows no block.
func (t *Tree) changedSince(ctx context.Context, w *written) (all changes, ok bool, err error) {
	if ok = w.Shows.Block != ""; !ok {
		return nil, false, nil
	}
	err = t.door.Diff(ctx, w.Shows.Block, "", w.Table, repo.WholeDifferences(ctx, t.door, func(d repo.Difference) error {
		if d.Schema {
			ok = false
			return nil
		}
		tuple, err := key.Encode(d.Key...)
		c := format.Change{Tuple: tuple, Added: d.Kind == repo.Added, Removed: d.Kind == repo.Removed}
		for _, f := range d.Fields {
			c.Fields = append(c.Fields, format.FieldChange{Name: f.Name, Before: shownValue(f.Old), After: shownValue(f.New)})
		}
		all = append(all, c)
		return err
	}))
	return all, ok && err == nil, err // the block may be gone, after an undo and a collection of garbage
}

// theirs returns what a table has other than the copy of its file, in the columns that are wanted. With the
// rows that changedSince has named it reads no others.
func (t *Tree) theirs(ctx context.Context, tableName string, base content, wanted []string, since changes, known bool) (changes, error) {
	b := behind{base: base, wanted: wanted, inFile: reversed(base.names)}
	if known {
		for _, c := range base.keyed(since) {
			b.row(&c, base.rowAt(base.rows.Find(c.Tuple)))
		}
		return b.all, nil
	}

	seen, next, keyed := make([]bool, base.rows.Len()), 0, base.keyer()
	plain := len(base.reading.Dates) == 0 && !slices.ContainsFunc(wanted, func(name string) bool { return b.inFile[name] != name })
	err := t.door.Rows(ctx, tableName, "", repo.WholeRows(ctx, t.door, func(row repo.Row) error {
		tuple := keyed(row.Tuple)
		had := base.rowAt(next, next < len(seen)) // both are in the order of keys, unless those differ in type
		if had == nil || !bytes.Equal(had.tuple, tuple) {
			had = base.rowAt(base.rows.Find(tuple))
		}
		if had != nil {
			seen[had.at], next = true, had.at+1
		}
		if had != nil && plain && bytes.Equal(had.data, row.Data) {
			return nil
		}
		c, data := format.Change{Tuple: bytes.Clone(tuple)}, bytes.Clone(row.Data)
		for _, name := range wanted {
			c.Fields = append(c.Fields, format.FieldChange{Name: name, After: cellIn(data, name)})
		}
		b.row(&c, had)
		return nil
	}))
	for i := range seen {
		if !seen[i] {
			had := base.rowAt(i, true)
			b.row(&format.Change{Tuple: had.tuple, Removed: true}, had)
		}
	}
	return b.all, err
}

// behind collects what the copy of a file lacks.
type behind struct {
	base   content
	wanted []string          // columns, by their names in the table
	inFile map[string]string // their names in the copy
	all    changes
}

// row compares cells that a row has in the table, or its absence, with the row of the copy, nil for none.
func (b *behind) row(now *format.Change, had *row) {
	c := format.Change{Tuple: now.Tuple, Added: had == nil && !now.Removed, Removed: had != nil && now.Removed}
	for _, name := range b.wanted {
		f := format.FieldChange{Name: name}
		if had != nil {
			f.Before = b.base.plain(b.inFile[name], cellIn(had.data, b.inFile[name]))
		}
		if changed := fieldIn(now, name); changed != nil && !now.Removed {
			f.After = changed.After
		} else if !c.Removed {
			continue
		}
		if !spelling.SamePlain(f.Before, f.After) {
			c.Fields = append(c.Fields, f)
		}
	}
	if isSomething(&c) {
		b.all = append(b.all, c)
	}
}

// row is a row of a file.
type row struct {
	at          int
	tuple, data []byte
}

// rowAt returns row i, or nil if it is not there.
func (c content) rowAt(i int, there bool) (out *row) {
	if there {
		_ = c.rows.EachIn(i, i+1, func(_ int, tuple, data []byte) error { // which Sort has read before
			out = &row{i, bytes.Clone(tuple), bytes.Clone(data)}
			return nil
		})
	}
	return out
}

// cellIn returns a cell of an encoded row, nil for an empty one.
func cellIn(row []byte, name string) []byte {
	enc, _ := table.Lookup(row, name)
	return shownValue(enc)
}

// shownValue returns a value as a file has it: null and an empty text are nothing.
func shownValue(enc []byte) []byte {
	if text, isText := value.AsText(enc); isText && len(text) == 0 || value.Absent(enc) || value.KindOf(enc) == value.KindNull {
		return nil
	}
	return enc
}

// keyer returns a function that writes a key as the file has it: a text where its column has texts, though
// the row's key may be an integer, and the other way round.
func (c content) keyer() func(tuple []byte) []byte {
	columns := c.rows.Columns()
	_, cells := c.rows.FieldNames() // which tell no types, unlike JSON
	return func(tuple []byte) []byte {
		comps, err := key.Decode(tuple)
		if err != nil || len(comps) > len(columns) {
			return tuple
		}
		for i := range comps {
			want, stated := table.ComponentType(columns[i].Type)
			if n, ok := spelling.AsInteger(comps[i]); ok && stated && want == key.TypeInt {
				comps[i] = n
			} else if comps[i].Type() == key.TypeInt && (stated || cells) {
				comps[i] = key.Text(comps[i].String())
			}
		}
		return key.Append(nil, comps...)
	}
}

// keyed returns changes with the keys that the file has.
func (c content) keyed(all changes) changes {
	all, keyed := slices.Clone(all), c.keyer()
	for i := range all {
		all[i].Tuple = keyed(all[i].Tuple)
	}
	return all
}
