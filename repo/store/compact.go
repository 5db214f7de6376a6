package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// Compact removes the objects for which keep returns false, and frees their space. A pack is rewritten if it
// holds garbage, was compressed fast or lightly, is still open to appends, or is small. The objects of these
// packs are copied into new sealed packs, and the old packs are removed once the new ones are durable. A
// crash loses nothing: at worst some objects are stored twice until the next Compact. It does nothing if
// there is nothing to gain.
//
// The caller must hold the repository's lock, and keep must be deterministic. Every copied object is
// verified; on the first damage Compact returns a *CorruptError and removes nothing.
func (d *Disk) Compact(ctx context.Context, keep func(object.Hash) bool) error {
	return d.compact(ctx, keep, false, anyPack, d.planCompaction)
}

// Join is like a Compact that keeps every object, but it copies frames (compressed groups of objects) without
// decompressing them, once their checksums match. It verifies and repacks only frames that are small, used
// fast compression or hold a duplicate object. It does not read the indexes of large, well compressed packs.
func (d *Disk) Join(ctx context.Context) error {
	if err := d.refresh(); err != nil {
		return err
	}
	d.mu.RLock()
	older := slices.Clone(d.packs[:max(len(d.packs)-1, 0)])
	d.mu.RUnlock()

	stays := map[*packHandle]bool{}
	for _, p := range older {
		stays[p.packHandle] = !d.isSmall(p) && !d.wasCompressedFast(p)
	}
	return d.compact(ctx, keepAll, true, func(p *pack) bool { return !stays[p.packHandle] }, d.planCompaction)
}

func keepAll(object.Hash) bool { return true }

const (
	// manySmallPacks is the minimum number of small packs that makes JoinSmall join them.
	manySmallPacks = 16
	// joinedPacks bounds the work of JoinSmall, which fills at most about this many packs.
	joinedPacks = 4
)

// JoinSmall is a Join that is cheap enough to run after every commit. It does nothing unless the commit has
// sealed (closed to appends) a small pack and there are many small packs. It then rewrites only the newest
// small packs. The resulting packs are large, so an object is usually copied only once.
func (d *Disk) JoinSmall(ctx context.Context) error {
	d.mu.RLock()
	n := len(d.packs)
	isDue := n >= manySmallPacks && d.packs[n-1].sealed && d.isSmall(d.packs[n-1]) && d.countSmall() >= manySmallPacks
	d.mu.RUnlock()
	if !isDue {
		return nil
	}
	return d.compact(ctx, keepAll, true, d.isSmall, d.planSmallJoin)
}

// countSmall returns the number of small packs. The caller holds the lock.
func (d *Disk) countSmall() (n int) {
	for _, p := range d.packs {
		if d.isSmall(p) {
			n++
		}
	}
	return n
}

// planSmallJoin chooses the packs that JoinSmall combines: the newest small packs, up to a limit on their
// total size. It is a compactionPlanner.
func (d *Disk) planSmallJoin(packs []*pack, _ func(object.Hash) bool, _ bool) (kept, rewritten []*pack) {
	budget := joinedPacks * d.opt.SealPackBytes
	for _, p := range slices.Backward(packs) {
		if budget > 0 {
			rewritten = append(rewritten, p)
			budget -= p.size
		} else {
			kept = append(kept, p)
		}
	}
	slices.Reverse(rewritten)
	return kept, rewritten
}

// A compactionPlanner divides packs into the packs to keep and the packs to rewrite. It returns the packs to
// rewrite in the order of rewriting. asTheyLie is set if the packs' frames will be copied without being
// compressed again.
type compactionPlanner func(packs []*pack, keep func(object.Hash) bool, asTheyLie bool) (kept, rewritten []*pack)

// compact rewrites the packs that plan chooses among the wanted ones, which must include the last pack.
func (d *Disk) compact(
	ctx context.Context, keep func(object.Hash) bool, verbatim bool, isWanted func(*pack) bool, plan compactionPlanner,
) error {
	w, err := d.begin(ctx, true)
	if err != nil {
		return err
	}
	packs, err := d.wholePacks(isWanted)
	if err != nil {
		return errors.Join(fmt.Errorf("compact: %w", err), w.Rollback())
	}
	keep = d.withReplacements(keep)
	kept, rewritten := plan(packs, keep, verbatim)
	// Always rewrite the last pack too. Processes of earlier releases check only the last pack for changes,
	// and would otherwise believe that removed objects are still stored.
	if last := len(packs) - 1; len(rewritten) > 0 && slices.Contains(kept, packs[last]) {
		kept = slices.DeleteFunc(kept, func(p *pack) bool { return p == packs[last] })
		rewritten = append(rewritten, packs[last])
	}
	w.replaced = rewritten
	progress := newMeter(ctx)
	for _, p := range rewritten {
		progress.total += p.size
	}
	for _, p := range rewritten {
		if err := w.copyLive(ctx, p, func(h object.Hash) bool { return keep(h) && !holds(kept, h) }, verbatim, progress); err != nil {
			return errors.Join(fmt.Errorf("compact: %w", err), w.Rollback())
		}
		progress.before += p.size
	}
	if err := w.Commit(ctx); err != nil {
		return errors.Join(fmt.Errorf("compact: %w", err), w.Rollback())
	}
	for _, p := range rewritten {
		// Remove the index first: a pack without its index is still valid, but an index without its pack is
		// useless.
		if err := errors.Join(d.dir.Remove(indexName(p.number)), d.dir.Remove(p.name)); err != nil {
			return fmt.Errorf("compact: remove %s: %w", p.name, err)
		}
	}
	if len(rewritten) == 0 {
		return nil
	}
	return d.dir.SyncNames()
}

