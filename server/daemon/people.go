package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"

	"aergo/consensus/directory"
	"aergo/net/transfer"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/server/gateway"
	"aergo/server/people"
)

// This file checks requests against the host's registry of people (its user accounts). The rest of sign-in is
// in server/people/signin.

// allow authorizes every request for a repository: first against the host's registry of people, then by
// Rights.
func (d *Daemon) allow(ctx context.Context, r *repo.Repo, req Request) error {
	if req.byToken {
		req.Who = d.findSuccessor(ctx, r, req.Who)
	}
	if err := d.people.Follower().Admit(ctx, req.Repository, r, req.Who, req.Action == transfer.Write); err != nil {
		return asDenial(err)
	}
	if req.Action == transfer.Read {
		req.Who = d.findReader(ctx, r, req.Who)
	}
	return Rights{Readable: d.opts.Settings.Readable}.Allow(ctx, r, req)
}

// findReader returns the key whose right to read counts for k. That is k, unless k is the key of a token and
// the repository could not list it, as in a network that the daemon does not administer.
func (d *Daemon) findReader(ctx context.Context, r *repo.Repo, k key.Public) key.Public {
	registry := d.people.Registry()
	if registry.TokenOfKey(k).Token == "" {
		return k
	}
	dir, unreadable := r.Inside().CurrentDirectory(ctx)
	if p, _ := registry.ByKey(k); p != nil && unreadable == nil && dir.KeyState(k) == directory.Unknown {
		return p.Key
	}
	return k
}

// allowByName authorizes a request as allow does, but first opens the repository that the request names.
func (d *Daemon) allowByName(ctx context.Context, req Request) error {
	return d.hosting.Use(ctx, req.Repository, func(r *repo.Repo) error { return d.allow(ctx, r, req) })
}

// ChangeDirectory implements repo.API. A grant may name one of the host's people whom the Directory does not
// list yet.
func (d *socketRepo) ChangeDirectory(ctx context.Context, req repo.DirectoryChange) (out repo.DirectoryChangeResult, err error) {
	if req.Changes, err = d.daemon.people.CompleteGrants(ctx, d.Repo, req.Changes); err != nil {
		return out, err
	}
	return d.Repo.ChangeDirectory(ctx, req)
}

// syncDirectory waits until a repository's Directory reflects the host's registry of people, so that
// signatures of revoked people no longer count.
func (d *Daemon) syncDirectory(ctx context.Context, repository string) error {
	registry := d.people.Registry()
	if _, err := registry.Last(); err != nil || registry.IsEmpty() {
		return err
	}
	return d.hosting.Use(ctx, repository, func(r *repo.Repo) error { return d.people.Follower().Sync(ctx, repository, r) })
}

// identifyToken returns the identity that a token belongs to: one of the host's people, or an identity for
// which the operator has made a token. The error wraps gateway.ErrBadToken if the token is unknown or no
// longer valid.
func (d *Daemon) identifyToken(token string) (object.Identity, error) {
	registry := d.people.Registry()
	p, err := registry.ByToken(token)
	if err != nil {
		return object.Identity{}, err
	}
	if p != nil {
		return p.Identity(), nil
	}

	line, known, err := TokensOf(d.opts.Settings.Root).find(token)
	who := line.identity
	if err == nil && known {
		p, err = registry.ByName(who.Name)
	}
	if err == nil && (!known || registry.IsTooOld(line.added) || p != nil && !p.IsActive() || d.isRevoked(who.Key)) {
		err = gateway.ErrBadToken
	}
	return who, err
}

// isRevoked reports whether a key belonged to one of the host's people and has been revoked. If the registry
// of people cannot be read, every key counts as revoked.
func (d *Daemon) isRevoked(k key.Public) bool {
	p, err := d.people.Registry().ByKey(k)
	return err != nil || p != nil && !p.Has(k)
}

// checkTokenKey refuses what the key of an ended token has signed, whoever brings it. A Directory still gives
// that key its person's rights while it signs an open proposal.
func (d *Daemon) checkTokenKey(s repo.Submission) error {
	if k := proposal.SignerOf(s); d.isRevoked(k) && d.people.Registry().TokenOfKey(k).Token != "" {
		return fmt.Errorf("%w: the token that has signed this is no longer valid", repo.ErrNotPermitted)
	}
	return nil
}

