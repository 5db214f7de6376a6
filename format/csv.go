package format

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"aergo/format/arena"
	"aergo/format/formulaguard"
	"aergo/format/jsonscan"
	"aergo/repo/object"
	"aergo/table/inputerr"
	"aergo/table/value"
)

// ReadCSV reads a table from CSV, parsing the input once. It returns an *Error for invalid input, including
// input without a header.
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
		if err = cmp.Or(err, opt.Stopped()); err != nil {
			return nil, c.t.misfits.endWith(err)
		}
		if !more || opt.LastRow > 0 && s.line > opt.LastRow {
			break
		}
		if err := c.storeRow(); err != nil {
			return nil, c.t.misfits.endWith(err)
		}
	}
	return c.finish()
}

// checkNull checks that word, the marker that stands for null in a CSV file, can be written without quotes.
func checkNull(word string) error {
	if strings.ContainsAny(word, "\",\n\r") || !utf8.ValidString(word) {
		return NewError(ErrSyntax, "the null marker %q cannot be written without quotes", word)
	}
	return nil
}

// csvReader stores CSV records in a table.
type csvReader struct {
	scanner *csvScanner
	opt     Options
	dialect Dialect
	notes   []string
	trim    bool
	hasNull bool
	null    []byte

	t        *Table
	order    []int    // for each of the table's columns, its index in a record
	width    int      // number of cells in a record
	nameless []int    // indexes of unnamed columns, whose cells must be empty
	headings []string // the header's names, before unnamed columns got theirs
	observed []csvColumn
	scratch  []byte
	padding  Expansion // the empty cells that rows have been given
}

// readHeader takes the columns' names from the current record.
func (c *csvReader) readHeader() error {
	if err := c.scanner.checkWidth(len(c.scanner.cells)); err != nil {
		return err
	}
	cells := c.headerNames(c.opt.Types)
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
	c.scanner.names, c.headings, c.width = names, slices.Clone(names), len(names)
	var err error
	if c.opt.keyIsIndex(names) {
		err = c.nameIndex()
	} else {
		err = c.orderCells(names)
	}
	if err != nil || !c.opt.Lenient {
		return err
	}
	return c.addKnownUnnamed()
}

// headerNames returns the column names in the current record. Trailing spaces are trimmed. Leading spaces are
// kept, unless every name after the first has them, as in a file that is aligned by hand; then they count as
// part of the separator in all rows. Names that the table already has are not trimmed.
func (c *csvReader) headerNames(known map[string]value.Type) []string {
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

// addNote records a note for the user.
func (c *csvReader) addNote(format string, args ...any) {
	c.notes = append(c.notes, fmt.Sprintf(format, args...))
}

// checkColumns checks that the names are valid and distinct column names.
func checkColumns(names []string) error {
	first := make(map[string]int, len(names))
	for i, name := range names {
		if err := checkColumn(name, i, first); err != nil {
			return &Error{Column: i + 1, Name: name, Err: err}
		}
	}
	return nil
}

// checkColumn checks that name is valid for column i, and records it in first, which maps the earlier
// columns' names to their indexes.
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

// orderCells creates the reader's [Table] from the column names in the header. The key columns come first,
// and the other columns follow, sorted by name.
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
		if !slices.Contains(opt.Key, name) && name != "" {
			t.columns = append(t.columns, Column{Name: name, Position: i})
		}
	}
	slices.SortFunc(t.columns[t.keys:], func(a, b Column) int { return strings.Compare(a.Name, b.Name) })
	c.t, c.order, c.observed = t, nil, make([]csvColumn, len(t.columns))
	for i := range t.columns {
		col := &t.columns[i]
		col.Type, c.observed[i].declared = opt.Types[col.Name]
		c.order = append(c.order, col.Position)
		if !col.Key {
			t.names = append(t.names, object.AppendText(nil, col.Name))
		}
	}
	return nil
}

// cellText returns a cell's text. If the options ask for it, it trims the text, and removes the leading
// apostrophe that keeps a spreadsheet from reading the text as a formula.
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

// storeRow adds the scanner's current record to the table.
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
	c.padding.FileBytes += int64(sizeBytes) + 1
	if c.t.keys == 0 && sizeBytes == 0 { // spreadsheets write empty rows as empty cells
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
		if len(data) == 0 && !null { // only beside a null word do quotes make an empty text
			null = i >= c.t.keys && !(c.hasNull && cell.quoted) || cell.isEmpty
		}
		if !null && (s.isSheet || cell.isText) {
			c.observeTypeHint(i, cell)
		}
		if (cell.isError || len(data) > 0 && data[0] == '#') && !null && c.isError(cell) {
			null = true
			if i < c.t.keys {
				return s.cellError(at, NewError(ErrType, "key is the spreadsheet error %s", data))
			}
			c.observed[i].errors.Add(s.line, data)
		}
		if !null || i < c.t.keys {
			if err := c.observe(i, data, null); err != nil {
				return c.t.misfits.add(s.cellError(at, err))
			}
		}
		dst = arena.AppendCell(dst, data, null)
	}
	c.t.rows.Commit(dst)
	return nil
}

// padRow appends empty cells to a record that is shorter than the header.
func (c *csvReader) padRow() error {
	s := c.scanner
	missing := max(c.width-len(s.cells), 0)
	for range missing {
		s.cells = append(s.cells, cell{isEmpty: s.isSheet})
	}
	return c.padding.Add(int64(missing), 0)
}

// fitToHeader checks the current record against the header, after dropping surplus blank cells at its end. It
// returns false if the record is only a line of spaces.
func (c *csvReader) fitToHeader() (isRow bool, err error) {
	s := c.scanner
	blank := cell.isBlank
	for len(s.cells) > c.width && blank(s.cells[len(s.cells)-1]) {
		s.cells = s.cells[:len(s.cells)-1]
	}
	if len(s.cells) == 1 && c.width > 1 && blank(s.cells[0]) {
		return false, nil
	}
	if len(s.cells) == 1 && c.width > 1 && string(s.cells[0].data) == jsonscan.Fence {
		return false, &Error{Line: s.line, Err: NewError(ErrLayout, jsonscan.FenceCause)}
	}
	if len(c.nameless) > 0 && c.nameless[0] == 0 && c.t.Len() == 0 && !blank(s.cells[0]) {
		if err := c.nameIndex(); err != nil {
			return false, err
		}
	}
	if c.opt.Lenient {
		return true, c.fitLeniently()
	}
	if len(s.cells) != c.width {
		return false, &Error{Line: s.line,
			Err: NewError(ErrLayout, "wrong number of cells: %d in the row, %d in the header", len(s.cells), c.width)}
	}
	for _, i := range c.nameless {
		if !blank(s.cells[i]) {
			return false, s.cellError(i,
				NewError(ErrHeader, "column has no name, but contains %s", inputerr.Abbreviate(fmt.Sprintf("%q", s.cells[i].data))))
		}
	}
	return true, nil
}

// checkEmptyKey checks a record whose first key cell is empty, and reports whether the record is a row. It
// returns false if all cells are empty, which is how spreadsheets write empty rows. It returns an error if
// all key cells are empty but other cells are not. A quoted empty key is valid.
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
