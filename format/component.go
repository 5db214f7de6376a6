package format

import (
	"errors"
	"fmt"
	"math/big"

	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/normalize"
	"aergo/table/value"
)

// isImplicitNull reports whether a cell stands for null though there is no word for it: an empty one in a
// column of numbers, bools, dates, lists or files.
func isImplicitNull(t value.Type, c []byte) bool {
	return len(c) == 0 && (t.HasExceptions() || t == value.TypeList || t == value.TypeFile)
}

// parseCell is value.ParsePlain for which 7.00 is an integer.
func parseCell(dst []byte, t value.Type, c []byte) ([]byte, error) {
	if t == value.TypeInteger {
		if n, ok := smallInt(c); ok {
			return value.AppendInt(dst, n), nil
		}
	}
	out, err := value.ParsePlain(dst, t, c)
	if err != nil && t == value.TypeInteger {
		if whole, ok := normalize.IntegerText(string(c)); ok {
			return value.ParsePlain(dst, t, []byte(whole))
		}
	}
	return out, err
}

// appendComponent appends the key component whose plain form is c, of a column of type t.
func appendComponent(dst []byte, t value.Type, c []byte) ([]byte, bool) {
	switch t {
	case value.TypeText, value.TypeAny:
		return key.AppendText(dst, c), true
	case value.TypeInteger:
		if n, ok := smallInt(c); ok {
			return key.Append(dst, key.Int(n)), true
		}
	}
	comp, ok := parseComponent(t, c)
	if !ok {
		return dst, false
	}
	return key.Append(dst, comp), true
}

// parseComponent returns the key component whose plain form is c, of a column of type t (see
// table.ComponentType), and whether there is one. Of TypeAny it is a text. An integer may have zeros behind a
// point.
func parseComponent(t value.Type, c []byte) (key.Component, bool) {
	switch t {
	case value.TypeText, value.TypeAny:
		return key.Text(string(c)), true
	case value.TypeInteger:
		if n, ok := smallInt(c); ok {
			return key.Int(n), true
		}
	}
	if whole, ok := normalize.IntegerText(string(c)); ok && t == value.TypeInteger {
		c = []byte(whole)
	}
	enc, err := value.ParsePlain(nil, t, c)
	if err != nil {
		return key.Component{}, false
	}
	if want, _ := table.ComponentType(t); want == key.TypeText && !t.IsDate() {
		return key.Text(string(c)), true
	}
	return componentOf(enc)
}

// componentOf returns the key component that a text, an integer or bytes is.
func componentOf(enc []byte) (key.Component, bool) {
	switch value.KindOf(enc) {
	case value.KindText:
		s, ok := value.AsText(enc)
		return key.Text(string(s)), ok
	case value.KindBytes:
		b, ok := value.AsBytes(enc)
		return key.Bytes(b), ok
	case value.KindInteger:
		if n, ok := value.AsUint(enc); ok {
			return key.Uint(n), true
		}
		n, ok := value.AsNumber(enc)
		if !ok {
			return key.Component{}, false
		}
		return key.BigInt(n.Coefficient), true
	}
	return key.Component{}, false
}

// ValueOf appends the value of the type that a key component has.
func ValueOf(dst []byte, c key.Component) ([]byte, error) {
	if s, ok := c.Text(); ok {
		return value.AppendText(dst, s), nil
	}
	if b, ok := c.Bytes(); ok {
		return value.AppendBytes(dst, b), nil
	}
	if n, ok := c.Int(); ok {
		return value.AppendInt(dst, n), nil
	}
	n, ok := c.BigInt()
	if !ok {
		n = new(big.Int)
	}
	return value.AppendBigInt(dst, n)
}

// keyFromJSON returns the key component that a JSON value stands for in a column of type t. A text is in
// plain form: so "1" is the integer 1 where the column has integers, and 1 the text "1" where it has texts.
func keyFromJSON(t value.Type, enc []byte) (key.Component, error) {
	want, fixed := table.ComponentType(t)
	if s, isText := value.AsText(enc); isText && fixed {
		if c, ok := parseComponent(t, s); ok {
			return c, nil
		}
		return key.Component{}, TypeError(t, s)
	}
	kind := value.KindOf(enc)
	if n, ok := normalize.IntegerText(string(value.AppendPlain(nil, enc))); ok &&
		(t == value.TypeInteger || t == value.TypeAny) && kind == value.KindDecimal {
		c, _ := parseComponent(value.TypeInteger, []byte(n))
		return c, nil
	}
	isScalar := t == value.TypeText && (kind == value.KindInteger || kind == value.KindDecimal || kind == value.KindBool)
	if fixed && kind == value.KindNull || !isScalar && !t.Fits(enc) {
		return key.Component{}, misfitJSON(t, enc)
	} else if fixed && want == key.TypeText && kind != value.KindText {
		return key.Text(string(value.AppendPlain(nil, enc))), nil
	}
	c, ok := componentOf(enc)
	if !ok {
		return c, NewError(ErrType, "%.40s is not a key: want a text or an integer", value.AppendJSON(nil, enc))
	}
	return c, nil
}

// describeType says what a value of a type is, for people.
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

// TypeError returns the error for a cell that is not of its column's type. It wraps ErrType; see WiderType.
func TypeError(t value.Type, c []byte) error {
	hint := ""
	switch t {
	case value.TypeBytes:
		hint = " in lower-case hex"
	case value.TypeList:
		hint = " in JSON"
	case value.TypeFile:
		hint = ": want HASH/SIZE"
	}
	err := NewError(ErrType, "%s is not %s%s", Abbreviate(fmt.Sprintf("%q", c)), describeType(t), hint)
	return &misfitError{error: err, wider: t.Join(table.Infer(c))}
}

// misfitError says that a value is not of its column's type, and which type would fit both.
type misfitError struct {
	error
	wider value.Type
}

func (e *misfitError) Unwrap() error { return e.error }

// WiderType returns the type that a column would need for the value that an error is about, text if the error
// does not tell.
func WiderType(err error) value.Type {
	if at := new(misfitError); errors.As(err, &at) {
		return at.wider
	}
	if at := new(Error); errors.As(err, &at) && at.Wider != 0 {
		return at.Wider
	}
	return value.TypeText
}

// misfitJSON says that a JSON value is not of its column's type.
func misfitJSON(t value.Type, enc []byte) error {
	err := NewError(ErrType, "%s is not %s", Abbreviate(string(value.AppendJSON(nil, enc))), describeType(t))
	return &misfitError{error: err, wider: t.Join(value.TypeOf(enc))}
}

// Abbreviate truncates a long text for an error message.
func Abbreviate(s string) string {
	const most = 60
	runes := 0
	for i := range s {
		if runes++; runes > most {
			return s[:i] + "..."
		}
	}
	return s
}
