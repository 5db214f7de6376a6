package format

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"golang.org/x/text/encoding"

	"aergo/format/locale"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// EditCSV returns a file with some rows changed. All else stays as it is, byte by byte, and what is new is
// written in the file's own way: its separator, line ends, encoding, quotes, numbers and dates. t is what
// ReadCSV has made of file, sorted. A new row stands where its key belongs if the rows of the file are in the
// order of their keys, and else behind the last one. It fails with ErrEncoding if the encoding of the file
// does not have a character.
func EditCSV(file []byte, t *Table, changes []Change) ([]byte, error) {
	e := csvEditor{t: t, ordered: slices.IsSorted(t.rows.Starts), starts: map[int]int{}}
	if err := e.decode(file); err != nil {
		return nil, err
	}
	for i := range changes {
		if at, _ := t.Find(changes[i].Tuple); at < t.Len() {
			e.starts[t.Line(at)] = 0
		}
	}
	e.indexLines()
	for i := range changes {
		if err := e.changeRow(&changes[i]); err != nil {
			return nil, err
		}
	}
	return e.encode()
}

// Shape says which columns a file is to have.
type Shape struct {
	Names     map[string]string // new names, by the old ones
	Drop, Add []string          // columns to take out, and to put, without content, behind the last
}

// IsNone reports whether there is nothing to change.
func (s *Shape) IsNone() bool { return len(s.Names)+len(s.Drop)+len(s.Add) == 0 }

// ReshapeCSV is like EditCSV, but changes the file's columns.
func ReshapeCSV(file []byte, t *Table, s Shape) ([]byte, error) {
	e := csvEditor{t: t, starts: map[int]int{}}
	if err := e.decode(file); err != nil {
		return nil, err
	}
	for i := range t.Len() {
		e.starts[t.Line(i)] = 0
	}
	e.indexLines()
	e.reshape(e.first, s)
	s.Names, s.Add = nil, make([]string, len(s.Add))
	for i := range t.Len() {
		e.reshape(e.record(e.starts[t.Line(i)]), s)
	}
	return e.encode()
}

// csvEditor replaces parts of a text.
type csvEditor struct {
	t       *Table
	mark    []byte // the byte order mark
	text    []byte // behind it, in UTF-8
	enc     encoding.Encoding
	comma   byte
	lineEnd byte
	ending  string // of a record: lineEnd, perhaps with what stands before it
	width   int    // cells of a record
	ordered bool   // rows of the file are in the order of their keys

	starts map[int]int // where the lines begin that matter
	first  span        // the record with the columns' names
	tail   int         // behind the last row
	edits  []edit
}

// edit puts another text in the place of a part.
type edit struct {
	at   span
	with []byte
}

func (e *csvEditor) decode(file []byte) error {
	d := e.t.dialect
	var err error
	if e.enc, _, err = encodingOf(d.Encoding); err != nil {
		return err
	}
	e.text, e.comma, e.lineEnd = file, ',', '\n'
	if d.Delimiter != "" {
		e.comma = d.Delimiter[0]
	}
	if d.LineEnd == "\r" {
		e.lineEnd = '\r'
	}
	if d.Mark {
		for _, m := range marks {
			if m.name == cmp.Or(d.Encoding, utf8Name) && bytes.HasPrefix(file, m.mark) {
				e.mark, e.text = m.mark, file[len(m.mark):]
			}
		}
	}
	if e.enc != nil {
		e.text, err = e.enc.NewDecoder().Bytes(e.text)
	}
	return err
}

func (e *csvEditor) encode() ([]byte, error) {
	slices.SortStableFunc(e.edits, func(a, b edit) int { return a.at.from - b.at.from })
	out, at := make([]byte, 0, len(e.text)+len(e.edits)*16), 0
	for _, x := range e.edits {
		out, at = append(append(out, e.text[at:x.at.from]...), x.with...), x.at.to
	}
	out = append(out, e.text[at:]...)
	if e.enc != nil {
		coded, err := e.enc.NewEncoder().Bytes(out)
		if err != nil {
			return nil, NewError(ErrEncoding, "some characters cannot be encoded in %s", e.t.dialect.Encoding)
		}
		out = coded
	}
	return append(bytes.Clone(e.mark), out...), nil
}

