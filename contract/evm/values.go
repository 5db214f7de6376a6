package evm

import (
	"cmp"
	"encoding/hex"
	"math"
	"math/big"
	"strings"

	"aergo/contract/engine"
	"aergo/contract/evm/abi"
	"aergo/contract/evm/pipe"
	"aergo/contract/exact"
)

// How Ethereum's values stand in rows, answers and events.

func ofHex(b []byte) engine.Value {
	var room [2 + 2*len(pipe.Word{})]byte
	return engine.OfText(string(hex.AppendEncode(append(room[:0], "0x"...), b)))
}

func ofAddress(a pipe.Address) engine.Value { return ofHex(a[:]) }

// ofQuantity writes a word without its leading zeros.
func ofQuantity(w pipe.Word) engine.Value {
	return engine.OfText("0x" + cmp.Or(strings.TrimLeft(ofHex(w[:]).Text(), "0x"), "0"))
}

func ofWei(w pipe.Word) engine.Value {
	return engine.OfExact(exact.OfBig(new(big.Int).SetBytes(w[:]), 0))
}

func ofUint(n uint64) engine.Value {
	if n <= math.MaxInt64 {
		return engine.OfInt(int64(n))
	}
	return engine.OfExact(exact.OfBig(new(big.Int).SetUint64(n), 0))
}

// orNull returns a value if there is one.
func orNull(v engine.Value, isThere bool) engine.Value {
	if !isThere {
		return engine.Value{}
	}
	return v
}

// reader reads arguments and cells, and keeps the first refusal.
type reader struct{ err error }

func (r *reader) demand(ok bool, v engine.Value, what string) {
	if !ok && r.err == nil {
		r.err = engine.Refuse("%.80s is not a valid %s", v, what)
	}
}

func (r *reader) bytes(v engine.Value) []byte {
	b, ok := abi.Bytes(v)
	r.demand(ok || v.Kind() == engine.Null, v, "byte string: 0x and two hexadecimal digits for each")
	return b
}

func (r *reader) address(v engine.Value) (a pipe.Address) {
	b, ok := abi.Bytes(v)
	r.demand(ok && len(b) == len(a), v, "address: 0x and 40 hexadecimal digits")
	copy(a[:], b)
	return a
}

// word reads 0x and up to 64 digits. NULL is zero.
func (r *reader) word(v engine.Value) (w pipe.Word) {
	digits, ok := strings.CutPrefix(v.Text(), "0x")
	if ok = ok && len(digits) <= 2*len(w); ok {
		_, err := hex.Decode(w[:], []byte(strings.Repeat("0", 2*len(w)-len(digits))+digits))
		ok = err == nil
	}
	r.demand(ok || v.Kind() == engine.Null, v, "word: 0x and up to 64 hexadecimal digits")
	return w
}

// natural reads a whole number of at most so many bits, and not below zero. NULL is zero.
func (r *reader) natural(v engine.Value, bits int, what string) *big.Int {
	n, ok := abi.Integer(v)
	if ok && n.Sign() >= 0 && n.BitLen() <= bits {
		return n
	}
	r.demand(v.Kind() == engine.Null, v, what)
	return new(big.Int)
}

func (r *reader) wei(v engine.Value) (w pipe.Word) {
	r.natural(v, 8*len(w), "amount of wei").FillBytes(w[:])
	return w
}

func (r *reader) uint(v engine.Value) uint64 {
	return r.natural(v, 64, "number from 0 to 2^64 - 1").Uint64()
}
