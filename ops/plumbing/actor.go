package plumbing

import (
	"context"

	"aergo/consensus/directory"
	"aergo/ops/access"
	"aergo/repo/ref"
)

// For returns a handle that differs from r only in its actor. Closing it does nothing.
func (r *Repository) For(who access.Actor) *Repository {
	out := *r
	out.Opts.Actor, out.borrowed = who, true
	return &out
}

// Identified returns a handle on which a local user has only the rights of their key, as in a folder that
// belongs to others. Other actors stay as they are.
func (r *Repository) Identified(ctx context.Context) (*Repository, error) {
	if r.Opts.Actor != access.LocalUser() {
		return r, nil
	}
	s, err := r.Signer(ctx, r.Opts.Identity)
	if err != nil {
		return nil, err
	}
	return r.For(access.Signer(s.Identity)), nil
}

// Authorize calls [access.Authorize] for the handle's actor, with the current Directory.
func (r *Repository) Authorize(ctx context.Context, action access.Action, on ref.Name) error {
	d, err := r.CurrentDirectory(ctx)
	if err != nil {
		return err
	}
	return access.Authorize(d, r.Opts.Actor, action, on, r.Now)
}

// CurrentDirectory returns the newest Directory, including the changes of other processes.
func (r *Repository) CurrentDirectory(ctx context.Context) (*directory.Directory, error) {
	if err := r.RefreshConfig(); err != nil {
		return nil, err
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	return l.Directory, nil
}
