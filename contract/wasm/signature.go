package wasm

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"math/big"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"
	k1 "github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"
	"github.com/oasisprotocol/curve25519-voi/primitives/ed25519"

	"aergo/contract/lang"
)

// Result codes of the signature imports, as CosmWasm numbers them. The imports accept more signatures than
// AERGOSQL does: ECDSA with a high s, and every Ed25519 signature that ZIP-215 allows.
const (
	valid        = 0
	invalid      = 1
	badHash      = 3
	badSignature = 4
	badKey       = 5
	badRecovery  = 6
	badBatch     = 7
	badNumbers   = 10 // well-formed, but out of range or not on the curve
)

// The prices of signature checks, in steps. They are the same as in AERGOSQL.
const (
	stepsCurve   = 5000
	stepsEd25519 = 1500
)

// Sizes in bytes of a scalar, a signature and an uncompressed curve point, and the size limit of a signed
// message.
const (
	scalarBytes     = 32
	signatureBytes  = 2 * scalarBytes
	pointBytes      = 1 + 2*scalarBytes
	maxMessageBytes = 128 << 10
)

// maxBatch bounds the signatures that are verified together.
const maxBatch = 256

// readRegions returns the contents of the regions of the module's memory that the first len(limits) pointers
// refer to. Region i may hold at most limits[i] bytes.
func (in *instance) readRegions(pointers []uint64, limits ...int) (all [][]byte, err error) {
	all = make([][]byte, len(limits))
	for i := 0; i < len(limits) && err == nil; i++ {
		all[i], err = in.readRegion(pointers[i], limits[i], "a message, a signature or a key")
	}
	return all, err
}

func verifyResult(holds bool) uint64 {
	if holds {
		return valid
	}
	return invalid
}

// checkSignatureSizes returns the error code for an ECDSA hash or signature of the wrong size, or 0.
func checkSignatureSizes(hash, signature []byte) uint64 {
	switch {
	case len(hash) != scalarBytes:
		return badHash
	case len(signature) != signatureBytes:
		return badSignature
	}
	return 0
}

// verifyImport returns the host function that a module imports to verify an ECDSA signature. The argument
// verify does the check for one particular curve.
func verifyImport(verify func(hash, signature, key []byte) uint64) func(*instance, []uint64) (uint64, error) {
	return func(in *instance, args []uint64) (uint64, error) {
		all, err := in.readRegions(args, scalarBytes, signatureBytes, pointBytes)
		if err != nil {
			return 0, err
		}
		hash, signature, key := all[0], all[1], all[2]
		if wrong := checkSignatureSizes(hash, signature); wrong != 0 {
			return wrong, nil
		}

		if isCompressed := len(key) == 1+scalarBytes && key[0]&^1 == 2; !isCompressed && (len(key) != pointBytes || key[0] != 4) {
			return badKey, nil
		}
		return verify(hash, signature, key), nil
	}
}

// recoverImport returns the host function that a module imports to recover the public key from a signature on
// a curve. That function returns the address of a buffer with the key in the module's memory (a CosmWasm
// region), or an error code in the upper 32 bits.
func recoverImport(find func(hash, signature []byte, parity byte) []byte) func(*instance, []uint64) (uint64, error) {
	return func(in *instance, args []uint64) (uint64, error) {
		all, err := in.readRegions(args, scalarBytes, signatureBytes)
		if err != nil {
			return 0, err
		}
		if wrong := checkSignatureSizes(all[0], all[1]); wrong != 0 {
			return wrong << 32, nil
		}
		if args[2] > 1 {
			return badRecovery << 32, nil
		}

		key := find(all[0], all[1], byte(args[2]))
		if key == nil {
			return badNumbers << 32, nil
		}
		return in.allocateRegion(key)
	}
}

func verifyK1(hash, signature, key []byte) uint64 {
	var r, s secp256k1.ModNScalar
	public, err := secp256k1.ParsePubKey(key)
	if err != nil || r.SetByteSlice(signature[:scalarBytes]) || s.SetByteSlice(signature[scalarBytes:]) || r.IsZero() || s.IsZero() {
		return badNumbers
	}
	return verifyResult(k1.NewSignature(&r, &s).Verify(hash, public))
}

func recoverK1(hash, signature []byte, parity byte) []byte {
	const firstCode = 27
	public, _, err := k1.RecoverCompact(append([]byte{firstCode + parity}, signature...), hash)
	if err != nil {
		return nil
	}
	return public.SerializeUncompressed()
}

