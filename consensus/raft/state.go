package raft

import (
	"bytes"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// set is the keys of delegates, ascending. The library knows a delegate by its number, which is its place from 1.
type set []key.Public

// number returns the number of a delegate, and 0 for any other key.
func (s set) number(k key.Public) uint64 {
	if i, found := slices.BinarySearchFunc(s, k, consensus.CompareKeys); found {
		return uint64(i) + 1
	}
	return 0
}

func (s set) has(k key.Public) bool { return s.number(k) > 0 }

func (s set) quorum() int { return consensus.Majority(len(s)) }

func (s set) hash() object.Hash { return consensus.HashSet(s, s.quorum()) }

// between returns how many delegates stand between two, counting upwards and cyclically. 0 stands before the first.
func (s set) between(from, to uint64) uint64 {
	n := uint64(len(s))
	return (to + n - from - 1) % n
}

func (s set) appendTo(b []byte) []byte {
	b = object.AppendArray(b, len(s))
	for _, k := range s {
		b = object.AppendBytes(b, k[:])
	}
	return b
}

func readSet(r *object.Reader) set {
	var s set
	for i := range r.Array(consensus.MaxDelegates) {
		if s = append(s, consensus.ReadKey(r)); i > 0 && consensus.CompareKeys(s[i-1], s[i]) >= 0 {
			r.Fail("delegate %s out of order", s[i].Short())
		}
	}
	if len(s) == 0 {
		r.Fail("no delegates")
	}
	return s
}

// mark is the place of an entry in a log.
type mark struct{ term, index uint64 }

// origin is the entry before the first one of every log.
func origin() mark { return mark{term: 1, index: 1} }

// maxCount bounds terms and indexes, so that nothing overflows.
const maxCount = 1 << 62

func (m mark) appendTo(b []byte) []byte {
	return object.AppendUint(object.AppendUint(object.AppendArray(b, 2), m.term), m.index)
}

func readMark(r *object.Reader) mark {
	r.ArrayOf(2)
	return mark{term: r.UintMax(maxCount), index: r.UintMax(maxCount)}
}

// markOf returns the place in the log that a block was made for.
func markOf(b *consensus.Block) mark { return readMark(object.NewReader(b.Extra)) }

// state is the state of a chain after one of its blocks. The validity of the next block depends on nothing else.
type state struct {
	id           object.Hash
	height, slot uint64
	delegates    set    // of the next height
	next         set    // of the height after that
	era          uint64 // height after which the delegates took over; each era has a log of its own
	mark                // of the block in the log of that era
}

// handsOver says whether the next block is the last one of its era.
func (s *state) handsOver() bool { return !slices.Equal(s.delegates, s.next) }

// template returns the header of the next block without Content and Operations.
func (s *state) template(g *consensus.Genesis, producer key.Public, slot uint64, at mark) consensus.Header {
	return consensus.Header{
		Lineage: g.Lineage, Branch: g.Branch, Height: s.height + 1, Slot: slot, TimeMillis: g.StartOf(slot), Parent: s.id,
		Delegates: s.delegates.hash(), NextDelegates: s.next.hash(), Producer: producer, Extra: at.appendTo(nil),
	}
}

// apply returns the state after the next block, or an error if the block is invalid. It checks neither the seal nor
// the content.
func (s *state) apply(g *consensus.Genesis, b *consensus.Block) (state, error) {
	at := markOf(b)
	due := s.template(g, b.Producer, b.Slot, at)
	due.Content, due.Operations = b.Content, b.Operations

	isLater := b.Slot >= max(s.slot, 1) && at.term >= s.term && at.index > s.index
	if !isLater || !s.delegates.has(b.Producer) || !bytes.Equal(due.Encode(), b.Raw) {
		return state{}, fmt.Errorf("block %s: %w: its header is not due at height %d", b.ID.Short(), consensus.ErrInvalid, due.Height)
	}

	after := state{id: b.ID, height: b.Height, slot: b.Slot, delegates: s.next, next: s.next, era: s.era, mark: at}
	if s.handsOver() {
		after.era, after.mark = b.Height, origin()
	}
	if len(b.Body) > 0 {
		r := object.NewReader(b.Body)
		after.next = readSet(r)
		if err := r.End(); err != nil {
			return state{}, fmt.Errorf("block %s: %w", b.ID.Short(), err)
		}
	}
	return after, nil
}

const stateItems = 10

// encode returns the canonical encoding of a state.
func (s *state) encode(g *consensus.Genesis) []byte {
	b := object.AppendUint(object.AppendArray(nil, stateItems), consensus.Version)
	b = object.AppendHash(b, g.Lineage)
	b = object.AppendHash(b, g.Branch)
	b = object.AppendHash(b, s.id)
	b = object.AppendUint(b, s.height)
	b = object.AppendUint(b, s.slot)
	b = s.delegates.appendTo(b)
	b = s.next.appendTo(b)
	b = object.AppendUint(b, s.era)
	return s.appendTo(b)
}

// decodeState decodes a state. The error wraps object.ErrMalformed, or consensus.ErrInvalid if the state is of
// another chain.
func decodeState(g *consensus.Genesis, data []byte) (state, error) {
	r := object.NewReader(data)
	r.ArrayOf(stateItems)
	consensus.ReadVersion(r)
	lineage, branch := r.Hash(), r.Hash()
	s := state{id: r.Hash(), height: r.Uint(), slot: r.Uint(), delegates: readSet(r), next: readSet(r), era: r.Uint(), mark: readMark(r)}
	if s.term == 0 || s.index == 0 {
		r.Fail("state before the origin of its log")
	}
	if err := r.End(); err != nil {
		return s, err
	}

	if lineage != g.Lineage || branch != g.Branch {
		return s, fmt.Errorf("state: %w: of another chain", consensus.ErrInvalid)
	}
	return s, nil
}
