package importer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"aergo/format"
	"aergo/format/form"
	"aergo/format/keyless"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/ops/importer/change"
	"aergo/table"
	"aergo/table/value"
)

// File is a parsed version of a file. The zero value is unread, and has no Rows.
type File struct {
	form.File
	Reading ReadSettings // with the Dates and Layouts detected in this version
	// Names maps the file's column names to the table's. It lacks key columns and dropped ones. A column that
	// is new to the table maps to itself.
	Names change.Names

	keys func() *keyMatcher // returns the key matcher, which is built on first use
	// tuples returns the encoded keys in ascending order. They are computed on first use.
	tuples func() [][]byte

	excerpt  *excerpt          // nil for a whole file
	snapshot *keyless.Snapshot // of Rows; nil if the table has a key
}

// View maps a file to its table, whose columns may have been renamed since the file was written.
type View struct {
	// Columns maps the table's fields to their names in the file.
	Columns change.Names `json:"columns"`
	Reading ReadSettings `json:"reading"`
	// Was holds the column names as of the user's last save, for columns that aergo has renamed since.
	Was change.Names `json:"was,omitempty"`
}

// Read parses a version of the file with the settings r.
func (v *View) Read(t *Table, r ReadSettings, data []byte) (File, error) {
	fileSchema, names := &table.Schema{Key: slices.Clone(t.Schema.Key)}, change.Names{}
	for _, name := range v.Columns {
		names[name] = "" // filled in below if the table still has the column
	}
	for _, c := range t.Schema.Columns {
		now, old := c.Name, v.Columns[c.Field()]
		if _, taken := names[now]; old == "" && taken {
			continue // the column is newer than the file, which uses its name for another column
		}
		c.Name, c.Open = cmp.Or(old, now), false
		if at := slices.Index(t.Schema.Key, now); at >= 0 {
			fileSchema.Key[at] = c.Name
		}
		names[c.Name], fileSchema.Columns = now, append(fileSchema.Columns, c)
	}

	opt, err := r.options(fileSchema)
	if err != nil {
		return File{}, err
	}
	opt.Cache, r.formerKey = t.Cache, ""
	if name := t.formerKey(); name != "" {
		r.formerKey = names.Reversed()[name]
	}
	f, err := r.readBytes(data, opt)
	if err != nil {
		return f, err
	}

	if now, isNewer := v.withNewNamesOf(f, t.Schema); isNewer {
		return now.Read(t, r, data)
	}

	f.OmitsTitle = true
	_, hasHeader := f.Rows.FieldNames()
	for name, now := range names {
		// A JSON file without rows shows no columns, so treat it as having all of them.
		if f.Names[name] != "" || !hasHeader && f.Rows.Len() == 0 && !slices.Contains(fileSchema.Key, name) {
			f.Names[name] = now
		}
	}
	maps.DeleteFunc(f.Names, func(_, now string) bool { return now == "" })
	return f, nil
}

// withNewNamesOf returns v with the table's names for the renamed columns that a document already has under
// these names. A document is read with all columns of its view, so it would otherwise seem to have both.
func (v *View) withNewNamesOf(f File, schema *table.Schema) (_ View, isNewer bool) {
	if _, hasHeader := f.Rows.FieldNames(); hasHeader {
		return *v, false
	}
	now, used, fields := View{Columns: v.Columns.Clone()}, sync.OnceValue(f.usedColumns), v.Columns.Reversed()
	for _, c := range schema.Columns {
		if old := v.Columns[c.Field()]; old != "" && fields[c.Name] == "" && used()[c.Name] && !used()[old] {
			now.Columns[c.Field()], isNewer = c.Name, true
		}
	}
	return now, isNewer
}

// CheckNames fails if the file has a column of the table twice: under its old name, and under its new one.
func (f File) CheckNames() error {
	if len(f.Names.Reversed()) < len(f.Names) {
		return hint.With(fmt.Errorf("%w: two of the file's columns match the same column of the table", edit.ErrColumns),
			"rename one of them in the file; aergo schema TABLE shows the table's columns")
	}
	return nil
}

// ReadOwn is like Read for an earlier version of the file, which aergo has written or imported. It tolerates
// columns whose types have changed since then, even columns with a declared type.
func (v *View) ReadOwn(t *Table, data []byte) (File, error) {
	r := v.Reading.Stored()
	r.Order = "" // Order applies only to the current version of the file
	return v.readLoosely(t, r, data, false)
}

