package store

import (
	"context"
	"errors"
	"fmt"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// An Evacuation does the copying of a Compact in advance, in steps between which other writers may commit.
//
// It copies the live objects of the packs that Compact would rewrite into new packs, and removes nothing. So
// it does not need to know exactly which objects are live, and may end after any step. The Compact that
// follows keeps the new packs, copies only the objects that have become live since, and removes the old
// packs.
type Evacuation struct {
	// The interface keeps Disk, and the generic code of its fields, out of all packages that can reach this
	// type.
	steps interface {
		isDone() bool
		nearlyLive(keep func(object.Hash) bool) []Garbage
		step(ctx context.Context, keep func(object.Hash) bool) error
	}
}

type evacuation struct {
	d      *Disk
	sealed []*pack
	// packs lists the packs that were sealed when the Evacuation began, and that copier has not read yet.
	packs  []*pack
	copier copier
}

// Evacuate starts an [Evacuation], which copies the live objects of the current packs to new packs, one step
// at a time. If the store is so small that a whole Compact takes about as long as one step, the Evacuation
// has no steps.
func (d *Disk) Evacuate() (*Evacuation, error) {
	packs, err := d.wholePacks(anyPack)
	if err != nil {
		return nil, err
	}

	d.mu.RLock()
	defer d.mu.RUnlock()
	e := &evacuation{d: d, copier: copier{d: d}}
	total := int64(0)
	for _, p := range packs {
		if p.sealed {
			e.packs = append(e.packs, p)
			total += p.size
		}
	}
	e.sealed = e.packs
	if total < d.opt.SealPackBytes {
		e.packs = nil
	}
	return &Evacuation{e}, nil
}

// IsDone reports whether no pack is left from which live objects have to be copied.
func (e *Evacuation) IsDone() bool { return e.steps == nil || e.steps.isDone() }

// Step reads one old pack or, once all are read, fills one new pack with objects for which keep returns true.
// The caller must hold the repository's lock.
func (e *Evacuation) Step(ctx context.Context, keep func(object.Hash) bool) error {
	return e.steps.step(ctx, keep)
}

// Garbage lists the unneeded objects of a pack.
type Garbage struct {
	Objects []Info
	// MaxBytes is the amount of garbage that is cheaper to keep than the pack is to rewrite.
	MaxBytes int64
}

// NearlyLive returns the garbage of each pack that would be rewritten only to free an eighth of it or less,
// oldest first. A caller who keeps that garbage too leaves the pack as it is.
func (e *Evacuation) NearlyLive(keep func(object.Hash) bool) []Garbage {
	if e.steps == nil {
		return nil
	}
	return e.steps.nearlyLive(keep)
}

func (e *evacuation) nearlyLive(keep func(object.Hash) bool) (all []Garbage) {
	keep = e.d.withReplacements(keep)
	for _, p := range e.sealed {
		if !e.d.hasPack(p) || e.d.isSmall(p) || e.d.wouldShrink(p) {
			continue
		}
		var dead []Info
		var total, deadBytes int64
		p.each(func(h object.Hash, entry packfile.Entry) bool {
			total += int64(entry.Size)
			if !keep(h) {
				dead = append(dead, Info{Hash: h, Kind: entry.Kind, SizeBytes: int(entry.Size)})
				deadBytes += int64(entry.Size)
			}
			return true
		})
		if len(dead) > 0 && deadBytes <= total/8 {
			all = append(all, Garbage{dead, total / 8})
		}
	}
	return all
}

func (e *evacuation) isDone() bool { return len(e.packs) == 0 && e.copier.isDone() }

func (e *evacuation) step(ctx context.Context, keep func(object.Hash) bool) error {
	w, err := e.d.begin(ctx, true)
	if err != nil {
		return err
	}
	if err = e.d.sealLast(); err == nil {
		err = e.fill(ctx, w, e.d.withReplacements(keep))
	}
	if err == nil {
		err = w.Commit(ctx)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("compact: %w", err), w.Rollback())
	}
	return nil
}

// fill does the work of a step. A new pack gets at least half the maximum size, since Compact would copy a
// smaller pack again.
func (e *evacuation) fill(ctx context.Context, w *diskWriter, keep func(object.Hash) bool) error {
	isStored := map[*pack]bool{} // another compaction may have replaced a pack
	for _, p := range e.sealed {
		isStored[p] = e.d.hasPack(p)
	}
	for len(e.packs) > 0 {
		p := e.packs[0]
		e.packs = e.packs[1:]
		if isStored[p] && (!allLive(p, nil, keep) || e.d.wouldShrink(p)) {
			return e.copier.add(ctx, p, keep, nil)
		}
	}

	isGone := func(it *item) bool { return !isStored[it.from] || !keep(it.Hash) }
	for !e.copier.isDone() && w.appendedBytes() < e.d.opt.SealPackBytes/2 {
		if err := e.copier.copyPortion(ctx, w, isGone); err != nil {
			return err
		}
	}
	return nil
}

// appendedBytes returns how much the writer has appended to new packs.
func (w *diskWriter) appendedBytes() int64 {
	w.outMu.Lock()
	defer w.outMu.Unlock()
	w.mu.Lock()
	defer w.mu.Unlock()
	sum := w.out.offset
	for _, g := range w.appends {
		sum += g.end // 0 until the pack is complete
	}
	return sum
}

// sealLast closes the last pack to appends, so that a new pack may follow it. The caller must have opened the
// store's writer.
func (d *Disk) sealLast() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.packs) == 0 {
		return nil
	}
	last := d.packs[len(d.packs)-1]
	last.seal()
	return last.writeIndex(&d.dir)
}
