package remote

import (
	"context"
	"errors"
	"fmt"

	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/access"
	"aergo/ops/admin"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

// ErrWaits means that a push has reached a repository in a shared folder, but is not merged until a user who
// may sign the merge block does so. Push itself does not return this error: it sets PushResult.Left, and the
// caller may return the error.
var ErrWaits = problem.New("remote.waits", "the push was not merged into branch")

// ErrStranger is wrapped, beside plumbing.ErrNotPermitted, if a shared folder does not know the key of a
// push.
var ErrStranger = problem.NewSubkind("remote.stranger", "the shared folder does not know the key")

// authorizePush checks a push against the rights of r's actor, even if the push needs no merge and therefore
// no seal. It removes the tags that the actor may not write from req, and returns them.
func authorizePush(ctx context.Context, r *plumbing.Repository, req *exchange.RemoteMerge) (refused []exchange.TagConflict, err error) {
	if r.Capabilities().ManyUsers && r.Opts.Actor == access.LocalUser() {
		r, err = admitToSharedFolder(ctx, r, req.Branch)
	} else {
		err = r.Authorize(ctx, access.Push, req.Branch)
	}
	if err != nil {
		return nil, err
	}

	var tags []ref.Tag
	for _, t := range req.Tags {
		// Erasures have rules of their own, and a tag that already exists is not written.
		var err error
		if _, absent := r.Refs.Tag(ctx, t.Name); absent != nil && !isErasure(t) {
			err = r.Authorize(ctx, access.Push, t.Name)
		}
		switch {
		case err == nil:
			tags = append(tags, t)
		case errors.Is(err, access.ErrNotPermitted):
			refused = append(refused, exchange.TagConflict{Name: t.Name, Theirs: t.Block})
		default:
			return nil, err
		}
	}
	req.Tags = tags
	return refused, nil
}

// admitToSharedFolder checks a local user's push as a daemon would, and returns a handle with the rights of
// their key.
func admitToSharedFolder(ctx context.Context, r *plumbing.Repository, to ref.Name) (*plumbing.Repository, error) {
	r, err := r.Identified(ctx)
	if err != nil {
		return nil, err
	}
	d, err := r.CurrentDirectory(ctx)
	if err != nil {
		return nil, err
	}
	k, _ := r.Opts.Actor.Key()
	if err := admin.Of(r).MayPush(ctx, k, string(to)); err != nil {
		return nil, pushDeniedError(d, k, err)
	}
	return r, nil
}

// CheckKeyIsCurrent fails if the Directory of a remote has revoked or replaced k. A key that it has never
// known passes.
func CheckKeyIsCurrent(d *directory.Directory, k directory.Key) error {
	record, isKnown := d.Record(k)
	if !isKnown || record.State == directory.Current {
		return nil
	}
	err := fmt.Errorf("%w: your key is %s on the remote", plumbing.ErrNotPermitted, record.State)
	if record.Identity == d.Owner.Name || record.State == directory.Rotated {
		return hint.With(err,
			"choose the identity that has the new key with AERGO_IDENTITY; aergo directory show --of origin lists the current keys")
	}
	return hint.With(err,
		fmt.Sprintf("%s can register a new key for you: aergo directory rotate %s --key KEY --of origin", d.Owner.Name, record.Identity))
}

// pushDeniedError explains why d refuses a push, with a hint for the command that its owner can run.
func pushDeniedError(d *directory.Directory, k directory.Key, cause error) error {
	owner := d.Owner.Name
	record, isKnown := d.Record(k)
	switch {
	case !isKnown:
		return hint.With(
			problem.Mark(fmt.Errorf("%w: %s has not given this computer access", plumbing.ErrNotPermitted, owner), ErrStranger),
			"ask for it with aergo invite --request, and tell "+owner+" the code that it prints",
		)
	case record.State != directory.Current:
		return CheckKeyIsCurrent(d, k)
	case errors.Is(cause, plumbing.ErrNoRepository): // a user who can read the folder already knows that it exists
		cause = fmt.Errorf("%w: %s no longer has access", plumbing.ErrNotPermitted, record.Identity)
	}
	return hint.With(cause, fmt.Sprintf("ask %s to run aergo share add %s", owner, record.Identity))
}
