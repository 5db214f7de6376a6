package format

import (
	"bytes"
	"cmp"
	"fmt"
	"io"

	"aergo/table"
	"aergo/table/value"
)

const (
	// MaxCellBytes is the maximum length of a CSV cell. It equals the maximum length of a text value.
	MaxCellBytes = value.MaxLongBytes
	// MaxRecordBytes is the maximum length of a CSV row, including quotes and line ends.
	MaxRecordBytes = 192 << 20
	// maxSplitCells is the number of cells after which a record is refused unseen. It is above the number of
	// columns, since a record may end in empty cells.
	maxSplitCells = layoutBytes
)

// cell is one cell of a record. data is valid until the scanner's next record.
type cell struct {
	data    []byte
	quoted  bool
	isText  bool // the file marks the cell as text, even if it looks like a number
	isEmpty bool // the sheet has no cell at this position
	isError bool // the sheet marks the cell as an error
}

func (c cell) isBlank() bool { return !c.quoted && len(bytes.TrimSpace(c.data)) == 0 }

// csvScanner splits CSV into records. Unlike encoding/csv, it distinguishes quoted from bare cells, preserves
// \r\n inside cells and bounds its buffer. It also takes half the time.
type csvScanner struct {
	in           *input
	comma        byte // the cell separator
	lineEnd      byte
	unended      bool   // the last line has no line end
	isSheet      bool   // the input is a sheet, so line counts rows
	line         int    // line on which the current record begins, from 1
	next         int    // line on which the next record begins
	cells        []cell // cells of the current record
	scratch      []byte // unescaped contents of cells with doubled quotes
	maxCellBytes int
	names        []string

	takesStrayBytes bool // as in Options
}

func newCSVScanner(r io.Reader, opt Options) *csvScanner {
	in := newInput(r, cmp.Or(opt.RecordBytes, MaxRecordBytes)+2)
	return &csvScanner{in: in, maxCellBytes: cmp.Or(opt.CellBytes, MaxCellBytes), comma: ',', lineEnd: '\n', next: 1}
}

// scanText returns a scanner over a text in memory.
func scanText(text []byte, comma, lineEnd byte) *csvScanner {
	return &csvScanner{
		in: &input{buf: text, to: len(text), limit: len(text) + 1,
			eof: true}, maxCellBytes: MaxCellBytes, comma: comma, lineEnd: lineEnd, next: 1,
	}
}

// scan reads the next record that is not blank into s.cells. It returns false at the end.
func (s *csvScanner) scan() (bool, error) {
	for {
		raw, quotes, err := s.record()
		if raw == nil || err != nil {
			return false, err
		}
		if n := len(raw); n > 0 && raw[n-1] == '\r' {
			raw = raw[:n-1]
		}
		if len(raw) == 0 {
			continue
		}
		if quotes {
			err = s.splitQuoted(raw)
		} else {
			err = s.split(raw)
		}
		if err == nil && !s.in.isValid(raw) {
			err = s.readStrayBytes()
		}
		return err == nil, err
	}
}

// record returns the bytes up to the next line end outside quotes, and whether they contain a quote. It
// returns nil at the end of the input.
func (s *csvScanner) record() (raw []byte, quotes bool, err error) {
	s.line = s.next
	open, lineStart, scanned := false, 0, 0
	for {
		w := s.in.window()
		for {
			i := bytes.IndexByte(w[scanned:], s.lineEnd)
			if i < 0 {
				break
			}
			end := scanned + i
			if first := bytes.IndexByte(w[lineStart:end], '"'); first >= 0 {
				quotes, open = true, s.endsInQuotes(w[lineStart:end], first, open)
			}
			s.next++
			lineStart, scanned = end+1, end+1
			if !open {
				s.in.from += end + 1
				return w[:end:end], quotes, nil
			}
		}
		scanned = len(w)
		switch {
		case s.in.eof && len(w) == 0:
			return nil, false, nil
		case s.in.eof:
			s.in.from, s.unended = s.in.to, true
			return w, quotes || bytes.IndexByte(w[lineStart:], '"') >= 0, nil
		case s.in.isFull():
			return nil, false, s.overlongError(w)
		}
		if err := s.in.fill(); err != nil {
			return nil, false, err
		}
	}
}

