package format

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"aergo/format/arena"
	"aergo/format/formulaguard"
	"aergo/format/jsonscan"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/inputerr"
	"aergo/table/value"
)

// ReadCSV reads a table from CSV. It parses the input once. It fails with an *Error where
// the input is not as it should be; an input without a header is one.
func ReadCSV(r io.Reader, opt Options) (*Table, error) {
	if opt.Delimiter >= utf8.RuneSelf || strings.IndexByte("\"\r\n", opt.Delimiter) >= 0 && opt.Delimiter != 0 {
		return nil, NewError(ErrSyntax, "%q cannot be used as a delimiter", opt.Delimiter)
	}
	if err := opt.checkKey(); err != nil {
		return nil, err
	}
	s := newCSVScanner(r, opt)
	c := &csvReader{scanner: s, opt: opt, trim: opt.Trim}
	if opt.Null != nil {
		c.hasNull, c.null = true, []byte(*opt.Null)
		if err := checkNull(*opt.Null); err != nil {
			return nil, err
		}
	}
	if err := c.detectLayout(); err != nil {
		return nil, err
	}

	if more, err := s.scan(); err != nil {
		return nil, err
	} else if !more {
		return nil, &Error{Line: s.line, Err: NewError(ErrHeader, "input is empty; expected a header line with column names")}
	}
	if err := c.readHeader(); err != nil {
		return nil, err
	}

	for {
		more, err := s.scan()
		if err != nil {
			return nil, err
		}
		if !more || opt.LastRow > 0 && s.line > opt.LastRow {
			break
		}
		if err := c.storeRow(); err != nil {
			return nil, err
		}
	}
	return c.finish()
}

// checkNull checks that a null word can stand in a cell without quotes.
func checkNull(word string) error {
	if strings.ContainsAny(word, "\",\n\r") || !utf8.ValidString(word) {
		return NewError(ErrSyntax, "the null marker %q cannot be written without quotes", word)
	}
	return nil
}

// csvReader puts records into a table.
type csvReader struct {
	scanner *csvScanner
	opt     Options
	dialect Dialect
	blanks  bool // cells without content are no values of a sheet
	notes   []string
	trim    bool
	hasNull bool
	null    []byte

	t        *Table
	order    []int // for each cell in a row of the table, its place in a record
	width    int   // of a record
	nameless []int // places of columns without a name, whose cells must be empty
	seen     []csvColumn
	checked  []byte
}

// readHeader takes the columns' names from the current record.
func (c *csvReader) readHeader() error {
	cells := c.names(c.opt.Types)
	names := c.opt.canonicalNames(cells)
	c.noteNewNames(cells)
	if c.dialect.ShortHeader {
		names = append([]string{""}, names...)
	}
	if above := c.scanner.line - 1; above > 0 && c.opt.HeaderRow == 0 && strings.TrimSpace(c.dialect.Preamble) != "" {
		c.addNote("the column names are on line %d; the lines above are skipped", above+1)
	}

	first := make(map[string]int, len(names))
	for i, name := range names {
		if name == "" && len(names) > 1 {
			c.nameless = append(c.nameless, i)
			continue
		}
		if err := checkColumn(name, i, first); err != nil {
			return &Error{Line: c.scanner.line, Column: i + 1, Name: name, Err: err}
		}
	}
	if len(names) > table.MaxFields {
		return &Error{Line: c.scanner.line, Err: NewError(ErrLimit, "%d columns exceed the limit of %d", len(names), table.MaxFields)}
	}
	c.scanner.names, c.width = names, len(names)
	if c.opt.keyIsIndex(names) {
		return c.nameIndex()
	}
	return c.orderCells(names)
}

// names returns the names in the current record. Spaces behind a name are no part of it; those in
// front are, unless there are some in front of each, as in a file that is aligned by hand: then they
// belong to the separator, in all rows. Names that the table has are taken as they are.
func (c *csvReader) names(known map[string]value.Type) []string {
	names, spaced := []string{}, len(c.scanner.cells) > 1
	for i, cell := range c.scanner.cells {
		name := string(c.cellText(cell))
		if _, ok := known[name]; !ok && !cell.quoted {
			name = strings.TrimRight(name, " \t\u00a0")
		} else if ok {
			spaced = spaced && i == 0
		}
		spaced = spaced && (i == 0 || !cell.quoted && len(name) > 1 && name[0] == ' ')
		names = append(names, name)
	}
	if spaced {
		c.trim, c.dialect.SpaceAfter = true, true
		for i := range names {
			names[i] = strings.TrimLeft(names[i], " ")
		}
	}
	return names
}

// addNote keeps something that people should know.
func (c *csvReader) addNote(format string, args ...any) {
	c.notes = append(c.notes, fmt.Sprintf(format, args...))
}

// checkColumns checks that columns can have these names.
func checkColumns(names []string) error {
	first := make(map[string]int, len(names))
	for i, name := range names {
		if err := checkColumn(name, i, first); err != nil {
			return &Error{Column: i + 1, Name: name, Err: err}
		}
	}
	return nil
}

// checkColumn checks that column i can have a name. first has the columns before it by their names.
func checkColumn(name string, i int, first map[string]int) error {
	if name == "" {
		return NewError(ErrSyntax, "column has no name")
	}
	if at, twice := first[name]; twice {
		return NewError(ErrSyntax, "the name %q is already used by column %d", name, at+1)
	}
	first[name] = i
	return value.CheckName(name)
}

