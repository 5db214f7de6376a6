package format

import (
	"bytes"
	"fmt"
	"unicode/utf8"

	"aergo/internal/problem"
	"aergo/table/inputerr"
	"aergo/table/value"
)

// Sentinels that the Err of an *Error may wrap, besides those of value and key.
var (
	// ErrSyntax is wrapped when the input is not in the form it should have.
	ErrSyntax = inputerr.ErrSyntax
	// ErrLimit is wrapped when a line, row, cell or nesting is above its limit.
	ErrLimit = problem.New("format.limit", "limit exceeded")
	// ErrType is wrapped when a cell or member does not fit its column's type.
	ErrType = inputerr.ErrType
	// ErrDuplicate is wrapped when a key stands twice.
	ErrDuplicate = problem.New("format.duplicate", "duplicate key")
)

// Sentinels for errors that an option of the import can resolve. All but ErrRefused wrap ErrSyntax.
var (
	// ErrEncoding is wrapped when the input is not in the encoding that it is read in.
	ErrEncoding = problem.Register("format.encoding", fmt.Errorf("%w: encoding", ErrSyntax))
	// ErrHeader is wrapped when no line has the names of the key's columns.
	ErrHeader = problem.Register("format.header", fmt.Errorf("%w: header", ErrSyntax))
	// ErrLayout is wrapped when a line is not like the rows of the table.
	ErrLayout = problem.Register("format.layout", fmt.Errorf("%w: not like a row", ErrSyntax))
	// ErrFormat is wrapped when a file is not of the format that it is read in.
	ErrFormat = problem.Register("format.format", fmt.Errorf("%w: format", ErrSyntax))
	// ErrForeign is wrapped when a file is of a kind that is not read at all.
	ErrForeign = problem.Register("format.foreign", fmt.Errorf("%w: foreign", ErrSyntax))
	// ErrRefused is wrapped when a format cannot hold what is to be written.
	ErrRefused = problem.New("format.refused", "not possible in this format")
	// ErrSheet is wrapped when a file has several tables, or not the one that is named.
	ErrSheet = problem.Register("format.sheet", fmt.Errorf("%w: sheet", ErrSyntax))
	// ErrDecimal is wrapped when a number can be read in two ways.
	ErrDecimal = problem.Register("format.decimal", fmt.Errorf("%w: decimal mark", ErrSyntax))
	// ErrMarks is wrapped when some numbers of a column have a decimal point and others a decimal comma.
	ErrMarks = problem.Register("format.marks", fmt.Errorf("%w: two decimal marks", ErrSyntax))
	// ErrDateOrder is wrapped when nothing shows whether the day or the month comes first in a column of
	// dates.
	ErrDateOrder = problem.Register("format.dates", fmt.Errorf("%w: ambiguous order of day and month", ErrSyntax))
)

// Error is something wrong at a place of the input.
type Error struct {
	Line   int    // from 1; 0 if no line is to blame
	Column int    // from 1, a cell's number in CSV, a character's in JSON; 0 if the whole line
	Name   string // of the column or field, empty if none
	// Wider is a type that the column would need for the value, 0 if that is not what is wrong or if Err
	// tells.
	Wider value.Type
	Err   error
}

func (e *Error) Error() string {
	var b []byte
	if e.Line > 0 {
		b = fmt.Appendf(b, "line %d", e.Line)
	}
	if e.Column > 0 {
		b = fmt.Appendf(b, ", column %d", e.Column)
	}
	if e.Name != "" {
		b = fmt.Appendf(b, " (%s)", e.Name)
	}
	if len(b) == 0 {
		return e.Err.Error()
	}
	return string(b) + ": " + e.Err.Error()
}

// Unwrap returns what is wrong.
func (e *Error) Unwrap() error { return e.Err }

// NewError returns an error that wraps a sentinel without repeating its text.
func NewError(is error, format string, args ...any) error {
	return inputerr.New(is, format, args...)
}

// Position says where a piece of the input begins.
type Position struct {
	Line   int // from 1
	Column int // from 1, in characters
}

// At returns the position offset bytes into text, which begins at p.
func (p Position) At(text []byte, offset int) Position {
	before := text[:min(offset, len(text))]
	if i := bytes.LastIndexByte(before, '\n'); i >= 0 {
		return Position{Line: p.Line + bytes.Count(before, newline), Column: 1 + utf8.RuneCount(before[i+1:])}
	}
	return Position{Line: p.Line, Column: p.Column + utf8.RuneCount(before)}
}

var newline = []byte{'\n'}

// WrapError returns an *Error at the position.
func (p Position) WrapError(name string, err error) error {
	return &Error{Line: p.Line, Column: p.Column, Name: name, Err: err}
}
