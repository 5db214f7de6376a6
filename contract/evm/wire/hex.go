// Package wire encodes and decodes Ethereum's values and transactions, as JSON with hexadecimal digits and as
// RLP. It does not validate transactions; the EVM does.
package wire

import (
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"aergo/contract/aergosql/crypt"
)

// Address names an account.
type Address [20]byte

// Hash is a hash, a topic or a word of storage.
type Hash [32]byte

// Bytes is a byte string, which is written as 0x and hexadecimal digits.
type Bytes []byte

// Uint is a quantity of up to 64 bits.
type Uint uint64

// Big is a quantity of up to 256 bits, with its most significant byte first.
type Big [32]byte

// Keccak returns the Keccak-256 hash of the concatenation of parts.
func Keccak(parts ...[]byte) Hash { return crypt.Keccak256(slices.Concat(parts...)) }

// BigOf returns a number as a Big.
func BigOf(n uint64) (b Big) {
	new(big.Int).SetUint64(n).FillBytes(b[:])
	return b
}

// Int returns b as a newly allocated big.Int.
func (b Big) Int() *big.Int { return new(big.Int).SetBytes(b[:]) }

func (a Address) String() string { return Bytes(a[:]).String() }
func (h Hash) String() string    { return Bytes(h[:]).String() }
func (b Bytes) String() string   { return "0x" + hex.EncodeToString(b) }

// MarshalText implements encoding.TextMarshaler.
func (a Address) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// MarshalText implements encoding.TextMarshaler.
func (h Hash) MarshalText() ([]byte, error) { return []byte(h.String()), nil }

// MarshalText implements encoding.TextMarshaler.
func (b Bytes) MarshalText() ([]byte, error) { return []byte(b.String()), nil }

// MarshalText implements encoding.TextMarshaler.
func (n Uint) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "%#x", uint64(n)), nil }

// MarshalText implements encoding.TextMarshaler.
func (b Big) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "%#x", b.Int()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (a *Address) UnmarshalText(text []byte) error { return decodeHex(a[:], text) }

// UnmarshalText implements encoding.TextUnmarshaler.
func (h *Hash) UnmarshalText(text []byte) error { return decodeHex(h[:], text) }

// UnmarshalText implements encoding.TextUnmarshaler.
func (b *Bytes) UnmarshalText(text []byte) (err error) {
	digits, ok := strings.CutPrefix(string(text), "0x")
	if *b, err = hex.DecodeString(digits); err != nil || !ok && digits != "" {
		return fmt.Errorf("%.24q is not 0x followed by pairs of hexadecimal digits", text)
	}
	return nil
}

func decodeHex(into, text []byte) error {
	var b Bytes
	if err := b.UnmarshalText(text); err != nil {
		return err
	}
	if len(b) != len(into) {
		return fmt.Errorf("%.24q has %d bytes, expected %d", text, len(b), len(into))
	}
	copy(into, b)
	return nil
}

// UnmarshalJSON implements json.Unmarshaler. Like Big.UnmarshalJSON, it also accepts decimal digits, which
// some tools send.
func (n *Uint) UnmarshalJSON(text []byte) error {
	read, err := parseQuantity(text, 64)
	if read != nil {
		*n = Uint(read.Uint64())
	}
	return err
}

// UnmarshalJSON implements json.Unmarshaler.
func (b *Big) UnmarshalJSON(text []byte) error {
	read, err := parseQuantity(text, 256)
	if read != nil {
		read.FillBytes(b[:])
	}
	return err
}

// parseQuantity parses a non-negative JSON number or string of at most the given number of bits. It returns
// nil for null.
func parseQuantity(text []byte, bits int) (*big.Int, error) {
	if string(text) == "null" {
		return nil, nil
	}
	n, err := Integer(text)
	if err != nil || n.Sign() < 0 || n.BitLen() > bits {
		return nil, fmt.Errorf("%.80s is not a quantity (a whole number from 0) of at most %d bits", text, bits)
	}
	return n, nil
}

// Integer parses a JSON number or string that has decimal digits, or 0x and up to 64 hexadecimal digits.
func Integer(text []byte) (*big.Int, error) {
	base, most := 10, 79
	digits, isHex := strings.CutPrefix(strings.Trim(string(text), `"`), "0x")
	if isHex {
		base, most = 16, 64
	}
	if len(digits) <= most {
		if n, ok := new(big.Int).SetString(digits, base); ok {
			return n, nil
		}
	}
	return nil, errors.New("it is not an integer")
}
