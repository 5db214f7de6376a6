package erase

import (
	"context"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

// View returns a ledger and a writer that read through w as if the erasures in set were already in effect.
func View(r *plumbing.Repository, l *branch.Ledger, w store.Writer, set *erasure.Set) (*branch.Ledger, store.Writer) {
	to := erasedWriter{w, set}
	view := *l
	view.Chain = branch.Chain{Objects: r.Reader(to)}
	view.Nodes = nil
	view.Erased = func() *erasure.Set { return set }
	return &view, to
}

// erasedWriter is a store.Writer whose reads return the replacements of erased objects.
type erasedWriter struct {
	store.Writer
	erased *erasure.Set
}

// Get implements store.Reader.
func (w erasedWriter) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	return w.Writer.Get(ctx, w.erased.Resolve(h))
}

// Replaces implements store.Writer.
func (w erasedWriter) Replaces(h object.Hash) bool { return w.erased.Resolve(h) != h }
