package simulator

import (
	"math/big"
	"slices"

	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/repo/key"
	"aergo/repo/object"
)

// rotationOracle recomputes the leaders, exclusions, convictions and records of a chain of instant with
// rotating leaders, from its specification. It draws orders with the [oracle] of dpos.
type rotationOracle struct {
	*oracle
	rules *instantRules
	place int

	next      []key.Public            // the delegates of the height after the next
	slot      uint64                  // of the last block
	revealed  map[key.Public][]uint64 // the slots in which each delegate has revealed a value
	locked    map[key.Public]uint64   // the stake of each convict at its conviction
	credits   map[key.Public]int      // the blocks that the engines have credited in this cycle
	isRegular bool                    // in this cycle no turn was missed, and no exclusion has ended
}

// seating returns the delegates that a block appoints, or nil if stakes elect them.
type seating func(*consensus.Block) []key.Public

// reviewRotation checks the final chain against the oracle, and returns the oracle after its last block.
func (r *instantRules) reviewRotation(w *world, appoints seating) *rotationOracle {
	g := *r.genesis
	g.Candidates = nil
	for _, c := range r.first.Ranking() {
		g.Candidates = append(g.Candidates, dpos.Registration{Key: c.Key, Anchor: c.Anchor, Stake: c.Stake})
	}
	o := &rotationOracle{
		oracle: newOracle(&g), rules: r, revealed: map[key.Public][]uint64{}, locked: map[key.Public]uint64{},
		credits: map[key.Public]int{}, isRegular: true,
	}
	o.next = o.seated

	var appointed []key.Public
	for _, b := range w.chainTo(w.finals[w.top]) {
		o.checkLead(b)
		if len(o.faults) > 0 {
			break
		}
		o.applyBody(b)
		o.passTurn(b)
		if set := appoints(b); set != nil {
			appointed = set
		}
		o.next = appointed
		if ranked := o.rank(o.election); appointed == nil {
			o.next = ascending(ranked[:min(len(ranked), g.Params.Seats)])
		}
	}
	for _, f := range o.faults {
		w.failf("%s", f)
	}
	r.reviewJail(w, o.oracle)
	return o
}

func (o *rotationOracle) leader(round uint64) key.Public {
	return o.order[(uint64(o.place)+round)%uint64(len(o.order))]
}

// checkLead checks who has made a block, what it reveals, and for whom it counts.
func (o *rotationOracle) checkLead(b *consensus.Block) {
	extra := object.NewReader(b.Extra)
	round := extra.Uint()
	leader := o.leader(round)
	isYielded := round == 0 && slices.Contains(o.rules.signers[vote{yield, b.Height, 0, object.Hash(b.Producer)}], leader)
	if b.Delegates != consensus.HashKeys(o.seated) || b.NextDelegates != consensus.HashKeys(o.next) {
		o.fault("height %d: names other delegates than were elected", b.Height)
		return
	}
	if b.Producer != leader && !isYielded {
		o.fault("height %d: made by %s in round %d, which %s leads", b.Height, b.Producer.Short(), round, leader.Short())
		return
	}

	var in object.Hash
	if len(b.Extra) > len(in) {
		in = extra.Hash()
	}
	o.checkReveal(b, in)
	o.checkTurn(b, round)
}

func (o *rotationOracle) checkReveal(b *consensus.Block, in object.Hash) {
	p, earlier := o.seats[b.Producer], o.revealed[b.Producer]
	if in.IsZero() {
		hasPaused := len(earlier) == 0 || o.slot > earlier[len(earlier)-1]+uint64(o.g.Params.Seats)
		if p.fresh == nil && hasPaused && len(earlier) < layers && o.rules.isHonestKey(b.Producer) {
			o.fault("height %d: an honest delegate withholds its in-value", b.Height)
		}
		return
	}
	if p.fresh != nil || object.Sum(in[:]) != p.in {
		o.fault("height %d: a second in-value in a cycle, or one that was not committed to", b.Height)
	}
	p.in, p.fresh = in, number(in)
	o.revealed[b.Producer] = append(earlier, b.Slot)
}

