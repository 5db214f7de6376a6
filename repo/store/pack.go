package store

import (
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/lists"
	"aergo/repo/crypt"
	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// pack is the in-memory state of one pack file. The lock of the Disk guards its fields, except for the open
// file.
type pack struct {
	number uint32
	name   string
	salt   packfile.Salt
	index  packfile.Index
	slots  slots
	damage *CorruptError // structural damage, which may hide objects from the index

	// sealed is false for a pack that is still appended to. Only the last pack can be unsealed.
	sealed  bool
	version byte  // format version; set only if the pack is unsealed
	size    int64 // file size when last checked
	end     int64 // offset after the last commit record; later bytes are torn or uncommitted
	last    [packfile.CommitBytes]byte
	tail    *Tail // the data after end; nil if there is none
	// wantsIndex is set for a sealed pack whose index file must be written, because it is missing or bad.
	wantsIndex bool
	hits       atomic.Int32 // objects found since the last dropIdleIndexes, up to sparseReads

	*packHandle
}

func newPack(number uint32) *pack {
	return &pack{number: number, name: packName(number), packHandle: &packHandle{}}
}

// packHandle is the open file of a pack. It may outlive the pack's index.
type packHandle struct {
	mu      sync.Mutex
	file    billy.File // opened when first read
	checked bool       // the header has been compared with salt
}

const (
	packPrefix  = "pack-"
	packSuffix  = ".aergo"
	indexSuffix = ".idx"
)

func packName(number uint32) string  { return fmt.Sprintf("%s%08d%s", packPrefix, number, packSuffix) }
func indexName(number uint32) string { return fmt.Sprintf("%s%08d%s", packPrefix, number, indexSuffix) }

// packNumber parses the name of a pack.
func packNumber(name string) (uint32, bool) {
	digits := strings.TrimSuffix(strings.TrimPrefix(name, packPrefix), packSuffix)
	n, err := strconv.ParseUint(digits, 10, 32)
	if err != nil || n == 0 || packName(uint32(n)) != name {
		return 0, false
	}
	return uint32(n), true
}

// packNumbers returns the numbers of the packs among file names, in order.
func packNumbers(names iter.Seq[string]) []uint32 {
	var numbers []uint32
	for name := range names {
		if n, ok := packNumber(name); ok {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	return numbers
}

// open returns the file of the pack, for reading.
func (p *pack) open(dir *packDir) (billy.File, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.file == nil {
		f, err := dir.Open(p.name)
		if err != nil {
			return nil, err
		}
		p.file = f
	}
	if !p.checked {
		head := make([]byte, packfile.PackHeaderBytes)
		err := dir.ReadAt(p.file, head, 0)
		if errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, crypt.ErrSegment) {
			return nil, p.corrupt(0, "pack is truncated or unreadable in its header")
		}
		if err != nil { // callers pass over damage, but must not pass over a read that may succeed later
			return nil, fmt.Errorf("read %s: %w", p.name, err)
		}
		h, err := packfile.DecodePackHeader(head, p.number)
		if errors.Is(err, object.ErrLater) {
			return nil, fmt.Errorf("%s: %w", p.name, err)
		}
		if err != nil {
			return nil, p.corrupt(0, err.Error())
		}
		if h.Salt != p.salt {
			return nil, p.corrupt(0, "index belongs to another pack of this name")
		}
		p.checked = true
	}
	return p.file, nil
}

// exists reports whether the folder still holds this pack, and not another pack of the same number.
func (p *pack) exists(dir *packDir) bool {
	f, err := dir.Open(p.name)
	if err != nil {
		return false
	}
	defer f.Close()

	head := make([]byte, packfile.PackHeaderBytes)
	if dir.ReadAt(f, head, 0) != nil {
		return false
	}
	h, err := packfile.DecodePackHeader(head, p.number)
	return err == nil && h.Salt == p.salt
}

// close closes the files of the pack. The caller holds the lock of the Disk, or has the only reference to the
// pack.
func (p *pack) close() error { return errors.Join(p.closeIndex(), p.closeFile()) }

func (p *pack) closeIndex() error {
	if s, ok := p.index.(*sparseIndex); ok {
		return s.close()
	}
	return nil
}

func (h *packHandle) closeFile() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.file == nil {
		return nil
	}
	err := h.file.Close()
	h.file, h.checked = nil, false
	return err
}

func (p *pack) corrupt(offset int64, reason string) *CorruptError {
	return &CorruptError{File: p.name, Offset: offset, Reason: reason}
}

func (p *pack) noFrame(i int) *CorruptError {
	return p.corrupt(0, fmt.Sprintf("index has no offset for frame %d", i))
}

func (p *pack) badObject(offset int64, stated, actual object.Hash) *CorruptError {
	e := p.corrupt(offset, "bytes do not match the hash")
	e.Object, e.Actual = stated, actual
	return e
}

// maxIndexBytes limits the size of an index file that is read. The indexes of the largest packs are well
// below it.
const maxIndexBytes = 1 << 30

// load reads the pack's index from its index file if that is valid, and otherwise builds it by a scan. size
// is the size of the pack file; last is set if no later pack exists.
func (p *pack) load(dir *packDir, size int64, hasIndex, last bool) error {
	p.size, p.sealed = size, hasIndex || !last
	if hasIndex {
		s, err := openSparse(dir, p.number)
		if errors.Is(err, os.ErrNotExist) {
			return err
		}
		if err == nil && s.PackSize == size {
			p.index, p.slots, p.salt, p.end = s, slotsOf(s), s.Salt, s.PackSize
			return nil
		}
		var t *packfile.Table
		if err == nil {
			t = s.all()
			_ = s.close() // the file was open only for reading
		}
		if t != nil { // the index is valid, so the pack is damaged
			p.index, p.slots, p.salt, p.end = t, slotsOf(t), t.Salt, t.PackSize
			p.damage = p.corrupt(min(size, t.PackSize), fmt.Sprintf("pack has %d bytes, its index says %d", size, t.PackSize))
			return nil
		}
	}
	return p.scan(dir)
}

// scan reads the pack from its start.
func (p *pack) scan(dir *packDir) error {
	file, err := dir.Open(p.name)
	if err != nil {
		return err
	}
	s := newScan(dir, file, p, p.size, p.sealed)
	if err := s.run(p.number); err != nil {
		return errors.Join(fmt.Errorf("scan %s: %w", p.name, err), file.Close())
	}
	p.mu.Lock()
	p.file, p.checked = file, true
	p.mu.Unlock()
	p.index, p.slots = &packfile.LazyIndex{}, slots{}
	p.applyScan(s)
	p.salt, p.version = s.salt, s.version
	if p.sealed && p.damage == nil {
		p.seal()
	}
	return nil
}

// endUnchanged reports whether the last commit record of an unsealed pack is unchanged, which implies that
// everything before it is too.
func (p *pack) endUnchanged(dir *packDir, file billy.File) (bool, error) {
	if p.end <= packfile.PackHeaderBytes {
		return p.end == packfile.PackHeaderBytes, nil
	}
	var last [packfile.CommitBytes]byte
	err := dir.SalvageAt(file, last[:], p.end-packfile.CommitBytes)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return false, nil
	}
	return last == p.last, err
}

