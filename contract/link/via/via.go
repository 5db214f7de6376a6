// Package via implements links that reach a ledger through other ledgers. A trusted ledger has a row for each
// of its own links, holding the latest block that it has verified. A proof of that row therefore vouches for
// a block of the next ledger, and so on along the route: only the first ledger needs a direct link.
//
// A link on the route may be frozen, which means that it no longer follows the next ledger. That ledger may
// have abandoned the block at which the link stopped. So from edition 3 on, a proof of a frozen link's row
// also freezes the local link that uses the route. An administrator can pin the route to the block in that
// row. That is needed to recover rows from a ledger that has been dropped by an index, the ledger that lists
// where the rows of a split table are.
//
// The package fetches no proofs. Whether the route's first ledger can be trusted is decided by the direct
// link to that ledger.
package via

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/repo/object"
)

// Name is the name of the kind of link that this package implements.
const Name = "via"

// Limits for a link of the kind via.
const (
	MaxHops   = 4 // links on a route, this ledger's own included
	MaxRoutes = 4
)

// Route is one path of links to a ledger. A routed link stores its routes in [link.Link.Trust], separated by
// spaces. Each is written as main/child/leaf@SINCE or main/child/leaf@SINCE@PIN, from the fields Links,
// SinceMillis and Pin.
type Route struct {
	// Links are the names of the links along the route. The first is a link of this ledger, and each later
	// one is a link of the ledger that the previous link leads to.
	Links []string
	// SinceMillis is the time before which no block of the route's first ledger is accepted. That keeps out a
	// fork which was abandoned before the link was added or resumed.
	SinceMillis uint64
	// Pin allows a route to pass through frozen links, which no longer follow their ledgers. It is the ID of
	// the block at which the first such link must have stopped. If Pin is zero, no link of the route may be
	// frozen.
	Pin object.Hash
}

// Trust formats routes for storage in link.Link.Trust.
func Trust(routes []Route) string {
	texts := make([]string, len(routes))
	for i, r := range routes {
		texts[i] = r.String() + "@" + strconv.FormatUint(r.SinceMillis, 10)
		if !r.Pin.IsZero() {
			texts[i] += "@" + r.Pin.String()
		}
	}
	return strings.Join(texts, " ")
}

// Stopped returns a message which says that the named ledger on a route has frozen its link l, and so vouches
// for no later block.
func Stopped(ledger string, l *link.Link) string {
	return fmt.Sprintf("%s has stopped following %s at height %d: %.200s", ledger, l.Name, l.Height, l.Frozen)
}

func (r Route) String() string { return strings.Join(r.Links, "/") }

// Routes parses the routes stored in [link.Link.Trust]. The error is a *lang.Refusal.
func Routes(trust string) (all []Route, err error) {
	for text := range strings.FieldsSeq(trust) {
		names, since, _ := strings.Cut(text, "@")
		r := Route{Links: strings.Split(names, "/")}
		since, pin, _ := strings.Cut(since, "@")
		r.SinceMillis, _ = strconv.ParseUint(since, 10, 64) // CheckTrust writes this part
		if id, err := object.ParseHash(pin); err == nil {
			r.Pin = id
		}
		if len(r.Links) < 2 || len(r.Links) > MaxHops {
			return nil, lang.Refuse("a route has 2 to %d links, and %s has %d", MaxHops, names, len(r.Links))
		}
		for _, name := range r.Links {
			if err := link.CheckName(name); err != nil {
				return nil, err
			}
		}
		all = append(all, r)
	}
	if len(all) == 0 || len(all) > MaxRoutes {
		return nil, lang.Refuse("a link has 1 to %d routes", MaxRoutes)
	}
	return all, nil
}

// Kind implements link.Kind for links that reach a ledger through other ledgers. It verifies the first hop of
// a route with the field Kinds, the registry of all kinds of link, including this kind.
type Kind struct {
	Kinds  link.Kinds
	Ledger link.Ledger // reads the proofs of the further hops
}

// CheckTrust implements link.Kind.
func (Kind) CheckTrust(c *builtin.Call, l *link.Link) error {
	routes, err := Routes(l.Trust)
	if err != nil {
		return err
	}
	if l.Lineage.IsZero() || l.Branch == "" {
		return lang.Refuse("a link to a repository needs a lineage and a branch")
	}

	for i, r := range routes {
		first, err := firstLink(c, r)
		if err != nil {
			return err
		}
		routes[i].SinceMillis = first.TimeMillis
		if !c.Rules().GuardedRoutes {
			routes[i].Pin = object.Hash{}
		}
	}
	l.Trust = Trust(routes)
	return nil
}

// firstLink returns the link with which a route begins. It refuses a link of the kind via, which would hide
// further hops.
func firstLink(c *builtin.Call, r Route) (*link.Link, error) {
	first, err := link.Get(c, r.Links[0])
	if err == nil && first.Kind == Name {
		err = lang.Refuse("route %s begins with a link that itself goes via other links", r)
	}
	return first, err
}

