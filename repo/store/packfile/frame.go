// Package packfile encodes and strictly decodes the parts of packs and their indexes: frames, commit records
// and index files. FORMAT.md of package store specifies them. The package does no I/O.
package packfile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sync/atomic"

	"aergo/repo/object"
	"aergo/repo/store/compress"
)

// Sizes and limits of the pack format.
const (
	PackHeaderBytes  = 24
	FrameHeaderBytes = 20
	DirEntryBytes    = object.HashSize + 6
	CommitBytes      = 32
	ChecksumBytes    = 4

	MaxFrameObjects    = 4096
	MaxSealBytes       = 256
	MaxFramePlainBytes = 2 << 20
	MaxPackBytes       = 1<<32 - 1
)

// The strings that begin a pack, a frame and a commit record.
const (
	packMagic   = "AERGOPK"
	FrameMagic  = "AgFr"
	CommitMagic = "AgCm"
)

// Versions of the pack file format. Only packs of version 2 may have objects that are compressed column by
// column (CodecColumns).
const (
	PackVersion        = 1
	PackVersionColumns = 2
)

// How the payload of a frame is stored.
const (
	CodecRaw     = compress.Raw
	CodecZstd    = compress.Zstd
	CodecS2      = compress.S2
	CodecColumns = compress.Columns
)

// Checksum returns the CRC-32C of b.
func Checksum(b []byte) uint32 { return crc32.Checksum(b, Castagnoli()) }

// Castagnoli returns the table of CRC-32C, which hash/crc32 builds only once.
func Castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) }

// Salt is a random number in the header of a pack. The checksum of a commit record covers it, so that an
// attacker cannot put bytes in an object that pass for a commit record.
type Salt [8]byte

// PackHeader holds the fields of a pack's header, other than the pack's number.
type PackHeader struct {
	Version byte
	Salt    Salt
}

// AppendPackHeader appends the header of the pack with the given number.
func AppendPackHeader(b []byte, number uint32, h PackHeader) []byte {
	start := len(b)
	b = append(append(b, packMagic...), h.Version)
	b = binary.BigEndian.AppendUint32(b, number)
	b = append(b, h.Salt[:]...)
	return binary.BigEndian.AppendUint32(b, Checksum(b[start:]))
}

// DecodePackHeader decodes the header of a pack, and checks that it has the given number.
func DecodePackHeader(b []byte, number uint32) (PackHeader, error) {
	switch {
	case len(b) < PackHeaderBytes:
		return PackHeader{}, errors.New("pack is truncated in its header")
	case string(b[:7]) == packMagic && b[7] > PackVersionColumns && Checksum(b[:20]) == binary.BigEndian.Uint32(b[20:]):
		return PackHeader{}, fmt.Errorf("%w: pack of version %d, this program reads versions 1 and 2", object.ErrLater, b[7])
	case string(b[:7]) != packMagic || b[7] < PackVersion || b[7] > PackVersionColumns:
		return PackHeader{}, errors.New("not a pack of version 1 or 2")
	case Checksum(b[:20]) != binary.BigEndian.Uint32(b[20:]):
		return PackHeader{}, errors.New("checksum of the pack header does not match")
	case binary.BigEndian.Uint32(b[8:]) != number:
		return PackHeader{}, fmt.Errorf("pack header has the wrong number, %d", binary.BigEndian.Uint32(b[8:]))
	}
	return PackHeader{Version: b[7], Salt: Salt(b[12:20])}, nil
}

// DirEntry describes one object of a frame.
type DirEntry struct {
	Hash      object.Hash
	Kind      object.Kind
	Size      uint32 // below 1<<24
	SealBytes uint16
}

// FrameHeader is the fixed part of a frame. Its checksum covers the directory too.
type FrameHeader struct {
	Codec       byte
	Count       int
	PlainBytes  int
	StoredBytes int
	Sum         uint32
}

// HeadBytes returns the size of the frame's header plus the size of the list of the frame's objects.
func (f FrameHeader) HeadBytes() int { return FrameHeaderBytes + f.Count*DirEntryBytes }

// FrameBytes returns the size of the whole frame in its pack.
func (f FrameHeader) FrameBytes() int {
	return f.HeadBytes() + f.StoredBytes + ChecksumBytes
}

