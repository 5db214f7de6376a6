package store

import (
	"crypto/rand"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// packAppend is the data that a writer has added to one pack. Readers of the pack do not see it until it is
// published. The writer's mu guards it.
type packAppend struct {
	pack   *pack
	fresh  bool            // the writer created the pack
	shared bool            // the pack's files are hard-linked from another store
	start  int64           // the pack's length before this writer; 0 for a fresh pack
	end    int64           // the pack's length including the appended data
	slots  []*slot         // the pack's existing slots, then the new slots
	frames []*pendingFrame // the frames of the new slots; nil once table is built
	table  *packfile.Table // index of the whole pack; nil until the pack is complete
}

// eachNewObject calls fn for each object that the writer has appended to the pack.
func (g *packAppend) eachNewObject(fn func(h object.Hash, e packfile.Entry)) {
	for _, f := range g.frames {
		for i := range f.entries {
			fn(f.entries[i].Hash, f.entry(i))
		}
	}
}

// buildTable builds the index of the whole pack, once nothing more will be appended to it.
func (g *packAppend) buildTable() {
	count := lists.Sum(g.frames, func(f *pendingFrame) int { return len(f.entries) })
	if !g.fresh {
		count += g.pack.index.Count()
	}
	all := make([]packfile.IndexedObject, 0, count)
	if !g.fresh {
		g.pack.each(func(h object.Hash, e packfile.Entry) bool {
			all = append(all, packfile.IndexedObject{Hash: h, Entry: e})
			return true
		})
	}
	g.eachNewObject(func(h object.Hash, e packfile.Entry) { all = append(all, packfile.IndexedObject{Hash: h, Entry: e}) })
	g.table = packfile.NewTable(g.pack.number, g.pack.salt, g.end, extentsOf(g.slots), all)
	g.frames = nil
}

// remove removes the files of a pack that the writer has made or linked.
func (g *packAppend) remove(dir *packDir) error {
	err := g.pack.close()
	if g.shared {
		err = errors.Join(err, dir.Remove(indexName(g.pack.number)))
	}
	return errors.Join(err, dir.Remove(g.pack.name))
}

// findStored returns the location of an object that the writer has already appended to a pack.
func (w *diskWriter) findStored(h object.Hash) (location, bool) {
	if p, ok := w.pending[h]; ok {
		f := w.frames[p.frame]
		if g := f.appendedTo; g != nil {
			return location{g.pack, g.slots[f.number], f.entry(int(p.pos))}, true
		}
		return location{}, false
	}
	return w.findComplete(h)
}

// findComplete returns the location of an object in one of the writer's completed or shared packs.
func (w *diskWriter) findComplete(h object.Hash) (location, bool) {
	if w.lastFound != nil { // a clone reads its many packs one after the other
		if at, ok := w.lastFound.find(h); ok {
			return at, true
		}
	}
	for _, g := range w.appends {
		if g == w.lastFound {
			continue
		}
		if at, ok := g.find(h); ok {
			w.lastFound = g
			return at, true
		}
	}
	return location{}, false
}

// find returns the location of an object in the pack. It finds nothing while the pack is still being appended
// to.
func (g *packAppend) find(h object.Hash) (location, bool) {
	if g.shared {
		return g.pack.find(h)
	}
	if g.table == nil {
		return location{}, false
	}
	e, ok := g.table.Find(h)
	if !ok {
		return location{}, false
	}
	return location{g.pack, g.slots[e.Frame], e}, true
}

// appender writes to the end of the writer's current pack. The writer's outMu guards it.
type appender struct {
	file   billy.File
	buf    []byte // bytes not yet written to file
	offset int64  // offset of the next record, counting file and buf
	group  packfile.CommitRecord
	last   [packfile.CommitBytes]byte // the commit record written last
	failed error                      // a write error, after which the file's length is unknown

	syncDone       chan error // receives the result of the running background sync; nil if there is none
	bytesSinceSync int        // bytes written since the last background sync began
}

// syncAheadBytes is how much is written before a background sync starts, so that little is left to wait for
// at the end of a pack.
const syncAheadBytes = 4 << 20

// syncAhead counts written bytes, and starts a background sync after every syncAheadBytes, so that syncing
// overlaps with writing.
func (o *appender) syncAhead(written int) error {
	o.bytesSinceSync += written
	if o.bytesSinceSync < syncAheadBytes {
		return nil
	}
	if err := o.awaitSync(); err != nil {
		return err
	}
	file, done := o.file, make(chan error, 1)
	o.syncDone = done
	go func() { done <- durable.File(file) }()
	return nil
}

// awaitSync waits for the background sync and returns its error, which a later sync would not report again.
func (o *appender) awaitSync() error {
	o.bytesSinceSync = 0
	if o.syncDone == nil {
		return nil
	}
	err := <-o.syncDone
	o.syncDone = nil
	return err
}

// append appends a frame to the current pack. It first starts a new pack if the current pack has reached
// SealPackBytes.
func (w *diskWriter) append(f *pendingFrame, how byte, stored []byte) error {
	o := &w.out
	if o.file != nil && o.offset >= w.d.opt.SealPackBytes {
		if err := w.nextPack(); err != nil {
			return err
		}
	}
	if o.file == nil {
		if err := w.openPack(); err != nil {
			return err
		}
	}
	before := len(o.buf)
	o.buf = packfile.AppendFrame(o.buf, how, f.entries, max(len(f.plain), f.packedBytes), stored)
	size := len(o.buf) - before
	o.group.Frames++
	o.group.Sums = crc32.Update(o.group.Sums, packfile.Castagnoli(), o.buf[len(o.buf)-packfile.ChecksumBytes:])
	w.recordFrame(f, &slot{offset: o.offset, bytes: size})
	o.offset += int64(size)
	if len(o.buf) >= w.d.opt.bufferBytes {
		return w.writeOut()
	}
	return nil
}

// recordFrame records the locations of the objects of f in the growing pack, and recycles the frame's
// buffers.
func (w *diskWriter) recordFrame(f *pendingFrame, s *slot) {
	w.mu.Lock()
	g := w.appends[len(w.appends)-1]
	f.appendedTo, f.number = g, uint32(len(g.slots))
	g.slots, g.frames = append(g.slots, s), append(g.frames, f)
	if f.isKept {
		w.mu.Unlock()
		return
	}
	plain := f.plain
	f.plain, f.seals, f.stored = nil, nil, nil
	w.mu.Unlock()
	if plain != nil {
		w.d.buffers.Put(&plain)
	}
}

// openPack opens the pack to append to: the store's last pack, or a new pack.
func (w *diskWriter) openPack() error {
	w.d.mu.RLock()
	var last *pack
	if n := len(w.d.packs); n > 0 {
		last = w.d.packs[n-1]
	}
	w.d.mu.RUnlock()
	w.mu.Lock()
	g := w.startAppend(last)
	w.mu.Unlock()

	file, err := w.d.dir.OpenWrite(g.pack.name, g.start)
	if err != nil {
		return err
	}
	o := &w.out
	if o.buf == nil {
		if used, ok := w.d.outputs.Get().(*[]byte); ok {
			o.buf = *used
		}
	}
	*o = appender{file: file, buf: o.buf[:0], offset: g.start}
	if g.fresh {
		// Sync the header before writing anything after it, so that a bad header in a longer file always
		// means damage, not a torn write.
		o.buf = packfile.AppendPackHeader(o.buf, g.pack.number, packfile.PackHeader{Version: g.pack.version, Salt: g.pack.salt})
		o.offset = packfile.PackHeaderBytes
		if err := errors.Join(w.writeOut(), durable.File(file)); err != nil {
			return err
		}
	}
	o.group = packfile.CommitRecord{GroupStart: o.offset}
	return nil
}

// startAppend records which pack the writer appends to next. That is a new pack, with one exception: a
// writer's first append continues the store's last pack, if that pack is unsealed (still open to appends) and
// the writer is not compacting.
func (w *diskWriter) startAppend(last *pack) *packAppend {
	if last != nil && !last.sealed && !w.compacting && len(w.appends) == 0 {
		slots := append([]*slot(nil), last.slots.made...)
		w.appends = append(w.appends, &packAppend{pack: last, start: last.end, slots: slots})
		return w.appends[0]
	}
	number := w.lastLinked + 1
	if last != nil {
		number = last.number + 1
	}
	if n := len(w.appends); n > 0 {
		number = w.appends[n-1].pack.number + 1
	}
	p := newPack(number)
	p.version, p.index = w.d.opt.packVersion(), &packfile.LazyIndex{}
	_, _ = rand.Read(p.salt[:]) // never fails
	w.appends = append(w.appends, &packAppend{pack: p, fresh: true})
	return w.appends[len(w.appends)-1]
}

// writeOut writes the buffer to the file. After a failure it never writes again: part of the buffer may be in
// the file, so later data would land at the wrong offset.
func (w *diskWriter) writeOut() error {
	o := &w.out
	if o.failed != nil || len(o.buf) == 0 {
		return o.failed
	}
	if err := w.d.dir.Write(o.file, o.buf); err != nil {
		o.failed = fmt.Errorf("%s: %w", o.file.Name(), err)
		w.fail(o.failed)
		return o.failed
	}
	written := len(o.buf)
	o.buf = o.buf[:0]
	if err := o.syncAhead(written); err != nil {
		o.failed = fmt.Errorf("sync %s: %w", o.file.Name(), err)
		w.fail(o.failed)
	}
	return o.failed
}

// flush writes the buffer to the file, so that all appended frames can be read from it.
func (w *diskWriter) flush() error {
	w.outMu.Lock()
	defer w.outMu.Unlock()
	if w.out.file == nil {
		return nil
	}
	return w.writeOut()
}

// endGroup appends the commit record and makes the pack durable.
func (w *diskWriter) endGroup() error {
	o := &w.out
	o.group.Offset = o.offset
	w.mu.Lock()
	g := w.appends[len(w.appends)-1]
	w.mu.Unlock()
	before := len(o.buf)
	o.buf = packfile.AppendCommit(o.buf, o.group, g.pack.salt)
	copy(o.last[:], o.buf[before:])
	o.offset += packfile.CommitBytes
	if o.offset > packfile.MaxPackBytes {
		return hint.With(fmt.Errorf("the change is too large to store at once: %s would have %d bytes", g.pack.name, o.offset),
			"make the change in several smaller commits")
	}
	if err := w.writeOut(); err != nil {
		return err
	}
	if err := errors.Join(o.awaitSync(), durable.File(o.file)); err != nil {
		return fmt.Errorf("sync %s: %w", g.pack.name, err)
	}
	err := o.file.Close()
	o.file = nil
	w.mu.Lock()
	g.end = o.offset
	w.mu.Unlock()
	return err
}

// BeforeFullPack makes w call mark before it completes a pack ahead of its commit. Only from then on can a
// crash leave some of its objects without the others. If w cannot tell, mark is called at once.
func BeforeFullPack(w Writer, mark func() error) error {
	disk, ok := w.(*diskWriter)
	if !ok {
		return mark()
	}
	disk.outMu.Lock()
	defer disk.outMu.Unlock()
	disk.beforeFull = mark
	return nil
}

// nextPack completes a full pack. The pack is durable before the next pack is created.
func (w *diskWriter) nextPack() error {
	if w.beforeFull != nil {
		if err := w.beforeFull(); err != nil {
			return err
		}
	}
	if err := w.endGroup(); err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	g := w.appends[len(w.appends)-1]
	// From now on these objects are looked up in the pack's index table, which takes less memory than
	// w.pending.
	g.eachNewObject(func(h object.Hash, _ packfile.Entry) { delete(w.pending, h) })
	for _, f := range g.frames {
		w.frames[f.id] = nil
	}
	g.buildTable()
	return nil
}

// finish makes everything durable, and seals the last pack if it is large enough.
func (w *diskWriter) finish() error {
	w.mu.Lock()
	grown := w.appends
	w.mu.Unlock()
	if w.out.file == nil {
		return nil
	}
	if err := w.endGroup(); err != nil {
		return err
	}
	used := w.out.buf
	w.out.buf = nil
	w.d.outputs.Put(&used) // a store that commits small blocks soon needs the buffer again
	if slices.ContainsFunc(grown, func(g *packAppend) bool { return g.fresh }) {
		if err := w.d.dir.SyncNames(); err != nil {
			return hint.With(fmt.Errorf("sync folder of packs: %w", err),
				"check the disk's free space and permissions, then run aergo fsck")
		}
	}
	if last := grown[len(grown)-1]; w.compacting || last.end >= w.d.opt.tailBytes() {
		last.buildTable()
	}
	return nil
}

// publish makes the committed objects visible, forgets the packs that they replace, and writes index files. A
// failure to write an index file does not fail the commit: the next Begin tries again.
func (w *diskWriter) publish() {
	d := w.d
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(w.replaced) > 0 {
		d.packs = slices.DeleteFunc(d.packs, func(p *pack) bool { return slices.Contains(w.replaced, p) })
		d.retire(w.replaced)
		d.hint.Store(nil)
	}
	for _, g := range w.appends {
		p := g.pack
		if g.fresh {
			d.packs = append(d.packs, p)
		}
		if g.shared {
			continue
		}
		if g.table != nil {
			p.index, p.sealed, p.wantsIndex = g.table, true, true
		} else {
			objects := p.index.(*packfile.LazyIndex)
			for _, f := range g.frames {
				objects.Add(int(f.number), packfile.AppendDirectory(nil, f.entries))
			}
		}
		p.slots, p.size, p.end, p.last = slots{made: g.slots}, g.end, g.end, w.out.last
		_ = p.writeIndex(&d.dir)
	}
	d.writer, d.lastPutCount = nil, len(w.pending)
}

// undo removes the data that the writer appended, newest first. The removal of the packs that the writer
// created must be durable before the preceding pack is open to appends again. Otherwise a crash could bring
// the removed packs back, behind a pack that ends in an incomplete write.
func (w *diskWriter) undo() error {
	var errs []error
	if w.out.file != nil {
		_ = w.out.awaitSync() // the synced data is discarded anyway
		errs = append(errs, w.out.file.Close())
		w.out.file = nil
	}
	w.mu.Lock()
	errs = append(errs, w.unlink())
	w.mu.Unlock()
	for _, g := range slices.Backward(w.appends) {
		if g.fresh {
			errs = append(errs, g.remove(&w.d.dir))
		}
	}
	if len(w.appends) > 1 {
		errs = append(errs, w.d.dir.SyncNames())
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	if len(w.appends) > 0 && !w.appends[0].fresh {
		return w.d.dir.Truncate(w.appends[0].pack.name, w.appends[0].start)
	}
	return nil
}
