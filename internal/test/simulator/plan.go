package simulator

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/consensus/hashchain"
	"aergo/repo/object"
)

// fault is the way in which a delegate misbehaves.
type fault int

const (
	sound       fault = iota
	silent            // receives messages, but sends none
	withholding       // skips half of its turns, and withholds their in-values
	twins             // runs as two hosts with one key, each with its own peers
	lying             // sends invalid blocks and messages; see fault.go
	skewed            // is honest, but its clock is wrong by up to an hour
)

func (f fault) String() string {
	return [...]string{"sound", "silent", "withholding", "twins", "lying", "skewed"}[f]
}

const (
	slotMillis = 1000
	genesisAt  = 10_000_000
	layers     = 128 // the length of each hash chain; more than the rounds of any run
)

// Options restrict the clusters that are drawn from a seed.
type Options struct {
	Engine     string // "dpos", which is the default, "instant", "unrotated" for instant without rotating leaders, or "raft"
	Delegates  int    // 0 draws 4 to 7, occasionally up to 21; two fewer for raft
	Faults     int    // 0 draws up to the tolerated number; negative means none
	StormSlots uint64 // 0 draws 3 to 12 rounds, occasionally four times as many
	AllSilent  bool   // all faulty delegates are silent
	// WithoutOracle skips the oracle's recomputation at the end, so that only the invariants of every engine
	// are checked.
	WithoutOracle bool
}

// plan describes a cluster, its faulty delegates and its network faults.
type plan struct {
	seed      uint64
	genesis   *dpos.Genesis
	delegates []delegate // seated delegates first, then standby candidates
	hosts     []int      // the index of each host's delegate
	stormEnds uint64     // the slot in which the network heals
	work      float64    // the probability that a host has content when it is asked for a block
	joiner    int        // the host that restarts from another host's state; -1 for none
	rng       *rand.Rand
	weather   weather
}

type delegate struct {
	signer signer
	chain  *hashchain.Chain
	fault  fault
	skew   int64
}

// newPlan chooses the network and the faults of a simulated run, at random from seed.
func newPlan(seed uint64, o Options) *plan {
	rng := rand.New(rand.NewPCG(seed, 0x914a))
	n := 4 + rng.IntN(4)
	if rng.IntN(20) == 0 {
		n = 8 + rng.IntN(14)
	}
	if o.Engine == "raft" {
		n -= 2
	}
	if o.Delegates > 0 {
		n = o.Delegates
	}
	p := &plan{seed: seed, rng: rng}
	p.genesis = &dpos.Genesis{
		Lineage: object.Sum(fmt.Appendf(nil, "lineage %d", seed)), Branch: object.Sum([]byte("branch")), ID: object.Sum([]byte("genesis")),
		TimeMillis: genesisAt,
		Params: dpos.Params{
			SlotMillis: slotMillis, ToleranceMillis: slotMillis / 10, Seats: n,
			TermRounds: 2 + rng.Uint64N(6), WindowRounds: 1 + rng.Uint64N(2), CertifyEvery: 1 + rng.Uint64N(5),
		},
	}
	standby := rng.IntN(4)
	for i := range n + standby {
		d := delegate{signer: newSigner(i), chain: hashchain.New(object.Sum(fmt.Appendf(nil, "core %d of %d", i, seed)), layers)}
		p.delegates = append(p.delegates, d)
		stake := 1000 + rng.Uint64N(3)
		if i >= n {
			stake = 900 + rng.Uint64N(3)
		}
		p.genesis.Candidates = append(p.genesis.Candidates, dpos.Registration{Key: d.signer.public, Anchor: d.chain.Anchor(), Stake: stake})
	}
	p.drawFaults(n, o)
	for i, d := range p.delegates {
		p.hosts = append(p.hosts, i)
		if d.fault == twins {
			p.hosts = append(p.hosts, i)
		}
	}
	p.work = 1
	if rng.IntN(2) == 0 {
		p.work = rng.Float64() * rng.Float64() / 2
	}
	p.joiner = rng.IntN(len(p.hosts))
	if rng.IntN(2) == 0 {
		p.joiner = -1
	}
	p.stormEnds = uint64(n+1)*(3+rng.Uint64N(9)) + rng.Uint64N(uint64(n+1))
	if rng.IntN(10) == 0 {
		p.stormEnds *= 4 // long enough for delegates to give up
	}
	p.stormEnds = cmp.Or(o.StormSlots, p.stormEnds)
	p.weather = weather{
		loss: rng.Float64() * 0.3, double: rng.Float64() * 0.2, late: rng.Float64() * 0.3, lateMilli: slotMillis * (1 + rng.Uint64N(6)),
		delay: slotMillis/20 + rng.Uint64N(slotMillis), calmDelay: slotMillis / 5,
	}
	if rng.IntN(4) == 0 {
		p.weather = weather{delay: slotMillis / 5, calmDelay: slotMillis / 5} // only partitions and crashes
	}
	return p
}

// drawFaults makes some delegates faulty, but no more than the engine tolerates.
func (p *plan) drawFaults(n int, o Options) {
	most, kinds := n-consensus.Quorum(n), []fault{silent, withholding, twins, lying, skewed}
	if o.Engine == "raft" { // Raft tolerates more stopped delegates, but no lying ones
		most, kinds = n-consensus.Majority(n), []fault{silent, withholding, skewed}
	}

	if o.AllSilent {
		kinds = []fault{silent}
	}

	count := p.rng.IntN(most + 1)
	if p.rng.IntN(2) == 0 {
		count = most
	}
	switch {
	case o.Faults > 0:
		count = min(o.Faults, most)
	case o.Faults < 0:
		count = 0
	}
	for _, i := range p.rng.Perm(n)[:count] {
		d := &p.delegates[i]
		d.fault = kinds[p.rng.IntN(len(kinds))]
		if d.fault != skewed {
			continue
		}
		d.skew = p.rng.Int64N(2*3_600_000) - 3_600_000
		if p.rng.IntN(2) == 0 {
			d.skew = p.rng.Int64N(20*slotMillis) - 10*slotMillis
		}
	}
}

// partitions randomly chooses when the network is partitioned, and which hosts are on each side.
func (p *plan) partitions() []partition {
	var list []partition
	for range p.rng.IntN(4) {
		from := genesisAt + p.rng.Uint64N(p.stormEnds)*slotMillis
		cut := partition{from: from, to: from + p.rng.Uint64N(p.stormEnds)*slotMillis}
		for range p.hosts {
			cut.side = append(cut.side, p.rng.IntN(2) == 0)
		}
		list = append(list, cut)
	}
	return list
}

// String summarizes the plan in one line.
func (p *plan) String() string {
	var faults []string
	for i, d := range p.delegates {
		if d.fault != sound {
			faults = append(faults, fmt.Sprintf("%d %s", i, d.fault))
		}
	}
	slices.Sort(faults)
	return fmt.Sprintf("n=%d standby=%d storm of %d slots, work in %.0f %% of them, faulty: [%s]", p.genesis.Params.Seats,
		len(p.delegates)-p.genesis.Params.Seats, p.stormEnds, p.work*100, strings.Join(faults, ", "))
}
