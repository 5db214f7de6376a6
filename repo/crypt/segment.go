package crypt

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"iter"
	"slices"
	"sync"

	"golang.org/x/crypto/chacha20poly1305"
)

// An encrypted file is stored as a sequence of pages, and a page is a sequence of segments. A segment holds
// some bytes of one write, and says where in the unencrypted (plain) file they belong. No segment crosses the
// end of a page, so reading can begin at any page.
//
// Invariant: a page holds at most pageDataBytes of plain data. So byte x of the plain file lies in page
// x/pageDataBytes or later. A reader that looks for byte x, and finds the plain offset y at the end of a
// page, may skip (x-y)/pageDataBytes pages without passing byte x. If the file was written in large writes,
// the first page that the reader tries is the right page or close to it. If it was written in small writes,
// each skip covers a fixed share of the remaining distance.
const (
	pageBytes     = 4096
	magic         = "\xa7gE\x01"
	headerBytes   = 4 + 4 + 8 + 2 + 4 // magic, key, offset, length, checksum
	nonceBytes    = chacha20poly1305.NonceSizeX
	overheadBytes = headerBytes + nonceBytes + chacha20poly1305.Overhead
	pageDataBytes = pageBytes - overheadBytes

	// batchPages is the most pages that one system call reads or writes.
	batchPages = 64
)

// NonceOffset is where a stored file has its first random bytes.
const NonceOffset = headerBytes

// batches recycles buffers with room for batchPages pages, plus one page for a write that begins in the
// middle of a page.
var batches = sync.Pool{New: func() any { return new([(batchPages + 1) * pageBytes]byte) }}

func borrowBatch() *[(batchPages + 1) * pageBytes]byte {
	return batches.Get().(*[(batchPages + 1) * pageBytes]byte)
}

// position is a boundary between segments, as an offset in the stored file and in the plain one.
type position struct{ stored, plain int64 }

// segment is the parsed header of one encrypted piece of a file.
type segment struct {
	key    uint32
	offset int64 // offset of the data in the plain file
	length int
	at     int // offset of the header in the parsed buffer
}

func (s segment) plainEnd() int64 { return s.offset + int64(s.length) }
func (s segment) storedEnd() int  { return s.at + overheadBytes + s.length }

// headerSum returns the checksum of a segment header. The checksum lets readers skip segments without
// decrypting them, and without being misled by a damaged offset.
func headerSum(header []byte) uint32 {
	return crc32.Checksum(header[:headerBytes-4], crc32.MakeTable(crc32.Castagnoli))
}

func parseHeader(b []byte) (s segment, ok bool) {
	if len(b) < headerBytes || string(b[:len(magic)]) != magic || headerSum(b) != binary.BigEndian.Uint32(b[18:]) {
		return s, false
	}
	s.key = binary.BigEndian.Uint32(b[4:])
	s.offset = int64(binary.BigEndian.Uint64(b[8:]))
	s.length = int(binary.BigEndian.Uint16(b[16:]))
	return s, s.offset >= 0 && s.length > 0
}

// segmentsIn returns an iterator over the complete encrypted segments in pages, and skips all other bytes.
// The argument stored is the offset in the file from which pages was read.
func segmentsIn(pages []byte, stored int64) iter.Seq[segment] {
	return func(yield func(segment) bool) {
		for at := 0; at < len(pages); {
			s, ok := parseHeader(pages[at:])
			s.at = at
			pageEnd := min(len(pages), at-at%pageBytes+pageBytes)
			if ok && s.storedEnd() <= pageEnd && s.offset <= stored+int64(at) {
				if !yield(s) {
					return
				}
				at = s.storedEnd()
				continue
			}

			next := bytes.Index(pages[at+1:], []byte(magic))
			if next < 0 {
				return
			}
			at += 1 + next
		}
	}
}

// appendSegments appends the stored form of data, which is to be written at a position.
//
// Every segment has its own random nonce of 192 bits. So no counter has to survive a crash, a truncation or
// the restore of a backup.
func (c *Cipher) appendSegments(out, data []byte, at position) []byte {
	key, base := c.keys[0], at.stored-int64(len(out))
	for len(data) > 0 {
		room := pageBytes - int((base+int64(len(out)))%pageBytes)
		if room <= overheadBytes {
			out = append(out, make([]byte, room)...)
			continue
		}

		n, start := min(len(data), room-overheadBytes), len(out)
		out = append(slices.Grow(out, overheadBytes+n), magic...)
		out = binary.BigEndian.AppendUint32(out, key.id)
		out = binary.BigEndian.AppendUint64(out, uint64(at.plain))
		out = binary.BigEndian.AppendUint16(out, uint16(n))
		out = binary.BigEndian.AppendUint32(out, headerSum(out[start:]))
		out = out[:len(out)+nonceBytes]
		header, nonce := out[start:start+headerBytes], out[start+headerBytes:]
		_, _ = rand.Read(nonce) // never fails
		out = key.aead.Seal(out, nonce, data[:n], header)

		data = data[n:]
		at.plain += int64(n)
	}
	return out
}

