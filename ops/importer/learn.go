package importer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/locale"
	"aergo/format/roworder"
	"aergo/format/spelling"
	"aergo/table"
	"aergo/table/value"
)

// LayoutEdit is a version of a file that the user has saved, and whose row order and formatting are to be
// stored for all clones.
type LayoutEdit struct {
	Schema *table.Schema
	File   File
	// Copy is the stored version of the file from which the user's edits started. It is the zero File if the
	// file is new.
	Copy     File
	Adoption Adoption
	// IsCurrent is true if Copy has the layout that the repository currently stores for all clones. IsStale
	// is true if the user has edited a version older than Copy, and saved it in place of Copy.
	IsCurrent, IsStale bool
}

// Transactions returns the transactions that store a file's layout in the repository, for all clones to use.
// If only cells were edited, it costs one pass over the text of the rows.
func (l *Layout) Transactions(ctx context.Context, e LayoutEdit) (all [][]table.Spec, err error) {
	patches, s, err := l.load(ctx)
	if err != nil {
		return nil, err
	}
	var old []int
	if e.Copy.Rows != nil {
		old = pairRows(e.Copy, e.File)
	}
	if e.File.IsExcerpt() {
		if err := e.File.checkOrder(patches, e.Adoption, hasSameRows(e.Copy, e.File)); err != nil {
			return nil, err
		}
	}
	marks := e.File.marks()
	if p, needed := e.orderChange(patches, old, marks); needed {
		all = l.orderTransactions(p)
	}
	change, err := e.styleChange(s, marks)
	if errors.Is(err, ErrExcerpt) {
		return nil, err
	}
	if err == nil && change != nil { // if the spelling cannot be parsed, still share the rows
		all = append(all, l.newEntry(spellingField, change))
	}
	return all, nil
}

// orderChange returns a patch that turns the stored order of the rows into their order in the file, and
// reports whether a patch is needed. The parameter patches holds the earlier patches, which define the stored
// order.
func (e *LayoutEdit) orderChange(patches []roworder.Patch, old []int, marks func() []roworder.Mark) (p roworder.Patch, needed bool) {
	order := e.File.Rows.InputOrder()
	if len(patches) == 0 && slices.IsSorted(order) && (e.Copy.Rows == nil || e.Adoption.Order) {
		return p, false
	}
	after := func() roworder.Version { return roworder.Version{Rows: marks(), Order: order} }
	if e.Copy.Rows == nil {
		return roworder.Sort(after()), true
	}

	before := roworder.Version{Order: e.Copy.Rows.InputOrder()}
	switch {
	case !e.Adoption.Order && !slices.ContainsFunc(patches, roworder.Patch.IsSort) && !slices.IsSorted(before.Order):
		return roworder.Sort(after()), true
	case slices.EqualFunc(before.Order, order, func(was, row int) bool { return old[row] == was }),
		len(patches) == 0 && slices.IsSorted(order):
		return p, false
	}
	before.Rows = e.Copy.marksFrom(marks(), old)
	if e.IsStale {
		return roworder.NewRows(before, after())
	}
	return roworder.Diff(patches, before, after())
}

// styleChange returns the encoded notes that make s, the shared style, describe the saved file.
func (e *LayoutEdit) styleChange(s *spelling.Spelling, marks func() []roworder.Mark) ([]byte, error) {
	d, err := e.File.document(e.Schema, marks)
	if err != nil || d == nil || e.IsStale {
		return nil, err
	}
	if e.File.IsExcerpt() && !(e.IsCurrent && e.Adoption.Spelling) {
		return nil, ErrExcerpt
	}
	if s.IsEmpty() && e.File.isPlain(d, leadingRows(e.File)) {
		return nil, nil
	}

	if !e.IsCurrent && e.Copy.Rows != nil && !s.IsEmpty() { // others have changed the style: only a new one replaces theirs
		before, err := e.Copy.document(e.Schema, marks)
		if err != nil || before == nil {
			return nil, err
		}
		own := spelling.New()
		if bytes.Equal(e.Copy.learnStyle(own, before, e.Schema), e.File.learnStyle(own, d, e.Schema)) {
			return nil, nil
		}
	}
	change := e.File.learnStyle(s, d, e.Schema)
	if e.File.IsExcerpt() && change != nil {
		return nil, ErrExcerpt
	}
	return change, nil
}

// learnStyle records in s the style of f, whose document is d, and returns all changes of s.
func (f File) learnStyle(s *spelling.Spelling, d spelling.Document, schema *table.Schema) []byte {
	s.Store(readingNote, f.sharedSettings(schema))
	d.LearnStyle(s)
	return s.Change()
}

// leadingRows returns the rows from which a file's style is inferred.
func leadingRows(f File) spelling.RowSet {
	rows := make(spelling.RowSet, f.Rows.Len())
	for _, row := range f.Rows.InputOrder()[:min(len(rows), spelling.SampleRows)] {
		rows[row] = true
	}
	return rows
}

