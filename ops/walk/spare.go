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
		if o.Kind == object.KindStateNode && w.visitWithin(ctx, o.Hash, []state.Span{{}}) != nil {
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
