package lang

import (
	"math/big"
	"strings"

	"aergo/table/decimal"
	"aergo/table/value"
)

// NoFiles are the words for a file where a language knows none.
const NoFiles = "a program cannot look at a file"

// Kind is what a Value is.
type Kind uint8

// The kinds, in the order in which values of several are sorted.
const (
	Null Kind = iota
	Bool
	Number
	Text
	Bytes
	List
	File    // its hash and size; no program reads what it holds
	Unknown // during prediction: a value known only at run time
)

var kindNames = [...]string{"NULL", "a bool", "a number", "a text", "bytes", "a list", "a file", "unknown"}

func (k Kind) String() string { return kindNames[k] }

// Value is what a program computes with. The zero Value is NULL.
type Value struct {
	kind   Kind
	number decimal.Number // a bool is 0 or 1
	text   string         // a text; bytes; the encoding of a list or a file, as package value has it
}

// OfText returns a text.
func OfText(s string) Value { return Value{kind: Text, text: s} }

// OfInt returns an integer.
func OfInt(n int64) Value { return Value{kind: Number, number: decimal.Int(n)} }

// OfBool returns a bool.
func OfBool(b bool) Value {
	if b {
		return Value{kind: Bool, number: decimal.Int(1)}
	}
	return Value{kind: Bool}
}

// OfNumber returns a number. It refuses one with too many digits.
func OfNumber(n decimal.Number) (Value, error) {
	if n.IsTooLong() {
		return Value{}, Refuse("a number has more than %d digits", decimal.MaxDigits)
	}
	return OfExact(n), nil
}

// OfExact returns a number, however many digits it has.
func OfExact(n decimal.Number) Value { return Value{kind: Number, number: n} }

// OfBytes returns bytes.
func OfBytes(b string) Value { return Value{kind: Bytes, text: b} }

// OfUnknown returns the placeholder for a value that is unknown during prediction.
func OfUnknown() Value { return Value{kind: Unknown} }

// Kind returns the kind of v.
func (v Value) Kind() Kind { return v.kind }

// AsText returns the content of a text or of bytes, and whether v is one.
func (v Value) AsText() (string, bool) { return v.text, v.kind == Text || v.kind == Bytes }

// Text returns the content of a text or of bytes, and the encoding of a list or a file. It is empty for other
// kinds.
func (v Value) Text() string { return v.text }

// Number returns the amount of a number; a bool is 0 or 1.
func (v Value) Number() decimal.Number { return v.number }

// The next five methods have pointer receivers, so that a loop over registers does not copy them.

// AsNumber returns the amount of a number, and whether v is one.
func (v *Value) AsNumber() (decimal.Number, bool) { return v.number, v.kind == Number }

// AsSmallInt returns a number as decimal.Number.SmallInt does, and whether v is one.
func (v *Value) AsSmallInt() (int64, bool) {
	n, ok := v.number.SmallInt()
	return n, ok && v.kind == Number
}

// AsBool returns a bool, and whether v is one.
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

// Int returns an integer, and whether v is one within bounds.
func (v Value) Int(least, most int) (int, bool) {
	if v.kind != Number {
		return 0, false
	}
	n, ok := v.number.Int64()
	return int(n), ok && n >= int64(least) && n <= int64(most)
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

// IsTrue reports whether a condition holds: NULL does not.
func (v Value) IsTrue() bool { return v.kind == Bool && v.number.Sign() != 0 }

// Of returns an encoded value, as package value has it; absent is NULL. It refuses a file, and a value that
// is stored by itself for its length: a node that executes blocks need not have it.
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

// OfAny is Of for those who know files.
func OfAny(enc []byte) (Value, error) {
	if value.KindOf(enc) == value.KindFile {
		return Value{kind: File, text: string(enc)}, nil
	}
	return Of(enc)
}

// Append appends the encoding of v, as package value has it. It refuses a number that is out of its range.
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

// Whole returns an integer of the same amount, if v is one.
func (v Value) Whole() (Value, bool) {
	if v.kind != Number {
		return v, false
	}
	n := v.number.Truncate()
	return Value{kind: Number, number: n}, n.Cmp(v.number) == 0
}

// Plain returns the value as a text shows it.
func (v Value) Plain() string {
	switch v.kind {
	case Null:
		return "NULL"
	case Bool:
		if v.IsTrue() {
			return "true"
		}
		return "false"
	case Number:
		return string(v.number.Append(nil))
	case Text:
		return v.text
	}
	enc, _ := v.Append(nil)
	return string(value.AppendPlain(nil, enc))
}

// String returns the value as a program writes it.
func (v Value) String() string {
	switch v.kind {
	case Text:
		return "'" + strings.ReplaceAll(v.text, "'", "''") + "'"
	case Bytes:
		return "x'" + v.Plain() + "'"
	}
	return v.Plain()
}

// Compare sorts values of all kinds: by kind, then numbers by their amount and the others by their bytes.
func Compare(a, b Value) int {
	switch {
	case a.kind != b.kind:
		return int(a.kind) - int(b.kind)
	case a.kind <= Number:
		return a.number.Cmp(b.number)
	}
	return strings.Compare(a.text, b.text)
}

// CompareAll sorts lists of values by the first ones that differ.
func CompareAll(a, b []Value) int {
	for i := range min(len(a), len(b)) {
		if c := Compare(a[i], b[i]); c != 0 {
			return c
		}
	}
	return len(a) - len(b)
}

// Identity appends what is equal for equal values alone: 1.50 is 1.5.
func (v Value) Identity(dst []byte) []byte {
	dst = append(dst, byte(v.kind))
	switch v.kind {
	case Null:
		return dst
	case Bool, Number:
		n := v.number
		for n.Scale() > 0 { // 1.50 is 1.5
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
