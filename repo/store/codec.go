package store

import (
	"errors"
	"fmt"
	"slices"

	"aergo/repo/store/compress"
	"aergo/repo/store/packfile"
)

// codec reads the frames of packs.
type codec struct{ compress.Codec }

func newCodec(o Options) codec {
	return codec{compress.New(o.Quick, o.Columns, packfile.MaxFramePlainBytes)}
}

// decodeFrame checks and decompresses the bytes of a whole frame.
func (c codec) decodeFrame(b []byte) (*packfile.Frame, error) { return c.decodeFrameInto(b, nil) }

// decodeFrameOver is like decodeFrame, but avoids allocations. An uncompressed payload stays inside b. A
// compressed payload is decompressed into *memory, which grows as needed.
func (c codec) decodeFrameOver(b []byte, memory *[]byte) (*packfile.Frame, error) {
	head, entries, err := checkFrame(b)
	if err != nil {
		return nil, err
	}
	if head.Codec == packfile.CodecRaw {
		return packfile.NewFrame(entries, slices.Clip(payloadOf(head, b))), nil
	}

	plain, err := c.Decompress(*memory, head.Codec, head.PlainBytes, payloadOf(head, b))
	if err != nil {
		return nil, err
	}
	if cap(plain) > cap(*memory) {
		*memory = plain
	}
	return packfile.NewFrame(entries, plain), nil
}

// payloadOf returns the stored payload inside the bytes of a whole frame.
func payloadOf(head packfile.FrameHeader, b []byte) []byte {
	return b[head.HeadBytes() : len(b)-packfile.ChecksumBytes]
}

// checkFrame checks the bytes of a whole frame, and returns its header and its directory.
func checkFrame(b []byte) (packfile.FrameHeader, []packfile.DirEntry, error) {
	f, err := packfile.DecodeFrameHeader(b)
	if err != nil {
		return f, nil, err
	}
	if len(b) != f.FrameBytes() {
		return f, nil, fmt.Errorf("frame of %d bytes, its header says %d", len(b), f.FrameBytes())
	}
	if !packfile.FrameChecksumMatches(b) {
		return f, nil, errors.New("checksum of the frame does not match")
	}
	entries, err := packfile.DecodeDirectory(f, b[:f.HeadBytes()])
	return f, entries, err
}

// decodeFrameInto is like decodeFrame, but decompresses the payload into memory if it fits.
func (c codec) decodeFrameInto(b, memory []byte) (*packfile.Frame, error) {
	f, entries, err := checkFrame(b)
	if err != nil {
		return nil, err
	}
	plain, err := c.Decompress(memory, f.Codec, f.PlainBytes, payloadOf(f, b))
	if err != nil {
		return nil, err
	}
	return packfile.NewFrame(entries, plain), nil
}
