package object

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"

	"aergo/internal/problem"
)

// HashSize is the length of a Hash in bytes.
const HashSize = sha256.Size

// Hash is the SHA-256 of an object, and its name. In an optional reference the zero Hash means none.
type Hash [HashSize]byte

// ErrBadHash is wrapped by ParseHash when its input is not 64 lower-case hex digits.
var ErrBadHash = problem.New("object.bad-hash", "not a hash")

// Sum returns the hash of data.
func Sum(data []byte) Hash { return sha256.Sum256(data) }

// ParseHash reads the 64 lower-case hex digits that String prints.
func ParseHash(s string) (Hash, error) {
	var h Hash
	if len(s) != 2*HashSize {
		return Hash{}, fmt.Errorf("%q: %w: want %d hex digits", clip(s, 80), ErrBadHash, 2*HashSize)
	}
	if _, err := hex.Decode(h[:], []byte(s)); err != nil || strings.ContainsAny(s, "ABCDEF") {
		return Hash{}, fmt.Errorf("%q: %w: want lower-case hex", clip(s, 80), ErrBadHash)
	}
	return h, nil
}

// HashFromBytes copies b, which must be HashSize long.
func HashFromBytes(b []byte) (Hash, error) {
	if len(b) != HashSize {
		return Hash{}, fmt.Errorf("%d bytes: %w: want %d", len(b), ErrBadHash, HashSize)
	}
	return Hash(b), nil
}

// String returns the hash in lower-case hex.
func (h Hash) String() string { return hex.EncodeToString(h[:]) }

// Short returns the first eight hex digits, for display.
func (h Hash) Short() string { return hex.EncodeToString(h[:4]) }

// IsZero reports whether h is the zero Hash.
func (h Hash) IsZero() bool { return h == Hash{} }

// Compare orders hashes by their bytes, as bytes.Compare does.
func (h Hash) Compare(other Hash) int { return bytes.Compare(h[:], other[:]) }

// MarshalText encodes h in lower-case hex.
func (h Hash) MarshalText() ([]byte, error) { return []byte(h.String()), nil }

// UnmarshalText is the inverse of MarshalText.
func (h *Hash) UnmarshalText(text []byte) error {
	parsed, err := ParseHash(string(text))
	if err != nil {
		return err
	}
	*h = parsed
	return nil
}

func clip(s string, n int) string {
	if len(s) > n {
		return s[:n] + "..."
	}
	return s
}
