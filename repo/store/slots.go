package store

import (
	"sync/atomic"

	"aergo/repo/store/packfile"
)

// slots holds the slots of a pack's frames. For a pack with an index file they are allocated on first use, so
// that a command that reads little of a large repository pays only for that.
type slots struct {
	made  []*slot // of a pack without an index file, or one that was written by this store
	index extents // of any other
	pages []atomic.Pointer[slotPage]
}

// extents say where the frames of a pack lie.
type extents interface {
	Frames() int
	// ExtentsOf returns n of them as they stand in an index file, nil if they cannot be read.
	ExtentsOf(from, n int) []byte
	// Fits says whether there can be such a frame.
	Fits(x packfile.Extent) bool
}

// slotPage is the slots that are made together.
type slotPage [64]slot

func slotsOf(index extents) slots {
	return slots{index: index, pages: make([]atomic.Pointer[slotPage], (index.Frames()+len(slotPage{})-1)/len(slotPage{}))}
}

func (s *slots) len() int {
	if s.index == nil {
		return len(s.made)
	}
	return s.index.Frames()
}

// at returns slot i. It is nil if there is none, or if the index file does not say where the frame lies.
func (s *slots) at(i int) *slot {
	if i >= s.len() {
		return nil
	}
	if s.index == nil {
		return s.made[i]
	}
	const n = len(slotPage{})
	page := s.pages[i/n].Load()
	if page == nil {
		from := i / n * n
		b := s.index.ExtentsOf(from, min(n, s.len()-from))
		if b == nil {
			return nil
		}
		page = &slotPage{}
		for k := range len(b) / packfile.ExtentBytes {
			x := packfile.ExtentAt(b, k)
			page[k].offset, page[k].bytes = int64(x.Offset), int(x.Bytes)
		}
		if !s.pages[i/n].CompareAndSwap(nil, page) {
			page = s.pages[i/n].Load() // another goroutine was faster
		}
	}
	found := &page[i%n]
	if !s.index.Fits(packfile.Extent{Offset: uint32(found.offset), Bytes: uint32(found.bytes)}) {
		return nil
	}
	return found
}
