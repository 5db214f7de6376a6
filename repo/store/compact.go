package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/repo/object"
)

// Compact removes the objects for which keep returns false, and frees their space. A pack is rewritten if it
// holds garbage or unsorted small commits, was compressed fast or lightly, is still open to appends, or is
// small. The objects of these packs are sorted into new sealed packs, and the old packs are removed once the
// new ones are durable. A crash loses nothing: at worst some objects are stored twice until the next Compact.
// It does nothing if there is nothing to gain.
//
// The caller must hold the repository's lock, and keep must be deterministic. Every copied object is
// verified; on the first damage Compact returns a *CorruptError and removes nothing.
func (d *Disk) Compact(ctx context.Context, keep func(object.Hash) bool) error {
	return d.compact(ctx, compaction{
		keep: keep, isWanted: anyPack, isVerbatim: func(*pack) bool { return false },
		plan: func(packs []*pack, keep func(object.Hash) bool) (_, _ []*pack) {
			return d.planCompaction(packs, keep, d.wouldShrink)
		},
	})
}

// compaction says which packs to replace by new ones, and how.
type compaction struct {
	keep       func(object.Hash) bool
	isWanted   func(*pack) bool // the packs that plan gets, which must include an unsealed one
	plan       func(packs []*pack, keep func(object.Hash) bool) (kept, rewritten []*pack)
	isVerbatim func(*pack) bool // its frames are copied without recompression where possible
	prepared   []preparedFrame  // used as far as they still fit
}

func (d *Disk) compact(ctx context.Context, c compaction) error {
	w, err := d.begin(ctx, true)
	if err != nil {
		return err
	}
	packs, err := d.wholePacks(c.isWanted)
	if err != nil {
		return errors.Join(fmt.Errorf("compact: %w", err), w.Rollback())
	}
	keep := d.withReplacements(c.keep)
	kept, rewritten := c.plan(packs, keep)
	// Always rewrite the last pack too. Processes of earlier releases check only the last pack for changes,
	// and would otherwise believe that removed objects are still stored.
	if last := len(packs) - 1; len(rewritten) > 0 && slices.Contains(kept, packs[last]) {
		kept = slices.DeleteFunc(kept, func(p *pack) bool { return p == packs[last] })
		rewritten = append(rewritten, packs[last])
	}
	w.replaced = rewritten
	if err := w.copyReplaced(ctx, func(h object.Hash) bool { return keep(h) && !holds(kept, h) }, c); err != nil {
		return errors.Join(fmt.Errorf("compact: %w", err), w.Rollback())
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
func (d *Disk) planCompaction(packs []*pack, keep func(object.Hash) bool, shrinks func(*pack) bool) (kept, rewritten []*pack) {
	// Large packs come first, so that a small pack which an evacuation has copied gives way to its copy.
	isLarge := func(p *pack) bool { return !d.isSmall(p) }
	packs = append(slices.DeleteFunc(slices.Clone(packs), d.isSmall), slices.DeleteFunc(slices.Clone(packs), isLarge)...)

	small := 0
	for _, p := range packs {
		if !p.sealed || !allLive(p, kept, keep) || shrinks(p) {
			rewritten = append(rewritten, p)
			continue
		}
		kept = append(kept, p)
		if d.isSmall(p) {
			small++
		}
	}
	if small > 1 || small == 1 && len(rewritten) > 0 {
		large := len(kept) - small
		kept, rewritten = kept[:large], append(rewritten, kept[large:]...)
	}
	slices.SortFunc(rewritten, func(a, b *pack) int { return cmp.Compare(a.number, b.number) })
	return kept, rewritten
}

// isSmall reports whether a pack is worth joining with others. Each rewritten pack has to be backed up again.
func (d *Disk) isSmall(p *pack) bool { return p.size < min(d.opt.SealPackBytes/2, 8<<20) }

func allLive(p *pack, others []*pack, keep func(object.Hash) bool) bool {
	for h := range p.each {
		if !keep(h) || holds(others, h) {
			return false
		}
	}
	return true
}

// wouldShrink reports whether a pack is worth rewriting even if it has no garbage.
func (d *Disk) wouldShrink(p *pack) bool {
	return d.wasCompressedFast(p) || d.wasCompressedLightly(p) || p.unsortedBytes() > 0
}

// copyReplaced copies the objects of w.replaced for which live returns true.
func (w *diskWriter) copyReplaced(ctx context.Context, live func(object.Hash) bool, how compaction) error {
	prepared, isPrepared := usableFrames(how.prepared, w.replaced, live), map[object.Hash]bool{}
	for _, f := range prepared {
		for _, e := range f.entries {
			isPrepared[e.Hash] = true
		}
	}
	isLeft := func(h object.Hash) bool { return !isPrepared[h] && live(h) }

	c, progress := &copier{d: w.d}, newMeter(ctx)
	for _, p := range w.replaced {
		progress.total += p.size
	}
	for _, p := range w.replaced {
		var whole *diskWriter
		if how.isVerbatim(p) {
			whole = w
		}
		if err := c.add(ctx, p, isLeft, whole); err != nil {
			return err
		}
		progress.before += p.size / 4 // the share of the first reading in the work
		progress.reach(0)
	}

	for _, f := range prepared {
		if err := w.putCopy(f.pendingFrame); err != nil {
			return err
		}
	}
	for !c.isDone() {
		if err := c.copyPortion(ctx, w); err != nil {
			return err
		}
		progress.reach(int64(float64(c.copiedBytes) / float64(c.totalBytes) * float64(progress.total-progress.before)))
	}
	return nil
}
