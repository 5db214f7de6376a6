package store

import (
	"context"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// Options of a Disk. The zero value is good.
type Options struct {
	ReadOnly bool // Begin and Compact fail with ErrReadOnly
	Verify   bool // Put computes every hash itself

	// SealPackBytes is the size from which a pack is sealed and the next one begun: 16 MiB
	// if it is 0, or 256 MiB with Quick; at most 1 GiB. At the end of a commit a pack is sealed from 2 MiB
	// on, so that nobody who opens the store has much to scan; Compact joins small packs.
	SealPackBytes int64
	// FrameBytes is how much plain data is compressed together: 16 KiB if it is 0, at most
	// 1 MiB. More compresses better, and makes reading a single object slower.
	FrameBytes int
	// Quick compresses at a gigabyte a second, but only half as well. It is for writing so much that better
	// compression would not pay. Compact of a store that is opened without it compresses again.
	Quick bool
	// Columns compresses large records column by column, which saves a third. It needs packs of version 2,
	// which older releases cannot read.
	Columns bool
	// CacheBytes bounds the memory of decompressed frames: 32 MiB if it is 0.
	CacheBytes int64
	// Named says which file names an object of a tail, such as "refs/branches/master"; empty if none does. It
	// is called before a writer cuts the tail off, and must not use the store. If it is nil, every tail is
	// cut.
	Named func(ctx context.Context, t *Tail) (by string, err error)
	// Elsewhere reports whether an object that the known packs lack is stored somewhere else, so that their
	// files need not be searched again. It may be nil.
	Elsewhere func(h object.Hash) bool

	bufferBytes int // how much is gathered before it is written: 256 KiB but in tests
}

// sealTailBytes is the size from which the last pack is sealed at the end of a commit.
const sealTailBytes = 2 << 20

func (o Options) tailBytes() int64 { return min(o.SealPackBytes, sealTailBytes) }

// packVersion is that of the packs to which a writer appends.
func (o Options) packVersion() byte {
	if o.Columns {
		return packfile.PackVersionColumns
	}
	return packfile.PackVersion
}

func (o Options) withDefaults() Options {
	if o.SealPackBytes <= 0 {
		o.SealPackBytes = 16 << 20
		if o.Quick {
			o.SealPackBytes = 256 << 20 // each pack is synced before the next is begun
		}
	}
	if o.FrameBytes <= 0 {
		o.FrameBytes = 16 << 10
	}
	if o.CacheBytes <= 0 {
		o.CacheBytes = 32 << 20
	}
	if o.bufferBytes <= 0 {
		o.bufferBytes = 256 << 10
	}
	o.SealPackBytes = min(o.SealPackBytes, 1<<30)
	o.FrameBytes = min(o.FrameBytes, 1<<20)
	return o
}

// InColumns turns on Columns for a store that was opened without it, beginning with this writer, unless that
// has written something. The creator of a repository learns only on the way whether earlier releases have to
// read it.
func InColumns(w Writer) {
	if w, ok := w.(*diskWriter); ok {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.jobs == nil && len(w.grown) == 0 {
			w.d.opt.Columns = true
			w.d.codec = newCodec(w.d.opt)
		}
	}
}
