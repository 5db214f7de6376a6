package lang

import (
	"encoding/binary"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"aergo/table/decimal"
	"aergo/table/value"
)

// NoFiles is the refusal for a file value in a language that does not support files.
const NoFiles = "a program cannot look at a file"

// Kind is the dynamic type of a Value.
type Kind uint8

// The kinds, in the order in which values of different kinds are sorted.
const (
	Null Kind = iota
	Bool
	Number
	Text
	Bytes
	List
	File    // a file's hash and size; programs cannot read its contents
	Unknown // during prediction: a value known only at run time
)

var kindNames = [...]string{"NULL", "a bool", "a number", "a text", "bytes", "a list", "a file", "unknown"}

func (k Kind) String() string { return kindNames[k] }

// Value is a value in a running program. The zero Value is NULL.
type Value struct {
	kind   Kind
	number decimal.Number // a bool is 0 or 1
	text   string         // a text, bytes, or package value's encoding of a list or a file
}

// OfText returns a text.
func OfText(s string) Value { return Value{kind: Text, text: s} }

// OfInt returns a [Value] that holds the number n.
func OfInt(n int64) Value { return Value{kind: Number, number: decimal.Int(n)} }

// OfBool returns a [Value] that holds the boolean b.
func OfBool(b bool) Value {
	if b {
		return Value{kind: Bool, number: decimal.Int(1)}
	}
	return Value{kind: Bool}
}

// OfNumber returns n as a Value. It refuses a number with too many digits.
func OfNumber(n decimal.Number) (Value, error) {
	if n.IsTooLong() {
		return Value{}, Refuse("a number has more than %d digits", decimal.MaxDigits)
	}
	return OfExact(n), nil
}

// OfExact returns a number, however many digits it has.
func OfExact(n decimal.Number) Value { return Value{kind: Number, number: n} }

// OfBytes returns a [Value] of the kind Bytes with the content b.
func OfBytes(b string) Value { return Value{kind: Bytes, text: b} }

// OfUnknown returns the placeholder for a value that is not known while predicting which rows a call will
// access.
func OfUnknown() Value { return Value{kind: Unknown} }

// Kind returns the kind of v.
func (v Value) Kind() Kind { return v.kind }

// AsText returns the content of a text or of bytes, and whether v has one of these kinds.
func (v Value) AsText() (string, bool) { return v.text, v.kind == Text || v.kind == Bytes }

// Text returns the content of a text or of bytes, and the encoding of a list or a file. It is empty for other
// kinds.
func (v Value) Text() string { return v.text }

// Number returns the numeric value of a number, or 0 or 1 for a bool.
func (v Value) Number() decimal.Number { return v.number }

// The next five methods have pointer receivers, so that the interpreter's loop does not copy its registers.

// AsNumber returns the numeric value of v, and whether v is a number.
func (v *Value) AsNumber() (decimal.Number, bool) { return v.number, v.kind == Number }

// AsSmallInt returns v as an int64, and whether v is a small integer as defined by decimal.Number.SmallInt.
func (v *Value) AsSmallInt() (int64, bool) {
	n, ok := v.number.SmallInt()
	return n, ok && v.kind == Number
}

// AsBool returns the truth value of v, and whether v is a bool.
func (v *Value) AsBool() (b, ok bool) { return v.number != decimal.Number{}, v.kind == Bool }

// SetNumber makes v a number, however many digits it has.
func (v *Value) SetNumber(n decimal.Number) { v.kind, v.number, v.text = Number, n, "" }

// SetBool makes v a bool.
func (v *Value) SetBool(b bool) {
	v.kind, v.number, v.text = Bool, decimal.Number{}, ""
	if b {
		v.number, _ = decimal.Small(1)
	}
}

// Int64 returns v as an int64, and whether v is an integer in the range [least, most].
func (v Value) Int64(least, most int64) (int64, bool) {
	if v.kind != Number {
		return 0, false
	}
	n, ok := v.number.Int64()
	return n, ok && n >= least && n <= most
}

// Int is [Value.Int64] for sizes and positions. The bounds must not depend on the size of int, or a call
// would have different results on 32-bit and 64-bit processors.
func (v Value) Int(least, most int) (int, bool) {
	n, ok := v.Int64(int64(least), int64(most))
	return int(n), ok
}

// IsKnown reports whether v has a definite value. During prediction most values are unknown.
func (v Value) IsKnown() bool { return v.kind != Unknown }

// Len returns how many elements a list has.
func (v Value) Len() (n int) {
	for range value.Elements([]byte(v.text)) {
		n++
	}
	return n
}

// IsTrue reports whether v is the bool true. It is false for NULL.
func (v Value) IsTrue() bool { return v.kind == Bool && v.number.Sign() != 0 }

