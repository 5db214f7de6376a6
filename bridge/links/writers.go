package links

import (
	"context"
	"fmt"

	"aergo/consensus/directory"
	"aergo/consensus/lightclient"
	"aergo/contract/link"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/exchange"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// This file has what a link needs to know about a repository that no network runs: whether it is a clone,
// who seals its blocks, and whether they were made on the branch.

// ErrClone says that a link cannot rely on a repository, because that is a clone.
var ErrClone = problem.New("links.clone", "it is a clone, whose next push or pull may replace its commits")

// ownerRun is what a repository without a network says about itself.
type ownerRun struct {
	role      exchange.Role
	branch    object.Hash // the id of the linked branch
	directory object.Hash // the newest block of its Directory
	// isMirror is set for a clone whose head was made elsewhere. It stands in for the repository that has
	// made the head, so branch and directory are of that repository.
	isMirror bool
}

// isUnsafe reports whether the head was made in a clone.
func (r ownerRun) isUnsafe() bool { return r.role == exchange.RoleClone && !r.isMirror }

// noteLink tells the repository that a link follows a branch, and asks for its role.
func (s *Ledger) noteLink(ctx context.Context, branch ref.Name) (err error) {
	to, ok := s.Remote.(exchange.Linkable)
	switch {
	case ok && s.isTrial:
		// No branch has the empty name, so the repository marks none. It says so beside its role.
		s.run.role, _ = to.NoteLink(ctx, "")
	case ok:
		s.run.role, err = to.NoteLink(ctx, branch)
	}
	return err
}

// cloneError returns ErrClone with the fix for a new link, or for one that exists.
func cloneError(l *link.Link) error {
	advice := "link its origin instead, whose address aergo remote shows there"
	if l.Trust != "" {
		advice += ": aergo link set " + l.Name + " --address ADDRESS"
	}
	return hint.With(fmt.Errorf("cannot follow %s: %w", l.Address, ErrClone),
		advice+"; if it is a ledger of its own, run aergo remote remove origin there")
}

// readOwner returns the key of the owner after a block of the Directory.
func (s *Ledger) readOwner(ctx context.Context, block object.Hash) (key.Public, error) {
	h, err := s.header(ctx, block)
	if err != nil {
		return key.Public{}, err
	}
	if h.NextDelegates == directory.Delegates(h.Producer) {
		return h.Producer.Key, nil
	}

	// The block gives the owner another key.
	rows, err := directory.ReadView(ctx, StateOf(s.Remote.Objects(), h.State).tree)
	for _, who := range rows.Identities() {
		if h.NextDelegates == directory.Delegates(object.Identity{Key: who.Key}) {
			return who.Key, nil
		}
	}
	return h.Producer.Key, err
}

// isHeadMadeThere reports whether the head was made on the linked branch of the repository itself, and was
// not adopted by a fast-forward. The repository that was shared in a folder has branches of the same ids.
func (s *Ledger) isHeadMadeThere(ctx context.Context) (bool, error) {
	cited, err := s.header(ctx, s.head.Directory)
	if err != nil || s.head.Branch != s.run.branch {
		return false, err
	}
	own, err := s.header(ctx, s.run.directory)
	if err == nil {
		own, err = s.ancestor(ctx, own, cited.Height)
	}
	return own.id == cited.id, err
}

// WithWriters returns a trust that asks Discover or Resume to trust the owner's writers, too. They fill in
// the block of the Directory.
func WithWriters(t link.Trust) link.Trust {
	t.Directory = object.Hash{1}
	return t
}

// trustOwner fills in the owner, unless t names one, and the Directory if t asks for writers. A new link also
// trusts them if the repository is a shared folder, or its head is sealed by a writer.
func (s *Ledger) trustOwner(ctx context.Context, c *Client, l *link.Link, t link.Trust) (link.Trust, error) {
	if s.run.isUnsafe() {
		return t, cloneError(l)
	}
	isMadeThere, err := s.isHeadMadeThere(ctx)
	if err != nil {
		return t, err
	}
	cited := s.run.directory
	if isMadeThere {
		cited = s.head.Directory
	}
	owner, err := s.readOwner(ctx, cited)
	if err != nil {
		return t, err
	}
	if t.Key.IsZero() {
		t.Key = owner
	}

	rules, err := c.Rules(ctx)
	mayTrust := rules.LinksTrustWriters
	hasWriters := s.run.role == exchange.RoleShared || isMadeThere && s.head.Producer.Key != owner
	switch {
	case err != nil || t.Directory.IsZero() && !(mayTrust && hasWriters && l.Trust == ""):
		return t, err
	case !mayTrust:
		return t, hint.With(fmt.Errorf("%s: %w: to trust writers, this repository needs edition 3", l.Name, ErrUntrusted),
			"this repository's owner, or each of its delegates, must run aergo upgrade")
	case t.Key != owner:
		return t, otherOwnerError(l, t, owner)
	}
	t.Directory = cited
	return t, nil
}

func otherOwnerError(l *link.Link, t link.Trust, owner key.Public) error {
	return fmt.Errorf("%s: %w: its owner has the key %s, not %s", l.Name, ErrUntrusted, owner.Short(), t.Key.Short())
}

// checkSealer refuses a head that the link's owner has not made on the branch, or a writer whom the link
// trusts. It adds to the proof who may seal.
func (s *Ledger) checkSealer(ctx context.Context, c *Client, l *link.Link, t link.Trust) error {
	if s.proof.Finality != nil {
		return nil
	}
	if s.head.id == l.ID {
		// The link's own block needs no proof of its sealer, unless a merge runs the call after a later one.
		_ = s.proveSealer(ctx, l, t, s.head)
		return nil
	}

	isByOwner := s.head.Producer.Key == t.Key
	if s.head.Branch != t.Branch {
		rules, err := c.Rules(ctx)
		if err != nil || rules.LinksTrustWriters && isByOwner && s.head.id == t.Start {
			return err
		}
		return hint.With(
			fmt.Errorf("%s: %w: the newest commit of branch %s was made on another branch or in a clone", l.Name, ErrTooEarly, l.Branch),
			"ask the other ledger's owner to run aergo commit --allow-empty on that branch")
	}
	if isByOwner && s.head.id == t.Start {
		return nil
	}
	if isByOwner || !t.Directory.IsZero() {
		return s.proveSealer(ctx, l, t, s.head)
	}

	owner, err := s.readOwner(ctx, s.head.Directory)
	if err != nil {
		return err
	}
	signer := key.Public(s.head.Producer.Key)
	err = fmt.Errorf("%s: %w: its commits are signed by the key %s, not by %s", l.Name, ErrUntrusted, signer.Short(), t.Key.Short())
	if owner != t.Key {
		return err
	}
	resume := fmt.Sprintf("aergo link resume %s --writers --height %d", l.Name, l.Height)
	return hint.With(err, "that is a writer there; to trust all its writers, run "+resume)
}

// proveSealer adds to the proof that the producer of its first block may seal, if the link trusts writers.
func (s *Ledger) proveSealer(ctx context.Context, l *link.Link, t link.Trust, top header) error {
	if t.Directory.IsZero() {
		return nil
	}
	cited, err := s.header(ctx, top.Directory)
	if err != nil {
		return err
	}

	sealers := &link.Sealers{Headers: [][]byte{cited.raw}}
	for at := cited; at.id != t.Directory; sealers.Headers = append(sealers.Headers, at.raw) {
		if at.Parent.IsZero() || len(sealers.Headers) == lightclient.MaxHeaders {
			return fmt.Errorf("%s: %w: its Directory does not continue the one that the link has followed", l.Name, ErrUntrusted)
		}
		if at, err = s.header(ctx, at.Parent); err != nil {
			return err
		}
	}
	if cited.id != t.Directory && cited.Producer.Key != t.Key {
		return otherOwnerError(l, t, cited.Producer.Key)
	}
	seal, err := s.Remote.Objects().Seal(ctx, cited.id)
	copy(sealers.Seal[:], seal)
	s.proof.Sealers = sealers
	if err != nil || top.Producer.Key == t.Key {
		return err
	}

	rows := StateOf(s.Remote.Objects(), cited.State).tree
	isWriter, read, err := directory.ReadWriter(ctx, rows, top.Producer.Key, top.TimeMillis)
	if err == nil && !isWriter {
		err = fmt.Errorf("%s: %w: its newest commit is signed by %x, who is no writer", l.Name, ErrUntrusted, top.Producer.Key[:4])
	}
	if err != nil {
		return err
	}
	sealers.Rows, err = rows.Prove(ctx, read...)
	return err
}
