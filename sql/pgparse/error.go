package pgparse

import "fmt"

// The SQLSTATE codes of errors in statements.
const (
	CodeUnsupported     = "0A000"
	CodeCardinality     = "21000"
	CodeOutOfRange      = "22003"
	CodeDivisionByZero  = "22012"
	CodeInvalidPattern  = "2201B"
	CodeInvalidArgument = "22023"
	CodeInvalidText     = "22P02"
	CodeSyntax          = "42601"
	CodeAmbiguousColumn = "42702"
	CodeUndefinedColumn = "42703"
	CodeUndefinedObject = "42704"
	CodeGrouping        = "42803"
	CodeTypeMismatch    = "42804"
	CodeUndefinedTable  = "42P01"
	CodeNoParameter     = "42P02"
	CodeLimit           = "54000"
)

// Error is an error in a statement.
type Error struct {
	Code    string // SQLSTATE
	Message string
	Help    string // what to try; may be empty
	At      int    // the byte of the statement that it is about, from 1; 0 if that is not known
}

// Errorf returns an error with an SQLSTATE.
func Errorf(code, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// Unsupported returns the error for a feature of Postgres that aergo lacks. The format names the feature.
func Unsupported(format string, args ...any) *Error {
	return Errorf(CodeUnsupported, "aergo does not support "+format, args...)
}

// WithHint sets what to try, and returns the error.
func (e *Error) WithHint(help string) *Error {
	e.Help = help
	return e
}

func (e *Error) Error() string { return e.Message }

// SQLState returns the code by which clients tell errors apart.
func (e *Error) SQLState() string { return e.Code }

// Hint returns what to try.
func (e *Error) Hint() string { return e.Help }

// Catch stores in err the *Error that a function has panicked with, and lets other panics pass. Recursive
// code panics at its first error, and the exported function that calls it defers Catch.
func Catch(err *error) {
	switch cause := recover().(type) {
	case nil:
	case *Error:
		*err = cause
	default:
		panic(cause)
	}
}
