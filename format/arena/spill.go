package arena

import "aergo/repo/crypt"

// regionBytes is by how much the temporary file grows.
const regionBytes = 64 << 20

// spill hands out pieces of a temporary file as if they were in memory. The file has no name and ends with
// the process, or when nobody uses it any more. One goroutine at a time may ask for pieces; several may read
// them.
type spill struct {
	file *file
	free []byte
	full bool // there will be no more
}

func newSpill() *spill {
	s := &spill{file: &file{}}
	if !crypt.InUse() { // a mapped file cannot be encrypted
		s.file = newFile(s)
	}
	return s
}

// allocPiece returns a slice of length 0 with a capacity of n bytes, or nil if the disk is full or if the
// system has no such files.
func (s *spill) allocPiece(n int) []byte {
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

// releasePages lets the system take back the memory that pieces have taken by being read and written. What
// they hold stays.
func (s *spill) releasePages() { s.file.releasePages() }
