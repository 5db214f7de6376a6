package dpos

import (
	"cmp"

	"aergo/repo/key"
)

// rank orders forks by their prevotes. It compares first the era, which is the number of completed changes of
// the set of delegates, and then the slot of the highest block with a quorum of prevotes. A delegate never
// builds on a chain of lower rank than a chain that it has built on before. That rule is this protocol's
// equivalent of a lock.
type rank struct {
	era      uint64
	prevoted uint64
}

func (r rank) compare(other rank) int {
	return cmp.Or(cmp.Compare(r.era, other.era), cmp.Compare(r.prevoted, other.prevoted))
}

// voteCounter counts the votes in the headers of one chain. It implements Lisk-BFT (LIP 0014) with slots in
// place of heights, plus a handover between sets of delegates. Its methods return a modified copy.
//
// There are no vote messages. A header states MaxProduced, the last slot in which its producer made a block
// on any fork, and that implies two votes. The block prevotes itself and every ancestor in a slot after
// MaxProduced. It precommits every ancestor that already has a quorum of prevotes and lies after the last
// slot in which the producer may have voted on another fork. A block with a quorum of precommits is final.
//
// The invariant: once a quorum has precommitted a block, no chain without that block gets a quorum of
// prevotes in the same or a later slot. The two quorums would share an honest delegate. Had it prevoted the
// other chain first, its MaxProduced would have ruled out the precommit. Afterwards it builds only on chains
// whose rank has reached that slot, which takes an earlier such quorum. Section 5 of PROTOCOL.md has the full
// proof.
//
// For example, let P, Q, R and S produce slots 1 to 4 and P and Q slots 5 and 6, with a quorum of three. The
// blocks of slots 1, 2 and 3 prevote block 1. The blocks of slots 4, 5 and 6 then precommit it, so block 1 is
// final at slot 6. Had P made its previous block in slot 3 of another fork, its block in slot 5 would state
// MaxProduced 3, and cast no vote for blocks 1 to 3.
type voteCounter struct {
	final     uint64 // height of the last final block
	finalSlot uint64 // slot of the last final block
	rank      rank
	set       *Set      // delegates whose votes decide now
	next      *Set      // delegates whose votes decide above the barrier; equal to set without a handover
	barrier   uint64    // height of the last block that set decides in a handover
	tallies   tallyList // votes for the blocks above the last final block
}

// startHandover begins the change to the next set of delegates. barrier is the height of the last block that
// the current set decides.
func (v voteCounter) startHandover(next *Set, barrier uint64) voteCounter {
	v.next, v.barrier = next, barrier
	return v
}

// inHandover reports whether the chain is in the middle of changing from one set of delegates to the next.
func (v *voteCounter) inHandover() bool { return v.next != v.set }

// voters returns the set of delegates whose votes make the block at a height final.
func (v *voteCounter) voters(height uint64) *Set {
	if v.inHandover() && height > v.barrier {
		return v.next
	}
	return v.set
}

// add appends the next block, and counts the votes that its header implies.
func (v voteCounter) add(block tally) voteCounter {
	v.tallies = v.tallies.clone()
	v.tallies.add(block)
	foreignSlot := v.lastForeignSlot(block)
	bit, nextBit := v.set.bit(block.producer), v.next.bit(block.producer)

	// The new block precommits only the blocks that already had a quorum of prevotes at its parent. Its
	// producer has stated in the header that it knows no chain of higher rank.
	for i := range v.tallies.count {
		if t := v.tallies.at(i); t.slot > foreignSlot && v.set.hasQuorum(t.prevotes) {
			v.tallies.edit(i).precommits = t.precommits.union(bit)
		}
	}

	for i := range v.tallies.count {
		if v.tallies.at(i).slot <= block.maxProduced {
			continue
		}
		t := v.tallies.edit(i)
		t.prevotes = t.prevotes.union(bit)
		if v.inHandover() && v.final+uint64(i)+1 > v.barrier {
			t.nextPrevotes = t.nextPrevotes.union(nextBit)
		}
	}
	return v.finalize().updateRank()
}

// updateRank returns v with rank.prevoted raised to the slot of the highest block that has a quorum of
// prevotes.
func (v voteCounter) updateRank() voteCounter {
	for i := range v.tallies.count {
		t := v.tallies.at(i)
		if t.slot > v.rank.prevoted && v.set.hasQuorum(t.prevotes) {
			v.rank.prevoted = t.slot
		}
	}
	return v
}

// finalize makes the highest block with a quorum of precommits final, along with its ancestors. While one set
// of delegates hands over to the next, the current set can finalize blocks only up to the height v.barrier.
// Finalizing the block at that height completes the handover: from then on the next set decides, and the
// prevotes that it has already cast count.
func (v voteCounter) finalize() voteCounter {
	for i := v.tallies.count - 1; i >= 0; i-- {
		if !v.set.hasQuorum(v.tallies.at(i).precommits) {
			continue
		}
		height := v.final + uint64(i) + 1
		if !v.inHandover() || height < v.barrier {
			return v.finalizeLowest(i + 1)
		}
		v = v.finalizeLowest(int(v.barrier - v.final))
		v.set = v.next
		v.rank = rank{era: v.rank.era + 1, prevoted: v.finalSlot}
		for j := range v.tallies.count {
			t := v.tallies.edit(j)
			t.prevotes = t.nextPrevotes
			t.precommits = voterBits{}
			t.nextPrevotes = voterBits{}
		}
		return v
	}
	return v
}

// finalizeLowest makes the n lowest blocks above the last final block final, and drops the votes that were
// counted for them.
func (v voteCounter) finalizeLowest(n int) voteCounter {
	v.final += uint64(n)
	v.finalSlot = v.tallies.at(n - 1).slot
	v.rank.prevoted = max(v.rank.prevoted, v.finalSlot)
	v.tallies.cut(n)
	return v
}

// lastForeignSlot returns the last slot in which the producer of the newest block may have voted on another
// fork. Each block states the slot of its producer's previous block (maxProduced), and lastForeignSlot
// follows these slots back for as long as they lead to blocks of this chain.
func (v *voteCounter) lastForeignSlot(newest tally) uint64 {
	at := newest.maxProduced
	for i := v.tallies.count - 2; i >= 0; i-- {
		if t := v.tallies.at(i); t.slot == at && t.producer == newest.producer {
			at = t.maxProduced
		}
	}
	return at
}

// lastSlotOf returns the slot of a delegate's newest block above the last final block, or 0.
func (v *voteCounter) lastSlotOf(k key.Public) uint64 {
	for i := v.tallies.count - 1; i >= 0; i-- {
		if t := v.tallies.at(i); t.producer == k {
			return t.slot
		}
	}
	return 0
}
