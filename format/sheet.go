package format

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/table/value"
)

// SheetCell is a cell of a sheet. Text is the cell's value as unformatted text (see [value.AppendPlain]).
type SheetCell struct {
	Text string
	// IsText is set if the cell is a text, even if it looks like a number.
	IsText bool
	// IsEmpty is set if the sheet has no cell here.
	IsEmpty bool
	// IsError is set if the cell holds a spreadsheet error, such as #DIV/0!, instead of a value.
	IsError bool
	// IsResult is set if a formula has calculated the value.
	IsResult bool
}

// Sheet builds a table from the rows of a spreadsheet. The header, titles above it, empty rows and formatted
// numbers are handled as in CSV.
type Sheet struct {
	c          *csvReader
	hasHeader  bool        // the header has been read
	widest     []string    // the widest row before the header, for error messages
	widestLine int         // number of that row
	formulas   map[int]int // the number of results below the header, by position
}

// NewSheet returns a sheet without rows.
func NewSheet(opt Options) (*Sheet, error) {
	if err := opt.checkKey(); err != nil {
		return nil, err
	}
	c := &csvReader{scanner: &csvScanner{in: &input{}, comma: ',', isSheet: true}, opt: opt, trim: opt.Trim}
	if opt.Null != nil {
		c.hasNull, c.null = true, []byte(*opt.Null)
	}
	return &Sheet{c: c, formulas: map[int]int{}}, nil
}

// Note adds a note for the user on how the table was read.
func (s *Sheet) Note(text string) { s.c.notes = append(s.c.notes, text) }

// HasKey reports whether cells form the header, that is, include the names of the key columns.
func (s *Sheet) HasKey(cells []SheetCell) bool {
	names := lists.Map(cells, func(c SheetCell) string { return strings.TrimSpace(c.Text) })
	return s.c.opt.isHeader(0, names)
}

// Add adds the next row, which has the given number, and reports whether the caller should continue.
func (s *Sheet) Add(number int, cells []SheetCell) (more bool, err error) {
	scanner := s.c.scanner
	scanner.line, scanner.cells = number, scanner.cells[:0]
	for _, c := range cells {
		scanner.cells = append(scanner.cells, cell{data: []byte(c.Text), isText: c.IsText, isEmpty: c.IsEmpty, isError: c.IsError})
	}
	if s.c.opt.LastRow > 0 && number > s.c.opt.LastRow {
		return false, nil
	}
	if !s.hasHeader {
		return true, s.scanPreamble(number, cells)
	}
	for i, c := range scanner.cells { // spaces alone make no column, so they must be no value once it exists
		if (i >= len(s.c.headings) || i > 0 && s.c.headings[i] == "") && c.isBlank() {
			scanner.cells[i] = cell{isEmpty: true}
		}
		if cells[i].IsResult {
			s.formulas[i]++
		}
	}
	if err := s.c.padRow(); err != nil {
		return false, err
	}
	return true, s.c.storeRow()
}

// scanPreamble handles a row before the first data row: a title row or the header.
func (s *Sheet) scanPreamble(number int, cells []SheetCell) error {
	if s.c.opt.HeaderRow > number {
		return nil
	}
	s.hasHeader = s.c.opt.HeaderRow == number || s.HasKey(cells)
	if s.hasHeader {
		if s.widestLine > 0 {
			s.c.dialect.Preamble = "rows"
		}
		return s.c.readHeader()
	}
	names := s.c.scanner.cellTexts()
	if len(names) > len(s.widest) {
		s.widest, s.widestLine = names, number
	}
	if number > maxTitleLines || s.c.opt.HeaderRow > 0 {
		return s.noHeaderError()
	}
	return nil
}

func (s *Sheet) noHeaderError() error {
	if s.widest == nil {
		return &Error{Line: 1, Err: NewError(ErrHeader, "sheet is empty; expected a header row with column names")}
	}
	for _, name := range s.c.opt.Key {
		if !hasKeyColumns(s.widest, []string{name}) {
			return &Error{Line: s.widestLine, Err: missingKeyError(name, s.widest)}
		}
	}
	return &Error{Line: s.widestLine, Err: NewError(ErrHeader, "found no header row that names all key columns")}
}

