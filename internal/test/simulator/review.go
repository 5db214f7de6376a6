package simulator

import (
	"maps"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// maxReviews is roughly the maximum number of times in a run that the reference implementation (the oracle)
// recomputes which block was final at some moment.
const maxReviews = 4

// finalityPoint records that a host finalized a height, and its head at that time.
type finalityPoint struct {
	host   int
	head   object.Hash
	height uint64
}

// chainTo returns the chain that ends at the block id, lowest block first.
func (w *world) chainTo(id object.Hash) []*consensus.Block {
	var chain []*consensus.Block
	for b := w.blocks[id]; b != nil; b = w.blocks[b.Parent] {
		chain = append(chain, b)
	}
	slices.Reverse(chain)
	return chain
}

// review checks the run's chain of blocks against the reference model ([oracle]), and records any differences
// as violations. It does so for some of the moments at which a host took a block for final, and for the end
// of the run.
func (c *cluster) review(w *world) {
	step := max(len(w.finalityPoints)/maxReviews, 1)
	for i := len(w.finalityPoints) - 1; i >= 0; i -= step {
		m := w.finalityPoints[i]
		o := newOracle(c.genesis)
		o.follow(w.chainTo(m.head))
		if len(o.faults) == 0 && o.votes.final != m.height {
			o.fault("height %d was taken for final where %d is", m.height, o.votes.final)
		}
		for _, f := range o.faults {
			w.failf("host %d, head %s: %s", m.host, m.head.Short(), f)
		}
	}
	o := newOracle(c.genesis)
	o.follow(w.chainTo(w.finals[w.top]))
	for _, f := range o.faults {
		w.failf("%s", f)
	}
	if len(w.violations) == 0 {
		c.reviewJail(w, o)
		c.reviewCertificates(w, o)
	}
}

// reviewJail checks that no honest delegate was convicted.
func (c *cluster) reviewJail(w *world, o *oracle) {
	for i, d := range c.delegates {
		if o.election.jailed[d.signer.public] && (d.fault == sound || d.fault == skewed) {
			w.failf("delegate %d is honest, and convicted", i)
		}
	}
}

// reviewCertificates verifies the certificates as a light client that knows only the first delegates. It also
// counts their signatures independently.
func (c *cluster) reviewCertificates(w *world, o *oracle) {
	sets := map[object.Hash][]key.Public{}
	for _, keys := range o.deciders {
		sets[consensus.HashKeys(keys)] = keys
	}
	first := newOracle(c.genesis).seated
	light := consensus.LightClient{Lineage: c.genesis.Lineage, Branch: c.genesis.Branch, Delegates: consensus.HashKeys(first)}
	behind := false // no host completed the certificate of some change of delegates
	for _, height := range slices.Sorted(maps.Keys(c.certificates)) {
		cert := c.certificates[height]
		voters := o.deciders[height]
		if voters == nil {
			continue // above the highest final block
		}
		signers := map[key.Public]bool{}
		for _, s := range cert.Signed {
			signers[s.Key] = slices.Contains(voters, s.Key)
		}
		maps.DeleteFunc(signers, func(_ key.Public, ok bool) bool { return !ok })
		if 3*len(signers) <= 2*len(voters) || cert.ID != w.finals[height] {
			w.failf("certificate at height %d: %d signatures of %d delegates under %s", height, len(signers), len(voters), cert.ID.Short())
		}
		behind = behind || light.Delegates != cert.Delegates
		if behind {
			continue
		}
		var err error
		light, err = light.Accept(w.blocks[cert.ID].Raw, cert, sets[cert.Delegates], verifier{})
		if err != nil {
			w.failf("certificate at height %d: %v", height, err)
		}
	}
}
