package wal

import (
	"bytes"
	"encoding/binary"

	"aergo/internal/bitrot"
)

// Salvage returns the readable frames (checksummed records) of a damaged log file. bits counts the frames in
// which it has corrected a flipped bit, and lostBytes the bytes that it has skipped.
func Salvage(data []byte) (frames [][]byte, bits int, lostBytes int64) {
	for len(data) > 0 {
		if payload, size := Next(data); payload != nil {
			frames, data = append(frames, data[:size]), data[size:]
			continue
		}
		if frame := fixBitFlip(data); frame != nil {
			bits++
			frames, data = append(frames, frame), data[len(frame):]
			continue
		}
		next := FindNextFrame(data)
		if next < 0 {
			next = len(data)
		}
		lostBytes += int64(next)
		data = data[next:]
	}
	return frames, bits, lostBytes
}

// fixBitFlip returns the first frame of data with one bit flipped so that its checksum matches, or nil if
// there is no such bit.
func fixBitFlip(data []byte) []byte {
	if len(data) <= HeadBytes {
		return nil
	}
	for bit := range HeadBytes * 8 {
		flip := bitrot.Flip{At: bit / 8, Mask: 1 << (bit % 8)}
		flip.Undo(data)
		payload, size := Next(data)
		frame := bytes.Clone(data[:size])
		flip.Undo(data)
		if payload != nil {
			return frame
		}
	}
	n := int(binary.BigEndian.Uint32(data))
	if n <= 0 || n > len(data)-HeadBytes {
		return nil
	}
	frame := bytes.Clone(data[:HeadBytes+n])
	flip, ok := bitrot.Find(frame[HeadBytes:], binary.BigEndian.Uint32(data[4:]))
	if !ok {
		return nil
	}
	flip.Undo(frame[HeadBytes:])
	return frame
}
