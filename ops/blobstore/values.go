package blobstore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

// ErrNoVolume is returned if no volume can store long values, because each is offline or belongs to another
// copy of the repository.
var ErrNoVolume = hint.With(fmt.Errorf("%w: no volume is available for long values", ErrVolume),
	"long values (those of rows above 63 KiB) are kept in volumes; run aergo store volumes, then mount one that is offline, or "+
		"run aergo store repair PLACE for one of another copy")

// CopyValues copies the objects of long values from the packs to the volumes, if the repository is configured
// to keep them there. It returns the objects that are now durable in a volume and may leave the packs, and
// reports whether long values belong in volumes. In values, each object must follow the objects that it
// refers to. The caller must hold the repository's lock.
func CopyValues(ctx context.Context, r *plumbing.Repository, values []object.Hash) (taken map[object.Hash]bool, inVolumes bool, err error) {
	if r.Config().Values != plumbing.InVolumes {
		return nil, false, nil
	}
	inPacks, err := r.Store.Holds()
	if err != nil {
		return nil, true, err
	}
	t := valueCopier{ctx: ctx, repo: r, copied: map[object.Hash]bool{}}
	for _, h := range values {
		if !inPacks(h) {
			continue
		}
		if err := t.copyObject(h); errors.Is(err, ErrNoVolume) {
			r.Opts.Note(fmt.Sprintf("%v; they remain in the repository's folder", err))
			return nil, true, nil
		} else if err != nil {
			return nil, true, err
		}
	}
	return t.copied, true, t.flush()
}

// valueCopier copies values to volumes.
type valueCopier struct {
	ctx     context.Context
	repo    *plumbing.Repository
	to      *Volumes // the writable volumes; nil until the first value
	pending []piece
	bytes   int // total size of pending
	copied  map[object.Hash]bool
}

func (c *valueCopier) copyObject(h object.Hash) error {
	if c.to == nil {
		if err := c.open(); err != nil {
			return err
		}
	}
	switch _, err := c.to.get(c.ctx, h); {
	case err == nil: // perhaps only in a torn tail; the volume's writer skips it if it is committed
	case errors.Is(err, store.ErrCorrupt):
		return nil // keep the object in the packs until the volume is repaired
	case !errors.Is(err, store.ErrNotFound):
		return err
	}
	data, err := c.repo.Store.Get(c.ctx, h)
	if err != nil {
		return err
	}
	c.pending, c.bytes = append(c.pending, piece{hash: h, data: data}), c.bytes+len(data)
	if c.bytes < writeBytes {
		return nil
	}
	return c.flush()
}

func (c *valueCopier) open() error {
	all, err := Open(c.repo)
	if err != nil {
		return err
	}
	c.to = &Volumes{repo: c.repo}
	for _, v := range all.all {
		if all.checkWritable(v) == nil {
			v.disk.Forget() // another process may have removed objects
			c.to.all = append(c.to.all, v)
		}
	}
	if len(c.to.all) == 0 {
		return ErrNoVolume
	}
	return nil
}

// CheckCanStoreValues fails with ErrNoVolume if no volume can currently store long values.
func CheckCanStoreValues(r *plumbing.Repository) error { return (&valueCopier{repo: r}).open() }

// flush durably writes the pending objects to the volumes.
func (c *valueCopier) flush() error {
	if len(c.pending) == 0 {
		return nil
	}
	if err := c.to.put(c.ctx, slices.Values(c.pending)); err != nil {
		return err
	}
	for _, o := range c.pending {
		c.copied[o.hash] = true
	}
	c.pending, c.bytes = nil, 0
	return nil
}

// CheckValues fails with ErrVolume if some objects of long values are neither in the packs nor in the volume
// at a location.
func (s *Volumes) CheckValues(r *plumbing.Repository, location string, values []object.Hash) error {
	missing, err := Unpacked(r, values)
	if err != nil {
		return err
	}
	for _, v := range s.all {
		if v.location != location {
			continue
		}
		has, err := v.disk.Holds()
		if err != nil {
			return err
		}
		missing = slices.DeleteFunc(missing, has)
	}
	if len(missing) > 0 {
		return hint.With(fmt.Errorf("%w: %s is missing %d objects of long values", ErrVolume, location, len(missing)),
			"this storage location lacks data of rows above 63 KiB; run aergo store repair to copy it from the other volumes, and "+
				"try again")
	}
	return nil
}

// Unpacked returns the hashes in values whose objects are not in the repository's pack files. It modifies
// values.
func Unpacked(r *plumbing.Repository, values []object.Hash) ([]object.Hash, error) {
	inPacks, err := r.Store.Holds()
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(values, inPacks), nil
}
