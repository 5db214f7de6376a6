package importer

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"aergo/format/formats"
	"aergo/format/locale"
	"aergo/format/roworder"
	"aergo/format/spelling"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/editions"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// The fields of rows in query.LayoutTable. Each row has one of them.
const (
	orderField    = "order"    // a roworder.Patch
	spellingField = "spelling" // a change of a spelling.Spelling
)

// Layout is the shared order of rows and the shared spelling of one working file.
//
// It is stored as entries in query.LayoutTable, each under the key (table, path, clock, random text). An
// entry is written once, in a transaction of its own, and at most deleted later. So no two branches ever
// write one cell, and merging them gives the union of their entries without a conflict. The clock is one more
// than the highest that the author had, so the order of keys puts each entry behind those that it builds on.
type Layout struct {
	table, path string
	values      query.ValueReader
	entries     []layoutEntry
	clock       uint64
}

type layoutEntry struct {
	key   []key.Component
	field string
	enc   []byte // may be a long value, which is not read yet
}

// Layouts has the layouts of all working files.
type Layouts struct {
	values query.ValueReader
	byFile map[[2]string]*Layout // by table and path
}

// ReadLayouts returns the layouts with pending changes.
func ReadLayouts(ctx context.Context, api API) (*Layouts, error) {
	all := &Layouts{values: api, byFile: map[[2]string]*Layout{}}
	err := api.Rows(ctx, query.LayoutTable, "", func(row query.Row) error {
		if comps, err := key.Decode(row.Tuple); err == nil && len(comps) == 4 {
			all.Of(comps[0].String(), comps[1].String()).add(comps, row.Data)
		}
		return nil
	})
	if errors.Is(err, query.ErrNoTable) || errors.Is(err, plumbing.ErrOtherTable) {
		err = nil
	}
	return all, err
}

// Of returns the layout of a file.
func (all *Layouts) Of(tableName, path string) *Layout {
	file := [2]string{tableName, path}
	if all.byFile[file] == nil {
		all.byFile[file] = &Layout{table: tableName, path: path, values: all.values}
	}
	return all.byFile[file]
}

func (l *Layout) add(comps []key.Component, row []byte) {
	clock, _ := strconv.ParseUint(comps[2].String(), 10, 62)
	l.clock = max(l.clock, clock)
	for _, field := range []string{orderField, spellingField} {
		if enc, found := table.Lookup(row, field); found {
			l.entries = append(l.entries, layoutEntry{comps, field, bytes.Clone(enc)})
		}
	}
}

