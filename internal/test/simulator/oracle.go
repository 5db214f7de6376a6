package simulator

import (
	"bytes"
	"fmt"
	"maps"
	"math/big"
	"slices"

	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/repo/key"
	"aergo/repo/object"
)

// oracle recomputes a dpos chain from its blocks, slot by slot, in the simplest possible way: with sets of
// keys instead of bit sets, big integers instead of hashes, and no pruning. Any difference from the blocks is
// a fault. It shares only the encodings with package dpos.
type oracle struct {
	g      *dpos.Genesis
	faults []string
	votes  voteCounter

	seats        map[key.Public]*seat // the state of each seated delegate
	seated       []key.Public
	successors   []key.Public // the delegates who take over after the first block of this round
	term         uint64
	due          uint64 // the term that the first block of this round starts
	currentRound uint64
	work         uint64 // the height of the last block with content or operations

	election  electionState
	elections []electionState // the election state at the end of each round
	all       *big.Int
	order     []key.Public
	extra     key.Public
	blocks    []*consensus.Block
	deciders  map[uint64][]key.Public // the deciding delegates, by height
}

// seat is the state of a delegate that is currently elected to make blocks.
type seat struct {
	in        object.Hash
	signature *big.Int // the signature of the previous round
	fresh     *big.Int // the signature of this round; nil until it is revealed
	missed    int
	times     int
	outUntil  uint64
}

// electionState holds the candidates, stakes, votes and convictions.
type electionState struct {
	anchors map[key.Public]object.Hash
	stakes  map[key.Public]uint64
	votes   map[key.Public]key.Public
	jailed  map[key.Public]bool
}

func (b electionState) copy() electionState {
	return electionState{anchors: b.anchors, stakes: maps.Clone(b.stakes), votes: maps.Clone(b.votes), jailed: maps.Clone(b.jailed)}
}

func newOracle(g *dpos.Genesis) *oracle {
	o := &oracle{g: g, seats: map[key.Public]*seat{}, deciders: map[uint64][]key.Public{}, election: electionState{
		anchors: map[key.Public]object.Hash{}, stakes: map[key.Public]uint64{}, votes: map[key.Public]key.Public{}, jailed: map[key.Public]bool{},
	}}
	for _, c := range g.Candidates {
		o.election.anchors[c.Key], o.election.stakes[c.Key], o.election.votes[c.Key] = c.Anchor, c.Stake, c.Key
	}
	o.seated = ascending(o.rank(o.election)[:min(g.Params.Seats, len(g.Candidates))])
	o.all = new(big.Int)
	for _, k := range o.seated {
		seed := number(object.Sum(slices.Concat(g.Lineage[:], g.Branch[:], k[:])))
		o.seats[k] = &seat{in: o.election.anchors[k], signature: seed}
		o.all.Xor(o.all, seed)
	}
	o.votes = newVoteCounter(o.seated)
	o.arrange(o.seated, o.seated)
	return o
}

func number(h object.Hash) *big.Int { return new(big.Int).SetBytes(h[:]) }

func ascending(keys []key.Public) []key.Public {
	return slices.SortedFunc(slices.Values(keys), func(a, b key.Public) int { return bytes.Compare(a[:], b[:]) })
}

func (o *oracle) fault(format string, args ...any) {
	o.faults = append(o.faults, fmt.Sprintf(format, args...))
}

// follow checks the blocks of a chain, in ascending order of height, against the oracle's own model of the
// proposer schedule.
func (o *oracle) follow(chain []*consensus.Block) {
	slot := uint64(0)
	for _, b := range chain {
		for slot++; slot < b.Slot; slot++ {
			if round := o.round(slot); round != o.currentRound && round != o.round(b.Slot) {
				continue // the whole round has no block
			}
			o.beginRound(slot)
			if o.excusesMisses() {
				continue
			}
			p := o.seats[o.turnOf(slot)]
			p.missed++
			if p.missed == 2 {
				p.missed = 0
				p.times++
				p.outUntil = o.round(slot) + 1 + o.g.Params.WindowRounds*(1<<p.times)
			}
		}
		o.beginRound(slot)
		o.checkBlock(b)
		if len(o.faults) > 0 {
			return
		}
	}
}

// excusesMisses reports whether delegates may miss slots without penalty: there is no work to finalize, or no
// block has become final for eight rounds.
func (o *oracle) excusesMisses() bool {
	return o.work <= o.votes.final && o.successors == nil && o.votes.coming == nil || o.currentRound > o.finalRound()+8
}

