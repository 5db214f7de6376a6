package simulator

import (
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
)

// voteCounter counts the implicit votes of dpos blocks for the oracle. It follows the specification directly,
// with lists of keys.
type voteCounter struct {
	deciding   []key.Public // the delegates whose votes decide finality
	coming     []key.Public // the delegates who decide above barrier; nil if no handover is in progress
	barrier    uint64
	era        uint64
	final      uint64 // the final height
	prevoted   uint64 // the highest slot with a quorum of prevotes
	prevotes   map[uint64][]key.Public
	precommits map[uint64][]key.Public
	claims     map[uint64]uint64 // the MaxProduced of the block in each slot
}

func newVoteCounter(first []key.Public) voteCounter {
	return voteCounter{
		deciding: first, prevotes: map[uint64][]key.Public{}, precommits: map[uint64][]key.Public{}, claims: map[uint64]uint64{},
	}
}

func (c *voteCounter) next() []key.Public {
	if c.coming != nil {
		return c.coming
	}
	return c.deciding
}

func (c *voteCounter) voters(height uint64) []key.Public {
	if c.coming != nil && height > c.barrier {
		return c.coming
	}
	return c.deciding
}

// hasQuorum reports whether votes includes more than two thirds of the deciding delegates.
func (c *voteCounter) hasQuorum(votes []key.Public) bool {
	n := 0
	for _, k := range c.deciding {
		if slices.Contains(votes, k) {
			n++
		}
	}
	return 3*n > 2*len(c.deciding)
}

// add counts the votes of the last block of a chain.
func (c *voteCounter) add(chain []*consensus.Block, maxProduced uint64) {
	last := chain[len(chain)-1]
	c.claims[last.Slot] = maxProduced
	loyal := maxProduced // above this slot, the producer has been on this chain only
	for i := len(chain) - 2; i >= 0; i-- {
		if b := chain[i]; b.Slot == loyal && b.Producer == last.Producer {
			loyal = c.claims[b.Slot]
		}
	}
	open := chain[c.final:] // the block of height h is chain[h-1]
	for _, b := range open[:len(open)-1] {
		if b.Slot > loyal && c.hasQuorum(c.prevotes[b.Height]) {
			c.precommits[b.Height] = append(c.precommits[b.Height], last.Producer)
		}
	}
	for _, b := range open {
		if b.Slot > maxProduced {
			c.prevotes[b.Height] = append(c.prevotes[b.Height], last.Producer)
		}
	}
	c.advanceFinality(chain)
	for _, b := range chain[c.final:] {
		if c.hasQuorum(c.prevotes[b.Height]) {
			c.prevoted = max(c.prevoted, b.Slot)
		}
	}
}

// advanceFinality finalizes the highest block that has a quorum of precommits. During a change of delegates,
// c.barrier is the height of the last block that the old delegates decide. If the quorum is at or above that
// height, it finalizes only up to that height, and hands over to the next delegates.
func (c *voteCounter) advanceFinality(chain []*consensus.Block) {
	for i := len(chain) - 1; i >= int(c.final); i-- {
		b := chain[i]
		if !c.hasQuorum(c.precommits[b.Height]) {
			continue
		}
		if c.coming == nil || b.Height < c.barrier {
			c.final, c.prevoted = b.Height, max(c.prevoted, b.Slot)
			return
		}
		c.final, c.prevoted = c.barrier, chain[c.barrier-1].Slot
		c.deciding, c.coming = c.coming, nil
		c.era++
		c.precommits = map[uint64][]key.Public{}
		return
	}
}