// authenticate is like identifyToken, and also arranges for the request or connection of ctx to be cut when
// the token becomes invalid. It records the attempt for the audit, unless the token was never valid.
func (d *Daemon) authenticate(ctx context.Context, token string) (object.Identity, error) {
	who, err := d.identifyToken(token)
	if err == nil {
		d.conns.watch(ctx, func() bool {
			_, err := d.identifyToken(token)
			return err == nil
		})
	}

	use := tokenUse{token: people.Parent{Person: who.Name, Token: people.TokenID(token)}, what: "sign in"}
	if errors.Is(err, gateway.ErrBadToken) {
		use.token.Person, use.refusal = cmp.Or(who.Name, d.people.Registry().OwnerOfToken(token)), "ended"
	}
	d.recordUse(ctx, use, nil)
	return who, err
}

// session returns the identity that is signed in to the browser which sent the request. It arranges for the
// request's connection to be closed when that sign-in session ends.
func (d *Daemon) session(r *http.Request) (object.Identity, error) {
	p, err := d.people.Session(r)
	if p == nil {
		return object.Identity{}, err
	}

	cookies := &http.Request{Header: http.Header{"Cookie": slices.Clone(r.Header["Cookie"])}}
	d.conns.watch(r.Context(), func() bool {
		p, _ := d.people.Session(cookies)
		return p != nil
	})
	return p.Identity(), nil
}

// dropTokensOfLeavers removes the tokens that the operator made for people who have left, so that restoring a
// person does not revive them.
func (d *Daemon) dropTokensOfLeavers() {
	_, err := TokensOf(d.opts.Settings.Root).remove(func(who object.Identity) bool {
		p, _ := d.people.Registry().ByName(who.Name)
		return p != nil && p.Left
	})
	if err != nil {
		d.log.Error("tokens", "error", err)
	}
}

// keysFor returns a keyring that contains the private key of who. The error wraps key.ErrNoKey if the daemon
// does not hold that key.
func (d *Daemon) keysFor(ctx context.Context, who object.Identity, repository string, own *key.Keyring) (*key.Keyring, error) {
	p, err := d.people.Registry().ByKey(who.Key)
	if err != nil {
		return nil, err
	}
	if p != nil && p.Kept && p.Identity() == who { // the registry has the key
		private, err := d.people.Registry().PrivateKey(ctx, p)
		return own.With(who.Name, private), err
	}

	if p != nil && !p.Has(who.Key) {
		return nil, fmt.Errorf("key of %s: %w", who.Name, key.ErrNoKey)
	}
	if private, err := own.Load(ctx, who.Name); err == nil && private.Public() == key.Public(who.Key) {
		return own, nil
	}
	private, err := d.loadNewKey(ctx, who, repository, own)
	return own.With(who.Name, private), err
}

// Keys implements service.Host.
func (h *serviceHost) Keys() (*key.Keyring, error) {
	opts, err := h.d.opts.Repository(filepath.Join(h.Root(), ownFolder))
	return opts.Keys, err
}

// Peek implements service.Host.
func (h *serviceHost) Peek(ctx context.Context, repository string, fn func(*repo.Repo) error) error {
	if !slices.Contains(h.d.repositories.Open(), repository) {
		defer h.d.repositories.drop(repository, func(o *openRepo) bool { return o.users == 0 })
	}
	return h.Use(ctx, repository, fn)
}

// Govern implements service.Host.
func (h *serviceHost) Govern(
	ctx context.Context, who object.Identity, repository string, req repo.DirectoryChange,
) (out repo.DirectoryChangeResult, err error) {
	govern := func(r *repo.Repo) error {
		if !r.IsDelegated() {
			out, err = r.ChangeDirectory(ctx, req)
		} else if m := h.d.networks.await(ctx, repository); m != nil {
			out, err = m.node.Govern(ctx, r, req)
		} else {
			err = errors.Join(repo.ErrDelegated, ctx.Err())
		}
		return err
	}

	if who == (object.Identity{}) {
		err = h.Use(ctx, repository, func(r *repo.Repo) error { return h.asOwner(ctx, r, repository, govern) })
	} else {
		err = h.UseAs(ctx, who, repository, "directory", govern)
	}
	return out, err
}

// asOwner runs fn with a repository that signs as its owner or, in a network, as the daemon, to change the
// Directory.
func (h *serviceHost) asOwner(ctx context.Context, r *repo.Repo, repository string, fn func(*repo.Repo) error) error {
	opts, err := h.d.optionsByName(repository, "directory")
	if err != nil {
		return err
	}
	if !r.IsDelegated() {
		opts.Identity = r.Inside().Config().Owner
	}
	return actAs(ctx, r, opts, fn)
}
