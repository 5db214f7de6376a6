package daemon

import (
	"context"
	"errors"
	"fmt"
	"path"

	"aergo/internal/hint"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/ref"
	"aergo/server/daemon/setting"
)

// Request describes the access that a peer asks for.
type Request struct {
	Who        key.Public // the key that the peer has proved to hold
	Repository string
	Action     transfer.Action
	Branch     ref.Name // the branch to write to

	byToken bool // Who is the key that a token names; see findSuccessor
}

// Rights authorizes requests for a repository. It follows the repository's Directory, and additionally lets
// everybody read some repositories.
type Rights struct {
	Readable []string // repository name patterns, for path.Match
}

// Allow returns nil if a request is allowed, and otherwise an error that wraps transfer.ErrDenied and gives
// the reason, for the log.
func (a Rights) Allow(ctx context.Context, r *repo.Repo, req Request) error {
	if req.Action == transfer.Write {
		err := r.MayPush(ctx, req.Who, string(req.Branch))
		if errors.Is(err, repo.ErrNoRepository) {
			err = hint.With(fmt.Errorf("branch %s: %w: key %s has no write access", req.Branch, repo.ErrNotPermitted, req.Who.Short()),
				"ask an administrator to run aergo directory grant NAME write")
		}
		return asDenial(err)
	}
	err := r.MayRead(ctx, req.Who)
	if !errors.Is(err, repo.ErrNoRepository) {
		return err
	}
	if setting.MatchesAny(a.Readable, req.Repository) {
		return nil
	}
	return hint.With(fmt.Errorf("%w: key %s has no read access", transfer.ErrDenied, req.Who.Short()),
		"ask an administrator to run aergo directory grant NAME read")
}

// asDenial turns a refusal by the Directory into one that a transfer.Server recognises.
func asDenial(err error) error {
	if errors.Is(err, repo.ErrNotPermitted) {
		return fmt.Errorf("%w: %w", transfer.ErrDenied, err)
	}
	return err
}

func checkPatterns(patterns []string) error {
	for _, p := range patterns {
		if _, err := path.Match(p, ""); err != nil {
			return fmt.Errorf("readable: %w: %q is not a valid pattern, such as shop or shop-*", ErrBadSetting, p)
		}
	}
	return nil
}
