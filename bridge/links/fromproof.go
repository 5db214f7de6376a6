package links

import (
	"context"
	"errors"
	"fmt"

	"aergo/consensus/lightclient"
	"aergo/contract/link"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/object"
)

// ledgerFromProof returns a Ledger backed only by a proof from aergo prove. Its Remote is nil.
func ledgerFromProof(p *lightclient.Proof) (s *Ledger, err error) {
	s = &Ledger{release: func() error { return nil }}
	s.proof = link.Proof{Finality: p.Finality, Inclusion: p.Inclusion, Headers: p.Headers, Trail: p.Trail}
	s.proof.Call = p.Call
	if p.Owner != nil {
		s.proof.Seal, s.sealer = p.Owner.Seal, p.Claim().Owner
	}
	if p.Call == nil {
		s.proof.Contents = link.Contents{Table: p.Table, State: p.State, Selection: p.Selection}
	}
	if p.Call == nil && p.Range == nil {
		s.proof.Keys = [][]byte{p.Key}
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
	l.Branch = string(p.Name)
	if l.Branch == "" {
		return hint.With(fmt.Errorf("%s: %w: the proof is for a commit that is on no branch", l.Name, ErrUntrusted),
			"ask the sender for a proof of a commit on a branch: aergo prove BRANCH TABLE KEY -o FILE")
	}
	return s.discover(l, wanted)
}

// QuoteProof quotes the rows or the call in a proof that the other ledger has supplied. It contacts that
// ledger only if the link would not accept the proof's block directly, in order to fetch a later block that
// leads to it.
func (c *Client) QuoteProof(ctx context.Context, name string, p *lightclient.Proof) (out QuoteResult, err error) {
	l, err := c.Link(ctx, name)
	if err != nil {
		return out, err
	}
	s, err := ledgerFromProof(p)
	if err != nil {
		return out, err
	}
	if out, err = s.describe(p); err != nil {
		return out, err
	}

	out.Link, s.client, s.isOrdered = name, c, true
	proofs, err := c.linkProofs(ctx, l, s, &out)
	if err != nil {
		return QuoteResult{}, c.Convict(ctx, err)
	}
	calls := lists.Map(proofs, func(proof []byte) Call { return CallOf("quote", name, proof) })
	return out, c.Submit(ctx, fmt.Sprintf("Quote %s at height %d", name, out.Height), calls...)
}

// describe summarizes p, the proof from which s was made. If p proves a range of keys, the summary lists no
// keys. describe then sets s.tree to the part of the state that p contains, because the range may have to be
// split into several proofs.
func (s *Ledger) describe(p *lightclient.Proof) (QuoteResult, error) {
	contents := s.proof.Contents
	contents.Range = nil
	facts, err := contents.Open(s.block.id, s.block.Header)
	if err != nil || facts.Table.Key == nil {
		return QuoteResult{}, hint.With(
			fmt.Errorf("%w: it contains neither a call nor a row of a table with a declared key", lightclient.ErrUnproven),
			"ask its sender for a proof of a row in a table that has a key: aergo prove BRANCH TABLE KEY -o FILE")
	}
	if p.Statement != nil {
		if err := p.Statement.Verify(p.Subject(), p.Signers()); err != nil {
			return QuoteResult{}, fmt.Errorf("%w: %w", lightclient.ErrUnproven, err)
		}
	}

	out := QuoteResult{Table: facts.Table.Name, Block: facts.Block, Neighbours: countRows(p.Neighbours())}
	out.Splits, out.table = facts.Splits, facts.Table
	for _, row := range facts.Rows {
		out.Keys = append(out.Keys, row.Key)
	}
	if p.Range != nil {
		s.isPartial = true
		s.tree, err = p.State.Open(p.State.Root())
	}
	return out, err
}

// linkProofs converts the proof that a ledger has supplied to proofs that a link accepts.
func (c *Client) linkProofs(ctx context.Context, l *link.Link, s *Ledger, q *QuoteResult) (_ [][]byte, err error) {
	isAccepted, err := c.prepareDirectProof(ctx, l, s)
	if err != nil {
		return nil, err
	}
	if !isAccepted {
		source, err := c.Open(ctx, l)
		if err != nil {
			return nil, err
		}
		defer source.Close() //nolint:errcheck // nothing was written to it
		if s, err = connectToHead(ctx, l, source, s); err != nil {
			return nil, err
		}
	}

	if r := s.proof.Range; r != nil {
		return c.proveRanges(ctx, s, &Selection{Ranges: []link.Range{*r}}, q)
	}
	proof, err := s.proveContents(ctx, s.proof.Contents)
	return [][]byte{proof}, err
}

// prepareDirectProof reports whether a supplied proof should be submitted without contacting its ledger, and
// if so adapts the proof to the link. It also reports true if the link has no address to contact.
func (c *Client) prepareDirectProof(ctx context.Context, l *link.Link, s *Ledger) (bool, error) {
	trail, isContinuous := [][]byte(nil), true
	switch {
	case l.ID.IsZero() || s.block.Height == l.Height:
	case s.block.Height > l.Height:
		var end object.Hash
		trail, end = trimTrail(s.block.Header, s.proof.Trail, l.Height)
		isContinuous = end == l.ID
	default:
		known, err := c.Record(ctx, link.HeadsTable, link.HeadKey(l.Name, s.block.Height)...)
		if err != nil {
			return false, err
		}
		isContinuous = known.Hash("block") == s.block.id
	}

	t, parseErr := link.ParseTrust(l.Trust)
	isRecent := s.head.TimeMillis >= t.SinceMillis || s.head.id == t.Start
	isVouched := parseErr == nil && isRecent && uint64(len(s.proof.Headers)) > l.Depth && s.checkTrust(l, t) == nil
	needsWriters := !t.Directory.IsZero() && s.block.id != l.ID // a proof file does not show the writers
	if c.Address(l) != "" && (!isVouched || !isContinuous || needsWriters) {
		return false, nil
	}

	if f := s.proof.Finality; f != nil {
		s.proof.Finality = f.Since(t.Changed)
	}
	s.proof.Trail = nil
	if err := s.checkContradiction(l); err != nil {
		return false, err
	}
	return true, s.setTrail(ctx, l, trail)
}

// connectToHead connects s, a proof that a user has supplied, to the head of source, the linked ledger. It
// adds to source's own proof the headers from that head back to the block of s, and returns source with the
// proven contents of s.
func connectToHead(ctx context.Context, l *link.Link, source Source, s *Ledger) (*Ledger, error) {
	live, ok := source.(*Ledger)
	if !ok {
		return nil, hint.With(fmt.Errorf("link %s: %w: it does not point to a repository", l.Name, errors.ErrUnsupported),
			"aergo link lists the links; choose one that points to a repository")
	}
	if live.block.Height < s.block.Height {
		return nil, hint.With(fmt.Errorf("%s: %w: the proof is for its commit #%d", l.Name, ErrTooEarly, s.block.Height),
			"the proof is newer than the commits that the link follows; try again later, or lower --depth or --delay with aergo link set")
	}

	for _, height := range []uint64{max(l.Height, s.block.Height), s.block.Height} { // pass through the link's block
		if err := live.leapTo(ctx, height); err != nil {
			return nil, err
		}
	}
	if live.block.id != s.block.id {
		return nil, hint.With(fmt.Errorf("%w: branch %s of %s does not contain block %s",
			lightclient.ErrUnproven, l.Branch, l.Name, s.block.id.Short()),
			"the proof is for a commit that the linked branch does not have; ask its sender for a proof from that branch: aergo "+
				"prove BRANCH TABLE KEY -o FILE")
	}
	live.proof.Contents, live.State, live.isOrdered = s.proof.Contents, s.State, true
	return live, nil
}
