// Package wal implements the write-ahead logs that hold pending transactions and submitted batches.
// A network node's journal is a single file of the same frames.
//
// A log is a folder of numbered files. A file is a sequence of frames, each consisting of the payload's
// length (4 bytes, big-endian), its CRC-32C (4 bytes) and the payload.
//
// An unreadable frame at the end is a torn tail, the remains of a write that never succeeded. Readers ignore
// it, and the next append truncates it. An unreadable frame is damage if another frame follows it, or if it
// lies within the durable length that a separate file records.
package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"aergo/repo/object"
)

const (
	// HeadBytes is the size of a frame's header.
	HeadBytes = 8
	// MaxBytes bounds the payloads that are written to a Log.
	MaxBytes = 64 << 20
)

func checksum(data []byte) uint32 { return crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)) }

// Next returns the payload and total size of the first frame in data, or nil if there is no intact frame.
func Next(data []byte) (payload []byte, size int) {
	if len(data) < HeadBytes {
		return nil, 0
	}
	n := binary.BigEndian.Uint32(data)
	if n == 0 || int64(n) > int64(len(data)-HeadBytes) {
		return nil, 0
	}
	payload = data[HeadBytes:][:n]
	if checksum(payload) != binary.BigEndian.Uint32(data[4:]) {
		return nil, 0
	}
	return payload, HeadBytes + int(n)
}

// Append appends to dst a frame whose payload consists of parts.
func Append(dst []byte, parts ...[]byte) []byte {
	size, sum := 0, uint32(0)
	for _, part := range parts {
		size, sum = size+len(part), crc32.Update(sum, crc32.MakeTable(crc32.Castagnoli), part)
	}
	dst = binary.BigEndian.AppendUint32(slices.Grow(dst, HeadBytes+size), uint32(size))
	dst = binary.BigEndian.AppendUint32(dst, sum)
	for _, part := range parts {
		dst = append(dst, part...)
	}
	return dst
}

// FindNextFrame returns the offset of the first intact frame after the first byte of data, or -1.
func FindNextFrame(data []byte) int {
	for i := 1; i < len(data)-HeadBytes; i++ {
		// Every payload begins with an array header, so most offsets can be ruled out without computing a
		// checksum.
		if data[i+HeadBytes]&majorMask != majorArray {
			continue
		}
		if payload, _ := Next(data[i:]); payload != nil {
			return i
		}
	}
	return -1
}

// The first byte of an encoded array has the bits majorArray under majorMask.
const majorMask, majorArray = 0xe0, 0x80

// EachFrame calls take with the payload of each frame, up to the end or a torn tail, and returns the length
// of these frames. It reports damage, and any error from take but object.ErrLater, by wrapping errDamaged.
func EachFrame(data []byte, errDamaged error, take func(payload []byte) error) (lengthBytes int64, err error) {
	for {
		rest := data[lengthBytes:]
		payload, size := Next(rest)
		if payload == nil {
			if FindNextFrame(rest) >= 0 {
				return 0, fmt.Errorf("%w at byte %d: a frame in the middle of the file is unreadable", errDamaged, lengthBytes)
			}
			return lengthBytes, nil
		}
		if err := take(payload); errors.Is(err, object.ErrLater) {
			return 0, fmt.Errorf("at byte %d: %w", lengthBytes, err)
		} else if err != nil {
			return 0, fmt.Errorf("%w at byte %d: %w", errDamaged, lengthBytes, err)
		}
		lengthBytes += int64(size)
	}
}
