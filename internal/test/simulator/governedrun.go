package simulator

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/consensus/term"
	"aergo/repo/key"
	"aergo/repo/object"
)

// calmTerms is the number of terms that must end after the period of network faults. The governor contract is
// asked for its delegates once per term, so the second term is the first whose delegates were chosen after
// the network healed.
const calmTerms = 2

// RunGoverned simulates the network that seed generates, under a governor contract, which is flawed for half
// of the seeds. engine is "dpos" or "instant". After the period of network faults, terms must keep ending,
// and the set of delegates must stop changing.
func RunGoverned(seed uint64, engine string, governors *Governors) (Report, Tally) {
	// A governor may reduce the delegates to four, which tolerate only one faulty member.
	c := newCluster(newPlan(seed, Options{Engine: engine, Delegates: 4 + int(seed/2%3), Faults: 1}))
	g, err := newGoverned(c, engine, governors)
	if err != nil {
		return Report{Seed: seed, Violations: []string{err.Error()}}, nil
	}

	w := c.world(g)
	c.drawCrashes(w)
	c.drawCondensations(w)
	for _, h := range w.hosts {
		w.schedule(slotMillis+w.rng.Uint64N(slotMillis), h.index, 0, g.announce)
		if p, ok := g.protocol.(*promptCluster); ok {
			w.schedule(slotMillis+w.rng.Uint64N(slotMillis/2), h.index, 0, p.sweep)
		}
	}
	w.run(w.healAt + slotMillis)

	g.awaitTerms(w)
	if len(w.violations) == 0 {
		g.economy.audit(w, g.final(w), w.chainTo(w.finals[w.top]))
		g.reviewRotation(w)
	}
	report := c.report(w)
	report.Plan += ", governor: " + g.economy.flaw.name
	return report, g.tally(w)
}

// reviewRotation checks a chain of instant against its oracle.
func (g *governed) reviewRotation(w *world) {
	p, isInstant := g.protocol.(*promptCluster)
	if !isInstant {
		return
	}
	clear(p.electorates) // build has replaced the bodies that would have changed stakes
	p.rules.(*instantRules).reviewRotation(w, func(b *consensus.Block) []key.Public {
		if b.Content.IsZero() {
			return nil
		}
		return g.states[b.ID].roll.Seated
	})
}

func newGoverned(c *cluster, engine string, governors *Governors) (*governed, error) {
	g := &governed{
		cluster: c, states: map[object.Hash]*governedState{}, refused: map[object.Hash]bool{},
		batches: map[object.Hash][]batch{}, isByRules: map[object.Hash]bool{}, pools: map[[2]int]*term.Pool{},
	}
	for _, d := range c.delegates {
		g.electors.Candidates = append(g.electors.Candidates, consensus.EligibleCandidate{Key: d.signer.public, Anchor: d.chain.Anchor()})
	}
	slices.SortFunc(g.electors.Candidates, func(a, b consensus.EligibleCandidate) int { return consensus.CompareKeys(a.Key, b.Key) })

	var err error
	if engine == "instant" {
		err = g.useInstant()
	} else {
		err = g.useDPoS()
	}
	if err != nil {
		return nil, err
	}

	var first *contractState
	if g.economy, first, err = foundEconomy(c.plan, governors); err != nil {
		return nil, err
	}
	g.states[c.genesis.ID] = &governedState{contracts: first, election: g.economy.askGovernor(first)}
	return g, nil
}

func (g *governed) useDPoS() error {
	c := g.cluster
	p, err := dpos.NewProtocol(c.genesis)
	g.protocol, g.chain = c, simulatedDPoS{p, c.genesis}
	g.schedule = term.Schedule{Length: (1 + c.rng.Uint64N(2)) * uint64(c.genesis.Params.Seats+1), BySlot: true}
	return err
}

func (g *governed) useInstant() error {
	r, err := newInstantRules(g.cluster, true)
	if err != nil {
		return err
	}
	g.protocol = &promptCluster{cluster: g.cluster, rules: r, contents: map[object.Hash][]*job{}}
	g.chain = r.protocol
	g.schedule = term.Schedule{Length: 2 + g.cluster.rng.Uint64N(5)}
	return nil
}

// simulatedDPoS verifies evidence that has the simulator's signatures.
type simulatedDPoS struct {
	*dpos.Protocol
	genesis *dpos.Genesis
}

func (p simulatedDPoS) VerifyEvidence(e consensus.Evidence) (key.Public, error) {
	return dpos.VerifyEvidence(e, p.genesis, verifier{})
}

// awaitTerms keeps the cluster busy after the network has healed, until more terms have ended, the right
// delegates have seats, and every fault-free host has finalized another block.
func (g *governed) awaitTerms(w *world) {
	c := g.cluster
	c.work = max(c.work, 0.3)
	p, isPrompt := g.protocol.(*promptCluster)
	var waiting *job
	keepBusy := func() {
		if isPrompt && (waiting == nil || waiting.final > 0) {
			waiting = &job{knows: slices.Repeat([]bool{true}, len(w.hosts))}
			p.jobs = append(p.jobs, waiting)
		}
	}

	// The time limit allows for a change of delegates in each term. In the dpos engine, such a change takes
	// four rounds.
	round := uint64(c.genesis.Params.Seats + 1)
	slots := 12 * round
	if isPrompt {
		slots = 2 * p.rules.allowance(w)
	}
	for range calmTerms {
		before := g.final(w).contracts.terms
		w.await("the end of a term", slots, func() bool { keepBusy(); return g.final(w).contracts.terms > before })
	}
	w.await("the seats to settle", 2*slots, func() bool { keepBusy(); return g.isSettled(w) })

	height := w.top
	w.await("a higher final block at every host", slots, func() bool { keepBusy(); return c.laggard(w, height) < 0 })
}

// Tally counts, by name, the calls and events that took effect in the final chain of a run.
type Tally map[string]int

func (g *governed) tally(w *world) Tally {
	s := g.final(w)
	t := Tally{"governor: " + g.economy.flaw.name: 1, "terms": s.contracts.terms, "refused blocks": len(g.refused)}
	if s.roll != nil {
		t["convictions"] = len(s.roll.Convicted)
	}
	for _, b := range w.chainTo(w.finals[w.top]) {
		if b.Delegates != b.NextDelegates {
			t["blocks of handovers"]++
		}
		if !b.Content.IsZero() {
			for _, name := range g.states[b.ID].contracts.done {
				t[name]++
			}
		}
	}
	return t
}
