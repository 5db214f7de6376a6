// Package display decides how people see the rows of a table: values look as they do in the table's file, and
// rows have names. The formats come from the file's shared form (see package form), so a clone or a daemon
// without the file shows the same.
//
// Formats only decorate. If a form is missing from a partial clone or is damaged, values are shown plain.
package display

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"

	"aergo/format/form"
	"aergo/format/locale"
	"aergo/format/workbook"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// Revision reads and caches the formats of tables at a revision. It is not safe for concurrent use.
type Revision struct {
	cache  *Cache
	reader *query.Reader
	rev    string
	tables map[string]*Table
}

// At returns the formats at a revision.
func (c *Cache) At(reader *query.Reader, rev string) *Revision {
	return &Revision{cache: c, reader: reader, rev: rev, tables: map[string]*Table{}}
}

// Table holds the formats of a table. The zero value shows all values plain.
type Table struct {
	Schema *table.Schema // nil if the table has none
	Form   object.Hash   // changes whenever the formats do
	File   *File         // nil if no working file holds the table

	// These maps are keyed by stored field name, since columns can be renamed after the form was stored.
	notations map[string]locale.Style
	positions map[string]int // negative, so that fields missing from the file sort last
	numbers   map[string]*workbook.ColumnFormat
	hasComma  bool // the file uses a decimal comma
}

// Table returns the formats in which a table's values are displayed. A table that does not exist has no
// formats.
func (r *Revision) Table(ctx context.Context, name string) (*Table, error) {
	if t, ok := r.tables[name]; ok {
		return t, nil
	}
	t := &Table{}
	rows, err := r.reader.Table(ctx, name, r.rev)
	if err == nil {
		t.Schema = rows.Schema
		err = r.readForm(ctx, name, t)
	}
	if err != nil && !errors.Is(err, query.ErrNoTable) && !plumbing.IsLacking(err) {
		return nil, err
	}
	r.tables[name] = t
	return t, nil
}

// readForm fills t from the form of the working file that holds the named table.
func (r *Revision) readForm(ctx context.Context, name string, t *Table) error {
	files, err := r.reader.Table(ctx, query.TrackedFilesTable, r.rev)
	if err != nil {
		return err
	}

	// The table of tracked files refers to a table by its ID, the name that it was created with, even after
	// the table has been renamed.
	state, err := r.reader.State(ctx, r.rev)
	if err != nil {
		return err
	}
	id, err := state.TableID(ctx, name)
	if err != nil {
		return err
	}

	source := formSource{
		isTable: func(known string) bool { return known == name || known == id },
		load:    func(enc []byte) ([]byte, error) { return r.reader.ReadValue(ctx, enc) },
	}
	c := files.Rows(ctx)
	for ok := c.Seek(nil, nil); ok; ok = c.Next() {
		source.files = append(source.files, newTrackedFile(c.Tuple(), c.Stored()))
	}
	if err := c.Err(); err != nil {
		return err
	}
	return r.cache.fill(t, source)
}

// formSource has the tracked files of a revision, among which a table's form is looked for.
type formSource struct {
	files   []File
	isTable func(id string) bool
	load    func(enc []byte) ([]byte, error) // reads a value that may be stored outside its row
}

// fill gives t the formats of the working file that holds its table. A file's row names only its main table,
// so the other sheets of workbooks are searched last.
func (c *Cache) fill(t *Table, source formSource) error {
	var own, others []File
	for _, file := range source.files {
		isOwn := source.isTable(file.Table)
		if isOwn && t.File == nil {
			t.File = &file
		}
		switch {
		case file.IsWorkbook && isOwn:
			own = append(own, file)
		case file.IsWorkbook:
			others = append(others, file)
		case isOwn && file.hasLayout:
			f, err := form.FromRow(file.Row, source.load)
			t.useLayout(f.Layout)
			t.Form = object.Sum(file.Row)
			return err
		}
	}

	for _, file := range append(own, others...) {
		tables, err := c.numberFormats(file, source.load)
		if err != nil {
			return err
		}
		for _, id := range slices.Sorted(maps.Keys(tables)) {
			if source.isTable(id) {
				t.numbers, t.Form, t.File = tables[id], object.Sum(file.Row), &file
				return nil
			}
		}
	}
	return nil
}

func (t *Table) useLayout(l form.Layout) {
	t.notations, t.positions, t.hasComma = map[string]locale.Style{}, map[string]int{}, l.Decimal == ","
	for name, style := range l.Notations {
		t.notations[cmp.Or(l.Fields[name], name)] = style
		t.hasComma = t.hasComma || style.Decimal == ","
	}
	for i, name := range l.Columns {
		t.positions[cmp.Or(l.Fields[name], name)] = i - len(l.Columns)
	}
}

// Column holds the formats of a column's cells. The zero value shows them plain. It is safe for concurrent
// use.
type Column struct {
	// Position orders the columns as their CSV file or workbook does. For a table without one, it is the same
	// for all columns.
	Position int

	notation locale.Style
	numbers  *workbook.ColumnFormat
	hasTexts bool
}

// Column returns the formats of the column with a name.
func (t *Table) Column(name string) Column {
	stated, ok := t.Schema.Column(name)
	if !ok {
		stated = table.Column{Name: name}
	}
	field := stated.Field()
	c := Column{Position: t.positions[field], notation: t.notations[field], numbers: t.numbers[field]}
	if c.numbers != nil {
		c.Position = math.MinInt32 + c.numbers.Column // negative, like positions
	}
	if t.hasComma && c.notation == (locale.Style{}) && stated.Type.IsNumber() {
		c.notation.Decimal = ","
	}
	c.hasTexts = stated.Type == value.TypeText
	return c
}

// CompareColumns orders two columns as the table's file does or, failing that, as its schema does. Unknown
// fields sort last, and compare equal.
func (t *Table) CompareColumns(a, b string) int {
	return cmp.Or(cmp.Compare(t.Column(a).Position, t.Column(b).Position), cmp.Compare(t.schemaPosition(a), t.schemaPosition(b)))
}

func (t *Table) schemaPosition(name string) uint {
	if t.Schema == nil {
		return 0
	}
	return uint(slices.IndexFunc(t.Schema.Columns, func(c table.Column) bool { return c.Name == name })) // -1 wraps to the maximum
}

// Format returns the format of the column's cell in the row with the encoded key tuple. A nil tuple means a
// new row.
func (c Column) Format(tuple []byte) Format {
	switch {
	case c.numbers == nil:
		return Format{Notation: c.notation}
	case c.hasTexts && c.numbers.HoldsText(tuple):
		return Format{}
	case c.hasTexts: // its texts stay as typed, even if they look like dates
		return Format{Number: c.numbers.Of(tuple), AmongTexts: true}
	}
	return Format{Number: c.numbers.Of(tuple), TextDates: c.numbers.TextDates}
}

// HasFormats reports whether any cell of the column has a non-zero Format.
func (c Column) HasFormats() bool { return c.numbers != nil || c.notation != locale.Style{} }
