package dialect

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"aergo/internal/problem"
)

// Error is a problem with a statement, and its position.
type Error struct {
	Line, Column int // 1-based, or 0 until the position is known; Column counts characters
	Detail       string
	Help         string // advice for the user
	Err          error  // the cause; nil means ErrStatement
	Mistake      Mistake
}

// Mistake tells apart the errors that wrap ErrStatement, by the SQLSTATE that clients of Postgres get.
type Mistake string

// The mistakes in a statement.
const (
	OtherMistake    Mistake = ""
	NoColumn        Mistake = "42703"
	AmbiguousColumn Mistake = "42702"
	NoFunction      Mistake = "42883"
	BadValue        Mistake = "22P02" // a text is no value of the type that is needed
	BadDate         Mistake = "22007"
	TooComplex      Mistake = "54000"
)

// Because sets e.Mistake, and returns e.
func (e *Error) Because(m Mistake) *Error {
	e.Mistake = m
	return e
}

// ErrStatement is wrapped by errors about a statement that is invalid or cannot be answered.
var ErrStatement = problem.New("query.statement", "not a query")

func (e *Error) Error() string {
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.Detail)
}

// Unwrap returns e.Err, or ErrStatement if that is nil.
func (e *Error) Unwrap() error {
	if e.Err != nil {
		return e.Err
	}
	return ErrStatement
}

// Hint returns advice for the user, or "" if there is no specific advice.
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

// bailout is the panic value with which the parser and the resolver leave their recursion at the first error.
type bailout struct{ err error }

// catch recovers a bailout and stores its error in err. It re-raises other panics. Exported functions defer
// it.
func catch(err *error) {
	switch cause := recover().(type) {
	case nil:
	case bailout:
		*err = cause.err
	default:
		panic(cause)
	}
}

// check panics with a bailout if err is not nil.
func check(err error) {
	if err != nil {
		panic(bailout{err})
	}
}
