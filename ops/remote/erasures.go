package remote

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// erasures are those of another repository that this one lacks. The replacements have to be known before its
// objects are received, since the objects that they replace no longer exist.
type erasures struct {
	repo  *plumbing.Repository
	fresh []erasure.Signed
	held  []erasure.Record // of each, what replaces objects that are here
	final *erasure.Set     // these and those of the repository
}

// isErasure says whether a tag is named as those of erasures are.
func isErasure(t ref.Tag) bool { return strings.HasPrefix(string(t.Name), erasure.Prefix) }

// newErasures reads and checks the erasures among the tags of another repository. The caller calls settle in
// the end.
func newErasures(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, from exchange.Source, tags []ref.Tag) (*erasures, error) {
	e := &erasures{repo: r}
	rc := Receiver{Ledger: l, From: CheckedSource{From: from}}
	for _, t := range tags {
		if !isErasure(t) || t.Object.IsZero() || r.Erasures().Holds(t.Object) {
			continue
		}
		signed, err := plumbing.ReadErasure(ctx, rc.From, t.Object)
		if err != nil {
			return nil, fmt.Errorf("tag %s: %w", t.Name, err)
		}
		if signed.Record == nil {
			continue
		}
		if _, err := rc.seal(ctx, object.KindTag, t.Object, signed.Encode()); err != nil {
			return nil, fmt.Errorf("tag %s: %w", t.Name, err)
		}
		e.fresh = append(e.fresh, signed)
	}
	if len(e.fresh) == 0 {
		return e, nil
	}
	erasure.Sort(e.fresh)
	var err error
	if e.final, err = erase.Together(ctx, r, e.fresh); err != nil {
		return nil, err
	}
	var absent []erasure.Signed
	for _, signed := range e.fresh {
		here, rest := erasure.Record{}, erasure.Record{Blocks: signed.Record.Blocks}
		if here.States, rest.States, err = divide(ctx, l.Objects, signed.Record.States); err != nil {
			return nil, err
		}
		if here.Chunks, rest.Chunks, err = divide(ctx, l.Objects, signed.Record.Chunks); err != nil {
			return nil, err
		}
		e.held = append(e.held, here)
		absent = append(absent, erasure.Signed{ID: signed.ID, Tag: signed.Tag, Record: &rest})
	}
	r.SetErasures(r.Erasures().With(absent...))
	return e, nil
}

// divide separates the replacements of objects that are stored from the rest.
func divide(ctx context.Context, objects store.Reader, all []erasure.Replaced) (here, rest []erasure.Replaced, err error) {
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

// take receives what is needed to check the erasures, and what replaces objects that are here. What a later
// erasure has replaced again exists no more.
func (e *erasures) take(ctx context.Context, rc *Receiver) error {
	for i, signed := range e.fresh {
		if err := rc.take(ctx, signed.Block); err != nil {
			return err
		}
		for _, p := range e.held[i].States {
			if e.final.InPlaceOf(p.Object) != p.By {
				continue
			}
			if err := rc.walker().State(ctx, p.By); err != nil {
				return fmt.Errorf("tag %s: %w", signed.Name, err)
			}
		}
		for _, p := range e.held[i].Chunks {
			if e.final.InPlaceOf(p.Object) != p.By {
				continue
			}
			kind := object.KindChunk
			if none, _ := erasure.NoLists(); p.By == none {
				kind = object.KindAccess
			}
			if err := rc.walker().Leaf(ctx, kind, p.By); err != nil {
				return fmt.Errorf("tag %s: %w", signed.Name, err)
			}
		}
	}
	rc.erasing = e.final
	return nil
}

// erasedWriter reads as the store will once some erasures are admitted.
type erasedWriter struct {
	store.Writer
	erased *erasure.Set
}

// Get implements store.Reader.
func (w erasedWriter) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	return w.Writer.Get(ctx, w.erased.InPlaceOf(h))
}

// Replaces implements store.Writer.
func (w erasedWriter) Replaces(h object.Hash) bool { return w.erased.InPlaceOf(h) != h }

// executing returns the ledger and the writer by which blocks are executed. The store follows erasures that
// replace what is here only after the exchange; but blocks that are made after them go on from what is in
// those places.
func (rc *Receiver) executing(r *plumbing.Repository) (*branch.Ledger, store.Writer) {
	if rc.erasing == nil {
		return rc.Ledger, rc.to
	}
	w := erasedWriter{rc.to, rc.erasing}
	l := over(rc.Ledger, r.Reader(w))
	l.Nodes, l.Erased = nil, func() *erasure.Set { return w.erased }
	return l, w
}

// admit checks that the signers may erase what they have, once the blocks are here, and erases the same
// values in blocks that only this repository has.
func (e *erasures) admit(ctx context.Context, c *plumbing.Change, l *branch.Ledger, received []object.Hash) error {
	if len(e.fresh) == 0 {
		return nil
	}
	for _, signed := range erasure.Join(e.fresh) {
		if err := erase.Authorize(ctx, e.repo, l, signed, received...); err != nil {
			return fmt.Errorf("tag %s: %w", signed.Name, err)
		}
	}
	if c == nil || e.repo.MayExecute() != nil {
		return nil
	}
	var err error
	e.final, err = erase.Follow(ctx, c, e.fresh)
	return err
}

// settle goes back to the erasures that the repository has, with those that were received if the exchange has
// succeeded, and removes what they replace. Some blocks that were received stay, though no ref leads to them
// yet.
func (e *erasures) settle(ctx context.Context, failure error, received ...object.Hash) error {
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

// withoutErasures takes out of some tags those of erasures that are not known here.
func withoutErasures(r *plumbing.Repository, tags []ref.Tag) (others []ref.Tag, erasures []exchange.TagConflict) {
	for _, t := range tags {
		if isErasure(t) && !r.Erasures().Holds(t.Object) {
			erasures = append(erasures, exchange.TagConflict{Name: t.Name, Theirs: t.Block})
		} else {
			others = append(others, t)
		}
	}
	return others, erasures
}

// FollowErasures applies the erasures of another node's copy of the repository, and says whether there were
// any.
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
	erased, err := newErasures(ctx, r, l, other.Objects(), tags)
	if err != nil || len(erased.fresh) == 0 {
		return false, err
	}
	defer func() { err = erased.settle(ctx, err) }()
	err = receiveFrom(ctx, r, other.Objects(), "network", func(c *plumbing.Change, rc *Receiver) (err error) {
		c.Delegated = true
		if err := Admit(ctx, r, c, rc, blocksOf(tags)...); err != nil {
			return err
		}
		if err := erased.take(ctx, rc); err != nil {
			return err
		}
		newest := *rc.Ledger // the signer may be an administrator since a later block of the Directory than the one known here
		if newest.Directory, err = rc.Ledger.DirectoryAt(ctx, erased.fresh[len(erased.fresh)-1].Block); err != nil {
			return err
		}
		if err := erased.admit(ctx, c, &newest, rc.blocks); err != nil {
			return err
		}
		_, _, err = rc.setTags(ctx, c, tags)
		return err
	})
	return err == nil, err
}
