package dpos

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// seat is the record of one delegate on a chain.
type seat struct {
	key       key.Public
	anchor    object.Hash // of its hash chain
	in        object.Hash // last in-value revealed; the anchor before the first
	signature object.Hash // of the previous round
	fresh     object.Hash // signature of this round, once revealed
	revealed  bool        // whether it has revealed an in-value in this round
	lost      uint64      // slots missed since it was elected
	missed    uint64      // slots missed in a row
	failures  uint64      // times excluded in this term
	until     uint64      // first round after its exclusion
}

// schedule is the proposer schedule of a round.
type schedule struct {
	slot  uint64 // missed slots are counted up to this one
	round uint64
	seats []seat      // by ascending key
	all   object.Hash // xor of all signatures of the previous round
	order []int
	extra int // index in seats of the delegate with the extra block
}

// newSchedule returns the schedule of round 0. No in-value has been revealed yet, so signatures are
// hashes of lineage, branch and key.
func newSchedule(g *Genesis, set *Set) schedule {
	r := schedule{}
	for _, m := range set.members {
		seed := object.Sum(slices.Concat(g.Lineage[:], g.Branch[:], m.Key[:]))
		r.seats = append(r.seats, seat{key: m.Key, anchor: m.Anchor, in: m.Anchor, signature: seed})
		r.all = xor(r.all, seed)
	}
	r.arrange(everySeat(len(r.seats)), everySeat(len(r.seats))[:1])
	return r
}

func everySeat(n int) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i
	}
	return all
}

// producerAt returns the index in seats of the producer of a slot, given the slot's place in the round.
func (r *schedule) producerAt(place, seatsPerRound int) int {
	if place == seatsPerRound {
		return r.extra
	}
	return r.order[place%len(r.order)]
}

// signatureOf returns the signature of a delegate that reveals an in-value in this round.
func (r *schedule) signatureOf(in object.Hash) object.Hash { return xor(in, r.all) }

// endRound computes the signatures of the round that ends. If a delegate has withheld its in-value, its
// previous one counts. It returns the number of delegates that made a block.
func (r *schedule) endRound() (active int) {
	all := object.Hash{}
	for i := range r.seats {
		s := &r.seats[i]
		if s.revealed {
			s.signature = s.fresh
			active++
		} else {
			s.signature = xor(s.in, r.all)
		}
		s.fresh, s.revealed = object.Hash{}, false
		all = xor(all, s.signature)
	}
	r.all = all
	return active
}

// arrange computes the order of the next round from the signatures of the last one. scheduled are the
// delegates that take part, n of them; before is the last order. Delegates choose places in the last
// order, new ones after them by key. Each takes the place signature mod n, or the next free one after it,
// cyclically. The signature of the delegate that was first in the last order, mod n, is the place of the
// delegate with the extra block.
func (r *schedule) arrange(scheduled, before []int) {
	n := len(scheduled)
	queue := make([]int, 0, n)
	for _, i := range before {
		if slices.Contains(scheduled, i) {
			queue = append(queue, i)
		}
	}
	for _, i := range scheduled {
		if !slices.Contains(queue, i) {
			queue = append(queue, i)
		}
	}
	r.order = make([]int, n)
	taken := make([]bool, n)
	for _, i := range queue {
		place := modulo(r.seats[i].signature, n)
		for taken[place] {
			place = (place + 1) % n
		}
		taken[place], r.order[place] = true, i
	}
	first := scheduled[0] // if no delegate of the last round is left
	if len(before) > 0 {
		first = before[0]
	}
	r.extra = r.order[modulo(r.seats[first].signature, n)]
}

// reseat replaces the delegates by another set. Delegates that stay keep their records, unless they
// have registered another hash chain. New ones begin with their anchor, which they have chosen at
// least two rounds ago. places are indices in the old seats; reseat returns the new ones, without
// delegates that left.
func (r *schedule) reseat(set *Set, places []int) []int {
	old := r.seats
	r.seats = make([]seat, 0, set.Len())
	for _, m := range set.members {
		next := seat{key: m.Key, anchor: m.Anchor, in: m.Anchor, signature: xor(m.Anchor, r.all)}
		if i := findSeat(old, m.Key); i >= 0 {
			kept := old[i]
			if kept.anchor != m.Anchor {
				kept.anchor, kept.in = m.Anchor, m.Anchor
			}
			next = kept
		}
		r.seats = append(r.seats, next)
	}
	r.all = object.Hash{}
	for _, s := range r.seats {
		r.all = xor(r.all, s.signature)
	}
	var moved []int
	for _, i := range places {
		if j := findSeat(r.seats, old[i].key); j >= 0 {
			moved = append(moved, j)
		}
	}
	return moved
}

func findSeat(seats []seat, k key.Public) int {
	i, found := slices.BinarySearchFunc(seats, k, func(s seat, k key.Public) int { return consensus.CompareKeys(s.key, k) })
	if !found {
		return -1
	}
	return i
}

func xor(a, b object.Hash) object.Hash {
	for i := range a {
		a[i] ^= b[i]
	}
	return a
}

// modulo returns a hash, read as a big-endian number, modulo n.
func modulo(h object.Hash, n int) int {
	rest := uint64(0)
	for i := 0; i < len(h); i += 8 {
		rest = bits.Rem64(rest, binary.BigEndian.Uint64(h[i:]), uint64(n))
	}
	return int(rest)
}