// orderCells decides how rows lie in the table: the key's cells first, then the others by name.
func (c *csvReader) orderCells(names []string) error {
	opt := &c.opt
	t := &Table{keys: len(opt.Key)}
	for _, name := range opt.Key {
		i := slices.Index(names, name)
		if i < 0 {
			return &Error{Line: c.scanner.line, Err: missingKeyError(name, names)}
		}
		t.columns = append(t.columns, Column{Name: name, Position: i, Key: true})
	}
	for i, name := range names {
		if !slices.Contains(opt.Key, name) && !slices.Contains(c.nameless, i) {
			t.columns = append(t.columns, Column{Name: name, Position: i})
		}
	}
	slices.SortFunc(t.columns[t.keys:], func(a, b Column) int { return strings.Compare(a.Name, b.Name) })
	c.t, c.order, c.seen = t, nil, make([]csvColumn, len(t.columns))
	for i := range t.columns {
		col := &t.columns[i]
		col.Type, c.seen[i].stated = opt.Types[col.Name]
		c.order = append(c.order, col.Position)
		if !col.Key {
			name := object.AppendText(nil, col.Name)
			t.names = append(t.names, name)
		}
	}
	return nil
}

// cellText returns what a cell holds.
func (c *csvReader) cellText(cell cell) []byte {
	text := cell.data
	if c.trim && !cell.quoted {
		text = bytes.Trim(text, " \t")
	}
	if c.opt.Guarded && !c.scanner.isSheet {
		return formulaguard.Remove(text)
	}
	return text
}

// storeRow keeps the scanner's current record.
func (c *csvReader) storeRow() error {
	s := c.scanner
	if len(s.cells) != c.width || len(c.nameless) > 0 {
		if isRow, err := c.fitToHeader(); !isRow || err != nil {
			return err
		}
	}
	sizeBytes := 0
	for i := range s.cells {
		sizeBytes += len(s.cells[i].data)
	}
	if c.t.keys == 0 && sizeBytes == 0 { // as spreadsheets write empty rows
		return nil
	}
	if c.t.keys > 0 && len(s.cells[c.order[0]].data) == 0 {
		if isRow, err := c.checkEmptyKey(sizeBytes); !isRow || err != nil {
			return err
		}
	}
	dst := c.t.rows.Reserve(sizeBytes + 4*len(s.cells) + arena.MaxHead)
	dst = arena.AppendLine(dst, s.line)
	for i, at := range c.order {
		cell := s.cells[at]
		data := c.cellText(cell)
		null := c.hasNull && !cell.quoted && bytes.Equal(data, c.null)
		if s.isSheet || cell.isText {
			null = null || c.observeTypeHint(i, cell)
		}
		if (cell.isError || len(data) > 0 && data[0] == '#') && !null && c.isError(cell) {
			if null = true; i < c.t.keys {
				return s.cellError(at, NewError(ErrType, "key is the spreadsheet error %s", data))
			}
			c.seen[i].errors.Add(s.line, data)
		}
		if !null || i < c.t.keys {
			if err := c.observe(i, data, null); err != nil {
				return s.cellError(at, err)
			}
		}
		dst = arena.AppendCell(dst, data, null)
	}
	c.t.rows.Commit(dst)
	return nil
}

// fitToHeader holds the record against the header where they may differ: it leaves out empty cells that
// have no column. It returns false if the record is no row but a line of spaces.
func (c *csvReader) fitToHeader() (isRow bool, err error) {
	s := c.scanner
	blank := func(cell cell) bool { return !cell.quoted && len(bytes.TrimSpace(cell.data)) == 0 }
	for len(s.cells) > c.width && blank(s.cells[len(s.cells)-1]) {
		s.cells = s.cells[:len(s.cells)-1]
	}
	if len(s.cells) == 1 && c.width > 1 && blank(s.cells[0]) {
		return false, nil
	}
	if len(s.cells) == 1 && c.width > 1 && string(s.cells[0].data) == jsonscan.Fence {
		return false, &Error{Line: s.line, Err: NewError(ErrLayout, jsonscan.FenceCause)}
	}
	if len(s.cells) != c.width {
		return false, &Error{Line: s.line,
			Err: NewError(ErrLayout, "wrong number of cells: %d in the row, %d in the header", len(s.cells), c.width)}
	}
	if len(c.nameless) > 0 && c.nameless[0] == 0 && c.t.Len() == 0 && !blank(s.cells[0]) {
		if err := c.nameIndex(); err != nil {
			return false, err
		}
	}
	for _, i := range c.nameless {
		if !blank(s.cells[i]) {
			return false, s.cellError(i,
				NewError(ErrHeader, "column has no name, but contains %s", inputerr.Abbreviate(fmt.Sprintf("%q", s.cells[i].data))))
		}
	}
	return true, nil
}

// checkEmptyKey looks at a record whose first cell of the key is empty. It returns false if all cells are,
// as spreadsheets write empty rows, and an error if the whole key is. In quotes an empty key is one.
func (c *csvReader) checkEmptyKey(sizeBytes int) (isRow bool, err error) {
	s := c.scanner
	for _, at := range c.order[:c.t.keys] {
		if cell := s.cells[at]; cell.quoted || len(cell.data) > 0 {
			return true, nil
		}
	}
	if sizeBytes == 0 && !slices.ContainsFunc(s.cells, func(c cell) bool { return c.quoted }) {
		return false, nil
	}
	return false, s.cellError(c.order[0], NewError(ErrLayout, "key is empty"))
}