// endsInQuotes reports whether a line ends inside a quoted cell. first is the offset of the line's first
// quote, and open is set if the line begins inside a quoted cell. A quote opens a cell only at the cell's
// start; elsewhere it is an ordinary character, as in Rack 19" wide.
func (s *csvScanner) endsInQuotes(line []byte, first int, open bool) bool {
	for i := first; i < len(line); i++ {
		next := bytes.IndexByte(line[i:], '"')
		if next < 0 {
			break
		}
		switch i += next; {
		case open && i+1 < len(line) && line[i+1] == '"':
			i++
		case open:
			open = false
		default:
			before := i - 1
			for before >= 0 && line[before] != s.comma && (line[before] == ' ' || line[before] == '\t') {
				before--
			}
			open = (before < 0 || line[before] == s.comma) && s.opensCell(line[i:])
		}
	}
	return open
}

// opensCell reports whether the text at the start of a cell begins a quoted cell. Most TSV files quote
// nothing, so there a quoted word that more text follows on its line, as in "Jaws" and others, is plain text.
func (s *csvScanner) opensCell(text []byte) bool {
	if len(text) == 0 || text[0] != '"' || s.comma != '\t' {
		return len(text) > 0 && text[0] == '"'
	}
	for i := 1; i < len(text) && text[i] != '\n' && text[i] != '\r'; i++ {
		if text[i] != '"' {
			continue
		}
		i++
		if i == len(text) || text[i] != '"' {
			rest := bytes.TrimLeft(text[i:], " ")
			return len(rest) == 0 || rest[0] == '\t' || rest[0] == '\r' || rest[0] == '\n'
		}
	}
	return true
}

var quoteMark = []byte{'"'}

// split splits a record without quotes into cells.
func (s *csvScanner) split(raw []byte) error {
	s.cells = s.cells[:0]
	sizeBytes := len(raw)
	for {
		i := bytes.IndexByte(raw, s.comma)
		if i < 0 {
			break
		}
		if len(s.cells) == maxSplitCells {
			return s.checkWidth(len(s.cells))
		}
		s.cells = append(s.cells, cell{data: raw[:i]})
		raw = raw[i+1:]
	}
	s.cells = append(s.cells, cell{data: raw})
	if sizeBytes <= s.maxCellBytes {
		return nil
	}
	return s.checkSizes()
}

// splitQuoted splits a record that may contain quotes into cells. Spaces around a quoted cell are dropped.
func (s *csvScanner) splitQuoted(raw []byte) error {
	s.cells, s.scratch = s.cells[:0], s.scratch[:0]
	for pos := 0; ; pos++ {
		var c cell
		var end int
		if from := pos + s.countSpaces(raw[pos:]); s.opensCell(raw[from:]) {
			data, length := s.quotedCell(raw[from:])
			if length == 0 {
				return s.syntaxError(raw[:from], fmt.Sprintf("quoted cell has no closing quote within %d bytes", len(raw)-from))
			}
			c = cell{data: data, quoted: true}
			end = from + length
			end += s.countSpaces(raw[end:])
			if end < len(raw) && raw[end] != s.comma {
				return s.unclosedQuoteError(raw[:from], raw[from:end])
			}
		} else {
			end = len(raw)
			if i := bytes.IndexByte(raw[pos:], s.comma); i >= 0 {
				end = pos + i
			}
			c = cell{data: raw[pos:end]}
			if isTextFormula(c.data) {
				c = cell{data: c.data[2 : len(c.data)-1], quoted: true, isText: true}
			}
		}
		s.cells = append(s.cells, c)
		if end == len(raw) {
			return s.checkSizes()
		}
		if len(s.cells) == maxSplitCells {
			return s.checkWidth(len(s.cells))
		}
		pos = end
	}
}

// isTextFormula reports whether a cell is like ="00123", which programs write so that spreadsheets keep the
// text.
func isTextFormula(c []byte) bool {
	return len(c) > 2 && c[0] == '=' && c[1] == '"' && bytes.IndexByte(c[2:], '"') == len(c)-3
}

