package format

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"aergo/format/frame"
	"aergo/format/locale"
	"aergo/format/spelling"
	"aergo/table/value"
)

// csvStyle holds the formatting conventions of a CSV file that apply to all columns. The zero value is the
// default style.
type csvStyle struct {
	Encoding    string `json:"encoding,omitempty"`
	Mark        bool   `json:"mark,omitempty"`
	Delimiter   string `json:"delimiter,omitempty"`
	SpaceAfter  bool   `json:"space_after,omitempty"`
	End         string `json:"end,omitempty"` // ending of most rows; a line feed if empty
	Unended     bool   `json:"unended,omitempty"`
	QuotedNames bool   `json:"quoted_names,omitempty"`
	QuotedCells bool   `json:"quoted_cells,omitempty"` // default for columns without a style
}

func (style *csvStyle) coding() Coding { return Coding{style.Encoding, style.Mark} }

// csvColumnStyle is how most cells of a column are written.
type csvColumnStyle struct {
	Notation
	Quoted      bool `json:"quoted,omitempty"`
	QuotedEmpty bool `json:"quoted_empty,omitempty"`
}

// Names of the notes in which a [spelling.Spelling] records a file's formatting. The name of a cell's note
// begins with the separator, so that the note does not apply to a file with another separator.
const (
	styleNote  = "style"
	columnNote = "column "
	endNote    = "end"
)

// csvSpeller writes the cells of a document in a style.
type csvSpeller struct {
	*csvDocument
	csvStyle
	keepsText bool // see spelling.Target
	comma     byte
	end       []byte
	styles    []csvColumnStyle // style of each column
	noteNames []string         // note name for each position in a record
	plainBuf  []byte           // the current cell without quotes
	quoteBuf  []byte           // the current cell with its quotes
}

func (d *csvDocument) newSpeller(s *spelling.Spelling, to spelling.Target) *csvSpeller {
	w := &csvSpeller{csvDocument: d, keepsText: to.KeepsText}
	s.Load(styleNote, &w.csvStyle)
	w.comma, w.end = cmp.Or(w.Delimiter, ",")[0], []byte(cmp.Or(w.End, "\n"))
	for i, c := range d.columns {
		style := csvColumnStyle{Quoted: w.QuotedCells}
		var noted csvColumnStyle
		if s.Load(columnNote+d.fields[i], &noted) {
			style = noted
		}
		if style.Kind != KindOf(c.Type) {
			style.Notation = d.t.DefaultNotation(c, d.names, to)
		}
		w.styles = append(w.styles, style)
	}
	for place, i := range d.columnAt {
		name := "#" + strconv.Itoa(place)
		if i >= 0 {
			name = ":" + d.fields[i]
		}
		w.noteNames = append(w.noteNames, string(w.comma)+name)
	}
	return w
}

// quote returns a cell's text with the padding and quotes that it needs. The result is valid until the next
// call.
func (w *csvSpeller) quote(text []byte, isFirst, always bool) []byte {
	w.quoteBuf = w.quoteBuf[:0]
	if w.SpaceAfter && !isFirst {
		w.quoteBuf = append(w.quoteBuf, ' ')
	}
	for _, c := range text {
		always = always || c == w.comma || c == '"' || c == '\n' || c == '\r'
	}
	if always || w.SpaceAfter && len(bytes.Trim(text, " \t")) < len(text) || isFirst && bytes.HasPrefix(text, byteOrderMark) {
		w.quoteBuf = appendQuoted(w.quoteBuf, text)
	} else {
		w.quoteBuf = append(w.quoteBuf, text...)
	}
	return w.quoteBuf
}

// usualCell returns a cell of column i as it would be written in the given style. For free text it uses the
// file's raw cell rather than the parsed value, enc. The parsed value lacks the apostrophe that guards
// against formulas, and may have been corrected on reading.
func (w *csvSpeller) usualCell(style *csvColumnStyle, i int, isFirst bool, cell, enc []byte) []byte {
	c := &w.columns[i]
	switch {
	case IsEmpty(enc):
		return w.quote(nil, isFirst, style.QuotedEmpty || c.Key || len(w.columnAt) == 1)
	case !isFreeText(c.Type, enc):
		w.plainBuf = style.Append(w.plainBuf[:0], c.Type, enc)
		return w.quote(w.plainBuf, isFirst, style.Quoted)
	}
	text := w.contentOf(cell)
	return w.quote(text, isFirst, style.Quoted || len(text) > 0 && text[0] == '#' && locale.IsFailure(text))
}

// isFreeText reports whether a value is written to the file verbatim. That is not so for empty values, or for
// numbers, booleans and dates, which can be formatted in several ways.
func isFreeText(t value.Type, enc []byte) bool {
	return !IsEmpty(enc) && !value.IsNumber(enc) && value.KindOf(enc) != value.KindBool && !(t.IsDate() && t.Fits(enc))
}