// indexLines finds where the lines begin that matter, and what a record looks like.
func (e *csvEditor) indexLines() {
	last := 0
	for i := range e.t.Len() {
		last = max(last, e.t.Line(i))
	}
	if last > 0 {
		e.starts[last] = 0
	}
	header := len(e.t.dialect.Preamble)
	if e.t.dialect.SeparatorLine {
		header += bytes.IndexByte(e.text, e.lineEnd) + 1
	}
	for line, at, found := 1, 0, 0; found < len(e.starts); line++ {
		if _, wanted := e.starts[line]; wanted {
			e.starts[line] = at
			found++
		}
		next := bytes.IndexByte(e.text[at:], e.lineEnd)
		if next < 0 {
			break
		}
		at += next + 1
	}
	e.first = e.record(header)
	if e.width = len(e.cells(e.first)); e.t.dialect.ShortHeader {
		e.width++
	}
	e.ending = string(e.text[e.content(e.first).to:e.first.to])
	if e.ending == "" {
		e.ending = string(e.lineEnd)
	}
	if e.tail = e.first.to; last > 0 {
		e.tail = e.record(e.starts[last]).to
	}
}

// record returns the record that begins at an offset, with its line end.
func (e *csvEditor) record(from int) span {
	for length := 0; ; {
		to := e.cellEnd(from + length)
		if length = to + 1 - from; to == len(e.text) || e.text[to] == e.lineEnd {
			return span{from, min(to+1, len(e.text))}
		}
	}
}

// cellEnd returns where the separator or line end is behind the cell that begins at an offset; else the
// text's end.
func (e *csvEditor) cellEnd(at int) int {
	s := csvScanner{comma: e.comma}
	if from := at + s.countSpaces(e.text[at:]); from < len(e.text) && e.text[from] == '"' {
		_, length := s.quotedCell(e.text[from:])
		at = from + length
	}
	for at < len(e.text) && e.text[at] != e.comma && e.text[at] != e.lineEnd {
		at++
	}
	return at
}

// content returns a record without its line end.
func (e *csvEditor) content(r span) span {
	text := bytes.TrimSuffix(r.of(e.text), []byte{e.lineEnd})
	return span{r.from, r.from + len(bytes.TrimSuffix(text, []byte("\r")))}
}

// cells returns where the cells of a record are.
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
	record := e.record(e.starts[e.t.Line(row)])
	if c.Removed {
		e.edits = append(e.edits, edit{record, nil})
		return nil
	}
	cells := e.cells(record)
	for _, f := range c.Fields {
		i := slices.IndexFunc(e.t.columns, func(k Column) bool { return !k.Key && k.Name == f.Name })
		if i < 0 {
			return NewError(ErrHeader, "there is no column %q", f.Name)
		}
		at := cells[e.t.columns[i].Position]
		with := e.formatCell(i, f.After, bytes.HasPrefix(bytes.TrimLeft(at.of(e.text), " "), quoteMark))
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
	return nil
}

// reshape takes the cells of some columns out of a record, and adds others.
func (e *csvEditor) reshape(record span, s Shape) {
	cells := e.cells(record)
	var kept [][]byte
	quoted := e.t.dialect.ShortHeader && e.t.dialect.Quotes != QuoteNeeded // which tell such a header
	short := 0                                                             // cells that the record lacks in front
	if d := e.t.dialect; d.ShortHeader && record == e.first {
		if short = 1; s.Names[d.Nameless] != "" {
			kept = append(kept, e.quoteName(s.Names[d.Nameless], false))
		}
	}
	for i, at := range cells {
		c := slices.IndexFunc(e.t.columns, func(c Column) bool { return c.Position == i+short })
		switch {
		case c >= 0 && s.Names[e.t.columns[c].Name] != "":
			kept = append(kept, e.quoteName(s.Names[e.t.columns[c].Name], quoted))
		case c < 0 || !slices.Contains(s.Drop, e.t.columns[c].Name):
			kept = append(kept, at.of(e.text))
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
			cells[k.Position] = e.formatCell(i, c.Fields[f].After, isName)
		}
	}
	separator := string(e.comma)
	if e.t.dialect.SpaceAfter {
		separator += " "
	}
	record := append(bytes.Join(cells, []byte(separator)), e.ending...)
	at := e.tail
	if e.ordered && next < e.t.Len() {
		at = e.starts[e.t.Line(next)]
	}
	if at == len(e.text) && at > 0 && e.text[at-1] != e.lineEnd { // the last line has no end, and is to have none
		record = append([]byte(e.ending), bytes.TrimSuffix(record, []byte(e.ending))...)
	}
	e.edits = append(e.edits, edit{span{at, at}, record})
	return nil
}

// formatCell writes a value of column i in the column's way.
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

// quoteCell puts a text in quotes if it has to be, or shall.
func (e *csvEditor) quoteCell(text []byte, always bool) []byte {
	if always || bytes.IndexByte(text, e.comma) >= 0 || bytes.ContainsAny(text, "\"\r\n") ||
		needsQuotes(string(text)) && strings.TrimSpace(string(text)) != string(text) {
		return appendQuoted(nil, text)
	}
	return text
}