// isPlain reports whether some rows of a file, and the text around them, are written as aergo writes new
// files, so that no style needs to be stored.
func (f File) isPlain(d spelling.Document, rows spelling.RowSet) bool {
	dialect, opt := f.Rows.Dialect(), f.Options
	if !f.Reading.IsText() || len(dialect.Notations) > 0 || dialect.Preamble+opt.Encoding != "" || opt.Delimiter+opt.Decimal != 0 {
		return false
	}
	plain, err := d.Render(spelling.New(), spelling.Target{Order: f.Rows.InputOrder(), Rows: rows})
	return err == nil && bytes.Equal(plain.Data, f.Data)
}

// readingNote is the name under which the sharedSettings of a file are stored in its [spelling.Spelling].
const readingNote = "reading"

// sharedSettings holds the settings for reading a file that all clones share.
type sharedSettings struct {
	Encoding     string                   `json:"encoding,omitempty"`
	Delimiter    string                   `json:"delimiter,omitempty"`
	Decimal      string                   `json:"decimal,omitempty"`
	Sheet        string                   `json:"sheet,omitempty"`
	HasHeaderRow bool                     `json:"header_row,omitempty"` // the header row is given, not detected by its names
	Layouts      map[string]locale.Layout `json:"layouts,omitempty"`    // by field
}

func (f File) sharedSettings(schema *table.Schema) sharedSettings {
	opt, dialect := f.Options, f.Rows.Dialect()
	r := sharedSettings{
		Encoding: opt.Encoding, Sheet: opt.Sheet, HasHeaderRow: opt.HeaderRow > 0, Layouts: renameKeys(dialect.Layouts(), f.fields(schema)),
	}
	if opt.Delimiter != 0 {
		r.Delimiter = string(rune(opt.Delimiter))
	}
	if opt.Decimal != 0 {
		r.Decimal = string(rune(opt.Decimal))
	}
	return r
}

// fields maps the name of each of the file's columns to the name of the field that stores the column in rows.
// For a column that is not in the table yet, it gives the field name that the column will get.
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

// document parses the file into a spelling.Document. The function marks returns the hashes that identify the
// file's rows. It may be nil if the caller neither reads nor writes recorded spellings.
func (f File) document(schema *table.Schema, marks func() []roworder.Mark) (spelling.Document, error) {
	names := spelling.Names{Row: func(i int) roworder.Mark { return marks()[i] }, Fields: f.fields(schema)}
	names.Decimals = map[string]int{}
	for _, c := range schema.Columns {
		if c.Type == value.TypeDecimal {
			names.Decimals[c.Field()] = int(c.Digits)
		}
	}
	return formats.NewDocument(cmp.Or(f.Format, csvName), f.Data, f.Rows, f.Options, names)
}

func tuplesOf(rows *format.Table) [][]byte {
	var all []byte
	tuples := make([][]byte, 0, rows.Len())
	for tuple := range rows.Keys {
		all = append(all, tuple...)
		tuples = append(tuples, all[len(all)-len(tuple):])
	}
	return tuples
}

// marks returns a function that computes the hashes that identify the rows ([roworder.Mark]) when it is first
// called.
func (f File) marks() func() []roworder.Mark {
	return sync.OnceValue(func() []roworder.Mark { return f.marksFrom(nil, nil) })
}

// marksFrom returns the hashes of the keys of f's rows. To save work, it copies the hashes that are already
// known from a later version of the file. later[i] is the hash of row i of that version. old[i], a result of
// pairRows, is the number of the same row in f, or negative if f lacks the row.
func (f File) marksFrom(later []roworder.Mark, old []int) []roworder.Mark {
	marks := make([]roworder.Mark, f.Rows.Len())
	for row, was := range old {
		if was >= 0 {
			marks[was] = later[row]
		}
	}
	row := 0
	for tuple := range f.Rows.Keys {
		if marks[row] == 0 {
			marks[row] = roworder.MarkOf(tuple)
		}
		row++
	}
	return marks
}

// pairRows returns for each row of a file its number in an earlier version, or -1.
func pairRows(before, after File) []int {
	earlier, old, next := before.tuples(), make([]int, after.Rows.Len()), 0
	for row, tuple := range after.tuples() {
		for next < len(earlier) && bytes.Compare(earlier[next], tuple) < 0 {
			next++
		}
		old[row] = -1
		if next < len(earlier) && bytes.Equal(earlier[next], tuple) {
			old[row] = next
		}
	}
	return old
}

// IsReordered reports whether the user has changed the order of the rows that a file had before.
func (e *Edits) IsReordered() bool {
	if !e.Copy.Rows.Dialect().Unsorted && !e.File.Rows.Dialect().Unsorted {
		return false
	}
	positions := make([]int, e.Copy.Rows.Len())
	for at, row := range e.Copy.Rows.InputOrder() {
		positions[row] = at
	}
	old, last := pairRows(e.Copy, e.File), -1
	for _, row := range e.File.Rows.InputOrder() {
		if old[row] < 0 {
			continue
		}
		if positions[old[row]] < last {
			return true
		}
		last = positions[old[row]]
	}
	return false
}
