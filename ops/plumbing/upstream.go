package plumbing

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"aergo/internal/hint"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// DefaultRemote is the name that a clone gives to the repository it was made from.
const DefaultRemote ref.Name = "origin"

// An Upstream is the branch of a remote that a local branch tracks.
type Upstream struct {
	Remote ref.Name `json:"remote"`
	Branch ref.Name `json:"branch"`
}

// DefaultUpstream returns the upstream of a branch for which none was chosen.
func DefaultUpstream(branch ref.Name) Upstream { return Upstream{DefaultRemote, branch} }

// String returns the name of u as a revision.
func (u Upstream) String() string { return string(u.Remote + "/" + u.Branch) }

// UpstreamOf returns the upstream of a branch. Its remote need not exist.
func (c Config) UpstreamOf(b ref.Branch) Upstream {
	if u, ok := c.Upstreams[b.ID.String()]; ok && c.Remotes[u.Remote] != "" {
		return u
	}
	return DefaultUpstream(b.Name)
}

// SetUpstream makes b track u. It does not modify the map that c shares with its copies.
func (c *Config) SetUpstream(b ref.Branch, u Upstream) {
	all := map[string]Upstream{}
	maps.Copy(all, c.Upstreams)
	all[b.ID.String()], c.Upstreams = u, all
	if u == DefaultUpstream(b.Name) {
		delete(all, b.ID.String())
	}
}

// resolveUpstream resolves name@{upstream}.
func (r *Repository) resolveUpstream(ctx context.Context, rev string, b ref.Branch) (object.Hash, error) {
	u := r.Config().UpstreamOf(b)
	tracked, err := r.Refs.RemoteBranch(ctx, u.Remote, u.Branch)
	if errors.Is(err, ref.ErrNotFound) {
		err = hint.With(fmt.Errorf("%q: %w: branch %s tracks %s, which was never fetched", rev, ErrNoRevision, b.Name, u),
			"run aergo fetch, or choose another with aergo branch -u REMOTE/BRANCH")
	}
	return tracked.Head, err
}
