package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/consensus/epoch"
	"aergo/consensus/solo"
	"aergo/internal/backoff"
	"aergo/internal/hint"
	"aergo/net/replica"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// The engines hand the seats to whoever is elected, and only a quorum of the new delegates could take that
// back. So the node that receives a change of the Directory first asks the delegates' nodes whether enough of
// them could sign afterwards. This protects operators from mistakes. It is no rule for blocks, since nodes
// cannot agree on who is online.

const (
	// quorumWait is how long a change waits for nodes that are just starting.
	quorumWait  = 5 * time.Second
	quorumPause = 200 * time.Millisecond
)

// council is a set of delegates, as it would be under some Directory.
type council struct {
	view   *directory.View
	engine string
	chains bool // the delegates need hash chains
	keys   []key.Public
}

// admitChange implements replica.Options.Admit. It refuses a change of the Directory after which the sitting
// delegates or their successors would lack a quorum.
func (m *membership) admitChange(ctx context.Context, s repo.Submission) error {
	before, after, err := admin.PreviewSigned(ctx, m.repo.Inside(), s)
	if err != nil {
		return err
	}
	status, err := m.node.Status(ctx)
	if err != nil {
		return err
	}

	sitting := council{view: after, engine: before.Network().EngineName(), chains: before.Network().UsesChains()}
	for _, seat := range status.Seats {
		sitting.keys = append(sitting.keys, seat.Key)
	}
	favourite := before.Owner.Key
	if sitting.engine == directory.Solo && len(sitting.keys) == 1 {
		favourite = sitting.keys[0]
	}
	was, next := nextCouncil(&before.View, sitting.keys, favourite, &status), nextCouncil(after, sitting.keys, favourite, &status)
	if err := checkValidity(was, next); status.Election == nil && err != nil {
		return err
	}
	if next.differsFrom(was) {
		if err := m.checkQuorum(ctx, before, next, true); err != nil {
			return err
		}
	}
	if sitting.differsFrom(council{&before.View, sitting.engine, sitting.chains, sitting.keys}) {
		return m.checkQuorum(ctx, before, sitting, false)
	}
	return nil
}

// nextCouncil returns the delegates that a Directory leads to, once its adopted amendments are in force.
// With the engine solo, favourite wins a tie.
func nextCouncil(v *directory.View, sitting []key.Public, favourite key.Public, status *replica.Status) council {
	settings := *v.Network()
	for _, a := range v.Amendments() {
		if amended, err := settings.With(a.Settings...); err == nil && a.Stage(0) == directory.Adopted {
			settings = amended
		}
	}
	c := council{view: v, engine: settings.EngineName(), chains: settings.UsesChains()}

	var convicted []key.Public
	for _, candidate := range status.Candidates {
		if candidate.Jailed {
			convicted = append(convicted, candidate.Key)
		}
	}
	electorate := epoch.ExcludeCandidates(v.Electorate(), convicted)
	switch {
	case status.Election != nil: // a governor's elections give new seats only to running nodes
		c.keys = slices.DeleteFunc(slices.Clone(sitting), func(k key.Public) bool { return v.KeyState(k) != directory.Current })
	case c.engine == directory.Solo && len(electorate.Elect(1)) > 0:
		c.keys = []key.Public{solo.ElectLeader(electorate, favourite)}
	default:
		c.keys = electorate.Elect(settings.Seats)
	}
	if len(c.keys) > 0 {
		return c
	}

	// Nobody else is elected, so the same people go on.
	for _, k := range sitting {
		if who := c.holderOf(k); who.Key != (directory.Key{}) {
			k = who.Key
		}
		c.keys = append(c.keys, k)
	}
	return c
}

// holderOf returns the present or former holder of a key.
func (c council) holderOf(k key.Public) *directory.Identity {
	if record, isKnown := c.view.Record(k); isKnown {
		return c.view.Identity(record.Identity)
	}
	return &directory.Identity{Name: k.Short()}
}

// anchorOf returns the anchor of the hash chain without which a delegate cannot sign, or zero.
func (c council) anchorOf(name string) object.Hash {
	if candidate := c.view.Candidate(name); candidate != nil && c.chains {
		return candidate.Anchor
	}
	return object.Hash{}
}