// CheckRelied implements link.Indirect. It refuses if every route begins with a frozen link.
func (Kind) CheckRelied(in builtin.Host, l *link.Link) (refusal error) {
	if !in.Rules().GuardedRoutes {
		return nil
	}
	routes, err := Routes(l.Trust)
	if err != nil {
		return err
	}
	for _, r := range routes {
		first, err := link.Get(in, r.Links[0])
		switch {
		case err != nil:
			refusal = err
		case first.Frozen != "":
			refusal = lang.Refuse("%s goes via %s, and link %[2]s %s: %s", l.Name, first.Name, link.IsFrozen, first.Frozen)
		default:
			return nil
		}
	}
	return refusal
}

// Table implements link.Kind.
func (k Kind) Table(proof []byte) *lang.Table {
	p, err := DecodeProof(proof)
	if err != nil {
		return nil
	}
	return k.Ledger.Table(p.Hops[len(p.Hops)-1])
}

// Check implements link.Kind.
func (k Kind) Check(c *builtin.Call, l *link.Link, proof []byte) (*link.Facts, error) {
	p, r, err := routeOf(l, proof)
	if err != nil {
		return nil, err
	}
	if _, err := firstLink(c, r); err != nil {
		return nil, err
	}
	_, f, err := k.Kinds.Verify(c, r.Links[0], p.Hops[0])
	if err != nil {
		return nil, err
	}
	if f.TimeMillis < r.SinceMillis {
		return nil, lang.Refuse("block %d of %s is from before link %s was added or resumed", f.Height, r.Links[0], l.Name)
	}

	var next *link.Link
	mayBeFrozen := !c.Rules().GuardedRoutes
	for i := 1; i < len(r.Links); i++ {
		if next, err = linkIn(f, r.Links[i-1], r.Links[i]); err != nil {
			return nil, err
		}
		if next.Frozen != "" && !mayBeFrozen {
			if next.ID != r.Pin {
				return &link.Facts{Block: l.Block, Contradiction: Stopped(r.Links[i-1], next)}, nil
			}
			mayBeFrozen = true // the pinned block fixes the rest of the route
		}
		if f, err = k.open(c, next, p.Hops[i]); err != nil {
			return nil, err
		}
		if f.ID != next.ID && i < len(r.Links)-1 {
			return nil, lang.Refuse("the proof is not about the block of %s that %s has followed", next.Name, r.Links[i-1])
		}
	}

	switch {
	case next.Lineage != l.Lineage || next.Branch != l.Branch:
		return nil, lang.Refuse("route %s does not lead to the ledger of link %s", r, l.Name)
	case f.ID != l.ID && next.Height-f.Height < l.Depth:
		return nil, lang.Refuse("link %s accepts a block only after %d more have followed it", l.Name, l.Depth)
	}
	f.Contradiction = l.ConflictWith(f.Block)
	return f, nil
}

// routeOf decodes a proof, and returns it with the route of l that it follows.
func routeOf(l *link.Link, proof []byte) (*Proof, Route, error) {
	routes, err := Routes(l.Trust)
	if err != nil {
		return nil, Route{}, err
	}
	if p, err := DecodeProof(proof); err == nil {
		at := slices.IndexFunc(routes, func(r Route) bool { return r.String() == p.Route && len(r.Links) == len(p.Hops) })
		if at >= 0 {
			return p, routes[at], nil
		}
	}
	return nil, Route{}, lang.Refuse("this is not a proof for link %s", l.Name)
}

// linkIn returns the link with the given name from f, the proven rows of another ledger. The argument ledger
// is that ledger's name, for the refusal if the link does not exist.
func linkIn(f *link.Facts, ledger, name string) (*link.Link, error) {
	row, err := f.Row(link.Table, lang.OfText(name))
	if err == nil && (row == nil || !f.IsBuiltIn) {
		err = lang.Refuse("%s has no link %s", ledger, name)
	}
	return link.Of(row), err
}

// open verifies a proof about a block of the other ledger, and returns the proven facts. The block must be
// the block up to which l follows that ledger, or one of its ancestors.
func (k Kind) open(c *builtin.Call, l *link.Link, proof []byte) (*link.Facts, error) {
	p, err := k.Ledger.DecodeProof(proof)
	if err != nil || len(p.Headers) == 0 || object.Sum(p.Headers[0]) != l.ID {
		return nil, lang.Refuse("%s is followed up to height %d, and the proof does not begin there", l.Name, l.Height)
	}
	_, last, chain, err := p.Descend(l.Lineage)
	if err != nil {
		return nil, err
	}

	id := object.Sum(p.Headers[len(p.Headers)-1])
	if err := p.CheckStatement(c, l, id); err != nil {
		return nil, err
	}
	f, err := p.Open(id, last)
	if err != nil {
		return nil, err
	}
	f.Chain = chain
	return f, nil
}
