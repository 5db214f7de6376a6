// Package hint attaches advice to errors, which the command line prints after "hint:".
//
// Package problem uses the outermost error that has a method Hint() string, so an error type can also
// implement that method itself.
package hint

// With wraps err with advice on what to type next. It returns nil if err is nil. The error's text is
// unchanged, and errors.Is and errors.As still see the wrapped error.
func With(err error, advice string) error {
	if err == nil {
		return nil
	}
	return &hintError{err, advice}
}

type hintError struct {
	error
	advice string
}

func (e *hintError) Unwrap() error { return e.error }
func (e *hintError) Hint() string  { return e.advice }
