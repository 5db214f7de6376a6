package format

import (
	"errors"
	"fmt"
	"slices"

	"aergo/format/arena"
	"aergo/format/infer"
	"aergo/format/locale"
	"aergo/internal/hint"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/inputerr"
	"aergo/table/keytext"
	"aergo/table/value"
)

// Options configures how a table is read.
type Options struct {
	// Guarded removes from CSV cells the leading apostrophes that keep a spreadsheet from running a text as a
	// formula; see package formulaguard.
	Guarded bool
	// Lenient takes a file as people keep it, since the file itself is versioned too. Rows of CSV may be
	// short or long, a totals row is a row, and of several lists in a document the likeliest is the table.
	Lenient bool
	// RefusesHidden refuses a sheet that has hidden rows, or hidden columns which the table lacks.
	RefusesHidden bool
	// MovesText makes a document without keys move the text of its rows when it is reordered, and not only
	// their values.
	MovesText bool
	// Key names the key columns in order. It may be empty only if Heads is set.
	Key []string
	// Heads reports whether a line is the table's header. It is used if Key is empty; the rows then have no
	// keys until SetKeys is called. Heads is called with the cells of each of the first lines, once for each
	// possible separator (0 for a sheet), until it returns true.
	Heads func(separator byte, cells []string) bool
	// Types declares the types of columns; the others are inferred. Names that match no column are ignored.
	Types map[string]value.Type
	// Found holds the types that have been inferred for columns so far. A value that does not fit widens the
	// column's type or, if Typed is set, is kept as an exception: a text in a column of another type.
	Found map[string]value.Type
	// Typed enables the typing rules of edition 2. New columns may then be dates, and spreadsheet errors are
	// null. In a column of numbers, bools or dates whose type is not declared, a cell that does not fit the
	// type is kept as a text, called an exception.
	Typed bool
	// DateOrder specifies whether the day or the month comes first. With NoOrder it is inferred from the
	// cells.
	DateOrder locale.Order
	// Layouts holds the date layout that each column had in an earlier version of the file. A layout decides
	// the order of day and month unless the cells contradict it.
	Layouts map[string]locale.Layout
	// AnyCase makes the file's column names match the names in the fields Types and Found regardless of case.
	// The names of key columns are always matched that way.
	AnyCase bool
	// HasColumns says that the file is for an existing table, whose columns Types and Found list.
	HasColumns bool
	// Digits gives, for text columns that hold numeric codes such as postcodes, the number of digits in a
	// code, up to locale.MaxZeros. It is used to restore the leading zeros that a CSV file or a sheet has
	// lost.
	Digits map[string]int
	// Null is the text that stands for null in a CSV cell, or nil if no text does.
	Null *string
	// Trim removes spaces and tabs around CSV's column names and unquoted cells.
	Trim bool
	// Encoding names the input's encoding, unless that has a byte order mark. The default is UTF-8.
	Encoding string
	// TakesStrayBytes reads invalid bytes in CSV as Windows-1252; see StoredEncoding.
	TakesStrayBytes bool
	// Delimiter is CSV's cell separator. If it is 0, the separator is detected from the header.
	Delimiter byte
	// Decimal is the decimal mark, a point or a comma, of numbers that are not in plain form. If it is 0, the
	// mark is inferred from the cells.
	Decimal byte
	// HeaderRow is the line or sheet row of the header, from 1; 0 selects the first that names the key
	// columns. LastRow is the last line or row to read; 0 reads to the end.
	HeaderRow, LastRow int
	// Sheet selects a table in a file that has several: a sheet of a workbook, a table of a database, or the
	// dotted path of a JSON member. It may be empty if the file has only one table.
	Sheet string
	// Cache, which may be nil, saves parsing a document again.
	Cache *ParseCache
	// RecordBytes is the maximum length of a CSV row or a JSON object. It defaults to MaxRecordBytes or
	// MaxJSONBytes.
	RecordBytes int
	// CellBytes is the maximum length of a CSV cell. It defaults to MaxCellBytes.
	CellBytes int
	// Stop, which may be nil, is asked between the rows of CSV, JSON and sheets. Its error ends the reading.
	Stop func() error
}

// Stopped returns the error of opt.Stop.
func (opt *Options) Stopped() error {
	if opt.Stop == nil {
		return nil
	}
	return opt.Stop()
}

// Column is a column of a table.
type Column struct {
	Name string
	Type value.Type
	// Key is set if the column is part of the key. Key columns are not fields.
	Key bool
	// Position is the column's index in the input, from 0. For CSV it is the index in the header. JSON has no
	// column order, so there it is the index in Columns.
	Position int
	// Digits is the number of decimals that all of the column's numbers have. It is 0 if they differ, and
	// always for JSON.
	Digits int
}

