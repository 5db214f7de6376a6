package format

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"aergo/format/locale"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// EditCSV returns a file with some rows changed. All other bytes are preserved, and new text follows the
// file's conventions for the separator, line ends, encoding, quotes, numbers and dates. t must be the sorted
// result of ReadCSV for file. A new row is inserted in key order if the file is sorted by key, and otherwise
// appended. If the file's encoding lacks a character, the whole file becomes UTF-8; see [Coding.Holding].
func EditCSV(file []byte, t *Table, changes []Change) ([]byte, error) {
	e := newCSVEditor(file, t)
	e.sortedByKey = slices.IsSorted(t.rows.Starts)
	e.findRecords()

	header := e.headerRecord()
	e.ending = cmp.Or(string(e.text[e.content(header).to:header.to]), string(e.lineEnd))
	e.width = len(e.cells(header))
	if t.dialect.ShortHeader {
		e.width++
	}
	for i := range changes {
		if err := e.changeRow(&changes[i]); err != nil {
			return nil, err
		}
	}
	return e.encode(), nil
}

// Shape describes changes to the columns of a file.
type Shape struct {
	Names     map[string]string // maps old names to new names
	Drop, Add []string          // columns to remove, and empty columns to append
}

// IsNone reports whether there is nothing to change.
func (s *Shape) IsNone() bool { return len(s.Names)+len(s.Drop)+len(s.Add) == 0 }

// ReshapeCSV is like EditCSV, but changes the file's columns.
func ReshapeCSV(file []byte, t *Table, s Shape) ([]byte, error) {
	e := newCSVEditor(file, t)
	e.findRecords()

	e.reshape(e.headerRecord(), s)
	s.Names, s.Add = nil, make([]string, len(s.Add))
	for _, row := range e.rows {
		e.reshape(e.record(row.from), s)
	}
	return e.encode(), nil
}

// csvEditor replaces parts of a text.
type csvEditor struct {
	t           *Table
	text        []byte // the file after its byte order mark, in UTF-8
	comma       byte
	lineEnd     byte
	ending      string // a record's line ending: lineEnd, possibly preceded by \r
	width       int    // number of cells in a record
	sortedByKey bool   // the file's rows are in key order

	header span // see findRecords
	rows   []span
	tail   int // offset just after the last row
	edits  []edit
}

// edit replaces a span of the text.
type edit struct {
	at   span
	with []byte
}

func newCSVEditor(file []byte, t *Table) csvEditor {
	s := t.dialect.newScanner()
	return csvEditor{t: t, text: t.dialect.Coding().Decode(file), comma: s.comma, lineEnd: s.lineEnd}
}

func (e *csvEditor) encode() []byte {
	slices.SortStableFunc(e.edits, func(a, b edit) int { return a.at.from - b.at.from })
	out, at := make([]byte, 0, len(e.text)+len(e.edits)*16), 0
	for _, x := range e.edits {
		out, at = append(append(out, e.text[at:x.at.from]...), x.with...), x.at.to
	}
	return e.t.dialect.Coding().Encode(append(out, e.text[at:]...))
}

// findRecords locates the header and the rows. Each reaches to the next row, and the last to its line end.
func (e *csvEditor) findRecords() {
	e.header.from = len(e.t.dialect.Preamble)
	if e.t.dialect.SeparatorLine {
		e.header.from += bytes.IndexByte(e.text, e.lineEnd) + 1
	}

	e.rows = make([]span, e.t.Len())
	last := &e.header
	for row, at := range e.t.RowStarts(e.text, e.lineEnd) {
		last.to, last = at, &e.rows[row]
		last.from = at
	}
	last.to = e.record(last.from).to
	e.tail = last.to
}

// headerRecord returns the record with the column names, without the blank lines below it.
func (e *csvEditor) headerRecord() span { return e.record(e.header.from) }

// record returns the record that begins at an offset, with its line end.
func (e *csvEditor) record(from int) span {
	to := e.cellEnd(from)
	for to != len(e.text) && e.text[to] != e.lineEnd {
		to = e.cellEnd(to + 1)
	}
	return span{from, min(to+1, len(e.text))}
}

func (e *csvEditor) cellEnd(at int) int {
	s := csvScanner{comma: e.comma, lineEnd: e.lineEnd}
	return s.cellEnd(e.text, at)
}

// content returns a record without its line end.
func (e *csvEditor) content(r span) span {
	text := bytes.TrimSuffix(r.of(e.text), []byte{e.lineEnd})
	return span{r.from, r.from + len(bytes.TrimSuffix(text, []byte("\r")))}
}

// cells returns the spans of a record's cells.
func (e *csvEditor) cells(record span) []span {
	record = e.content(record)
	var cells []span
	for from := record.from; from <= record.to; from = cells[len(cells)-1].to + 1 {
		cells = append(cells, span{from, min(e.cellEnd(from), record.to)})
	}
	return cells
}

