package wasm

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"math/big"
	"slices"
	"testing"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"
	k1 "github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"

	"aergo/contract/wasm/meter"
	"aergo/internal/test/modules"
	"aergo/internal/test/must"
)

// callImport calls the named host function from a generated module. Arguments of type []byte are passed as
// regions, and ints as numbers. It returns the result, and the public key if the function has recovered one.
func callImport(t *testing.T, name string, args ...any) (uint64, []byte) {
	t.Helper()
	const i32, scratch = modules.I32, 16
	f, _ := lookupImport(name)
	memory, code := binary.LittleEndian.AppendUint64(make([]byte, scratch), 100<<32|32768), ""
	memory = append(memory, 0, 0, 0, 0)
	for _, a := range args {
		data, isRegion := a.([]byte)
		if !isRegion {
			code += modules.Const(int32(a.(int)))
			continue
		}
		code += modules.Const(int32(len(memory)))
		for _, n := range []int{len(memory) + regionBytes, len(data), len(data)} {
			memory = binary.LittleEndian.AppendUint32(memory, uint32(n))
		}
		memory = append(memory, data...)
	}
	m, err := meter.Rewrite([]byte(modules.Module{
		Imports: []modules.Function{{Name: name, Parameters: i32 + i32 + i32, Results: string(rune(f.result))}},
		Functions: []modules.Function{
			{Name: "f", Results: string(rune(f.result)), Code: code + "\x10\x00"},
			{Name: allocate, Parameters: i32, Results: i32, Code: modules.Const(scratch)},
		},
		Memory: "\x00\x01", Data: []string{"\x00\x41\x00\x0b" + modules.Sized(string(memory))},
	}.String()))
	must.Do(t, err)

	in := &instance{call: &call{program: &program{module: m, imports: []hostFunction{f}}, fuel: 1 << 30}}
	in.running, err = new(Language).Machine.Start(&Session{}, m, &in.fuel, in.serveImport)
	must.Do(t, err)
	defer in.running.Close()
	results, err := in.running.Call("f")
	must.Do(t, err)
	key, err := in.readRegion(scratch, pointBytes, "a key")
	must.Do(t, err)
	return results[0], key
}

func wantAnswer(t *testing.T, want uint64, name string, args ...any) {
	t.Helper()
	if got, _ := callImport(t, name, args...); got != want {
		t.Errorf("%s answers %#x, want %#x", name, got, want)
	}
}

func TestECDSAImportsVerifySignaturesAndRecoverKeys(t *testing.T) {
	sum := sha256.Sum256([]byte("a message"))
	hash, other := sum[:], bytes.Repeat([]byte{1}, 32)
	koblitz := secp256k1.PrivKeyFromBytes(other)
	nist, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), other)
	must.Do(t, err)
	nistKey, err := nist.PublicKey.Bytes()
	must.Do(t, err)
	r, s, err := ecdsa.Sign(rand.Reader, nist, hash)
	must.Do(t, err)

	for curve, c := range map[string]struct {
		key, signature []byte
		order          *big.Int
	}{
		"secp256k1": {koblitz.PubKey().SerializeUncompressed(), k1.SignCompact(koblitz, hash, false)[1:], secp256k1.Params().N},
		"secp256r1": {nistKey, pointR1(r, s)[1:], elliptic.P256().Params().N},
	} {
		verify, find := curve+"_verify", curve+"_recover_pubkey"
		mirrored := slices.Clone(c.signature)
		new(big.Int).Sub(c.order, new(big.Int).SetBytes(c.signature[32:])).FillBytes(mirrored[32:])
		for _, signature := range [][]byte{c.signature, mirrored} {
			wantAnswer(t, valid, verify, hash, signature, c.key)
			wantAnswer(t, valid, verify, hash, signature, append([]byte{2 + c.key[64]&1}, c.key[1:33]...))
			_, even := callImport(t, find, hash, signature, 0)
			_, odd := callImport(t, find, hash, signature, 1)
			if bytes.Equal(even, c.key) == bytes.Equal(odd, c.key) {
				t.Errorf("%s finds %x and %x", find, even, odd)
			}
		}

		wantAnswer(t, invalid, verify, other, c.signature, c.key)
		wantAnswer(t, badHash, verify, hash[1:], c.signature, c.key)
		wantAnswer(t, badSignature, verify, hash, c.signature[1:], c.key)
		wantAnswer(t, badKey, verify, hash, c.signature, []byte{})
		wantAnswer(t, badNumbers, verify, hash, make([]byte, 64), c.key)
		wantAnswer(t, badNumbers, verify, hash, c.signature, slices.Concat([]byte{4}, other, other))
		wantAnswer(t, badRecovery<<32, find, hash, c.signature, 2)
		wantAnswer(t, badNumbers<<32, find, hash, bytes.Repeat([]byte{0xff}, 64), 0)
	}
}

func TestEd25519ImportsVerifySingleAndBatchSignatures(t *testing.T) {
	private := ed25519.NewKeyFromSeed(make([]byte, 32))
	key, a, b := []byte(private[32:]), []byte("a"), []byte("b")
	ofA, ofB := ed25519.Sign(private, a), ed25519.Sign(private, b)
	wantAnswer(t, valid, "ed25519_verify", a, ofA, key)
	wantAnswer(t, invalid, "ed25519_verify", b, ofA, key)
	wantAnswer(t, badSignature, "ed25519_verify", a, a, key)
	wantAnswer(t, badKey, "ed25519_verify", a, ofA, a)

	list := func(all ...[]byte) (sections []byte) {
		for _, section := range all {
			sections = appendSection(sections, section)
		}
		return sections
	}
	const batch = "ed25519_batch_verify"
	wantAnswer(t, valid, batch, list(a, b), list(ofA, ofB), list(key))
	wantAnswer(t, valid, batch, list(a), list(ofA, ofA), list(key, key))
	wantAnswer(t, valid, batch, list(), list(), list())
	wantAnswer(t, invalid, batch, list(a, b), list(ofA, ofA), list(key, key))
	wantAnswer(t, badBatch, batch, list(a, b), list(ofA), list(key))
}