// scanTail reads the frames appended to an unsealed pack after its known end. It returns false if a full scan
// is needed.
func (p *pack) scanTail(dir *packDir, file billy.File, size int64) (bool, error) {
	s := newScan(dir, file, p, size, false)
	s.salt = p.salt
	if err := s.runFrom(p.end); err != nil || len(s.damage) > 0 {
		return false, err
	}
	if s.end == p.end {
		s.last = p.last
	}
	p.size = size
	p.applyScan(s)
	return true, nil
}

// applyScan records in p the frames, the end and any damage that s has found by scanning the pack's file.
func (p *pack) applyScan(s *scanner) {
	p.end, p.last, p.tail = s.end, s.last, s.tail()
	if len(s.damage) > 0 {
		p.damage = s.damage[0]
	}
	addFrames(p.index.(*packfile.LazyIndex), &p.slots.made, s.frames)
}

// addFrames adds frames to the index of an unsealed pack.
func addFrames(objects *packfile.LazyIndex, slots *[]*slot, frames []scannedFrame) {
	made := make([]slot, len(frames))
	*slots = slices.Grow(*slots, len(frames))
	for i, f := range frames {
		objects.Add(len(*slots), f.directory)
		made[i].offset, made[i].bytes = f.offset, f.bytes
		*slots = append(*slots, &made[i])
	}
}

// seal marks a pack as complete, and converts its index to the final, sorted form. Cached frames stay in the
// cache.
func (p *pack) seal() {
	if _, ok := p.index.(*packfile.LazyIndex); ok {
		p.index = p.newTable()
		p.wantsIndex = true
	}
	p.sealed = true
}

// newTable returns the sorted form of an index that a scan or a writer has built.
func (p *pack) newTable() *packfile.Table {
	return packfile.NewTable(p.number, p.salt, p.end, extentsOf(p.slots.made), p.index.(*packfile.LazyIndex).Whole().All())
}

// extentsOf returns the position and size in the pack file of each frame (a group of objects that are
// compressed together) that slots describes. The result is in the form in which the pack's index stores them.
func extentsOf(slots []*slot) []packfile.Extent {
	return lists.Map(slots, func(s *slot) packfile.Extent {
		return packfile.Extent{Offset: uint32(s.offset), Bytes: uint32(s.bytes)}
	})
}

// table returns the objects that the pack has now, or nil if its index file is bad. The caller holds the lock
// of the Disk.
func (p *pack) table() *packfile.Table {
	switch index := p.index.(type) {
	case *packfile.Table:
		return index
	case *sparseIndex:
		return index.all()
	}
	return p.newTable()
}

// each calls fn for the objects of the pack, in no defined order, until it returns false.
func (p *pack) each(fn func(object.Hash, packfile.Entry) bool) {
	low, high, _ := packfile.PrefixRange("")
	p.index.Scan(low, high, fn)
}

// writeIndex writes the index file of a sealed pack, if wantsIndex is set.
func (p *pack) writeIndex(dir *packDir) error {
	t, ok := p.index.(*packfile.Table)
	if !p.wantsIndex || !ok {
		return nil
	}
	if err := dir.Replace(indexName(p.number), t.Raw); err != nil {
		return fmt.Errorf("write %s: %w", indexName(p.number), err)
	}
	p.wantsIndex = false
	return nil
}

// location is the position of an object in a pack.
type location struct {
	pack *pack
	slot *slot
	packfile.Entry
}

func (p *pack) find(h object.Hash) (location, bool) {
	e, ok := p.index.Find(h)
	if !ok {
		return location{}, false
	}
	if p.hits.Load() < sparseReads { // parallel readers would contend for the counter
		p.hits.Add(1)
	}
	s := p.slots.at(int(e.Frame))
	return location{p, s, e}, s != nil
}
