// Package block parses Bitcoin's headers and transactions, and checks proof of work and Merkle inclusion
// proofs. The text of its errors is frozen, because aergo's blocks store it.
//
// It runs no scripts, so it shows only that miners included a transaction in a block, not that the
// transaction is valid.
package block

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"math/big"
	"slices"
)

// Hash names a block or a transaction. Its bytes are in the order in which they are hashed.
type Hash [32]byte

// Sum returns the double SHA-256 hash of b.
func Sum(b []byte) Hash {
	once := sha256.Sum256(b)
	return sha256.Sum256(once[:])
}

// Reversed returns the bytes of h in reverse, the order in which Bitcoin nodes display them.
func (h Hash) Reversed() [32]byte {
	slices.Reverse(h[:])
	return h
}

// String formats h as Bitcoin nodes display it.
func (h Hash) String() string {
	shown := h.Reversed()
	return hex.EncodeToString(shown[:])
}

// ParseHash parses a hash in the form that Bitcoin nodes display.
func ParseHash(digits string) (Hash, bool) {
	b, err := hex.DecodeString(digits)
	if err != nil || len(b) != len(Hash{}) {
		return Hash{}, false
	}
	return Hash(b).Reversed(), true
}

// HeaderBytes is the size of a header.
const HeaderBytes = 80

// Header is the header of a block.
type Header [HeaderBytes]byte

// Hash returns the block's hash.
func (h Header) Hash() Hash { return Sum(h[:]) }

// Parent returns the hash of the previous block.
func (h Header) Parent() Hash { return Hash(h[4:36]) }

// Root returns the root of the Merkle tree of the block's transactions.
func (h Header) Root() Hash { return Hash(h[36:68]) }

// Time returns the time that the miner states, in seconds since 1970.
func (h Header) Time() int64 { return int64(binary.LittleEndian.Uint32(h[68:])) }

// Bits returns the target in its compact form.
func (h Header) Bits() uint32 { return binary.LittleEndian.Uint32(h[72:]) }

// Work returns the expected number of hashes needed to find a header with this target. Validate the header
// with Rules.CheckWork first.
func (h Header) Work() *big.Int {
	tries := new(big.Int).Lsh(big.NewInt(1), 256)
	return tries.Div(tries, new(big.Int).Add(target(h.Bits()), big.NewInt(1)))
}

// The compact form of a target is its length in bytes, a sign bit, and its 23 most significant bits.
const (
	signBit  = 0x00800000
	mantissa = 0x007fffff
)

// target expands a compact target to the highest hash that it allows. It returns zero for a negative target.
func target(bits uint32) *big.Int {
	t := big.NewInt(int64(bits & mantissa))
	if bits&signBit != 0 {
		return t.SetInt64(0)
	}
	return t.Rsh(t.Lsh(t, 8*uint(bits>>24)), 24)
}

// compactBits encodes the proof-of-work target t in Bitcoin's compact 32-bit form.
func compactBits(t *big.Int) uint32 {
	size := uint(t.BitLen()/8 + 1) // with room for the sign
	first := new(big.Int).Lsh(t, 24)
	return uint32(size)<<24 | uint32(first.Rsh(first, 8*size).Uint64())
}

// Rules are the proof-of-work parameters of a chain.
type Rules struct {
	Easiest uint32 // the highest allowed target, in compact form
	Adjusts bool   // whether the target changes after each Period
}

// RulesOf returns the rules of the chain with the given genesis block. It knows Bitcoin's main chain and
// regtest, and returns false for others.
func RulesOf(genesis Hash) (Rules, bool) {
	switch genesis.String() {
	case "000000000019d6689c085ae165831e934ff763ae46a2a6c172b3f1b60a8ce26f":
		return Rules{Easiest: 0x1d00ffff, Adjusts: true}, true
	case "0f9188f13cb7b2c71f2a335e3a4fc328bf5beb436012afca590b1a11466e2206":
		return Rules{Easiest: 0x207fffff}, true
	}
	return Rules{}, false
}

const (
	// Period is the number of blocks between adjustments of the target.
	Period = 2016
	// periodSeconds is the intended duration of a Period.
	periodSeconds = 14 * 24 * 60 * 60
)

// CheckWork refuses a header whose hash is above its target, or whose target the chain does not allow.
func (r Rules) CheckWork(h Header) error {
	t := target(h.Bits())
	if t.Sign() == 0 || t.Cmp(target(r.Easiest)) > 0 {
		return errors.New("the chain does not allow its target")
	}
	if hash := h.Hash().Reversed(); new(big.Int).SetBytes(hash[:]).Cmp(t) > 0 {
		return errors.New("its hash is above its target")
	}
	return nil
}

// NextBits returns the proof-of-work target, in Bitcoin's compact encoding, that the block at height must
// have. began is the time, in seconds, of the first block in the difficulty period that contains parent.
func (r Rules) NextBits(height int64, parent Header, began int64) uint32 {
	if !r.Adjusts || height%Period != 0 {
		return parent.Bits()
	}

	took := min(max(parent.Time()-began, periodSeconds/4), periodSeconds*4)
	t := target(parent.Bits())
	t.Div(t.Mul(t, big.NewInt(took)), big.NewInt(periodSeconds))
	if t.Cmp(target(r.Easiest)) > 0 {
		return r.Easiest
	}
	return compactBits(t)
}
