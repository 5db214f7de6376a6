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

// Options say how a table is read.
type Options struct {
	// Guarded removes the guards of package formulaguard from the cells of CSV.
	Guarded bool
	// Key names the key's columns in order, at least one unless there is Heads.
	Key []string
	// Heads finds the header of a table that is read without Key, and whose rows have no keys until SetKeys.
	// It is asked about the lines at the top, with each separator (0 in a sheet), until it says yes.
	Heads func(separator byte, cells []string) bool
	// Types states columns' types; those of the others are inferred. A name that is no column is ignored.
	Types map[string]value.Type
	// Found are the types inferred for columns so far. A value that does not fit widens the column or, with
	// Typed, becomes an exception.
	Found map[string]value.Type
	// Typed reads what edition 2 has: new columns may be dates, a cell that does not fit a column of numbers,
	// bools or dates is an exception unless the type is stated, and errors of spreadsheets are null.
	Typed bool
	// DateOrder says whether the day or the month comes first; NoOrder if the cells are to tell.
	DateOrder locale.Order
	// Layouts are how the file wrote the dates of columns before. A layout decides the order of day and month
	// unless the cells contradict it.
	Layouts map[string]locale.Layout
	// AnyCase matches names with the columns in Types and Found regardless of case, as is always done for the
	// key.
	AnyCase bool
	// Digits are how many digits the codes in columns of text have, up to locale.MaxZeros, where CSV or a
	// sheet lacks the zeros in front.
	Digits map[string]int
	// Null is CSV's null word; nil if there is none.
	Null *string
	// Trim takes spaces and tabs away around CSV's names and unquoted cells.
	Trim bool
	// Encoding is that of the input; empty for UTF-8, or UTF-16 where the input shows it.
	Encoding string
	// Delimiter separates CSV's cells; 0 for the one with which the first lines make a header.
	Delimiter byte
	// Decimal is the mark before the decimals of numbers that are not in plain form: a point or
	// a comma; 0 if the cells are to tell.
	Decimal byte
	// HeaderRow is the line, or the row of a sheet, with the columns' names, from 1; 0 for the
	// first that has those of the key. LastRow is the table's last one; 0 for that of the file.
	HeaderRow, LastRow int
	// Sheet names the table of a file that has several: a sheet of a workbook, a table of a
	// database, a member of JSON, with points between names. Empty if there is one only.
	Sheet string
	// RecordBytes is the length of the longest row of CSV, or of the longest object; 0 stands for
	// MaxRecordBytes or MaxJSONBytes.
	RecordBytes int
	// CellBytes is the length of the longest cell of CSV; 0 stands for MaxCellBytes.
	CellBytes int
}

// Column is a column of a table.
type Column struct {
	Name string
	Type value.Type
	// Key says whether the column is part of the key; such columns are not fields.
	Key bool
	// Position is the column's place in the input, from 0: in CSV the place in the header;
	// in JSON, which has no order, that in Columns.
	Position int
	// Digits is how many digits all of its numbers have behind the point, 0 if that differs. Of JSON it is 0.
	Digits int
}

// Table is what was read, held compactly: the bytes of the input and about 8 per row. It
// may be read by several goroutines at once, except during Sort.
type Table struct {
	columns []Column
	keys    int          // the first columns are the key's, in its order
	types   []value.Type // of the cells in a row: the key's, then fields
	names   [][]byte     // encoded names of the fields in cells, ascending
	rows    arena.Rows

	// bodied says that rows hold their key and their fields encoded instead of in cells, and
	// retyped as what the texts and integers of its components are to be written, any for as they are.
	bodied  bool
	retyped []value.Type

	// readings say how cells are read that are not in plain form; nil if all are.
	readings []infer.CellParser
	recast   []int // the columns in bodies that are not what they are read as
	dialect  Dialect
	blanks   bool // cells without content are empty in columns of text, and null in others
	notes    []string
	parts    []Part // the files that it was read from, if they are several

	inputOrder func() []int // nil before Sort
}

