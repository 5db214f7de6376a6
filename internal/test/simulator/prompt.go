package simulator

import (
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/repo/object"
)

// rules is what a prompt cluster has to know of its engine.
type rules interface {
	// start makes a host's engine from what is left of its records.
	start(host int, records []consensus.Record) (consensus.Engine, error)
	// filter returns what really goes out when a host's engine sends something. It sees every message, so it
	// is also where faulty delegates act and where honest ones are held to the rules.
	filter(w *world, host int, s consensus.Send) []consensus.Send
	// final hears that an honest host takes a block for final.
	final(w *world, host int, b *consensus.Block)
	// allowance returns the slots within which the chain has to go on in calm weather.
	allowance(w *world) uint64
}

// promptCluster is the protocol of a plan with engines that are told of work (consensus.Genesis.Prompt). It
// does for them what a driver does, and holds them to getting every job done.
type promptCluster struct {
	*cluster
	rules    rules
	jobs     []*job                 // that some host may still wait for
	contents map[object.Hash][]*job // by the content of a block
	enough   uint64                 // height that a cluster without faults does not need for its last jobs; 0 in the storm
}

// job is something that waits for a block.
type job struct {
	host  int    // where it has arrived
	knows []bool // by host; nil if only that host can put it into a block
	final uint64 // height of the first final block with it; 0 if there is none
}

func (c *promptCluster) start(host int, records []consensus.Record) (consensus.Engine, error) {
	return c.rules.start(host, records)
}

func (c *promptCluster) filter(w *world, host int, s consensus.Send) []consensus.Send {
	if c.of(host).fault == silent {
		return nil
	}
	return c.rules.filter(w, host, s)
}

// waiting returns the jobs that a running host could put into a block.
func (c *promptCluster) waiting(h *host) (jobs []*job, own bool) {
	height := h.engine.Status().FinalHeight
	for _, j := range c.jobs {
		if (j.final == 0 || j.final > height) && (j.host == h.index || j.knows != nil && j.knows[h.index]) {
			jobs, own = append(jobs, j), own || j.knows == nil
		}
	}
	return jobs, own
}

// notifyEngine tells a host's engine what waits.
func (c *promptCluster) notifyEngine(h *host) {
	if h.engine != nil {
		jobs, own := c.waiting(h)
		h.step(consensus.Work{NowMillis: h.clock(), Waits: len(jobs) > 0, Own: own})
	}
}

// arrive gives a host a job. Most other hosts hear of one that is not its own.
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

// sweep tells a host of its work twice a slot, for ever. In the storm new jobs arrive, too.
func (c *promptCluster) sweep(h *host) {
	w := h.w
	if w.now < w.healAt && w.rng.Float64()*float64(len(c.hosts)) < c.work {
		c.arrive(h, w.rng.IntN(2) == 0)
	} else {
		c.notifyEngine(h)
	}
	w.schedule(slotMillis/2, h.index, 0, c.sweep)
}

// build makes a block of the jobs that wait, now and then with an election. A withholding host often makes
// none.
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
		body = w.hosts[host].engine.Body(h.Parent, body, consensus.Change{After: c.electorate(w.rng.Perm(len(c.delegates)))})
	}
	h.Operations = consensus.HashBody(body)
	return &consensus.BuildResult{Raw: h.Encode(), Body: body}
}

// electorate returns the electorate in which delegates rank in an order.
func (p *plan) electorate(order []int) consensus.Electorate {
	var e consensus.Electorate
	for rank, i := range order {
		k := p.delegates[i].signer.public
		e.Candidates = append(e.Candidates, consensus.EligibleCandidate{Key: k})
		e.Accounts = append(e.Accounts, consensus.Account{Key: k, For: k, Stake: uint64(len(order) - rank)})
	}
	return e
}

func (c *promptCluster) found(w *world, host int, out consensus.Output) {
	if out, ok := out.(consensus.CertificateEvent); ok && c.honest(host) {
		if err := out.Certificate.Verify(c.genesis.Lineage, out.Delegates, verifier{}); err != nil {
			w.wrong("host %d: %v", host, err)
		}
	}
	c.cluster.found(w, host, out)

	head, ok := out.(consensus.HeadEvent)
	if !ok {
		return
	}
	b := w.blocks[head.ID]
	c.rules.final(w, host, b)
	if c.enough > 0 && b.Height >= c.enough {
		w.wrong("host %d: a few jobs have taken the chain to height %d", host, b.Height)
	}
	for _, j := range c.contents[b.Content] {
		if j.final == 0 {
			j.final = b.Height
		}
	}
	c.jobs = slices.DeleteFunc(c.jobs, func(j *job) bool { return j.final > 0 && j.final+2 < w.top })
	w.schedule(1, host, 0, c.notifyEngine)
}

// runPrompt runs a storm, then calm, in which the chain has to go on, get all jobs done, certify them and
// rest.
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

	report := c.report(w)
	report.ResumedSlots = resumed
	return report
}

// await lets time pass until something is so, for at most so many slots.
func (w *world) await(what string, slots uint64, isSo func() bool) {
	for until := w.now + slots*slotMillis; !isSo() && len(w.violations) == 0; w.run(w.now + slotMillis/2) {
		if w.now >= until {
			w.wrong("waited %d slots for %s; %d is final", slots, what, w.top)
		}
	}
}

// areJobsDone says whether every job is final that has arrived at a sound host with a seat.
func (c *promptCluster) areJobsDone(w *world) bool {
	return !slices.ContainsFunc(c.jobs, func(j *job) bool {
		if d := c.of(j.host); j.final == 0 && d.fault == sound {
			v := w.hosts[j.host].engine.View()
			return v.HasSeat(d.signer.public)
		}
		return false
	})
}

// awaitCertificates has a light client follow the chain up to its newest block with content.
func (c *promptCluster) awaitCertificates(w *world) {
	var needed []*consensus.Block
	for _, b := range w.chainTo(w.finals[w.top]) {
		if b.Delegates != b.NextDelegates {
			needed = append(needed, b)
		}
	}
	w.await("the certificates of all changes of delegates", 3*uint64(len(w.hosts)), func() bool {
		return !slices.ContainsFunc(needed, func(b *consensus.Block) bool { return c.certificates[b.Height] == nil })
	})
	w.await("the certificate of the newest work", 3*uint64(len(w.hosts)), func() bool {
		b := w.blocks[w.finals[w.top]]
		for b != nil && b.Content.IsZero() {
			b = w.blocks[b.Parent]
		}
		return b == nil || c.certificates[b.Height] != nil
	})
}

// isSound says whether no delegate is faulty.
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