// unclosedQuoteError returns the error for text that follows a quoted cell. If the cell spans several lines,
// the error blames a missing closing quote instead.
func (s *csvScanner) unclosedQuoteError(before, quoted []byte) error {
	if lines := bytes.Count(quoted, []byte{s.lineEnd}); lines > 0 {
		next := s.line + bytes.Count(before, []byte{s.lineEnd}) + lines
		return s.syntaxError(before, fmt.Sprintf("quoted cell has no closing quote: the quote on line %d is not at the end of a cell", next))
	}
	return s.syntaxError(before, "unexpected text after the closing quote; write a quote inside a quoted cell twice")
}

// countSpaces counts the spaces and tabs that text begins with, unless they separate cells.
func (s *csvScanner) countSpaces(text []byte) int {
	for i, c := range text {
		if c != ' ' && c != '\t' || c == s.comma {
			return i
		}
	}
	return len(text)
}

// quotedCell parses the quoted cell at the start of raw. It returns the cell's content and its length in raw,
// which is 0 if the closing quote is missing.
func (s *csvScanner) quotedCell(raw []byte) (data []byte, length int) {
	mark := len(s.scratch)
	for pos := 1; ; {
		i := bytes.IndexByte(raw[pos:], '"')
		if i < 0 {
			return nil, 0
		}
		end := pos + i
		doubled := end+1 < len(raw) && raw[end+1] == '"'
		if !doubled && pos == 1 {
			return raw[1:end], end + 1
		}
		if !doubled {
			// An append may move scratch; cells before this one keep the old memory.
			s.scratch = append(s.scratch, raw[pos:end]...)
			return s.scratch[mark:], end + 1
		}
		s.scratch = append(s.scratch, raw[pos:end+1]...)
		pos = end + 2
	}
}

// syntaxError returns a syntax error in the cell that follows s.cells. before is the text of the record up to
// the error.
func (s *csvScanner) syntaxError(before []byte, why string) error {
	column := len(s.cells) + 1
	return &Error{
		Line: s.line + bytes.Count(before, []byte{s.lineEnd}), Column: column, Name: s.name(column - 1),
		Err: NewError(ErrSyntax, "%s", why),
	}
}

// cellError wraps err with the position of cell i of the current record.
func (s *csvScanner) cellError(i int, err error) error {
	line := s.line
	for _, c := range s.cells[:i] {
		if !s.isSheet {
			line += bytes.Count(c.data, newline)
		}
	}
	return &Error{Line: line, Column: i + 1, Name: s.name(i), Err: err}
}

func (s *csvScanner) name(i int) string {
	if i < len(s.names) {
		return s.names[i]
	}
	return ""
}

// checkWidth refuses more columns than a table can have.
func (s *csvScanner) checkWidth(columns int) error {
	if columns > table.MaxFields {
		return &Error{Line: s.line, Err: NewError(ErrLimit, "row exceeds the limit of %d columns", table.MaxFields)}
	}
	return nil
}

func (s *csvScanner) checkSizes() error {
	for i, c := range s.cells {
		if len(c.data) > s.maxCellBytes {
			return s.cellError(i, NewError(ErrLimit, "cell of %d bytes exceeds the limit of %d", len(c.data), s.maxCellBytes))
		}
	}
	return nil
}

// encodingError returns an error that names the first cell that is invalid in the input's encoding.
func (s *csvScanner) encodingError() error {
	for i, c := range s.cells {
		if !s.in.isValid(c.data) {
			return s.cellError(i, s.in.encodingError("cell", c.data))
		}
	}
	return &Error{Line: s.line, Err: NewError(ErrEncoding, "row is not valid UTF-8")}
}

// overlongError returns the error for a record that begins with w and does not fit in the buffer: a syntax
// error such as an unclosed quote, or an exceeded limit.
func (s *csvScanner) overlongError(w []byte) error {
	if err := s.splitQuoted(w); err != nil {
		return err
	}
	return &Error{Line: s.line, Err: NewError(ErrLimit, "row exceeds the limit of %d bytes", s.in.limit-2)}
}
