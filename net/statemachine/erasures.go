package statemachine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch/erasure"
	"aergo/consensus/directorytree"
	"aergo/internal/hint"
	redact "aergo/ops/erase"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// A block's result can depend on older states: a merge reads the common ancestor, and a revert reads the
// earlier values. All nodes must read the same values, whether or not they have applied an erasure yet. Three
// rules ensure that:
//   - An erasure is alone in its block of the delegates' chain.
//   - Until that block is final, it is followed only by idle blocks, which have no content.
//   - A node checks a later block only after the node has erased the values.

// ErrUnsettled is returned while this node still holds values that the delegates have agreed to erase.
var ErrUnsettled = hint.With(errors.New("an erasure is not yet final on this node"),
	"no action is needed: this node is still removing values that aergo erase deleted, and then continues; see aergo network status")

// erasuresIn returns the erasures among tags. The tags' objects must be present in objects.
func erasuresIn(ctx context.Context, objects object.Getter, tags []ref.Tag) ([]erasure.SignedRecord, error) {
	var all []erasure.SignedRecord
	for _, t := range tags {
		if !strings.HasPrefix(string(t.Name), erasure.Prefix) || t.Object.IsZero() {
			continue
		}
		e, err := plumbing.ReadErasure(ctx, objects, t.Object)
		if err != nil {
			return nil, fmt.Errorf("tag %s: %w", t.Name, err)
		}
		if e.Record != nil {
			all = append(all, e)
		}
	}
	return all, nil
}

// checkErasureAlone checks that a change of the Tree of Life that contains erasures changes no other tag, no
// branch, and not the Directory.
func checkErasureAlone(change *directorytree.Change, erased []erasure.SignedRecord) error {
	if len(erased) == 0 || len(erased) == len(change.Tags) && len(change.Branches)+len(change.Removed) == 0 && change.Service.IsZero() {
		return nil
	}
	return fmt.Errorf("%w: an erasure must be alone in its block", directorytree.ErrInvalid)
}

// checkErasures validates the erasures among the tags of a proposal, which must have been fetched.
func (s *Sandbox) checkErasures(ctx context.Context, c *plumbing.Change, objects object.Getter, change *directorytree.Change) error {
	erased, err := erasuresIn(ctx, objects, change.Tags)
	if err != nil || len(erased) == 0 {
		return err
	}
	if err := checkErasureAlone(change, erased); err != nil {
		return err
	}
	l, err := s.repo.Ledger(ctx)
	if err != nil {
		return err
	}
	if err := s.checkErasers(ctx, l, erased); err != nil {
		return err
	}
	heads, err := s.datedHeads(ctx, l)
	if err != nil {
		return err
	}
	newest := uint64(0)
	for _, h := range heads {
		newest = max(newest, h.TimeMillis)
	}
	for _, e := range erasure.Join(erased) {
		err := redact.Check(ctx, s.repo, c.Writer, e, newest)
		if errors.Is(err, redact.ErrOther) || errors.Is(err, redact.ErrNotYours) {
			err = fmt.Errorf("%w: %w", directorytree.ErrInvalid, err)
		}
		if err != nil {
			return fmt.Errorf("tag %s: %w", e.Name, err)
		}
	}
	return nil
}

// IsErasing reports whether the sandbox's Tree of Life has erasures that are not final on this node yet.
// While it has such erasures, no further change may be proposed or checked.
func (s *Sandbox) IsErasing(ctx context.Context) (bool, error) {
	left := s.erasing[:0]
	for _, t := range s.erasing {
		if now, known := s.at.Tag(t.Name); !known || now != t || s.home.Erasures().Contains(t.Object) {
			continue
		}
		erased, err := erasuresIn(ctx, s.home.Store, []ref.Tag{t})
		if err != nil {
			return false, err
		}
		if len(erased) > 0 {
			left = append(left, t)
		}
	}
	s.erasing = left
	return len(left) > 0, nil
}

// erase applies the erasures among newly final tags, as part of the change c. It reports whether there were
// any, in which case the caller must then call redact.Finish.
func erase(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, tags []ref.Tag, final *directorytree.Tree) (bool, error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return false, err
	}
	all, err := erasuresIn(ctx, l.Objects, tags)
	if err != nil {
		return false, err
	}
	fresh := slices.DeleteFunc(all, func(e erasure.SignedRecord) bool { return r.Erasures().Contains(e.ID) })
	if len(fresh) == 0 {
		return false, nil
	}
	var heads []object.Hash
	for b := range final.Branches() {
		heads = append(heads, b.Head)
	}
	return true, redact.ApplyAgreed(ctx, c, fresh, heads)
}
