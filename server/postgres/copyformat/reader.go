package copyformat

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"aergo/internal/hint"
)

// maxCells limits the cells of a row. It exceeds the number of columns that a query can have.
const maxCells = 2000

// Reader reads rows.
type Reader struct {
	// Line is the number of the last row read, from 1. A row counts as one line, even if it contains
	// newlines.
	Line int

	format      Format
	in          *bufio.Reader
	maxRowBytes int
	ended       bool
	lineEnd     string // of the first row
	isSpecial   [256]bool

	row   []byte // holds the cells that split returns
	cells [][]byte
}

// NewReader returns a Reader for rows of at most maxRowBytes bytes each.
func NewReader(in io.Reader, f Format, maxRowBytes int) *Reader {
	r := &Reader{format: f, in: bufio.NewReader(in), maxRowBytes: maxRowBytes}
	for _, c := range [...]byte{'\\', '\n', '\r', f.delimiter, f.quote, f.escape} {
		r.isSpecial[c] = true
	}
	return r
}

// Read returns the next row, or io.EOF after the last. A row of text is valid until the next call.
func (r *Reader) Read() ([][]byte, error) {
	if r.ended {
		return nil, io.EOF
	}
	r.Line++
	if r.format.IsBinary {
		return r.readBinary()
	}
	written, err := r.split()
	if err != nil {
		return nil, err
	}
	if len(written) == 1 && string(written[0]) == endOfData {
		r.ended = true
		return nil, io.EOF
	}

	r.cells = written
	for i, cell := range written {
		switch {
		case string(cell) == r.format.null:
			written[i] = nil
		case r.format.isCSV:
			written[i] = r.format.unquote(cell)
		default:
			written[i] = unescape(cell)
		}
	}
	return written, nil
}

// split reads a row, and returns its cells without unquoting or unescaping them. Their bytes are valid until
// the next call.
func (r *Reader) split() ([][]byte, error) {
	f := r.format
	cells, start := r.cells[:0], 0
	r.row = r.row[:0]
	inQuotes, escaped := false, false
	for size := 0; ; size++ {
		if !escaped {
			size += r.takeOrdinary(r.maxRowBytes - size)
		}
		c, err := r.in.ReadByte()
		switch {
		case errors.Is(err, io.EOF) && inQuotes:
			return nil, fmt.Errorf("%w: the closing quote is missing", ErrRow)
		case errors.Is(err, io.EOF) && size > 0:
			r.ended = true
			return append(cells, r.row[start:]), nil
		case err != nil:
			return nil, err
		case size >= r.maxRowBytes || len(cells) >= maxCells:
			return nil, hint.With(fmt.Errorf("%w: it has more than %d bytes, or more than %d cells", ErrRow, r.maxRowBytes, maxCells),
				"check that row for a missing closing quote or line break, or shorten it, and run COPY again")
		}

		switch {
		case escaped:
			escaped = false
		case !f.isCSV && c == '\\', inQuotes && c == f.escape && c != f.quote:
			escaped = true
		case f.isCSV && c == f.quote:
			inQuotes = !inQuotes
		case inQuotes:
		case c == f.delimiter:
			cells, start = append(cells, r.row[start:]), len(r.row)
			continue
		case c == '\n' || c == '\r':
			return append(cells, r.row[start:]), r.endLine(c)
		}
		r.row = append(r.row, c)
	}
}

// takeOrdinary moves up to limit buffered bytes without a special meaning to r.row, and returns their number.
func (r *Reader) takeOrdinary(limit int) (n int) {
	ahead, _ := r.in.Peek(min(r.in.Buffered(), limit)) // reads nothing
	for n < len(ahead) && !r.isSpecial[ahead[n]] {
		n++
	}
	r.row = append(r.row, ahead[:n]...)
	_, _ = r.in.Discard(n)
	return n
}

// endLine reads the rest of a line's end, which begins with c. All rows must end like the first. Otherwise a
// value has a line break that its writer has not escaped, and the row would be cut in two.
func (r *Reader) endLine(c byte) error {
	end := "\n"
	if c == '\r' {
		next, err := r.in.Peek(1)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		end, r.ended = "\r", err != nil
		if string(next) == "\n" {
			end = "\r\n"
			_, _ = r.in.Discard(1) // cannot fail after Peek
		}
	}

	r.lineEnd = cmp.Or(r.lineEnd, end)
	if end == r.lineEnd {
		return nil
	}
	return hint.With(fmt.Errorf("%w: it ends with %q, and the first row with %q", ErrRow, end, r.lineEnd),
		`end all rows alike; inside a value, write a line break as \r or \n, or in CSV put the value in quotes`)
}

func (f Format) unquote(written []byte) []byte {
	if len(written) > 0 && bytes.IndexByte(written, f.quote) < 0 {
		return written
	}
	cell := make([]byte, 0, len(written)) // never nil, which is NULL
	inQuotes := false
	for i := 0; i < len(written); i++ {
		switch c := written[i]; {
		case inQuotes && c == f.escape && i+1 < len(written) && (written[i+1] == f.quote || written[i+1] == f.escape):
			i++
			cell = append(cell, written[i])
		case c == f.quote:
			inQuotes = !inQuotes
		default:
			cell = append(cell, c)
		}
	}
	return cell
}

func unescape(written []byte) []byte {
	cell := make([]byte, 0, len(written))
	if bytes.IndexByte(written, '\\') < 0 {
		return append(cell, written...)
	}
	for len(written) > 0 {
		c, n := written[0], 1
		if c == '\\' && len(written) > 1 {
			c, n = escapedByte(written[1:])
			n++
		}
		cell, written = append(cell, c), written[n:]
	}
	return cell
}

// escapedByte decodes the escape sequence at the start of s, which follows a backslash. It returns the byte
// and the length of the sequence.
func escapedByte(s []byte) (c byte, n int) {
	if i := strings.IndexByte(letters, s[0]); i >= 0 {
		return controls[i], 1
	}
	from, base := 0, 8
	if s[0] == 'x' {
		from, base = 1, 16
	}
	for n = min(3, len(s)); n > from; n-- {
		if code, err := strconv.ParseUint(string(s[from:n]), base, 16); err == nil {
			return byte(code), n
		}
	}
	return s[0], 1
}
