package store

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/store/compress"
	"aergo/repo/store/packfile"
)

// compressors is how many frames are compressed at the same time.
const compressors = compress.Concurrency

// diskWriter is the Writer of a Disk. Put fills a frame. Background workers compress full frames and append
// them to the packs. The queue is short, so a writer holds only a few frames in memory, regardless of how
// much is put.
//
// Locks are taken in this order: endMu, outMu, mu, then the lock of the Disk.
type diskWriter struct {
	d *Disk
	// compacting is set for a writer that copies the store's own objects, so Put does not skip stored
	// objects. The packs in replaced are dropped when the copies are committed.
	compacting bool
	replaced   []*pack

	endMu sync.Mutex // held by Commit and Rollback

	mu          sync.Mutex
	ended       bool
	failed      error // the first failure of a write
	filling     *pendingFrame
	pending     map[object.Hash]pendingLocation // objects that were put, except objects in completed packs
	frames      []*pendingFrame                 // by id; nil for the frames of completed packs
	linked      []*packAppend                   // packs hard-linked from another store, and not put yet
	lastLinked  uint32                          // number of the last linked pack; new packs get higher numbers
	appends     []*packAppend                   // packs appended to, in order; only the last is still open
	lastFound   *packAppend                     // the pack of the last hit of findComplete
	fastFrom    uint32                          // the first frame to use fast compression, from 1; 0 for never
	largeChunks int                             // the number of large chunks put so far
	keepBytes   int                             // remaining budget for frames that stay in memory
	misses      int                             // searches of the store's packs in vain
	stored      *packfile.Filter                // of all these packs; see noteMiss

	jobs     chan *pendingFrame // nil until the first frame is full
	sending  sync.WaitGroup     // goroutines that send to jobs
	workers  sync.WaitGroup
	takeMu   sync.Mutex    // held by the worker that waits for a frame
	prevDone chan struct{} // closed once the last frame taken is appended; guarded by takeMu

	outMu      sync.Mutex
	out        appender
	beforeFull func() error // see BeforeFullPack; may be nil
}

// pendingFrame is a frame that is being filled, waits to be compressed, or has been appended
// to a pack.
type pendingFrame struct {
	plain      []byte // the objects, followed by the seals once the frame is full
	seals      []byte
	stored     []byte // the compressed form of plain, if the caller supplied it
	codec      byte   // the codec of stored
	isLight    bool   // to be compressed lightly
	isKept     bool   // plain and seals are retained after appending, and never recycled
	entries    []packfile.DirEntry
	id         uint32      // index in the writer's frames
	appendedTo *packAppend // set once appended; plain and seals are then nil, unless isKept
	number     uint32      // index among the frames of the pack

	// packedBytes is the uncompressed size of a frame that is copied without being decompressed. No object is
	// ever read back from a writer that has such frames.
	packedBytes int
	hasVersions bool // its objects resemble each other
}

// entry returns the index entry of object i in f, a group of objects that must already have been appended to
// the pack.
func (f *pendingFrame) entry(i int) packfile.Entry {
	e := &f.entries[i]
	return packfile.Entry{Frame: f.number, Pos: uint16(i), Kind: e.Kind, Size: e.Size, SealBytes: e.SealBytes}
}

// pendingLocation identifies an object by the number of one of the writer's frames and a position in that
// frame. It has no pointers, so that the garbage collector need not scan the many instances.
type pendingLocation struct{ frame, pos uint32 }

// Begin implements Store. It cuts a torn tail off the last pack, and writes missing index files. It fails
// with a *CorruptError if the structure of a pack is damaged, or if Options.Named reports a reference to an
// object in the tail.
func (d *Disk) Begin(ctx context.Context) (Writer, error) {
	w, err := d.begin(ctx, false)
	if err != nil {
		return nil, err
	}
	return w, nil
}

