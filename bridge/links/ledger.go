package links

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/consensus/lightclient"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// ErrUntrusted is returned when another repository does not match a link's lineage or trust settings.
var ErrUntrusted = problem.New("links.untrusted", "not the ledger that the link trusts")

// Ledger is the [Source] that reads another aergo ledger. It serves direct links (the kind link.Aergo) and
// links that are routed through other ledgers (the kind via.Name).
type Ledger struct {
	State
	Remote repo.Remote

	isTrial bool // copied from Client.IsTrial

	head     header        // the block that the seal or certificate vouches for
	sealer   key.Public    // the head's signer; set only if the head has no certificate
	block    header        // the block that proofs are about
	proof    link.Proof    // proof of block, without contents
	route    *provenRoute  // the ledgers that vouch for the head; nil for a direct link
	repoInfo ownerRepoInfo // zero if delegates vouch for the head, or the ledger is not contacted
	release  func() error

	client  *Client
	trailTo *link.Link // proofs need a trail to this link's block; nil once it is added
	// isOrdered is set if the proofs will be executed in order, so that only the first proof needs the trail:
	// the headers that lead down to the link's block.
	isOrdered bool
}

// header is a decoded block header, together with the block's ID and the header's encoded bytes.
type header struct {
	*object.Header
	id  object.Hash
	raw []byte
}

