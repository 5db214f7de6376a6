package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// sparseIndex reads a pack's index file piecemeal, so that the cost of a command does not grow with the
// repository. If it finds an object, the result is reliable, because the pack frame that holds the object
// confirms it. If it does not, the result is unreliable, because the file's checksum has not been verified.
// So Disk.checkIndexes runs before any object is reported missing.
type sparseIndex struct {
	*packfile.Table // only the header, the fan-out and the first extents
	dir             *packDir
	file            billy.File       // nil once the full index has replaced this one, or the pack is closed
	filter          *packfile.Filter // made from the verified index; nil unless dropIdleIndexes has dropped that

	reading sync.Mutex // guards memory
	memory  []byte

	reads atomic.Int32
	once  sync.Once
	whole atomic.Pointer[packfile.Table] // the full, verified index; nil until it is read, or if it is bad
}

const (
	// sparseHeadBytes is how much of an index file is read at first.
	sparseHeadBytes = 5 << 8
	// sparseReads is the number of lookups in a small index file after which the whole file is read.
	sparseReads = 48
	// entriesPerLookup is how many entries can be read and verified in the time of one lookup in the file. A
	// large file is read whole once its lookups have cost as much as that would.
	entriesPerLookup = 64
)

// openSparse reads the head of the index file of the pack with the given number. It fails if the head is
// invalid.
func openSparse(dir *packDir, number uint32) (_ *sparseIndex, err error) {
	file, err := dir.Open(indexName(number))
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, file.Close())
		}
	}()
	head := make([]byte, sparseHeadBytes)
	n, err := dir.ReadSome(file, head, 0)
	if err != nil {
		return nil, err
	}
	head = head[:n]
	if n < packfile.IndexHeaderBytes+packfile.FanoutBytes {
		return nil, io.ErrUnexpectedEOF
	}
	size, err := dir.Size(file)
	if err != nil {
		return nil, err
	}
	t, err := packfile.SplitHead(head, size)
	if err != nil {
		return nil, err
	}
	if t.Number != number {
		return nil, errors.New("index of another pack")
	}
	if t.PackSize < packfile.PackHeaderBytes || t.PackSize > packfile.MaxPackBytes {
		return nil, fmt.Errorf("index is of a pack of %d bytes", t.PackSize)
	}
	return &sparseIndex{Table: t, dir: dir, file: file}, nil
}

// close closes the file. It must not run concurrently with a lookup.
func (s *sparseIndex) close() error {
	if s.file == nil {
		return nil
	}
	err := s.file.Close()
	s.file = nil
	return err
}

// ExtentsOf implements extentSource.
func (s *sparseIndex) ExtentsOf(from, n int) []byte {
	if t := s.whole.Load(); t != nil {
		return t.ExtentsOf(from, n)
	}
	if (from+n)*packfile.ExtentBytes <= len(s.Extents) {
		return s.Table.ExtentsOf(from, n)
	}
	file, err := s.dir.Open(indexName(s.Number))
	if err != nil {
		return nil
	}
	defer file.Close()
	b := make([]byte, n*packfile.ExtentBytes)
	if s.dir.ReadAt(file, b, packfile.IndexHeaderBytes+packfile.FanoutBytes+int64(from)*packfile.ExtentBytes) != nil {
		return nil
	}
	return b
}

// all returns the whole index, nil if it cannot be read or is damaged.
func (s *sparseIndex) all() *packfile.Table {
	s.once.Do(func() {
		raw, err := s.dir.ReadAll(indexName(s.Number), maxIndexBytes)
		if err != nil {
			return
		}
		if t, err := packfile.DecodeTable(raw); err == nil && t.Number == s.Number && t.Salt == s.Salt && t.PackSize == s.PackSize {
			s.whole.Store(t)
		}
	})
	return s.whole.Load()
}

func (s *sparseIndex) Find(h object.Hash) (packfile.Entry, bool) {
	if s.filter.Excludes(h) {
		return packfile.Entry{}, false
	}
	t := s.whole.Load()
	if t == nil && int(s.reads.Add(1)) > max(sparseReads, s.N/entriesPerLookup) {
		t = s.all()
	}
	if t != nil {
		return t.Find(h)
	}
	low, high := s.Bounds(h[0])
	if low >= high || high > s.N || s.file == nil {
		return packfile.Entry{}, false
	}
	s.reading.Lock()
	defer s.reading.Unlock()
	// Hashes are uniformly distributed, so interpolate the position and search near it first.
	near := low + (high-low)*int(binary.BigEndian.Uint16(h[1:]))>>16
	around := 8 + 3*int(math.Sqrt(float64(high-low)))/2
	from, to := max(low, near-around), min(high, near+around)
	e, side := s.findIn(h, from, to)
	switch {
	case side < 0 && from > low:
		e, _ = s.findIn(h, low, from)
	case side > 0 && to < high:
		e, _ = s.findIn(h, to, high)
	}
	return e, e.Size > 0 && int(e.Frame) < s.Frames()
}

