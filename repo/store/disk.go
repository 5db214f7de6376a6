package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// Disk is a Store in pack files. Several processes may read while one writes. A reader sees the objects that
// were committed when it loaded the packs, and checks for new commits when it misses an object.
type Disk struct {
	dir   packDir
	opt   Options
	codec codec
	cache cache
	raw   sync.Pool // of *[]byte: frames as read

	buffers sync.Pool // of *[]byte: frames being filled
	outputs sync.Pool // of *[]byte: the buffers of appenders, which are much larger

	hint     atomic.Pointer[pack]                        // the pack in which the last object was found
	oldHint  atomic.Pointer[pack]                        // the previous hint; may no longer be in packs
	replaced atomic.Pointer[map[object.Hash]object.Hash] // see SetReplaced

	mu           sync.RWMutex
	loaded       bool
	closed       bool
	packs        []*pack         // sorted by number
	retired      [][]*packHandle // the files of packs dropped from packs, which readers may still use
	swept        time.Time       // the last pass of dropIdleIndexes
	writer       *diskWriter
	lastPutCount int // objects put by the last writer; sizes the next writer's map
}

// Open returns the store whose packs are in the root of fs. It reads and creates nothing yet: a folder that
// does not exist is an empty store. For durability, the files of fs must have a Sync method. The files of
// osfs.New(path, osfs.WithBoundOS()) do, but not the files of plain osfs.New.
func Open(fs billy.Filesystem, opt Options) (*Disk, error) {
	if fs == nil {
		return nil, errors.New("open store: no filesystem")
	}
	opt = opt.withDefaults()
	d := &Disk{dir: packDir{FS: fs}, opt: opt, codec: newCodec(opt), cache: cache{maxBytes: opt.CacheBytes}}
	d.raw.New = func() any { return new([]byte) }
	return d, nil
}

// Forget drops the cache, so that objects are read from the current files and verified again.
func (d *Disk) Forget() {
	d.cache.clear()
	d.reload()
}

// load reads the list of packs and their indexes. The caller holds the lock.
func (d *Disk) load() error {
	var err error
	for range 4 {
		// Another process may remove a pack between the listing and the opening.
		var packs []*pack
		if packs, err = d.listPacks(); err == nil {
			d.retire(slices.DeleteFunc(slices.Clone(d.packs), func(p *pack) bool { return slices.Contains(packs, p) }))
			d.packs, d.loaded = packs, true
			d.hint.Store(nil)
			return nil
		}
		if !errors.Is(err, os.ErrNotExist) && !errors.Is(err, io.ErrUnexpectedEOF) {
			break
		}
	}
	return fmt.Errorf("open store: %w", err)
}

// retiredGenerations is how many sets of dropped packs stay open for readers that may still use them. When a
// further set is dropped, the oldest set is closed. A reader that still uses a closed pack fails, and retries
// its lookup.
const retiredGenerations = 4

// retire keeps dropped packs open for a while, for readers that still use them. The caller holds the lock.
func (d *Disk) retire(packs []*pack) {
	if len(packs) == 0 {
		return
	}
	handles := make([]*packHandle, len(packs))
	for i, p := range packs {
		_ = p.closeIndex() // the file was open only for reading
		handles[i] = p.packHandle
	}
	d.retired = append(d.retired, handles)
	d.oldHint.Store(nil)
	for len(d.retired) > retiredGenerations {
		for _, h := range d.retired[0] {
			_ = h.closeFile() // the pack was open only for reading
		}
		d.retired = slices.Delete(d.retired, 0, 1)
	}
}

// listPacks returns the packs in the folder. It reuses the known packs that are closed to appends, and loads
// all others afresh.
func (d *Disk) listPacks() ([]*pack, error) {
	sizes, err := d.dir.List()
	if err != nil {
		return nil, err
	}
	numbers := packNumbers(maps.Keys(sizes))
	reusable := d.unreplacedPacks()
	packs := make([]*pack, 0, len(numbers))
	for i, n := range numbers {
		name := packName(n)
		known := slices.IndexFunc(reusable, func(p *pack) bool {
			return p.number == n && p.sealed && p.size == sizes[name] && p.damage == nil
		})
		if known >= 0 {
			packs = append(packs, reusable[known])
			continue
		}
		p := newPack(n)
		_, hasIndex := sizes[indexName(n)]
		if err := p.load(&d.dir, sizes[name], hasIndex, i == len(numbers)-1); err != nil {
			for _, p := range packs {
				if !slices.Contains(d.packs, p) {
					err = errors.Join(err, p.close())
				}
			}
			return nil, err
		}
		packs = append(packs, p)
	}
	return packs, nil
}

