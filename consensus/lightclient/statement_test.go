package lightclient_test

import (
	"errors"
	"testing"

	"aergo/consensus/lightclient"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

// withRange turns p into a proof of the range of keys 10 to 12.
func (b *testLedger) withRange(t *testing.T, p *lightclient.Proof) *lightclient.Proof {
	p.Key, p.Range = nil, &lightclient.KeyRange{From: tuple(t, 10), To: tuple(t, 13)}
	from, to := p.Range.StateKeys(p.Table)
	var err error
	p.State, err = b.state.ProveRange(t.Context(), from, to)
	must.Do(t, err)
	return p
}

func signRows(p *lightclient.Proof, signers ...key.Private) {
	p.Statement = &lightclient.Statement{KeyRange: *p.Range}
	for _, signer := range signers {
		p.Statement.Sign(p.Subject(), signer)
	}
}

func TestRangesAndStatementsAreVerified(t *testing.T) {
	b := newTestLedger(t, 2)
	delegates := privateKeys(3, 4)
	for name, c := range map[string]struct {
		prove  func(*testing.T, int) *lightclient.Proof
		change func(*lightclient.Proof)
		want   error
	}{
		"a range":        {b.proveByOwner, func(*lightclient.Proof) {}, nil},
		"a trail":        {b.proveByOwner, func(p *lightclient.Proof) { p.Trail = b.headers[1:] }, nil},
		"a wider range":  {b.proveByOwner, func(p *lightclient.Proof) { p.Range.To = tuple(t, 400) }, lightclient.ErrUnproven},
		"an empty range": {b.proveByOwner, func(p *lightclient.Proof) { p.Range.To = p.Range.From }, object.ErrMalformed},
		"a key besides":  {b.proveByOwner, func(p *lightclient.Proof) { p.Key = tuple(t, 10) }, object.ErrMalformed},
		"the owner":      {b.proveByOwner, func(p *lightclient.Proof) { signRows(p, b.owner) }, nil},
		"a stranger":     {b.proveByOwner, func(p *lightclient.Proof) { signRows(p, delegates[0]) }, lightclient.ErrUnproven},
		"a quorum":       {b.proveByDelegates, func(p *lightclient.Proof) { signRows(p, delegates[:3]...) }, nil},
		"one delegate twice": {b.proveByDelegates, func(p *lightclient.Proof) {
			signRows(p, delegates[0], delegates[1], delegates[0])
		}, lightclient.ErrUnsigned},
		"a widened statement": {b.proveByOwner, func(p *lightclient.Proof) {
			signRows(p, b.owner)
			p.Statement.To = tuple(t, 14)
		}, lightclient.ErrUnproven},
		"rows beyond the statement": {b.proveByOwner, func(p *lightclient.Proof) {
			signRows(p, b.owner)
			p.Range.To = tuple(t, 14)
		}, object.ErrMalformed},
	} {
		p := b.withRange(t, c.prove(t, 10))
		c.change(p)
		var shown lightclient.ProofResult
		p, err := lightclient.DecodeProof(p.Encode())
		if err == nil {
			shown, err = p.Verify(lightclient.Trust{Lineage: b.lineage})
		}
		if !errors.Is(err, c.want) || err == nil && len(shown.Rows) != 3 {
			t.Errorf("%s: %d rows, %v; want %v", name, len(shown.Rows), err, c.want)
		}
	}
}