// scalarsR1 returns the numbers r and s of an ECDSA signature on the curve secp256r1, and reports whether
// both are positive and less than the curve's order.
func scalarsR1(signature []byte) (r, s *big.Int, ok bool) {
	n := elliptic.P256().Params().N
	r, s = new(big.Int).SetBytes(signature[:scalarBytes]), new(big.Int).SetBytes(signature[scalarBytes:])
	return r, s, r.Sign() > 0 && s.Sign() > 0 && r.Cmp(n) < 0 && s.Cmp(n) < 0
}

// pointR1 returns the uncompressed encoding of a point.
func pointR1(x, y *big.Int) []byte {
	point := append([]byte{4}, x.FillBytes(make([]byte, scalarBytes))...)
	return append(point, y.FillBytes(make([]byte, scalarBytes))...)
}

func verifyR1(hash, signature, key []byte) uint64 {
	if x, y := elliptic.UnmarshalCompressed(elliptic.P256(), key); x != nil {
		key = pointR1(x, y)
	}
	public, err := ecdsa.ParseUncompressedPublicKey(elliptic.P256(), key)
	r, s, ok := scalarsR1(signature)
	if err != nil || !ok {
		return badNumbers
	}
	return verifyResult(ecdsa.Verify(public, hash, r, s))
}

// recoverR1 computes (sR - zG) / r, as section 4.1.6 of SEC 1 says.
//
//nolint:staticcheck // nothing else in the standard library adds points, and none of these numbers is secret
func recoverR1(hash, signature []byte, parity byte) []byte {
	curve := elliptic.P256()
	r, s, ok := scalarsR1(signature)
	x, y := elliptic.UnmarshalCompressed(curve, append([]byte{2 + parity}, signature[:scalarBytes]...))
	if !ok || x == nil {
		return nil
	}

	n := curve.Params().N
	inverse := new(big.Int).ModInverse(r, n)
	overR := func(k *big.Int) []byte { return k.Mod(k.Mul(k, inverse), n).Bytes() }
	z := new(big.Int).SetBytes(hash)
	x, y = curve.ScalarMult(x, y, overR(s))
	gx, gy := curve.ScalarBaseMult(overR(z.Neg(z)))
	x, y = curve.Add(x, y, gx, gy)
	if x.Sign() == 0 && y.Sign() == 0 {
		return nil
	}
	return pointR1(x, y)
}

func (in *instance) verifyEd25519(args []uint64) (uint64, error) {
	all, err := in.readRegions(args, maxMessageBytes, signatureBytes, ed25519.PublicKeySize)
	if err != nil {
		return 0, err
	}
	return in.verifyEach(all[0:1], all[1:2], all[2:3])
}

func (in *instance) verifyBatch(args []uint64) (uint64, error) {
	all, err := in.readRegions(args, (maxMessageBytes+4)*maxBatch, (signatureBytes+4)*maxBatch, (ed25519.PublicKeySize+4)*maxBatch)
	if err != nil {
		return 0, err
	}
	var lists [3][][]byte
	for i := range lists {
		var ok bool
		if lists[i], ok = splitSections(all[i], maxBatch); !ok {
			return 0, lang.Refuse("a batch is not three lists of at most %d sections", maxBatch)
		}
	}
	return in.verifyEach(lists[0], lists[1], lists[2])
}

// verifyEach verifies Ed25519 signatures. If there is only one message, or only one key, it is used for all
// signatures. The three lists hold their elements last first.
func (in *instance) verifyEach(messages, signatures, keys [][]byte) (uint64, error) {
	n := len(signatures)
	if (len(messages) != n || len(keys) != n && len(keys) != 1) && (len(messages) != 1 || len(keys) != n) {
		return badBatch, nil
	}

	holds := true
	for i := n - 1; i >= 0; i-- {
		message, key := messages[i%len(messages)], keys[i%len(keys)]
		switch {
		case len(signatures[i]) != signatureBytes:
			return badSignature, nil
		case len(key) != ed25519.PublicKeySize:
			return badKey, nil
		}
		if err := in.charge(stepsEd25519 + len(message)/bytesPerStep); err != nil {
			return 0, err
		}
		holds = holds && ed25519.VerifyWithOptions(key, message, signatures[i], &ed25519.Options{Verify: ed25519.VerifyOptionsZIP_215})
	}
	return verifyResult(holds), nil
}