// unreplacedPacks returns the known packs whose numbers no other process can have given to a new pack. A new
// pack gets the number after the highest in the folder, so a number is reused only after all packs from that
// number upwards were removed. The packs up to the newest one that still exists are therefore safe.
func (d *Disk) unreplacedPacks() []*pack {
	for i, p := range slices.Backward(d.packs) {
		if p.exists(&d.dir) {
			return d.packs[:i+1]
		}
	}
	return nil
}

// refresh picks up the commits of other processes.
func (d *Disk) refresh() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.closed:
		return fmt.Errorf("store: %w", ErrClosed)
	case !d.loaded:
		return d.load()
	case d.writer != nil:
		return nil // no other process can be writing
	}
	return d.catchUp()
}

// catchUp picks up data that was appended to the last pack, and packs that were added or removed. The caller
// holds the lock.
//
// It is not enough to look for the pack after the last known one. While this process knows packs 1 and 2,
// another may write pack 3, and then compact packs 1 and 3 into pack 4. So catchUp compares all numbers.
func (d *Disk) catchUp() error {
	d.dropIdleIndexes()
	if len(d.packs) == 0 {
		sizes, err := d.dir.List()
		if err != nil || len(sizes) == 0 {
			return err
		}
		return d.load()
	}
	last := d.packs[len(d.packs)-1]
	file, err := d.dir.Open(last.name)
	if err != nil {
		return d.load()
	}
	same, err := d.refreshLast(last, file)
	if err = errors.Join(err, file.Close()); err != nil {
		return err
	}
	if !same {
		return d.load()
	}

	names, err := d.dir.Names()
	if err != nil {
		return err
	}
	if slices.EqualFunc(d.packs, packNumbers(slices.Values(names)), func(p *pack, n uint32) bool { return p.number == n }) {
		return nil
	}
	return d.load()
}

// refreshLast reads the new frames of the last pack. It returns false if all packs must be reloaded.
func (d *Disk) refreshLast(last *pack, file billy.File) (bool, error) {
	size, err := d.dir.Size(file)
	if err != nil {
		return false, err
	}
	head := make([]byte, packfile.PackHeaderBytes)
	if err := d.dir.ReadAt(file, head, 0); err != nil {
		return size == last.size, nil
	}
	h, err := packfile.DecodePackHeader(head, last.number)
	switch {
	case err != nil:
		return size == last.size, nil
	case h.Salt != last.salt:
		return false, nil
	case last.sealed || last.damage != nil:
		return size == last.size, nil
	}
	if same, err := last.endUnchanged(&d.dir, file); !same || size == last.size {
		return same, err
	}
	return last.scanTail(&d.dir, file, size)
}

// reload picks up changes to the packs after a read has failed, since another process may have rolled back or
// compacted them.
func (d *Disk) reload() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed || d.writer != nil {
		return
	}
	sizes, err := d.dir.List()
	if err != nil {
		return
	}
	gone := slices.ContainsFunc(d.packs, func(p *pack) bool {
		size, ok := sizes[p.name]
		return !ok || size < p.size
	})
	// Errors are ignored, since the retried read reports any remaining problem.
	if gone {
		_ = d.load()
	} else {
		_ = d.catchUp()
	}
}

// lookup returns the location of h. If h is missing, it fails with ErrNotFound or, if a damaged pack might
// hold h, with the error for that damage.
func (d *Disk) lookup(ctx context.Context, h object.Hash) (location, error) {
	if err := ctx.Err(); err != nil {
		return location{}, err
	}
	at, ok, err := d.find(h)
	if ok || err != nil {
		return at, err
	}
	if d.opt.Elsewhere != nil && d.opt.Elsewhere(h) {
		return location{}, notFound(h)
	}
	if err := d.refresh(); err != nil {
		return location{}, err
	}
	if at, ok, err = d.find(h); ok || err != nil {
		return at, err
	}
	if read, err := d.checkIndexes(h); err != nil {
		return location{}, err
	} else if read {
		if at, ok, err = d.find(h); ok || err != nil {
			return at, err
		}
	}
	if at, ok = d.findTail(h); ok {
		return at, nil
	}
	if damage := d.damage(); damage != nil {
		return location{}, fmt.Errorf("%s: %w", h, damage)
	}
	return location{}, notFound(h)
}

// damage returns an error if the structure of any pack is damaged. The index of such a pack may lack objects.
func (d *Disk) damage() error {
	d.mu.RLock()
	defer d.mu.RUnlock()
	for _, p := range d.packs {
		if p.damage != nil {
			return p.damage
		}
	}
	return nil
}

