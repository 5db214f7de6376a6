package simulator

import (
	"bytes"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/consensus/term"
	"aergo/repo/key"
	"aergo/repo/object"
)

// governed implements the interface [protocol] for a simulated cluster whose delegates are elected by a
// contract. It uses package term to count terms and hold elections, as a real node does. It wraps the
// protocol of a consensus engine, which still decides when blocks are made and how faulty delegates behave.
//
// Every host checks every block with its own engine, but contracts run only once per block, because they are
// most of the cost. Other tests check that contracts are deterministic.
type governed struct {
	protocol
	cluster  *cluster
	economy  *economy
	chain    consensus.Protocol
	schedule term.Schedule
	electors consensus.Electorate

	states    map[object.Hash]*governedState // the state after each valid block
	refused   map[object.Hash]bool
	batches   map[object.Hash][]batch // by the content of a block
	isByRules map[object.Hash]bool    // whether each block was built by the rules
	pools     map[[2]int]*term.Pool   // by host and incarnation, since a crash empties a pool
}

// governedState is the state after a block.
type governedState struct {
	roll      *term.Roll
	election  *term.Election
	contracts *contractState
}

func (g *governed) pool(h *host) *term.Pool {
	at := [2]int{h.index, h.incarnation}
	if g.pools[at] == nil {
		g.pools[at] = term.NewPool(g.chain, verifier{})
	}
	return g.pools[at]
}

// head returns the state after the head of a running host.
func (g *governed) head(h *host) *governedState { return g.states[h.engine.Status().Head] }

func (g *governed) hasWork(h *host) bool {
	s := g.head(h)
	return g.pool(h).HasWork(s.roll, s.election, h.clock())
}

// announce sends a host's signed heartbeat ([term.Presence]) to all hosts, now and at each interval from now
// on.
func (g *governed) announce(h *host) {
	w := h.w
	w.schedule(term.PresenceSlots*slotMillis, h.index, 0, g.announce)
	if h.engine == nil || g.cluster.of(h.index).fault == silent {
		return
	}

	presence := term.SignPresence(g.cluster.of(h.index).signer, g.cluster.genesis.Lineage, h.clock())
	receive := func(to *host) {
		if to.engine != nil {
			g.pool(to).AddPresence(presence, g.head(to).election, to.clock())
		}
	}
	receive(h)
	for _, to := range w.hosts {
		if to != h && h.linked(to.index) && to.linked(h.index) {
			for _, delay := range w.delays(h.index, to.index) {
				w.schedule(delay, to.index, 0, receive)
			}
		}
	}
}

func (g *governed) observe(w *world, host int, out consensus.Output) {
	if conviction, ok := out.(consensus.ConvictionEvent); ok {
		g.pool(w.hosts[host]).AddEvidence(conviction.Evidence)
	}
	g.protocol.observe(w, host, out)
}

func (g *governed) valid(b *consensus.Block) bool { return !g.refused[b.ID] && g.protocol.valid(b) }

// countHeader returns the state after a block's parent, with the block's header added to the record of terms
// and seats ([term.Roll]). It returns false if the host can no longer build on that parent.
func (g *governed) countHeader(h *host, header *consensus.Header) (governedState, bool) {
	turn, ok := h.engine.Turn(header)
	if !ok {
		return governedState{}, false
	}

	s := *g.states[header.Parent]
	if s.roll == nil {
		s.roll = term.Begin(g.schedule, header, nil)
	}
	s.roll = s.roll.Count(header, turn)
	return s, true
}

// build lets the engine's protocol make a block, and adds batches, the governor's calls, and the data that
// package term puts into the block's body (the rider).
func (g *governed) build(w *world, host int, p consensus.Produce) *consensus.BuildResult {
	h := w.hosts[host]
	hasWork := g.hasWork(h)
	p.Rests = p.Rests && !hasWork
	built := g.protocol.build(w, host, p)
	if built == nil || built.Raw == nil {
		return built
	}

	header, _ := consensus.DecodeHeader(built.Raw) // build has just encoded it
	s, ok := g.countHeader(h, header)
	if !ok {
		w.failf("host %d: is asked for a block on %s, whose turn it cannot describe", host, header.Parent.Short())
		return nil
	}
	if hasWork && header.Content.IsZero() {
		header.Content = object.Sum(fmt.Appendf(nil, "chore %d of host %d", w.sequence, host))
	}

	body, isByRules := p.Body, true
	if !header.Content.IsZero() {
		g.batches[header.Content] = g.economy.drawBatches(w, s.contracts)
		outcome := g.runContracts(w, &s, header)
		var rider []byte
		s.roll, rider = g.pool(h).Propose(s.roll, header, outcome)

		seated := s.roll.Seated
		if g.cluster.of(host).fault == lying && w.rng.IntN(2) == 0 {
			seated, isByRules = []key.Public{header.Producer}, false
		}
		body = consensus.JoinBody(rider, h.engine.Body(header.Parent, p.Body, consensus.Change{After: g.electors, Seated: seated}))
	}

	header.Operations = consensus.HashBody(body)
	raw := header.Encode()
	g.states[object.Sum(raw)], g.isByRules[object.Sum(raw)] = &s, isByRules
	return &consensus.BuildResult{Raw: raw, Body: body}
}

