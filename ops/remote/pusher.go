package remote

import (
	"context"
	"fmt"
	"slices"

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

// withoutUnauthorized separates another repository's tags from the new erasures that do not count here (see
// [erase.Counts]). Their signer matters, and not their sender: a host that was restored from a backup must
// get them back from whoever comes first. It fails if the history of heads needs such an erasure, because the
// sender no longer has the original objects.
func withoutUnauthorized(
	ctx context.Context, r *plumbing.Repository, from exchange.Source, tags []ref.Tag, heads ...object.Hash,
) (others []ref.Tag, refused []exchange.TagConflict, err error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, nil, err
	}
	fresh, err := readFreshErasures(ctx, r, l, from, tags)
	if err != nil {
		return nil, nil, err
	}
	fresh = slices.DeleteFunc(fresh, func(e erasure.SignedRecord) bool { return erase.Counts(ctx, r, l, e) })
	if len(fresh) == 0 {
		return tags, nil, nil
	}

	unauthorized := erasure.SetOf(fresh...)
	others, refused = refuseTags(tags, func(t ref.Tag) bool { return unauthorized.Contains(t.Object) })
	return others, refused, checkNoneErased(ctx, l, from, heads, unauthorized)
}

// checkNoneErased fails with erase.ErrNotYours if one of the erasures lists a block that heads lead to and
// that l lacks. It reads only headers.
func checkNoneErased(ctx context.Context, l *branch.Ledger, from exchange.Source, heads []object.Hash, erasures *erasure.Set) error {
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
	return w.Headers(ctx, heads...)
}

// explainRefusedErasure explains a push whose objects do not match their hashes, if the pusher has replaced
// them under an erasure that is refused here.
func explainRefusedErasure(err error, refused []exchange.TagConflict) error {
	if len(refused) == 0 || branch.FaultOf(err) != branch.FaultHash {
		return err
	}
	err = fmt.Errorf("the commits need the erasure %s, which is not published here: %w", refused[0].Name, erase.ErrNotYours)
	return hint.With(err, erase.HintAdministrator)
}
