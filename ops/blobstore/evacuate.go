package blobstore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/store"
)

// An Evacuation does the copying of a Collect in advance, as a [store.Evacuation] does.
type Evacuation struct {
	Files    Set
	Others   func(object.Hash) bool
	Spares   bool // leave the packs that are nearly all in use
	WithLock func(step func() error) error
}

// Run copies the needed objects out of the packs with garbage. It returns the garbage that it has spared,
// which Collect must keep.
func (e Evacuation) Run(ctx context.Context, r *plumbing.Repository) (spared map[object.Hash]bool, err error) {
	if len(e.Files) == 0 {
		return nil, nil
	}
	volumes, err := Open(r)
	if err != nil {
		return nil, err
	}
	spared = map[object.Hash]bool{}
	needed, err := volumes.findNeeded(ctx, e.Files, func(h object.Hash) bool { return spared[h] || e.Others(h) })
	if err != nil {
		return nil, err
	}
	for _, v := range volumes.all {
		if may, err := accessTo(r, v); err != nil || may != mayFree {
			continue // Collect reports it
		}
		if err := e.runIn(ctx, v, needed, spared); err != nil {
			return nil, fmt.Errorf("volume %s: %w", v.location, err)
		}
	}
	return spared, nil
}

func (e Evacuation) runIn(ctx context.Context, v *volume, needed func(object.Hash) bool, spared map[object.Hash]bool) error {
	var packs *store.Evacuation
	err := e.WithLock(func() (err error) {
		packs, err = v.disk.Evacuate()
		return err
	})
	if err != nil {
		return err
	}
	if e.Spares {
		for _, g := range packs.NearlyLive(needed) {
			maps.Copy(spared, v.completeGarbage(ctx, g, needed))
		}
	}

	if stored, err := v.disk.StoredBytes(); err != nil || stored >= durable.FreeBytes(crypt.Stored(v.fs)) {
		return err
	}
	return packs.Run(ctx, needed, func(step func() error) error {
		recorded := func() error { return errors.Join(v.recordLastObject(object.Hash{}), step()) }
		return e.WithLock(func() error { return v.atomically(ctx, recorded) })
	})
}

// completeGarbage returns a pack's garbage, or nil if that refers to an object which will be removed. A
// stored root must stand for a complete file.
func (v *volume) completeGarbage(ctx context.Context, g store.Garbage, needed func(object.Hash) bool) map[object.Hash]bool {
	garbage := lists.Set(g.Objects, func(o store.Info) object.Hash { return o.Hash })
	for h := range garbage {
		data, err := v.disk.Get(ctx, h)
		if err != nil {
			return nil
		}
		parts, err := object.FileParts(data)
		if err != nil || slices.ContainsFunc(parts, func(p object.BlobRef) bool { return !garbage[p.Hash] && !needed(p.Hash) }) {
			return nil
		}
	}
	return garbage
}
