package store

import (
	"slices"
	"sync/atomic"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// Marks is a subset of the objects of a [SharedPacks]. It takes one bit for each object of the packs, and is
// safe for concurrent use.
type Marks struct {
	packs []markedPack
	hint  atomic.Int32 // the pack in which an object was last found
}

// markedPack has a bit for each position in the index of a pack.
type markedPack struct {
	*packfile.Table
	bits []atomic.Uint64
}

func (p markedPack) isMarked(at int) bool { return p.bits[at/64].Load()&(1<<(at%64)) != 0 }

// NewMarks returns the empty subset of the objects of s, be they in linked or in copied packs.
func (s *SharedPacks) NewMarks() *Marks {
	m := &Marks{}
	for _, p := range slices.Concat(s.packs, s.rest) {
		m.packs = append(m.packs, markedPack{p.table, make([]atomic.Uint64, (p.table.N+63)/64)})
	}
	return m
}

// Mark adds an object. It returns false if the packs lack the object, or if it was marked before. For an
// object that is stored several times, it may return true once for each copy.
func (m *Marks) Mark(h object.Hash) bool {
	first := int(m.hint.Load())
	for k := range m.packs {
		i := (first + k) % len(m.packs)
		at, ok := m.packs[i].Position(h)
		if !ok {
			continue
		}
		if i != first {
			m.hint.Store(int32(i))
		}
		bit := uint64(1) << (at % 64)
		return m.packs[i].bits[at/64].Or(bit)&bit == 0
	}
	return false
}

// EachUnmarked calls fn for each copy of the objects that are not marked, until fn fails.
func (m *Marks) EachUnmarked(fn func(Info) error) error {
	for _, p := range m.packs {
		for at := range p.N {
			if p.isMarked(at) || m.has(p.Hash(at)) {
				continue
			}
			if err := fn(infoOf(p.Hash(at), p.Entry(at))); err != nil {
				return err
			}
		}
	}
	return nil
}

// has reports whether any copy of an object is marked.
func (m *Marks) has(h object.Hash) bool {
	for _, p := range m.packs {
		if at, ok := p.Position(h); ok && p.isMarked(at) {
			return true
		}
	}
	return false
}
