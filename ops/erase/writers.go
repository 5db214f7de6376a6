package erase

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/ops/plumbing"
)

// Up to aergo 0.4, writers signed erasures for the commits of their clones: of values of their own, or to
// continue an administrator's erasure. The tags that an origin has stored stay in effect.

// isByWriter reports whether e has never counted at the origin.
func isByWriter(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, e erasure.SignedRecord) bool {
	return !hasCounted(ctx, l, e, originOf(r, l))
}

// continuations returns a function that reports whether an erasure only has values that administrators have
// erased.
func (a *Arrival) continuations(ctx context.Context, l *branch.Ledger) func(erasure.SignedRecord) bool {
	byWriter := func(e erasure.SignedRecord) bool { return isByWriter(ctx, a.repo, l, e) }
	confirmed := erasure.SetOf(slices.DeleteFunc(slices.Clone(a.all), byWriter)...)
	return func(e erasure.SignedRecord) bool {
		return !slices.ContainsFunc(e.Record.Values, func(v erasure.Value) bool { return !confirmed.Erases(v) })
	}
}

// checkWriters refuses a writer's erasure of a value that occurs in shared blocks which no erasure lists.
func (a *Arrival) checkWriters(ctx context.Context, work *recommit) error {
	isContinuation := a.continuations(ctx, work.ledger)
	for _, s := range a.steps {
		if isContinuation(s.SignedRecord) {
			continue
		}
		for _, id := range s.found.Blocks {
			if work.shared[id] && a.signed.Of(id) == nil {
				return fmt.Errorf("tag %s: commit %s: %w", s.Name, id.Short(), ErrNotYours)
			}
		}
	}
	return nil
}

// AbandonUnsent gives up the writers' continuations that the sender, which must be the origin, lacks and will
// refuse. It reports whether there are any. Apply then commits the work again that depends on them.
func (a *Arrival) AbandonUnsent(ctx context.Context, l *branch.Ledger) bool {
	if len(a.unsent) == 0 {
		return false
	}
	isContinuation := a.continuations(ctx, l)
	a.abandoned = erasure.SetOf(slices.DeleteFunc(erasure.Join(a.unsent), func(e erasure.SignedRecord) bool {
		return !isContinuation(e) || !isByWriter(ctx, a.repo, l, e)
	})...)
	return a.abandoned != nil
}
