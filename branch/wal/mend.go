package wal

import (
	"bytes"
	"encoding/binary"

	"aergo/internal/bitrot"
)

// Readable returns the frames that can be read in a damaged file. It corrects frames with one flipped bit,
// and counts them. lostBytes is the rest.
func Readable(data []byte) (frames [][]byte, bits int, lostBytes int64) {
	for len(data) > 0 {
		if payload, size := Next(data); payload != nil {
			frames, data = append(frames, data[:size]), data[size:]
			continue
		}
		if frame := mend(data); frame != nil {
			bits++
			frames, data = append(frames, frame), data[len(frame):]
			continue
		}
		next := Following(data)
		if next < 0 {
			next = len(data)
		}
		lostBytes += int64(next)
		data = data[next:]
	}
	return frames, bits, lostBytes
}

// mend returns the first frame with one bit changed so that its checksum fits, nil if there is no such bit.
func mend(data []byte) []byte {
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
	if n == 0 || n > len(data)-HeadBytes {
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