// Digest returns a text that changes whenever the layout does.
func (l *Layout) Digest() string {
	h := sha256.New()
	for _, e := range l.entries {
		h.Write(key.Append(nil, e.key...))
		h.Write(e.enc)
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

// each calls fn with the entries of one kind, oldest first. All clones skip an entry that is no bytes, such
// as an erased one, or that fn cannot decode.
func (l *Layout) each(ctx context.Context, field string, fn func(data []byte)) error {
	for _, e := range l.entries {
		if e.field != field {
			continue
		}
		enc, err := l.values.ReadValue(ctx, e.enc)
		if err != nil {
			return fmt.Errorf("layout of %s: %w", l.path, err)
		}
		if data, ok := value.AsBytes(enc); ok {
			fn(data)
		}
	}
	return nil
}

func (l *Layout) load(ctx context.Context) (patches []roworder.Patch, s *spelling.Spelling, err error) {
	s = spelling.New()
	err = l.each(ctx, orderField, func(data []byte) {
		if p, err := roworder.Decode(data); err == nil {
			patches = append(patches, p)
		}
	})
	if err == nil {
		err = l.each(ctx, spellingField, func(data []byte) { _ = s.Apply(data) })
	}
	return patches, s, err
}

// newEntry returns the transaction that adds an entry.
func (l *Layout) newEntry(field string, data []byte) []table.Spec {
	const randomLength = 12
	comps := []key.Component{key.Text(l.table), key.Text(l.path), key.Uint(l.clock + 1), key.Text(rand.Text()[:randomLength])}
	fields := []value.Field{{Name: field, Enc: value.AppendBytes(nil, data)}}
	return []table.Spec{{Code: table.Put, Table: query.LayoutTable, Key: comps, Fields: fields}}
}

// orderTransactions returns the transactions that store a patch, and delete the patches that it replaces.
func (l *Layout) orderTransactions(p roworder.Patch) (all [][]table.Spec) {
	for _, e := range l.entries {
		if p.IsSort() && e.field == orderField {
			all = append(all, []table.Spec{{Code: table.Del, Table: query.LayoutTable, Key: e.key}})
		}
	}
	return append(all, l.newEntry(orderField, p.Encode()))
}

// HasLayout reports whether the layout of files in a format is shared in a repository of an edition.
func HasLayout(formatName string, edition uint64) bool {
	return editions.Of(edition).LongValues && formats.CanReorder(cmp.Or(formatName, csvName))
}

// Adoption says which parts of a file follow the shared layout even where that has no entries. It is zero for
// a file that was added before layouts were shared, which keeps its own until one is stored.
type Adoption struct {
	Order    bool `json:"order,omitempty"`
	Spelling bool `json:"spelling,omitempty"`
}

// LayoutEdit is a saved version of a file, whose layout is to be shared.
type LayoutEdit struct {
	Schema *table.Schema
	File   File
	// Copy is the version that the file descends from. It is unread for a new file.
	Copy     File
	Adoption Adoption
	// IsCurrent says that the copy has the shared layout, and IsStale that the file was saved over it.
	IsCurrent, IsStale bool
}

// Transactions returns the transactions that share the layout of a file.
func (l *Layout) Transactions(ctx context.Context, e LayoutEdit) (all [][]table.Spec, err error) {
	patches, s, err := l.load(ctx)
	if err != nil {
		return nil, err
	}
	after := e.File.version()
	var before roworder.Version
	if e.Copy.Rows != nil {
		before = e.Copy.version()
	}

	var p roworder.Patch
	var needed bool
	isSorted := slices.IsSorted(after.Order)
	switch {
	case e.Copy.Rows == nil:
		p, needed = roworder.Sort(after), !isSorted || len(patches) > 0
	case !e.Adoption.Order && !slices.ContainsFunc(patches, roworder.Patch.IsSort) && !slices.IsSorted(before.Order):
		p, needed = roworder.Sort(after), true
	case e.IsStale:
		p, needed = roworder.NewRows(before, after)
	case len(patches) > 0 || !isSorted:
		p, needed = roworder.Diff(patches, before, after)
	}
	if needed {
		all = l.orderTransactions(p)
	}
	if change := e.spellingChange(s, before.Rows, after); change != nil {
		all = append(all, l.newEntry(spellingField, change))
	}
	return all, nil
}

// spellingChange returns the notes that a file adds to a spelling. It returns nil for a file that cannot be
// taken apart, whose rows are shared all the same.
func (e *LayoutEdit) spellingChange(s *spelling.Spelling, rowsBefore []roworder.Mark, after roworder.Version) []byte {
	d, err := e.File.document(e.Schema, after.Rows, nil)
	if err != nil || d == nil || e.IsStale {
		return nil
	}
	if s.IsEmpty() && e.File.isPlain(d, after.Order) {
		return nil
	}
	if e.IsCurrent || e.Copy.Rows == nil || s.IsEmpty() {
		s.Store(readingNote, e.File.sharedReading(e.Schema))
		err = spelling.Learn(s, d)
	} else {
		err = e.learnEdits(s, d, rowsBefore, after.Rows)
	}
	if err != nil {
		return nil
	}
	return s.Change()
}

func (e *LayoutEdit) learnEdits(s *spelling.Spelling, d spelling.Document, rowsBefore, rowsAfter []roworder.Mark) error {
	old, err := e.Copy.document(e.Schema, rowsBefore, nil)
	if err == nil {
		err = spelling.LearnEdits(s, old, d, rowsBefore, rowsAfter)
	}
	if err == nil && d.HasStyle(s) && !e.File.sharedReading(e.Schema).equal(e.Copy.sharedReading(e.Schema)) {
		s.Store(readingNote, e.File.sharedReading(e.Schema))
	}
	return err
}

// isPlain reports whether a file is written as aergo writes new ones, and so needs no notes.
func (f File) isPlain(d spelling.Document, order []int) bool {
	dialect, opt := f.Rows.Dialect(), f.Options
	if !f.Reading.IsText() || len(dialect.Notations) > 0 || dialect.Preamble+opt.Encoding != "" || opt.Delimiter+opt.Decimal != 0 {
		return false
	}
	plain, err := d.Render(spelling.New(), order)
	return err == nil && bytes.Equal(plain, f.Data)
}

// readingNote names the note with the settings that a file in the shared spelling is read with.
const readingNote = "reading"

type sharedReading struct {
	Encoding  string                   `json:"encoding,omitempty"`
	Delimiter string                   `json:"delimiter,omitempty"`
	Decimal   string                   `json:"decimal,omitempty"`
	Sheet     string                   `json:"sheet,omitempty"`
	Below     int                      `json:"below,omitempty"`
	Layouts   map[string]locale.Layout `json:"layouts,omitempty"` // by field
}

func (r sharedReading) equal(other sharedReading) bool {
	return r.Encoding == other.Encoding && r.Delimiter == other.Delimiter && r.Decimal == other.Decimal &&
		r.Sheet == other.Sheet && r.Below == other.Below && maps.Equal(r.Layouts, other.Layouts)
}

func (f File) sharedReading(schema *table.Schema) sharedReading {
	opt, dialect := f.Options, f.Rows.Dialect()
	r := sharedReading{Encoding: opt.Encoding, Sheet: opt.Sheet, Layouts: renameKeys(dialect.Layouts(), f.fields(schema))}
	if opt.Delimiter != 0 {
		r.Delimiter = string(rune(opt.Delimiter))
	}
	if opt.Decimal != 0 {
		r.Decimal = string(rune(opt.Decimal))
	}
	if opt.LastRow > 0 {
		last, _ := formats.LastLine(f.Format, opt.Sheet, f.Data) // which fails for workbooks only
		r.Below = max(last-opt.LastRow, 0)
	}
	return r
}

// fields returns the field of each of the file's columns. A new column gets the field that it will have.
func (f File) fields(schema *table.Schema) map[string]string {
	fields := map[string]string{}
	for i, c := range f.Rows.Columns() {
		name := cmp.Or(f.Names[c.Name], c.Name)
		if c.Key && i < len(schema.Key) {
			name = schema.Key[i]
		}
		fields[c.Name] = cmp.Or(schema.NewID(name), name)
		if column, found := schema.Column(name); found {
			fields[c.Name] = column.Field()
		}
	}
	return fields
}

func (f File) document(schema *table.Schema, rows []roworder.Mark, columns []string) (spelling.Document, error) {
	names := spelling.Names{Rows: rows, Fields: f.fields(schema), Columns: columns}
	return formats.NewDocument(cmp.Or(f.Format, csvName), f.Data, f.Rows, f.Options, names)
}

func (f File) version() roworder.Version {
	v := roworder.Version{Rows: make([]roworder.Mark, 0, f.Rows.Len()), Order: f.Rows.InputOrder()}
	for tuple := range f.Rows.Keys {
		v.Rows = append(v.Rows, roworder.MarkOf(tuple))
	}
	return v
}

// IsReordered reports whether the user has changed the order of the rows that a file had before.
func (e *Edits) IsReordered() bool {
	if !e.Copy.Rows.Dialect().Unsorted && !e.File.Rows.Dialect().Unsorted {
		return false
	}
	return roworder.IsReordered(e.Copy.version(), e.File.version())
}

// Arrangement is a file in the shared layout.
type Arrangement struct {
	Data     []byte
	Reading  ReadSettings
	Order    []int // of the rows, by their numbers in the earlier version
	Adoption Adoption
}

// Arrange returns a version of the file in the shared layout. columns is as in spelling.Names.
func (l *Layout) Arrange(ctx context.Context, f File, schema *table.Schema, adoption Adoption, columns []string) (Arrangement, error) {
	patches, s, err := l.load(ctx)
	if err != nil {
		return Arrangement{}, err
	}
	v := f.version()
	out := Arrangement{Data: f.Data, Reading: f.Reading, Order: v.Order, Adoption: adoption}
	out.Adoption.Order = adoption.Order || slices.IsSorted(v.Order)
	switch {
	case len(patches) == 0 && slices.IsSorted(v.Order):
	case out.Adoption.Order, slices.ContainsFunc(patches, roworder.Patch.IsSort):
		out.Order = roworder.Arrange(v.Rows, patches)
	}

	d, err := f.document(schema, v.Rows, columns)
	if err != nil {
		return out, err
	}
	if d != nil && (adoption.Spelling || !s.IsEmpty()) {
		out.Reading = f.readingIn(s, schema)
		out.Data, err = d.Render(s, out.Order)
		return out, err
	}
	out.Adoption.Spelling = d != nil && f.isPlain(d, v.Order)
	if !slices.Equal(out.Order, v.Order) {
		out.Data, err = formats.Reorder(f.Format, f.Data, f.Rows, out.Order, f.Options)
	}
	return out, err
}

// readingIn returns the settings with which the file is read once it has a spelling.
func (f File) readingIn(s *spelling.Spelling, schema *table.Schema) ReadSettings {
	var shared sharedReading
	s.Load(readingNote, &shared)
	r := f.Reading.Renamed(nil)
	r.Encoding, r.Delimiter, r.Decimal, r.Sheet, r.Below = shared.Encoding, shared.Delimiter, shared.Decimal, shared.Sheet, shared.Below
	for name, field := range f.fields(schema) {
		if layout, found := shared.Layouts[field]; found {
			r.Layouts[name] = layout
		}
	}
	return r
}
