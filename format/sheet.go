package format

import (
	"maps"
	"slices"
	"strings"

	"aergo/table/value"
)

// SheetCell is a cell of a sheet. Text is its plain form.
type SheetCell struct {
	Text string
	// IsText says that it is a text, even if it looks like a number.
	IsText bool
	// IsEmpty says that there is none. It is null where its column has no texts.
	IsEmpty bool
	// IsError says that it is an error of a spreadsheet, such as #DIV/0!, and so no value.
	IsError bool
}

// Sheet reads a table from rows of cells, as spreadsheets have them. Names, titles above them,
// empty rows and numbers in other forms are read as in CSV.
type Sheet struct {
	c      *csvReader
	begun  bool     // the columns' names have been read
	widest []string // row above
	line   int      // of it
}

// NewSheet returns a sheet without rows.
func NewSheet(opt Options) (*Sheet, error) {
	if err := opt.checkKey(); err != nil {
		return nil, err
	}
	c := &csvReader{scanner: &csvScanner{in: &input{}, comma: ',', isSheet: true}, opt: opt, trim: opt.Trim, blanks: true}
	if opt.Null != nil {
		c.hasNull, c.null, c.blanks = true, []byte(*opt.Null), *opt.Null != ""
	}
	return &Sheet{c: c}, nil
}

// Note adds something that people should know of how the table was read.
func (s *Sheet) Note(text string) { s.c.notes = append(s.c.notes, text) }

// HasKey reports whether cells are the columns' names: those of the key are among them.
func (s *Sheet) HasKey(cells []SheetCell) bool {
	names := make([]string, len(cells))
	for i, c := range cells {
		names[i] = strings.TrimSpace(c.Text)
	}
	return s.c.opt.isHeader(0, names)
}

// Add takes the next row, which has this number, and reports whether more are wanted.
func (s *Sheet) Add(number int, cells []SheetCell) (more bool, err error) {
	scanner := s.c.scanner
	scanner.line, scanner.cells = number, scanner.cells[:0]
	for _, c := range cells {
		scanner.cells = append(scanner.cells, cell{data: []byte(c.Text), isText: c.IsText, isEmpty: c.IsEmpty, isError: c.IsError})
	}
	if s.c.opt.LastRow > 0 && number > s.c.opt.LastRow {
		return false, nil
	}
	if !s.begun {
		return true, s.scanPreamble(number, cells)
	}
	for len(scanner.cells) < s.c.width {
		scanner.cells = append(scanner.cells, cell{isEmpty: true})
	}
	return true, s.c.storeRow()
}

// scanPreamble looks at a row above the first of the table.
func (s *Sheet) scanPreamble(number int, cells []SheetCell) error {
	if s.c.opt.HeaderRow > number {
		return nil
	}
	if s.begun = s.c.opt.HeaderRow == number || s.HasKey(cells); s.begun {
		if s.line > 0 {
			s.c.dialect.Preamble = "rows"
		}
		return s.c.readHeader()
	}
	names := s.c.scanner.cellTexts()
	if len(names) > len(s.widest) {
		s.widest, s.line = names, number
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
			return &Error{Line: s.line, Err: missingKeyError(name, s.widest)}
		}
	}
	return &Error{Line: s.line, Err: NewError(ErrHeader, "found no header row that names all key columns")}
}

// Table returns the table after the last row.
func (s *Sheet) Table() (*Table, error) {
	if !s.begun {
		return nil, s.noHeaderError()
	}
	t, err := s.c.finish()
	if err == nil {
		t.blanks = s.c.blanks
	}
	return t, err
}

// TypedRows reads a table from rows whose values have types of their own.
type TypedRows struct {
	j     *jsonReader
	names []string
	notes []string
}

// NewTypedRows returns a table without rows. names are those of the columns, in order.
func NewTypedRows(names []string, opt Options) (*TypedRows, error) {
	if err := opt.checkKey(); err != nil {
		return nil, err
	}
	for _, name := range opt.Key {
		if !hasKeyColumns(names, []string{name}) {
			return nil, missingKeyError(name, names)
		}
	}
	return &TypedRows{j: newJSONReader(opt), names: names}, checkColumns(names)
}

// Note adds something that people should know of how the table was read.
func (t *TypedRows) Note(text string) { t.notes = append(t.notes, text) }

// Declare says, before the first row, that the file gives a column a type of dates. With Options.Typed a new
// column has that type as a found one, whatever its values are.
func (t *TypedRows) Declare(name string, typ value.Type) {
	opt := &t.j.opt
	_, isStated := opt.Types[name]
	if _, isFound := opt.Found[name]; opt.Typed && !isStated && !isFound {
		found := map[string]value.Type{name: typ}
		maps.Copy(found, opt.Found)
		opt.Found = found
	}
}

// Add takes the next row: its fields with the key's among them, ascending by name.
// One that is not of the type that its column is stated to have is taken for the value that looks like it.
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
	return t.j.readFieldsRow(nil, Position{Line: number}, fields)
}

// Table returns the table after the last row. It has all columns, with or without values.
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
	for i := range table.columns {
		if at := slices.Index(t.names, table.columns[i].Name); at >= 0 {
			table.columns[i].Position = at
		}
	}
	return table, nil
}
