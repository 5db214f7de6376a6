package evm

import (
	"cmp"
	"encoding/hex"
	"math"
	"math/big"
	"strings"

	"aergo/contract/evm/abi"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
	"aergo/table/decimal"
)

// This file converts Ethereum's values to and from their form in rows, results and events.

func hexValue(b []byte) lang.Value {
	var buf [2 + 2*len(ipc.Word{})]byte
	return lang.OfText(string(hex.AppendEncode(append(buf[:0], "0x"...), b)))
}

func addressValue(a ipc.Address) lang.Value { return hexValue(a[:]) }

// quantityValue formats a word in hexadecimal, without leading zeros.
func quantityValue(w ipc.Word) lang.Value {
	return lang.OfText("0x" + cmp.Or(strings.TrimLeft(hexValue(w[:]).Text(), "0x"), "0"))
}

func weiValue(w ipc.Word) lang.Value {
	return lang.OfExact(decimal.NewFromBig(new(big.Int).SetBytes(w[:]), 0))
}

func uintValue(n uint64) lang.Value {
	if n <= math.MaxInt64 {
		return lang.OfInt(int64(n))
	}
	return lang.OfExact(decimal.NewFromBig(new(big.Int).SetUint64(n), 0))
}

// orNull returns v if present is true, and otherwise NULL.
func orNull(v lang.Value, present bool) lang.Value {
	if !present {
		return lang.Value{}
	}
	return v
}

// valueReader converts arguments and cells to Ethereum's types, and records the first refusal.
type valueReader struct{ err error }

func (r *valueReader) require(ok bool, v lang.Value, what string) {
	if !ok && r.err == nil {
		r.err = lang.Refuse("%.80s is not a valid %s", v, what)
	}
}

func (r *valueReader) bytes(v lang.Value) []byte {
	b, ok := abi.Bytes(v)
	r.require(ok || v.Kind() == lang.Null, v, "byte string: 0x and two hexadecimal digits for each")
	return b
}

func (r *valueReader) address(v lang.Value) (a ipc.Address) {
	b, ok := abi.Bytes(v)
	r.require(ok && len(b) == len(a), v, "address: 0x and 40 hexadecimal digits")
	copy(a[:], b)
	return a
}

// word parses 0x followed by up to 64 hexadecimal digits. NULL is zero.
func (r *valueReader) word(v lang.Value) (w ipc.Word) {
	digits, ok := strings.CutPrefix(v.Text(), "0x")
	if ok = ok && len(digits) <= 2*len(w); ok {
		_, err := hex.Decode(w[:], []byte(strings.Repeat("0", 2*len(w)-len(digits))+digits))
		ok = err == nil
	}
	r.require(ok || v.Kind() == lang.Null, v, "word: 0x and up to 64 hexadecimal digits")
	return w
}

// natural converts v to a non-negative integer of at most the given number of bits. NULL is zero.
func (r *valueReader) natural(v lang.Value, bits int, what string) *big.Int {
	n, ok := abi.Integer(v)
	if ok && n.Sign() >= 0 && n.BitLen() <= bits {
		return n
	}
	r.require(v.Kind() == lang.Null, v, what)
	return new(big.Int)
}

func (r *valueReader) wei(v lang.Value) (w ipc.Word) {
	r.natural(v, 8*len(w), "amount of wei").FillBytes(w[:])
	return w
}

func (r *valueReader) uint(v lang.Value) uint64 {
	return r.natural(v, 64, "number from 0 to 2^64 - 1").Uint64()
}