func (d *Disk) begin(ctx context.Context, compacting bool) (*diskWriter, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.closed:
		return nil, fmt.Errorf("store: %w", ErrClosed)
	case d.opt.ReadOnly:
		return nil, fmt.Errorf("begin: %w", ErrReadOnly)
	case d.writer != nil:
		return nil, fmt.Errorf("begin: %w", ErrBusy)
	}
	if err := d.prepare(ctx); err != nil {
		return nil, fmt.Errorf("begin: %w", err)
	}
	d.writer = &diskWriter{
		d: d, compacting: compacting, pending: make(map[object.Hash]pendingLocation, min(d.lastPutCount, maxInitialCapacity)),
	}
	return d.writer, nil
}

// maxInitialCapacity bounds the memory that a writer starts with.
const maxInitialCapacity = 1 << 15

// prepare readies the packs for appending. The caller holds the lock.
func (d *Disk) prepare(ctx context.Context) error {
	var err error
	if d.loaded {
		err = d.catchUp()
	} else {
		err = d.load()
	}
	if err != nil {
		return err
	}
	for _, p := range d.packs {
		if p.damage != nil {
			return p.damage
		}
		if err := p.writeIndex(&d.dir); err != nil {
			return err
		}
	}
	if len(d.packs) == 0 {
		return nil
	}
	last := d.packs[len(d.packs)-1]
	if last.sealed {
		return nil
	}
	damage, err := d.checkTailUnreferenced(ctx, last.tail, func(h object.Hash) bool { _, ok := d.findLocked(h); return ok })
	if err != nil {
		return err
	}
	if damage != nil {
		return damage
	}
	if last.end == 0 || last.end == packfile.PackHeaderBytes && last.version < d.opt.packVersion() {
		// The pack has no committed objects, and perhaps not even a complete header.
		d.retire([]*pack{last})
		d.packs = d.packs[:len(d.packs)-1]
		return d.dir.Remove(last.name)
	}
	if last.size > last.end {
		if err := d.dir.Truncate(last.name, last.end); err != nil {
			return hint.With(fmt.Errorf("remove an interrupted write from the end of %s: %w", last.name, err),
				"check the disk's free space and permissions, then run aergo fsck")
		}
		last.size = last.end
	}
	last.tail = nil
	if last.end >= d.opt.tailBytes() || last.version < d.opt.packVersion() {
		last.seal()
		return last.writeIndex(&d.dir)
	}
	return nil
}

// Put implements Writer.
func (w *diskWriter) Put(kind object.Kind, h object.Hash, data []byte) error {
	return w.PutSealed(kind, h, data, nil)
}

// PutSealed implements Writer.
func (w *diskWriter) PutSealed(kind object.Kind, h object.Hash, data, seal []byte) error {
	if by := w.d.replacementOf(h); by != h {
		if object.Sum(data) != by {
			return nil // an erased object must not come back
		}
		h = by
	}
	if err := checkPut(kind, h, data, seal, w.d.opt.Verify); err != nil {
		return err
	}
	return w.put(packfile.DirEntry{Hash: h, Kind: kind, Size: uint32(len(data)), SealBytes: uint16(len(seal))}, data, seal, nil)
}

// put adds an object. packed is the compressed form of a large object, as Packed or Stored returns it, or
// nil.
func (w *diskWriter) put(e packfile.DirEntry, data, seal, packed []byte) error {
	full, err := w.add(e, data, seal, packed)
	if full != nil {
		defer w.sending.Done()
		w.jobs <- full
	}
	return err
}

