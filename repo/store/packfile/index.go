package packfile

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"

	"aergo/internal/hint"
	"aergo/repo/object"
)

// Entry holds the position of an object in its pack, and its kind and sizes.
type Entry struct {
	Frame     uint32 // number of the frame in the pack
	Pos       uint16 // position in the frame
	Kind      object.Kind
	Size      uint32
	SealBytes uint16
}

// Extent is the position and size of a frame in its pack.
type Extent struct {
	Offset uint32
	Bytes  uint32
}

// Index finds the objects of one pack.
type Index interface {
	Find(h object.Hash) (Entry, bool)
	// Scan calls fn for the objects whose hashes are from low to high, until it returns
	// false. The order is not defined.
	Scan(low, high object.Hash, fn func(object.Hash, Entry) bool)
	Count() int
}

// MapIndex is the index of a pack that is still being appended to.
type MapIndex map[object.Hash]Entry

// Find returns the entry of an object.
func (g MapIndex) Find(h object.Hash) (Entry, bool) { e, ok := g[h]; return e, ok }

// Count returns the number of objects.
func (g MapIndex) Count() int { return len(g) }

// Scan calls fn for the objects with hashes from low to high, until fn returns false.
func (g MapIndex) Scan(low, high object.Hash, fn func(object.Hash, Entry) bool) {
	for h, e := range g {
		if low.Compare(h) <= 0 && h.Compare(high) <= 0 && !fn(h, e) {
			return
		}
	}
}

// The parts of an index file; FORMAT.md specifies it.
const (
	indexMagic       = "AERGOIX\x01"
	IndexHeaderBytes = 36
	FanoutBytes      = 256 * 4
	ExtentBytes      = 8
	EntryBytes       = 12
)

// Table is a sorted index in the encoding of an index file, which it searches in place.
type Table struct {
	Raw      []byte // the whole file
	Number   uint32
	Salt     Salt
	PackSize int64
	N        int
	nFrames  int
	fanout   []byte
	Extents  []byte
	hashes   []byte
	entries  []byte
	filter   lazyFilter
}

// IndexedObject is an object of a pack with its entry.
type IndexedObject struct {
	Hash  object.Hash
	Entry Entry
}

// All returns all objects of the index, in no particular order.
func (g MapIndex) All() []IndexedObject {
	out := make([]IndexedObject, 0, len(g))
	for h, e := range g {
		out = append(out, IndexedObject{h, e})
	}
	return out
}

// NewTable builds the index of a pack of packSize bytes with the given frames. It sorts objects in place.
func NewTable(number uint32, s Salt, packSize int64, extents []Extent, objects []IndexedObject) *Table {
	slices.SortFunc(objects, func(a, b IndexedObject) int {
		// The first eight bytes of two hashes nearly always decide their order, and can be compared as one
		// word.
		if x, y := binary.BigEndian.Uint64(a.Hash[:8]), binary.BigEndian.Uint64(b.Hash[:8]); x != y {
			return cmp.Compare(x, y)
		}
		return a.Hash.Compare(b.Hash)
	})
	b := make([]byte, 0, tableBytes(len(objects), len(extents)))
	b = append(b, indexMagic...)
	b = binary.BigEndian.AppendUint64(b, uint64(packSize))
	b = append(b, s[:]...)
	b = binary.BigEndian.AppendUint32(b, number)
	b = binary.BigEndian.AppendUint32(b, uint32(len(objects)))
	b = binary.BigEndian.AppendUint32(b, uint32(len(extents)))
	b = appendFanout(b, objects)
	for _, x := range extents {
		b = binary.BigEndian.AppendUint32(b, x.Offset)
		b = binary.BigEndian.AppendUint32(b, x.Bytes)
	}
	for i := range objects {
		b = append(b, objects[i].Hash[:]...)
	}
	for i := range objects {
		e := &objects[i].Entry
		b = binary.BigEndian.AppendUint32(b, e.Frame)
		b = binary.BigEndian.AppendUint16(b, e.Pos)
		b = append(b, byte(e.Kind), byte(e.Size>>16), byte(e.Size>>8), byte(e.Size))
		b = binary.BigEndian.AppendUint16(b, e.SealBytes)
	}
	b = binary.BigEndian.AppendUint32(b, Checksum(b))
	t, _ := splitTable(b)
	return t
}

// appendFanout appends, for each byte value, the number of hashes whose first byte is at most that value.
func appendFanout(b []byte, sorted []IndexedObject) []byte {
	i := 0
	for first := range 256 {
		for i < len(sorted) && int(sorted[i].Hash[0]) == first {
			i++
		}
		b = binary.BigEndian.AppendUint32(b, uint32(i))
	}
	return b
}

func tableBytes(objects, frames int) int64 {
	return IndexHeaderBytes + FanoutBytes + int64(frames)*ExtentBytes +
		int64(objects)*(object.HashSize+EntryBytes) + ChecksumBytes
}

