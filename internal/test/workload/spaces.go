package workload

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"sync/atomic"

	"aergo/dtt"
)

// Spaces runs a [Machine]'s transactions according to a transaction tree with cuts (see [dtt.Halves]). The
// second half of a cut starts before the first half has finished, from values that are stated in advance, and
// keeps these values in its own [dtt.Space]. Spaces implements [dtt.Checkpointer], and encodes each stated
// value as eight bytes, big-endian.
type Spaces struct {
	machine *Machine
	order   []uint32
	claimed []uint64 // a bit set of the units that any cut claims
	spaces  []space  // by number; space 0 is the machine's slots
}

// space implements one [dtt.Space]. It holds private copies of the units of state whose values a cut has
// stated in advance (see [dtt.Claim]).
type space struct {
	outer  dtt.Space
	units  []dtt.Unit // ascending
	values []uint64
}

// NewSpaces returns the copies of m's values that are needed to run tree: one [dtt.Space] for each cut,
// besides the real values. The tree's transaction i is the machine's transaction order[i], or i if order is
// nil.
func NewSpaces(m *Machine, order []uint32, tree dtt.Tree) *Spaces {
	s := &Spaces{machine: m, order: order, claimed: make([]uint64, len(m.slots)/64+1), spaces: make([]space, tree.Cuts()+1)}
	s.markClaimed(tree.Root())
	return s
}

// markClaimed records in s.claimed every unit of state for which n or one of its descendants has a
// [dtt.Claim].
func (s *Spaces) markClaimed(n dtt.Node) {
	for _, c := range n.Claims() {
		if int(c.Unit) < len(s.machine.slots) {
			s.claimed[c.Unit/64] |= 1 << (c.Unit % 64)
		}
	}
	for child := range n.Children() {
		s.markClaimed(child)
	}
}

// at returns a pointer to the value of u that transactions see if they run in the given [dtt.Space].
func (s *Spaces) at(in dtt.Space, u dtt.Unit) *uint64 {
	if s.claimed[u/64]>>(u%64)&1 == 0 {
		return &s.machine.slots[u]
	}
	for in != 0 {
		x := &s.spaces[in]
		if i, ok := slices.BinarySearch(x.units, u); ok {
			return &x.values[i]
		}
		in = x.outer
	}
	return &s.machine.slots[u]
}

// RunLeaf runs count transactions, beginning with first, on the version of the values that the [dtt.Space]
// identifies.
func (s *Spaces) RunLeaf(_ context.Context, _ int, in dtt.Space, first, count int) error {
	for tx := first; tx < first+count; tx++ {
		at := tx
		if s.order != nil {
			at = int(s.order[tx])
		}
		if err := s.machine.RunOn(at, spaceState{s, in}); err != nil {
			return err
		}
	}
	return nil
}

// spaceState is the State that transactions see when they run in a [dtt.Space], a separate version of the
// state's values.
type spaceState struct {
	spaces *Spaces
	space  dtt.Space
}

func (i spaceState) Read(u dtt.Unit) (uint64, error) { return *i.spaces.at(i.space, u), nil }
func (i spaceState) Write(u dtt.Unit, value uint64)  { *i.spaces.at(i.space, u) = value }
func (i spaceState) Delta(u dtt.Unit, delta uint64)  { atomic.AddUint64(i.spaces.at(i.space, u), delta) }

// cacheLinePadding is the number of spare values that keep different versions of the state ([dtt.Space]) out
// of each other's cache lines.
const cacheLinePadding = 8

// Install initializes a [dtt.Space], a separate version of the state, with the values that are given in
// claims.
func (s *Spaces) Install(in, outer dtt.Space, claims []dtt.Claim) error {
	x := &s.spaces[in]
	x.outer = outer
	x.units = x.units[:0]
	x.values = make([]uint64, 0, len(claims)+cacheLinePadding)
	for _, c := range claims {
		if len(c.Value) != 8 || int(c.Unit) >= len(s.machine.slots) {
			return fmt.Errorf("claim of %d bytes for unit %d of %d", len(c.Value), c.Unit, len(s.machine.slots))
		}
		x.units = append(x.units, c.Unit)
		x.values = append(x.values, binary.BigEndian.Uint64(c.Value))
	}
	return nil
}

// Snapshot appends to b the value that u has in the given [dtt.Space].
func (s *Spaces) Snapshot(b []byte, in dtt.Space, u dtt.Unit) ([]byte, error) {
	if int(u) >= len(s.machine.slots) {
		return b, fmt.Errorf("unit %d of %d", u, len(s.machine.slots))
	}
	return binary.BigEndian.AppendUint64(b, *s.at(in, u)), nil
}

// Adopt copies the value of each [dtt.Unit] in claims from the given [dtt.Space] to outer, the space that
// encloses it.
func (s *Spaces) Adopt(in, outer dtt.Space, claims []dtt.Claim) error {
	for _, c := range claims {
		*s.at(outer, c.Unit) = *s.at(in, c.Unit)
	}
	return nil
}