// decryptInto fills out with the plain bytes of a segment from an offset on. It may overwrite the segment in
// pages.
func (c *Cipher) decryptInto(out, pages []byte, s segment, offset int64) error {
	aead := c.find(s.key)
	if aead == nil {
		return ErrChanged
	}

	stored := pages[s.at:s.storedEnd()]
	header, nonce, sealed := stored[:headerBytes], stored[headerBytes:][:nonceBytes], stored[headerBytes+nonceBytes:]
	isWhole, into := len(out) == s.length, sealed[:0]
	if isWhole {
		into = out[:0]
	}
	plain, err := aead.Open(into, nonce, sealed, header)
	switch {
	case err != nil:
		return &gapError{offset, offset + int64(len(out))}
	case !isWhole:
		copy(out, plain[offset-s.offset:])
	}
	return nil
}

// readAt implements io.ReaderAt for the plain file that is stored in from.
func (c *Cipher) readAt(from io.ReaderAt, b []byte, offset int64) (int, error) {
	batch := borrowBatch()
	defer batches.Put(batch)

	done, want := offset, offset+int64(len(b)) // b is filled up to done
	advance := func(to int64) []byte {
		part := b[done-offset : to-offset]
		done = to
		return part
	}

	endsWithSegment := true // whether the latest read ended with a complete segment
	for stored := offset / pageDataBytes * pageBytes; done < want; {
		pages := batch[:min((want-done)/pageDataBytes+2, batchPages)*pageBytes]
		n, err := from.ReadAt(pages, stored)
		if err != nil && !errors.Is(err, io.EOF) {
			return int(done - offset), err
		}

		var last segment
		for s := range segmentsIn(pages[:n], stored) {
			last = s
			if s.offset > done { // the segments in the gap are damaged
				return int(done - offset), &gapError{done, min(s.offset, want)}
			}
			if start := done; done < min(s.plainEnd(), want) {
				if err := c.decryptInto(advance(min(s.plainEnd(), want)), pages, s, start); err != nil {
					return int(start - offset), err
				}
			}
			if done == want {
				return len(b), nil
			}
		}

		stored += int64(n)
		if n > 0 {
			endsWithSegment = last.length > 0 && n-last.storedEnd() <= overheadBytes
		}
		if n == len(pages) {
			if endsWithSegment {
				stored += (done - last.plainEnd()) / pageDataBytes * pageBytes
			}
			continue
		}

		if !endsWithSegment {
			end, err := findEnd(from, stored)
			if err != nil {
				return int(done - offset), err
			}
			if done < end.size() {
				return int(done - offset), &gapError{done, min(end.size(), want)}
			}
		}
		if done < want {
			return int(done - offset), io.EOF
		}
	}
	return len(b), nil
}

// fileEnd describes the end of a stored file.
type fileEnd struct {
	lastBoundary position // the end of the last complete segment
	storedBytes  int64
}

// size returns the length of the decrypted file. Stored bytes after the last complete segment are counted
// too, as the amount of data that they could hold, but unreadable. If they were left out, a file with a
// damaged end would merely appear shorter, and the damage would go unnoticed.
func (e fileEnd) size() int64 {
	size := e.lastBoundary.plain
	for at := e.lastBoundary.stored; at < e.storedBytes; {
		next := min(at-at%pageBytes+pageBytes, e.storedBytes)
		size += max(0, next-at-overheadBytes)
		at = next
	}
	return size
}

func findEnd(from io.ReaderAt, storedBytes int64) (fileEnd, error) {
	sound, _, err := findBoundary(from, storedBytes, storedBytes)
	return fileEnd{sound, storedBytes}, err
}

// findBoundary returns the end of the last encrypted segment that ends at or before offset, which is a
// position in the decrypted content. splits reports whether offset lies inside a later segment.
func findBoundary(from io.ReaderAt, storedBytes, offset int64) (at position, splits bool, err error) {
	batch := borrowBatch()
	defer batches.Put(batch)

	for end, count := storedBytes, int64(1); end > 0 && at.stored == 0; count = batchPages {
		start := max(0, (end-1)/pageBytes+1-count) * pageBytes
		n, err := from.ReadAt(batch[:end-start], start)
		if err != nil && !errors.Is(err, io.EOF) {
			return at, false, err
		}
		for s := range segmentsIn(batch[:n], start) {
			if s.plainEnd() <= offset {
				at = position{start + int64(s.storedEnd()), s.plainEnd()}
			} else if s.offset < offset {
				splits = true
			}
		}
		end = start
	}
	return at, splits, nil
}