// placeOf returns the [spelling.Place] that identifies one cell in the notes on how the file is written. The
// argument place is the cell's position in row. values is nil for the header.
func (w *csvSpeller) placeOf(row spelling.Row, place int, isFirst bool, cell []byte, values [][]byte) spelling.Place {
	p, i := spelling.Place{Row: row, Name: w.noteNames[place]}, w.columnAt[place]
	switch {
	case i < 0:
		p.Usual = w.quote(nil, isFirst, false)
	case values != nil:
		p.Usual = w.usualCell(&w.styles[i], i, isFirst, cell, values[i])
	case w.columns[i].Name == w.t.dialect.Nameless:
		p.Usual = w.quote(nil, isFirst, w.QuotedNames)
	default:
		name := []byte(w.columns[i].Name)
		if !bytes.Equal(w.t.dialect.guard(name), name) { // keep the name's formula guard as it is in the file
			name = w.contentOf(cell)
		}
		p.Usual = w.quote(name, isFirst, w.QuotedNames || needsQuotes(string(name)))
	}
	return p
}

func (w *csvSpeller) endOf(row spelling.Row) spelling.Place {
	return spelling.Place{Row: row, Name: string(w.comma) + endNote, Usual: w.end}
}

func (d *csvDocument) ownStyle() csvStyle {
	dialect := &d.t.dialect
	style := csvStyle{
		Encoding: dialect.Encoding, Mark: dialect.Mark, Delimiter: dialect.Delimiter, SpaceAfter: dialect.SpaceAfter,
		Unended: d.unended, QuotedCells: dialect.Quotes == QuoteAll,
	}
	cells, end := d.cellsOf(d.header)
	style.QuotedNames = !slices.ContainsFunc(cells, func(c span) bool { return c.to > c.from && d.text[c.to-1] != '"' })
	ends := map[string]int{string(d.text[d.content(d.headerRecord()).to:d.headerRecord().to]): 1}
	ends[string(end)]++
	for row := range d.sample {
		_, end := d.cellsOf(d.rows[row])
		ends[string(end)] += 2
	}
	if end := spelling.Commonest(ends); end != "\n" {
		style.End = end
	}
	return style
}

// HasOtherDialect reports whether doc is a CSV file with another encoding, separator or line end than s has.
func HasOtherDialect(doc spelling.Document, s *spelling.Spelling) bool {
	var noted csvStyle
	d, ok := doc.(*csvDocument)
	if !ok || !s.Load(styleNote, &noted) {
		return false
	}
	own := d.ownStyle()
	isUnstated := noted.coding() == Coding{} && (!own.Mark || own.Encoding == "") // see StoredEncoding
	return !isUnstated && noted.coding().Holding(d.text) != own.coding() || noted.Delimiter != own.Delimiter ||
		strings.Contains(noted.End, "\r") != strings.Contains(own.End, "\r")
}

func (d *csvDocument) LearnStyle(s *spelling.Spelling) {
	s.Store(styleNote, d.ownStyle())
	w := d.newSpeller(s, spelling.Target{})
	for _, field := range []string{frame.Title, frame.Footer} {
		blank, _ := d.linesIn(field)
		s.Set(w.blankOf(field), blank)
	}
	var sample [][]span
	for row := range d.sample {
		cells, _ := d.cellsOf(d.rows[row])
		sample = append(sample, slices.Clone(cells))
	}
	for i, c := range d.columns {
		if c.Position < 0 {
			continue
		}
		var candidates []csvColumnStyle
		for _, n := range d.t.Notations(c) {
			for _, quoted := range []bool{w.QuotedCells, !w.QuotedCells} {
				candidates = append(candidates, csvColumnStyle{n, quoted, false}, csvColumnStyle{n, quoted, true})
			}
		}
		spelling.Choose(s, columnNote+d.fields[i], candidates, func(style csvColumnStyle) (misses int) {
			if style.Kind != KindOf(c.Type) {
				return NeverFits
			}
			for row, values := range d.sample {
				cell := sample[row][c.Position].of(d.text)
				if !bytes.Equal(cell, w.usualCell(&style, i, c.Position == 0, cell, values[i])) {
					misses++
				}
			}
			return misses
		})
	}
}

// wantedPlaces returns the positions of a record's cells, rearranged into the order of fields, and reports
// whether that changes their order. Unnamed columns stay where they are.
func (d *csvDocument) wantedPlaces(fields []string) (places []int, reordered bool) {
	var named []int
	for place, i := range d.columnAt {
		places = append(places, place)
		if fields != nil && i >= 0 && d.columns[i].Name != d.t.dialect.Nameless {
			named = append(named, place)
		}
	}
	rank := func(place int) uint { return uint(slices.Index(fields, d.fields[d.columnAt[place]])) } // unknown fields sort last
	sorted := slices.SortedStableFunc(slices.Values(named), func(a, b int) int { return cmp.Compare(rank(a), rank(b)) })
	for i, place := range named {
		places[place] = sorted[i]
	}
	return places, !slices.IsSorted(places)
}

