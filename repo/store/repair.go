package store

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/internal/bitrot"
	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// RepairResult describes the outcome of Repair.
type RepairResult struct {
	Packs   int      // packs that were rewritten
	Objects int      // objects copied from the rewritten packs
	Bits    int      // flipped bits that were corrected
	Kept    []string // new file names of the partly unreadable packs, which stay in the folder
}

// damagedSuffix is appended to the name of a replaced pack that Repair could not read completely.
const damagedSuffix = ".damaged"

// Repair replaces damaged packs with new packs that hold all readable objects. It corrects frames in which
// one bit has flipped, and rebuilds damaged indexes. The caller holds the repository's lock; a crash loses
// nothing.
func (d *Disk) Repair(ctx context.Context) (RepairResult, error) {
	var out RepairResult
	damaged := map[string]bool{}
	_, err := d.Fsck(ctx, func(e *CorruptError) error {
		damaged[e.File] = true
		return nil
	})
	if err != nil || len(damaged) == 0 {
		return out, err
	}
	w, err := d.beginRepair(damaged)
	if err != nil {
		return out, fmt.Errorf("repair: %w", err)
	}
	var partly []*pack
	for _, p := range w.replaced {
		whole, err := w.salvage(ctx, p, &out)
		if err != nil {
			return out, errors.Join(fmt.Errorf("repair %s: %w", p.name, err), w.Rollback())
		}
		if !whole {
			partly = append(partly, p)
		}
	}
	if err := w.Commit(ctx); err != nil {
		return out, errors.Join(fmt.Errorf("repair: %w", err), w.Rollback())
	}
	for _, p := range w.replaced {
		if err := d.dir.Remove(indexName(p.number)); err != nil {
			return out, err
		}
		if !slices.Contains(partly, p) {
			err = d.dir.Remove(p.name)
		} else if err = d.dir.Rename(p.name, p.name+damagedSuffix); err == nil {
			out.Kept = append(out.Kept, p.name+damagedSuffix)
		}
		if err != nil {
			return out, err
		}
	}
	out.Packs = len(w.replaced)
	return out, d.dir.SyncNames()
}

// beginRepair removes damaged indexes, and opens a writer that replaces the damaged packs. The writer also
// replaces the last pack, since that is how other processes notice a change.
func (d *Disk) beginRepair(damaged map[string]bool) (*diskWriter, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.closed:
		return nil, ErrClosed
	case d.opt.ReadOnly:
		return nil, ErrReadOnly
	case d.writer != nil:
		return nil, ErrBusy
	}
	for name := range damaged {
		if strings.HasSuffix(name, indexSuffix) {
			if err := d.dir.Remove(name); err != nil {
				return nil, err
			}
		}
	}
	d.retire(d.packs)
	d.packs = nil // the loaded state may come from a damaged index
	if err := d.load(); err != nil {
		return nil, err
	}
	w := &diskWriter{d: d, compacting: true, pending: map[object.Hash]pendingLocation{}}
	for i, p := range d.packs {
		if damaged[p.name] || i == len(d.packs)-1 {
			w.replaced = append(w.replaced, p)
		}
	}
	d.writer = w
	return w, nil
}

// salvage copies the readable objects of a pack to the writer, and reports whether the whole pack was
// readable.
func (w *diskWriter) salvage(ctx context.Context, p *pack, out *RepairResult) (complete bool, err error) {
	file, err := w.d.dir.Open(p.name)
	if err != nil {
		return false, err
	}
	defer file.Close()
	in := window{dir: &w.d.dir, file: file, size: p.size}
	complete = true
	for at := int64(packfile.PackHeaderBytes); at < p.size; {
		if err := ctx.Err(); err != nil {
			return false, err
		}
		frame, repaired, err := in.frame(at)
		if err != nil {
			return false, err
		}
		if frame == nil {
			next, skipped, err := in.nextFrame(at)
			if err != nil {
				return false, err
			}
			complete = complete && !skipped
			at = next
			continue
		}
		if repaired {
			out.Bits++
		}
		at += int64(len(frame))
		good, err := w.putFrame(frame, out)
		if err != nil {
			return false, err
		}
		complete = complete && good
	}
	return complete, nil
}

