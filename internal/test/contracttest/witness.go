package contracttest

import (
	"math/big"

	"aergo/contract/link"
	"aergo/contract/link/witness"
	"aergo/internal/test/must"
	"aergo/repo/key"
)

func witnessKey() key.Private { return key.FromSeed([key.SeedSize]byte{7}) }

// OneWitness returns a panel of one witness, whose key Certify signs with.
func OneWitness() witness.Panel {
	return witness.Panel{{Name: witnessKey().Public().String(), Weight: big.NewInt(1)}}
}

// Certify proposes o as a statement about the named link, which must trust OneWitness, and votes for it. It
// returns the encoded statement.
func (l *Ledger) Certify(name string, o *witness.Observation) []byte {
	l.T.Helper()
	linked, err := link.Get(l, name)
	must.Do(l.T, err)
	t, err := witness.TrustOf(linked)
	must.Do(l.T, err)
	s := witness.Statement{Link: name, SinceMillis: t.SinceMillis, Number: t.Statements + 1, TimeMillis: uint64(l.Millis)}
	s.Body, err = o.Encode()
	must.Do(l.T, err)

	sign := func(word witness.VoteKind) []byte {
		signature := witnessKey().Sign(witness.Domain, Lineage, word.SigningHash(s.ID()))
		return signature[:]
	}
	l.Do("propose", s.Encode(), witnessKey().Public(), sign(witness.Proposed))
	l.Do("vote", name, s.ID(), witnessKey().Public(), string(witness.Yes), sign(witness.Yes))
	return s.Encode()
}
