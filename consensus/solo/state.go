package solo

import (
	"fmt"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// state is the state of a chain after one of its blocks. The validity of the next block depends on
// nothing else.
type state struct {
	id           object.Hash
	height, slot uint64
	leader       key.Public // producer of the next block
	next         key.Public // producer of the block after the next
}

const stateItems = 8

// encode returns the canonical encoding of a state. FORMAT.md of package consensus specifies it.
func (s *state) encode(g *consensus.Genesis) []byte {
	b := object.AppendUint(g.BeginState(stateItems, s.id, s.height), s.slot)
	b = object.AppendBytes(b, s.leader[:])
	return object.AppendBytes(b, s.next[:])
}

func decodeState(g *consensus.Genesis, data []byte) (s state, err error) {
	err = g.DecodeState(data, stateItems, func(r *object.Reader) {
		s = state{id: r.Hash(), height: r.Uint(), slot: r.Uint(), leader: consensus.ReadKey(r), next: consensus.ReadKey(r)}
	})
	return s, err
}

// template returns the header of the next block without Content and Operations.
func (s *state) template(g *consensus.Genesis, slot uint64) consensus.Header {
	return consensus.Header{
		Lineage: g.Lineage, Branch: g.Branch, Height: s.height + 1, Slot: slot, TimeMillis: g.StartOf(slot), Parent: s.id,
		Delegates: consensus.HashKeys([]key.Public{s.leader}), NextDelegates: consensus.HashKeys([]key.Public{s.next}), Producer: s.leader,
	}
}

// apply returns the state after the next block, or an error if the block is invalid. It does not
// check the seal and the content.
func (s *state) apply(g *consensus.Genesis, b *consensus.Block) (state, error) {
	next := state{id: b.ID, height: b.Height, slot: b.Slot, leader: s.next, next: s.next}
	if b.Slot <= s.slot {
		return next, fmt.Errorf("block %s: %w: slot %d after slot %d", b.ID.Short(), consensus.ErrInvalid, b.Slot, s.slot)
	}
	want := s.template(g, b.Slot)
	want.Content, want.Operations = b.Content, b.Operations
	if !want.Equal(&b.Header) {
		return next, fmt.Errorf("block %s: %w: not the expected header for slot %d at height %d",
			b.ID.Short(), consensus.ErrInvalid, b.Slot, want.Height)
	}
	if body := b.EngineBody(); len(body) > 0 {
		r := object.NewReader(body)
		r.ArrayOf(1)
		next.next = consensus.ReadKey(r)
		if err := r.End(); err != nil {
			return next, fmt.Errorf("block %s: %w", b.ID.Short(), err)
		}
	}
	return next, nil
}

// encodeBody returns the body of a block that elects another leader.
func encodeBody(to key.Public) []byte { return consensus.AppendKeys(nil, []key.Public{to}) }

// ElectLeader returns the candidate with the most votes. In a tie the current leader, now, stays if it is
// among the best; otherwise the lowest key wins. If no candidate has votes, the current leader stays.
func ElectLeader(e consensus.Electorate, now key.Public) key.Public {
	weight := map[key.Public]uint64{}
	for _, a := range e.Accounts {
		weight[a.For] += a.Stake
	}
	best, most := now, uint64(0)
	for _, c := range e.Candidates {
		if w := weight[c.Key]; !c.Resigned && (w > most || w == most && w > 0 && c.Key == now) {
			best, most = c.Key, w
		}
	}
	return best
}
