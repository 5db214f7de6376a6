package dpos

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// seat is the scheduling record of one delegate on a chain.
//
// Its fields use two terms in a special sense. An "in-value" is the next preimage in the delegate's hash
// chain. It is fixed in advance but unknown to other delegates until it is revealed. A "signature" is not a
// cryptographic signature: it is the XOR of an in-value and the previous round's signatureSum, and serves as
// the delegate's random number for ordering the next round.
type seat struct {
	key           key.Public
	anchor        object.Hash // anchor of the delegate's hash chain
	in            object.Hash // last in-value revealed; the anchor before the first
	signature     object.Hash // signature of the previous round
	revealed      bool        // the delegate has revealed an in-value in this round
	lost          uint64      // slots missed since the delegate was elected
	missed        uint64      // slots missed in a row
	failures      uint64      // times excluded in this term
	excludedUntil uint64      // first round after the delegate's exclusion
}

// schedule is the proposer schedule of a round.
type schedule struct {
	slot         uint64 // missed slots are counted up to this slot
	round        uint64
	seats        []seat      // by ascending key
	signatureSum object.Hash // xor of all signatures of the previous round
	order        []int       // indices in seats, in the order of their slots
	extra        int         // index in seats of the delegate with the extra block
}

// newSchedule returns the schedule of round 0. No delegate has revealed a value of its hash chain yet, so
// each delegate's random number (seat.signature) is the hash of the lineage, the branch and the delegate's
// key.
func newSchedule(g *Genesis, set *Set) schedule {
	r := schedule{}
	for _, m := range set.members {
		seed := object.Sum(slices.Concat(g.Lineage[:], g.Branch[:], m.Key[:]))
		r.seats = append(r.seats, seat{key: m.Key, anchor: m.Anchor, in: m.Anchor, signature: seed})
		r.signatureSum = xor(r.signatureSum, seed)
	}
	r.arrange(allSeats(len(r.seats)), allSeats(len(r.seats))[:1])
	return r
}

func allSeats(n int) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i
	}
	return all
}

// producerAt returns the index in seats of a slot's producer, given the slot's position in the round.
func (r *schedule) producerAt(position, seatsPerRound int) int {
	if position == seatsPerRound {
		return r.extra
	}
	return r.order[position%len(r.order)]
}

// signatureOf returns the random number that determines a delegate's position in the next round. The
// parameter in is the value that the delegate reveals from its hash chain. Despite the name, the result is
// not a cryptographic signature: see [seat].
func (r *schedule) signatureOf(in object.Hash) object.Hash { return xor(in, r.signatureSum) }

// reveal records the in-value of seat i for this round. It reports false if the seat has revealed one
// already, or has committed to another.
func (r *schedule) reveal(i int, in object.Hash) bool {
	s := &r.seats[i]
	if s.revealed || object.Sum(in[:]) != s.in {
		return false
	}
	s.in, s.revealed = in, true
	return true
}

// endRound computes each delegate's random number, seat.signature, for the round that ends. For a delegate
// that has revealed no value of its hash chain in this round, the number is derived from the value that it
// revealed last. endRound returns the number of delegates that made a block.
func (r *schedule) endRound() (active int) {
	all := object.Hash{}
	for i := range r.seats {
		s := &r.seats[i]
		s.signature = r.signatureOf(s.in)
		if s.revealed {
			active++
		}
		s.revealed = false
		all = xor(all, s.signature)
	}
	r.signatureSum = all
	return active
}

// arrange computes the order of the next round from the signatures of the last round. scheduled lists the n
// seats that take part, and before is the last round's order.
//
// The delegates pick positions one after another: first the delegates of the last round, in that round's
// order, and then the newcomers, sorted by key. Each takes the position given by its signature mod n, or the
// next free position after it, cyclically. For example, with n = 3 and signatures 7, 4 and 3, the first
// delegate takes position 1, the second finds 1 taken and takes 2, and the third takes 0. The round's extra
// slot goes to the position given by the signature of the last round's first delegate, mod n.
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
		position := modulo(r.seats[i].signature, n)
		for taken[position] {
			position = (position + 1) % n
		}
		taken[position], r.order[position] = true, i
	}

	first := scheduled[0] // fallback if no delegate of the last round is left
	if len(before) > 0 {
		first = before[0]
	}
	r.extra = r.order[modulo(r.seats[first].signature, n)]
}

// reseat gives the seats to the delegates in set. Delegates that stay keep their records. A newcomer, or a
// delegate that has registered a new hash chain, starts revealing values from that chain's anchor (see seat).
// Newcomers chose their anchor at least two rounds ago. The argument order is a list of old seat indices.
// reseat returns that list with the new indices, without the delegates that left.
func (r *schedule) reseat(set *Set, order []int) []int {
	old := r.seats
	r.seats = make([]seat, 0, set.Len())
	for _, m := range set.members {
		next := seat{key: m.Key, anchor: m.Anchor, in: m.Anchor, signature: xor(m.Anchor, r.signatureSum)}
		if i := findSeat(old, m.Key); i >= 0 {
			kept := old[i]
			if kept.anchor != m.Anchor {
				kept.anchor = m.Anchor
				kept.in = m.Anchor
			}
			next = kept
		}
		r.seats = append(r.seats, next)
	}
	r.signatureSum = object.Hash{}
	for _, s := range r.seats {
		r.signatureSum = xor(r.signatureSum, s.signature)
	}

	var moved []int
	for _, i := range order {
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