// putFrame copies the valid objects of a frame to the writer, and reports whether all its objects were valid.
// The frame's checksums must match.
func (w *diskWriter) putFrame(stored []byte, out *RepairResult) (bool, error) {
	f, err := w.d.codec.decodeFrame(stored)
	if err != nil {
		return false, nil
	}
	good := true
	for i := range f.Objects {
		o := &f.Objects[i]
		kind, err := object.KindOf(f.Data(i))
		if _, ok := f.Verify(i); !ok || err == nil && kind != o.Kind { // an object's data can imitate a frame
			good = false
			continue
		}
		if err := w.PutSealed(o.Kind, o.Hash, f.Data(i), f.Seal(i)); err != nil {
			return false, err
		}
		out.Objects++
	}
	return good, nil
}

// frame returns the frame at an offset, or nil if none can be read. The repaired result is set if a flipped
// bit had to be corrected.
func (w *window) frame(at int64) (frame []byte, repaired bool, err error) {
	b, err := w.at(at, packfile.FrameHeaderBytes)
	if err != nil {
		return nil, false, err
	}
	if f, bad := packfile.DecodeFrameHeader(b); bad == nil {
		if b, err = w.at(at, f.FrameBytes()); err != nil {
			return nil, false, err
		}
		if isFrame(b) {
			return bytes.Clone(b), false, nil
		}
	}
	if bytes.HasPrefix(b, []byte(packfile.CommitMagic)) {
		return nil, false, nil
	}
	if b, err = w.at(at, maxFrameBytes); err != nil {
		return nil, false, err
	}
	frame = repairFrame(bytes.Clone(b))
	return frame, frame != nil, nil
}

// nextFrame returns the first offset in the pack, beyond the given offset, where a frame of objects may
// begin. skipped is set if more than a commit record lies between the two offsets.
func (w *window) nextFrame(at int64) (next int64, skipped bool, err error) {
	if b, err := w.at(at, len(packfile.CommitMagic)); err != nil || string(b) == packfile.CommitMagic {
		return at + packfile.CommitBytes, false, err // do not search: the next frame's magic may have a flipped bit
	}
	next, err = w.find(at+1, packfile.FrameMagic)
	return next, next-at != packfile.CommitBytes, err
}

// maxFrameBytes is the size of the largest frame.
const maxFrameBytes = packfile.FrameHeaderBytes + packfile.MaxFrameObjects*packfile.DirEntryBytes +
	packfile.MaxFramePlainBytes + packfile.ChecksumBytes

// isFrame reports whether b is exactly one frame whose checksums all match.
func isFrame(b []byte) bool {
	_, _, err := checkFrame(b)
	return err == nil
}

// repairFrame finds a bit flip that makes the checksums of the frame at the start of b match, and returns the
// corrected frame, or nil. It modifies b.
func repairFrame(b []byte) []byte {
	if len(b) < packfile.FrameHeaderBytes {
		return nil
	}
	try := func(flip bitrot.Flip) []byte {
		flip.Undo(b)
		if f, err := packfile.DecodeFrameHeader(b); err == nil && f.FrameBytes() <= len(b) && isFrame(b[:f.FrameBytes()]) {
			return b[:f.FrameBytes()]
		}
		flip.Undo(b)
		return nil
	}
	for bit := range packfile.FrameHeaderBytes * 8 { // try the header first: all else depends on its sizes
		if frame := try(bitrot.Flip{At: bit / 8, Mask: 1 << (bit % 8)}); frame != nil {
			return frame
		}
	}
	f, err := packfile.DecodeFrameHeader(b)
	if err != nil || f.FrameBytes() > len(b) {
		return nil
	}
	body := f.FrameBytes() - packfile.ChecksumBytes
	if flip, ok := bitrot.Find(b[:body], binary.BigEndian.Uint32(b[body:])); ok {
		return try(flip)
	}
	for bit := range packfile.ChecksumBytes * 8 {
		if frame := try(bitrot.Flip{At: body + bit/8, Mask: 1 << (bit % 8)}); frame != nil {
			return frame
		}
	}
	return nil
}