func (d *Disk) find(h object.Hash) (location, bool, error) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	if d.closed {
		return location{}, false, fmt.Errorf("store: %w", ErrClosed)
	}
	at, ok := d.findLocked(h)
	return at, ok, nil
}

// findLocked searches the packs for h, likeliest first. It starts with the two packs where objects were last
// found, since a diff alternates between two packs. Then it tries the pack just before the pack of the latest
// hit, where a walk back through history continues. Next come the two newest packs and the first pack, which
// hold the newest blocks and the Directory that every command needs. The rest are searched from newest to
// oldest.
func (d *Disk) findLocked(h object.Hash) (location, bool) {
	hint := d.hint.Load()
	if hint != nil {
		if at, ok := hint.find(h); ok {
			return at, true
		}
	}
	other := d.oldHint.Load()
	if other != hint && slices.Contains(d.packs, other) {
		if at, ok := other.find(h); ok {
			return at, true
		}
	}

	var older *pack
	i := slices.Index(d.packs, hint)
	if i > 0 {
		older = d.packs[i-1]
		if at, ok := older.find(h); ok {
			d.moveHint(older)
			return at, true
		}
	}

	n := len(d.packs)
	for k := range n {
		i := n - 1 - k
		switch {
		case k == 2:
			i = 0
		case k > 2:
			i = n - k
		}
		p := d.packs[i]
		if p == hint || p == other || p == older {
			continue
		}
		if at, ok := p.find(h); ok {
			d.moveHint(p)
			return at, true
		}
	}
	return location{}, false
}

func (d *Disk) moveHint(p *pack) { d.oldHint.Store(d.hint.Swap(p)) }

// frame returns the frame at a location, after checking that its directory lists h at that position.
func (d *Disk) frame(at location, h object.Hash) (*packfile.Frame, error) {
	f := at.slot.cached()
	if f == nil {
		var err error
		if f, err = d.readFrame(at.pack, at.slot); err != nil {
			return nil, err
		}
		f = d.cache.add(at.slot, f)
	}
	return f, at.checkHash(f, h)
}

// checkHash returns an error unless the frame f lists an object with the hash h at this location.
func (at location) checkHash(f *packfile.Frame, h object.Hash) error {
	if int(at.Pos) >= len(f.Objects) || f.Objects[at.Pos].Hash != h {
		damage := at.pack.corrupt(at.slot.offset, "frame does not match its index")
		damage.Object = h
		return damage
	}
	return nil
}

// check returns an error unless the frame has the object h at this location, and its bytes match the hash.
func (at location) check(f *packfile.Frame, h object.Hash) error {
	if err := at.checkHash(f, h); err != nil {
		return err
	}
	if actual, ok := f.Verify(int(at.Pos)); !ok {
		return at.pack.badObject(at.slot.offset, h, actual)
	}
	return nil
}

// readFrame reads and checks a frame, and decompresses it.
func (d *Disk) readFrame(p *pack, s *slot) (*packfile.Frame, error) {
	var f *packfile.Frame
	err := d.readStored(p, s, func(b []byte) (err error) {
		if f, err = d.codec.decodeFrame(b); err != nil {
			err = p.corrupt(s.offset, err.Error())
		}
		return err
	})
	return f, err
}

// verifiedFrame returns the decompressed section of a pack that holds the object h, as the method frame does,
// and also verifies the object's bytes.
func (d *Disk) verifiedFrame(at location, h object.Hash) (*packfile.Frame, error) {
	f, err := d.frame(at, h)
	if err != nil {
		return nil, err
	}
	return f, at.check(f, h)
}

// fetch finds h and reads its frame with read. It returns the frame and the position of h in it. If the read
// fails, it reloads the packs, and retries if the object has moved.
func (d *Disk) fetch(
	ctx context.Context, h object.Hash, read func(location, object.Hash) (*packfile.Frame, error),
) (*packfile.Frame, int, error) {
	at, err := d.lookup(ctx, h)
	if err != nil {
		return nil, 0, err
	}
	f, err := read(at, h)
	if err != nil {
		d.reload() // first, or the index of a pack that was replaced would count as damaged
		if _, err := d.checkIndexes(h); err != nil {
			return nil, 0, err
		}
		again, lost := d.lookup(ctx, h)
		if lost != nil {
			return nil, 0, lost
		}
		if again.slot == at.slot {
			return nil, 0, err
		}
		at = again
		if f, err = read(at, h); err != nil {
			return nil, 0, err
		}
	}
	return f, int(at.Pos), nil
}
