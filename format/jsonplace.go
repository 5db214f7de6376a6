package format

import (
	"errors"
	"unicode/utf8"

	"aergo/format/jsonscan"
	"aergo/table/value"
)

// WrapJSONError puts what is wrong in a text that begins here to its place.
func (p Position) WrapJSONError(text []byte, err error) error {
	var fault *value.JSONError
	if !errors.As(err, &fault) {
		return err // it has a place, or is no fault of the text
	}
	err = fault.Err
	switch cause := jsonscan.DescribeInvalid(text[min(fault.Offset, len(text)):]); {
	case errors.Is(err, value.ErrSyntax) && cause != "":
		err = &sentinelError{cause, errors.Join(ErrSyntax, err)}
	case errors.Is(err, value.ErrSyntax) && !utf8.Valid(text):
		err = &sentinelError{err.Error(), errors.Join(ErrEncoding, err)}
	case errors.Is(err, value.ErrSyntax):
		err = &sentinelError{err.Error(), errors.Join(ErrSyntax, err)}
	case errors.Is(err, value.ErrRange):
		err = NewError(err, "a number has 77 digits at most, %d of them behind the point; in quotes it is a text", value.MaxScale)
	case errors.Is(err, value.ErrLimit):
		err = &sentinelError{err.Error(), errors.Join(ErrLimit, err)}
	}
	return p.At(text, fault.Offset).WrapError("", err)
}