func (o *oracle) finalRound() uint64 {
	if o.votes.final == 0 {
		return 0
	}
	return o.round(o.blocks[o.votes.final-1].Slot)
}

func (o *oracle) round(slot uint64) uint64 { return (slot - 1) / uint64(o.g.Params.Seats+1) }

func (o *oracle) turnOf(slot uint64) key.Public {
	place := int((slot - 1) % uint64(o.g.Params.Seats+1))
	if place == o.g.Params.Seats {
		return o.extra
	}
	return o.order[place%len(o.order)]
}

// checkBlock checks a block against the expected values for its slot, and applies it.
func (o *oracle) checkBlock(b *consensus.Block) {
	x, err := dpos.DecodeExtra(b.Extra)
	if err != nil {
		o.fault("height %d: %v", b.Height, err)
		return
	}
	k := o.turnOf(b.Slot)
	p := o.seats[k]
	if b.Producer != k {
		o.fault("height %d, slot %d: made by %s, whose turn it is not", b.Height, b.Slot, b.Producer.Short())
		return
	}
	if p.fresh == nil {
		p.fresh = new(big.Int).Xor(number(x.In), o.all)
		if object.Sum(x.In[:]) != p.in {
			o.fault("height %d: an in-value that was not committed to", b.Height)
		}
		if number(x.Signature).Cmp(p.fresh) != 0 {
			o.fault("height %d: a wrong signature", b.Height)
		}
		p.in = x.In
	} else if !x.In.IsZero() || !x.Signature.IsZero() {
		o.fault("height %d: revealed twice in a round", b.Height)
	}
	p.missed = 0
	next := o.votes.next()
	if o.successors != nil {
		next = o.successors
	}
	voters := o.votes.voters(b.Height)
	if b.Delegates != consensus.HashKeys(voters) || b.NextDelegates != consensus.HashKeys(next) {
		o.fault("height %d: wrong delegates", b.Height)
	}
	if x.Round != o.round(b.Slot) || x.Era != o.votes.era || x.MaxPrevoted != o.votes.prevoted {
		o.fault("height %d: round %d, era %d, prevoted %d, but it is %d, %d, %d", b.Height, x.Round, x.Era, x.MaxPrevoted,
			o.round(b.Slot), o.votes.era, o.votes.prevoted)
	}
	ops, err := dpos.DecodeOperations(b.Body)
	if err != nil {
		o.fault("height %d: %v", b.Height, err)
	}
	for _, op := range ops {
		switch op.Kind {
		case dpos.OpStake:
			o.election.stakes[op.Key] += op.Amount
		case dpos.OpVote:
			o.election.votes[op.Key] = op.Candidate
		case dpos.OpConvict:
			o.election.jailed[op.Key] = true
		default:
			o.fault("height %d: operation %d", b.Height, op.Kind)
		}
	}
	if o.successors != nil {
		o.votes.coming, o.votes.barrier, o.successors = o.successors, b.Height, nil
	}
	o.term = o.due
	if b.Content != (object.Hash{}) || len(b.Body) > 0 {
		o.work = b.Height
	}
	o.deciders[b.Height] = voters
	o.blocks = append(o.blocks, b)
	o.votes.add(o.blocks, x.MaxProduced)
}

// beginRound starts a new round if slot is the first slot of a round.
func (o *oracle) beginRound(slot uint64) {
	if slot == 1 || (slot-1)%uint64(o.g.Params.Seats+1) != 0 {
		return
	}
	last, round := o.currentRound, o.round(slot)
	o.currentRound = round
	active, sum := 0, new(big.Int)
	for _, k := range o.seated {
		p := o.seats[k]
		p.signature = new(big.Int).Xor(number(p.in), o.all) // from the last value revealed, in this round or an earlier one
		if p.fresh != nil {
			active++
		}
		p.fresh = nil
		sum.Xor(sum, p.signature)
	}
	o.all = sum
	for uint64(len(o.elections)) < round {
		o.elections = append(o.elections, o.election.copy())
	}
	if round-last > 1 {
		active = 0
	}
	before := o.order
	if !slices.Equal(o.seated, o.votes.deciding) {
		before = o.reseat()
	}
	if round/o.g.Params.TermRounds != last/o.g.Params.TermRounds {
		for _, p := range o.seats {
			p.times = 0
		}
	}
	o.successors, o.due = nil, o.term
	if o.votes.coming == nil {
		o.due = round / o.g.Params.TermRounds
		if chosen := o.elect(o.due > o.term, o.elections[max(int(round)-2, 0)], round); !slices.Equal(chosen, o.seated) {
			o.successors = chosen
		}
	}
	o.arrange(o.producers(round, active), before)
}

