package importer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/format"
	"aergo/format/form"
	"aergo/ops/importer/change"
	"aergo/table"
	"aergo/table/value"
)

// File is a parsed version of a file. The zero value is unread, and has no Rows.
type File struct {
	form.File
	Reading ReadSettings // its Dates and Layouts are the file's own
	// Names maps the file's column names to the table's. It lacks key columns and dropped ones. A column that
	// is new to the table maps to itself.
	Names change.Names

	keys func() *keyMatcher // which finds them once
	// tuples returns the encoded keys in ascending order, which it also finds once.
	tuples func() [][]byte

	excerpt *excerpt // nil for a whole file
}

// View says how a file shows a table whose columns may have been renamed since.
type View struct {
	// Columns maps the table's fields to their names in the file.
	Columns change.Names `json:"columns"`
	Reading ReadSettings `json:"reading"`
	// Was holds the column names as of the user's last save, for columns that aergo has renamed since.
	Was change.Names `json:"was,omitempty"`
}

// Read parses a version of the file as r says.
func (v *View) Read(t *Table, r ReadSettings, data []byte) (File, error) {
	then, names := &table.Schema{Key: slices.Clone(t.Schema.Key)}, change.Names{}
	for _, name := range v.Columns {
		names[name] = "" // unless the table still has it
	}
	for _, c := range t.Schema.Columns {
		now, old := c.Name, v.Columns[c.Field()]
		if _, taken := names[now]; old == "" && taken {
			continue // it is newer than the file, in which another column has its name
		}
		c.Name, c.Open = cmp.Or(old, now), false
		if at := slices.Index(t.Schema.Key, now); at >= 0 {
			then.Key[at] = c.Name
		}
		names[c.Name], then.Columns = now, append(then.Columns, c)
	}

	opt, err := r.options(then, t.Edition)
	if err != nil {
		return File{}, err
	}
	f, err := r.readBytes(data, opt)
	if err != nil {
		return f, err
	}

	f.OmitsTitle = HasTitleField(t.Edition)
	_, hasHeader := f.Rows.FieldNames()
	for name, now := range names {
		// JSON without rows leaves no column out.
		if f.Names[name] != "" || !hasHeader && f.Rows.Len() == 0 && !slices.Contains(then.Key, name) {
			f.Names[name] = now
		}
	}
	maps.DeleteFunc(f.Names, func(_, now string) bool { return now == "" })
	return f, nil
}

// ReadOwn is like Read for a version that aergo has written or taken in. It tolerates columns that had other
// types then, even declared ones.
func (v *View) ReadOwn(t *Table, data []byte) (File, error) {
	r := v.Reading
	r.Order = "" // which is said of the file as it is now
	return v.readLoosely(t, r, data, false)
}

// ReadCopy is like ReadOwn for an old version. If a column of texts like 01/02/2024 has become one of dates
// since, the table's rows determine the order of day and month.
func (v *View) ReadCopy(ctx context.Context, t *Table, data []byte) (File, error) {
	r := v.Reading
	r.Order = ""
	f, err := readWithEitherDateOrder(r, func(r ReadSettings) (File, error) {
		return v.readLoosely(t, r, data, true)
	}, func(f File) (change.List, error) {
		return t.Beyond(ctx, f, TableChanges{})
	})
	if err != nil {
		return v.ReadOwn(t, data)
	}
	return f, nil
}

// readLoosely reads a column that does not fit its type by a wider one. With asks, it fails instead where
// dates do not show their order.
func (v *View) readLoosely(t *Table, r ReadSettings, data []byte, asks bool) (File, error) {
	f, err := v.Read(t, r, data)
	var at *format.Error
	if !errors.As(err, &at) || at.Name == "" || len(r.loose) > 2*len(t.Schema.Columns) || asks && errors.Is(err, format.ErrDateOrder) {
		return f, err
	}
	r.loose = append(slices.Clone(r.loose), at.Name)
	return v.readLoosely(t, r, data, asks)
}

// readWithEitherDateOrder reads a file. Where its cells do not show whether the day or the month comes first,
// it takes the order in which fewer cells differ from what is known, and fails if there is none.
func readWithEitherDateOrder(r ReadSettings, read func(ReadSettings) (File, error), differ func(File) (change.List, error)) (File, error) {
	f, doubt := read(r)
	if !errors.Is(doubt, format.ErrDateOrder) {
		return f, doubt
	}
	var both [2]File
	lead := 0 // of the first
	for i, order := range []string{"dmy", "mdy"} {
		var all change.List
		var err error
		r.Order = order
		if both[i], err = read(r); err == nil {
			all, err = differ(both[i])
		}
		if err != nil {
			return f, doubt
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
	return f, doubt
}

// Reread reads other bytes of the same file, with its options.
func (f File) Reread(data []byte) (File, error) {
	out, err := f.Reading.readBytes(data, f.Options)
	out.Names, out.OmitsTitle = f.Names, f.OmitsTitle
	return out, err
}

// HidesKey reports whether the rows have keys that the file does not show.
func (f File) HidesKey() bool { return f.Options.Heads != nil }

// Within returns the changes without the columns that the file lacks, so that columns which the user has
// removed from it stay out.
func (f File) Within(all change.List) change.List {
	has := f.Names.Reversed()
	return all.Where(func(_ *format.Change, c *format.FieldChange) bool { return has[c.Name] != "" })
}

// UnknownTo returns the columns that are new to a table.
func (f File) UnknownTo(schema *table.Schema) (names []string) {
	for _, k := range f.Rows.Columns() {
		if _, known := schema.Column(f.Names[k.Name]); !known && f.Names[k.Name] != "" {
			names = append(names, k.Name)
		}
	}
	return names
}

// row is a row of a file.
type row struct {
	at          int
	tuple, data []byte
}

// rowAt returns row i, or nil if it is not there.
func (f File) rowAt(i int, there bool) (out *row) {
	if there {
		_ = f.Rows.EachIn(i, i+1, func(_ int, tuple, data []byte) error { // which Sort has read before
			out = &row{i, bytes.Clone(tuple), bytes.Clone(data)}
			return nil
		})
	}
	return out
}

func (f File) hasRow(tuple []byte) bool {
	_, there := f.Rows.Find(tuple)
	return there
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
