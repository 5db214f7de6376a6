package store

import "aergo/repo/store/packfile"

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
			w.fastFrom = uint32(len(w.frames)) + fastAfterFrames
		}
	}
}

// useFastCompression reports whether to compress a frame quickly. The caller holds mu.
func (w *diskWriter) useFastCompression(f *pendingFrame) bool {
	return w.fastFrom > 0 && f.id >= w.fastFrom && len(f.entries) > 1
}

// wasCompressedFast reports whether most of a sealed pack seems to use fast compression although this store
// would not. It samples only three frames, since each may cost a request to an object store. It ignores
// damage, which readers of the pack will report.
func (d *Disk) wasCompressedFast(p *pack) bool {
	n := p.slots.len()
	if d.opt.Quick || n < fastAfterFrames {
		return false
	}
	quickly := 0
	for _, i := range [...]int{n / 4, n / 2, 3 * n / 4} {
		frame, err := d.header(p, i)
		if err != nil {
			return false
		}
		if frame.Codec == packfile.CodecS2 {
			quickly++
		}
	}
	return quickly > 1
}

// header reads the header of a pack's frame i.
func (d *Disk) header(p *pack, i int) (packfile.FrameHeader, error) {
	at := p.slots.at(i)
	if at == nil {
		return packfile.FrameHeader{}, p.noFrame(i)
	}
	f, err := p.open(&d.dir)
	if err != nil {
		return packfile.FrameHeader{}, err
	}
	head := make([]byte, packfile.FrameHeaderBytes)
	if err := d.dir.ReadAt(f, head, at.offset); err != nil {
		return packfile.FrameHeader{}, err
	}
	return packfile.DecodeFrameHeader(head)
}
