package packfile

import (
	"bytes"
	"encoding/binary"
	"sync"
	"sync/atomic"

	"aergo/internal/lists"
	"aergo/repo/object"
)

// LazyIndex finds the objects of a pack that is still being appended to. The first few lookups search the
// frames' directories, so that a short command costs little. Later lookups build and use a map. The zero
// value is empty.
type LazyIndex struct {
	frames  []Directory // the frames' directories, used until the map is built
	finds   atomic.Int32
	buildMu sync.Mutex
	all     atomic.Pointer[MapIndex]
}

// scannedFinds is how many lookups search the frames' directories before a LazyIndex builds its map.
const scannedFinds = 64

// Add indexes the objects of the pack's frame with the given number. It retains d, the frame's list of
// objects. Add must not run concurrently with readers.
func (s *LazyIndex) Add(number int, d Directory) {
	if all := s.all.Load(); all != nil {
		all.add(number, d)
		return
	}
	s.frames = append(s.frames, d)
}

func (g MapIndex) add(number int, d Directory) {
	for i := range d.Len() {
		e := d.Entry(i)
		if _, ok := g[e.Hash]; !ok {
			g[e.Hash] = Entry{Frame: uint32(number), Pos: uint16(i), Kind: e.Kind, Size: e.Size, SealBytes: e.SealBytes}
		}
	}
}

// Whole returns the map of all objects, building it if necessary. The map must not be read concurrently with
// Add.
func (s *LazyIndex) Whole() MapIndex {
	if all := s.all.Load(); all != nil {
		return *all
	}
	s.buildMu.Lock()
	defer s.buildMu.Unlock()
	if all := s.all.Load(); all != nil {
		return *all
	}
	count := lists.Sum(s.frames, func(d Directory) int { return d.Len() })
	all := make(MapIndex, count)
	for number, d := range s.frames {
		all.add(number, d)
	}
	s.all.Store(&all)
	return all
}

// Find implements Index.
func (s *LazyIndex) Find(h object.Hash) (Entry, bool) {
	if s.all.Load() != nil || s.finds.Add(1) > scannedFinds {
		return s.Whole().Find(h)
	}
	for number, d := range s.frames {
		if i := d.find(h); i >= 0 {
			e := d.Entry(i)
			return Entry{Frame: uint32(number), Pos: uint16(i), Kind: e.Kind, Size: e.Size, SealBytes: e.SealBytes}, true
		}
	}
	return Entry{}, false
}

// Scan implements Index.
func (s *LazyIndex) Scan(low, high object.Hash, fn func(object.Hash, Entry) bool) {
	s.Whole().Scan(low, high, fn)
}

// Count implements Index.
func (s *LazyIndex) Count() int { return s.Whole().Count() }

// Directory is the encoded list of the objects in a frame, exactly as the pack file stores it.
type Directory []byte

// Len returns the number of objects.
func (d Directory) Len() int { return len(d) / DirEntryBytes }

// Entry returns the description of object i.
func (d Directory) Entry(i int) DirEntry {
	b := d[i*DirEntryBytes:]
	return DirEntry{
		Hash:      object.Hash(b[:object.HashSize]),
		Kind:      object.Kind(b[32]),
		Size:      uint32(b[33])<<16 | uint32(b[34])<<8 | uint32(b[35]),
		SealBytes: binary.BigEndian.Uint16(b[36:]),
	}
}

// find returns the position of an object, -1 if it is not there.
func (d Directory) find(h object.Hash) int {
	prefix := binary.LittleEndian.Uint64(h[:])
	for at := 0; at < len(d); at += DirEntryBytes {
		if binary.LittleEndian.Uint64(d[at:]) == prefix && bytes.Equal(d[at:at+object.HashSize], h[:]) {
			return at / DirEntryBytes
		}
	}
	return -1
}