// Of decodes a value in the encoding of package value. An absent value is NULL. Of refuses a file, and a long
// value that is stored outside its row, because a node that executes blocks need not have their contents.
func Of(enc []byte) (Value, error) {
	if small, scale, ok := value.AsSmall(enc); ok {
		return Value{kind: Number, number: decimal.New(small, scale)}, nil
	}
	switch value.KindOf(enc) {
	case value.KindInvalid, value.KindAbsent, value.KindNull:
		return Value{}, nil
	case value.KindBool:
		b, _ := value.AsBool(enc)
		return OfBool(b), nil
	case value.KindInteger, value.KindDecimal:
		n, _ := value.AsNumber(enc)
		return Value{kind: Number, number: decimal.NewFromBig(n.Coefficient, n.Scale)}, nil
	case value.KindText:
		s, _ := value.AsText(enc)
		return OfText(string(s)), nil
	case value.KindBytes:
		b, _ := value.AsBytes(enc)
		return Value{kind: Bytes, text: string(b)}, nil
	case value.KindLong:
		return Value{}, Refuse("a program cannot look at a value that is so long that it is stored by itself")
	case value.KindFile:
		return Value{}, Refuse(NoFiles)
	}
	return Value{kind: List, text: string(enc)}, nil
}

// OfAny is like Of, but also accepts a file.
func OfAny(enc []byte) (Value, error) {
	if value.KindOf(enc) == value.KindFile {
		return Value{kind: File, text: string(enc)}, nil
	}
	return Of(enc)
}

// Append appends v to dst in the encoding of package value. It refuses a number that the encoding cannot
// store.
func (v Value) Append(dst []byte) ([]byte, error) {
	switch v.kind {
	case Bool:
		return value.AppendBool(dst, v.IsTrue()), nil
	case Number:
		if n, ok := v.number.SmallInt(); ok {
			return value.AppendInt(dst, n), nil
		}
		out, err := value.AppendDecimal(dst, v.number.Coefficient(), v.number.Scale())
		if err != nil || v.number.Coefficient().BitLen() > value.OperandBits {
			return dst, Refuse("%.40s is out of the range of stored numbers", v.Plain())
		}
		return out, nil
	case Text:
		return value.AppendText(dst, v.text), nil
	case Bytes:
		return value.AppendBytes(dst, []byte(v.text)), nil
	case List, File:
		return append(dst, v.text...), nil
	}
	return value.AppendNull(dst), nil
}

// Whole returns v without fractional digits, and whether v is a number with an integer value.
func (v Value) Whole() (Value, bool) {
	if v.kind != Number {
		return v, false
	}
	n := v.number.Truncate()
	return Value{kind: Number, number: n}, n.Cmp(v.number) == 0
}

// Plain formats v as plain text, without quotes.
func (v Value) Plain() string {
	switch v.kind {
	case Null:
		return "NULL"
	case Bool:
		return strconv.FormatBool(v.IsTrue())
	case Number:
		return string(v.number.Append(nil))
	case Text:
		return v.text
	}
	enc, _ := v.Append(nil)
	return string(value.AppendPlain(nil, enc))
}

// String formats v as a literal in a program.
func (v Value) String() string {
	switch v.kind {
	case Text:
		return "'" + strings.ReplaceAll(v.text, "'", "''") + "'"
	case Bytes:
		return "x'" + v.Plain() + "'"
	}
	return v.Plain()
}

// Compare orders values of all kinds: first by kind, then numbers and bools by value, and the other kinds by
// their bytes.
func Compare(a, b Value) int {
	switch {
	case a.kind != b.kind:
		return int(a.kind) - int(b.kind)
	case a.kind <= Number:
		return a.number.Cmp(b.number)
	}
	return strings.Compare(a.text, b.text)
}

// CompareAll compares two lists of values lexicographically.
func CompareAll(a, b []Value) int { return slices.CompareFunc(a, b, Compare) }

// Rank returns a short stand-in for v that sorts by bytes: if [Compare] puts a before b, the rank of a is not
// greater than that of b. It begins with the kind. Values that are close may have the same rank.
func (v Value) Rank() []byte {
	const maxBytes, sign = 64, 1 << 63
	rank := []byte{byte(v.kind)}
	if v.kind > Number {
		return append(rank, v.text[:min(len(v.text), maxBytes)]...)
	}
	size, _ := strconv.ParseFloat(string(v.number.Abs().Append(nil)), 64) // rounds, at worst to infinity
	if v.number.Sign() < 0 {
		return binary.BigEndian.AppendUint64(rank, sign-math.Float64bits(size))
	}
	return binary.BigEndian.AppendUint64(rank, sign+math.Float64bits(size))
}

// Identity appends to dst an encoding that is equal exactly for equal values, for use as a map key. For
// example, 1.50 and 1.5 have the same encoding.
func (v Value) Identity(dst []byte) []byte {
	dst = append(dst, byte(v.kind))
	switch v.kind {
	case Null:
		return dst
	case Bool, Number:
		n := v.number
		for n.Scale() > 0 { // strip trailing zeros
			shorter := n.Round(n.Scale() - 1)
			if shorter.Cmp(n) != 0 {
				break
			}
			n = shorter
		}
		dst = n.Append(dst)
		return append(dst, 0)
	}
	size := new(big.Int).SetInt64(int64(len(v.text))).Bytes()
	dst = append(append(dst, byte(len(size))), size...)
	return append(dst, v.text...)
}
