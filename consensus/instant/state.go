package instant

import (
	"bytes"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// termBlocks is the number of blocks after which the lead passes on. It bounds how long a leader can keep
// something out of the chain. A delegate that is down costs one timeout whenever the lead comes to it.
const termBlocks = 64

// state is the state of a chain after one of its blocks. The validity of the next block depends on nothing else.
type state struct {
	id           object.Hash
	height, slot uint64
	delegates    []key.Public // of the next height, ascending
	next         []key.Public // of the height after that
	lead         uint64       // place among the delegates of the leader of round 0
	led          uint64       // blocks since it took the lead
	producer     key.Public   // of the block
}

func (s *state) quorum() int { return consensus.Quorum(len(s.delegates)) }

func (s *state) hasSeat(k key.Public) bool { return contains(s.delegates, k) }

// handsOver says whether the next block is the last one of these delegates.
func (s *state) handsOver() bool { return !slices.Equal(s.delegates, s.next) }

// leader returns the leader of a round of the next height.
func (s *state) leader(round uint64) key.Public {
	n := uint64(len(s.delegates))
	return s.delegates[(s.lead+round%n)%n]
}

// template returns the header of the next block without Content and Operations.
func (s *state) template(g *consensus.Genesis, producer key.Public, slot, round uint64) consensus.Header {
	return consensus.Header{
		Lineage: g.Lineage, Branch: g.Branch, Height: s.height + 1, Slot: slot, TimeMillis: g.StartOf(slot), Parent: s.id,
		Delegates: consensus.HashKeys(s.delegates), NextDelegates: consensus.HashKeys(s.next), Producer: producer,
		Extra: object.AppendUint(nil, round),
	}
}

// roundOf returns the round in which a valid block was made.
func roundOf(b *consensus.Block) uint64 { return object.NewReader(b.Extra).Uint() }

// apply returns the state after the next block, or an error if the block is invalid. It does not check the seal,
// the content, and whose turn it was.
func (s *state) apply(g *consensus.Genesis, b *consensus.Block) (state, error) {
	round := roundOf(b)
	due := s.template(g, b.Producer, b.Slot, round)
	due.Content, due.Operations = b.Content, b.Operations
	if !bytes.Equal(due.Encode(), b.Raw) || b.Slot < max(s.slot, 1) || !s.hasSeat(b.Producer) {
		return state{}, fmt.Errorf("block %s: %w: its header is not due at height %d", b.ID.Short(), consensus.ErrInvalid, due.Height)
	}

	after := state{id: b.ID, height: b.Height, slot: b.Slot, delegates: s.next, next: s.next, led: s.led + 1, producer: b.Producer}
	if len(b.Body) > 0 {
		r := object.NewReader(b.Body)
		after.next = readKeys(r)
		if err := r.End(); err != nil {
			return state{}, fmt.Errorf("block %s: %w", b.ID.Short(), err)
		}
	}

	// The leader of the round that succeeded keeps the lead. If it has lost its seat, the next key takes it.
	place, sits := slices.BinarySearchFunc(after.delegates, s.leader(round), consensus.CompareKeys)
	switch {
	case round > 0 || !sits:
		after.led = 0
	case after.led >= termBlocks:
		place, after.led = place+1, 0
	}
	after.lead = uint64(place % len(after.delegates))
	return after, nil
}

const stateItems = 11

// encode returns the canonical encoding of a state.
func (s *state) encode(g *consensus.Genesis) []byte {
	b := object.AppendArray(nil, stateItems)
	b = object.AppendUint(b, consensus.Version)
	b = object.AppendHash(b, g.Lineage)
	b = object.AppendHash(b, g.Branch)
	b = object.AppendHash(b, s.id)
	b = object.AppendUint(b, s.height)
	b = object.AppendUint(b, s.slot)
	b = appendKeys(b, s.delegates)
	b = appendKeys(b, s.next)
	b = object.AppendUint(b, s.lead)
	b = object.AppendUint(b, s.led)
	return object.AppendBytes(b, s.producer[:])
}

// decodeState decodes a state. The error wraps object.ErrMalformed, or consensus.ErrInvalid if the state is of
// another chain.
func decodeState(g *consensus.Genesis, data []byte) (state, error) {
	r := object.NewReader(data)
	r.ArrayOf(stateItems)
	consensus.ReadVersion(r)
	lineage, branch := r.Hash(), r.Hash()
	s := state{
		id: r.Hash(), height: r.Uint(), slot: r.Uint(), delegates: readKeys(r), next: readKeys(r),
		lead: r.UintMax(consensus.MaxDelegates - 1), led: r.UintMax(termBlocks - 1), producer: consensus.ReadKey(r),
	}
	if err := r.End(); err != nil {
		return s, err
	}

	if lineage != g.Lineage || branch != g.Branch {
		return s, fmt.Errorf("state: %w: of another chain", consensus.ErrInvalid)
	}
	return s, nil
}

func contains(ascending []key.Public, k key.Public) bool {
	_, found := slices.BinarySearchFunc(ascending, k, consensus.CompareKeys)
	return found
}

func appendKeys(b []byte, keys []key.Public) []byte {
	b = object.AppendArray(b, len(keys))
	for _, k := range keys {
		b = object.AppendBytes(b, k[:])
	}
	return b
}

// readKeys reads a set of delegates: one key at least, ascending.
func readKeys(r *object.Reader) []key.Public {
	var keys []key.Public
	for i := range r.Array(consensus.MaxDelegates) {
		if keys = append(keys, consensus.ReadKey(r)); i > 0 && consensus.CompareKeys(keys[i-1], keys[i]) >= 0 {
			r.Fail("delegate %s out of order", keys[i].Short())
		}
	}
	if len(keys) == 0 {
		r.Fail("no delegates")
	}
	return keys
}
