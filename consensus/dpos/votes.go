package dpos

import (
	"cmp"
	"math/bits"

	"aergo/repo/key"
)

// rank compares forks by their prevotes: first by the number of completed handovers, then by the
// slot of the highest block with a quorum of prevotes. A delegate never builds on a chain of lower
// rank than before.
type rank struct {
	era      uint64
	prevoted uint64
}

func (r rank) compare(other rank) int {
	return cmp.Or(cmp.Compare(r.era, other.era), cmp.Compare(r.prevoted, other.prevoted))
}

// votes counts the votes in the headers of one chain. This is Lisk-BFT (LIP 0014) with slots in
// place of heights, and with a handover between sets of delegates. PROTOCOL.md explains the
// differences. The value is immutable.
type votes struct {
	final     uint64 // height of the last final block
	finalSlot uint64 // slot of that block
	rank      rank
	set       *Set // delegates whose votes decide now
	next      *Set // delegates whose votes decide above the barrier; equal to set without a handover
	barrier   uint64
	tallies   tallies // votes for the blocks above the last final one
}

// startHandover names the next set. The block at the barrier is the last one about which the current set
// decides.
func (v votes) startHandover(next *Set, barrier uint64) votes {
	v.next, v.barrier = next, barrier
	return v
}

// inHandover reports whether a handover is under way.
func (v *votes) inHandover() bool { return v.next != v.set }

// voters returns the set that decides about a height.
func (v *votes) voters(height uint64) *Set {
	if v.inHandover() && height > v.barrier {
		return v.next
	}
	return v.set
}

// add counts the votes of the next block.
func (v votes) add(block tally) votes {
	v.tallies = v.tallies.clone()
	v.tallies.add(block)
	own := v.notPrevoted(block)
	bit, nextBit := v.set.bit(block.producer), v.next.bit(block.producer)
	// Precommits count for blocks with a quorum of prevotes as of the parent: the producer has stated
	// in its header that it knows no chain of higher rank.
	for i := range v.tallies.count {
		if t := v.tallies.at(i); t.slot > own && v.set.decides(t.prevotes) {
			v.tallies.edit(i).precommits |= bit
		}
	}
	for i := range v.tallies.count {
		if v.tallies.at(i).slot <= block.maxProduced {
			continue
		}
		t := v.tallies.edit(i)
		t.prevotes |= bit
		if v.inHandover() && v.final+uint64(i)+1 > v.barrier {
			t.ahead |= nextBit
		}
	}
	return v.settle().raise()
}

// raise updates the rank to the highest block with a quorum of prevotes.
func (v votes) raise() votes {
	for i := range v.tallies.count {
		t := v.tallies.at(i)
		if t.slot > v.rank.prevoted && v.set.decides(t.prevotes) {
			v.rank.prevoted = t.slot
		}
	}
	return v
}

// settle makes the highest block with a quorum of precommits final, with all blocks below. During a
// handover the current set can make no block above the barrier final, but only the barrier itself.
// That completes the handover, and the votes of the next set decide, including those it has cast
// already.
func (v votes) settle() votes {
	for i := v.tallies.count - 1; i >= 0; i-- {
		if !v.set.decides(v.tallies.at(i).precommits) {
			continue
		}
		height := v.final + uint64(i) + 1
		if !v.inHandover() || height < v.barrier {
			return v.cut(i + 1)
		}
		v = v.cut(int(v.barrier - v.final))
		v.set = v.next
		v.rank = rank{era: v.rank.era + 1, prevoted: v.finalSlot}
		for j := range v.tallies.count {
			t := v.tallies.edit(j)
			t.prevotes, t.precommits, t.ahead = t.ahead, 0, 0
		}
		return v
	}
	return v
}

// cut makes the n lowest blocks final.
func (v votes) cut(n int) votes {
	v.final += uint64(n)
	v.finalSlot = v.tallies.at(n - 1).slot
	v.rank.prevoted = max(v.rank.prevoted, v.finalSlot)
	v.tallies.cut(n)
	return v
}

// notPrevoted returns the last slot in which the producer of the newest block may have voted on another
// fork. All its later blocks are on this chain.
func (v *votes) notPrevoted(newest tally) uint64 {
	at := newest.maxProduced
	for i := v.tallies.count - 2; i >= 0; i-- {
		if t := v.tallies.at(i); t.slot == at && t.producer == newest.producer {
			at = t.maxProduced
		}
	}
	return at
}

// lastBy returns the slot of a delegate's newest block above the final one, or 0.
func (v *votes) lastBy(k key.Public) uint64 {
	for i := v.tallies.count - 1; i >= 0; i-- {
		if t := v.tallies.at(i); t.producer == k {
			return t.slot
		}
	}
	return 0
}

// bit returns the bit of a delegate, and 0 if it is not in the set.
func (s *Set) bit(k key.Public) uint64 {
	if i := s.index(k); i >= 0 {
		return 1 << i
	}
	return 0
}

// decides reports whether votes are a quorum.
func (s *Set) decides(votes uint64) bool { return bits.OnesCount64(votes) >= s.Quorum() }