// Table holds the rows of an input compactly: it takes the size of the input plus about 8 bytes per row. It
// is safe for concurrent reads, except during Sort.
type Table struct {
	columns []Column
	keys    int          // number of key columns, which come first in columns
	types   []value.Type // type of each cell of a row: key columns, then fields
	names   [][]byte     // encoded names of the fields, sorted
	rows    arena.Rows

	// encoded is set if each row holds its encoded key and encoded fields instead of one cell per column.
	// keyTypes then gives the type to which each text or integer key component is converted; TypeAny leaves
	// it unchanged.
	encoded  bool
	keyTypes []value.Type

	// parsers holds, by column, the parsers for cells that are not in the standard notation that
	// [value.ParsePlain] reads. It is nil if all cells are in that notation.
	parsers  []infer.CellParser
	recast   []int // columns of encoded rows whose values must be reparsed
	dialect  Dialect
	notes    []string
	members  []string    // see Members
	formulas map[int]int // see CountFormulas; by position
	parts    []Part      // the source files, if the table was joined from several
	objects  objects

	sumLine        int            // see SetTotalsLine
	labelLine      int            // see findTotalsLabel
	endsWithNumber bool           // likewise
	doubts         []CenturyDoubt // see CenturyDoubts

	misfits errorList // collected while the table is read

	inputOrder func() []int // nil before Sort
}

// Notes returns notes for the user on how the table was read, such as skipped lines and ambiguous cells. A
// note on one column begins with its name and a colon.
func (t *Table) Notes() []string { return slices.Clone(t.notes) }

func (t *Table) addNote(text string, args ...any) {
	t.notes = append(t.notes, fmt.Sprintf(text, args...))
}

// Members returns the members of a JSON object that hold lists of rows, beginning with the one that was read.
func (t *Table) Members() []string { return t.members }

// CountFormulas returns the number of rows in which a formula of a workbook has calculated a column's cell.
func (t *Table) CountFormulas(column string) int {
	if len(t.formulas) == 0 {
		return 0
	}
	if at := ColumnIndex(t.columns, column); at >= 0 {
		return t.formulas[t.columns[at].Position]
	}
	return 0
}

// Dialect returns how the file was written.
func (t *Table) Dialect() Dialect { return t.dialect }

// FieldNames returns the sorted field names and true if all rows have the same fields, as rows from CSV do.
// EachValues works only for such tables.
func (t *Table) FieldNames() (names []string, uniform bool) {
	if t.encoded {
		return nil, false
	}
	for _, c := range t.columns[t.keys:] {
		names = append(names, c.Name)
	}
	return names, true
}

// Len returns the number of rows.
func (t *Table) Len() int { return len(t.rows.Starts) }

// Columns returns the key columns in order, followed by the other columns, sorted by position for CSV and by
// name for JSON.
func (t *Table) Columns() []Column {
	columns := slices.Clone(t.columns)
	slices.SortStableFunc(columns[t.keys:], func(a, b Column) int { return a.Position - b.Position })
	return columns
}

// Line returns the line of the input on which row i begins.
func (t *Table) Line(i int) int {
	line, _ := arena.TakeLine(t.rows.At(t.rows.Starts[i]))
	return line
}

// Each calls fn for every row with its number, its encoded key (see key.Encode) and its
// encoded fields (see largevalue.AppendInputRow): in the order of the input, or of the keys after Sort.
// Both slices are valid until fn returns. It stops at the first error and returns it.
func (t *Table) Each(fn func(i int, tuple, row []byte) error) error {
	return t.EachIn(0, t.Len(), fn)
}

// EachIn is like [Table.Each], but visits only the rows i with from <= i < to, so that several goroutines may
// share the work.
func (t *Table) EachIn(from, to int, fn func(i int, tuple, row []byte) error) error {
	return t.each(from, to, rowEncoder{t: t}, fn)
}

// EachValues is like EachIn, but passes the concatenated encoded values of the fields, in the order of
// FieldNames, instead of the row. table.Template takes this form.
func (t *Table) EachValues(from, to int, fn func(i int, tuple, values []byte) error) error {
	if t.encoded {
		return hint.With(errors.New("the rows of this table have different fields"),
			"this format needs the same fields in every row; choose one that does not, such as --format jsonl")
	}
	return t.each(from, to, rowEncoder{t: t, valuesOnly: true}, fn)
}

func (t *Table) each(from, to int, e rowEncoder, fn func(i int, tuple, row []byte) error) error {
	for i := from; i < to; i++ {
		tuple, row, err := e.encode(t.rows.Starts[i])
		if err != nil {
			return err
		}
		if err := fn(i, tuple, row); err != nil {
			return err
		}
		t.rows.ReleaseBehind(i)
	}
	return nil
}

// rowEncoder encodes the rows stored in the arena, reusing its buffers.
type rowEncoder struct {
	t          *Table
	valuesOnly bool
	tuple, row []byte
	cellEncoder
}

