package instant

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/key"
	"aergo/repo/object"
)

// termBlocks is the number of blocks after which leadership rotates. It bounds how long a leader can censor a
// transaction. A delegate that is down costs one timeout each time it becomes leader.
const termBlocks = 64

// state is the finalchain.State of this engine.
type state struct {
	finalchain.Tip
	leaderIndex uint64     // index in Delegates of the leader of round 0
	blocksLed   uint64     // blocks since the leader of round 0 took the lead
	producer    key.Public // producer of the last block
}

// leader returns the leader of a round of the next height.
func (s state) leader(round uint64) key.Public {
	n := uint64(len(s.Delegates))
	return s.Delegates[(s.leaderIndex+round%n)%n]
}

// roundOf returns the round in which a valid block was made.
func roundOf(b *consensus.Block) uint64 { return object.NewReader(b.Extra).Uint() }

// Apply implements finalchain.State. It does not check that the producer was the proposer.
func (s state) Apply(b *consensus.Block) (state, error) {
	round := roundOf(b)
	tip, err := s.After(b, object.AppendUint(nil, round))
	if err != nil {
		return state{}, err
	}
	after := state{Tip: tip, blocksLed: s.blocksLed + 1, producer: b.Producer}

	// The leader of the round that succeeded stays leader. If it has lost its seat, the next key takes over.
	index, seated := slices.BinarySearchFunc(after.Delegates, s.leader(round), consensus.CompareKeys)
	switch {
	case round > 0 || !seated:
		after.blocksLed = 0
	case after.blocksLed >= termBlocks:
		index, after.blocksLed = index+1, 0
	}
	after.leaderIndex = uint64(index % len(after.Delegates))
	return after, nil
}

const stateItems = 11

// Encode implements finalchain.State.
func (s state) Encode() []byte {
	b := object.AppendUint(s.BeginState(stateItems), s.leaderIndex)
	b = object.AppendUint(b, s.blocksLed)
	return object.AppendBytes(b, s.producer[:])
}

func decodeState(c *finalchain.Chain, data []byte) (s state, err error) {
	err = c.Genesis().DecodeState(data, stateItems, func(r *object.Reader) {
		s = state{
			Tip:         c.ReadTip(r),
			leaderIndex: r.UintMax(consensus.MaxDelegates - 1), blocksLed: r.UintMax(termBlocks - 1), producer: consensus.ReadKey(r),
		}
	})
	return s, err
}
