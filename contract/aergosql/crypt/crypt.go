// Package crypt implements the hash and signature functions of AERGOSQL. It is frozen, because blocks depend
// on its results. A malformed key or signature counts as an invalid signature, not as an error.
//
// The package only verifies: it does not sign, and does not know who owns a key.
package crypt

import (
	"github.com/decred/dcrd/dcrec/secp256k1/v4"
	"github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"
	"github.com/oasisprotocol/curve25519-voi/primitives/ed25519"
	"golang.org/x/crypto/sha3"
)

// Keccak256 returns the hash that Ethereum uses, whose padding is older than that of SHA-3.
func Keccak256(b []byte) [32]byte {
	h := sha3.NewLegacyKeccak256()
	_, _ = h.Write(b)
	return [32]byte(h.Sum(nil))
}

// VerifyEd25519 reports whether signature is valid by the rules for the signatures of blocks: ZIP-215, except
// that keys of small order are rejected.
func VerifyEd25519(key, message, signature []byte) bool {
	rules := &ed25519.VerifyOptions{AllowSmallOrderR: true, AllowNonCanonicalA: true, AllowNonCanonicalR: true}
	return len(key) == ed25519.PublicKeySize && ed25519.VerifyWithOptions(key, message, signature, &ed25519.Options{Verify: rules})
}

// Sizes for secp256k1, in bytes.
const (
	hashBytes   = 32
	scalarBytes = 32
	pointBytes  = 64 // x and y
)

// uncompressed is the prefix byte of an uncompressed key in the SEC 1 encoding.
const uncompressed = 4

// VerifySecp256k1 reports whether signature is a valid ECDSA signature of hash. The key is x followed by y,
// or in the SEC 1 encoding. The signature is r followed by s, and s must be in the lower half of its range,
// so that signatures are not malleable.
func VerifySecp256k1(key, hash, signature []byte) bool {
	if len(key) == pointBytes {
		key = append([]byte{uncompressed}, key...)
	}
	public, err := secp256k1.ParsePubKey(key)
	if err != nil || len(key) > pointBytes && key[0] != uncompressed || len(hash) != hashBytes {
		return false
	}

	r, s, ok := parseScalars(signature)
	return ok && ecdsa.NewSignature(&r, &s).Verify(hash, public)
}

// RecoverSecp256k1 returns the coordinates x and y of the key that signed hash, or nil if the signature is
// invalid. The signature is r, s and v, as in Ethereum: s is in the lower half of its range, and v is 0, 1,
// 27 or 28.
func RecoverSecp256k1(hash, signature []byte) []byte {
	const firstV = 27
	if len(hash) != hashBytes || len(signature) != 2*scalarBytes+1 {
		return nil
	}
	rs, v := signature[:2*scalarBytes], signature[2*scalarBytes]
	if v < firstV {
		v += firstV
	}
	if _, _, ok := parseScalars(rs); !ok || v > firstV+1 {
		return nil
	}

	public, _, err := ecdsa.RecoverCompact(append([]byte{v}, rs...), hash)
	if err != nil {
		return nil
	}
	return public.SerializeUncompressed()[1:]
}

// parseScalars decodes r and s from a signature, and reports whether they are in range.
func parseScalars(signature []byte) (r, s secp256k1.ModNScalar, ok bool) {
	if len(signature) != 2*scalarBytes {
		return r, s, false
	}
	overflows := r.SetByteSlice(signature[:scalarBytes]) || s.SetByteSlice(signature[scalarBytes:])
	return r, s, !overflows && !s.IsOverHalfOrder()
}