func (e *rowEncoder) encode(ref arena.Ref) (tuple, row []byte, err error) {
	line, rest := arena.TakeLine(e.t.rows.At(ref))
	e.tuple, rest, err = e.t.appendTuple(e.tuple[:0], line, rest)
	if err != nil {
		return nil, nil, err
	}
	if e.t.encoded {
		body, _, _ := arena.TakeCell(rest)
		if len(e.t.recast) > 0 {
			e.row = e.recast(e.row[:0], body)
			body = e.row
		}
		return e.tuple, body, nil
	}
	e.row, err = e.appendRow(e.row[:0], line, rest)
	return e.tuple, e.row, err
}

// plainCell converts the cell c from the notation of column i to locale-independent notation, such as 1234.5
// or an ISO date. It returns c unchanged if it cannot.
func (t *Table) plainCell(i int, c []byte) []byte {
	if t.parsers == nil || t.parsers[i].Type == value.TypeAny {
		return c
	}
	if p, ok := t.parsers[i].AppendPlain(nil, c); ok {
		return p
	}
	return c
}

// appendRow appends the encoded fields of a row to dst. rest holds the row's cells other than its key. If
// e.valuesOnly is set, it appends only the values, without the field names.
func (e *rowEncoder) appendRow(dst []byte, line int, rest []byte) ([]byte, error) {
	t := e.t
	if !e.valuesOnly {
		dst = object.AppendArray(dst, 2*len(t.names))
	}
	for i, name := range t.names {
		var c []byte
		var null bool
		c, null, rest = arena.TakeCell(rest)
		if !e.valuesOnly {
			dst = append(dst, name...)
		}
		if null || isImplicitNull(t.types[t.keys+i], c) {
			dst = value.AppendNull(dst)
			continue
		}
		var ok bool
		if t.parsers != nil && t.parsers[t.keys+i].Type != value.TypeAny {
			dst, ok = e.appendValue(dst, &t.parsers[t.keys+i], c)
		} else {
			var err error
			dst, err = parseCell(dst, t.types[t.keys+i], c)
			ok = err == nil
		}
		if !ok {
			return dst, t.cellError(line, t.keys+i, inputerr.Misfit(t.types[t.keys+i], c))
		}
	}
	return dst, nil
}

// appendTuple encodes a row's key and appends it to dst. rest holds the row's cells, beginning with the key's
// cells. It also returns the cells after the key.
func (t *Table) appendTuple(dst []byte, line int, rest []byte) ([]byte, []byte, error) {
	start := len(dst)
	if t.encoded {
		tuple, _, rest := arena.TakeCell(rest)
		dst, err := t.appendRetyped(dst, line, tuple)
		return dst, rest, err
	}
	for i := range t.keys {
		var c []byte
		c, _, rest = arena.TakeCell(rest)
		var ok bool
		if dst, ok = appendComponent(dst, t.types[i], t.plainCell(i, c)); !ok {
			return dst, rest, t.cellError(line, i, inputerr.Misfit(t.types[i], c))
		}
	}
	if n := len(dst) - start; n > key.MaxTupleBytes {
		return dst, rest, &Error{Line: line, Err: NewError(ErrLimit, "key of %d bytes exceeds the limit of %d", n, key.MaxTupleBytes)}
	}
	return dst, rest, nil
}

// appendRetyped appends an encoded key after converting its text and integer components to t.keyTypes.
func (t *Table) appendRetyped(dst []byte, line int, tuple []byte) ([]byte, error) {
	if t.keyTypes == nil {
		return append(dst, tuple...), nil
	}
	comps, err := key.Decode(tuple)
	if err != nil {
		return dst, &Error{Line: line, Err: err}
	}
	for i := range comps {
		if i >= len(t.keyTypes) || t.keyTypes[i] == value.TypeAny || comps[i].Type() == key.TypeBytes {
			continue
		}
		var ok bool
		s := comps[i].String()
		if comps[i], ok = keytext.ParseComponent(t.keyTypes[i], t.plainCell(i, []byte(s))); !ok {
			return dst, t.cellError(line, i, inputerr.Misfit(t.keyTypes[i], []byte(s)))
		}
	}
	return key.Append(dst, comps...), nil
}

// cellError wraps err with a line and the position of t.columns[i].
func (t *Table) cellError(line, i int, err error) error {
	c := t.columns[i]
	e := &Error{Line: line, Name: c.Name, Err: err}
	if t.parts != nil {
		var part string
		part, e.Line = t.locateLine(line)
		return fmt.Errorf("%s: %w", part, e)
	}
	if !t.encoded {
		e.Column = c.Position + 1
	}
	return e
}

// checkKey checks that the names of the key columns are valid and distinct.
func (opt *Options) checkKey() error {
	names := opt.Key
	if len(names) == 0 && opt.Heads == nil {
		return NewError(ErrSyntax, "no key column was given")
	}
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return NewError(ErrSyntax, "key column %q is given twice", name)
		}
		if err := value.CheckName(name); err != nil {
			return fmt.Errorf("key column: %w", err)
		}
	}
	return nil
}
