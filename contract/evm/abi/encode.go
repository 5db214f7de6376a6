package abi

import (
	"encoding/binary"
	"encoding/hex"
	"math/big"
	"slices"
	"strings"

	"aergo/contract/lang"
)

// Encode returns the ABI encoding of values as the components of t, a tuple or an array.
func (t *Type) Encode(values []lang.Value) ([]byte, error) {
	if t.kind != slice && len(values) != t.count() {
		return nil, lang.Refuse("%s takes %d values, not %d", t.name, t.count(), len(values))
	}

	headBytes := 0
	for i := range values {
		headBytes += t.part(i).headBytes
	}
	var head, tail []byte
	for i, v := range values {
		encoded, err := t.part(i).encode(v)
		switch {
		case err != nil:
			return nil, err
		case t.part(i).isDynamic:
			head, tail = append(head, wordOf(headBytes+len(tail))...), append(tail, encoded...)
		default:
			head = append(head, encoded...)
		}
	}
	return append(head, tail...), nil
}

// count returns how many values a tuple or an array has.
func (t *Type) count() int {
	if t.kind == array {
		return t.size
	}
	return len(t.parts)
}

func (t *Type) part(i int) *Type {
	if t.kind == tuple {
		return &t.parts[i]
	}
	return &t.parts[0]
}

func (t *Type) encode(v lang.Value) ([]byte, error) {
	b, isBytes := Bytes(v)
	switch {
	case t.kind == unsigned || t.kind == signed:
		if n, ok := Integer(v); ok && t.inRange(n) {
			return new(big.Int).Mod(n, wordModulus()).FillBytes(make([]byte, wordBytes)), nil
		}
	case t.kind == boolean && v.Kind() == lang.Bool:
		if v.IsTrue() {
			return wordOf(1), nil
		}
		return wordOf(0), nil
	case t.kind == address && isBytes && len(b) == addressBytes:
		return append(make([]byte, wordBytes-addressBytes), b...), nil
	case t.kind == fixedBytes && isBytes && len(b) == t.size:
		return padToWord(b), nil
	case t.kind == anyBytes && isBytes:
		return append(wordOf(len(b)), padToWord(b)...), nil
	case t.kind == text && (v.Kind() == lang.Text || v.Kind() == lang.Number):
		return append(wordOf(len(v.Plain())), padToWord([]byte(v.Plain()))...), nil
	case t.kind >= tuple && v.HasElements():
		return t.encodeList(v)
	}
	return nil, lang.Refuse("%.80s is not a valid %s", v, t.name)
}

func (t *Type) encodeList(list lang.Value) ([]byte, error) {
	values, err := Elements(list)
	if err != nil {
		return nil, err
	}
	encoded, err := t.Encode(values)
	if t.kind == slice {
		encoded = append(wordOf(len(values)), encoded...)
	}
	return encoded, err
}

const addressBytes = 20

func wordModulus() *big.Int { return new(big.Int).Lsh(big.NewInt(1), 8*wordBytes) }

// inRange reports whether a number is in the range of the type.
func (t *Type) inRange(n *big.Int) bool {
	switch {
	case t.kind == unsigned:
		return n.Sign() >= 0 && n.BitLen() <= t.size
	case n.Sign() < 0:
		return new(big.Int).Not(n).BitLen() < t.size
	}
	return n.BitLen() < t.size
}

func wordOf(n int) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, wordBytes-8, wordBytes), uint64(n))
}

func padToWord(b []byte) []byte {
	return append(slices.Clip(b), make([]byte, -len(b)&(wordBytes-1))...)
}

// Bytes returns the content of a bytes value, or decodes a text of 0x and hexadecimal digits. It reports
// whether v has one of these forms.
func Bytes(v lang.Value) ([]byte, bool) {
	if v.Kind() == lang.Bytes {
		return []byte(v.Text()), true
	}
	digits, ok := strings.CutPrefix(v.Text(), "0x")
	if !ok || v.Kind() != lang.Text {
		return nil, false
	}
	b, err := hex.DecodeString(digits)
	return b, err == nil
}

// Integer returns v as an integer, which the caller must not modify, and reports whether v is an integer.
func Integer(v lang.Value) (*big.Int, bool) {
	whole, ok := v.Whole()
	if !ok {
		return nil, false
	}
	return whole.Number().Coefficient(), true
}

// Elements returns the elements of a list. NULL counts as an empty list.
func Elements(list lang.Value) ([]lang.Value, error) {
	if list.Kind() == lang.Null {
		return nil, nil
	}
	if !list.HasElements() {
		return nil, lang.Refuse("%.80s is not a list", list)
	}
	return list.AllElements()
}
