package blobstore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

// ErrNoVolume says that no volume takes long values: each belongs to another copy of the repository, or is
// not there.
var ErrNoVolume = fmt.Errorf("%w: none takes long values of tables", ErrVolume)

// TakeValues copies objects of long values from the packs to the volumes, if they are to be kept there. It
// returns those that are now durable in a volume and may leave the packs, and whether long values belong in
// volumes. In values each object follows those that it names. The caller holds the lock of the repository.
func TakeValues(ctx context.Context, r *plumbing.Repository, values []object.Hash) (taken map[object.Hash]bool, inVolumes bool, err error) {
	if r.Config().Values != plumbing.InVolumes {
		return nil, false, nil
	}
	inPacks, err := r.Store.Holds()
	if err != nil {
		return nil, true, err
	}
	t := valueCopier{ctx: ctx, repo: r, taken: map[object.Hash]bool{}}
	for _, h := range values {
		if !inPacks(h) {
			continue
		}
		if err := t.copyObject(h); errors.Is(err, ErrNoVolume) {
			r.Opts.Note(fmt.Sprintf("%v; they stay beside the rows", err))
			return nil, true, nil
		} else if err != nil {
			return nil, true, err
		}
	}
	return t.taken, true, t.flush()
}

// valueCopier copies values to volumes.
type valueCopier struct {
	ctx   context.Context
	repo  *plumbing.Repository
	to    *Volumes // that the repository may write to; nil until the first value comes
	next  []piece
	bytes int // of next
	taken map[object.Hash]bool
}

func (t *valueCopier) copyObject(h object.Hash) error {
	if t.to == nil {
		if err := t.open(); err != nil {
			return err
		}
	}
	switch _, err := t.to.Get(t.ctx, h); {
	case err == nil: // an earlier command was stopped, or a file holds the same
		t.taken[h] = true
		return nil
	case errors.Is(err, store.ErrCorrupt):
		return nil // it stays in the packs until the volume is repaired
	case !errors.Is(err, store.ErrNotFound):
		return err
	}
	data, err := t.repo.Store.Get(t.ctx, h)
	if err != nil {
		return err
	}
	t.next, t.bytes = append(t.next, piece{hash: h, data: data}), t.bytes+len(data)
	if t.bytes < writeBytes {
		return nil
	}
	return t.flush()
}

func (t *valueCopier) open() error {
	all, err := Open(t.repo)
	if err != nil {
		return err
	}
	t.to = &Volumes{repo: t.repo}
	for _, v := range all.all {
		if all.checkWritable(v) == nil {
			v.disk.Forget() // another process may have removed something there
			t.to.all = append(t.to.all, v)
		}
	}
	if len(t.to.all) == 0 {
		return ErrNoVolume
	}
	return nil
}

// TakesValues fails with ErrNoVolume if no volume can take long values now.
func TakesValues(r *plumbing.Repository) error { return (&valueCopier{repo: r}).open() }

// flush returns when what was taken is durable.
func (t *valueCopier) flush() error {
	if len(t.next) == 0 {
		return nil
	}
	if err := t.to.put(t.ctx, slices.Values(t.next)); err != nil {
		return err
	}
	for _, o := range t.next {
		t.taken[o.hash] = true
	}
	t.next, t.bytes = nil, 0
	return nil
}

// HasValues fails with ErrVolume if some objects of long values are neither in the packs nor in the volume at
// a place.
func (s *Volumes) HasValues(r *plumbing.Repository, place string, values []object.Hash) error {
	missing, err := Unpacked(r, values)
	if err != nil {
		return err
	}
	for _, v := range s.all {
		if v.place != place {
			continue
		}
		has, err := v.disk.Holds()
		if err != nil {
			return err
		}
		missing = slices.DeleteFunc(missing, has)
	}
	if len(missing) > 0 {
		return fmt.Errorf("%w: %s lacks %d objects of long values", ErrVolume, place, len(missing))
	}
	return nil
}

// Unpacked returns those of the objects that the packs lack.
func Unpacked(r *plumbing.Repository, values []object.Hash) ([]object.Hash, error) {
	inPacks, err := r.Store.Holds()
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(values, inPacks), nil
}
