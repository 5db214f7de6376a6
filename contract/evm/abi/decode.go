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

// Decode returns the values of a tuple. Addresses become texts in lower case, tuples and arrays inside it
// lists. Bytes behind the values are passed over, as Solidity does.
func (t *Type) Decode(data []byte) ([]lang.Value, error) {
	d := decoder{left: len(data)}
	values := d.decodeParts(t, t.count(), data)
	if d.isWrong {
		return nil, lang.Refuse("%d bytes cannot be decoded as %s", len(data), t.name)
	}
	return values, nil
}

type decoder struct {
	left    int // bytes that may still be read: offsets that lead to the same ones again would multiply the work
	isWrong bool
}

// take returns the first n bytes, or a word of zeros if they are not to be had.
func (d *decoder) take(data []byte, n int) []byte {
	if d.left -= n; d.left < 0 || n > len(data) {
		d.isWrong = true
		return make([]byte, wordBytes)
	}
	return data[:n]
}

// readOffset reads an offset or a length, and returns it with what follows.
func (d *decoder) readOffset(data []byte, most int) (int, []byte) {
	n := new(big.Int).SetBytes(d.take(data, wordBytes))
	if d.isWrong = d.isWrong || n.Cmp(big.NewInt(int64(most))) > 0; d.isWrong {
		return 0, nil
	}
	return int(n.Int64()), data[wordBytes:]
}

// decodeParts reads n parts of a type.
func (d *decoder) decodeParts(t *Type, n int, data []byte) (values []lang.Value) {
	head := data
	for i := 0; i < n && !d.isWrong; i++ {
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
		d.isWrong = d.isWrong || !utf8.Valid(b)
		return lang.OfText(string(b))
	case tuple, array, slice:
		list, err := lang.OfList(d.decodeParts(t, n, data))
		d.isWrong = d.isWrong || err != nil
		return list
	}
	v, ok := t.valueOf(d.take(data, wordBytes))
	d.isWrong = d.isWrong || !ok
	return v
}

// valueOf returns the value in a word, and whether the type has it.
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

// Revert returns what a contract reverts with to give a reason.
func Revert(reason string) []byte {
	encoded, _ := tupleOf("string").Encode([]lang.Value{lang.OfText(reason)}) // which takes every text
	return append([]byte(errorSelector), encoded...)
}

// Reason returns in words what a contract has reverted with. A custom error is shown as its first bytes.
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
