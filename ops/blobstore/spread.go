package blobstore

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"

	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// spreader holds the function that sends files to the other delegates of a repository.
type spreader struct {
	fn atomic.Pointer[func(ctx context.Context, files []object.FileRef) error]
}

func spreaderOf(r *plumbing.Repository) *spreader {
	return plumbing.Shared(r, func(*plumbing.Repository) *spreader { return &spreader{} })
}

// SetSpreader sets fn as the function by which [Spread] distributes the file contents of r to delegates.
// Calling the returned function end removes fn.
func SetSpreader(r *plumbing.Repository, fn func(ctx context.Context, files []object.FileRef) error) (end func()) {
	s := spreaderOf(r)
	s.fn.Store(&fn)
	return func() { s.fn.Store(nil) }
}

// Spread blocks until enough delegates have the contents of the files, which must be stored locally, to
// survive the loss of a few delegates. Code that accepts files for a network calls it before a transaction
// that refers to them can enter a block. It does nothing in an owner-run repository.
func Spread(ctx context.Context, r *plumbing.Repository, files Set) error {
	fn := spreaderOf(r).fn.Load()
	if fn == nil || len(files) == 0 {
		return nil
	}
	return (*fn)(ctx, slices.Collect(maps.Keys(files)))
}

// FindAbsent returns the files in a set that are entirely missing.
func FindAbsent(r *plumbing.Repository, files Set) ([]object.FileRef, error) {
	if len(files) == 0 {
		return nil, nil
	}
	here, err := PresenceFunc(r)
	if err != nil {
		return nil, err
	}
	var out []object.FileRef
	for ref := range files {
		if !here(ref.Hash) {
			out = append(out, ref)
		}
	}
	return out, nil
}
