package store

import (
	"context"
	"slices"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// copier copies objects into new packs, in the order of arrange. It reads the old packs twice: add finds the
// objects' families, and copyPortion their contents.
type copier struct {
	d      *Disk
	added  []*pack
	items  []*item   // not arranged yet
	frames [][]*item // arranged, and not copied yet
	memory Passage

	totalBytes, copiedBytes int64 // plain
}

// add plans to copy the objects of p for which keep returns true. If verbatim is not nil, it gets at once the
// frames that would gain little from being compressed again.
func (c *copier) add(ctx context.Context, p *pack, keep func(object.Hash) bool, verbatim *diskWriter) error {
	byFrame := make([][]*item, p.slots.len())
	for h, e := range p.each {
		if int(e.Frame) < len(byFrame) && keep(h) && !holds(c.added, h) {
			entry := packfile.DirEntry{Hash: h, Kind: e.Kind, Size: e.Size, SealBytes: e.SealBytes}
			byFrame[e.Frame] = append(byFrame[e.Frame], &item{DirEntry: entry, from: p, frame: e.Frame, pos: e.Pos})
		}
	}
	c.added = append(c.added, p)

	for i, items := range byFrame {
		if verbatim != nil && items != nil {
			isCopied, err := verbatim.copyFrame(ctx, p, i, len(items))
			if err != nil {
				return err
			}
			if isCopied {
				continue
			}
		}
		for _, it := range items {
			c.totalBytes += int64(it.plainBytes())
		}
		c.items = append(c.items, items...)

		items = slices.DeleteFunc(items, func(it *item) bool { return !it.hasFamily() })
		err := c.read(ctx, items, func(it *item, f *packfile.Frame, _ location) error {
			it.classify(f.Data(int(it.pos)))
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// read calls fn with the frame of each item, which is valid until fn returns. It sorts the items by their
// place, so as to decompress each frame once.
func (c *copier) read(ctx context.Context, items []*item, fn func(*item, *packfile.Frame, location) error) (err error) {
	slices.SortFunc(items, compareAge)
	var f *packfile.Frame
	var last *slot
	for _, it := range items {
		at := location{it.from, it.from.slots.at(int(it.frame)), packfile.Entry{Pos: it.pos}}
		if at.slot == nil {
			return it.from.noFrame(int(it.frame))
		}
		if at.slot != last {
			if err := ctx.Err(); err != nil {
				return err
			}
			if f, err = c.d.readFrameOver(at, &c.memory); err != nil {
				return err
			}
			last = at.slot
		}
		if int(it.pos) >= len(f.Objects) || f.Objects[it.pos].DirEntry != it.DirEntry {
			return it.from.corrupt(at.slot.offset, "frame does not match its index")
		}
		if err := fn(it, f, at); err != nil {
			return err
		}
	}
	return nil
}

func (c *copier) isDone() bool { return len(c.items)+len(c.frames) == 0 }

// maxPortionBytes bounds the contents that a copier has in memory.
const maxPortionBytes = 8 << 20

// copyPortion verifies and copies the next objects, once all packs have been added.
func (c *copier) copyPortion(ctx context.Context, w *diskWriter) error {
	p, err := c.readPortion(ctx)
	for i := 0; err == nil && i < len(p.frames); i++ {
		err = w.putCopy(p.frames[i])
	}
	return err
}

// readPortion reads and verifies the next objects.
func (c *copier) readPortion(ctx context.Context) (portion, error) {
	if c.items != nil {
		c.frames, c.items = arrange(c.items, c.d.opt.FrameBytes), nil
	}
	p := portion{gaps: map[*item]gap{}}
	for len(c.frames) > 0 && p.plainBytes <= min(maxPortionBytes, c.d.opt.SealPackBytes/2) {
		p.addFrame(c.frames[0], c.d.newBuffer())
		c.frames = c.frames[1:]
	}

	err := c.read(ctx, p.items, func(it *item, f *packfile.Frame, at location) error {
		to := p.gaps[it]
		copy(to.data, f.Data(int(it.pos)))
		copy(to.seal, f.Seal(int(it.pos)))
		return at.check(f, it.Hash)
	})
	c.copiedBytes += p.plainBytes
	return p, err
}

// portion is a run of new frames, with a gap for each object.
type portion struct {
	frames     []*pendingFrame
	sources    [][]*packHandle // of each frame
	items      []*item
	gaps       map[*item]gap
	plainBytes int64
}

type gap struct{ data, seal []byte }

func (p *portion) addFrame(items []*item, memory []byte) {
	f := &pendingFrame{hasVersions: items[0].section.hasVersions(), entries: make([]packfile.DirEntry, len(items))}
	var dataBytes, allBytes int
	for i, it := range items {
		f.entries[i] = it.DirEntry
		dataBytes += int(it.Size)
		allBytes += it.plainBytes()
	}
	f.plain = slices.Grow(memory, allBytes)[:allBytes]
	f.seals = f.plain[dataBytes:]

	var sources []*packHandle
	data, seals := f.plain, f.seals
	for _, it := range items {
		if !slices.Contains(sources, it.from.packHandle) {
			sources = append(sources, it.from.packHandle)
		}
		p.gaps[it] = gap{data[:it.Size], seals[:it.SealBytes]}
		data, seals = data[it.Size:], seals[it.SealBytes:]
	}
	p.frames, p.sources, p.items = append(p.frames, f), append(p.sources, sources), append(p.items, items...)
	p.plainBytes += int64(allBytes)
}

// copyFrame copies a frame to the writer without recompressing it, provided that all its objects are to be
// kept and repacking them would gain little. live is the number of its objects that are to be kept.
func (w *diskWriter) copyFrame(ctx context.Context, p *pack, frame, live int) (isCopied bool, err error) {
	if err := ctx.Err(); err != nil {
		return false, err
	}
	s := p.slots.at(frame)
	if s == nil {
		return false, p.noFrame(frame)
	}
	b, err := w.d.readRawFrame(p, s)
	if err != nil {
		return false, err
	}
	head, entries, err := checkFrame(b)
	if err != nil {
		return false, p.corrupt(s.offset, err.Error())
	}

	fast := head.Codec == packfile.CodecS2 && !w.d.opt.Quick
	if len(entries) != live || fast || head.PlainBytes < w.d.opt.FrameBytes/4 {
		return false, nil
	}
	return w.putWhole(&pendingFrame{entries: entries, codec: head.Codec, stored: payloadOf(head, b), packedBytes: head.PlainBytes})
}

// putWhole stores a complete frame, and reports whether addWhole has accepted it.
func (w *diskWriter) putWhole(f *pendingFrame) (bool, error) {
	out, err := w.addWhole(f)
	if out == nil {
		return false, err
	}
	defer w.sending.Done()
	w.jobs <- out
	return true, nil
}
