package format

import (
	"errors"
	"unicode/utf8"

	"aergo/format/jsonscan"
	"aergo/table/inputerr"
	"aergo/table/value"
)

// WrapJSONError turns an error from parsing text, which begins at p, into an *Error with the position of the
// fault.
func (p Position) WrapJSONError(text []byte, err error) error {
	fault, ok := errors.AsType[*value.JSONError](err)
	if !ok {
		return err // err already has a position, or is not about the text
	}
	err = fault.Err
	switch cause := jsonscan.DescribeInvalid(text[min(fault.Offset, len(text)):]); {
	case errors.Is(err, value.ErrSyntax) && cause != "":
		err = &inputerr.Error{Text: cause, Sentinel: errors.Join(ErrSyntax, err)}
	case errors.Is(err, value.ErrSyntax) && !utf8.Valid(text):
		err = &inputerr.Error{Text: err.Error(), Sentinel: errors.Join(ErrEncoding, err)}
	case errors.Is(err, value.ErrSyntax):
		err = &inputerr.Error{Text: err.Error(), Sentinel: errors.Join(ErrSyntax, err)}
	case errors.Is(err, value.ErrRange):
		err = NewError(err, "a number can have at most 77 digits, with %d after the point; put it in quotes to store it as text", value.MaxScale)
	case errors.Is(err, value.ErrLimit):
		err = &inputerr.Error{Text: err.Error(), Sentinel: errors.Join(ErrLimit, err)}
	}
	return p.At(text, fault.Offset).WrapError("", err)
}
