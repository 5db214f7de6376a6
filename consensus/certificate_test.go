package consensus_test

import (
	"bytes"
	"slices"
	"testing"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

func TestLightClientAcceptsOnlyValidQuorumCertificate(t *testing.T) {
	lineage, cache := object.Sum([]byte("lineage")), key.NewCache(8)
	var keys []key.Private
	var publics []key.Public
	for i := range 4 {
		keys = append(keys, key.FromSeed([key.SeedSize]byte{byte(i)}))
		publics = append(publics, keys[i].Public())
	}
	slices.SortFunc(publics, func(a, b key.Public) int { return bytes.Compare(a[:], b[:]) })
	set := consensus.HashKeys(publics)
	h := consensus.Header{Lineage: lineage, Branch: object.Hash{1}, Height: 7, Delegates: set, NextDelegates: object.Hash{5}}
	raw := h.Encode()
	sign := func(signers ...int) *consensus.Certificate {
		c := &consensus.Certificate{Branch: h.Branch, Height: h.Height, ID: object.Sum(raw), Delegates: set}
		for _, i := range signers {
			for _, k := range keys {
				if k.Public() == publics[i] {
					c.Signed = append(c.Signed, consensus.DelegateSignature{
						publics[i], k.Sign(consensus.DomainCertificate, lineage, consensus.AttestationHash(c.Branch, c.Height, c.ID, c.Delegates)),
					})
				}
			}
		}
		return c
	}
	light := consensus.LightClient{Lineage: lineage, Branch: h.Branch, Delegates: set, Height: 3}
	after, err := light.Accept(raw, sign(0, 1, 3), publics, cache)
	if err != nil || after.Height != 7 || after.Delegates != h.NextDelegates {
		t.Fatalf("%+v, %v", after, err)
	}
	wrong := sign(0, 1, 2)
	wrong.Signed[1].Signature[0] ^= 1
	lower := h
	lower.Height = 2
	for name, c := range map[string]struct {
		cert *consensus.Certificate
		keys []key.Public
		raw  []byte
	}{
		"no quorum":         {sign(0, 1), publics, raw},
		"one signs twice":   {sign(0, 1, 1), publics, raw},
		"out of order":      {sign(1, 0, 2), publics, raw},
		"a wrong signature": {wrong, publics, raw},
		"other delegates":   {sign(0, 1, 2), publics[:3], raw},
		"another header":    {sign(0, 1, 2), publics, lower.Encode()},
		"not a header":      {sign(0, 1, 2), publics, []byte{0x80}},
	} {
		if _, err := light.Accept(c.raw, c.cert, c.keys, cache); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	for name, l := range map[string]consensus.LightClient{
		"another lineage": {Lineage: object.Hash{9}, Branch: light.Branch, Delegates: light.Delegates},
		"another branch":  {Lineage: lineage, Branch: object.Hash{9}, Delegates: light.Delegates},
		"a set unknown":   {Lineage: lineage, Branch: light.Branch, Delegates: object.Hash{9}},
		"not above":       {Lineage: lineage, Branch: light.Branch, Delegates: light.Delegates, Height: 7},
	} {
		if _, err := l.Accept(raw, sign(0, 1, 2), publics, cache); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}
