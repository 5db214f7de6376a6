// Package inputerr has the errors for input that is malformed or does not fit its column. Files and command
// lines share them, so that a bad key gets the same message and error code wherever it is written.
package inputerr

import (
	"fmt"

	"aergo/internal/problem"
	"aergo/table/value"
)

var (
	// ErrSyntax is wrapped when the input is malformed.
	ErrSyntax = problem.New("format.syntax", "bad input")
	// ErrType is wrapped when a value does not fit its column's type.
	ErrType = problem.New("format.type", "does not fit the column")
)

// Error wraps a sentinel without repeating its text.
type Error struct {
	Text     string
	Sentinel error
}

func (e *Error) Error() string { return e.Text }

// Unwrap returns e.Sentinel, the error that errors.Is matches.
func (e *Error) Unwrap() error { return e.Sentinel }

// New returns an *Error with a formatted text.
func New(sentinel error, format string, args ...any) error {
	return &Error{Text: fmt.Sprintf(format, args...), Sentinel: sentinel}
}

// describeType names a type for a message, as in "an integer".
func describeType(t value.Type) string {
	switch t {
	case value.TypeBool:
		return "true or false"
	case value.TypeInteger:
		return "an integer"
	case value.TypeDecimal:
		return "a decimal number"
	case value.TypeBytes:
		return "bytes"
	case value.TypeList:
		return "a list"
	case value.TypeFile:
		return "a file"
	case value.TypeText:
		return "a text"
	case value.TypeDate, value.TypeTime:
		return "a " + t.String()
	case value.TypeTimestamp:
		return "a timestamp without a zone"
	case value.TypeTimestampZ:
		return "a timestamp with a zone"
	}
	return "a value"
}

// Misfit returns the error for a cell that is not of its column's type. It wraps ErrType.
func Misfit(t value.Type, c []byte) error {
	hint := ""
	switch t {
	case value.TypeBytes:
		hint = " in lower-case hex"
	case value.TypeList:
		hint = " in JSON"
	case value.TypeFile:
		hint = ": expected HASH/SIZE"
	}
	err := New(ErrType, "%s is not %s%s", Abbreviate(fmt.Sprintf("%q", c)), describeType(t), hint)
	return &MisfitError{error: err, Wider: t.Join(value.Infer(c))}
}

// MisfitError reports a value that does not fit its column's type. Wider is a type that would fit both the
// value and the column.
type MisfitError struct {
	error
	Wider value.Type
}

// Unwrap returns the error that wraps ErrType.
func (e *MisfitError) Unwrap() error { return e.error }

// MisfitJSON is like Misfit, for a value that was read from JSON.
func MisfitJSON(t value.Type, enc []byte) error {
	err := New(ErrType, "%s is not %s", Abbreviate(string(value.AppendJSON(nil, enc))), describeType(t))
	return &MisfitError{error: err, Wider: t.Join(value.TypeOf(enc))}
}

// Abbreviate truncates a long text for an error message.
func Abbreviate(s string) string {
	const maxRunes = 60
	runes := 0
	for i := range s {
		runes++
		if runes > maxRunes {
			return s[:i] + "..."
		}
	}
	return s
}