func (e *csvEditor) changeRow(c *Change) error {
	row, there := e.t.Find(c.Tuple)
	if !there || c.Added {
		return e.insertRow(row, c)
	}
	record := e.record(e.rows[row].from)
	if c.Removed {
		e.edits = append(e.edits, edit{record, nil})
		return nil
	}
	cells := e.cells(record)
	var beyond [][]byte // the cells after the end of a short row
	for _, f := range c.Fields {
		i := slices.IndexFunc(e.t.columns, func(k Column) bool { return !k.Key && k.Name == f.Name })
		if i < 0 {
			return NewError(ErrHeader, "there is no column %q", f.Name)
		}
		if extra := e.t.columns[i].Position - len(cells); extra >= 0 {
			beyond = padCells(beyond, extra+1)
			beyond[extra] = e.formatCell(i, f.After, false)
			continue
		}
		at := cells[e.t.columns[i].Position]
		with := e.formatCell(i, f.After, (&csvScanner{comma: e.comma}).opensCell(bytes.TrimLeft(at.of(e.text), " ")))
		if isTextFormula(at.of(e.text)) && len(with) > 0 && with[0] != '"' && value.KindOf(f.After) == value.KindText {
			with = append([]byte("="), appendQuoted(nil, with)...)
		}
		if cell := at.of(e.text); e.t.dialect.SpaceAfter {
			at.from += len(cell) - len(bytes.TrimLeft(cell, " "))
		} else if bytes.HasPrefix(cell, []byte(" ")) && len(with) > 0 && with[0] == '"' {
			at.from++
		}
		e.edits = append(e.edits, edit{at, with})
	}
	end := e.content(record).to
	for _, cell := range beyond {
		e.edits = append(e.edits, edit{span{end, end}, append([]byte{e.comma}, cell...)})
	}
	return nil
}

// padCells appends empty cells until there are at least n.
func padCells(cells [][]byte, n int) [][]byte {
	return append(cells, make([][]byte, max(n-len(cells), 0))...)
}

// reshape drops, renames and adds the cells of a record as s describes.
func (e *csvEditor) reshape(record span, s Shape) {
	cells := e.cells(record)
	var kept [][]byte
	quoted := e.t.dialect.ShortHeader && e.t.dialect.Quotes != QuoteNeeded // quotes identify a short header
	short := 0                                                             // number of leading cells that the record lacks
	if d := e.t.dialect; d.ShortHeader && record.from == e.header.from {
		short = 1
		if s.Names[d.Nameless] != "" {
			kept = append(kept, e.quoteName(s.Names[d.Nameless], false))
		}
	}
	if len(s.Add)+len(s.Names) > 0 { // a short record gets the cells that it has left out
		cells = append(cells, make([]span, max(len(e.t.dialect.Columns)-short-len(cells), 0))...)
		cells = cells[:len(e.t.dialect.Columns)-short]
	}
	for i, at := range cells {
		c := slices.IndexFunc(e.t.columns, func(c Column) bool { return c.Position == i+short })
		switch {
		case c >= 0 && s.Names[e.t.columns[c].Name] != "":
			kept = append(kept, e.quoteName(s.Names[e.t.columns[c].Name], quoted))
		case c < 0 || !slices.Contains(s.Drop, e.t.columns[c].Name):
			kept = append(kept, at.of(e.text))
		case IsUnnamed(e.t.columns[c].Name) && i+1 < len(cells): // later ones keep their numbers
			kept = append(kept, nil)
		}
	}
	for _, text := range s.Add {
		cell := e.quoteName(text, quoted && text != "")
		if e.t.dialect.SpaceAfter {
			cell = append([]byte(" "), cell...)
		}
		kept = append(kept, cell)
	}
	e.edits = append(e.edits, edit{e.content(record), bytes.Join(kept, []byte{e.comma})})
}

// insertRow writes a new row in front of row next.
func (e *csvEditor) insertRow(next int, c *Change) error {
	comps, err := key.Decode(c.Tuple)
	if err != nil {
		return err
	}
	cells := make([][]byte, e.width)
	for i, k := range e.t.columns {
		if k.Position < 0 {
			continue
		}
		isName := k.Position == 0 && e.t.dialect.ShortHeader && e.t.dialect.Quotes != QuoteNeeded
		if k.Key {
			written := e.t.dialect.Notations[k.Name]
			text := appendFormattedKey(nil, &written, comps[i])
			if comps[i].Type() == key.TypeText {
				text = e.t.dialect.guard(text)
			}
			cells[k.Position] = e.quoteCell(text, comps[i].String() == "" && i == 0 || isName)
			continue
		}
		if f := slices.IndexFunc(c.Fields, func(f FieldChange) bool { return f.Name == k.Name }); f >= 0 {
			cells = padCells(cells, k.Position+1)
			cells[k.Position] = e.formatCell(i, c.Fields[f].After, isName)
		}
	}
	separator := string(e.comma)
	if e.t.dialect.SpaceAfter {
		separator += " "
	}
	record := append(bytes.Join(cells, []byte(separator)), e.ending...)
	at := e.tail
	if e.sortedByKey && next < e.t.Len() {
		at = e.rows[next].from
	}
	if at == len(e.text) && at > 0 && e.text[at-1] != e.lineEnd { // keep the last line without a line end
		record = append([]byte(e.ending), bytes.TrimSuffix(record, []byte(e.ending))...)
	}
	e.edits = append(e.edits, edit{span{at, at}, record})
	return nil
}

// formatCell formats a value in the notation of column i, with quotes if needed or requested.
func (e *csvEditor) formatCell(i int, enc []byte, quoted bool) []byte {
	written := e.t.dialect.Notations[e.t.columns[i].Name]
	text := appendFormatted(nil, &written, e.t.columns[i].Type, enc)
	if !value.IsNumber(enc) {
		text = e.t.dialect.guard(text)
	}
	return e.quoteCell(text, quoted || locale.IsFailure(text))
}

// quoteName is like quoteCell for the name of a column.
func (e *csvEditor) quoteName(name string, always bool) []byte {
	return e.quoteCell(e.t.dialect.guard([]byte(name)), always)
}

// quoteCell quotes text if it needs quotes or always is set.
func (e *csvEditor) quoteCell(text []byte, always bool) []byte {
	if always || bytes.IndexByte(text, e.comma) >= 0 || bytes.ContainsAny(text, "\"\r\n") ||
		needsQuotes(string(text)) && strings.TrimSpace(string(text)) != string(text) {
		return appendQuoted(nil, text)
	}
	return text
}