// Notes returns notes for the user on how the table was read: what was left out, and ambiguous cells. A note
// on one column begins with its name and a colon.
func (t *Table) Notes() []string { return slices.Clone(t.notes) }

func (t *Table) addNote(text string, args ...any) {
	t.notes = append(t.notes, fmt.Sprintf(text, args...))
}

// Dialect returns how the file was written.
func (t *Table) Dialect() Dialect { return t.dialect }

// FieldNames returns the names of the fields in ascending order if all rows have the same,
// as those of CSV have; EachValues needs that.
func (t *Table) FieldNames() (names []string, uniform bool) {
	if t.bodied {
		return nil, false
	}
	for _, c := range t.columns[t.keys:] {
		names = append(names, c.Name)
	}
	return names, true
}

// Len returns the number of rows.
func (t *Table) Len() int { return len(t.rows.Starts) }

// Columns returns the key's columns in order, then the others: those of CSV by position, those of JSON by
// name.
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

// EachIn is Each for the rows from <= i < to, so that several goroutines may share the work.
func (t *Table) EachIn(from, to int, fn func(i int, tuple, row []byte) error) error {
	return t.each(from, to, rowEncoder{t: t}, fn)
}

// EachValues is EachIn with the joined encoded values of the fields, in the order of
// FieldNames, in place of the row: what table.Template takes.
func (t *Table) EachValues(from, to int, fn func(i int, tuple, values []byte) error) error {
	if t.bodied {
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

// rowEncoder turns rows of the arena into encoded ones, reusing its memory.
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
	if e.t.bodied {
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

// plainCell returns the plain form of cell i of a row, in the notation of its column.
func (t *Table) plainCell(i int, c []byte) []byte {
	if t.readings == nil || t.readings[i].Type == value.TypeAny {
		return c
	}
	if p, ok := t.readings[i].AppendPlain(nil, c); ok {
		return p
	}
	return c
}

// appendRow appends the encoded fields, or their values only, that the cells in rest hold.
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
		if null && !(t.blanks && t.types[t.keys+i] == value.TypeText) || isImplicitNull(t.types[t.keys+i], c) {
			dst = value.AppendNull(dst)
			continue
		}
		var ok bool
		if t.readings != nil && t.readings[t.keys+i].Type != value.TypeAny {
			dst, ok = e.appendRead(dst, &t.readings[t.keys+i], c)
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

// appendTuple appends the encoded key that the first cells of rest hold, and returns what follows them.
func (t *Table) appendTuple(dst []byte, line int, rest []byte) ([]byte, []byte, error) {
	start := len(dst)
	if t.bodied {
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

// appendRetyped appends an encoded key, with texts and integers of the types that they are to have.
func (t *Table) appendRetyped(dst []byte, line int, tuple []byte) ([]byte, error) {
	if t.retyped == nil {
		return append(dst, tuple...), nil
	}
	comps, err := key.Decode(tuple)
	if err != nil {
		return dst, &Error{Line: line, Err: err}
	}
	for i := range comps {
		if i >= len(t.retyped) || t.retyped[i] == value.TypeAny || comps[i].Type() == key.TypeBytes {
			continue
		}
		var ok bool
		s := comps[i].String()
		if comps[i], ok = keytext.ParseComponent(t.retyped[i], t.plainCell(i, []byte(s))); !ok {
			return dst, t.cellError(line, i, inputerr.Misfit(t.retyped[i], []byte(s)))
		}
	}
	return key.Append(dst, comps...), nil
}

// cellError reports what is wrong with cell i of the rows' own order.
func (t *Table) cellError(line, i int, err error) error {
	c := t.columns[i]
	e := &Error{Line: line, Name: c.Name, Err: err}
	if !t.bodied {
		e.Column = c.Position + 1
	}
	return e
}

// checkKey checks that the names can be those of a key.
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