// runContracts executes a block with content, and stores the resulting contract state and election in s.
func (g *governed) runContracts(w *world, s *governedState, h *consensus.Header) term.Outcome {
	batches := g.batches[h.Content]
	s.contracts = g.economy.execute(w, s.contracts, h.TimeMillis, s.roll.Due(), batches)
	s.contracts.unseated = askNames(s.contracts.ledger.Clone(), "governor.unseat", g.economy.listRecords(s.roll.Records))
	if s.roll.Due().EndTerm != nil || !s.roll.Elected {
		s.election = g.economy.askGovernor(s.contracts)
	}
	return g.outcome(s, h)
}

func (g *governed) outcome(s *governedState, h *consensus.Header) term.Outcome {
	originated := map[key.Public]uint64{h.Producer: uint64(len(g.batches[h.Content]))}
	return term.Outcome{Election: s.election, Called: true, Originated: originated, Unseated: s.contracts.unseated}
}

// validate recomputes the record of terms and seats ([term.Roll]) after a block with a host's own engine, and
// checks that all hosts get the same result.
func (g *governed) validate(w *world, host int, b *consensus.Block) bool {
	h := w.hosts[host]
	s, ok := g.countHeader(h, &b.Header)
	if !ok || !g.protocol.validate(w, host, b) {
		return false
	}

	known := g.states[b.ID]
	if !g.apply(w, h, b, &s, known) {
		if g.isByRules[b.ID] {
			w.failf("host %d: refuses %s at height %d, which was made by the rules", host, b.ID.Short(), b.Height)
		}
		g.refused[b.ID] = true
		return false
	}

	switch {
	case g.refused[b.ID]:
		w.failf("host %d: accepts %s at height %d, which another host has refused", host, b.ID.Short(), b.Height)
	case known == nil:
		g.states[b.ID] = &s
	case !bytes.Equal(known.roll.Encode(), s.roll.Encode()):
		w.failf("host %d: the roll after %s is %+v, and at another host %+v", host, b.ID.Short(), s.roll, known.roll)
	}
	return true
}

// apply advances s by the content of b and by the data of package term in b's body (the rider). It reports
// whether the body of b matches the result.
func (g *governed) apply(w *world, h *host, b *consensus.Block, s, known *governedState) bool {
	rider, operations := consensus.SplitBody(b.Body)
	if b.Content.IsZero() {
		return len(rider) == 0 && bytes.Equal(operations, h.engine.Body(b.Parent, operations, consensus.Change{}))
	}

	claims, err := term.ReadRider(rider, &b.Header, g.chain, verifier{})
	if err != nil {
		return false
	}
	if known == nil {
		g.runContracts(w, s, &b.Header)
	} else {
		s.contracts, s.election = known.contracts, known.election
	}
	s.roll = s.roll.Apply(g.outcome(s, &b.Header), claims)
	return bytes.Equal(operations, h.engine.Body(b.Parent, operations, consensus.Change{After: g.electors, Seated: s.roll.Seated}))
}

// final returns the state after the highest final block.
func (g *governed) final(w *world) *governedState {
	if w.top == 0 {
		return g.states[w.genesis]
	}
	return g.states[w.finals[w.top]]
}

// isSettled reports whether the right delegates have seats in the final state: no delegate that was convicted
// of misbehaving, and every fault-free candidate that ranks high enough.
func (g *governed) isSettled(w *world) bool {
	s := g.final(w)
	if len(s.roll.Unreported) > 0 || slices.ContainsFunc(s.roll.Seated, s.roll.IsConvicted) {
		return false
	}

	ranked, seats := s.roll.Standing(s.election)
	elected := ranked[:min(seats, len(ranked))]
	for _, d := range g.cluster.delegates {
		if d.fault == sound && slices.Contains(elected, d.signer.public) && !slices.Contains(s.roll.Seated, d.signer.public) {
			return false
		}
	}
	return true
}
