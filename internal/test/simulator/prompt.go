package simulator

import (
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/repo/object"
)

// rules is the part of a simulated cluster ([promptCluster]) that differs between consensus engines.
type rules interface {
	// start creates a host's engine from the records on its disk.
	start(w *world, host int, records []consensus.Record) (consensus.Engine, error)
	// filter returns the messages that are actually sent when a host's engine sends s. It sees every message,
	// so it also implements faulty delegates, and checks the messages of honest ones.
	filter(w *world, host int, s consensus.Send) []consensus.Send
	// final checks a block that an honest host has finalized.
	final(w *world, host int, b *consensus.Block)
	// allowance returns the number of slots within which the chain must make progress after the simulated
	// faults have ended.
	allowance(w *world) uint64
	// settle makes the engine's own checks at the end of a run.
	settle(w *world)
}

// promptCluster implements the interface [protocol] for consensus engines that are notified when work is
// waiting (consensus.Genesis.Prompt). It drives the engines, and checks that every simulated piece of work
// ([job]) ends up in a final block.
type promptCluster struct {
	*cluster
	rules    rules
	jobs     []*job                 // jobs that some host may still be waiting for
	contents map[object.Hash][]*job // by the content of a block
	enough   uint64                 // a height that a fault-free cluster must not reach for its last jobs; 0 in the storm
}

// job is a unit of work that waits to be included in a block.
type job struct {
	host  int    // the host at which the job arrived
	knows []bool // the hosts that know of it; nil if only host can include it
	final uint64 // the height of the first final block that includes it; 0 if none
}

func (c *promptCluster) start(w *world, host int, records []consensus.Record) (consensus.Engine, error) {
	return c.rules.start(w, host, records)
}

func (c *promptCluster) filter(w *world, host int, s consensus.Send) []consensus.Send {
	if c.of(host).fault == silent {
		return nil
	}
	return c.rules.filter(w, host, s)
}

// join lets no host skip a change of delegates that has no certificate yet. A real node cannot, since it
// verifies a snapshot as a light client does, and that certificate may still need its attestation.
func (c *promptCluster) join(w *world, host int, disk []consensus.Record) []consensus.Record {
	if c.lacksCertificate(w.chainTo(w.finals[w.top])) {
		return nil
	}
	return c.cluster.join(w, host, disk)
}

// lacksCertificate reports whether one of the blocks changes the delegates, and has no certificate.
func (c *promptCluster) lacksCertificate(chain []*consensus.Block) bool {
	return slices.ContainsFunc(chain, func(b *consensus.Block) bool {
		return b.Delegates != b.NextDelegates && c.certificates[b.Height] == nil
	})
}

// waiting returns the simulated work ([job]) that a running host could put into a block.
func (c *promptCluster) waiting(h *host) (jobs []*job, own bool) {
	height := h.engine.Status().FinalHeight
	for _, j := range c.jobs {
		if (j.final == 0 || j.final > height) && (j.host == h.index || j.knows != nil && j.knows[h.index]) {
			jobs, own = append(jobs, j), own || j.knows == nil
		}
	}
	return jobs, own
}

// notifyEngine tells the consensus engine of a simulated host whether any work is waiting for a block at that
// host.
func (c *promptCluster) notifyEngine(h *host) {
	if h.engine != nil {
		jobs, own := c.waiting(h)
		h.step(consensus.Work{NowMillis: h.clock(), Waits: len(jobs) > 0, Own: own})
	}
}

// arrive gives a host a new piece of work that needs a block. Unless own is set, most other hosts learn of
// that work too.
func (c *promptCluster) arrive(h *host, own bool) {
	j := &job{host: h.index}
	if !own {
		for range c.hosts {
			j.knows = append(j.knows, h.w.rng.IntN(5) > 0)
		}
	}
	c.jobs = append(c.jobs, j)
	c.notifyEngine(h)
}