// differsFrom reports whether the councils differ in their keys, or in the nodes or the rules for them.
func (c council) differsFrom(other council) bool {
	return c.engine != other.engine || !slices.Equal(c.keys, other.keys) || slices.ContainsFunc(c.keys, func(k key.Public) bool {
		return !slices.Equal(peersOf(c.holderOf(k)), peersOf(other.holderOf(k))) || c.view.KeyState(k) != other.view.KeyState(k)
	})
}

// checkValidity refuses to limit the validity of a delegate. Its seat would outlast its right to seal.
func checkValidity(before, after council) error {
	isLimited := func(c council, k key.Public) bool { return c.holderOf(k).Since != 0 || c.holderOf(k).Until != 0 }
	for _, k := range after.keys {
		if isLimited(after, k) && !(isLimited(before, k) && slices.Contains(before.keys, k)) {
			name := after.holderOf(k).Name
			return hint.With(fmt.Errorf("%w: %s would be a delegate with a limited validity", directory.ErrBadChange, name),
				"a delegate resigns or is revoked, and cannot expire; to lift the limit, run aergo directory add "+name+" --since= --until=")
		}
	}
	return nil
}

// checkQuorum fails unless a quorum of c has running nodes with their keys. mustSeal is set if these keys
// must also be current.
func (m *membership) checkQuorum(ctx context.Context, before *directory.Directory, c council, mustSeal bool) error {
	needed := consensus.Quorum(len(c.keys))
	if c.engine == directory.Raft {
		needed = consensus.Majority(len(c.keys))
	}

	for began := time.Now(); ; {
		faults := make([]error, len(c.keys))
		var asking sync.WaitGroup
		for i, k := range c.keys {
			asking.Go(func() { faults[i] = m.checkDelegate(ctx, before, c, k, mustSeal) })
		}
		asking.Wait()

		var reasons []string
		for _, err := range faults {
			if err != nil {
				reasons = append(reasons, err.Error())
			}
		}
		if len(c.keys)-len(reasons) >= needed {
			return nil
		}
		mayCome := slices.ContainsFunc(faults, func(err error) bool { return errors.Is(err, errOffline) })
		if !mayCome || time.Since(began) > quorumWait || backoff.Sleep(ctx, quorumPause) != nil {
			return hint.With(fmt.Errorf("%w: it would stop the network: %d of %d delegates could sign, and %d must: %s",
				directory.ErrBadChange, len(c.keys)-len(reasons), len(c.keys), needed, strings.Join(reasons, "; ")), hintQuorum)
		}
	}
}

var errOffline = errors.New("is not connected")

const hintQuorum = "nothing was changed; start the missing nodes first, which aergo network status lists; " +
	"for a new key, run aergo network ticket with it on the delegate's machine, and then aergo network replace"

// checkDelegate returns why a key of c could not sign, or nil.
func (m *membership) checkDelegate(ctx context.Context, before *directory.Directory, c council, k key.Public, mustSeal bool) error {
	who, anchor := c.holderOf(k), object.Hash{}
	isNew := before.KeyState(k) == directory.Unknown
	if isNew {
		anchor = c.anchorOf(who.Name)
	}

	answer := m.askKey(ctx, who, k, anchor)
	if len(c.keys) == 1 && len(peersOf(who)) == 0 && m.hasKey(ctx, k, anchor) { // a sole delegate needs no address
		answer = replica.HasKey
	}
	switch {
	case mustSeal && c.view.KeyState(k) != directory.Current:
		return fmt.Errorf("%s would have no key", who.Name)
	case len(peersOf(who)) == 0 && answer != replica.HasKey:
		return fmt.Errorf("%s would have no address", who.Name)
	case answer == replica.NoAnswer:
		return fmt.Errorf("the node of %s %w", who.Name, errOffline)
	case answer == replica.LacksKey && !anchor.IsZero():
		return fmt.Errorf("the node of %s lacks the key %s, or the change lacks that key's ticket", who.Name, k.Short())
	case answer == replica.LacksKey:
		return fmt.Errorf("the node of %s lacks the key %s", who.Name, k.Short())
	}
	return nil
}
