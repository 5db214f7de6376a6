package remote

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/problem"
	"aergo/ops/access"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// errTakenBack means that a repository has not lost a version of its Directory, but has undone it.
var errTakenBack = problem.NewSubkind("remote.taken-back", "the change of the permissions was undone")

// Reinstate moves the Directory of r forward over blocks that r has lost, which it gets from a clone. The
// owner has sealed them, so any writer may bring them.
//
// A protection holds only on the history for which it was made. So a protected branch moves forward to its
// offered head, and the Directory stops short of a protection whose branch has gone another way meanwhile.
func Reinstate(ctx context.Context, r *plumbing.Repository, from exchange.Source, req exchange.Reinstatement) (err error) {
	if !r.Capabilities().DecidesAlone {
		return plumbing.ErrDelegated
	}
	if err := checkNotUndone(ctx, r, req.Directory); err != nil {
		return err
	}
	caller, isLocal := r, r.Opts.Actor == access.LocalUser()
	if r.Capabilities().ManyUsers {
		if caller, err = r.Identified(ctx); err != nil {
			return err
		}
	}
	denied := caller.Authorize(ctx, access.Write, access.AllBranches)
	if denied != nil && !isLocal { // who can write the folder may have been invited in the lost blocks
		return denied
	}

	if err := walk.EnsureExecuted(ctx, r); err != nil {
		return err
	}
	offered := append([]object.Hash{req.Directory}, req.Heads...)
	if err := PrefetchChecked(ctx, r, from, offered...); err != nil {
		return err
	}
	for _, head := range req.Heads {
		if err := FetchPushedFiles(ctx, r, from, head); err != nil {
			return err
		}
	}
	return receiveFrom(ctx, r, from, "push", func(c *plumbing.Change, rc *Receiver) error {
		if err := Admit(ctx, r, c, rc, offered...); err != nil {
			return err
		}
		if err := rc.CheckTimes(ctx, r, offered...); err != nil {
			return err
		}
		newest, err := rc.Ledger.DirectoryAt(ctx, req.Directory)
		if err != nil {
			return err
		}
		if denied != nil && access.Authorize(newest, caller.Opts.Actor, access.Write, access.AllBranches, r.Now) != nil {
			return denied
		}
		return reinstateNewest(ctx, c, rc.Ledger, newest, req.Heads)
	})
}

// checkNotUndone fails if the operation log shows that r has had a block of its Directory which it now lacks.
// A restore loses that part of the log too, and an undo does not.
func checkNotUndone(ctx context.Context, r *plumbing.Repository, id object.Hash) error {
	for entry, err := range r.Log.List(ctx) {
		if err != nil {
			return err
		}
		for _, ch := range entry.Refs {
			var c plumbing.Config
			if ch.Name == plumbing.ConfigFile && json.Unmarshal(ch.After, &c) == nil && c.Head == id {
				return problem.Mark(fmt.Errorf("directory: %w: it has had this change before", plumbing.ErrNothing), errTakenBack)
			}
		}
	}
	return nil
}

// reinstateNewest adds to c the newest version of the Directory, up to d, that fits the branches.
func reinstateNewest(ctx context.Context, c *plumbing.Change, l *branch.Ledger, d *directory.Directory, heads []object.Hash) error {
	isLater, err := d.Follows(ctx, l.Objects, l.Directory)
	if err != nil {
		return err
	}
	if !isLater {
		return fmt.Errorf("directory: %w: it has been changed since the loss", directory.ErrBadChange)
	}

	config, err := c.Repo.FreshConfig()
	if err != nil {
		return err
	}
	for d.ID != l.Directory.ID {
		later := *l
		later.Directory = d
		moves, err := planProtected(ctx, c.Repo, &later, heads)
		if err := plumbing.Ignore(err, branch.ErrInvalid); err != nil {
			return err
		}
		if owner, canSign := findOwnersKey(ctx, c.Repo, l.Directory, d); err == nil && canSign && d.Network() == nil {
			config.Head, config.Owner = d.ID, owner
			c.Config, c.Reinstates = &config, true
			for _, m := range moves {
				err = errors.Join(err, edit.MoveBranch(ctx, c, &later, c.Writer, m.Old, m.New))
			}
			return err
		}

		b, err := l.Block(ctx, d.ID)
		if err != nil {
			return err
		}
		if d, err = l.DirectoryAt(ctx, b.Parent); err != nil {
			return err
		}
	}
	return fmt.Errorf("directory: %w: a protected branch, or the owner's key, has changed since", directory.ErrBadChange)
}

// findOwnersKey returns the name in the keyring of the key that owns next. Only its holder knows the name of
// a key that has replaced the owner's.
func findOwnersKey(ctx context.Context, r *plumbing.Repository, now, next *directory.Directory) (name string, isKnown bool) {
	if next.Owner.Key == now.Owner.Key {
		return r.Config().Owner, true
	}
	caller, err := r.Signer(ctx, r.Opts.Identity)
	return r.Opts.Identity, err == nil && caller.Identity.Key == next.Owner.Key
}

// planProtected returns the moves after which every branch keeps its protection in the Directory of l. The
// error wraps branch.ErrInvalid if one cannot.
func planProtected(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, heads []object.Hash,
) (moves []plumbing.RefEdit[ref.Branch], _ error) {
	for _, rule := range l.Directory.Protections() {
		b, err := r.Refs.Branch(ctx, ref.Name(rule.Branch))
		if err := plumbing.Ignore(err, ref.ErrNotFound); err != nil {
			return nil, err
		}
		moved := b
		for _, head := range heads {
			can, err := canForward(ctx, r, l, rule, moved, head)
			if err != nil {
				return nil, err
			}
			if can {
				moved.Head = head
			}
		}
		if err := l.ProtectionChecker().CheckHead(ctx, l.Directory, rule, b.ID, moved.Head); err != nil {
			return nil, err
		}
		if moved != b {
			moves = append(moves, plumbing.RefEdit[ref.Branch]{Old: b, New: moved})
		}
	}
	return moves, nil
}

// canForward reports whether a validated block continues a protected branch under its rule.
func canForward(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, rule *directory.Protection, b ref.Branch, to object.Hash,
) (bool, error) {
	if err := l.ProtectionChecker().CheckHead(ctx, l.Directory, rule, b.ID, to); err != nil {
		return false, plumbing.Ignore(err, branch.ErrInvalid)
	}
	old, head, err := l.BlockPair(ctx, b.Head, to)
	if err != nil {
		return false, err
	}
	if isLater, err := descends(ctx, l.Chain, head, old); !isLater {
		return false, err
	}
	validator, err := walk.NewValidator(ctx, r, l)
	if err != nil {
		return false, err
	}
	if isOwn, err := validator.IsOwn(ctx, head); !isOwn {
		return false, err
	}

	// No valid block could follow one that cites a version of the Directory which stays lost.
	cited, err := r.Directories.LastCited(ctx, l.Objects, head.Header, l.Directory.Genesis)
	if cited == nil {
		return err == nil, err
	}
	return l.Directory.Follows(ctx, l.Objects, cited)
}