// planCompaction chooses which pack files Compact and Join keep, and which they rewrite. A pack is kept if it
// is closed to appends and well compressed, and all its objects are still needed and in no other kept pack. A
// small pack is kept only if it is the only small pack and nothing else is rewritten.
func (d *Disk) planCompaction(packs []*pack, keep func(object.Hash) bool, verbatim bool) (kept, rewritten []*pack) {
	small := 0
	for _, p := range packs {
		if !p.sealed || !allLive(p, kept, keep) || d.wasCompressedFast(p) || !verbatim && d.wasCompressedLightly(p) {
			rewritten = append(rewritten, p)
			continue
		}
		kept = append(kept, p)
		if d.isSmall(p) {
			small++
		}
	}
	if small == 0 || small == 1 && len(rewritten) == 0 {
		return kept, rewritten
	}
	large := kept[:0:0]
	for _, p := range kept {
		if d.isSmall(p) {
			rewritten = append(rewritten, p)
		} else {
			large = append(large, p)
		}
	}
	slices.SortFunc(rewritten, func(a, b *pack) int { return cmp.Compare(a.number, b.number) })
	return large, rewritten
}

// isSmall reports whether a pack is worth joining with others. Each rewritten pack has to be backed up again.
func (d *Disk) isSmall(p *pack) bool { return p.size < min(d.opt.SealPackBytes/2, 8<<20) }

func allLive(p *pack, others []*pack, keep func(object.Hash) bool) bool {
	live := true
	p.each(func(h object.Hash, _ packfile.Entry) bool {
		live = keep(h) && !holds(others, h)
		return live
	})
	return live
}

// copyLive copies the objects of p for which live returns true to the writer, in their stored order. If
// verbatim is set, whole frames are copied without recompression where possible.
func (w *diskWriter) copyLive(ctx context.Context, p *pack, live func(object.Hash) bool, verbatim bool, progress *meter) error {
	for i, positions := range livePositions(p, live) {
		if err := w.copyPositions(ctx, p, i, positions, verbatim); err != nil {
			return err
		}
		if len(positions) > 0 {
			progress.reach(p.slots.at(i).offset)
		}
	}
	return nil
}

// livePositions returns the positions of the live objects in each frame of p.
func livePositions(p *pack, live func(object.Hash) bool) [][]uint16 {
	frames := make([][]uint16, p.slots.len())
	p.each(func(h object.Hash, e packfile.Entry) bool {
		if int(e.Frame) < len(frames) && live(h) {
			frames[e.Frame] = append(frames[e.Frame], e.Pos)
		}
		return true
	})
	return frames
}

// copyPositions copies the objects at the given positions of one frame of p to the writer.
func (w *diskWriter) copyPositions(ctx context.Context, p *pack, frame int, positions []uint16, verbatim bool) error {
	if err := ctx.Err(); err != nil || len(positions) == 0 {
		return err
	}
	at := p.slots.at(frame)
	if at == nil {
		return p.noFrame(frame)
	}
	if verbatim {
		if copied, err := w.copyFrame(p, at, len(positions)); err != nil || copied {
			return err
		}
	}

	f, err := w.d.readFrame(p, at)
	if err != nil {
		return err
	}
	slices.Sort(positions)
	for _, pos := range positions {
		if err := w.copyObject(p, at, f, int(pos)); err != nil {
			return err
		}
	}
	return nil
}

// copyFrame copies a frame to the writer without recompressing it, provided that all its objects are to be
// kept and repacking them would gain little. live is the number of its objects that are to be kept.
func (w *diskWriter) copyFrame(p *pack, s *slot, live int) (copied bool, err error) {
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

	out, err := w.addWhole(&pendingFrame{entries: entries, codec: head.Codec, stored: payloadOf(head, b), packedBytes: head.PlainBytes})
	if out == nil {
		return false, err
	}
	defer w.sending.Done()
	w.jobs <- out
	return true, nil
}

func (w *diskWriter) copyObject(p *pack, s *slot, f *packfile.Frame, pos int) error {
	if pos >= len(f.Objects) {
		return p.corrupt(s.offset, "frame does not match its index")
	}
	o := &f.Objects[pos]
	if actual, ok := f.Verify(pos); !ok {
		return p.badObject(s.offset, o.Hash, actual)
	}
	return w.PutSealed(o.Kind, o.Hash, f.Data(pos), f.Seal(pos))
}
