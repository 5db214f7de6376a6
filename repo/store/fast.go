package store

import (
	"slices"

	"aergo/repo/object"
	"aergo/repo/store/compress"
	"aergo/repo/store/packfile"
)

// fastAfterFrames is the number of frames that a writer compresses normally even after UseFastCompression, so
// that ordinary small changes stay compact.
const fastAfterFrames = 64

// UseFastCompression switches a writer to fast compression of small objects, once it has written enough of
// them. A large merge then takes a fifth less time, and later reads are faster. The objects take a quarter
// more space until Compact rewrites them.
func UseFastCompression(w Writer) {
	if w, ok := w.(*diskWriter); ok {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.fastFrom == 0 {
			w.fastFrom = uint32(len(w.frames)) + 1 + fastAfterFrames
		}
	}
}

// maxKeptBytes bounds the frames that the writer of a network's block keeps in memory.
const maxKeptBytes = 32 << 20

// ExpectNetworkBlock tunes a writer for a block that the nodes of a network are waiting for. It is compressed
// fast, until JoinSmall or Compact rewrites it. Batches and chunks stay in memory while the writer lasts,
// since checking the block reads them back at once.
func ExpectNetworkBlock(w Writer) {
	if w, ok := w.(*diskWriter); ok {
		w.mu.Lock()
		defer w.mu.Unlock()

		w.fastFrom = uint32(len(w.frames)) + 1
		w.largeChunks = max(w.largeChunks, lightAfterChunks)
		w.keepBytes = maxKeptBytes
	}
}

// keepIfNeeded marks f to stay in memory if the added object e is a batch or chunk, and the writer's
// keepBytes allows it. The caller holds mu.
func (w *diskWriter) keepIfNeeded(f *pendingFrame, e packfile.DirEntry) {
	if !f.isKept && w.keepBytes > 0 && (e.Kind == object.KindBatch || e.Kind == object.KindChunk) {
		f.isKept = true
		w.keepBytes -= max(int(e.Size), cap(f.plain))
	}
}

// useFastCompression reports whether to compress a frame quickly. The caller holds mu.
func (w *diskWriter) useFastCompression(f *pendingFrame) bool {
	return w.fastFrom > 0 && f.id+1 >= w.fastFrom && len(f.entries) > 1
}

// wasCompressedFast reports whether most of a sealed pack seems to use fast compression, although this store
// is set to compress normally. It samples only three frames, since each may cost a request to an object
// store. It ignores damage, which readers of the pack will report.
func (d *Disk) wasCompressedFast(p *pack) bool {
	n := p.slots.len()
	if d.opt.Quick || n < fastAfterFrames {
		return false
	}
	quickly := 0
	for _, i := range [...]int{n / 4, n / 2, 3 * n / 4} {
		frame, _, err := d.header(p, i)
		if err != nil {
			return false
		}
		if frame.Codec == packfile.CodecS2 {
			quickly++
		}
	}
	return quickly > 1
}

// lightAfterChunks is the number of large chunks that a writer compresses thoroughly. More chunks indicate a
// bulk job, whose time would be dominated by thorough compression. They are compressed lightly until Compact
// rewrites them.
const lightAfterChunks = 4

func isLargeChunk(kind object.Kind, size uint32) bool {
	return kind == object.KindChunk && size >= compress.ThoroughBytes
}

// useLightCompression reports whether to use light compression for an object that is compressed by itself. It
// does so for large chunks once the writer has seen more than lightAfterChunks of them, and updates that
// count. For other objects it follows UseFastCompression. The caller holds mu.
func (w *diskWriter) useLightCompression(e packfile.DirEntry) bool {
	if w.compacting || !isLargeChunk(e.Kind, e.Size) {
		return w.fastFrom > 0 && uint32(len(w.frames)) > w.fastFrom
	}
	w.largeChunks++
	return w.largeChunks > lightAfterChunks
}

// wasCompressedLightly reports whether a finished pack seems to have been compressed lightly (see
// compress.IsLight). Of the pack's large chunks of transactions, it checks only the last and the middle one.
// Like wasCompressedFast, it ignores damage.
func (d *Disk) wasCompressedLightly(p *pack) bool {
	var frames []int
	for _, e := range p.each {
		if isLargeChunk(e.Kind, e.Size) {
			frames = append(frames, int(e.Frame))
		}
	}
	slices.Sort(frames)

	isLight := func(i int) bool {
		frame, payload, err := d.header(p, frames[i])
		return err == nil && compress.IsLight(frame.Codec, payload)
	}
	return len(frames) > 0 && (isLight(len(frames)-1) || isLight(len(frames)/2))
}

// header reads the header of a pack's i-th frame, a group of objects that are compressed together. If the
// frame has a single object, it also returns the first bytes of the stored payload.
func (d *Disk) header(p *pack, i int) (frame packfile.FrameHeader, payload []byte, err error) {
	at := p.slots.at(i)
	if at == nil {
		return frame, nil, p.noFrame(i)
	}
	f, err := p.open(&d.dir)
	if err != nil {
		return frame, nil, err
	}
	head := make([]byte, min(at.bytes, packfile.FrameHeaderBytes+packfile.DirEntryBytes+compress.LightPrefixBytes))
	if err := d.dir.ReadAt(f, head, at.offset); err != nil {
		return frame, nil, err
	}
	frame, err = packfile.DecodeFrameHeader(head)
	return frame, head[min(frame.HeadBytes(), len(head)):], err
}
