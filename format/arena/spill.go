package arena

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
	s := &spill{}
	s.file = newFile(s)
	return s
}

// piece returns a slice of length 0 with room for n bytes, and nil if the disk has no room for it or if the
// system has no such files.
func (s *spill) piece(n int) []byte {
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

// rest lets the system take back the memory that pieces have taken by being read and written. What they hold
// stays.
func (s *spill) rest() { s.file.rest() }