// isHeadingOf reports whether cell, if it follows the header cells in earlier, still names the column at the
// given position. Duplicate headings are numbered: a second "price" names the column "price (2)", but only as
// long as the first "price" precedes it.
func (w *csvSpeller) isHeadingOf(place int, cell []byte, earlier []string) bool {
	i := w.columnAt[place]
	if i < 0 || !strings.HasSuffix(w.columns[i].Name, ")") {
		return true
	}
	names := ColumnNames(append(earlier, string(bytes.TrimSpace(w.contentOf(cell)))))
	name := names[len(earlier)]
	return strings.HasSuffix(name, w.columns[i].Name[max(strings.LastIndex(w.columns[i].Name, " ("), 0):])
}

func (w *csvSpeller) appendRecord(dst []byte, s *spelling.Spelling, row int, places []int, values [][]byte) []byte {
	mark, record := spelling.Row{}, w.header
	if values != nil {
		mark, record = w.names.RowAt(row), w.rows[row]
	} else if w.t.dialect.ShortHeader {
		places = places[1:]
	}
	cells, end := w.cellsOf(record)
	var headings []string
	for i, place := range places {
		if i > 0 {
			dst = append(dst, w.comma)
		}
		cell := cells[place].of(w.text)
		note := w.placeOf(mark, place, i == 0 && len(places) == len(cells), cell, values)
		text := s.Text(note)
		if w.keepsText && (!w.SpaceAfter || (i == 0) == (place == 0)) {
			text = cell
		}
		// A cell's recorded spelling may add quotes and padding to a text, but may not change the text
		// itself. Such a change could remove the apostrophe that keeps a spreadsheet from reading the text as
		// a formula.
		if at := w.columnAt[place]; values != nil && at >= 0 && !bytes.Equal(text, note.Usual) && isFreeText(w.columns[at].Type, values[at]) &&
			!bytes.Equal(bytes.TrimSpace(w.contentOf(text)), bytes.TrimSpace(w.contentOf(cell))) {
			text = note.Usual
		}
		if values == nil {
			if !w.isHeadingOf(place, text, headings) {
				text = note.Usual
			}
			headings = append(headings, string(bytes.TrimSpace(w.contentOf(text))))
		}
		dst = append(dst, text...)
	}
	if !w.keepsText {
		end = s.Text(w.endOf(mark))
	}
	return append(dst, end...)
}

func (d *csvDocument) Render(s *spelling.Spelling, to spelling.Target) (spelling.Text, error) {
	w := d.newSpeller(s, to)
	places, reordered := d.wantedPlaces(to.Columns)
	if reordered {
		to.Rows = nil
	} else if to.KeepsText {
		to.Rows = make(spelling.RowSet, len(d.rows))
	}
	if to.Frame == nil {
		to.Frame = d.Frame()
	}
	rows, err := d.t.newRowReader()
	if err != nil {
		return spelling.Text{}, err
	}

	out, coding := rewrite{old: d.file}, w.coding()
	if coding == markedUTF8 { // Encode would copy a file that stays as it is
		out.add(byteOrderMark)
		coding.Mark = false
	}
	title := w.endLine(w.renderLines(s, frame.Title, to.Frame.Lines(frame.Title)))
	out.add(title)
	record := d.header.of(d.text)
	if !to.KeepsText || reordered { // the file's own header may have fewer cells than some rows
		record = w.appendRecord(nil, s, 0, places, nil)
	}
	var spelled []byte
	for _, row := range to.Order {
		out.add(record)
		switch {
		case to.Rows.Has(row):
			values, err := rows.read(row)
			if err != nil {
				return spelling.Text{}, err
			}
			spelled = w.appendRecord(spelled[:0], s, row, places, values)
			record = spelled
		case to.Texts[row] != nil:
			record = to.Texts[row]
		default:
			record = d.Row(row)
		}
		to.Report(row, record)
	}
	footerLines := to.Frame.Lines(frame.Footer)
	footer := w.renderLines(s, frame.Footer, footerLines)
	if w.Unended && len(footer) == 0 {
		record = trimLineEnd(record)
	}
	out.add(record)
	out.add(footer)

	text := spelling.Text{Data: coding.Encode(out.data), Above: w.countLines(title)}
	if len(footerLines) > 0 {
		text.Below = w.countLines(bytes.TrimRight(footer, " \t\r\n")) + 1
	}
	return text, nil
}
