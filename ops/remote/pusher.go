package remote

import (
	"context"
	"fmt"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/internal/hint"
	"aergo/ops/erase"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// withoutIndependentErasures separates the tags of a push from the erasures that only an administrator may
// bring: see [erase.FindIndependent]. It fails if a pushed block needs such an erasure, because the pusher no
// longer has that block's original objects.
func withoutIndependentErasures(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, from exchange.Source, req exchange.RemoteMerge,
) (others []ref.Tag, refused []exchange.TagConflict, err error) {
	fresh, err := readFreshErasures(ctx, r, l, from, req.Tags)
	if err != nil || len(fresh) == 0 {
		return req.Tags, nil, err
	}
	known, err := plumbing.ReadErasures(ctx, r)
	if err != nil {
		return nil, nil, err
	}

	independent := new(erasure.Set).With(erase.FindIndependent(known, fresh)...)
	for _, t := range req.Tags {
		if independent.Contains(t.Object) {
			refused = append(refused, exchange.TagConflict{Name: t.Name, Theirs: t.Block})
		} else {
			others = append(others, t)
		}
	}
	if len(refused) == 0 {
		return others, nil, nil
	}
	return others, refused, checkNoneErased(ctx, l, from, req.Head, independent)
}

// checkNoneErased fails with erase.ErrNotYours if one of the erasures lists a block that head leads to and
// that l lacks. It reads only headers.
func checkNoneErased(ctx context.Context, l *branch.Ledger, from exchange.Source, head object.Hash, erasures *erasure.Set) error {
	seen := walk.HashSet{}
	w := walk.Walker{
		From: CheckedSource{From: from},
		Known: func(ctx context.Context, h object.Hash) (bool, error) {
			if seen.Contains(h) {
				return true, nil
			}
			return l.Objects.Has(ctx, h)
		},
		Found: func(ctx context.Context, kind object.Kind, h object.Hash) error {
			if tag := erasures.Of(h); tag != nil {
				return hint.With(fmt.Errorf("commit %s needs the tag %s: %w", h.Short(), tag.Name, erase.ErrNotYours), erase.HintAdministrator)
			}
			return seen.Add(ctx, kind, h)
		},
	}
	return w.Headers(ctx, head)
}
