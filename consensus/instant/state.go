package instant

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/key"
	"aergo/repo/object"
)

// termBlocks is the number of blocks after which the lead passes on. It bounds how long a leader can keep
// something out of the chain. A delegate that is down costs one timeout whenever the lead comes to it.
const termBlocks = 64

// state is the finalchain.State of this engine.
type state struct {
	finalchain.Tip
	lead     uint64     // place among the delegates of the leader of round 0
	led      uint64     // blocks since it took the lead
	producer key.Public // of the block
}

// leader returns the leader of a round of the next height.
func (s state) leader(round uint64) key.Public {
	n := uint64(len(s.Delegates))
	return s.Delegates[(s.lead+round%n)%n]
}

// roundOf returns the round in which a valid block was made.
func roundOf(b *consensus.Block) uint64 { return object.NewReader(b.Extra).Uint() }

// Apply implements finalchain.State. It does not check whose turn it was.
func (s state) Apply(b *consensus.Block) (state, error) {
	round := roundOf(b)
	tip, err := s.After(b, object.AppendUint(nil, round))
	if err != nil {
		return state{}, err
	}
	after := state{Tip: tip, led: s.led + 1, producer: b.Producer}

	// The leader of the round that succeeded keeps the lead. If it has lost its seat, the next key takes it.
	place, sits := slices.BinarySearchFunc(after.Delegates, s.leader(round), consensus.CompareKeys)
	switch {
	case round > 0 || !sits:
		after.led = 0
	case after.led >= termBlocks:
		place, after.led = place+1, 0
	}
	after.lead = uint64(place % len(after.Delegates))
	return after, nil
}

const stateItems = 11

// Encode implements finalchain.State.
func (s state) Encode() []byte {
	b := object.AppendUint(s.BeginState(stateItems), s.lead)
	b = object.AppendUint(b, s.led)
	return object.AppendBytes(b, s.producer[:])
}

func decodeState(c *finalchain.Chain, data []byte) (s state, err error) {
	err = c.Genesis().DecodeState(data, stateItems, func(r *object.Reader) {
		s = state{
			Tip:  c.ReadTip(r),
			lead: r.UintMax(consensus.MaxDelegates - 1), led: r.UintMax(termBlocks - 1), producer: consensus.ReadKey(r),
		}
	})
	return s, err
}
