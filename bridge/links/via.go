package links

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/via"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo"
)

// Forwarded is the address of a link with routes whose proofs all come from the daemon of a route's first
// link. Each daemon on the route asks the next, so none needs to reach any but its neighbours.
const Forwarded = "route:"

// ErrNotForwarded says that the address Forwarded leads to no daemon.
var ErrNotForwarded = problem.Usagef("use it for a link with --via whose route begins at an aergo:// or https:// address",
	"the address "+Forwarded+" needs a route that begins at a daemon")

// provenRoute is the current state of a route: the proof of all hops but the last, and the links on it.
type provenRoute struct {
	proof via.Proof
	links []*link.Link
	entry string // address of the daemon that forwards for the whole route; empty if each ledger is asked itself
}

// address returns where the last ledger of the route is asked, given its own address.
func (w *provenRoute) address(own string) string {
	if w.entry == "" {
		return own
	}
	parts := []string{w.entry}
	for _, l := range w.links[1:] {
		parts = append(parts, l.Name)
	}
	return strings.Join(parts, "/")
}

func (w *provenRoute) last() *link.Link { return w.links[len(w.links)-1] }

// OpenVia is the Opener of the kind via.Name. Its Source is a *Ledger, at the newest block that one of the
// routes vouches for.
func OpenVia(ctx context.Context, c *Client, l *link.Link) (Source, error) {
	routes, err := via.Routes(l.Trust)
	if err != nil {
		return nil, err
	}

	var best *provenRoute
	var failed error
	for _, r := range routes {
		w, err := c.walk(ctx, r, c.Address(l) == Forwarded)
		if err == nil {
			err = w.checkDestination(l)
		}
		if failed = cmp.Or(failed, err); err == nil && (best == nil || w.last().Height > best.last().Height) {
			best = w
		}
	}
	if best == nil {
		return nil, failed
	}

	s, err := c.openFollowed(ctx, best.address(c.Address(l)), best.last())
	if err != nil {
		return nil, err
	}
	s.way, s.client, s.trailTo = best, c, l

	// A route that is behind the link is no contradiction: another one may have brought it there.
	if err = s.descend(ctx, l, c.NowMillis()); err == nil && s.head.Height < l.Height {
		err = s.checkContradiction(l)
	} else if err == nil {
		err = s.checkOwnerHistory(ctx, l)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// walk reads and proves the links of a route, each in the ledger that the one before leads to.
func (c *Client) walk(ctx context.Context, r via.Route, forwarded bool) (*provenRoute, error) {
	first, err := c.Link(ctx, r.Links[0])
	if err != nil {
		return nil, err
	}

	w := &provenRoute{proof: via.Proof{Route: r.String()}, links: []*link.Link{first}}
	if forwarded {
		w.entry = c.Address(first)
		if !IsDaemon(w.entry) {
			return nil, fmt.Errorf("link %s: %w", first.Name, ErrNotForwarded)
		}
	}

	s, err := c.Open(ctx, first)
	for _, name := range r.Links[1:] {
		if err == nil && len(w.links) > 1 {
			s, err = c.openFollowed(ctx, w.address(w.last().Address), w.last())
		}
		if err != nil {
			return nil, err
		}
		err = errors.Join(w.addHop(ctx, s, name), s.Close())
	}
	return w, err
}

// IsDaemon reports whether an address is a daemon's, and not that of a folder or an object store.
func IsDaemon(address string) bool {
	scheme, _, _ := strings.Cut(address, "://")
	return scheme != address && (scheme == "aergo" || scheme == "https" || scheme == "http")
}

// addHop appends a link that the last ledger of the route has.
func (w *provenRoute) addHop(ctx context.Context, from Source, name string) error {
	s, ok := from.(*Ledger)
	if !ok {
		return hint.With(fmt.Errorf("link %s: %w: it does not point to a repository", w.last().Name, errors.ErrUnsupported),
			"aergo link lists the links; choose one that points to a repository")
	}

	var next *link.Link
	key := []lang.Value{lang.OfText(name)}
	err := s.Records(ctx, link.Table, key, func(r link.Record) error {
		next = link.Of(r)
		return nil
	})
	switch {
	case err != nil:
		return err
	case next == nil:
		return fmt.Errorf("%q of %s at height %d: %w", name, w.last().Name, s.block.Height, ErrNoLink)
	case next.State.IsZero():
		return hint.With(fmt.Errorf("%s: %w: %s has not fetched any of its commits yet", name, ErrTooEarly, w.last().Name),
			"run aergo link follow "+name+" in "+w.last().Name+", or ask its operator to; then try again")
	}

	proof, err := s.Prove(ctx, link.Table, key)
	w.proof.Hops, w.links = append(w.proof.Hops, proof), append(w.links, next)
	return err
}

// checkDestination returns an error if the route leads to another ledger than that of a link.
func (w *provenRoute) checkDestination(l *link.Link) error {
	if to := w.last(); to.Lineage != l.Lineage || to.Branch != l.Branch {
		return hint.With(
			fmt.Errorf("%s: %w: route %s leads to branch %s of lineage %s",
				l.Name, ErrUntrusted, w.proof.Route, to.Branch, to.Lineage.Short()),
			"a link on that route now points to another ledger; ask its operator to restore it, or add your link again with another --via")
	}
	return nil
}

// openFollowed opens the repository at an address, at the block that a link of another ledger has followed.
func (c *Client) openFollowed(ctx context.Context, address string, l *link.Link) (s *Ledger, err error) {
	s = &Ledger{}
	if s.Remote, s.done, err = c.Dial(ctx, address); err != nil {
		return nil, err
	}
	if s.head, err = s.header(ctx, l.ID); err != nil {
		return nil, errors.Join(fmt.Errorf("block %d of %s: %w", l.Height, l.Name, err), s.Close())
	}

	s.block, s.proof.Headers = s.head, [][]byte{s.head.raw}
	s.State = StateOf(s.Remote.Objects(), s.head.State)
	return s, nil
}

// encode returns a proof about the ledger as its link takes it.
func (s *Ledger) encode(p *link.Proof) []byte {
	if s.way == nil {
		return p.Encode()
	}
	whole := via.Proof{Route: s.way.proof.Route, Hops: append(append([][]byte{}, s.way.proof.Hops...), p.Encode())}
	return whole.Encode()
}

// Held returns why the ledgers on the route vouch for no later block. It is empty if they may, or if
// the link has no route.
func (s *Ledger) Held() string {
	for i := 1; s.way != nil && i < len(s.way.links); i++ {
		if l := s.way.links[i]; l.Frozen != "" {
			return fmt.Sprintf("%s has stopped following %s at height %d: %s", s.way.links[i-1].Name, l.Name, l.Height, l.Frozen)
		}
	}
	return ""
}

// DiscoverVia makes a link use the given routes, each written as main/child/leaf, and fills in its missing
// lineage, branch and address. A route may begin with a link that has routes itself. The error wraps
// ErrUntrusted unless all lead to one ledger.
func (c *Client) DiscoverVia(ctx context.Context, l *link.Link, texts ...string) error {
	texts, err := c.expandRoutes(ctx, texts)
	if err != nil {
		return err
	}
	l.Kind, l.Trust = via.Name, strings.Join(texts, " ")
	routes, err := via.Routes(l.Trust)
	if err != nil {
		return fmt.Errorf("%w: %w", repo.ErrRefused, err)
	}

	for _, r := range routes {
		w, err := c.walk(ctx, r, c.Address(l) == Forwarded)
		if err != nil {
			return err
		}
		to := w.last()
		l.Lineage, l.Branch, l.Address = cmp.Or(l.Lineage, to.Lineage), cmp.Or(l.Branch, to.Branch), cmp.Or(l.Address, to.Address)
		if err := w.checkDestination(l); err != nil {
			return err
		}
	}
	return nil
}

// expandRoutes expands each route that begins with a link which has routes itself.
func (c *Client) expandRoutes(ctx context.Context, texts []string) (all []string, err error) {
	for _, text := range texts {
		name, rest, _ := strings.Cut(text, "/")
		first, err := c.Link(ctx, name)
		if err != nil {
			return nil, err
		}
		if first.Kind != via.Name {
			all = append(all, text)
			continue
		}

		routes, _ := via.Routes(first.Trust) // which the contract has read
		for _, r := range routes {
			all = append(all, r.String()+"/"+rest)
		}
	}
	return all, nil
}
