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

// Complete repairs a repository by fetching the missing objects that are reachable from roots, and checks
// them as a fetch does. remote is a name or a path. Objects that the remote lacks too stay missing. The
// caller must hold the lock.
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
	case errors.Is(err, store.ErrCorrupt), errors.Is(err, store.ErrNotFound): // the Directory itself is damaged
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
	rc.begin = func() error { return nil } // write no IncomingFile: each object is useful even if the rest fails

	seen := walk.HashSet{}
	to := walk.Walker{From: localFirst{w, rc.From}, Known: seen.Has, Rows: r.Partial().Rows(), Boundary: r.Boundary()}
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
	to.Fault = func(error) error { return ctx.Err() } // skip objects that this remote lacks; another may have them
	if err := roots.Walk(ctx, &to); err != nil {
		return exchange.Transfer{}, err
	}
	rc.reportProgress()
	return rc.Transfer, w.Commit(ctx)
}
