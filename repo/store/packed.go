package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"aergo/repo/crypt"
	"aergo/repo/object"
	"aergo/repo/store/compress"
	"aergo/repo/store/packfile"
)

// StoredReader is a Reader that returns large objects in their compressed form, so that they can be passed
// to another store without being compressed again.
type StoredReader interface {
	Reader
	// Stored returns the object h as one zstd frame (RFC 8878, no dictionary) or compressed column by column,
	// which compress.HowPacked tells apart, and its plain size. It returns nil if the object is stored in
	// another way, has a seal, or cannot be read; Get reports the reason for the last case. The caller owns
	// the bytes. Their checksum has been verified, but not the object's hash.
	Stored(ctx context.Context, h object.Hash) (packed []byte, sizeBytes int)
}

// PackedWriter is a Writer that accepts objects in their compressed form.
type PackedWriter interface {
	Writer
	// PutPacked is like Put for an untrusted result of Stored. It fails with ErrRefused unless
	// packed decompresses to the object h, with the given kind and size. The writer retains the bytes, which
	// the caller must not modify.
	PutPacked(kind object.Kind, h object.Hash, packed []byte, sizeBytes int) error
}

var (
	_ StoredReader = (*Disk)(nil)
	_ PackedWriter = (*diskWriter)(nil)
)

// Stored implements StoredReader.
func (d *Disk) Stored(ctx context.Context, h object.Hash) (packed []byte, sizeBytes int) {
	h = d.replacementOf(h)
	at, err := d.lookup(ctx, h)
	if err != nil || at.Pos != 0 || at.SealBytes != 0 || int(at.Size) < d.opt.FrameBytes {
		return nil, 0
	}
	err = d.readStored(at.pack, at.slot, func(b []byte) error {
		f, entries, err := checkFrame(b)
		if err == nil && d.acceptsCodec(f.Codec) && f.Count == 1 && entries[0].Hash == h && entries[0].SealBytes == 0 {
			packed = bytes.Clone(payloadOf(f, b))
		}
		return err
	})
	if err != nil || packed == nil {
		return nil, 0
	}
	return packed, int(at.Size)
}

// acceptsCodec reports whether a large object with this compression can be copied between stores as it is.
func (d *Disk) acceptsCodec(how byte) bool {
	return how == packfile.CodecZstd || how == packfile.CodecColumns && d.opt.Columns
}

// readStored calls fn with the stored bytes of a frame. They are valid until fn returns.
func (d *Disk) readStored(p *pack, s *slot, fn func(b []byte) error) error {
	scratch := d.raw.Get().(*[]byte)
	defer d.raw.Put(scratch)
	if err := d.readStoredInto(p, s, scratch); err != nil {
		return err
	}
	return fn(*scratch)
}

// readStoredInto reads the stored bytes of a frame into *memory, which grows as needed.
func (d *Disk) readStoredInto(p *pack, s *slot, memory *[]byte) error {
	file, err := p.open(&d.dir)
	if err != nil {
		return err
	}
	*memory = slices.Grow((*memory)[:0], s.bytes)[:s.bytes]
	if err := d.dir.ReadAt(file, *memory, s.offset); err != nil {
		if errors.Is(err, io.ErrUnexpectedEOF) {
			return p.corrupt(s.offset, "file ends inside a frame")
		}
		if errors.Is(err, crypt.ErrSegment) {
			return p.corrupt(s.offset, crypt.ErrSegment.Error())
		}
		return fmt.Errorf("read %s: %w", p.name, err)
	}
	return nil
}

// PutPacked implements PackedWriter.
func (w *diskWriter) PutPacked(kind object.Kind, h object.Hash, packed []byte, sizeBytes int) error {
	if sizeBytes <= 0 || sizeBytes > MaxObjectBytes || len(packed) >= sizeBytes {
		return fmt.Errorf("%w: %s %s: %d bytes packed in %d", ErrRefused, kind, h.Short(), sizeBytes, len(packed))
	}
	how := compress.HowPacked(packed)
	plain, err := w.d.codec.Decompress(nil, how, sizeBytes, packed)
	if err != nil {
		return fmt.Errorf("%w: %s %s: %w", ErrRefused, kind, h.Short(), err)
	}
	h = w.d.replacementOf(h)
	if err := checkPut(kind, h, plain, nil, true); err != nil {
		return err
	}
	if actual, err := object.KindOf(plain); err != nil || actual != kind {
		return fmt.Errorf("%w: %s is a %s, not a %s", ErrRefused, h.Short(), actual, kind)
	}
	if sizeBytes < w.d.opt.FrameBytes || !w.d.acceptsCodec(how) {
		return w.Put(kind, h, plain) // the object must share a frame with others, or be recompressed
	}
	return w.put(packfile.DirEntry{Hash: h, Kind: kind, Size: uint32(sizeBytes)}, plain, nil, packed)
}
