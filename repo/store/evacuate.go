package store

import (
	"context"
	"errors"
	"fmt"
	"slices"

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
		prepare(ctx context.Context, keep func(object.Hash) bool) (isFull bool)
		step(ctx context.Context, keep func(object.Hash) bool) error
		compact(ctx context.Context, keep func(object.Hash) bool) error
	}
}

type evacuation struct {
	d      *Disk
	sealed []*pack
	last   uint32 // the number of the last pack when the Evacuation began
	// unplanned has the packs among which prepare will choose. An empty record stands for an unsealed one.
	unplanned []*pack
	copier    copier

	prepared      []preparedFrame // for the next new pack
	preparedBytes int64
}

// Evacuate starts an [Evacuation], which copies the live objects of the current packs to new packs, one step
// at a time. If the store is so small that a whole Compact takes about as long as one step, the Evacuation
// has no steps.
func (d *Disk) Evacuate() (*Evacuation, error) {
	packs, err := d.wholePacks(anyPack)
	if err != nil {
		return nil, err
	}

	e := &evacuation{d: d, sealed: d.sealedPacks(packs), copier: copier{d: d}}
	total := int64(0)
	for _, p := range e.sealed {
		total += p.size
	}
	if total >= d.opt.SealPackBytes {
		e.unplanned = slices.Clone(e.sealed)
		if len(packs) > len(e.sealed) {
			e.unplanned = append(e.unplanned, &pack{})
		}
	}
	if len(packs) > 0 {
		e.last = packs[len(packs)-1].number
	}
	return &Evacuation{e}, nil
}

// IsDone reports whether no pack is left from which live objects have to be copied.
func (e *Evacuation) IsDone() bool { return e.steps.isDone() }

// Step fills one new pack with objects for which keep returns true. The caller must hold the repository's
// lock.
func (e *Evacuation) Step(ctx context.Context, keep func(object.Hash) bool) error {
	return e.steps.step(ctx, keep)
}

// Run takes the steps for a caller that does not hold the repository's lock. It reads, sorts and compresses
// while others write, and calls withLock to store each new pack. Objects that are too few for a pack are left
// to Compact.
func (e *Evacuation) Run(ctx context.Context, keep func(object.Hash) bool, withLock func(step func() error) error) error {
	for !e.IsDone() && e.steps.prepare(ctx, keep) {
		if err := withLock(func() error { return e.Step(ctx, keep) }); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// Compact is like [Disk.Compact], and uses the work that Run has left. Packs that others have filled since
// the Evacuation began are rewritten only if they hold garbage, so that they add little to the time.
func (e *Evacuation) Compact(ctx context.Context, keep func(object.Hash) bool) error {
	return e.steps.compact(ctx, keep)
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
		for h, entry := range p.each {
			total += int64(entry.Size)
			if !keep(h) {
				dead = append(dead, Info{Hash: h, Kind: entry.Kind, SizeBytes: int(entry.Size)})
				deadBytes += int64(entry.Size)
			}
		}
		if len(dead) > 0 && deadBytes <= total/8 {
			all = append(all, Garbage{dead, total / 8})
		}
	}
	return all
}

func (e *evacuation) isDone() bool { return len(e.unplanned)+len(e.prepared) == 0 && e.copier.isDone() }

// prepare compresses the frames of the next new pack, and reports whether they fill half the maximum size.
// Compact would copy a smaller pack again.
//
// A read fails if another process has replaced the pack. So prepare gives up at any error, and leaves the
// rest to Compact, which meets a lasting fault again.
func (e *evacuation) prepare(ctx context.Context, keep func(object.Hash) bool) (isFull bool) {
	keep = e.d.withReplacements(keep)
	kept, rewritten := e.d.planCompaction(e.unplanned, keep, e.d.wouldShrink)
	e.unplanned = nil
	for _, p := range rewritten {
		if p.sealed && e.copier.add(ctx, p, func(h object.Hash) bool { return keep(h) && !holds(kept, h) }, nil) != nil {
			e.copier = copier{}
			break
		}
	}

	for e.preparedBytes < e.d.opt.SealPackBytes/2 {
		if e.copier.isDone() {
			return false
		}
		frames, err := e.copier.preparePortion(ctx)
		if err != nil {
			e.copier, e.prepared, e.preparedBytes = copier{}, nil, 0
			return false
		}
		for _, f := range frames {
			e.preparedBytes += int64(len(f.stored) + len(f.entries)*packfile.DirEntryBytes)
		}
		e.prepared = append(e.prepared, frames...)
	}
	return true
}

func (e *evacuation) step(ctx context.Context, keep func(object.Hash) bool) error {
	e.prepare(ctx, keep)
	w, err := e.d.begin(ctx, true)
	if err != nil {
		return err
	}
	stored := slices.DeleteFunc(slices.Clone(e.sealed), func(p *pack) bool { return !e.d.hasPack(p) })
	frames := usableFrames(e.prepared, stored, e.d.withReplacements(keep))
	e.prepared, e.preparedBytes = nil, 0

	err = e.d.sealLast()
	for i := 0; err == nil && i < len(frames); i++ {
		err = w.putCopy(frames[i].pendingFrame)
	}
	if err == nil {
		err = w.Commit(ctx)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("compact: %w", err), w.Rollback())
	}
	return nil
}

func (e *evacuation) compact(ctx context.Context, keep func(object.Hash) bool) error {
	isNew := func(p *pack) bool { return p.number > e.last && p.sealed }
	c := compaction{keep: keep, isWanted: anyPack, prepared: e.prepared}
	e.prepared = nil
	c.isVerbatim = func(p *pack) bool { return isNew(p) && p.unsortedBytes() == 0 }
	c.plan = func(packs []*pack, keep func(object.Hash) bool) (kept, rewritten []*pack) {
		var fresh, others []*pack
		for _, p := range packs {
			if isNew(p) && allLive(p, fresh, keep) {
				fresh = append(fresh, p)
			} else {
				others = append(others, p)
			}
		}
		kept, rewritten = e.d.planCompaction(others, func(h object.Hash) bool { return keep(h) && !holds(fresh, h) }, e.d.wouldShrink)
		return append(kept, fresh...), rewritten
	}
	return e.d.compact(ctx, c)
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