// findIn searches for h between the positions low and high. If h is not found, e is zero, and side is
// negative if h sorts before that range and positive if it sorts after.
func (s *sparseIndex) findIn(h object.Hash, low, high int) (e packfile.Entry, side int) {
	hashesAt := int64(packfile.IndexHeaderBytes + packfile.FanoutBytes + s.Frames()*packfile.ExtentBytes)
	size := (high - low) * object.HashSize
	s.memory = slices.Grow(s.memory[:0], size)[:size]
	if s.dir.ReadAt(s.file, s.memory, hashesAt+int64(low)*object.HashSize) != nil {
		return e, 0
	}
	for i := range high - low {
		order := bytes.Compare(s.memory[i*object.HashSize:(i+1)*object.HashSize], h[:])
		if order < 0 {
			continue
		}
		if order > 0 {
			return e, min(i, 1) - 1
		}
		b := s.memory[:packfile.EntryBytes]
		if s.dir.ReadAt(s.file, b, hashesAt+int64(s.N)*object.HashSize+int64(low+i)*packfile.EntryBytes) == nil {
			e = packfile.DecodeEntry(b)
		}
		return e, 0
	}
	return e, 1
}

func (s *sparseIndex) Scan(low, high object.Hash, fn func(object.Hash, packfile.Entry) bool) {
	if t := s.all(); t != nil {
		t.Scan(low, high, fn)
	}
}

// checkIndexes calls loadIndexes for the packs that may hold h.
func (d *Disk) checkIndexes(h object.Hash) (bool, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.loadIndexes(func(p *pack) bool {
		s, ok := p.index.(*sparseIndex)
		return ok && !s.filter.Excludes(h)
	})
}

// loadIndexes reads in full the index files of the wanted packs that have only been read in part, and
// verifies their checksums. Packs with a bad index are scanned. It reports whether there were any such files.
// The caller holds the lock.
func (d *Disk) loadIndexes(isWanted func(*pack) bool) (bool, error) {
	read := false
	for _, p := range d.packs {
		s, ok := p.index.(*sparseIndex)
		if !ok || !isWanted(p) {
			continue
		}
		read = true
		t := s.all()
		_ = s.close() // the file was open only for reading
		if t != nil {
			p.index = t
			continue
		}
		err := p.scan(&d.dir)
		if errors.Is(err, os.ErrNotExist) || errors.Is(err, io.ErrUnexpectedEOF) { // another process has compacted the store
			return true, d.load()
		}
		if err != nil {
			return true, err
		}
	}
	return read, nil
}

// wholePacks returns the wanted packs, sorted by number, for a caller that visits all their objects. Their
// indexes stay in memory for as long as the caller keeps the packs.
func (d *Disk) wholePacks(isWanted func(*pack) bool) ([]*pack, error) {
	if err := d.refresh(); err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, err := d.loadIndexes(isWanted); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(d.packs), func(p *pack) bool { return !isWanted(p) }), nil
}

func anyPack(*pack) bool { return true }

// dropIdleIndexes goes back to the index files of the packs in which little was found during idleTime, so
// that a daemon's memory follows its workload and not its history. The caller holds the lock, and there is no
// writer.
func (d *Disk) dropIdleIndexes() {
	if !d.cache.startPass(&d.swept) {
		return
	}
	for i, p := range d.packs {
		if p.hits.Swap(0) < sparseReads && p.damage == nil && !p.wantsIndex {
			d.packs[i] = p.withSparseIndex(&d.dir)
		}
	}
	d.hint.Store(nil)
	d.oldHint.Store(nil)
}

// withSparseIndex returns a copy of p that has only the filter of its index in memory, or p if there is no
// index to drop or no file to take its place. p keeps its index, for the callers of wholePacks.
func (p *pack) withSparseIndex(dir *packDir) *pack {
	t, _ := p.index.(*packfile.Table)
	if s, ok := p.index.(*sparseIndex); ok {
		s.reads.Store(0)
		t = s.whole.Load()
	}
	if t == nil {
		return p
	}

	s, err := openSparse(dir, p.number)
	if err != nil {
		return p
	}
	if s.Salt != t.Salt || s.PackSize != t.PackSize {
		_ = s.close() // index files are open only for reading
		return p
	}
	_ = p.closeIndex()
	s.filter = t.Filter()
	return &pack{
		number: p.number, name: p.name, salt: p.salt, sealed: true, size: p.size, end: p.end,
		index: s, slots: slotsOf(s), packHandle: p.packHandle,
	}
}
