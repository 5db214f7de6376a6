package store

import "aergo/repo/store/packfile"

// patientFrames is how many frames a writer compresses well before it hurries: what most changes write stays
// small.
const patientFrames = 64

// Hurry makes a writer compress small objects quickly, if many are still to come. A merge of many rows then
// takes a fifth less time, and later reads are faster. The objects take a quarter more space until Compact
// rewrites them.
func Hurry(w Writer) {
	if w, ok := w.(*diskWriter); ok {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.hurried == 0 {
			w.hurried = uint32(len(w.frames)) + patientFrames
		}
	}
}

// hurries says whether a frame is to be compressed quickly. The caller holds mu.
func (w *diskWriter) hurries(f *pendingFrame) bool {
	return w.hurried > 0 && f.id >= w.hurried && len(f.entries) > 1
}

// wasHurried says whether most of a sealed pack seems to have been compressed quickly, though this store
// would do it well. It looks at three frames: each may be a request to an object store. It leaves damage for
// readers of the pack to report.
func (d *Disk) wasHurried(p *pack) bool {
	n := p.slots.len()
	if d.opt.Quick || n < patientFrames {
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
