package crypt_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"slices"
	"testing"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"

	"aergo/contract/aergosql/crypt"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

func unhex(t *testing.T, digits string) []byte {
	t.Helper()
	b, err := hex.DecodeString(digits)
	must.Do(t, err)
	return b
}

// TestATransactionOfEthereum verifies the example transaction of EIP-155, which is signed with the key
// 0x4646...46.
func TestATransactionOfEthereum(t *testing.T) {
	sum := crypt.Keccak256(unhex(t, "ec098504a817c800825208943535353535353535353535353535353535353535880de0b6b3a764000080018080"))
	hash := sum[:]
	rs := unhex(t, "28ef61340bd939bc2195fe537567866003e1a15d3c71ff63e1590620aa63627667cbe9d8997f761aecb703304b3800ccf555c9f3dc64214b297fb1966a3b6d83")
	public := secp256k1.PrivKeyFromBytes(bytes.Repeat([]byte{0x46}, 32)).PubKey()
	point := public.SerializeUncompressed()[1:]

	for v := range 256 {
		got := crypt.RecoverSecp256k1(hash, append(slices.Clone(rs), byte(v)))
		if bytes.Equal(got, point) != (v == 0 || v == 27) || (got != nil) != (v%27 < 2 && v < 54) {
			t.Errorf("v = %d gives %x", v, got)
		}
	}
	for _, k := range [][]byte{point, public.SerializeUncompressed(), public.SerializeCompressed()} {
		if !crypt.VerifySecp256k1(k, hash, rs) || crypt.VerifySecp256k1(k, make([]byte, 32), rs) ||
			crypt.VerifySecp256k1(k, append(sum[:], 0), rs) {
			t.Errorf("the key %x is not checked", k)
		}
	}

	var s secp256k1.ModNScalar
	s.SetByteSlice(rs[32:])
	upper := s.Negate().Bytes()
	twin := slices.Concat(rs[:32], upper[:])
	if crypt.VerifySecp256k1(point, hash, twin) || crypt.RecoverSecp256k1(hash, append(twin, 1)) != nil {
		t.Error("the twin of a signature is taken")
	}
	if zero := make([]byte, 65); crypt.VerifySecp256k1(point, hash, zero[:64]) || crypt.RecoverSecp256k1(hash, zero) != nil {
		t.Error("zeros are taken")
	}
}

// TestEd25519ByTheRulesOfBlocks checks that a key of small order is refused. Its signature would be valid for
// every message under laxer rules.
func TestEd25519ByTheRulesOfBlocks(t *testing.T) {
	var identity key.Public
	var signature key.Signature
	identity[0], signature[0] = 1, 1
	if crypt.VerifyEd25519(identity[:], nil, signature[:]) ||
		key.Verify(identity, key.DomainBatch, object.Hash{}, object.Hash{}, signature) == nil {
		t.Error("a key of small order is taken")
	}

	private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	message, public := []byte("a note"), private.Public().(ed25519.PublicKey)
	signature = key.Signature(ed25519.Sign(private, message))
	if !crypt.VerifyEd25519(public, message, signature[:]) {
		t.Error("a good signature is refused")
	}
	if crypt.VerifyEd25519(public, nil, signature[:]) || crypt.VerifyEd25519(public[1:], message, signature[:]) ||
		crypt.VerifyEd25519(public, message, nil) {
		t.Error("a bad signature is taken")
	}
}