// AppendFrame appends a whole frame: the header, the directory, the payload as stored and
// the checksum of all of it.
func AppendFrame(b []byte, codec byte, entries []DirEntry, plainBytes int, stored []byte) []byte {
	start := len(b)
	b = append(b, FrameMagic...)
	b = append(b, codec, 0)
	b = binary.BigEndian.AppendUint16(b, uint16(len(entries)))
	b = binary.BigEndian.AppendUint32(b, uint32(plainBytes))
	b = binary.BigEndian.AppendUint32(b, uint32(len(stored)))
	b = append(b, 0, 0, 0, 0)
	b = AppendDirectory(b, entries)
	head := b[start:]
	binary.BigEndian.PutUint32(head[16:], HeadChecksum(head))
	b = append(b, stored...)
	return binary.BigEndian.AppendUint32(b, Checksum(b[start:]))
}

// AppendDirectory appends the directory of a frame.
func AppendDirectory(b []byte, entries []DirEntry) []byte {
	b = slices.Grow(b, len(entries)*DirEntryBytes)
	for _, e := range entries {
		b = append(b, e.Hash[:]...)
		b = append(b, byte(e.Kind), byte(e.Size>>16), byte(e.Size>>8), byte(e.Size))
		b = binary.BigEndian.AppendUint16(b, e.SealBytes)
	}
	return b
}

// HeadChecksum returns the checksum of a frame's header and directory, leaving out the field that stores this
// checksum.
func HeadChecksum(head []byte) uint32 {
	sum := Checksum(head[:16])
	return crc32.Update(sum, Castagnoli(), head[FrameHeaderBytes:])
}

// DecodeFrameHeader decodes the fixed-size header of a frame in a pack, and checks that its fields are within
// their limits. It cannot check the header's checksum yet: DecodeDirectory does.
func DecodeFrameHeader(b []byte) (FrameHeader, error) {
	if len(b) < FrameHeaderBytes {
		return FrameHeader{}, errors.New("file ends inside the header of a frame")
	}
	if string(b[:4]) != FrameMagic {
		return FrameHeader{}, errors.New("no frame begins here")
	}
	f := FrameHeader{
		Codec:       b[4],
		Count:       int(binary.BigEndian.Uint16(b[6:])),
		PlainBytes:  int(binary.BigEndian.Uint32(b[8:])),
		StoredBytes: int(binary.BigEndian.Uint32(b[12:])),
		Sum:         binary.BigEndian.Uint32(b[16:]),
	}
	switch {
	case f.Codec > CodecColumns || b[5] != 0:
		return FrameHeader{}, fmt.Errorf("frame has the unknown codec %d", binary.BigEndian.Uint16(b[4:]))
	case f.Count == 0 || f.Count > MaxFrameObjects:
		return FrameHeader{}, fmt.Errorf("frame of %d objects, want 1 to %d", f.Count, MaxFrameObjects)
	case f.PlainBytes <= 0 || f.PlainBytes > MaxFramePlainBytes:
		return FrameHeader{}, fmt.Errorf("frame of %d plain bytes, want 1 to %d", f.PlainBytes, MaxFramePlainBytes)
	case f.StoredBytes < 0, // where int has 32 bits
		f.Codec == CodecRaw && f.StoredBytes != f.PlainBytes, f.Codec != CodecRaw && f.StoredBytes >= f.PlainBytes:
		return FrameHeader{}, fmt.Errorf("frame stores %d bytes for %d plain bytes", f.StoredBytes, f.PlainBytes)
	}
	return f, nil
}

// DecodeDirectory checks the header and the directory of a frame, and returns the entries of the directory.
// head holds the bytes of both.
func DecodeDirectory(f FrameHeader, head []byte) ([]DirEntry, error) {
	d, err := DirectoryOf(f, head)
	if err != nil {
		return nil, err
	}
	entries := make([]DirEntry, d.Len())
	for i := range entries {
		entries[i] = d.Entry(i)
	}
	return entries, nil
}

// DirectoryOf is like DecodeDirectory, but returns the list of the frame's objects still encoded, as a slice
// of head.
func DirectoryOf(f FrameHeader, head []byte) (Directory, error) {
	if len(head) != f.HeadBytes() {
		return nil, errors.New("file ends inside the directory of a frame")
	}
	if HeadChecksum(head) != f.Sum {
		return nil, errors.New("checksum of the frame's directory does not match")
	}
	d := Directory(head[FrameHeaderBytes:])
	total := 0
	for i := range d.Len() {
		e := d.Entry(i)
		if e.Kind == 0 || e.Size == 0 || e.Size > object.MaxSizeBytes || e.SealBytes > MaxSealBytes {
			return nil, fmt.Errorf("object %d of the frame has kind %d, %d bytes and a seal of %d bytes", i, e.Kind, e.Size, e.SealBytes)
		}
		total += int(e.Size) + int(e.SealBytes)
	}
	if total != f.PlainBytes {
		return nil, fmt.Errorf("directory accounts for %d of %d plain bytes", total, f.PlainBytes)
	}
	return d, nil
}

