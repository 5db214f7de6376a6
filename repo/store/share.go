package store

import (
	"context"
	"errors"
	"runtime"
	"sync/atomic"

	"aergo/internal/lists"
	"aergo/internal/parallel"
	"aergo/repo/store/packfile"
)

// SharedPacks is a snapshot of a store, from which another store on the same file system can take all
// objects. Sealed packs never change, so both stores can share their files by hard links. Small packs are
// copied instead: if a store lost the index of a small pack, it would take the pack for unsealed and append
// to the shared file.
type SharedPacks struct {
	from  *Disk
	packs []sharedPack // their files are hard-linked
	rest  []sharedPack // their frames are copied instead
}

// sharedPack is a pack with its frames and its verified index, as of the snapshot.
type sharedPack struct {
	*pack
	slots slots
	table *packfile.Table
}

// Sharer is a Reader that can share its packs.
type Sharer interface {
	Reader
	// Share returns a snapshot of the store's packs, or nil if they cannot be shared.
	Share() (*SharedPacks, error)
}

// SharedWriter is the Writer of a store that can share the packs of another store.
type SharedWriter interface {
	FrameWriter
	// Link hard-links the shared packs into this store, for PutShared. It must precede the first Put, since
	// the packs' numbers must be unused. After an error nothing is linked.
	Link(s *SharedPacks) error
	// PutShared adds all objects of the packs that Link has hard-linked, and returns their number and total
	// size. It verifies the checksums of all frames, and leaves the hashes of the objects to be checked when
	// they are read. After an error no object has been added. If other packs are copied rather than linked,
	// the caller should put their frames first; otherwise each of their objects is looked up in the linked
	// packs.
	PutShared(ctx context.Context) (objects, sizeBytes uint64, err error)
}

var (
	_ Sharer       = (*Disk)(nil)
	_ SharedWriter = (*diskWriter)(nil)
)

// Share implements Sharer.
func (d *Disk) Share() (*SharedPacks, error) {
	if _, err := d.wholePacks(anyPack); err != nil {
		return nil, err
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	s := &SharedPacks{from: d}
	for _, p := range d.packs {
		if p.damage != nil {
			return nil, p.damage
		}
		table := p.table()
		if table == nil {
			return nil, p.corrupt(0, "index is unreadable")
		}
		if p.sealed && p.size >= d.opt.tailBytes() {
			s.packs = append(s.packs, sharedPack{p, p.slots, table})
			continue
		}
		if _, err := p.open(&d.dir); err != nil { // a join may remove the file before it is read
			return nil, err
		}
		s.rest = append(s.rest, sharedPack{p, p.slots, table})
	}
	return s, nil
}

// Frames calls fn with the frames of the packs that are not shared, as FrameReader does.
func (s *SharedPacks) Frames(ctx context.Context, fn func(frame []byte) error) error {
	for _, p := range s.rest {
		for i := range p.slots.len() {
			if err := ctx.Err(); err != nil {
				return err
			}
			at := p.slots.at(i)
			if at == nil {
				return p.noFrame(i)
			}
			frame, err := s.from.readRawFrame(p.pack, at)
			if err == nil {
				err = fn(frame)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// Link implements SharedWriter.
func (w *diskWriter) Link(s *SharedPacks) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(s.packs) == 0 || len(w.d.packs)+len(w.frames)+len(w.linked) > 0 {
		return errors.ErrUnsupported
	}
	for _, p := range s.packs {
		g := &packAppend{pack: newPack(p.number), fresh: true, shared: true, end: p.size}
		w.linked, w.lastLinked = append(w.linked, g), p.number
		if err := w.link(s, p, g.pack); err != nil {
			return errors.Join(err, w.unlink())
		}
	}
	return nil
}

// link hard-links a pack and its index, and opens them. The pack must be so large that neither store would
// append to it any more.
func (w *diskWriter) link(s *SharedPacks, from sharedPack, to *pack) error {
	if from.size < w.d.opt.tailBytes() {
		return errors.ErrUnsupported
	}
	for _, name := range [...]string{from.name, indexName(from.number)} {
		if err := w.d.dir.Link(&s.from.dir, name); err != nil {
			return err
		}
	}
	if err := to.load(&w.d.dir, from.size, true, false); err != nil {
		return err
	}

	// An unusable index would have to be rewritten. Another salt means that the pack of the snapshot has been
	// replaced.
	index, ok := to.index.(*sparseIndex)
	if !ok || index.Salt != from.table.Salt {
		return errors.ErrUnsupported
	}
	index.once.Do(func() { index.whole.Store(from.table) })
	return nil
}

// unlink removes the packs that Link has hard-linked but PutShared has not added to the store. The caller
// holds mu.
func (w *diskWriter) unlink() error {
	errs := lists.Map(w.linked, func(g *packAppend) error { return g.remove(&w.d.dir) })
	w.linked = nil
	return errors.Join(errs...)
}

// PutShared implements SharedWriter.
func (w *diskWriter) PutShared(ctx context.Context) (objects, sizeBytes uint64, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, g := range w.linked {
		if err := g.pack.check(ctx, w.d, &objects, &sizeBytes); err != nil {
			return 0, 0, errors.Join(err, w.unlink())
		}
	}
	w.appends, w.linked = append(w.linked, w.appends...), nil
	return objects, sizeBytes, nil
}

// framesPerCheck is how many frames of a pack are read at once to compare their checksums.
const framesPerCheck = 16

// check verifies the checksums of all frames of a pack that has a valid index, using all cores. It adds the
// number and size of the pack's objects to *objects and *sizeBytes.
func (p *pack) check(ctx context.Context, d *Disk, objects, sizeBytes *uint64) error {
	n := p.slots.len()
	extents := p.slots.index.ExtentsOf(0, n)
	if extents == nil {
		return p.noFrame(0)
	}
	end := int64(packfile.PackHeaderBytes)
	for i := range n { // only commit records may lie between frames
		x := packfile.ExtentAt(extents, i)
		if at := int64(x.Offset); at != end && at != end+packfile.CommitBytes {
			return p.noFrame(i)
		}
		end = int64(x.Offset) + int64(x.Bytes)
	}
	if end+packfile.CommitBytes != p.size {
		return p.noFrame(n)
	}

	groups := (n + framesPerCheck - 1) / framesPerCheck
	return parallel.For(ctx, runtime.GOMAXPROCS(0), groups, func(_, i int) error {
		from, to := i*framesPerCheck, min((i+1)*framesPerCheck, n)
		return p.checkFrames(d, extents[from*packfile.ExtentBytes:to*packfile.ExtentBytes], objects, sizeBytes)
	})
}

// checkFrames compares the checksums of neighbouring frames.
func (p *pack) checkFrames(d *Disk, extents []byte, objects, sizeBytes *uint64) error {
	n := len(extents) / packfile.ExtentBytes
	first, last := packfile.ExtentAt(extents, 0), packfile.ExtentAt(extents, n-1)
	all := slot{offset: int64(first.Offset), bytes: int(last.Offset + last.Bytes - first.Offset)}
	return d.readStored(p, &all, func(b []byte) error {
		for i := range n {
			x := packfile.ExtentAt(extents, i)
			frame := b[x.Offset-first.Offset:][:x.Bytes]
			head, err := packfile.DecodeFrameHeader(frame)
			if err != nil || !packfile.FrameChecksumMatches(frame) {
				return p.corrupt(int64(x.Offset), "checksum of the frame does not match")
			}
			atomic.AddUint64(objects, uint64(head.Count))
			atomic.AddUint64(sizeBytes, uint64(head.PlainBytes))
		}
		return nil
	})
}