// sweep notifies a host's consensus engine of work that waits for a block, and reschedules itself every half
// slot. During the run's initial period of network faults and crashes, it also creates new work at random.
func (c *promptCluster) sweep(h *host) {
	w := h.w
	if w.now < w.healAt && w.rng.Float64()*float64(len(c.hosts)) < c.work {
		c.arrive(h, w.rng.IntN(2) == 0)
	} else {
		c.notifyEngine(h)
	}
	w.schedule(slotMillis/2, h.index, 0, c.sweep)
}

// build makes a block of the simulated work ([job]) that is waiting, occasionally with an election. A host
// whose fault is of the kind named withholding makes no block in about half of its turns.
func (c *promptCluster) build(w *world, host int, p consensus.Produce) *consensus.BuildResult {
	if c.of(host).fault == withholding && w.rng.IntN(2) == 0 {
		return nil
	}
	jobs, _ := c.waiting(w.hosts[host])
	if len(jobs) == 0 && p.Rests {
		return &consensus.BuildResult{}
	}

	h, body := p.Header, p.Body
	if len(jobs) > 0 {
		c.built++
		h.Content = object.Sum(fmt.Appendf(nil, "content %d of host %d", c.built, host))
		c.contents[h.Content] = jobs
	}
	if len(jobs) > 0 && w.now < w.healAt && w.rng.IntN(8) == 0 {
		change := consensus.Change{Before: c.electorateAt(w, h.Parent), After: c.electorate(w.rng.Perm(len(c.delegates)))}
		body = w.hosts[host].engine.Body(h.Parent, body, change)
		c.electorates[[2]object.Hash{h.Parent, consensus.HashBody(body)}] = change.After
	}
	h.Operations = consensus.HashBody(body)
	return &consensus.BuildResult{Raw: h.Encode(), Body: body}
}

// electorateAt returns the electorate after a block.
func (c *cluster) electorateAt(w *world, id object.Hash) consensus.Electorate {
	for b := w.blocks[id]; b != nil; b = w.blocks[b.Parent] {
		if e, isChanged := c.electorates[[2]object.Hash{b.Parent, b.Operations}]; isChanged {
			return e
		}
	}
	return c.electorates[[2]object.Hash{}]
}

func (c *promptCluster) validate(w *world, host int, b *consensus.Block) bool {
	c.noteTurn(w, host, b)
	return c.valid(b)
}

// electorate returns an electorate in which the delegates rank in the given order.
func (p *plan) electorate(order []int) consensus.Electorate {
	var e consensus.Electorate
	for rank, i := range order {
		k := p.delegates[i].signer.public
		e.Candidates = append(e.Candidates, consensus.EligibleCandidate{Key: k, Anchor: p.delegates[i].chain.Anchor()})
		e.Accounts = append(e.Accounts, consensus.Account{Key: k, For: k, Stake: uint64(len(order) - rank)})
	}
	slices.SortFunc(e.Candidates, func(a, b consensus.EligibleCandidate) int { return consensus.CompareKeys(a.Key, b.Key) })
	slices.SortFunc(e.Accounts, func(a, b consensus.Account) int { return consensus.CompareKeys(a.Key, b.Key) })
	return e
}

func (c *promptCluster) observe(w *world, host int, out consensus.Output) {
	if out, ok := out.(consensus.CertificateEvent); ok && c.honest(host) {
		if err := out.Certificate.Verify(c.genesis.Lineage, out.Delegates, verifier{}); err != nil {
			w.failf("host %d: %v", host, err)
		}
	}
	c.cluster.observe(w, host, out)

	head, ok := out.(consensus.HeadEvent)
	if !ok {
		return
	}
	b := w.blocks[head.ID]
	c.rules.final(w, host, b)
	if c.enough > 0 && b.Height >= c.enough {
		w.failf("host %d: a few jobs have taken the chain to height %d", host, b.Height)
	}
	for _, j := range c.contents[b.Content] {
		if j.final == 0 {
			j.final = b.Height
		}
	}
	c.jobs = slices.DeleteFunc(c.jobs, func(j *job) bool { return j.final > 0 && j.final+2 < w.top })
	w.schedule(1, host, 0, c.notifyEngine)
}

