package store

import (
	"context"
	"slices"

	"aergo/repo/object"
)

// Get implements Reader.
//
// An uncommitted object is in a frame that is not compressed yet, in the appender's buffer, or in a pack
// after its last commit record. Get, Seal and Has look in all three.
func (w *diskWriter) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	data, _, err := w.read(ctx, h)
	return data, err
}

// Seal implements Reader.
func (w *diskWriter) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	_, seal, err := w.read(ctx, h)
	return seal, err
}

// Has implements Reader.
func (w *diskWriter) Has(ctx context.Context, h object.Hash) (bool, error) {
	if err := ctx.Err(); err != nil {
		return false, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.checkUsable(); err != nil {
		return false, err
	}
	return w.holds(w.d.replacementOf(h))
}

func (w *diskWriter) read(ctx context.Context, h object.Hash) (data, seal []byte, err error) {
	h = w.d.replacementOf(h)
	w.mu.Lock()
	if err := w.checkUsable(); err != nil {
		w.mu.Unlock()
		return nil, nil, err
	}
	if p, ok := w.pending[h]; ok && w.frames[p.frame].isInMemory() {
		data, seal = w.frames[p.frame].object(int(p.pos))
		w.mu.Unlock()
		return data, seal, ctx.Err()
	}
	at, ok := w.findStored(h)
	w.mu.Unlock()
	if !ok {
		f, i, err := w.d.fetch(ctx, h, w.d.verifiedFrame)
		if err != nil {
			return nil, nil, err
		}
		return f.Data(i), f.Seal(i), nil
	}
	if at.slot.cached() == nil {
		if err := w.flush(); err != nil {
			return nil, nil, err
		}
	}
	f, err := w.d.verifiedFrame(at, h)
	if err != nil {
		return nil, nil, err
	}
	return f.Data(int(at.Pos)), f.Seal(int(at.Pos)), ctx.Err()
}

func (f *pendingFrame) isInMemory() bool { return f.appendedTo == nil || f.isKept }

// object returns the object at pos and its seal, in memory that is never overwritten.
func (f *pendingFrame) object(pos int) (data, seal []byte) {
	at, sealAt := 0, 0
	for _, e := range f.entries[:pos] {
		at += int(e.Size)
		sealAt += int(e.SealBytes)
	}
	e := f.entries[pos]
	data = slices.Clip(f.plain[at : at+int(e.Size)])
	if e.SealBytes > 0 {
		seal = slices.Clip(f.seals[sealAt : sealAt+int(e.SealBytes)])
	}
	if f.isKept {
		return data, seal
	}
	return slices.Clone(data), slices.Clone(seal)
}
