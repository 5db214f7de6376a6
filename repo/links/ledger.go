package links

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/consensus/lightclient"
	"aergo/contract/engine"
	"aergo/contract/link"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// ErrUntrusted says that another repository is not the one that a link trusts.
var ErrUntrusted = errors.New("not whom the link trusts")

// Ledger is the Source of a link of the kind link.Aergo or via.Name.
type Ledger struct {
	State
	Remote repo.Remote

	head  header     // that is vouched for
	block header     // that proofs are about
	proof link.Proof // of that block alone
	way   *way       // by which others vouch for the head; nil if the link trusts the ledger itself
	done  func() error
}

// header is a header with its id and encoding.
type header struct {
	*object.Header
	id  object.Hash
	raw []byte
}

// OpenLedger is the Opener of the kind link.Aergo. Its Source is a *Ledger.
func OpenLedger(ctx context.Context, c *Client, l *link.Link) (Source, error) {
	t, err := link.ParseTrust(l.Trust)
	if err != nil {
		return nil, err
	}
	s, err := dialLedger(ctx, c, l, t)
	if err != nil {
		return nil, err
	}

	if err = s.check(l, t); err == nil {
		err = s.settle(ctx, l, t, c.NowMillis())
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// dialLedger opens the repository of a link at the head of its branch. It names the branch if the link does not.
func dialLedger(ctx context.Context, c *Client, l *link.Link, t link.Trust) (s *Ledger, err error) {
	s = &Ledger{}
	if s.Remote, s.done, err = c.Dial(ctx, c.Address(l)); err != nil {
		return nil, err
	}

	var attested repo.Attestation
	if by, ok := s.Remote.(repo.Attester); ok {
		attested, err = by.Attest(ctx, repo.AttestRequest{Changes: t.Changed, Size: t.LogSize})
	}
	switch {
	case err != nil:
	case attested.Finality != nil:
		err = s.askDelegates(ctx, l, attested)
	default:
		err = s.askOwner(ctx, l)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// askDelegates finds the head of a branch that delegates have certified.
func (s *Ledger) askDelegates(ctx context.Context, l *link.Link, a repo.Attestation) (err error) {
	tree := a.Finality.Tree
	if tree == nil {
		return fmt.Errorf("%w: it shows no tree of branches", lightclient.ErrUnproven)
	}
	if l.Branch == "" {
		l.Branch = string(tree.Default)
	}
	b, ok := tree.Branch(ref.Name(l.Branch))
	if !ok {
		return noBranch(l)
	}

	s.proof.Finality, s.proof.Then = a.Finality.WithoutTree(), a.Then
	s.proof.Finality.Genesis = nil
	s.proof.Place, _ = tree.Place(b.Name)
	s.head, err = s.header(ctx, b.Head)
	return err
}

func noBranch(l *link.Link) error {
	return fmt.Errorf("branch %q of %s: %w", l.Branch, l.Name, ref.ErrNotFound)
}

// askOwner finds the newest block that the owner has made on a branch. His seal says nothing about where a block of
// another branch has got to.
func (s *Ledger) askOwner(ctx context.Context, l *link.Link) error {
	refs, err := s.Remote.Refs(ctx)
	if err != nil {
		return err
	}
	if l.Branch == "" {
		l.Branch = string(refs.Head.Branch)
	}
	at := slices.IndexFunc(refs.Branches, func(b ref.Branch) bool { return string(b.Name) == l.Branch })
	if at < 0 {
		return noBranch(l)
	}

	b := refs.Branches[at]
	for s.head, err = s.header(ctx, b.Head); err == nil && s.head.Branch != b.ID; s.head, err = s.header(ctx, s.head.Parent) {
		if s.head.id == b.Root || s.head.Parent.IsZero() {
			return fmt.Errorf("%s: %w: its owner has made no block on branch %s", l.Name, ErrTooEarly, l.Branch)
		}
	}
	if err != nil {
		return err
	}
	seal, err := s.Remote.Objects().Seal(ctx, s.head.id)
	copy(s.proof.Seal[:], seal)
	return err
}

func (s *Ledger) header(ctx context.Context, id object.Hash) (h header, err error) {
	h.id = id
	if h.raw, err = s.Remote.Objects().Get(ctx, id); err == nil {
		h.Header, err = object.DecodeHeader(h.raw)
	}
	return h, err
}

// check refuses a repository that the contract will, with better words.
func (s *Ledger) check(l *link.Link, t link.Trust) error {
	untrusted := func(format string, args ...any) error {
		return fmt.Errorf("%s: %w: %s", l.Name, ErrUntrusted, fmt.Sprintf(format, args...))
	}

	switch f := s.proof.Finality; {
	case s.head.Lineage != l.Lineage:
		return untrusted("the repository at its address is of lineage %s, not of %s", s.head.Lineage.Short(), l.Lineage.Short())
	case f != nil && f.Height() <= t.Changed:
		return fmt.Errorf("%s: %w: the node at its address is behind", l.Name, ErrTooEarly)
	case f != nil:
		if _, err := f.Verify(t.Of(l.Lineage)); err != nil {
			return untrusted("%v", err)
		}
	case t.Key.IsZero():
		return untrusted("no delegates vouch for the repository at its address")
	case t.Key != s.head.Producer.Key:
		return untrusted("its blocks are made by the key %x, not by %s", s.head.Producer.Key[:4], t.Key.Short())
	case t.Branch != s.head.Branch:
		return untrusted("branch %s is another one than was linked", l.Branch)
	}
	return nil
}

// settle goes down from the head to the newest block that a link may follow, and holds that to what the link has.
func (s *Ledger) settle(ctx context.Context, l *link.Link, t link.Trust, nowMillis uint64) (err error) {
	if err := s.descend(ctx, l, nowMillis); err != nil {
		return err
	}
	if s.proof.Finality == nil {
		return s.holdOwner(ctx, l)
	}

	was := lightclient.LogHead{Size: t.LogSize, Root: t.LogRoot}
	if err := lightclient.Compare(was, s.proof.Finality.Log(), s.proof.Then); errors.Is(err, lightclient.ErrSplit) {
		return &Contradiction{Link: l.Name, Why: err.Error(), Evidence: s.encode(&s.proof)}
	}
	s.proof.Then = lightclient.Consistency{} // which only convicts
	return s.against(l)
}

// descend finds the newest block that is deep and old enough.
func (s *Ledger) descend(ctx context.Context, l *link.Link, nowMillis uint64) (err error) {
	s.block, s.proof.Headers = s.head, [][]byte{s.head.raw}
	isYoung := func() bool { return l.DelayMillis > 0 && s.block.TimeMillis+l.DelayMillis > nowMillis }
	for s.block.id != l.ID && (uint64(len(s.proof.Headers)) <= l.Depth || isYoung()) {
		if s.block.Parent.IsZero() {
			return fmt.Errorf("%s: %w: it stands at height %d", l.Name, ErrTooEarly, s.head.Height)
		}
		if s.block, err = s.header(ctx, s.block.Parent); err != nil {
			return err
		}
		s.proof.Headers = append(s.proof.Headers, s.block.raw)
	}
	s.State = StateOf(s.Remote.Objects(), s.block.Header.State)
	return nil
}

// against returns a *Contradiction if the block of the source is evidence against a link.
func (s *Ledger) against(l *link.Link) error {
	why := l.Against(s.Block())
	if s.block.Height == l.Height && !l.ID.IsZero() && s.block.id != l.ID {
		why = fmt.Sprintf("it has block %s at height %d, in place of %s", s.block.id.Short(), l.Height, l.ID.Short())
	}
	if why == "" {
		return nil
	}
	return &Contradiction{Link: l.Name, Why: why, Evidence: s.encode(&s.proof)}
}

// holdOwner returns a *Contradiction unless the owner's branch still has the block of a link.
func (s *Ledger) holdOwner(ctx context.Context, l *link.Link) error {
	if err := s.against(l); err != nil || l.ID.IsZero() {
		return err
	}
	if s.head.Height < l.Height {
		return &Contradiction{Link: l.Name, Why: fmt.Sprintf("it has gone back from height %d to %d", l.Height, s.head.Height)}
	}
	if s.block.Height <= l.Height {
		return nil
	}

	// The contract cannot see a reset below a later block, so whoever follows looks.
	then := *s
	for then.block.Height > l.Height {
		var err error
		if then.block, err = s.header(ctx, then.block.Parent); err != nil {
			return err
		}
		then.proof.Headers = append(slices.Clip(then.proof.Headers), then.block.raw)
	}
	return then.against(l)
}

// Block implements Source.
func (s *Ledger) Block() link.Block { return link.BlockOf(s.block.id, s.block.Header) }

// Prove implements Source.
func (s *Ledger) Prove(ctx context.Context, table string, keys ...[]engine.Value) (_ []byte, err error) {
	p := s.proof
	if p.Contents, err = s.Contents(ctx, table, keys...); err != nil {
		return nil, err
	}

	proof := s.encode(&p)
	if len(proof) > link.MaxProofBytes {
		return nil, fmt.Errorf("%w: %d bytes, and at most %d fit into a call", ErrTooLarge, len(proof), link.MaxProofBytes)
	}
	return proof, nil
}

// Close implements Source.
func (s *Ledger) Close() error { return s.done() }
