package store

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// FrameReader is a Reader that returns whole frames as they are stored in its packs, for copying a large part
// of a store without compressing anything again.
type FrameReader interface {
	Reader
	// StoredBytes returns the size of all packs.
	StoredBytes() (int64, error)
	// Frames calls fn with frames that hold the wanted objects and no others, in the order in which they were
	// written, until fn fails. fn owns the bytes.
	Frames(ctx context.Context, wanted func(object.Hash) bool, fn func(frame []byte) error) error
}

// FrameWriter is a Writer that accepts the frames of a FrameReader.
type FrameWriter interface {
	Writer
	// PutFrame puts the objects of an untrusted frame, each with its seal. If the frame is damaged, or an
	// object does not match its stated hash or kind, the whole frame is rejected with ErrRefused. The writer
	// retains the frame, which the caller must not modify. PutFrame is safe for concurrent use, and
	// concurrent calls run mostly in parallel. It returns the number of objects and their total size.
	PutFrame(frame []byte) (objects, sizeBytes int, err error)
	// Kind returns the kind of an object that this writer has put, or 0 for any other object.
	Kind(h object.Hash) object.Kind
}

var (
	_ FrameReader = (*Disk)(nil)
	_ FrameWriter = (*diskWriter)(nil)
)

// StoredBytes implements FrameReader.
func (d *Disk) StoredBytes() (int64, error) {
	if err := d.refresh(); err != nil {
		return 0, err
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	sum := int64(0)
	for _, p := range d.packs {
		sum += p.end
	}
	return sum, nil
}

// Frames implements FrameReader. If a compaction replaces a pack meanwhile, it goes on in the new packs.
func (d *Disk) Frames(ctx context.Context, wanted func(object.Hash) bool, fn func(frame []byte) error) error {
	packs, err := d.wholePacks(anyPack)
	if err != nil {
		return err
	}
	var sent []sentFrames
	isDue := func(h object.Hash) bool {
		return wanted(h) && !slices.ContainsFunc(sent, func(s sentFrames) bool { return s.has(h) })
	}
	for len(packs) > 0 {
		s := sentFrames{pack: packs[0]}
		err := d.sendFrames(ctx, &s, isDue, fn)
		sent, packs = append(sent, s), packs[1:]
		if errors.Is(err, errPackReplaced) {
			packs, err = d.wholePacks(anyPack)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

var errPackReplaced = errors.New("the pack has been replaced")

// sentFrames stands for the first frames of a pack.
type sentFrames struct {
	pack  *pack
	count int
}

func (s sentFrames) has(h object.Hash) bool {
	e, ok := s.pack.index.Find(h)
	return ok && int(e.Frame) < s.count
}

// sendFrames is Frames for one pack. It records its progress in sent.
func (d *Disk) sendFrames(ctx context.Context, sent *sentFrames, wanted func(object.Hash) bool, fn func([]byte) error) error {
	p := sent.pack
	places, frames := d.wantedFrames(p, wanted)
	for ; sent.count < len(frames); sent.count++ {
		if err := ctx.Err(); err != nil {
			return err
		}
		var frame []byte
		var err error
		switch s, found := places.at(sent.count), frames[sent.count]; {
		case len(found.wanted) == 0:
			continue
		case s == nil:
			err = p.noFrame(sent.count)
		case found.others:
			frame, err = d.extractFrame(p, s, found.wanted)
		default:
			frame, err = d.readRawFrame(p, s)
		}
		if err != nil && !d.dir.Exists(p.name) && d.refresh() == nil && !d.hasPack(p) {
			return errPackReplaced
		}
		if err != nil {
			return err
		}
		if err := fn(frame); err != nil {
			return err
		}
	}
	return nil
}

// wantedFrame says which objects of a frame are wanted, and whether there are others.
type wantedFrame struct {
	wanted []uint16
	others bool
}

// wantedFrames returns the positions of the frames of pack p ([slots]) and, for each frame, the wanted
// objects in it.
func (d *Disk) wantedFrames(p *pack, wanted func(object.Hash) bool) (slots, []wantedFrame) {
	d.mu.RLock()
	defer d.mu.RUnlock()
	found := make([]wantedFrame, p.slots.len())
	for h, e := range p.each {
		switch {
		case int(e.Frame) >= len(found):
		case wanted(h):
			found[e.Frame].wanted = append(found[e.Frame].wanted, e.Pos)
		default:
			found[e.Frame].others = true
		}
	}
	return p.slots, found
}

// extractFrame reads the pack frame (a compressed group of objects) that s locates, and returns a new encoded
// frame with only the objects at the given positions.
func (d *Disk) extractFrame(p *pack, s *slot, positions []uint16) ([]byte, error) {
	f, err := d.readFrame(p, s)
	if err != nil {
		return nil, err
	}
	slices.Sort(positions)
	var entries []packfile.DirEntry
	var plain, seals []byte
	for _, pos := range positions {
		if int(pos) >= len(f.Objects) {
			return nil, p.corrupt(s.offset, "frame does not match its index")
		}
		entries = append(entries, f.Objects[pos].DirEntry)
		plain, seals = append(plain, f.Data(int(pos))...), append(seals, f.Seal(int(pos))...)
	}
	plain = append(plain, seals...)
	how, stored, err := d.codec.Compress(plain, nil)
	if err != nil {
		return nil, err
	}
	return packfile.AppendFrame(nil, how, entries, len(plain), stored), nil
}

// readRawFrame returns the stored bytes of a frame, in a newly allocated buffer.
func (d *Disk) readRawFrame(p *pack, s *slot) (b []byte, err error) {
	err = d.readStoredInto(p, s, &b)
	return b, err
}

// PutFrame implements FrameWriter.
func (w *diskWriter) PutFrame(b []byte) (objects, sizeBytes int, err error) {
	var memory []byte
	if used, ok := w.d.buffers.Get().(*[]byte); ok {
		memory = *used
	}
	f, err := w.d.codec.decodeFrameInto(b, memory)
	if err != nil {
		return 0, 0, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	for i := range f.Objects {
		o := &f.Objects[i]
		if actual, ok := f.Verify(i); !ok {
			return 0, 0, problem.Explain(fmt.Errorf("%w: %s %s: its bytes have the hash %s", ErrRefused, o.Kind, o.Hash, actual),
				summaryAltered, hintAltered)
		}
		if actual, err := object.KindOf(f.Data(i)); err != nil || actual != o.Kind {
			return 0, 0, fmt.Errorf("%w: %s is a %s, not a %s", ErrRefused, o.Hash.Short(), actual, o.Kind)
		}
	}
	head, _ := packfile.DecodeFrameHeader(b) // cannot fail: the frame was decoded above
	isAdded, err := w.putDecoded(f, head, b)
	if err != nil {
		return 0, 0, err
	}
	if isAdded {
		return len(f.Objects), head.PlainBytes, nil
	}
	for i := range f.Objects { // the frame cannot be stored as it is, so repack its objects
		o := &f.Objects[i]
		if err := w.PutSealed(o.Kind, o.Hash, f.Data(i), f.Seal(i)); err != nil {
			return 0, 0, err
		}
	}
	return len(f.Objects), head.PlainBytes, nil
}

// putDecoded is like putWhole, for a frame f that has been decompressed from b.
func (w *diskWriter) putDecoded(f *packfile.Frame, head packfile.FrameHeader, b []byte) (bool, error) {
	entries := make([]packfile.DirEntry, len(f.Objects))
	sealsAt := 0
	for i := range f.Objects {
		entries[i] = f.Objects[i].DirEntry
		sealsAt += int(entries[i].Size)
	}

	out := &pendingFrame{plain: f.Plain, seals: f.Plain[sealsAt:], entries: entries}
	if head.Codec != packfile.CodecRaw {
		out.codec, out.stored = head.Codec, payloadOf(head, b)
	}
	return w.putWhole(out)
}

// addWhole adds an already compressed frame to the pack as it is. It returns nil if this store does not use
// the frame's codec, if the frame has an object twice, or if any of its objects is already stored, is about
// to be written or has been replaced. Otherwise the caller must send the result to the channel w.jobs;
// w.sending already counts that send.
func (w *diskWriter) addWhole(out *pendingFrame) (*pendingFrame, error) {
	if out.codec == packfile.CodecColumns && !w.d.opt.Columns {
		return nil, nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.checkUsable(); err != nil {
		return nil, err
	}

	entries := out.entries
	for _, e := range entries {
		if has, err := w.holds(e.Hash); has || err != nil || w.d.replacementOf(e.Hash) != e.Hash {
			return nil, err
		}
	}

	out.id = uint32(len(w.frames))
	before := len(w.pending)
	for i := range entries {
		w.pending[entries[i].Hash] = pendingLocation{out.id, uint32(i)}
	}
	if len(w.pending) != before+len(entries) { // the frame has an object twice
		for i := range entries {
			delete(w.pending, entries[i].Hash)
		}
		return nil, nil
	}
	w.frames = append(w.frames, out)
	w.startJob()
	return out, nil
}

// Kind implements FrameWriter.
func (w *diskWriter) Kind(h object.Hash) object.Kind {
	w.mu.Lock()
	defer w.mu.Unlock()
	if p, ok := w.pending[h]; ok {
		return w.frames[p.frame].entries[p.pos].Kind
	}
	at, _ := w.findStored(h)
	return at.Kind
}