// add puts an object in the frame being filled. If that completes a frame, add returns it, and the caller
// must send it to the channel w.jobs; w.sending already counts that send.
func (w *diskWriter) add(e packfile.DirEntry, data, seal, packed []byte) (full *pendingFrame, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.checkUsable(); err != nil {
		return nil, err
	}
	if has, err := w.holds(e.Hash); has || err != nil {
		return nil, err
	}
	size := len(data) + len(seal)
	if size >= w.d.opt.FrameBytes {
		// A large object gets a frame of its own, and the frame being filled stays open.
		alone := w.newFrame()
		alone.codec, alone.stored = compress.HowPacked(packed), packed
		alone.isLight = w.useLightCompression(e)
		w.addToFrame(alone, e, data, seal)
		return w.finishFrame(alone), nil
	}
	if f := w.filling; f != nil && (len(f.plain)+len(f.seals)+size > w.d.opt.FrameBytes || len(f.entries) == packfile.MaxFrameObjects) {
		full, w.filling = w.finishFrame(f), nil
	}
	if w.filling == nil {
		w.filling = w.newFrame()
	}
	w.addToFrame(w.filling, e, data, seal)
	return full, nil
}

func (w *diskWriter) checkUsable() error {
	if w.ended {
		return fmt.Errorf("writer: %w", ErrClosed)
	}
	return w.failed
}

func (w *diskWriter) holds(h object.Hash) (bool, error) {
	if _, ok := w.pending[h]; ok {
		return true, nil
	}
	if _, ok := w.findComplete(h); ok || w.compacting || w.stored.Excludes(h) {
		return ok, nil
	}
	_, ok, err := w.d.find(h)
	if !ok {
		w.noteMiss()
	}
	return ok, err
}

// missesPerCount is the number of misses after which noteMiss counts the objects again.
const missesPerCount = 1024

// noteMiss makes one filter for all packs, once asking each of them has cost as much as that. Otherwise a
// write that grows with the store would take quadratic time. The caller holds mu.
func (w *diskWriter) noteMiss() {
	w.misses++
	if w.misses%missesPerCount != 0 {
		return
	}
	w.d.mu.RLock()
	defer w.d.mu.RUnlock()
	count := lists.Sum(w.d.packs, func(p *pack) int { return p.index.Count() })
	if w.stored != nil || w.misses*(len(w.d.packs)-1) < count {
		return
	}

	filter := packfile.NewFilter(count)
	for _, p := range w.d.packs {
		for h := range p.each {
			filter.Add(h)
			count--
		}
	}
	if count == 0 { // otherwise an index is unreadable
		w.stored = filter
	}
}

func (w *diskWriter) addToFrame(f *pendingFrame, e packfile.DirEntry, data, seal []byte) {
	w.pending[e.Hash] = pendingLocation{f.id, uint32(len(f.entries))}
	w.keepIfNeeded(f, e)
	f.plain = append(f.plain, data...)
	f.seals = append(f.seals, seal...)
	f.entries = append(f.entries, e)
}

// finishFrame completes the payload of f and readies the workers for it. The caller holds mu.
func (w *diskWriter) finishFrame(f *pendingFrame) *pendingFrame {
	f.plain = append(f.plain, f.seals...)
	w.startJob()
	return f
}

// startJob counts one more frame as about to be sent to the goroutines that compress frames, and starts these
// goroutines if necessary. The caller holds mu.
func (w *diskWriter) startJob() {
	if w.jobs == nil {
		w.jobs = make(chan *pendingFrame, compressors)
		for range compressors {
			w.workers.Go(w.work)
		}
	}
	w.sending.Add(1)
}

func (w *diskWriter) work() {
	var scratch []byte
	for {
		f, before, done := w.nextJob()
		if f == nil {
			return
		}
		scratch = w.store(f, scratch, before)
		close(done)
	}
}

// nextJob returns the next frame to store, or nil. Frames are compressed in parallel but appended in order,
// so that reading objects in the order of writing is sequential. The caller waits until the channel before is
// closed, appends the frame, and then closes the channel done.
func (w *diskWriter) nextJob() (f *pendingFrame, before <-chan struct{}, done chan struct{}) {
	w.takeMu.Lock()
	defer w.takeMu.Unlock()
	f = <-w.jobs
	before, done = w.prevDone, make(chan struct{})
	w.prevDone = done
	return f, before, done
}

