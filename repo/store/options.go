package store

import (
	"cmp"
	"context"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// Options configure a Disk. The zero value gives the defaults.
type Options struct {
	ReadOnly bool // Begin and Compact fail with ErrReadOnly
	Verify   bool // Put computes every hash itself

	// SealPackBytes is the size at which a pack is sealed, that is, closed to appends, and the next pack is
	// started. The default is 16 MiB, or 256 MiB with Quick, and the maximum is 1 GiB. At the end of a commit
	// a pack is already sealed at 2 MiB, so that opening the store never has much to scan; Compact joins
	// small packs.
	SealPackBytes int64
	// FrameBytes is how much plain data is compressed together: 16 KiB if it is 0, at most
	// 1 MiB. More compresses better, and makes reading a single object slower.
	FrameBytes int
	// Quick compresses at a gigabyte a second, but only half as well. It is for stores in which better
	// compression would not be worth its time. Compact recompresses the data if the store is opened without
	// Quick.
	Quick bool
	// Columns compresses large records column by column, which saves a third. It needs packs of version 2,
	// which older releases cannot read.
	Columns bool
	// CacheBytes bounds the memory of decompressed frames: 32 MiB if it is 0.
	CacheBytes int64
	// Named returns the name of a file that refers to an object in t, such as "refs/branches/master", or ""
	// if no file does. t is the data that follows the store's last committed write. Named is called before a
	// writer truncates that data, and must not use the store. If Named is nil, such data is always truncated.
	Named func(ctx context.Context, t *Tail) (by string, err error)
	// Elsewhere reports whether an object that is missing from the loaded packs is stored outside this store.
	// If so, the pack files need not be searched again for it. Elsewhere may be nil.
	Elsewhere func(h object.Hash) bool

	bufferBytes int // size of the write buffer: 256 KiB, except in tests
}

// sealTailBytes is the size from which the last pack is closed to further appends at the end of a commit.
const sealTailBytes = 2 << 20

func (o Options) tailBytes() int64 { return min(o.SealPackBytes, sealTailBytes) }

// packVersion returns the format version of the packs to which a writer appends.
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
	o.SealPackBytes = min(o.SealPackBytes, 1<<30)
	o.FrameBytes = min(cmp.Or(max(o.FrameBytes, 0), 16<<10), 1<<20)
	o.CacheBytes = cmp.Or(max(o.CacheBytes, 0), 32<<20)
	o.bufferBytes = cmp.Or(o.bufferBytes, 256<<10)
	return o
}