// Frame is a decompressed frame in memory. Its payload is the objects in the order of the
// directory, then the seals in the same order.
type Frame struct {
	Plain   []byte
	Objects []frameObject
}

type frameObject struct {
	DirEntry
	offset     uint32
	sealOffset uint32
	verified   atomic.Bool // the hash has been checked
}

// NewFrame returns a frame of a pack file. entries lists the frame's objects, and plain is its uncompressed
// payload.
func NewFrame(entries []DirEntry, plain []byte) *Frame {
	f := &Frame{Plain: plain, Objects: make([]frameObject, len(entries))}
	at := uint32(0)
	for i, e := range entries {
		f.Objects[i].DirEntry, f.Objects[i].offset = e, at
		at += e.Size
	}
	for i, e := range entries {
		f.Objects[i].sealOffset = at
		at += uint32(e.SealBytes)
	}
	return f
}

// MemoryBytes returns the approximate memory that the frame takes in a cache.
func (f *Frame) MemoryBytes() int64 { return int64(cap(f.Plain) + 64*len(f.Objects) + 64) }

// Data returns the bytes of object i.
func (f *Frame) Data(i int) []byte {
	o := &f.Objects[i]
	end := o.offset + o.Size
	return f.Plain[o.offset:end:end]
}

// Seal returns the signature that is stored with object i.
func (f *Frame) Seal(i int) []byte {
	o := &f.Objects[i]
	if o.SealBytes == 0 {
		return nil
	}
	end := o.sealOffset + uint32(o.SealBytes)
	return f.Plain[o.sealOffset:end:end]
}

// Verify returns the actual hash of object i, and reports whether it equals the stated hash. A successful
// check is cached.
func (f *Frame) Verify(i int) (object.Hash, bool) {
	o := &f.Objects[i]
	if o.verified.Load() {
		return o.Hash, true
	}
	actual := object.Sum(f.Data(i))
	if actual != o.Hash {
		return actual, false
	}
	o.verified.Store(true)
	return actual, true
}

// CommitRecord ends a group of frames that were appended and made durable together.
type CommitRecord struct {
	Frames     uint32
	GroupStart int64  // offset of the first frame of the group
	Offset     int64  // offset of this record
	Sums       uint32 // checksum over the checksums of the frames of the group
}

// AppendCommit appends the record that ends a commit.
func AppendCommit(b []byte, c CommitRecord, s Salt) []byte {
	start := len(b)
	b = append(b, CommitMagic...)
	b = binary.BigEndian.AppendUint32(b, c.Frames)
	b = binary.BigEndian.AppendUint64(b, uint64(c.GroupStart))
	b = binary.BigEndian.AppendUint64(b, uint64(c.Offset))
	b = binary.BigEndian.AppendUint32(b, c.Sums)
	return binary.BigEndian.AppendUint32(b, SaltedChecksum(b[start:], s))
}

// SaltedChecksum returns the checksum of b under a pack's salt.
func SaltedChecksum(b []byte, s Salt) uint32 {
	return crc32.Update(Checksum(s[:]), Castagnoli(), b)
}

// DecodeCommit reads the commit record that should lie at offset.
func DecodeCommit(b []byte, offset int64, s Salt) (CommitRecord, error) {
	switch {
	case len(b) < CommitBytes:
		return CommitRecord{}, errors.New("file ends inside a commit record")
	case string(b[:4]) != CommitMagic:
		return CommitRecord{}, errors.New("no commit record begins here")
	case SaltedChecksum(b[:28], s) != binary.BigEndian.Uint32(b[28:]):
		return CommitRecord{}, errors.New("checksum of a commit record does not match")
	}
	c := CommitRecord{
		Frames:     binary.BigEndian.Uint32(b[4:]),
		GroupStart: int64(binary.BigEndian.Uint64(b[8:])),
		Offset:     int64(binary.BigEndian.Uint64(b[16:])),
		Sums:       binary.BigEndian.Uint32(b[24:]),
	}
	if c.Offset != offset || c.GroupStart < PackHeaderBytes || c.GroupStart >= offset || c.Frames == 0 {
		return CommitRecord{}, errors.New("commit record is at the wrong position")
	}
	return c, nil
}

// FrameChecksumMatches reports whether the checksum at the end of the whole frame b is correct.
func FrameChecksumMatches(b []byte) bool {
	body := len(b) - ChecksumBytes
	return body >= 0 && Checksum(b[:body]) == binary.BigEndian.Uint32(b[body:])
}
