package instant

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/consensus/finalchain"
	"aergo/repo/key"
	"aergo/repo/object"
)

// termBlocks is the number of blocks for which a leader stays, unless leaders rotate. It bounds how long a
// leader can censor a transaction. A delegate that is down costs one timeout each time it becomes leader.
const termBlocks = 64

// state is the finalchain.State of this engine.
type state struct {
	finalchain.Tip
	protocol *Protocol
	producer key.Public     // producer of the last block
	rotation *dpos.Rotation // nil unless the leaders rotate; the following fields are zero if they do

	leaderIndex uint64 // index in Delegates of the leader of round 0
	blocksLed   uint64 // blocks since the leader of round 0 took the lead
}

// leader returns the leader of a round of the next height.
func (s state) leader(round uint64) key.Public {
	if s.rotation != nil {
		return s.rotation.Leader(round)
	}
	n := uint64(len(s.Delegates))
	return s.Delegates[(s.leaderIndex+round%n)%n]
}

// leaders returns the leaders of a number of rounds of the next height, from the round first on, each once.
func (s state) leaders(first, rounds uint64) (keys []key.Public) {
	for i := range min(rounds, uint64(len(s.Delegates))) {
		k := s.leader(first + i)
		if i > 0 && k == keys[0] {
			break
		}
		keys = append(keys, k)
	}
	return keys
}

// roundOf returns the round in which a valid block was made.
func roundOf(b *consensus.Block) uint64 { return object.NewReader(b.Extra).Uint() }

// Apply implements finalchain.State. It does not check that the producer was the proposer.
func (s state) Apply(b *consensus.Block) (state, error) {
	if s.rotation != nil {
		return s.applyRotating(b)
	}
	round := roundOf(b)
	tip, err := s.After(b, object.AppendUint(nil, round))
	if err != nil {
		return state{}, err
	}
	after := state{Tip: tip, protocol: s.protocol, blocksLed: s.blocksLed + 1, producer: b.Producer}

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

// Encode implements finalchain.State.
func (s state) Encode() []byte {
	b := s.BeginState(s.protocol.stateItems)
	if s.rotation != nil {
		b = object.Encode(b, s.rotation.Layout)
	} else {
		b = object.AppendUint(object.AppendUint(b, s.leaderIndex), s.blocksLed)
	}
	return object.AppendBytes(b, s.producer[:])
}

func (p *Protocol) decodeState(c *finalchain.Chain, data []byte) (s state, err error) {
	err = c.Genesis().DecodeState(data, p.stateItems, func(r *object.Reader) {
		s = state{Tip: c.ReadTip(r), protocol: p}
		if p.first != nil {
			s.rotation = new(r.Record((*dpos.Rotation).Layout))
		} else {
			s.leaderIndex, s.blocksLed = r.UintMax(consensus.MaxDelegates-1), r.UintMax(termBlocks-1)
		}
		s.producer = consensus.ReadKey(r)
	})
	return s, err
}
