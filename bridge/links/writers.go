package links

import (
	"cmp"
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

// This file finds out, for a link to a repository without a network, whether the repository is a clone, who
// seals its blocks, and whether they were made on the linked branch.

// ErrClone is returned when a link cannot rely on a repository because it is a clone.
var ErrClone = problem.New("links.clone", "it is a clone, whose next push or pull may replace its commits")

// ownerRepoInfo holds the unproven information that a repository without a network gives about itself.
type ownerRepoInfo struct {
	role      exchange.Role
	branch    object.Hash // the id of the linked branch
	directory object.Hash // the newest block of its Directory
	// isMirror is set for a clone whose head was made elsewhere. The clone then represents the repository
	// that made the head, and branch and directory describe that repository.
	isMirror bool
}

// isUnsafe reports whether the repository is a clone that has made its head commit itself. A link cannot rely
// on such a commit, which the clone's next push or pull may replace.
func (r ownerRepoInfo) isUnsafe() bool { return r.role == exchange.RoleClone && !r.isMirror }

// noteLink notifies the other repository that a link follows branch, and records the role that the repository
// reports for itself, such as being a shared folder.
func (s *Ledger) noteLink(ctx context.Context, branch ref.Name) (err error) {
	to, ok := s.Remote.(exchange.Linkable)
	switch {
	case ok && s.isTrial:
		// A link that is only being tested must leave no trace in the other repository, so pass the empty
		// branch name. No branch has that name, so the repository records no branch as linked, but it still
		// returns its role along with the error.
		s.repoInfo.role, _ = to.NoteLink(ctx, "")
	case ok:
		s.repoInfo.role, err = to.NoteLink(ctx, branch)
	}
	return err
}

// cloneError returns ErrClone with a hint to link the clone's origin instead. If the link l already exists,
// the hint includes the command that changes its address.
func cloneError(l *link.Link) error {
	advice := "link its origin instead, whose address aergo remote shows there"
	if l.Trust != "" {
		advice += ": aergo link set " + l.Name + " --address ADDRESS"
	}
	return hint.With(fmt.Errorf("cannot follow %s: %w", l.Address, ErrClone),
		advice+"; if it is a ledger of its own, run aergo remote remove origin there")
}

// readOwner returns the owner's key as of the given block of the Directory, including any change that the
// block makes.
func (s *Ledger) readOwner(ctx context.Context, block object.Hash) (key.Public, error) {
	h, err := s.header(ctx, block)
	if err != nil {
		return key.Public{}, err
	}
	if h.NextDelegates == directory.Delegates(h.Producer) {
		return h.Producer.Key, nil
	}

	// The next delegate differs from the producer, so this block changes the owner's key. Find the new key.
	rows, err := directory.ReadView(ctx, StateOf(s.Remote.Objects(), h.State).tree)
	for _, who := range rows.Identities() {
		if h.NextDelegates == directory.Delegates(object.Identity{Key: who.Key}) {
			return who.Key, nil
		}
	}
	return h.Producer.Key, err
}

// isHeadNative reports whether the head was made on the linked branch in this very repository, and not
// adopted by a fast-forward. Comparing branch IDs is not enough, because a repository that was shared to a
// folder has the same IDs as the folder.
func (s *Ledger) isHeadNative(ctx context.Context) (bool, error) {
	cited, err := s.header(ctx, s.head.Directory)
	if err != nil || s.head.Branch != s.repoInfo.branch {
		return false, err
	}
	own, err := s.header(ctx, s.repoInfo.directory)
	if err == nil {
		own, err = s.ancestor(ctx, own, cited.Height)
	}
	return own.id == cited.id, err
}

// WithWriters returns t with a placeholder in t.Directory, which asks Discover or Resume to trust not only
// the other repository's owner but also the identities with write access. These methods replace the
// placeholder by the ID of a block of that repository's Directory.
func WithWriters(t link.Trust) link.Trust {
	t.Directory = object.Hash{1}
	return t
}

// trustOwner completes t, the settings that say whose signatures a link trusts. It fills in the key of the
// other ledger's owner, unless t has a key. If t asks to trust the identities with write access too, it fills
// in the ID of the Directory block that lists them. A new link trusts these writers without being asked if
// the other repository is a shared folder, or if a writer has signed that repository's head.
func (s *Ledger) trustOwner(ctx context.Context, l *link.Link, t link.Trust) (link.Trust, error) {
	if s.repoInfo.isUnsafe() {
		return t, cloneError(l)
	}
	isNative, err := s.isHeadNative(ctx)
	if err != nil {
		return t, err
	}
	cited := s.repoInfo.directory
	if isNative {
		cited = s.head.Directory
	}
	owner, err := s.readOwner(ctx, cited)
	if err != nil {
		return t, err
	}
	t.Key = cmp.Or(t.Key, owner)

	hasWriters := s.repoInfo.role == exchange.RoleShared || isNative && s.head.Producer.Key != owner
	switch {
	case t.Directory.IsZero() && (!hasWriters || l.Trust != ""):
		return t, nil
	case t.Key != owner:
		return t, otherOwnerError(l, t, owner)
	}
	t.Directory = cited
	return t, nil
}

func otherOwnerError(l *link.Link, t link.Trust, owner key.Public) error {
	return fmt.Errorf("%s: %w: its owner has the key %s, not %s", l.Name, ErrUntrusted, owner.Short(), t.Key.Short())
}

// checkSealer returns an error unless the head was made on the linked branch, by the link's owner or by a
// writer whom the link trusts. It adds the sealer's authorization to the proof.
func (s *Ledger) checkSealer(ctx context.Context, l *link.Link, t link.Trust) error {
	if s.proof.Finality != nil {
		return nil
	}
	if s.head.id == l.ID {
		// The block that the link has already reached needs no proof of who signed it. Try to add the proof
		// anyway, because a merge may rerun this call after a call that has advanced the link further.
		_ = s.proveSealer(ctx, l, t, s.head)
		return nil
	}

	isByOwner := s.head.Producer.Key == t.Key
	if isByOwner && s.head.id == t.Start {
		return nil
	}
	if s.head.Branch != t.Branch {
		return hint.With(
			fmt.Errorf("%s: %w: the newest commit of branch %s was made on another branch or in a clone", l.Name, ErrTooEarly, l.Branch),
			"ask the other ledger's owner to run aergo commit --allow-empty on that branch")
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

// proveSealer adds to the proof the evidence that the producer of the header top may seal blocks. It does
// nothing unless the link accepts blocks sealed by the other ledger's writers as well as by its owner.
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