// Table returns the table. Call it after adding the last row.
func (s *Sheet) Table() (*Table, error) {
	if !s.hasHeader {
		return nil, s.noHeaderError()
	}
	t, err := s.c.finish()
	if err == nil {
		t.formulas = s.formulas
	}
	return t, err
}

// TypedRows reads a table from rows whose values have types of their own.
type TypedRows struct {
	j     *jsonReader
	names []string
	notes []string
	types map[string]value.Type // see Suggest

	earlier, last int // the rows in the earlier parts, and up to the latest row
}

// NewTypedRows returns an empty TypedRows. names lists the columns in order.
func NewTypedRows(names []string, opt Options) (*TypedRows, error) {
	if err := opt.checkKey(); err != nil {
		return nil, err
	}
	if err := checkTypedNames(names, opt.Key); err != nil {
		return nil, err
	}
	return &TypedRows{j: newJSONReader(opt), names: slices.Clone(names), types: map[string]value.Type{}}, nil
}

func checkTypedNames(names, key []string) error {
	for _, name := range key {
		if !hasKeyColumns(names, []string{name}) {
			return missingKeyError(name, names)
		}
	}
	return checkColumns(names)
}

// BeginPart says that the following rows are from the file called part, which has the named columns. Their
// numbers begin anew.
func (t *TypedRows) BeginPart(part string, names []string) error {
	for _, name := range names {
		if !slices.Contains(t.names, name) {
			t.names = append(t.names, name)
		}
	}
	t.earlier = t.last
	t.j.t.parts = append(t.j.t.parts, Part{Name: part, from: t.earlier})
	return checkTypedNames(names, t.j.opt.Key)
}

// Note adds a note for the user on how the table was read.
func (t *TypedRows) Note(text string) { t.notes = append(t.notes, text) }

// Declare records that the file gives a column a date or time type. It must be called before the file's rows.
// If Options.Typed is set and neither Options.Types nor Options.Found has the column, the column is treated
// as if Options.Found gave it the type typ, regardless of its values.
func (t *TypedRows) Declare(name string, typ value.Type) {
	opt := &t.j.opt
	if opt.Typed && !opt.isKnown(name) {
		found := map[string]value.Type{name: typ}
		maps.Copy(found, opt.Found)
		opt.Found = found
	}
}

// Suggest records the type that the file gives a column. It counts only if the file has no rows, and neither
// Options.Types nor Options.Found has the column.
func (t *TypedRows) Suggest(name string, typ value.Type) {
	if !t.j.opt.isKnown(name) {
		t.types[name] = typ
	}
}

// Add adds the next row. fields must include the key columns and be sorted by name. A value that does not fit
// its column's declared type is formatted as text and parsed as that type, if possible.
func (t *TypedRows) Add(number int, fields []value.Field) error {
	for i, f := range fields {
		stated, ok := t.j.opt.Types[f.Name]
		if !ok || stated.Fits(f.Enc) {
			continue
		}
		if enc, err := value.ParsePlain(nil, stated, value.AppendPlain(nil, f.Enc)); err == nil {
			fields[i].Enc = enc
		}
	}
	t.last = t.earlier + number
	err := t.j.readFieldsRow(nil, Position{Line: t.last}, fields)
	if at, ok := errors.AsType[*Error](err); ok {
		at.Line = number
	}
	return err
}

// Table returns the table, including the columns without values. Call it after adding the last row.
func (t *TypedRows) Table() (*Table, error) {
	for _, name := range t.names {
		if t.j.columns[name] == nil && !hasKeyColumns(t.j.opt.Key, []string{name}) {
			t.j.columns[name] = new(jsonColumn)
		}
	}
	table, err := t.j.finish()
	if err != nil {
		return nil, err
	}
	table.notes = append(t.notes, table.notes...)
	positions := make(map[string]int, len(t.names))
	for at, name := range t.names {
		positions[name] = at
	}
	for i := range table.columns {
		if at, ok := positions[table.columns[i].Name]; ok {
			table.columns[i].Position = at
		}
		c := &table.columns[i]
		typ := t.types[c.Name]
		fitsKey := typ == value.TypeInteger || typ == value.TypeText || typ == value.TypeBytes
		if table.Len() == 0 && c.Type == value.TypeAny && (!c.Key || fitsKey) {
			c.Type = typ
		}
	}
	return table, nil
}
