package format

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/format/locale"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/state/key"
	"aergo/table/keytext"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// ErrNoColumn is wrapped when a row has a field that is not among the columns being written.
var ErrNoColumn = errors.New("is not a column")

// csvLineEncoder encodes rows as CSV lines. Copies of an encoder can run concurrently.
type csvLineEncoder struct {
	dialect        Dialect
	comma          byte
	lineEnd        string
	special        *[256]byte // 1 for the bytes that need quotes
	order          []int      // column indexes in file order
	notations      []*locale.Style
	hasBareNumbers bool // no number needs quotes

	null    *string
	columns []Column
	keys    int
	byName  []int // indexes of the non-key columns, sorted by name

	// State of the current row.
	emptyKey bool // the row's key is empty
	key      []key.Component
	cells    []outCell
	text     []byte // buffer for the cells that are not stored as texts
}

func newCSVLineEncoder(columns []Column, opt CSVOptions) (*csvLineEncoder, error) {
	c := &csvLineEncoder{null: opt.Null, columns: columns, dialect: opt.Dialect}
	c.comma, c.lineEnd = cmp.Or(c.dialect.Delimiter, ",")[0], cmp.Or(c.dialect.LineEnd, "\n")
	if opt.Null != nil {
		if err := checkNull(*opt.Null); err != nil {
			return nil, err
		}
	}
	if err := checkColumns(columnNames(columns)); err != nil {
		return nil, err
	}
	for i, col := range columns {
		if col.Key {
			c.keys++
		} else {
			c.byName = append(c.byName, i)
		}
	}
	slices.SortFunc(c.byName, func(a, b int) int { return strings.Compare(columns[a].Name, columns[b].Name) })
	c.orderColumns()
	c.special = &[256]byte{'"': 1, '\r': 1, '\n': 1}
	c.special[c.comma] = 1
	c.hasBareNumbers = c.comma == ',' && c.null == nil && c.dialect.Quotes == QuoteNeeded && len(c.dialect.Notations) == 0
	return c, nil
}

// header returns the text before the first row.
func (c *csvLineEncoder) header() []byte {
	var text []byte
	if c.dialect.Mark {
		text = append(text, byteOrderMark...)
	}
	if c.dialect.SeparatorLine {
		text = append(append(append(text, "sep="...), c.comma), c.lineEnd...)
	}
	text = append(text, c.dialect.Preamble...)
	order := c.order
	nameless := len(order) > 1 && order[0] >= 0 && c.columns[order[0]].Name == c.dialect.Nameless
	if nameless && c.dialect.ShortHeader && (c.comma == '\t' || c.dialect.Quotes != QuoteNeeded) {
		order, nameless = order[1:], false
	}
	gaps := 0
	for place, i := range order {
		switch {
		case place > 0 && (i < 0 || c.dialect.HidesUnnamed && !c.columns[i].Key && UnnamedNumber(c.columns[i].Name) == gaps+1):
			text = c.appendSeparator(text, place)
			gaps++
		case place == 0 && nameless && c.dialect.Quotes != QuoteNeeded:
			text = appendQuoted(text, nil)
		case i < 0, place == 0 && nameless:
			text = c.appendCell(text, place, &outCell{})
		// Early releases kept the padding of an aligned file in its names. Such a file stays aligned.
		case needsQuotes(c.columns[i].Name), c.dialect.Columns == nil && strings.HasPrefix(c.columns[i].Name, "  "):
			text = appendQuoted(c.appendSeparator(text, place), c.dialect.guard([]byte(c.columns[i].Name)))
		default:
			text = c.appendCell(text, place, &outCell{state: cellText, isText: true, text: []byte(c.columns[i].Name)})
		}
	}
	if !c.dialect.Unended {
		text = append(text, c.lineEnd...)
	}
	return text
}

