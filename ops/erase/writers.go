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

// IsConfirmed reports whether the signer of e has administered the origin of l's repository, by the version
// of its Directory that either e or l knows. A repository that is no clone is its own origin.
func IsConfirmed(ctx context.Context, r *plumbing.Repository, l *branch.Ledger, e erasure.SignedRecord) bool {
	origin := l.Directory
	if origin.Upstream != nil && !r.Capabilities().ManyUsers && r.Capabilities().DecidesAlone {
		origin = origin.Upstream
	}
	signers, _ := signersDirectory(ctx, l, e) // if it cannot be read, it confirms nothing
	return wasAdministrator(e, signers, origin) || canAdminister(e, origin, l.Directory)
}

// confirmedValues returns the values that administrators have erased.
func (a *Arrival) confirmedValues(ctx context.Context, l *branch.Ledger) (valueSet, error) {
	known, err := plumbing.ReadErasures(ctx, a.repo)
	values := valueSet{}
	for _, e := range slices.Concat(known, a.Fresh) {
		if IsConfirmed(ctx, a.repo, l, e) {
			for _, v := range e.Record.Values {
				values[v] = true
			}
		}
	}
	return values, err
}

type valueSet map[erasure.Value]bool

func (s valueSet) covers(e erasure.SignedRecord) bool {
	return !slices.ContainsFunc(e.Record.Values, func(v erasure.Value) bool { return !s[v] })
}

// checkWriters refuses a writer's erasure of a value that occurs in shared blocks which no erasure lists.
func (a *Arrival) checkWriters(ctx context.Context, work *recommit) error {
	confirmed, err := a.confirmedValues(ctx, work.ledger)
	if err != nil {
		return err
	}
	for _, s := range a.steps {
		if confirmed.covers(s.SignedRecord) || IsConfirmed(ctx, a.repo, work.ledger, s.SignedRecord) {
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
func (a *Arrival) AbandonUnsent(ctx context.Context, l *branch.Ledger) (bool, error) {
	if len(a.unsent) == 0 {
		return false, nil
	}
	confirmed, err := a.confirmedValues(ctx, l)
	a.abandoned = erasure.SetOf(slices.DeleteFunc(erasure.Join(a.unsent), func(e erasure.SignedRecord) bool {
		return !confirmed.covers(e) || IsConfirmed(ctx, a.repo, l, e)
	})...)
	return a.abandoned != nil, err
}
