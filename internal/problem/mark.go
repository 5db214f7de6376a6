package problem

// Mark returns an error that has the text of err, wraps it, and also matches sentinel.
func Mark(err, sentinel error) error { return &markedError{err, sentinel} }

type markedError struct {
	error
	sentinel error
}

func (e *markedError) Unwrap() error        { return e.error }
func (e *markedError) Is(target error) bool { return target == e.sentinel }
