package raft

import (
	"fmt"

	"aergo/consensus"
	"aergo/consensus/finalchain"
	"aergo/repo/object"
)

// logPosition identifies an entry in a Raft log.
type logPosition struct{ term, index uint64 }

// origin returns the position before the first entry of every log.
func origin() logPosition { return logPosition{term: 1, index: 1} }

// maxCount bounds Raft's term numbers and log indexes, so that no arithmetic on them overflows.
const maxCount = 1 << 62

func (m logPosition) appendTo(b []byte) []byte {
	return object.AppendUint(object.AppendUint(object.AppendArray(b, 2), m.term), m.index)
}

func readLogPosition(r *object.Reader) logPosition {
	r.ArrayOf(2)
	return logPosition{term: r.UintMax(maxCount), index: r.UintMax(maxCount)}
}

// logPositionOf returns the log position that a block was made for.
func logPositionOf(b *consensus.Block) logPosition { return readLogPosition(object.NewReader(b.Extra)) }

// state is the finalchain.State of this engine.
type state struct {
	finalchain.Tip
	era         uint64 // height after which the current delegates took over; each era has its own log
	logPosition        // position of the block in its era's log
}

// distance returns how many delegates lie between the delegates numbered from and to, counting upwards and
// wrapping around. Delegates are numbered by finalchain.Set.Number, and the Raft library uses the same
// numbers. The number 0 comes before the first delegate.
func (s state) distance(from, to uint64) uint64 {
	n := uint64(len(s.Delegates))
	return (to + n - from - 1) % n
}

// Apply implements finalchain.State.
func (s state) Apply(b *consensus.Block) (state, error) {
	at := logPositionOf(b)
	tip, err := s.After(b, at.appendTo(nil))
	switch {
	case err != nil:
		return state{}, err
	case at.term < s.term || at.index <= s.index:
		return state{}, fmt.Errorf("block %s: %w: it is not after its parent in the log", b.ID.Short(), consensus.ErrInvalid)
	case s.HandsOver():
		return state{Tip: tip, era: b.Height, logPosition: origin()}, nil
	}
	return state{Tip: tip, era: s.era, logPosition: at}, nil
}

const stateItems = 10

// Encode implements finalchain.State.
func (s state) Encode() []byte { return s.appendTo(object.AppendUint(s.BeginState(stateItems), s.era)) }

func decodeState(c *finalchain.Chain, data []byte) (s state, err error) {
	err = c.Genesis().DecodeState(data, stateItems, func(r *object.Reader) {
		s = state{Tip: c.ReadTip(r), era: r.Uint(), logPosition: readLogPosition(r)}
		if s.term == 0 || s.index == 0 {
			r.Fail("state before the origin of its log")
		}
	})
	return s, err
}
