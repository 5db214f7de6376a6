package remote

import (
	"context"
	"errors"

	"aergo/consensus/directory"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/store"
)

// Complete fetches the objects that the roots lead to and that are missing here, from a remote or a path, and
// checks them as a fetch does. Objects that the remote lacks as well stay missing. The caller holds the lock.
func Complete(ctx context.Context, r *plumbing.Repository, remote string, roots *walk.Roots) (exchange.Transfer, error) {
	other, _, err := dial(ctx, r, remote)
	if err != nil {
		return exchange.Transfer{}, err
	}
	defer other.Close()
	home, err := other.Home(ctx)
	if err != nil {
		return exchange.Transfer{}, err
	}
	l, err := r.Ledger(ctx)
	switch {
	case errors.Is(err, store.ErrCorrupt), errors.Is(err, store.ErrNotFound): // of the Directory itself
		l = r.NewLedger(r.Store, &directory.Directory{Lineage: home.Lineage})
	case err != nil:
		return exchange.Transfer{}, err
	default:
		if err := checkLineage(ctx, r, home); err != nil {
			return exchange.Transfer{}, err
		}
	}
	w, err := r.Store.Begin(ctx)
	if err != nil {
		return exchange.Transfer{}, err
	}
	defer w.Rollback()
	rc := NewReceiver(r, l, w, other.Objects())
	rc.begin = func() error { return nil } // what comes is wanted, whatever happens to the rest
	seen := walk.HashSet{}
	to := walk.Walker{From: nearest{w, rc.From}, Known: seen.Has, Rows: r.Lacking().Rows(), Boundary: r.Boundary()}
	to.Found = func(ctx context.Context, kind object.Kind, h object.Hash) error {
		has, err := w.Has(ctx, h)
		if err == nil && !has {
			err = rc.receive(ctx, kind, h)
		}
		if err == nil {
			seen[h] = struct{}{}
		}
		return err
	}
	to.Fault = func(error) error { return ctx.Err() } // the remote lacks it: others may have it
	if err := roots.Walk(ctx, &to); err != nil {
		return exchange.Transfer{}, err
	}
	rc.report()
	return rc.Transfer, w.Commit(ctx)
}
