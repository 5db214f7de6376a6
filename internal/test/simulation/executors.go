package simulation

import (
	"errors"
	"fmt"

	"aergo/ops/access"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
)

// comparePaths validates the head of the simulated repository s with and without the executor's fast path for
// single operations on tables without rules. Commands use that path whenever they can. If a partial clone
// cannot execute the head, both paths must fail with the same error.
func (w *world) comparePaths(s *site) (err error) {
	opts := plumbing.Options{Actor: access.LocalUser(), Keys: w.keysOf(s), Clock: w.now, Workers: 1, Objects: blobstore.OpenObjects}
	files, err := w.filesOf(s)
	if err != nil {
		return err
	}
	r, err := plumbing.Open(files, opts)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()

	short, err := r.Ledger(w.ctx)
	if err != nil {
		return err
	}
	head, err := r.Resolve(w.ctx, "")
	if err != nil {
		return err
	}

	general := *short
	general.DeclaresAll = true
	want := general.Validate(w.ctx, head)
	if want == nil { // verify has run the short path already
		return nil
	}
	if got := short.Validate(w.ctx, head); got == nil || got.Error() != want.Error() {
		return fmt.Errorf("the short path returns %v, but the general path: %w", got, want) //nolint:errorlint // got may be nil
	}
	return nil
}
