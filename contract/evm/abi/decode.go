package abi

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"math/big"
	"unicode/utf8"

	"aergo/contract/lang"
	"aergo/table/decimal"
)

// Decode decodes the values of a tuple. Addresses become lower-case texts, and nested tuples and arrays
// become lists. Trailing bytes are ignored, as in Solidity.
func (t *Type) Decode(data []byte) ([]lang.Value, error) {
	d := decoder{left: len(data)}
	values := d.decodeParts(t, t.count(), data)
	if d.failed {
		return nil, lang.Refuse("%d bytes cannot be decoded as %s", len(data), t.name)
	}
	return values, nil
}

type decoder struct {
	left   int // budget of bytes to read, so that overlapping offsets cannot multiply the work
	failed bool
}

// take returns the first n bytes of data, and deducts n from d.left, the number of bytes that may still be
// decoded. If data is too short or d.left is exceeded, it sets d.failed and returns a word of zeros.
func (d *decoder) take(data []byte, n int) []byte {
	d.left -= n
	if d.left < 0 || n > len(data) {
		d.failed = true
		return make([]byte, wordBytes)
	}
	return data[:n]
}

// readOffset reads an offset or a length, and returns it with the remaining data. The argument most is the
// largest valid value.
func (d *decoder) readOffset(data []byte, most int) (int, []byte) {
	n := new(big.Int).SetBytes(d.take(data, wordBytes))
	d.failed = d.failed || n.Cmp(big.NewInt(int64(most))) > 0
	if d.failed {
		return 0, nil
	}
	return int(n.Int64()), data[wordBytes:]
}

// decodeParts decodes n components of a tuple, or n elements of an array.
func (d *decoder) decodeParts(t *Type, n int, data []byte) (values []lang.Value) {
	head := data
	for i := 0; i < n && !d.failed; i++ {
		part, at := t.part(i), head
		if part.isDynamic {
			offset, _ := d.readOffset(head, len(data))
			at = data[offset:]
		}
		values, head = append(values, d.decodeValue(part, at)), head[min(part.headBytes, len(head)):]
	}
	return values
}

func (d *decoder) decodeValue(t *Type, data []byte) lang.Value {
	n := t.count()
	if t.kind == anyBytes || t.kind == text || t.kind == slice {
		n, data = d.readOffset(data, len(data))
	}

	switch t.kind {
	case anyBytes:
		return lang.OfBytes(string(d.take(data, n)))
	case text:
		b := d.take(data, n)
		d.failed = d.failed || !utf8.Valid(b)
		return lang.OfText(string(b))
	case tuple, array, slice:
		list, err := lang.OfList(d.decodeParts(t, n, data))
		d.failed = d.failed || err != nil
		return list
	}
	v, ok := t.valueOf(d.take(data, wordBytes))
	d.failed = d.failed || !ok
	return v
}

// valueOf decodes a word, and reports whether the value is valid for the type.
func (t *Type) valueOf(word []byte) (lang.Value, bool) {
	n := new(big.Int).SetBytes(word)
	switch t.kind {
	case boolean:
		return lang.OfBool(n.Sign() != 0), n.BitLen() <= 1
	case address:
		return lang.OfText("0x" + hex.EncodeToString(word[wordBytes-addressBytes:])), n.BitLen() <= 8*addressBytes
	case fixedBytes:
		return lang.OfBytes(string(word[:t.size])), len(bytes.TrimRight(word, "\x00")) <= t.size
	}
	if t.kind == signed && word[0] >= 0x80 {
		n.Sub(n, wordModulus())
	}
	return lang.OfExact(decimal.NewFromBig(n, 0)), t.inRange(n)
}

// Selectors of Error(string) and Panic(uint256), with which Solidity reverts.
const (
	errorSelector = "\x08\xc3\x79\xa0"
	panicSelector = "\x4e\x48\x7b\x71"
)

func tupleOf(name string) *Type { return &Type{kind: tuple, parts: []Type{elementaryType(name)}} }

// Revert returns the revert data, an encoded Error(string), for the given reason.
func Revert(reason string) []byte {
	encoded, _ := tupleOf("string").Encode([]lang.Value{lang.OfText(reason)}) // every text is a valid string
	return append([]byte(errorSelector), encoded...)
}

// Reason describes revert data for a message. A custom error is shown as its first bytes in hexadecimal.
func Reason(output []byte) string {
	if data, ok := bytes.CutPrefix(output, []byte(errorSelector)); ok {
		if values, err := tupleOf("string").Decode(data); err == nil {
			return values[0].Text()
		}
	}
	if data, ok := bytes.CutPrefix(output, []byte(panicSelector)); ok && len(data) == wordBytes {
		return fmt.Sprintf("panic %#02x", new(big.Int).SetBytes(data))
	}
	return fmt.Sprintf("custom error 0x%.100x", output)
}
