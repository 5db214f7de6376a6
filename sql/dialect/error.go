package dialect

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"aergo/internal/problem"
)

// Error is a problem with a statement, and its position.
type Error struct {
	Line, Column int // from 1, the column in characters
	Detail       string
	Help         string // what to try
	Err          error  // what it is about, if that is not the statement itself
}

// ErrStatement is wrapped by errors about a statement that is invalid or cannot be answered.
var ErrStatement = problem.New("query.statement", "not a query")

func (e *Error) Error() string {
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.Detail)
}

// Unwrap returns what the error is about.
func (e *Error) Unwrap() error {
	if e.Err != nil {
		return e.Err
	}
	return ErrStatement
}

// Hint returns what to try, or "" if there is no specific advice.
func (e *Error) Hint() string { return e.Help }

// ErrorAt returns an error at a byte offset in the source.
func ErrorAt(source string, offset int, help, format string, args ...any) *Error {
	before := source[:min(offset, len(source))]
	start := strings.LastIndexByte(before, '\n') + 1
	return &Error{
		Line: 1 + strings.Count(before, "\n"), Column: 1 + utf8.RuneCountInString(before[start:]),
		Detail: fmt.Sprintf(format, args...), Help: help,
	}
}

// failure is what the parser and the resolver panic with to leave their recursion at the first error.
type failure struct{ err error }

// catch stores the error of a failure in err, and lets other panics pass. Exported functions defer it.
func catch(err *error) {
	switch cause := recover().(type) {
	case nil:
	case failure:
		*err = cause.err
	default:
		panic(cause)
	}
}

// check fails if there is an error.
func check(err error) {
	if err != nil {
		panic(failure{err})
	}
}