// orderColumns puts the columns in the order that the file's [Dialect] lists, followed by any new columns. An
// unnamed column has the index -1.
func (c *csvLineEncoder) orderColumns() {
	for _, name := range c.dialect.Columns {
		i := ColumnIndex(c.columns, name)
		if i >= 0 || name == "" {
			c.order = append(c.order, i)
		}
	}
	for i := range c.columns {
		if !slices.Contains(c.order, i) {
			c.order = append(c.order, i)
		}
	}
	c.notations = make([]*locale.Style, len(c.columns))
	for i, col := range c.columns {
		if n, ok := c.dialect.Notations[col.Name]; ok {
			if !col.Type.IsDate() { // the column now holds texts, which are written verbatim
				n.Date = ""
			}
			c.notations[i] = &n
		}
	}
}

// needsQuotes reports whether a column name has surrounding spaces that a reader would mistake for padding.
func needsQuotes(name string) bool {
	return strings.TrimRight(name, " \t\u00a0") != name || len(name) > 1 && name[0] == ' ' && name[1] != ' '
}

func columnNames(columns []Column) []string {
	return lists.Map(columns, func(c Column) string { return c.Name })
}

// outCell is a cell to be written.
type outCell struct {
	state    cellState
	isText   bool // the value is a text, not a number, boolean or other type
	isNumber bool // a number's sign needs no formula guard
	text     []byte
}

// span is a part of a text: from <= offset < to.
type span struct{ from, to int }

func (p span) of(text []byte) []byte { return text[p.from:p.to:p.to] }

type cellState uint8

const (
	cellMissing cellState = iota
	cellNull
	cellText
)

// encodeBatch encodes the rows of a batch into b.lines.
func (c csvLineEncoder) encodeBatch(b *csvBatch) {
	c.cells = make([]outCell, len(c.columns))
	from := 0
	for i := 0; i < len(b.ends); i += 2 {
		tuple, row := b.data[from:b.ends[i]], b.data[b.ends[i]:b.ends[i+1]]
		from = b.ends[i+1]
		if c.dialect.Unended { // the last line gets no line end, so each line end precedes its line
			b.lines = append(b.lines, c.lineEnd...)
		}
		if b.lines, b.err = c.appendLine(b.lines, tuple, row); b.err != nil {
			return
		}
		if !c.dialect.Unended {
			b.lines = append(b.lines, c.lineEnd...)
		}
	}
}

// appendLine appends the CSV line of a row, without the line ending.
func (c *csvLineEncoder) appendLine(dst, tuple, row []byte) ([]byte, error) {
	if err := c.loadCells(tuple, row); err != nil {
		return dst, err
	}
	for place, at := range c.order {
		if at < 0 {
			dst = c.appendSeparator(dst, place)
			continue
		}
		dst = c.appendCell(dst, place, &c.cells[at])
	}
	return dst, nil
}

// loadCells converts the key and the fields of a row to text, and stores the texts in c.cells.
func (c *csvLineEncoder) loadCells(tuple, row []byte) (err error) {
	if c.key, err = key.AppendDecoded(c.key[:0], tuple); err != nil {
		return err
	}
	comps := keyFor(c.key, c.keys)
	c.text, c.emptyKey = c.text[:0], true
	clear(c.cells)
	for i := 0; i < len(c.cells) && len(comps) > 0; i++ {
		if c.columns[i].Key {
			from := len(c.text)
			c.text = appendFormattedKey(c.text, c.notations[i], comps[0])
			c.cells[i] = outCell{cellText, comps[0].Type() == key.TypeText, comps[0].Type() == key.TypeInt, c.text[from:]}
			c.emptyKey = c.emptyKey && from == len(c.text)
			comps = comps[1:]
		}
	}

	rest := c.byName                // a row's fields are sorted by name too
	field := rowcodec.CursorOf(row) // outside the loop, which would copy it for each field
	for ; field.Next(); rest = rest[1:] {
		for len(rest) > 0 && c.columns[rest[0]].Name != string(field.Name) {
			rest = rest[1:]
		}
		if len(rest) == 0 {
			return fmt.Errorf("key %s: field %q %w", describeKey(tuple), field.Name, ErrNoColumn)
		}
		kind := value.KindOf(field.Value)
		if kind == value.KindLong {
			return hint.With(
				fmt.Errorf("key %s: field %q: %w: its long value was not loaded", describeKey(tuple), field.Name, ErrType),
				"your data is not at fault; report this as a bug, with your command and the output of aergo version")
		}
		c.loadCell(rest[0], kind, field.Value)
	}
	return nil
}