// store compresses f, a group of objects that is stored together, and appends it to the pack. Unless the
// channel turn is nil, it waits for that channel to be closed before appending. It does nothing after a write
// has failed.
func (w *diskWriter) store(f *pendingFrame, scratch []byte, turn <-chan struct{}) []byte {
	w.mu.Lock()
	failed, fast := w.failed != nil, w.useFastCompression(f)
	w.mu.Unlock()
	if failed {
		return scratch
	}
	var err error
	how, stored := f.codec, f.stored
	if stored == nil {
		if fast {
			how, stored = w.d.codec.CompressFast(f.plain, scratch)
		} else {
			how, stored, err = w.d.compressFrame(f, scratch)
		}
		if how != packfile.CodecRaw {
			scratch = stored
		}
	}
	if turn != nil {
		<-turn
	}
	if err == nil {
		w.outMu.Lock()
		err = w.append(f, how, stored)
		w.outMu.Unlock()
	}
	if err != nil {
		w.fail(err)
	}
	return scratch
}

func (d *Disk) compressFrame(f *pendingFrame, scratch []byte) (how byte, stored []byte, err error) {
	switch {
	case f.hasVersions:
		return d.codec.CompressVersions(f.plain, scratch)
	case f.isLight:
		return d.codec.CompressLightly(f.plain, scratch)
	}
	return d.codec.Compress(f.plain, scratch)
}

func (w *diskWriter) fail(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failed == nil {
		w.failed = fmt.Errorf("write objects: %w", err)
	}
}

func (w *diskWriter) newFrame() *pendingFrame {
	f := &pendingFrame{id: uint32(len(w.frames)), plain: w.d.newBuffer()}
	w.frames = append(w.frames, f)
	return f
}

// newBuffer returns empty memory for a frame.
func (d *Disk) newBuffer() []byte {
	if buffer, ok := d.buffers.Get().(*[]byte); ok {
		return (*buffer)[:0]
	}
	return make([]byte, 0, d.opt.FrameBytes)
}

// drain stops the workers after they have stored every object that was put. Later calls of Put fail.
func (w *diskWriter) drain() error {
	w.mu.Lock()
	w.ended = true
	jobs, rest := w.jobs, w.filling
	w.filling = nil
	if rest != nil {
		rest.plain = append(rest.plain, rest.seals...)
	}
	w.mu.Unlock()
	if jobs != nil {
		w.sending.Wait()
		close(jobs)
		w.workers.Wait()
	}
	if rest != nil {
		w.store(rest, nil, nil)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.failed
}

// Commit implements Writer.
func (w *diskWriter) Commit(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	w.endMu.Lock()
	defer w.endMu.Unlock()
	w.mu.Lock()
	err := w.checkUsable()
	if err == nil {
		err = w.unlink()
	}
	w.mu.Unlock()
	if err != nil {
		return err
	}
	if err = w.drain(); err == nil {
		w.outMu.Lock()
		err = w.finish()
		w.outMu.Unlock()
	}
	if err != nil {
		w.fail(err)
		return fmt.Errorf("commit: %w", err)
	}
	w.publish()
	return nil
}

// Rollback implements Writer.
func (w *diskWriter) Rollback() error {
	w.endMu.Lock()
	defer w.endMu.Unlock()
	w.d.mu.RLock()
	over := w.d.writer != w
	w.d.mu.RUnlock()
	if over {
		return nil
	}
	w.mu.Lock()
	drained := w.ended
	w.ended = true
	w.filling = nil
	if w.failed == nil {
		w.failed = errors.New("write objects: rolled back")
	}
	jobs := w.jobs
	w.mu.Unlock()
	if jobs != nil && !drained {
		w.sending.Wait()
		close(jobs)
		w.workers.Wait()
	}
	w.outMu.Lock()
	defer w.outMu.Unlock()
	err := w.undo()
	w.d.mu.Lock()
	w.d.writer = nil
	w.d.mu.Unlock()
	if err != nil {
		return fmt.Errorf("roll back: %w", err)
	}
	return nil
}
