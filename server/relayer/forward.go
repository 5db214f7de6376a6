package relayer

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"aergo/bridge/fetchers"
	"aergo/bridge/links"
	"aergo/contract/link"
	"aergo/contract/link/via"
	"aergo/net/transfer"
	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
	"aergo/server/daemon/setting"
)

// Forwards reports whether this daemon lets the readers of a repository read the other ledger to which the
// named link of that repository leads.
func (s *Service) Forwards(repository, name string) bool {
	return setting.MatchesAny(s.Forward, repository+"/"+name)
}

// Open opens the ledger at the end of a route of links, for reading until ctx ends. The first link of the
// route belongs to the named repository, and the daemon at that link's address is asked to follow the
// remaining links. The caller checks access rights. The error wraps repo.ErrNoRepository if the route does
// not lead to a ledger.
func (s *Service) Open(ctx context.Context, repository string, route []string) (transfer.Repository, error) {
	if len(route) > via.MaxHops { // each hop takes a connection, and links may form a cycle
		return nil, fmt.Errorf("%w: a route has at most %d links", repo.ErrNoRepository, via.MaxHops)
	}

	c := fetchers.Client(nil, repo.Options{})
	c.From = s.overrides[repository]
	var first *link.Link
	err := s.host.Use(ctx, repository, func(r *repo.Repo) (err error) {
		c.API, c.Options = r, linkOptions(r)
		first, err = c.Link(ctx, route[0])
		return err
	})
	if errors.Is(err, links.ErrNoLink) {
		return nil, fmt.Errorf("%w: %w", repo.ErrNoRepository, err)
	}
	if err != nil {
		return nil, err
	}

	// A route of several links needs a daemon at the next ledger, because only a daemon can say whether that
	// ledger forwards requests over its own links.
	address := c.Address(first)
	isLedger := (first.Kind == link.Aergo || first.Kind == via.Name) && address != "" && address != links.Forwarded
	if !isLedger || len(route) > 1 && !links.IsDaemon(address) {
		return nil, fmt.Errorf("%w: link %s does not lead to a daemon", repo.ErrNoRepository, first.Name)
	}

	remote, done, err := c.Dial(ctx, strings.Join(append([]string{address}, route[1:]...), "/"))
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _, _ = done(), c.Close() }) // read-only, so errors do not matter
	return forwardedLedger{remote}, nil
}

// forwardedLedger is a read-only proxy for another daemon's repository. It is a transfer.Repository. Its
// readers check every hash and signature, so they need not trust this daemon.
type forwardedLedger struct{ repo.Remote }

// Objects implements transfer.Repository.
func (f forwardedLedger) Objects() repo.Source { return PublicSource{f.Remote.Objects()} }

// Merge implements transfer.Repository. It always refuses, since the other daemon would attribute the push to
// this daemon.
func (f forwardedLedger) Merge(context.Context, repo.Source, repo.RemoteMerge) (repo.RemoteMergeResult, error) {
	return repo.RemoteMergeResult{}, transfer.ErrDenied
}

// NoteLink implements exchange.Linkable.
func (f forwardedLedger) NoteLink(ctx context.Context, branch ref.Name) (exchange.Role, error) {
	if to, ok := f.Remote.(exchange.Linkable); ok {
		return to.NoteLink(ctx, branch)
	}
	return exchange.RoleOrigin, nil
}

// Attest implements repo.Attester.
func (f forwardedLedger) Attest(ctx context.Context, known repo.AttestRequest) (repo.Attestation, error) {
	if by, ok := f.Remote.(repo.Attester); ok {
		return by.Attest(ctx, known)
	}
	return repo.Attestation{}, nil
}

// PublicSource is a [repo.Source] that withholds the contents of private files. The wrapped source sends
// these contents if this daemon may read them, but that does not mean that the peers to which this daemon
// forwards objects may read them too.
type PublicSource struct{ repo.Source }

// Get implements repo.Source.
func (s PublicSource) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	data, err := s.Source.Get(ctx, h)
	if object.IsPrivatePiece(data) {
		return nil, fmt.Errorf("%s: %w", h, store.ErrNotFound)
	}
	return data, err
}
