package store

import (
	"sync/atomic"

	"aergo/repo/store/packfile"
)

// slots holds a [slot], the position and cache entry of one compressed frame, for each frame of a pack. For a
// pack with an index file the slots are allocated on first use, so that a command that reads little of a
// large repository allocates few slots.
type slots struct {
	made  []*slot      // for a pack that has no index file, or that this store wrote
	index extentSource // for any other pack
	pages []atomic.Pointer[slotPage]
}

// extentSource supplies the positions and sizes (extents) of a pack's frames.
type extentSource interface {
	Frames() int
	// ExtentsOf returns the positions and sizes of n of the pack's frames, starting at the frame with the
	// index from, encoded as in an index file. It returns nil if they cannot be read.
	ExtentsOf(from, n int) []byte
	// Fits reports whether x is a possible extent of a frame in the pack.
	Fits(x packfile.Extent) bool
}

// slotPage holds the records ([slot]) for consecutive frames of a pack, which are allocated together.
type slotPage [64]slot

func slotsOf(index extentSource) slots {
	return slots{index: index, pages: make([]atomic.Pointer[slotPage], (index.Frames()+len(slotPage{})-1)/len(slotPage{}))}
}

func (s *slots) len() int {
	if s.index == nil {
		return len(s.made)
	}
	return s.index.Frames()
}

// at returns the slot that holds the position and size of frame i of the pack. It returns nil if i is out of
// range, or if the index file has no valid position and size for that frame.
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
			page = s.pages[i/n].Load() // another goroutine loaded the page first
		}
	}
	found := &page[i%n]
	if !s.index.Fits(packfile.Extent{Offset: uint32(found.offset), Bytes: uint32(found.bytes)}) {
		return nil
	}
	return found
}