// splitTable finds the parts of an index file by its header alone.
func splitTable(b []byte) (*Table, error) {
	t, err := SplitHead(b, int64(len(b)))
	if err != nil {
		return nil, err
	}
	rest := b[IndexHeaderBytes+FanoutBytes+len(t.Extents):]
	t.Raw = b
	t.hashes, rest = rest[:t.N*object.HashSize], rest[t.N*object.HashSize:]
	t.entries = rest[:t.N*EntryBytes]
	return t, nil
}

// SplitHead parses b, the beginning of an index file that is sizeBytes long. The result has the header, the
// fan-out table, and as many frame extents as b holds.
func SplitHead(b []byte, sizeBytes int64) (*Table, error) {
	if len(b) < IndexHeaderBytes || string(b[:8]) != indexMagic {
		return nil, errors.New("not an index of version 1")
	}
	n, frames := binary.BigEndian.Uint32(b[28:]), binary.BigEndian.Uint32(b[32:])
	if sizeBytes != tableBytes(int(n), int(frames)) {
		return nil, fmt.Errorf("index of %d objects and %d frames has %d bytes", n, frames, sizeBytes)
	}
	t := &Table{
		Number: binary.BigEndian.Uint32(b[24:]), Salt: Salt(b[16:24]), N: int(n), nFrames: int(frames),
		PackSize: int64(binary.BigEndian.Uint64(b[8:])),
	}
	rest := b[IndexHeaderBytes:]
	t.fanout, rest = rest[:FanoutBytes], rest[FanoutBytes:]
	t.Extents = rest[:min(len(rest), t.nFrames*ExtentBytes)]
	return t, nil
}

// DecodeTable parses an index file, and retains b. It accepts only the bytes that NewTable would write for
// the same objects.
func DecodeTable(b []byte) (*Table, error) {
	t, err := splitTable(b)
	if err != nil {
		return nil, err
	}
	if Checksum(b[:len(b)-ChecksumBytes]) != binary.BigEndian.Uint32(b[len(b)-ChecksumBytes:]) {
		return nil, errors.New("checksum of the index does not match")
	}
	if err := t.checkExtents(); err != nil {
		return nil, err
	}
	if err := t.checkHashes(); err != nil {
		return nil, err
	}
	frames := uint32(t.Frames())
	for i := range t.N {
		if e := t.Entry(i); e.Frame >= frames || e.Pos >= MaxFrameObjects || e.Kind == 0 || e.Size == 0 ||
			e.Size > object.MaxSizeBytes || e.SealBytes > MaxSealBytes {
			return nil, fmt.Errorf("entry %d of the index is out of bounds", i)
		}
	}
	return t, nil
}

// checkExtents checks that the frames lie in order within the pack.
func (t *Table) checkExtents() error {
	if t.PackSize < PackHeaderBytes || t.PackSize > MaxPackBytes {
		return fmt.Errorf("index is of a pack of %d bytes", t.PackSize)
	}
	end := int64(PackHeaderBytes)
	for i := range t.Frames() {
		x := t.Extent(i)
		if int64(x.Offset) < end || !t.Fits(x) {
			return fmt.Errorf("frame %d of the index is out of place", i)
		}
		end = int64(x.Offset) + int64(x.Bytes)
	}
	return nil
}

// Fits reports whether a frame of the pack could have the offset and size in x.
func (t *Table) Fits(x Extent) bool {
	return x.Offset >= PackHeaderBytes && int64(x.Offset)+int64(x.Bytes) <= t.PackSize &&
		x.Bytes > FrameHeaderBytes+DirEntryBytes+ChecksumBytes &&
		x.Bytes <= FrameHeaderBytes+MaxFrameObjects*DirEntryBytes+MaxFramePlainBytes+ChecksumBytes
}

// checkHashes checks that the hashes ascend strictly, and agree with the fan-out table, which records where
// the hashes with each first byte end.
func (t *Table) checkHashes() error {
	i := 0
	for first := range 256 {
		end := int(binary.BigEndian.Uint32(t.fanout[4*first:]))
		if end < i || end > t.N {
			return errors.New("fan-out of the index does not ascend")
		}
		for ; i < end; i++ {
			h := t.hashBytes(i)
			if int(h[0]) != first || i > 0 && bytes.Compare(t.hashBytes(i-1), h) >= 0 {
				return fmt.Errorf("hash %d of the index is out of order", i)
			}
		}
	}
	if i != t.N {
		return errors.New("fan-out of the index leaves out objects")
	}
	return nil
}

// Count returns the number of objects.
func (t *Table) Count() int { return t.N }

// Frames returns the number of frames, or groups of objects, in the pack that t indexes.
func (t *Table) Frames() int { return t.nFrames }

