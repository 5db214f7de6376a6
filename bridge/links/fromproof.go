package links

import (
	"context"
	"errors"
	"fmt"

	"aergo/consensus/lightclient"
	"aergo/contract/link"
	"aergo/internal/hint"
	"aergo/repo/object"
)

// ledgerFromProof returns the ledger that a proof of aergo prove shows. It has no Remote.
func ledgerFromProof(p *lightclient.Proof) (s *Ledger, err error) {
	s = &Ledger{done: func() error { return nil }}
	s.proof = link.Proof{Finality: p.Finality, Inclusion: p.Inclusion, Headers: p.Headers, Contents: link.Contents{Call: p.Call}}
	if p.Owner != nil {
		s.proof.Seal = p.Owner.Seal
	}
	if p.Call == nil {
		s.proof.Contents = link.Contents{Table: p.Table, Keys: [][]byte{p.Key}, State: p.State}
	}

	if s.head, err = headerOf(p.Headers[0]); err == nil {
		s.block, err = headerOf(p.Headers[len(p.Headers)-1])
	}
	return s, err
}

func headerOf(raw []byte) (h header, err error) {
	h.id, h.raw = object.Sum(raw), raw
	h.Header, err = object.DecodeHeader(raw)
	return h, err
}

// DiscoverFromProof is like Client.Discover for a ledger that is unreachable, but has supplied a proof.
func DiscoverFromProof(l *link.Link, wanted link.Trust, p *lightclient.Proof) error {
	s, err := ledgerFromProof(p)
	if err != nil {
		return err
	}
	if l.Branch = string(p.Name); l.Branch == "" {
		return hint.With(fmt.Errorf("%s: %w: the proof is for a commit that is on no branch", l.Name, ErrUntrusted),
			"ask the sender for a proof of a commit on a branch: aergo prove BRANCH TABLE KEY -o FILE")
	}
	return s.discover(l, wanted)
}

// QuoteProof quotes the row or the call of a proof that the other ledger has handed over. It contacts that
// ledger only if the link does not accept the proof's block as it is, to fetch a later block that leads
// there.
func (c *Client) QuoteProof(ctx context.Context, name string, p *lightclient.Proof) (QuoteResult, error) {
	l, err := c.Link(ctx, name)
	if err != nil {
		return QuoteResult{}, err
	}
	s, err := ledgerFromProof(p)
	if err != nil {
		return QuoteResult{}, err
	}
	facts, err := s.proof.Open(s.block.id, s.block.Header)
	if err != nil || facts.Table.Key == nil {
		return QuoteResult{}, hint.With(
			fmt.Errorf("%w: it contains neither a call nor a row of a table with a declared key", lightclient.ErrUnproven),
			"ask its sender for a proof of a row in a table that has a key: aergo prove BRANCH TABLE KEY -o FILE")
	}

	out := QuoteResult{Link: name, Table: facts.Table.Name, Block: facts.Block, Neighbours: neighbours(p.State, p.Table, s.proof.Keys)}
	for _, row := range facts.Rows {
		out.Keys = append(out.Keys, row.Key)
	}

	proof, err := c.linkProof(ctx, l, s)
	if err != nil {
		return QuoteResult{}, c.Convict(ctx, err)
	}
	if len(proof) > link.MaxProofBytes {
		return QuoteResult{}, tooLarge(proof)
	}
	return out, c.Submit(ctx, fmt.Sprintf("Quote %s at height %d", name, out.Height), CallOf("quote", name, proof))
}

// linkProof converts the proof that a ledger has supplied to the form that a link accepts.
func (c *Client) linkProof(ctx context.Context, l *link.Link, s *Ledger) (_ []byte, err error) {
	t, foreign := link.ParseTrust(l.Trust)
	isRecent := s.head.TimeMillis >= t.SinceMillis || s.head.id == t.Start
	if c.Address(l) == "" || foreign == nil && isRecent && uint64(len(s.proof.Headers)) > l.Depth && s.check(l, t) == nil {
		if f := s.proof.Finality; f != nil {
			s.proof.Finality = f.Since(t.Changed)
		}
		return s.proof.Encode(), s.checkContradiction(l)
	}

	source, err := c.Open(ctx, l)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, source.Close()) }()
	now, ok := source.(*Ledger)
	if !ok {
		return nil, hint.With(fmt.Errorf("link %s: %w: it does not point to a repository", l.Name, errors.ErrUnsupported),
			"aergo link lists the links; choose one that points to a repository")
	}

	if now.block.Height < s.block.Height {
		return nil, hint.With(fmt.Errorf("%s: %w: the proof is for its commit #%d", l.Name, ErrTooEarly, s.block.Height),
			"the proof is newer than the commits that the link follows; try again later, or lower --depth or --delay with aergo link set")
	}
	if err := now.downTo(ctx, s.block.Height); err != nil {
		return nil, err
	}
	if now.block.id != s.block.id {
		return nil, hint.With(fmt.Errorf("%w: branch %s of %s does not contain block %s",
			lightclient.ErrUnproven, l.Branch, l.Name, s.block.id.Short()),
			"the proof is for a commit that the linked branch does not have; ask its sender for a proof from that branch: aergo "+
				"prove BRANCH TABLE KEY -o FILE")
	}
	now.proof.Contents = s.proof.Contents
	return now.encode(&now.proof), nil
}
