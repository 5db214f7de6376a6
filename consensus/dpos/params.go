package dpos

import (
	"fmt"

	"aergo/consensus"
	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
)

// maxWindowLog bounds the period for which a delegate that misses slots is left out of the schedule. The
// period doubles with each failure, at most maxWindowLog times.
const maxWindowLog = 16

// Params are the parameters of a chain. Changing them requires a new epoch.
type Params struct {
	SlotMillis      uint64 // length of a slot
	ToleranceMillis uint64 // how early a block may arrive; less than SlotMillis
	Seats           int    // number of delegates; a round has one slot more
	TermRounds      uint64 // rounds between elections
	WindowRounds    uint64 // a delegate's n-th exclusion lasts WindowRounds * 2^n rounds
	CertifyEvery    uint64 // interval of certified heights; changes of delegates are certified too
}

// Genesis holds the parameters and the first candidates of a chain.
type Genesis struct {
	Lineage    object.Hash
	Branch     object.Hash
	ID         object.Hash // ID of the parent of the first block
	Height     uint64      // height of that parent
	TimeMillis uint64      // start of slot 1
	Params     Params
	Candidates []Registration // the candidates with the most stake are the first delegates

	// The fields below are set for a chain that continues from the last block of an earlier epoch.

	Epoch      uint64               // greater than all earlier epochs; below 2^40
	Electorate consensus.Electorate // used instead of Candidates
}

// eraBits is the number of low bits of an era that count the changes of delegates. An era is the number in a
// [rank] that identifies a period with one set of delegates. Its high bits hold the epoch, because slots
// restart in each epoch, and two headers from different epochs must not be mistaken for conflicting headers.
const eraBits = 24

// Registration describes a candidate that is registered in the chain's genesis.
type Registration struct {
	Key    key.Public
	Anchor object.Hash // anchor of the candidate's hash chain
	Stake  uint64
}

// Check returns an error wrapping consensus.ErrInvalid if no chain can start from g.
func (g *Genesis) Check() error {
	p := g.Params
	switch {
	case p.Seats < 1 || p.Seats > consensus.MaxDelegates:
		return problem.Explain(fmt.Errorf("genesis: %w: %d seats, want 1 to %d", consensus.ErrInvalid, p.Seats, consensus.MaxDelegates),
			"the network's settings are invalid",
			"give --seats a number in that range; if you did not choose the settings, tell the network's administrator")
	case p.SlotMillis == 0 || p.ToleranceMillis >= p.SlotMillis:
		return problem.Explain(
			fmt.Errorf("genesis: %w: slots of %d ms with a tolerance of %d ms", consensus.ErrInvalid, p.SlotMillis, p.ToleranceMillis),
			"the network's settings are invalid",
			"the time for each block (--slot) must be longer than the tolerance; aergo network settings shows both")
	case p.TermRounds == 0 || p.WindowRounds == 0 || p.CertifyEvery == 0:
		return problem.Explain(fmt.Errorf("genesis: %w: a parameter is zero", consensus.ErrInvalid),
			"the network's settings are invalid",
			"the numbers of rounds and blocks in the settings must be at least 1; aergo network settings shows them")
	case len(g.Candidates)+len(g.Electorate.Candidates) == 0:
		return fmt.Errorf("genesis: %w: no candidates", consensus.ErrInvalid)
	}
	return nil
}

// common returns what the genesis of every engine has, except for the first delegates.
func (g *Genesis) common() consensus.Genesis {
	return consensus.Genesis{
		Lineage: g.Lineage, Branch: g.Branch, ID: g.ID, Height: g.Height, TimeMillis: g.TimeMillis,
		SlotMillis: g.Params.SlotMillis, RoundSlots: uint64(g.Params.Seats) + 1,
	}
}

// SlotAt returns the slot at a time, and 0 before the first slot.
func (g *Genesis) SlotAt(millis uint64) uint64 { return g.common().SlotAt(millis) }

// StartOf returns the time at which a slot begins, in milliseconds since 1970. Slots count from 1.
func (g *Genesis) StartOf(slot uint64) uint64 { return g.common().StartOf(slot) }

// firstSlotOf returns the first slot of a round.
func (p Params) firstSlotOf(round uint64) uint64 { return round*(uint64(p.Seats)+1) + 1 }

// RoundOf returns the round of a slot and the slot's position in it, both from 0. Slots count from 1; slot 0
// is that of the genesis.
func (p Params) RoundOf(slot uint64) (round uint64, position int) {
	length := uint64(p.Seats) + 1
	return (slot - 1) / length, int((slot - 1) % length)
}
