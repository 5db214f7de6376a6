package normalize

import (
	"bytes"
	"math/big"

	"aergo/table/value"
)

// AtScale rescales an encoded number to the given number of digits after the decimal point: with 2 digits, 3
// becomes 3.00 and 2.750 becomes 2.75. It returns enc unchanged if it is not a number, or if rescaling would
// change its value.
func AtScale(enc []byte, digits int) []byte {
	n, ok := value.AsNumber(enc)
	if !ok || n.Scale == digits {
		return enc
	}
	by := max(n.Scale-digits, digits-n.Scale)
	factor := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(by)), nil)
	coefficient, rest := new(big.Int), new(big.Int)
	if n.Scale > digits {
		coefficient.QuoRem(n.Coefficient, factor, rest)
	} else {
		coefficient.Mul(n.Coefficient, factor)
	}
	if rest.Sign() != 0 || coefficient.BitLen() > value.OperandBits {
		return enc
	}
	out, err := value.AppendDecimal(nil, coefficient, digits)
	if err != nil {
		return enc
	}
	return out
}

// SamePlain reports whether two encoded values look the same when they are written in a CSV cell. An absent
// or null value looks like an empty text.
func SamePlain(a, b []byte) bool {
	return value.Equal(a, b) || bytes.Equal(plainForm(a), plainForm(b))
}

func plainForm(enc []byte) []byte {
	if value.KindOf(enc) == value.KindNull {
		return nil
	}
	return value.AppendPlain(nil, enc)
}

// TypeOf returns the narrowest column type that a value fits, or TypeAny for null.
func TypeOf(enc []byte) value.Type {
	for t := value.TypeBool; t <= value.TypeFile; t++ {
		if k := value.KindOf(enc); t.Fits(enc) && k != value.KindNull && k != value.KindAbsent {
			return t
		}
	}
	return value.TypeAny
}

// Fit converts a value to the form in which a column of type t stores it, and reports whether it fits. digits
// is the column's number of digits after the decimal point. A text column stores numbers as texts, an integer
// column stores 7.00 as 7, and a date column stores canonical ISO 8601.
func Fit(enc []byte, t value.Type, digits int) ([]byte, bool) {
	k := value.KindOf(enc)
	switch {
	case t == value.TypeText && (k == value.KindInteger || k == value.KindDecimal || k == value.KindBool):
		return value.AppendText(nil, string(value.AppendPlain(nil, enc))), true
	case t == value.TypeInteger && k == value.KindDecimal:
		whole, ok := IntegerText(string(value.AppendPlain(nil, enc)))
		if !ok {
			return enc, false
		}
		out, err := value.ParsePlain(nil, value.TypeInteger, []byte(whole))
		return out, err == nil
	case t.IsDate() && k == value.KindText:
		text, _ := value.AsText(enc)
		if out, err := value.ParsePlain(nil, t, text); err == nil {
			return out, true
		}
	case t == value.TypeDecimal && digits > 0:
		return AtScale(enc, digits), t.Fits(enc)
	}
	return enc, t.Fits(enc)
}

// AsException converts a value that does not fit its column's type to a text, which the column can store
// anyway, like n/a among prices. Such a text is called an exception. It returns false for lists, bytes and
// files, which cannot be exceptions.
func AsException(enc []byte) ([]byte, bool) {
	if value.NatureOf(enc) == value.KindText {
		return enc, true
	}
	return Fit(enc, value.TypeText, 0)
}

// HasComma reports whether a text is a number with commas, like 8,70 or 1,234.50. If such a text occurs in a
// column of numbers, the user is asked about it, since it would be missing from every sum if it were stored
// as a text.
func HasComma(text []byte) bool {
	digits := bytes.TrimLeft(bytes.TrimSpace(text), "+-")
	return bytes.IndexByte(digits, ',') >= 0 && len(bytes.Trim(digits, "0123456789,.")) == 0 && bytes.ContainsAny(digits, "0123456789")
}