// reseat gives the seats to o.votes.deciding, the delegates whose votes now make blocks final. It returns the
// delegates that keep their seats, in their previous order.
func (o *oracle) reseat() (before []key.Public) {
	seats := map[key.Public]*seat{}
	sum := new(big.Int)
	for _, k := range o.votes.deciding {
		p := o.seats[k]
		if p == nil {
			anchor := o.election.anchors[k]
			p = &seat{in: anchor, signature: new(big.Int).Xor(number(anchor), o.all)}
		}
		seats[k] = p
		sum.Xor(sum, p.signature)
	}
	for _, k := range o.order {
		if seats[k] != nil {
			before = append(before, k)
		}
	}
	o.seated, o.seats, o.all = o.votes.deciding, seats, sum
	return before
}

// elect returns the delegates that should be seated, according to the stakes of two rounds earlier.
func (o *oracle) elect(newTerm bool, old electionState, round uint64) []key.Public {
	if round < 2 {
		old = o.elections[0]
		if round == 1 {
			old = newElectionState(o.g)
		}
	}
	var chosen []key.Public
	seats := o.g.Params.Seats
	if !newTerm {
		seats = len(o.seated)
		for _, k := range o.seated {
			if !o.election.jailed[k] {
				chosen = append(chosen, k)
			}
		}
	}
	for _, k := range o.rank(old) {
		if len(chosen) < seats && !o.election.jailed[k] && !slices.Contains(chosen, k) {
			chosen = append(chosen, k)
		}
	}
	return ascending(chosen)
}

func newElectionState(g *dpos.Genesis) electionState { return newOracle(g).election }

// rank returns the candidates, most stake first.
func (o *oracle) rank(b electionState) []key.Public {
	weight := map[key.Public]uint64{}
	for who, amount := range b.stakes {
		weight[b.votes[who]] += amount
	}
	var list []key.Public
	for k := range b.anchors {
		if weight[k] > 0 && !b.jailed[k] {
			list = append(list, k)
		}
	}
	list = ascending(list)
	slices.SortStableFunc(list, func(a, b key.Public) int {
		switch {
		case weight[a] > weight[b]:
			return -1
		case weight[a] < weight[b]:
			return 1
		}
		return 0
	})
	return list
}

// producers returns the seated delegates that get slots in a round.
func (o *oracle) producers(round uint64, active int) []key.Public {
	n := len(o.seated)
	spare := n - (2*n/3 + 1)
	out := map[key.Public]bool{}
	for _, k := range o.seated {
		if o.election.jailed[k] {
			out[k] = true
			spare--
		}
	}
	waiting := slices.DeleteFunc(slices.Clone(o.seated), func(k key.Public) bool { return o.seats[k].outUntil <= round || out[k] })
	slices.SortStableFunc(waiting, func(a, b key.Public) int { return int(o.seats[b].outUntil) - int(o.seats[a].outUntil) })
	if 3*active > 2*n && round-min(o.finalRound(), round) <= 2 {
		for _, k := range waiting[:min(len(waiting), max(spare, 0))] {
			out[k] = true
		}
	}
	if len(out) == n {
		return o.seated
	}
	return slices.DeleteFunc(slices.Clone(o.seated), func(k key.Public) bool { return out[k] })
}

// arrange computes the order of the producers in a round, and the producer of the extra slot.
func (o *oracle) arrange(producers, before []key.Public) {
	n := len(producers)
	place := func(k key.Public) int {
		return int(new(big.Int).Mod(o.seats[k].signature, big.NewInt(int64(n))).Int64())
	}
	places := make([]*key.Public, n)
	var queue []key.Public
	for _, k := range append(slices.Clone(before), producers...) {
		if slices.Contains(producers, k) && !slices.Contains(queue, k) {
			queue = append(queue, k)
		}
	}
	for _, k := range queue {
		at := place(k)
		for places[at%n] != nil {
			at++
		}
		places[at%n] = &k
	}
	o.order = nil
	for _, k := range places {
		o.order = append(o.order, *k)
	}
	first := producers[0]
	if len(before) > 0 {
		first = before[0]
	}
	o.extra = o.order[place(first)]
}