// checkTurn compares what the engines have told a governor about a block with the specification.
func (o *rotationOracle) checkTurn(b *consensus.Block, round uint64) {
	var missed, jailed []key.Public
	for _, k := range o.seated {
		if o.place == 0 && !slices.Contains(o.order, k) && !o.election.jailed[k] && k != b.Producer {
			missed = append(missed, k)
		}
	}
	for r := range min(round, uint64(len(o.order))) {
		missed = append(missed, o.leader(r))
	}
	for k := range o.election.jailed {
		jailed = append(jailed, k)
	}
	credited := o.leader(round)
	if o.seats[b.Producer].outUntil > 0 {
		credited = b.Producer
	}
	o.isRegular = o.isRegular && round == 0 && o.seats[b.Producer].outUntil == 0

	for i, t := range o.rules.turns[b.ID] {
		if t.Credited.IsZero() {
			t.Credited = b.Producer
		}
		isMiss := func(m consensus.Miss, k key.Public) bool { return m.Delegate == k }
		if t.Credited != credited || !slices.EqualFunc(t.Missed, missed, isMiss) || !slices.Equal(t.Jailed, ascending(jailed)) {
			o.fault("height %d: counts for %s with %d misses and %d convicts, want %s with %d and %d",
				b.Height, t.Credited.Short(), len(t.Missed), len(t.Jailed), credited.Short(), len(missed), len(jailed))
		}
		if i == 0 {
			o.credits[t.Credited]++
		}
	}
	o.isRegular = o.isRegular && len(o.rules.turns[b.ID]) > 0
}

// applyBody takes the convictions from a block's body, and the stakes from the simulation.
func (o *rotationOracle) applyBody(b *consensus.Block) {
	ops, err := dpos.DecodeOperations(b.EngineBody())
	if err != nil {
		o.fault("height %d: %v", b.Height, err)
	}
	for _, op := range ops {
		if op.Kind == dpos.OpConvict && !o.election.jailed[op.Key] {
			o.election.jailed[op.Key], o.locked[op.Key] = true, o.election.stakes[op.Key]
		}
	}
	for _, a := range o.rules.electorates[[2]object.Hash{b.Parent, b.Operations}].Accounts {
		o.election.stakes[a.Key] = a.Stake
	}
}

// passTurn moves on to the next leader, and to the next cycle if that is due.
func (o *rotationOracle) passTurn(b *consensus.Block) {
	round := object.NewReader(b.Extra).Uint()
	for r := range round {
		o.seats[o.leader(r)].outUntil = 1
	}
	o.seats[o.leader(round)].outUntil, o.seats[b.Producer].outUntil = 0, 0
	o.place += int(round) + 1
	o.slot = b.Slot
	if o.place < len(o.order) && slices.Equal(o.seated, o.next) {
		return
	}

	for _, k := range o.order {
		if o.isRegular && o.place == len(o.order) && o.credits[k] != 1 {
			o.fault("height %d: %d blocks of a cycle count for %s", b.Height, o.credits[k], k.Short())
		}
	}
	o.place, o.isRegular, o.credits = 0, true, map[key.Public]int{}

	sum := new(big.Int)
	for _, p := range o.seats {
		p.signature, p.fresh = new(big.Int).Xor(number(p.in), o.all), nil
		sum.Xor(sum, p.signature)
	}
	o.all, o.votes.deciding = sum, o.next
	before := o.reseat()
	o.arrange(o.producers(0, len(o.seated)), before)
}

func (r *instantRules) isHonestKey(k key.Public) bool {
	return slices.ContainsFunc(r.delegates, func(d delegate) bool { return d.signer.public == k && (d.fault == sound || d.fault == skewed) })
}

// settle waits for what a healed network owes its delegates, and then checks the chain.
func (r *instantRules) settle(w *world) {
	if !r.rotates {
		return
	}
	w.await("the convictions that sound delegates can prove", uint64(len(w.hosts))*r.allowance(w), func() bool {
		return !slices.ContainsFunc(w.hosts, r.awaitsConviction)
	})
	if len(w.violations) > 0 {
		return
	}

	o := r.reviewRotation(w, func(*consensus.Block) []key.Public { return nil })
	for _, h := range w.hosts {
		if !r.honest(h.index) || h.final != w.top {
			continue
		}
		for _, c := range h.engine.View().Candidates {
			if c.Jailed != o.election.jailed[c.Key] || c.Stake < o.locked[c.Key] {
				w.failf("host %d: %s has a stake of %d, where %d are locked; convicted: %t",
					h.index, c.Key.Short(), c.Stake, o.locked[c.Key], c.Jailed)
			}
		}
	}
}

// awaitsConviction reports whether a sound delegate has evidence against somebody who is not convicted yet,
// or still has a seat.
func (r *instantRules) awaitsConviction(h *host) bool {
	d, v := r.of(h.index), h.engine.View()
	return d.fault == sound && v.HasSeat(d.signer.public) && slices.ContainsFunc(v.Candidates, func(c consensus.Candidate) bool {
		return r.accusations[accusation{h.index, h.incarnation, c.Key}] && (!c.Jailed || v.HasSeat(c.Key))
	})
}

// noteTurn records how an honest host's engine describes the turn of a block.
func (c *cluster) noteTurn(w *world, host int, b *consensus.Block) {
	if t, ok := w.hosts[host].engine.Turn(&b.Header); ok && c.honest(host) {
		c.turns[b.ID] = append(c.turns[b.ID], t)
	}
}
