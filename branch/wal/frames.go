// Package wal has the files in which pools and inboxes are kept: runs of frames that are appended, each
// with its length (4 bytes, big-endian) and the CRC-32C of its payload (4 bytes) before it.
//
// It refuses to mistake durable data for the torn tail of a failed write: a note beside the files records
// their durable length.
package wal

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
)

const (
	// HeadBytes is what a frame has before its payload.
	HeadBytes = 8
	// MaxBytes bounds a payload.
	MaxBytes = 64 << 20
)

func checksum(data []byte) uint32 { return crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)) }

// Next returns the payload of the first frame, and the size of the whole frame; nil at the end or if it is
// not whole.
func Next(data []byte) (payload []byte, size int) {
	if len(data) < HeadBytes {
		return nil, 0
	}
	n := binary.BigEndian.Uint32(data)
	if n == 0 || n > MaxBytes || int(n) > len(data)-HeadBytes {
		return nil, 0
	}
	payload = data[HeadBytes : HeadBytes+n]
	if checksum(payload) != binary.BigEndian.Uint32(data[4:]) {
		return nil, 0
	}
	return payload, HeadBytes + int(n)
}

// Append appends a frame.
func Append(dst, payload []byte) []byte {
	dst = slices.Grow(dst, HeadBytes+len(payload))
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(payload)))
	dst = binary.BigEndian.AppendUint32(dst, checksum(payload))
	return append(dst, payload...)
}

// Following returns where, behind the first byte, the next whole frame begins; -1 if there is none.
func Following(data []byte) int {
	for i := 1; i < len(data)-HeadBytes; i++ {
		// A payload begins with an array, which spares most checksums.
		if data[i+HeadBytes]&majorArray != majorArray {
			continue
		}
		if payload, _ := Next(data[i:]); payload != nil {
			return i
		}
	}
	return -1
}

// majorArray marks the first byte of an encoded array.
const majorArray = 0x80
