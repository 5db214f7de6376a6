package consensus_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/consensus"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

func wantRefusal(t *testing.T, name string, err, sentinel error, words string) {
	t.Helper()
	if !errors.Is(err, sentinel) || !strings.Contains(err.Error(), words) {
		t.Errorf("%s: got %v, want %q with %q", name, err, sentinel, words)
	}
}

func TestBlockSizeLimits(t *testing.T) {
	open := func(rawBytes, bodyBytes int) error {
		_, err := consensus.NewBlock(make([]byte, rawBytes), key.Signature{}, make([]byte, bodyBytes))
		return err
	}
	h, _ := sample()
	body := make([]byte, consensus.MaxBodyBytes)
	h.Operations, h.Extra = consensus.HashBody(body), make([]byte, consensus.MaxExtraBytes)
	_, err := consensus.NewBlock(h.Encode(), key.Signature{}, body)
	must.Do(t, err)
	wantRefusal(t, "long header", open(consensus.MaxRawBytes+1, 0), object.ErrMalformed, "block of")
	wantRefusal(t, "long body", open(1, consensus.MaxBodyBytes+1), object.ErrMalformed, "block of")
}

func TestDecodeMessageRejectsMalformedMessages(t *testing.T) {
	message := func(items int, number uint64, rest ...[]byte) []byte {
		b := object.AppendUint(object.AppendArray(nil, items), consensus.Version)
		return append(object.AppendUint(b, number), slices.Concat(rest...)...)
	}
	zeros := func(n int) []byte { return object.AppendBytes(nil, make([]byte, n)) }
	hash, zero, empty := object.AppendHash(nil, object.Hash{1}), object.AppendUint(nil, 0), object.AppendArray(nil, 0)
	attestation := func(number uint64, keyBytes, signatureBytes int) []byte {
		return message(7, number, zero, hash, hash, zeros(keyBytes), zeros(signatureBytes))
	}
	status := func(vote []byte) []byte { return message(5, 3, hash, zero, object.AppendBytes(nil, vote)) }

	vote := attestation(4, key.PublicSize, key.SignatureSize)
	for _, valid := range [][]byte{vote, status(vote), message(4, 2, hash, empty)} {
		_, err := consensus.DecodeMessage(valid)
		must.Do(t, err)
	}

	for _, c := range []struct {
		name  string
		data  []byte
		words string
	}{
		{"too long", make([]byte, consensus.MaxMessageBytes+1), "message of"},
		{"unknown type", message(2, 0), ": message 0"},
		{"wrong number of items", message(5, 2, hash, empty), "message 2 with 5 items"},
		{"announcement without blocks", message(3, 1, empty), "no blocks"},
		{"announcement of a malformed block", message(3, 1, object.AppendArray(nil, 1), object.AppendBytes(nil, empty)), "array"},
		{"short key", attestation(4, key.PublicSize-1, key.SignatureSize), "key of 31 bytes"},
		{"short signature", attestation(4, key.PublicSize, key.SignatureSize-1), "signature of 63 bytes"},
		{"status with another message as its vote", status(attestation(5, key.PublicSize, key.SignatureSize)), "no attestation"},
		{"status with bytes after its vote", status(slices.Concat(vote, zero)), "no attestation"},
	} {
		_, err := consensus.DecodeMessage(c.data)
		wantRefusal(t, c.name, err, object.ErrMalformed, c.words)
	}
}

func TestStateBelongsToItsChain(t *testing.T) {
	g := consensus.Genesis{Lineage: object.Hash{1}, Branch: object.Hash{2}}
	data := g.BeginState(5, object.Hash{3}, 4)
	read := func(r *object.Reader) { _, _ = r.Hash(), r.Uint() }
	must.Do(t, g.DecodeState(data, 5, read))

	for name, other := range map[string]consensus.Genesis{"another lineage": {Branch: g.Branch}, "another branch": {Lineage: g.Lineage}} {
		wantRefusal(t, name, other.DecodeState(data, 5, read), consensus.ErrInvalid, "it belongs to another chain")
	}
	_, _, err := consensus.StateOf(g.BeginState(4, object.Hash{3}, 4))
	wantRefusal(t, "too few elements", err, object.ErrMalformed, "state of 4 elements")
}

func TestEncodedSignersMustAscend(t *testing.T) {
	decode := func(first, second byte) error {
		c := consensus.Certificate{Signed: []consensus.DelegateSignature{{Key: key.Public{first}}, {Key: key.Public{second}}}}
		_, err := consensus.DecodeCertificate(c.Encode())
		return err
	}
	must.Do(t, decode(1, 2))
	wantRefusal(t, "descending", decode(2, 1), object.ErrMalformed, "out of order")
	wantRefusal(t, "twice", decode(1, 1), object.ErrMalformed, "out of order")
}

// TestCertificateMustDescribeItsHeader signs certificates that each differ from the header in one field.
func TestCertificateMustDescribeItsHeader(t *testing.T) {
	signer := key.FromSeed([key.SeedSize]byte{1})
	keys := []key.Public{signer.Public()}
	h := consensus.Header{Lineage: object.Hash{1}, Branch: object.Hash{2}, Height: 3, Delegates: consensus.HashKeys(keys)}
	accept := func(change func(*consensus.Block)) error {
		b := &consensus.Block{Header: h, ID: object.Sum(h.Encode())}
		change(b)
		c := &consensus.Certificate{Branch: b.Branch, Height: b.Height, ID: b.ID, Delegates: b.Delegates}
		c.Signed = []consensus.DelegateSignature{{Key: keys[0], Signature: consensus.Attest(signer, b).Signature}}
		client := consensus.LightClient{Lineage: h.Lineage, Branch: h.Branch, Delegates: h.Delegates}
		_, err := client.Accept(h.Encode(), c, keys, key.NewCache(2))
		return err
	}
	must.Do(t, accept(func(*consensus.Block) {}))

	for name, change := range map[string]func(*consensus.Block){
		"ID":        func(b *consensus.Block) { b.ID[0]++ },
		"height":    func(b *consensus.Block) { b.Height++ },
		"branch":    func(b *consensus.Block) { b.Branch[0]++ },
		"delegates": func(b *consensus.Block) { b.Delegates[0]++ },
	} {
		wantRefusal(t, name, accept(change), consensus.ErrInvalid, "does not match its certificate")
	}
}