func (c *csvLineEncoder) loadCell(column int, kind value.Kind, enc []byte) {
	from := len(c.text)
	switch written := c.notations[column]; {
	case kind == value.KindNull:
		c.cells[column].state = cellNull
		return
	case written != nil:
		c.text = appendFormatted(c.text, written, c.columns[column].Type, enc)
	case kind == value.KindText:
		c.cells[column] = outCell{cellText, true, false, rowcodec.TextOf(enc)}
		return
	default:
		c.text = value.AppendPlain(c.text, enc)
	}
	isNumber := kind == value.KindInteger || kind == value.KindDecimal
	c.cells[column] = outCell{cellText, kind == value.KindText, isNumber, c.text[from:]}
}

// keyFor fits a key to the given number of key columns. If the key has a different number of components,
// because its row was written when the table had another key, the whole key becomes one text in the first
// column.
func keyFor(comps []key.Component, columns int) []key.Component {
	if len(comps) == columns {
		return comps
	}
	return []key.Component{key.Text(keytext.Format(comps))}
}

// appendSeparator appends the separator that precedes the cell at the given position of a line.
func (c *csvLineEncoder) appendSeparator(dst []byte, place int) []byte {
	if place == 0 {
		return dst
	}
	dst = append(dst, c.comma)
	if c.dialect.SpaceAfter {
		dst = append(dst, ' ')
	}
	return dst
}

// appendCell appends a cell of a row, quoted if it would otherwise be misread.
func (c *csvLineEncoder) appendCell(dst []byte, place int, cell *outCell) []byte {
	dst, text := c.appendSeparator(dst, place), cell.text
	if !cell.isNumber {
		text = c.dialect.guard(text)
	}
	alone := len(c.order) == 1 // an empty cell would then be a blank line, which readers skip
	switch {
	case cell.isNumber && c.hasBareNumbers:
		return append(dst, text...)
	case cell.state == cellNull && c.null != nil && !(alone && *c.null == ""):
		return append(dst, *c.null...)
	case cell.state == cellNull && c.quotesEmpty(place):
		return appendQuoted(dst, nil)
	case cell.state != cellText && !alone:
		return dst
	case c.null != nil && (string(text) == *c.null || len(text) == 0),
		len(text) == 0 && (alone || c.emptyKey && c.order[place] >= 0 && c.columns[c.order[place]].Key), // an empty key needs quotes
		c.hasSpecial(text), locale.IsFailure(text),
		place == 0 && bytes.HasPrefix(text, byteOrderMark),
		c.dialect.Quotes == QuoteAll, c.dialect.Quotes == QuoteTexts && (cell.isText || place == 0 && c.dialect.Nameless != ""),
		c.dialect.SpaceAfter && len(bytes.Trim(text, " \t")) < len(text):
		return appendQuoted(dst, text)
	}
	return append(dst, text...)
}

// hasSpecial reports whether a cell has a byte for which it needs quotes.
func (c *csvLineEncoder) hasSpecial(text []byte) bool {
	if len(text) >= 64 { // four vectorized searches are then quicker than one loop
		return bytes.IndexByte(text, c.comma) >= 0 || bytes.IndexByte(text, '"') >= 0 ||
			bytes.IndexByte(text, '\n') >= 0 || bytes.IndexByte(text, '\r') >= 0
	}
	special, found := c.special, byte(0)
	for _, b := range text {
		found |= special[b]
	}
	return found != 0
}

// quotesEmpty reports whether the file has quotes for an empty cell at a position of its lines.
func (c *csvLineEncoder) quotesEmpty(place int) bool {
	return (c.dialect.Quotes == QuoteAll || c.dialect.Quotes == QuoteTexts) && c.columns[c.order[place]].Type == value.TypeText
}

func appendQuoted(dst, text []byte) []byte {
	dst = append(dst, '"')
	for {
		i := bytes.IndexByte(text, '"')
		if i < 0 {
			break
		}
		dst = append(append(dst, text[:i+1]...), '"')
		text = text[i+1:]
	}
	return append(append(dst, text...), '"')
}