// runPrompt simulates a period of network faults and crashes, followed by a period without them. In the
// second period the chain must make progress, all work that the delegates were given ([job]) must become
// final and certified, and the chain must then become idle.
func (c *cluster) runPrompt(r rules) Report {
	p := &promptCluster{cluster: c, rules: r, contents: map[object.Hash][]*job{}}
	w := c.world(p)
	c.drawCrashes(w)
	c.drawCondensations(w)
	for _, h := range w.hosts {
		w.schedule(slotMillis+w.rng.Uint64N(slotMillis/2), h.index, 0, p.sweep)
	}
	w.run(w.healAt + slotMillis)

	stuck := w.top
	if c.isSound() {
		p.enough = stuck + 4*uint64(len(w.hosts))
	}
	for i, h := range w.hosts {
		if c.of(i).fault == sound {
			p.arrive(h, i%2 == 0)
		}
	}
	w.await("a higher final block at every host", r.allowance(w), func() bool { return c.laggard(w, stuck) < 0 })
	resumed := float64(w.now-w.healAt) / slotMillis
	w.await("the jobs of all delegates", uint64(len(w.hosts))*r.allowance(w), func() bool { return p.areJobsDone(w) })
	p.awaitCertificates(w)
	p.awaitRest(w)
	r.settle(w)

	report := c.report(w)
	report.ResumedSlots = resumed
	return report
}

// await advances time until done returns true. It records a violation if that takes more than the given
// number of slots. After an earlier violation it does not call done, because hosts may still be down.
func (w *world) await(what string, slots uint64, done func() bool) {
	for until := w.now + slots*slotMillis; len(w.violations) == 0 && !done(); w.run(w.now + slotMillis/2) {
		if w.now >= until {
			w.failf("waited %d slots for %s; %d is final", slots, what, w.top)
		}
	}
}

// areJobsDone reports whether all simulated work ([job]) that arrived at fault-free, currently elected
// delegates is in final blocks.
func (c *promptCluster) areJobsDone(w *world) bool {
	return !slices.ContainsFunc(c.jobs, func(j *job) bool {
		if d := c.of(j.host); j.final == 0 && d.fault == sound {
			v := w.hosts[j.host].engine.View()
			return v.HasSeat(d.signer.public)
		}
		return false
	})
}

// awaitCertificates waits for the certificates that a light client needs: for every change of delegates, and
// for the newest block with content.
func (c *promptCluster) awaitCertificates(w *world) {
	chain := w.chainTo(w.finals[w.top])
	w.await("the certificates of all changes of delegates", 3*uint64(len(w.hosts)), func() bool { return !c.lacksCertificate(chain) })
	w.await("the certificate of the newest work", 3*uint64(len(w.hosts)), func() bool {
		b := w.blocks[w.finals[w.top]]
		for b != nil && b.Content.IsZero() {
			b = w.blocks[b.Parent]
		}
		return b == nil || c.certificates[b.Height] != nil
	})
}

// isSound reports whether no delegate is faulty.
func (p *plan) isSound() bool {
	return !slices.ContainsFunc(p.delegates, func(d delegate) bool { return d.fault != sound })
}

// awaitRest expects a cluster without faults to stop making blocks.
func (c *promptCluster) awaitRest(w *world) {
	if !c.isSound() {
		return
	}
	c.jobs = nil
	w.await("rest", c.rules.allowance(w), func() bool {
		before := w.top
		w.run(w.now + 3*slotMillis)
		return w.top == before && !slices.ContainsFunc(w.hosts, func(h *host) bool { return h.final < w.top || !h.engine.View().Rests })
	})
}
