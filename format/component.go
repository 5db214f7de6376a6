package format

import (
	"errors"
	"math/big"

	"aergo/repo/state/key"
	"aergo/table/inputerr"
	"aergo/table/keytext"
	"aergo/table/normalize"
	"aergo/table/value"
)

// isImplicitNull reports whether a cell means null even if no marker for null is configured: the cell is
// empty, and its column holds numbers, bools, dates, lists or files.
func isImplicitNull(t value.Type, c []byte) bool {
	return len(c) == 0 && (t.HasExceptions() || t == value.TypeList || t == value.TypeFile)
}

// parseCell is like value.ParsePlain, but also accepts 7.00 as an integer.
func parseCell(dst []byte, t value.Type, c []byte) ([]byte, error) {
	if t == value.TypeInteger {
		if n, ok := normalize.SmallInt(c); ok {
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

// appendComponent parses c, an unformatted value (see [value.ParsePlain]), as a key component for a column of
// type t, and appends the encoded component.
func appendComponent(dst []byte, t value.Type, c []byte) ([]byte, bool) {
	switch t {
	case value.TypeText, value.TypeAny:
		return key.AppendText(dst, c), true
	case value.TypeInteger:
		if n, ok := normalize.SmallInt(c); ok {
			return key.Append(dst, key.Int(n)), true
		}
	}
	comp, ok := keytext.ParseComponent(t, c)
	if !ok {
		return dst, false
	}
	return key.Append(dst, comp), true
}

// ValueOf appends a key component as an encoded value of the corresponding type.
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

// WiderType returns the type that a column would need to hold the value that caused err. It returns text if
// err names no type.
func WiderType(err error) value.Type {
	if at, ok := errors.AsType[*inputerr.MisfitError](err); ok {
		return at.Wider
	}
	if at, ok := errors.AsType[*Error](err); ok && at.Wider != 0 {
		return at.Wider
	}
	return value.TypeText
}
