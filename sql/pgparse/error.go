package pgparse

import "fmt"

// The SQLSTATE codes of errors in statements.
const (
	CodeUnsupported     = "0A000"
	CodeCardinality     = "21000"
	CodeOutOfRange      = "22003"
	CodeDivisionByZero  = "22012"
	CodeInvalidPattern  = "2201B"
	CodeEncoding        = "22021"
	CodeInvalidArgument = "22023"
	CodeInvalidText     = "22P02"
	CodeSyntax          = "42601"
	CodeDuplicateColumn = "42701"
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
	Help    string // advice for the user; may be empty
	At      int    // 1-based byte position in the statement; 0 if unknown
	Missing string // the table that does not exist, as the statement names it; may be empty
}

// Errorf returns an error with an SQLSTATE.
func Errorf(code, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// Unsupported returns the error for a feature of Postgres that aergo lacks. The format names the feature.
func Unsupported(format string, args ...any) *Error {
	return Errorf(CodeUnsupported, "aergo does not support "+format, args...)
}

// WithHint sets the advice for the user, and returns e.
func (e *Error) WithHint(help string) *Error {
	e.Help = help
	return e
}

func (e *Error) Error() string { return e.Message }

// SQLState returns the SQLSTATE code, by which clients distinguish errors.
func (e *Error) SQLState() string { return e.Code }

// Hint returns advice for the user, or "".
func (e *Error) Hint() string { return e.Help }

// Failure carries any other error than an *Error through a panic.
type Failure struct{ Err error }

// Catch recovers a panic with an *Error or a Failure, and stores the error in err. It re-raises other panics.
// Recursive code panics at its first error, and the exported function that calls it defers Catch.
func Catch(err *error) {
	switch cause := recover().(type) {
	case nil:
	case *Error:
		*err = cause
	case Failure:
		*err = cause.Err
	default:
		panic(cause)
	}
}
