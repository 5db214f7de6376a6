package store

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// A preparedFrame is a frame of a compaction that was sorted and compressed without the repository's lock.
// That is most of a compaction's work, and it reads only sealed packs, which never change. Meanwhile its
// objects may have been removed or erased, so the writer checks each frame, and drops it if in doubt.
type preparedFrame struct {
	*pendingFrame
	sources []*packHandle // the packs from which it has objects
}

// preparePortion verifies and compresses the next objects, once all packs have been added.
func (c *copier) preparePortion(ctx context.Context) ([]preparedFrame, error) {
	p, err := c.readPortion(ctx)
	if err != nil {
		return nil, err
	}
	frames := make([]preparedFrame, len(p.frames))
	scratch := make([]byte, 0, 2*versionsFactor*c.d.opt.FrameBytes)
	for i, f := range p.frames { // on one core, since requests are being served meanwhile
		frames[i] = preparedFrame{f, p.sources[i]}
		if err := c.d.compressWhole(f, scratch); err != nil {
			return nil, err
		}
	}
	return frames, nil
}

// compressWhole replaces the objects of f by their stored form.
func (d *Disk) compressWhole(f *pendingFrame, scratch []byte) error {
	how, stored, err := d.compressFrame(f, scratch)
	if err != nil {
		return err
	}
	plain := f.plain
	f.codec, f.stored, f.packedBytes = how, bytes.Clone(stored), len(plain)
	f.plain, f.seals = nil, nil
	d.buffers.Put(&plain)
	return nil
}

// usableFrames returns the frames whose objects are all live, and were read from packs that are among from.
func usableFrames(frames []preparedFrame, from []*pack, live func(object.Hash) bool) []preparedFrame {
	isDead := func(e packfile.DirEntry) bool { return !live(e.Hash) }
	isGone := func(h *packHandle) bool { return !hasHandle(from, h) }
	return slices.DeleteFunc(frames, func(f preparedFrame) bool {
		return slices.ContainsFunc(f.entries, isDead) || slices.ContainsFunc(f.sources, isGone)
	})
}

// hasHandle compares files, since a pack gets a new record when its index is dropped.
func hasHandle(packs []*pack, h *packHandle) bool {
	return slices.ContainsFunc(packs, func(p *pack) bool { return p.packHandle == h })
}

// putCopy stores a frame of a copier.
func (w *diskWriter) putCopy(f *pendingFrame) error {
	isAdded, err := w.putWhole(f)
	if err == nil && !isAdded {
		return fmt.Errorf("an object was replaced while it was copied: %w", ErrBusy)
	}
	return err
}

// sealedPacks returns those of packs that are sealed. They can be read without any lock.
func (d *Disk) sealedPacks(packs []*pack) []*pack {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return slices.DeleteFunc(slices.Clone(packs), func(p *pack) bool { return !p.sealed })
}