// OpenLedger is the [Opener] for direct links to other aergo ledgers (the kind link.Aergo). The [Source] that
// it returns is a *Ledger.
func OpenLedger(ctx context.Context, c *Client, l *link.Link) (Source, error) {
	t, err := link.ParseTrust(l.Trust)
	if err != nil {
		return nil, err
	}
	s, err := dialLedger(ctx, c, l, t)
	if err != nil {
		return nil, err
	}

	if err = s.checkTrust(l, t); err == nil {
		err = s.checkSealer(ctx, l, t)
	}
	if err == nil {
		err = s.handOver(ctx, c, l)
	}
	if err == nil {
		err = s.selectBlock(ctx, l, t, c.NowMillis())
	}
	if s.repoInfo.role == exchange.RoleClone && errors.Is(err, ErrUntrusted) { // for example, after aergo share
		err = cloneError(l)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	s.client, s.trailTo = c, l
	return s, nil
}

// maxChanges limits the delegate changes in one call, so that the call stays within the default step limit.
const maxChanges = 16

// handOver shortens the proof if it lists more changes of the other ledger's delegates than one proof may
// hold. It submits the earliest changes in separate calls of the contract function handover.
func (s *Ledger) handOver(ctx context.Context, c *Client, l *link.Link) error {
	var calls []Call
	for f := s.proof.Finality; f != nil && len(f.Changes) > maxChanges; f.Changes = f.Changes[maxChanges:] {
		some := *f
		some.Changes = f.Changes[:maxChanges]
		calls = append(calls, CallOf("handover", l.Name, some.Encode()))
	}
	return c.Submit(ctx, "Follow the delegates of "+l.Name, calls...)
}

// dialLedger opens the repository of a link at the head of its branch. If l.Branch is empty, it is set to the
// repository's default branch.
func dialLedger(ctx context.Context, c *Client, l *link.Link, t link.Trust) (s *Ledger, err error) {
	if c.Address(l) == "" {
		return nil, fmt.Errorf("%s: %w", l.Name, ErrNoAddress)
	}
	s = &Ledger{isTrial: c.IsTrial, Remote: c.node, release: func() error { return nil }}
	if c.node == nil {
		if s.Remote, s.release, err = c.Dial(ctx, c.Address(l)); err != nil {
			return nil, err
		}
	}

	var attested repo.Attestation
	if by, ok := s.Remote.(repo.Attester); ok {
		attested, err = by.Attest(ctx, repo.AttestRequest{Changes: t.Changed, Size: t.LogSize})
	}
	switch {
	case err != nil:
	case attested.Finality != nil:
		err = s.loadCertifiedHead(ctx, l, attested)
	default:
		err = s.loadSealedHead(ctx, l)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// loadCertifiedHead finds the head of a branch that delegates have certified.
func (s *Ledger) loadCertifiedHead(ctx context.Context, l *link.Link, a repo.Attestation) (err error) {
	tree := a.Finality.Tree
	if tree == nil {
		return hint.With(fmt.Errorf("%w: it does not include the list of branches", lightclient.ErrUnproven),
			"the node at the link's address sent an incomplete answer; try again, or use another node: aergo link set NAME "+
				"--address ADDRESS")
	}
	l.Branch = cmp.Or(l.Branch, string(tree.Default))
	b, ok := tree.Branch(ref.Name(l.Branch))
	if !ok {
		return noBranch(l)
	}

	s.proof.Finality, s.proof.Then = a.Finality.WithoutTree(), a.Then
	s.proof.Finality.Genesis = nil
	s.proof.Inclusion, _ = tree.Prove(b.Name)
	s.head, err = s.header(ctx, b.Head)
	return err
}

func noBranch(l *link.Link) error {
	return fmt.Errorf("branch %q of %s: %w", l.Branch, l.Name, ref.ErrNotFound)
}

// loadSealedHead finds the head of a branch in a repository that no network runs.
func (s *Ledger) loadSealedHead(ctx context.Context, l *link.Link) error {
	refs, err := s.Remote.Refs(ctx)
	if err != nil {
		return err
	}
	l.Branch = cmp.Or(l.Branch, string(refs.Head.Branch))
	at := slices.IndexFunc(refs.Branches, func(b ref.Branch) bool { return string(b.Name) == l.Branch })
	if at < 0 {
		return noBranch(l)
	}

	b := refs.Branches[at]
	s.repoInfo = ownerRepoInfo{branch: b.ID, directory: refs.Directory}
	if err := s.noteLink(ctx, b.Name); err != nil {
		return err
	}
	if s.head, err = s.header(ctx, b.Head); err != nil {
		return err
	}

	s.sealer = s.head.Producer.Key
	if s.repoInfo.role == exchange.RoleClone && s.head.Branch != b.ID {
		s.repoInfo.isMirror, s.repoInfo.branch, s.repoInfo.directory = true, s.head.Branch, s.head.Directory
	}
	return s.loadSeal(ctx, s.head.id)
}

func (s *Ledger) header(ctx context.Context, id object.Hash) (h header, err error) {
	raw, err := s.Remote.Objects().Get(ctx, id)
	if err != nil {
		return h, err
	}
	return headerOf(raw)
}

// checkTrust rejects the other repository if the link l does not trust it. The links contract would reject it
// too, but with a less clear message.
func (s *Ledger) checkTrust(l *link.Link, t link.Trust) error {
	untrusted := func(format string, args ...any) error {
		return fmt.Errorf("%s: %w: %s", l.Name, ErrUntrusted, fmt.Sprintf(format, args...))
	}

	switch f := s.proof.Finality; {
	case s.head.Lineage != l.Lineage:
		return untrusted("the repository at its address has lineage %s, not %s", s.head.Lineage.Short(), l.Lineage.Short())
	case f != nil && f.Height() <= t.Changed:
		return hint.With(fmt.Errorf("%s: %w: the node at its address is behind", l.Name, ErrTooEarly),
			"try again once that node has caught up, or use another: aergo link set NAME --address ADDRESS")
	case f != nil && t.Changed == 0 && !t.Delegates.IsZero() && f.Claim().Delegates != t.Delegates:
		return untrusted("its founding delegates are %s, not %s", f.Claim().Delegates.Short(), t.Delegates.Short())
	case f != nil:
		if _, err := f.Verify(t.Of(l.Lineage)); err != nil {
			return untrusted("%v", err)
		}
	case t.Key.IsZero():
		return untrusted("the repository at its address is not run by delegates")
	case t.Key != s.sealer && s.repoInfo.branch.IsZero(): // otherwise checkSealer decides
		return untrusted("its commits are signed by the key %s, not by %s", s.sealer.Short(), t.Key.Short())
	}

	if t.Branch != s.branch() {
		return untrusted("branch %s was replaced after it was linked", l.Branch)
	}
	return nil
}

// branch returns the ID of the branch whose head the linked ledger's owner or delegates vouch for, or the
// zero hash if they vouch for a tag.
func (s *Ledger) branch() object.Hash {
	if s.proof.Finality == nil {
		return cmp.Or(s.repoInfo.branch, s.head.Branch)
	}
	b, _ := s.proof.Inclusion.Branch()
	return b.ID
}

// selectBlock goes back from the other ledger's head to the newest block that the link l may accept. It
// checks that this block does not contradict the block that l has accepted last.
func (s *Ledger) selectBlock(ctx context.Context, l *link.Link, t link.Trust, nowMillis uint64) (err error) {
	if err := s.descend(ctx, l, nowMillis); err != nil {
		return err
	}
	if s.proof.Finality == nil {
		return s.checkOwnerHistory(ctx, l)
	}

	was := lightclient.LogHead{Size: t.LogSize, Root: t.LogRoot}
	if err := lightclient.Compare(was, s.proof.Finality.Log(), s.proof.Then); errors.Is(err, lightclient.ErrSplit) {
		return &Contradiction{Link: l.Name, Why: err.Error(), Evidence: s.encode(&s.proof)}
	}
	s.proof.Then = lightclient.Consistency{} // needed only as evidence of a fork
	return s.checkContradiction(l)
}

// descend sets s.block to the newest block that the link l may follow: a block that is at least l.Depth
// blocks below the head, and at least l.DelayMillis old. It does not go back beyond the block that l already
// follows.
func (s *Ledger) descend(ctx context.Context, l *link.Link, nowMillis uint64) (err error) {
	s.block, s.proof.Headers = s.head, [][]byte{s.head.raw}
	isYoung := func() bool { return l.DelayMillis > 0 && s.block.TimeMillis+l.DelayMillis > nowMillis }
	for s.block.id != l.ID && (uint64(len(s.proof.Headers)) <= l.Depth || isYoung()) {
		if s.block.Parent.IsZero() {
			return hint.With(fmt.Errorf("%s: %w: its newest commit is #%d, and the link waits for more", l.Name, ErrTooEarly, s.head.Height),
				"the link follows a commit only after --depth more commits and --delay; wait, or lower them with aergo link set NAME")
		}
		if s.block, err = s.header(ctx, s.block.Parent); err != nil {
			return err
		}
		s.proof.Headers = append(s.proof.Headers, s.block.raw)
	}
	s.State = StateOf(prunableSource{s.Remote.Objects(), s, l}, s.block.Header.State)
	return nil
}

// checkContradiction returns a *Contradiction if s.block conflicts with the block that l has followed.
func (s *Ledger) checkContradiction(l *link.Link) error {
	why := l.ConflictWith(s.Block())
	if s.block.Height == l.Height && !l.ID.IsZero() && s.block.id != l.ID {
		why = fmt.Sprintf("it has block %s at height %d, in place of %s", s.block.id.Short(), l.Height, l.ID.Short())
	}
	if why == "" {
		return nil
	}
	return &Contradiction{Link: l.Name, Why: why, Evidence: s.encode(&s.proof)}
}

// checkOwnerHistory returns a *Contradiction unless the owner's branch still contains the block that l has
// followed.
func (s *Ledger) checkOwnerHistory(ctx context.Context, l *link.Link) error {
	if err := s.checkContradiction(l); err != nil || l.ID.IsZero() {
		return err
	}
	if s.head.Height < l.Height {
		return &Contradiction{Link: l.Name, Why: fmt.Sprintf("it has gone back from height %d to %d", l.Height, s.head.Height)}
	}
	if s.block.Height <= l.Height {
		return nil
	}

	// The contract cannot detect that the branch was reset if the branch has since grown past the link's
	// height, so the client checks that the link's block is still an ancestor.
	at, err := s.ancestor(ctx, s.block, l.Height)
	if err != nil || at.id == l.ID {
		return err
	}

	// The other ledger's owner has also signed the blocks between the head and the height that the link has
	// recorded. So the evidence of the contradiction can begin at one of these blocks instead of at the head.
	evidence := *s
	near, err := s.ancestor(ctx, s.head, l.Height+l.Depth)
	if err == nil && s.route == nil && near.Branch == s.head.Branch && s.proof.Sealers == nil {
		evidence.block, evidence.proof.Headers = near, [][]byte{near.raw}
		err = evidence.loadSeal(ctx, near.id)
	}
	if err == nil {
		err = evidence.descendTo(ctx, l.Height)
	}
	if err != nil {
		return err
	}
	return evidence.checkContradiction(l)
}

func (s *Ledger) loadSeal(ctx context.Context, block object.Hash) error {
	seal, err := s.Remote.Objects().Seal(ctx, block)
	copy(s.proof.Seal[:], seal)
	return err
}

// descendTo extends the proof with parent headers, so that it proves the ancestor at height.
func (s *Ledger) descendTo(ctx context.Context, height uint64) (err error) {
	s.proof.Headers = slices.Clip(s.proof.Headers)
	for err == nil && s.block.Height > height {
		s.block, err = s.header(ctx, s.block.Parent)
		s.proof.Headers = append(s.proof.Headers, s.block.raw)
	}
	return err
}

// ancestorFinder is a repo.Remote that can look up a block's ancestor at a given height.
type ancestorFinder interface {
	Ancestor(ctx context.Context, block object.Hash, height uint64) (object.Hash, error)
}

// ancestor returns the ancestor of from at height. If the remote can look it up, its answer is used
// unverified, which saves fetching the blocks in between.
func (s *Ledger) ancestor(ctx context.Context, from header, height uint64) (_ header, err error) {
	if by, ok := s.Remote.(ancestorFinder); ok && from.Height > height {
		id, err := by.Ancestor(ctx, from.id, height)
		if err != nil {
			return from, err
		}
		return s.header(ctx, id)
	}

	for err == nil && from.Height > height {
		from, err = s.header(ctx, from.Parent)
	}
	return from, err
}

// Block implements Source.
func (s *Ledger) Block() link.Block { return link.BlockOf(s.block.id, s.block.Header) }

// Prove implements Source.
func (s *Ledger) Prove(ctx context.Context, table string, keys ...[]lang.Value) ([]byte, error) {
	contents, err := s.Contents(ctx, table, keys...)
	if err != nil {
		return nil, err
	}
	return s.proveContents(ctx, contents)
}

// proveContents returns the encoded proof of the linked ledger's block, with contents, which proves data in
// that block, as a part of it.
func (s *Ledger) proveContents(ctx context.Context, contents link.Contents) ([]byte, error) {
	if err := s.addTrail(ctx); err != nil {
		return nil, err
	}
	p := s.proof
	p.Contents = contents

	proof := s.encode(&p)
	if len(proof) > link.MaxProofBytes {
		return nil, fmt.Errorf("%w: it has %d bytes, and the limit is %d", ErrTooLarge, len(proof), link.MaxProofBytes)
	}
	if s.isOrdered {
		s.proof.Trail = nil
	}
	return proof, nil
}

// Close implements Source.
func (s *Ledger) Close() error { return s.release() }