// Extent returns the position of frame i in the pack.
func (t *Table) Extent(i int) Extent { return ExtentAt(t.Extents, i) }

// ExtentsOf returns the encoded positions and sizes ([Extent]) of n of the pack's frames, starting with the
// frame numbered from.
func (t *Table) ExtentsOf(from, n int) []byte {
	return t.Extents[from*ExtentBytes : (from+n)*ExtentBytes]
}

func (t *Table) hashBytes(i int) []byte {
	return t.hashes[i*object.HashSize : (i+1)*object.HashSize]
}

// Hash returns hash i.
func (t *Table) Hash(i int) object.Hash { return object.Hash(t.hashBytes(i)) }

// Entry returns the entry of hash i.
func (t *Table) Entry(i int) Entry {
	return DecodeEntry(t.entries[i*EntryBytes : (i+1)*EntryBytes])
}

// DecodeEntry decodes one entry of an index.
func DecodeEntry(b []byte) Entry {
	return Entry{
		Frame: binary.BigEndian.Uint32(b), Pos: binary.BigEndian.Uint16(b[4:]), Kind: object.Kind(b[6]),
		Size: uint32(b[7])<<16 | uint32(b[8])<<8 | uint32(b[9]), SealBytes: binary.BigEndian.Uint16(b[10:]),
	}
}

// lowerBound returns the position of the first hash that is not below h.
func (t *Table) lowerBound(h object.Hash) int {
	low, high := t.Bounds(h[0])
	// The first eight bytes of the hashes decide nearly every comparison.
	prefix := binary.BigEndian.Uint64(h[:])
	isBelow := func(i int) bool {
		at := t.hashBytes(i)
		p := binary.BigEndian.Uint64(at)
		return p < prefix || p == prefix && bytes.Compare(at, h[:]) < 0
	}

	// Hashes are spread evenly, so the second and third byte predict the position closely. Searching from
	// there with doubling steps usually touches less memory than a binary search, and at worst twice as much.
	at := low + (high-low)*int(binary.BigEndian.Uint16(h[1:]))>>16
	for step := 2; low < high; step *= 2 {
		if isBelow(at) {
			low, at = at+1, at+step
		} else {
			high, at = at, at-step
		}
		if at < low || at >= high {
			break
		}
	}
	return low + sort.Search(high-low, func(i int) bool { return !isBelow(low + i) })
}

// Find returns the entry of an object.
func (t *Table) Find(h object.Hash) (Entry, bool) {
	i, ok := t.Position(h)
	if !ok {
		return Entry{}, false
	}
	return t.Entry(i), true
}

// Position returns the rank of an object's hash among those of the table.
func (t *Table) Position(h object.Hash) (int, bool) {
	if t.filter.excludes(t, h) {
		return 0, false
	}
	i := t.lowerBound(h)
	if i >= t.N || !bytes.Equal(t.hashBytes(i), h[:]) {
		t.filter.recordMiss()
		return 0, false
	}
	return i, true
}

// Scan calls fn for the objects with hashes from low to high, until fn returns false.
func (t *Table) Scan(low, high object.Hash, fn func(object.Hash, Entry) bool) {
	for i := t.lowerBound(low); i < t.N; i++ {
		h := object.Hash(t.hashBytes(i))
		if h.Compare(high) > 0 || !fn(h, t.Entry(i)) {
			return
		}
	}
}

// Bounds returns the range of positions of the hashes that begin with the byte first.
func (t *Table) Bounds(first byte) (low, high int) {
	if first > 0 {
		low = int(binary.BigEndian.Uint32(t.fanout[4*int(first)-4:]))
	}
	return low, int(binary.BigEndian.Uint32(t.fanout[4*int(first):]))
}

// ExtentAt decodes extent i of an encoded list of extents.
func ExtentAt(b []byte, i int) Extent {
	b = b[i*ExtentBytes:]
	return Extent{binary.BigEndian.Uint32(b), binary.BigEndian.Uint32(b[4:])}
}

// PrefixRange returns the lowest and the highest hash that begin with the hex digits.
func PrefixRange(hexPrefix string) (low, high object.Hash, err error) {
	if len(hexPrefix) > 2*object.HashSize {
		return low, high, fmt.Errorf("prefix of %d digits: %w", len(hexPrefix), object.ErrBadHash)
	}
	missing := 2*object.HashSize - len(hexPrefix)
	low, errLow := object.ParseHash(hexPrefix + strings.Repeat("0", missing))
	high, errHigh := object.ParseHash(hexPrefix + strings.Repeat("f", missing))
	if errLow != nil || errHigh != nil {
		return low, high, hint.With(fmt.Errorf("prefix %q: %w: want lower-case hex", hexPrefix, object.ErrBadHash),
			"write the hash with only 0-9 and a-f, as aergo log shows it")
	}
	return low, high, nil
}