// ReadCopy is like ReadOwn for an old version of the file. If a text column with cells like 01/02/2024 has
// since become a date column, the table's rows determine the order of day and month.
func (v *View) ReadCopy(ctx context.Context, t *Table, data []byte) (File, error) {
	r := v.Reading.Stored()
	r.Order = ""
	f, err := readWithEitherDateOrder(r, func(r ReadSettings) (File, error) {
		return v.readLoosely(t, r, data, true)
	}, func(f File) (change.List, error) {
		return t.Beyond(ctx, f, TableChanges{})
	})
	if err != nil {
		if f, err = v.ReadOwn(t, data); err != nil {
			return f, err
		}
	}
	return f, f.CheckNames()
}

// readLoosely is like Read, but retries with a wider type for a column whose cells do not fit its type. If
// needsDateOrder is set, it fails instead when the order of day and month is ambiguous.
func (v *View) readLoosely(t *Table, r ReadSettings, data []byte, needsDateOrder bool) (File, error) {
	f, err := v.Read(t, r, data)
	at, ok := errors.AsType[*format.Error](err)
	if !ok || at.Name == "" || len(r.loose) > 2*len(t.Schema.Columns) ||
		needsDateOrder && errors.Is(err, format.ErrDateOrder) {
		return f, err
	}
	r.loose = append(slices.Clone(r.loose), at.Name)
	return v.readLoosely(t, r, data, needsDateOrder)
}

// readWithEitherDateOrder reads a file. If its cells do not show whether the day or the month comes first, it
// tries both orders and picks the one for which differ reports fewer changed cells. It fails if they tie.
func readWithEitherDateOrder(r ReadSettings, read func(ReadSettings) (File, error), differ func(File) (change.List, error)) (File, error) {
	f, firstErr := read(r)
	if !errors.Is(firstErr, format.ErrDateOrder) {
		return f, firstErr
	}
	var both [2]File
	lead := 0 // how many fewer cells differ with dmy than with mdy
	for i, order := range []string{"dmy", "mdy"} {
		var all change.List
		var err error
		r.Order = order
		if both[i], err = read(r); err == nil {
			all, err = differ(both[i])
		}
		if err != nil {
			return f, firstErr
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
	return f, firstErr
}

// Reread parses another version of the file with the options of f.
func (f File) Reread(data []byte) (File, error) {
	out, err := f.Reading.readBytes(data, f.Options)
	out.Names, out.OmitsTitle = f.Names, f.OmitsTitle
	return out, err
}

// HidesKey reports whether the rows have keys that the file does not show.
func (f File) HidesKey() bool { return f.Options.Heads != nil }

// Within removes from the changes all columns that the file lacks, so that applying them does not bring back
// a column that the user has deleted from the file.
func (f File) Within(all change.List) change.List {
	has := f.Names.Reversed()
	return all.Where(func(_ *format.Change, c *format.FieldChange) bool { return has[c.Name] != "" })
}

// WithRoomFor returns f, ready to take values in all columns of a schema but the deleted ones. JSON has no
// header, so it lacks a column until a row has such a member.
func (f File) WithRoomFor(schema *table.Schema, deleted []string) File {
	if _, hasHeader := f.Rows.FieldNames(); hasHeader {
		return f
	}
	has := f.Names.Reversed()
	f.Names = f.Names.Clone()
	for _, c := range schema.Columns {
		if has[c.Name]+f.Names[c.Name] == "" && !slices.Contains(schema.Key, c.Name) && !slices.Contains(deleted, c.Name) {
			f.Names[c.Name] = c.Name
		}
	}
	return f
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

// row is one row of a file, with its position, its encoded key and its encoded fields.
type row struct {
	at          int
	tuple, data []byte
}

// rowAt returns row i, or nil if found is false. It takes the results of a lookup directly.
func (f File) rowAt(i int, found bool) (out *row) {
	if found {
		_ = f.Rows.EachIn(i, i+1, func(_ int, tuple, data []byte) error { // cannot fail: Sort has already read the rows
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

// shownValue returns a value as a file shows it: null, an absent value and an empty text all become nil.
func shownValue(enc []byte) []byte {
	if text, isText := value.AsText(enc); isText && len(text) == 0 || value.Absent(enc) || value.KindOf(enc) == value.KindNull {
		return nil
	}
	return enc
}
