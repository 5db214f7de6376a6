package dpos

import (
	"fmt"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// maxWindowLog bounds the exponent of the exclusion window.
const maxWindowLog = 16

// Params are the parameters of a chain. Other ones take a new epoch.
type Params struct {
	SlotMillis      uint64 // length of a slot
	ToleranceMillis uint64 // a node accepts a block so long before its slot; below SlotMillis
	Seats           int    // number of delegates; a round has one slot more
	TermRounds      uint64 // rounds between elections
	WindowRounds    uint64 // the n-th exclusion of a delegate lasts 2^n windows of so many rounds
	CertifyEvery    uint64 // delegates certify each block whose height is a multiple, and each change of delegates
}

// Genesis is the parameters and first candidates of a chain.
type Genesis struct {
	Lineage    object.Hash
	Branch     object.Hash
	ID         object.Hash // of the block that the chain grows from
	Height     uint64      // of that block
	TimeMillis uint64      // at which slot 1 begins
	Params     Params
	Candidates []Registration // those with the most stake are the first delegates

	// The fields below are those of a chain that goes on from the last block of another engine.

	Epoch      uint64               // greater than that of the engines before; below 2^40
	Electorate consensus.Electorate // in place of Candidates
}

// eraBits is the number of low bits of an era that count handovers. The others are the epoch: slots begin
// again with each, and headers of two epochs must not pass for a contradiction.
const eraBits = 24

// Registration is one of the first candidates.
type Registration struct {
	Key    key.Public
	Anchor object.Hash // of its hash chain
	Stake  uint64
}

// Check returns an error if no chain can start from the genesis.
func (g *Genesis) Check() error {
	p := g.Params
	switch {
	case p.Seats < 1 || p.Seats > consensus.MaxDelegates:
		return fmt.Errorf("genesis: %w: %d seats, want 1 to %d", consensus.ErrInvalid, p.Seats, consensus.MaxDelegates)
	case p.SlotMillis == 0 || p.ToleranceMillis >= p.SlotMillis:
		return fmt.Errorf("genesis: %w: slots of %d ms with a tolerance of %d ms", consensus.ErrInvalid, p.SlotMillis, p.ToleranceMillis)
	case p.TermRounds == 0 || p.WindowRounds == 0 || p.CertifyEvery == 0:
		return fmt.Errorf("genesis: %w: a parameter is zero", consensus.ErrInvalid)
	case len(g.Candidates)+len(g.Electorate.Candidates) == 0:
		return fmt.Errorf("genesis: %w: no candidates", consensus.ErrInvalid)
	}
	return nil
}

// SlotAt returns the slot at a time, and 0 before the first slot.
func (g *Genesis) SlotAt(millis uint64) uint64 {
	if millis < g.TimeMillis {
		return 0
	}
	return (millis-g.TimeMillis)/g.Params.SlotMillis + 1
}

// StartOf returns the time at which a slot begins, in milliseconds since 1970. Slots count from 1.
func (g *Genesis) StartOf(slot uint64) uint64 {
	return g.TimeMillis + (slot-1)*g.Params.SlotMillis
}

// firstOf returns the first slot of a round.
func (p Params) firstOf(round uint64) uint64 { return round*(uint64(p.Seats)+1) + 1 }

// RoundOf returns the round of a slot and the slot's place in it, both from 0. Slots count from 1;
// slot 0 is that of the genesis.
func (p Params) RoundOf(slot uint64) (round uint64, place int) {
	length := uint64(p.Seats) + 1
	return (slot - 1) / length, int((slot - 1) % length)
}
