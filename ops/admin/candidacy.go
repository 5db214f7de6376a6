package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/consensus/hashchain"
	"aergo/internal/hint"
	"aergo/ops/access"
	"aergo/ops/plumbing"
	"aergo/repo/object"
)

// fillDefaults returns changes with the defaults filled in: the author's name, and the first value (the
// anchor) of the author's hash chain; see package hashchain. It suspends a candidate whose new key has no
// chain. It fails unless the author is an administrator
// at time atMillis, or has an identity in the Directory of a network.
func fillDefaults(d *directory.Directory, author branch.Signer, atMillis uint64, changes []directory.Change) ([]directory.Change, error) {
	if d.Network() == nil && !slices.ContainsFunc(changes, func(c directory.Change) bool { return c.Found != nil }) &&
		slices.ContainsFunc(changes, func(c directory.Change) bool { return c.NeedsNetwork() }) {
		return nil, directory.ErrNoNetwork
	}
	name := ""
	if who := d.Holder(author.Identity.Key, atMillis); who != nil {
		name = who.Name
	} else if author.Identity.Key == d.Owner.Key {
		name = d.Owner.Name
	}
	admin := access.Allows(d, author.Identity.Key, access.Administer, access.AllBranches, atMillis)
	// Refuse the change here: delegates would drop a change by an author without permission, and the author
	// would wait forever.
	if !admin && d.WritesOwn(author.Identity.Key, atMillis) == nil {
		return nil, notAdminError(author.Identity)
	}
	out := slices.Clone(changes)
	for i := range out {
		c := &out[i]
		switch {
		case c.Found != nil && c.Found.Anchor.IsZero() && name == d.Owner.Name:
			c.Found = new(*c.Found)
			c.Found.Anchor = hashchain.AnchorOf(author.Private, d.Lineage, 0)
		case c.Candidate != nil:
			candidate := *c.Candidate
			candidate.Name = cmp.Or(candidate.Name, name)
			if candidate.Anchor.IsZero() && !candidate.Resigned && candidate.Name == name {
				candidate.Anchor = currentAnchor(d, author, name)
			}
			c.Candidate = &candidate
		case c.Vote != nil:
			c.Vote = new(*c.Vote)
			c.Vote.Name = cmp.Or(c.Vote.Name, name)
		case c.Name != nil:
			c.Name = new(*c.Name)
			c.Name.Identity = cmp.Or(c.Name.Identity, name)
		case c.Propose != nil:
			c.Propose = new(*c.Propose)
			c.Propose.By = name
		case c.Ballot != nil:
			c.Ballot = new(*c.Ballot)
			c.Ballot.Name = name
		}
	}
	if d.NeedsChains(atMillis) {
		for _, k := range d.KeysWithoutChain(out) {
			out = append(out, directory.Change{Candidate: new(directory.Suspension(k.Name))})
		}
	}
	return out, nil
}

// currentAnchor returns the anchor (the first value of a hash chain) that the named candidate has registered,
// if that chain is derived from the author's key. Otherwise, for example after a key rotation, it returns the
// anchor of the first chain derived from that key.
func currentAnchor(d *directory.Directory, author branch.Signer, name string) object.Hash {
	first := hashchain.AnchorOf(author.Private, d.Lineage, 0)
	for _, c := range d.Candidates() {
		if c.Name != name || c.Anchor == first || c.IsSuspended() {
			continue
		}
		if hashchain.IsOwn(author.Private, d.Lineage, c.Anchor) {
			return c.Anchor
		}
	}
	return first
}

// ErrNoChain is wrapped, beside directory.ErrBadChange, if a key would be electable without its hash chain.
var ErrNoChain = errors.New("a candidate's new key needs its own hash chain")

// CheckCandidates fails if a signed change of the Directory could stop its network. It reports whether the
// change retires a candidate's key. A delegate puts at most one such change into a block.
//
// Before a node passes such a change on, it checks that a quorum remains. Two that are harmless alone can
// together take the quorum, so the second is a conflict, and is signed and checked again.
func CheckCandidates(ctx context.Context, r *plumbing.Repository, a *branch.AcceptedBatch) (retires bool, _ error) {
	l, err := r.Ledger(ctx)
	if err != nil {
		return false, err
	}
	d := l.Directory
	if d.Network() == nil || !slices.ContainsFunc(a.Chunks, directory.MayChangeStanding) {
		return false, nil
	}
	after, err := previewDirectory(ctx, r, l, a)
	if err != nil {
		return false, plumbing.Ignore(err, directory.ErrInvalid) // the ledger will refuse an invalid change
	}

	was, will := d.StandingKeys(), after.StandingKeys()
	for name, k := range will {
		old := d.Candidate(name)
		keepsAnchor := old != nil && old.Anchor == after.Candidate(name).Anchor
		if keepsAnchor && (old.IsSuspended() || d.Identity(name).Key != k) && d.NeedsChains(r.Now()) {
			return false, hint.With(fmt.Errorf("%s: %w: %w", name, directory.ErrBadChange, ErrNoChain),
				"run aergo network ticket with the new key, and then aergo network replace "+name+" --by TICKET")
		}
	}
	for name, k := range was {
		retires = retires || will[name] != k
	}
	if !retires {
		return false, nil
	}

	seen, err := l.DirectoryAt(ctx, a.Batch.Mark.Block)
	if err != nil {
		return false, err
	}
	if !maps.Equal(seen.StandingKeys(), was) {
		return false, fmt.Errorf("%w: the candidates have changed since it was signed", branch.FaultDirectoryConflict)
	}
	return true, nil
}
