package store

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// Get implements Reader.
func (d *Disk) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	f, i, err := d.fetch(ctx, d.replacementOf(h), d.verifiedFrame)
	if err != nil {
		return nil, err
	}
	return f.Data(i), nil
}

// Passage is reusable memory for reading many objects, each once.
type Passage struct{ stored, plain []byte }

// GetOnce is like Get, for a caller that reads many objects and none twice: large objects bypass the cache.
// The bytes are valid until the next call with the same memory.
func (d *Disk) GetOnce(ctx context.Context, h object.Hash, memory *Passage) ([]byte, error) {
	f, i, err := d.fetch(ctx, d.replacementOf(h), func(at location, h object.Hash) (*packfile.Frame, error) {
		if at.slot.cached() != nil || int(at.Size) < d.opt.FrameBytes {
			return d.verifiedFrame(at, h)
		}
		f, err := d.readFrameOver(at, memory)
		if err != nil {
			return nil, err
		}
		return f, at.check(f, h)
	})
	if err != nil {
		return nil, err
	}
	return f.Data(i), nil
}

// readFrameOver is like readFrame, but the frame is valid only until memory is used again.
func (d *Disk) readFrameOver(at location, memory *Passage) (*packfile.Frame, error) {
	if err := d.readStoredInto(at.pack, at.slot, &memory.stored); err != nil {
		return nil, err
	}
	f, err := d.codec.decodeFrameOver(memory.stored, &memory.plain)
	if err != nil {
		return nil, at.pack.corrupt(at.slot.offset, err.Error())
	}
	return f, nil
}

// Seal implements Reader.
func (d *Disk) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	f, i, err := d.fetch(ctx, d.replacementOf(h), d.frame)
	if err != nil {
		return nil, err
	}
	return f.Seal(i), nil
}

// Has implements Reader.
func (d *Disk) Has(ctx context.Context, h object.Hash) (bool, error) {
	_, err := d.lookup(ctx, d.replacementOf(h))
	if errors.Is(err, ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// HasCommitted is like Has, but ignores the [Tail], which the next write may cut off.
func (d *Disk) HasCommitted(ctx context.Context, h object.Hash) (bool, error) {
	if has, err := d.Has(ctx, h); !has {
		return false, err
	}
	_, ok, err := d.find(d.replacementOf(h))
	return ok, err
}

// Holds returns a function that reports whether the store has an object. The function suits many lookups in a
// row, because it does not check for later commits by other processes.
func (d *Disk) Holds() (func(object.Hash) bool, error) {
	isUnverified := func(p *pack) bool {
		s, ok := p.index.(*sparseIndex)
		return ok && s.filter == nil
	}
	if _, err := d.wholePacks(isUnverified); err != nil {
		return nil, err
	}
	return func(h object.Hash) bool {
		_, ok, err := d.find(d.replacementOf(h))
		return ok && err == nil
	}, d.damage()
}

// Stat implements Store.
func (d *Disk) Stat(ctx context.Context, h object.Hash) (Info, error) {
	h = d.replacementOf(h)
	at, err := d.lookup(ctx, h)
	if err != nil {
		return Info{}, err
	}
	return infoOf(h, at.Entry), nil
}

// Prefix implements Store.
func (d *Disk) Prefix(ctx context.Context, hexPrefix string, limit int, kinds ...object.Kind) ([]object.Hash, error) {
	low, high, err := packfile.PrefixRange(hexPrefix)
	if err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	packs, err := d.wholePacks(anyPack)
	if err != nil {
		return nil, err
	}
	var hashes []object.Hash
	d.mu.RLock()
	for _, p := range packs {
		p.index.Scan(low, high, func(h object.Hash, e packfile.Entry) bool {
			if kindIn(e.Kind, kinds) {
				hashes = append(hashes, h)
			}
			return true
		})
	}
	d.mu.RUnlock()
	return sortedPrefix(hashes, limit), d.damage()
}

// Each implements Store. It visits the packs in the order in which they were written.
func (d *Disk) Each(ctx context.Context, fn func(Info) error) error {
	packs, err := d.wholePacks(anyPack)
	if err != nil {
		return err
	}
	for i, p := range packs {
		// fn may use the store, so it is called without the lock.
		for _, info := range d.infos(p, packs[:i]) {
			if err := ctx.Err(); err != nil {
				return err
			}
			if err := fn(info); err != nil {
				return err
			}
		}
	}
	return d.damage()
}

// hasPack reports whether the file of p is still one of the store's packs.
func (d *Disk) hasPack(p *pack) bool {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return hasHandle(d.packs, p.packHandle)
}

// infos describes the objects of the pack p, except for objects that are also in one of the packs in the list
// before.
func (d *Disk) infos(p *pack, before []*pack) []Info {
	d.mu.RLock()
	defer d.mu.RUnlock()
	infos := make([]Info, 0, p.index.Count())
	for h, e := range p.each {
		if !holds(before, h) {
			infos = append(infos, infoOf(h, e))
		}
	}
	return infos
}

func holds(packs []*pack, h object.Hash) bool {
	for _, p := range packs {
		if _, ok := p.index.Find(h); ok {
			return true
		}
	}
	return false
}

// Close implements Store.
func (d *Disk) Close() error {
	d.mu.RLock()
	w := d.writer
	d.mu.RUnlock()
	var err error
	if w != nil {
		err = w.Rollback()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return nil
	}
	d.closed = true
	for _, h := range slices.Concat(d.retired...) {
		err = errors.Join(err, h.closeFile())
	}
	for _, p := range d.packs {
		err = errors.Join(err, p.close())
	}
	d.packs, d.retired = nil, nil
	d.hint.Store(nil)
	d.cache.clear()
	if err != nil {
		return fmt.Errorf("close store: %w", err)
	}
	return nil
}
