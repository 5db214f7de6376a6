package remote

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/internal/problem"
	"aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// errNotErased means that this repository needs the erased version of an object, but the repository from
// which it fetches has only the version from before the erasure.
var errNotErased = problem.New("repo.not-erased-there", "the other repository has not received an erasure that this one has")

// incomingErasures holds the erasures of another repository that this repository does not know yet. An
// erasure replaces objects that hold an erased value, and the other side no longer has the originals, so the
// replacements must be known before any object is requested.
//
// The erasures take effect in two stages. Replacements for objects that are not stored locally apply
// immediately, since they hide nothing. Replacements for stored objects apply only in finish, after the
// signers' permissions have been checked and the exchange has succeeded.
type incomingErasures struct {
	repo   *plumbing.Repository
	fresh  []erasure.SignedRecord
	stored []erasure.Record // for each of fresh, the replacements of objects that are stored here
	final  *erasure.Set     // fresh combined with the repository's own erasures
}

// isErasure reports whether t has the name of an erasure tag.
func isErasure(t ref.Tag) bool { return strings.HasPrefix(string(t.Name), erasure.Prefix) }

// readFreshErasures returns the erasures among another repository's tags that r does not have, and checks
// their signatures.
func readFreshErasures(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, from exchange.Source, tags []ref.Tag,
) ([]erasure.SignedRecord, error) {
	var fresh []erasure.SignedRecord
	rc := Receiver{Ledger: l, From: CheckedSource{From: from}}
	for _, t := range tags {
		if !isErasure(t) || t.Object.IsZero() || r.Erasures().Contains(t.Object) {
			continue
		}
		signed, err := plumbing.ReadErasure(ctx, rc.From, t.Object)
		if err != nil {
			return nil, fmt.Errorf("tag %s: %w", t.Name, err)
		}
		if signed.Record == nil {
			continue
		}
		if _, err := rc.fetchSeal(ctx, object.KindTag, t.Object, signed.Encode()); err != nil {
			return nil, fmt.Errorf("tag %s: %w", t.Name, err)
		}
		fresh = append(fresh, signed)
	}
	return fresh, nil
}

// readIncomingErasures reads the new erasures among another repository's tags, and starts their first stage.
// The caller must call finish when the exchange ends.
func readIncomingErasures(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, from exchange.Source, tags []ref.Tag,
) (*incomingErasures, error) {
	fresh, err := readFreshErasures(ctx, r, l, from, tags)
	if err != nil {
		return nil, err
	}
	e := &incomingErasures{repo: r, fresh: fresh}
	if len(e.fresh) == 0 {
		return e, nil
	}

	erasure.Sort(e.fresh)
	e.final, err = erase.Combine(ctx, r, e.fresh)
	if err != nil {
		return nil, err
	}

	var absent []erasure.SignedRecord
	for _, signed := range e.fresh {
		here := erasure.Record{}
		rest := erasure.Record{Blocks: signed.Record.Blocks}
		here.States, rest.States, err = partitionStored(ctx, l.Objects, signed.Record.States)
		if err != nil {
			return nil, err
		}
		here.Chunks, rest.Chunks, err = partitionStored(ctx, l.Objects, signed.Record.Chunks)
		if err != nil {
			return nil, err
		}
		e.stored = append(e.stored, here)
		absent = append(absent, erasure.SignedRecord{ID: signed.ID, Tag: signed.Tag, Record: &rest})
	}
	r.SetErasures(r.Erasures().With(absent...))
	return e, nil
}

// partitionStored splits the replacements that erasures make for objects into two lists: here, if the
// original object is in objects, and rest otherwise.
func partitionStored(ctx context.Context, objects store.Reader, all []erasure.Replacement) (here, rest []erasure.Replacement, err error) {
	for _, p := range all {
		switch has, err := objects.Has(ctx, p.Object); {
		case err != nil:
			return nil, nil, err
		case has:
			here = append(here, p)
		default:
			rest = append(rest, p)
		}
	}
	return here, rest, nil
}

// receive receives the blocks that authorize the erasures, and the objects that replace locally stored
// objects. It computes the replacements that the other repository no longer has.
func (e *incomingErasures) receive(ctx context.Context, rc *Receiver) error {
	reproduce := sync.OnceValue(func() error { return erase.Reproduce(ctx, e.repo, rc.Ledger, rc.to, e.fresh) })
	// replace skips a replacement that a later erasure has replaced in turn, since it no longer exists.
	replace := func(p erasure.Replacement, fetch func(context.Context, object.Hash) error) error {
		if e.final.Resolve(p.Object) != p.By {
			return nil
		}
		missing := fetch(ctx, p.By)
		if branch.FaultOf(missing) != branch.FaultMissing && !errors.Is(missing, plumbing.ErrRemotePartial) {
			return missing
		}
		if err := reproduce(); err != nil && !plumbing.IsLacking(err) { // a filtered clone may lack the erased row
			return err
		}
		if has, err := rc.to.Has(ctx, p.By); err != nil || has {
			return err
		}
		return missing
	}

	for i, signed := range e.fresh {
		if err := rc.receiveAll(ctx, signed.Block); err != nil {
			return err
		}
		for _, p := range e.stored[i].States {
			if err := replace(p, rc.walker().State); err != nil {
				return fmt.Errorf("tag %s: %w", signed.Name, err)
			}
		}
		for _, p := range e.stored[i].Chunks {
			if err := replace(p, rc.receiveReplacedChunk); err != nil {
				return fmt.Errorf("tag %s: %w", signed.Name, err)
			}
		}
	}
	rc.erasures = e.final
	return nil
}

