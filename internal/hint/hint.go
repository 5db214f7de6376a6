// Package hint attaches advice to errors: the line that follows "hint:" when one is shown.
//
// It shows nothing itself. Package problem looks for the outermost error with a method Hint() string, so an
// error type with fields of its own can have that method without this package.
package hint

// With returns err with advice on what to type, and nil for nil. The text of err stays as it is, and
// errors.Is and errors.As still find what it wraps.
func With(err error, advice string) error {
	if err == nil {
		return nil
	}
	return &hinted{err, advice}
}

type hinted struct {
	error
	advice string
}

func (e *hinted) Unwrap() error { return e.error }
func (e *hinted) Hint() string  { return e.advice }
