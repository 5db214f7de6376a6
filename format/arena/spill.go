package arena

import "aergo/repo/crypt"

// regionBytes is the step by which the temporary file grows.
const regionBytes = 64 << 20

// spill allocates slabs, the large buffers that hold rows, from a memory-mapped temporary file. The file is
// unlinked, so it disappears when the process exits or the spill is garbage collected. Allocation is not safe
// for concurrent use, but reading the slabs is.
type spill struct {
	file *file
	free []byte
	full bool // the file cannot grow
}

func newSpill() *spill {
	s := &spill{file: &file{}}
	if !crypt.InUse() { // a mapped file cannot be encrypted
		s.file = newFile(s)
	}
	return s
}

// allocSlab returns an empty slice with a capacity of n bytes whose memory is backed by a temporary file. It
// returns nil if the disk is full or the system does not support such memory.
func (s *spill) allocSlab(n int) []byte {
	if len(s.free) < n && !s.full {
		s.free = s.file.grow(max(regionBytes, n))
		s.full = s.free == nil
	}
	if len(s.free) < n {
		return nil
	}
	piece := s.free[:0:n]
	s.free = s.free[n:]
	return piece
}

// releasePages lets the system reclaim the memory of the mapped slabs. Their contents are preserved in the
// file.
func (s *spill) releasePages() { s.file.releasePages() }
