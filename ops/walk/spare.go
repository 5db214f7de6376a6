package walk

import (
	"context"
	"errors"
	"maps"

	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

var errTooMuchGarbage = errors.New("too much garbage to keep")

// spare adds a pack's garbage to the live set, so that the pack stays as it is, and returns the added bytes.
// It adds nothing if the garbage has parts of commits, or leads to too much other garbage.
//
// A transfer assumes that a stored object is complete. So an old tree node can stay only with all nodes and
// long values below it.
func (all *liveSet) spare(ctx context.Context, r *plumbing.Repository, g store.Garbage) (sizeBytes int64) {
	added := HashSet{}
	w := Walker{From: all.walker.From}
	w.Known = func(_ context.Context, h object.Hash) (bool, error) {
		return added.Contains(h) || all.live.Contains(h), nil
	}
	w.Found = func(ctx context.Context, _ object.Kind, h object.Hash) error {
		info, err := r.Store.Stat(ctx, h)
		added[h] = struct{}{}
		sizeBytes += int64(info.SizeBytes)
		if sizeBytes > g.MaxBytes {
			return errTooMuchGarbage
		}
		return err
	}

	for _, o := range g.Objects {
		if o.Kind == object.KindStateNode && w.visitSubtree(ctx, o.Hash) != nil {
			return 0
		}
	}
	for _, o := range g.Objects {
		if !added.Contains(o.Hash) && !all.live.Contains(o.Hash) {
			return 0
		}
	}
	maps.Copy(all.live, added)
	return sizeBytes
}

// visitSubtree visits any node with all that is below it. State would refuse a node with one child as a root.
func (w *Walker) visitSubtree(ctx context.Context, h object.Hash) error {
	if known, err := w.Known(ctx, h); err != nil || known {
		return err
	}
	data, err := w.From.Get(ctx, h)
	if err != nil {
		return err
	}
	level, children, err := state.ChildrenWithin(data, []state.Span{{}})
	if err != nil {
		return err
	}
	if level == 0 {
		return w.visitRowLeaf(ctx, h)
	}
	for _, child := range children {
		if err := w.visitSubtree(ctx, child); err != nil {
			return err
		}
	}
	return w.Found(ctx, object.KindStateNode, h)
}