// receiveReplacedChunk receives the object h that replaces a chunk or a block's access lists.
func (rc *Receiver) receiveReplacedChunk(ctx context.Context, h object.Hash) error {
	if none, _ := erasure.NoLists(); h == none {
		return rc.walker().Leaf(ctx, object.KindAccess, h)
	}
	return rc.walker().Leaf(ctx, object.KindChunk, h)
}

// executionView returns the ledger and writer for executing the received blocks. Both behave as if the
// incoming erasures had already been applied. That is necessary because blocks made after an erasure build on
// states without the erased value, but the store applies incoming erasures only after the transfer.
func (rc *Receiver) executionView(r *plumbing.Repository) (*branch.Ledger, store.Writer) {
	if rc.erasures == nil {
		return rc.Ledger, rc.to
	}
	return erase.View(r, rc.Ledger, rc.to, rc.erasures)
}

// admit checks that the signers of the incoming erasures were authorized, and erases the same values in
// blocks that only this repository has. The transfer's blocks must already have been received. c is nil while
// a new clone is being made.
func (e *incomingErasures) admit(ctx context.Context, c *plumbing.Change, l *branch.Ledger, received []object.Hash) error {
	if len(e.fresh) == 0 {
		return nil
	}
	authorize := erase.Authorize
	if c == nil {
		authorize = erase.AuthorizeStored
	}
	for _, signed := range erasure.Join(e.fresh) {
		if err := authorize(ctx, e.repo, l, signed, received...); err != nil {
			return fmt.Errorf("tag %s: %w", signed.Name, err)
		}
	}
	if c == nil || e.repo.CheckCanExecute() != nil {
		return nil
	}
	var err error
	e.final, err = erase.ApplyToLocalBlocks(ctx, c, e.fresh)
	return err
}

// finish ends a transfer that may have brought erasures. The argument failure is the transfer's error, or
// nil. On success, finish puts the erasures into effect and removes the replaced objects, retaining the
// received blocks even if no ref points to them yet. On failure it restores the repository's own erasures.
func (e *incomingErasures) finish(ctx context.Context, failure error, received ...object.Hash) error {
	if e == nil || len(e.fresh) == 0 {
		return failure
	}
	if failure != nil {
		return errors.Join(failure, e.repo.LoadErasures(context.WithoutCancel(ctx)))
	}
	if err := erase.Finish(ctx, e.repo, received...); err != nil {
		return errors.Join(err, e.repo.LoadErasures(ctx))
	}
	return nil
}

// withoutErasures separates the tags that record erasures which r does not have from the other tags. It
// returns the former as tag conflicts.
func withoutErasures(r *plumbing.Repository, tags []ref.Tag) (others []ref.Tag, erasures []exchange.TagConflict) {
	for _, t := range tags {
		if isErasure(t) && !r.Erasures().Contains(t.Object) {
			erasures = append(erasures, exchange.TagConflict{Name: t.Name, Theirs: t.Block})
		} else {
			others = append(others, t)
		}
	}
	return others, erasures
}

// FollowErasures applies the new erasures from another node of the same network, and reports whether there
// were any.
func FollowErasures(ctx context.Context, r *plumbing.Repository, other exchange.Remote) (followed bool, err error) {
	refs, err := remoteRefs(ctx, r, other)
	if err != nil {
		return false, err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return false, err
	}
	_, left := withoutErasures(r, refs.Tags)
	if len(left) == 0 {
		return false, nil
	}
	tags := slices.DeleteFunc(refs.Tags, func(t ref.Tag) bool {
		return !slices.ContainsFunc(left, func(c exchange.TagConflict) bool { return c.Name == t.Name })
	})

	erased, err := readIncomingErasures(ctx, r, l, other.Objects(), tags)
	if err != nil || len(erased.fresh) == 0 {
		return false, err
	}
	defer func() { err = erased.finish(ctx, err) }()
	err = receiveFrom(ctx, r, other.Objects(), "network", func(c *plumbing.Change, rc *Receiver) (err error) {
		c.Delegated = true
		if err := Admit(ctx, r, c, rc, blocksOf(tags)...); err != nil {
			return err
		}
		if err := erased.receive(ctx, rc); err != nil {
			return err
		}
		if err := erased.admit(ctx, c, rc.Ledger, rc.blocks); err != nil {
			return err
		}
		_, _, err = rc.setTags(ctx, c, tags)
		return err
	})
	return err == nil, err
}
