package transfer

import (
	"fmt"

	"github.com/klauspost/compress/zstd"

	"aergo/repo/store"
	"aergo/repo/store/compress"
)

const (
	// partBytes is the uncompressed size at which an objects message is sent.
	partBytes = 512 << 10
	// maxPartBytes bounds the payload of a message that carries objects. In the worst case, the payload is
	// one byte short of partBytes when an object and a seal of maximum size are added.
	maxPartBytes = partBytes + store.MaxObjectBytes + store.MaxSealBytes
	// packFromBytes is the smallest payload that is worth compressing.
	packFromBytes = 128
)

// Encodings of the payload of an objects message.
const (
	codecPlain   = 0
	codecZstd    = 1
	codecColumns = 2
)

// codecOf returns the payload encoding for an object that is already in the compressed form in which a store
// holds it.
func codecOf(packed []byte) uint64 {
	if compress.HowPacked(packed) == compress.Columns {
		return codecColumns
	}
	return codecZstd
}

// lackingSeal is a marker that is sent in place of the seal (signature) of an object that is missing because
// the repository is shallow. The requester can often do without such an object, so the conversation
// continues.
const lackingSeal = "L"

// objects is the message that carries some of the objects requested by a want, in the order of the request.
type objects struct {
	// Sizes has two numbers for each object: its size, or 0 if it is missing, and the size of its seal.
	Sizes      []uint64
	Codec      uint64
	PlainBytes uint64
	// Stored is the payload in the encoding Codec: the objects, each followed by its seal.
	Stored []byte
}

func (m *objects) fields(c *coder) {
	c.begin(numberObjects, 5)
	c.List(&m.Sizes, 2*maxWant, c.Uint)
	c.check(len(m.Sizes) > 0 && len(m.Sizes)%2 == 0, "%d sizes", len(m.Sizes))
	total := uint64(0)
	for i, size := range m.Sizes {
		limit := uint64(store.MaxObjectBytes)
		if i%2 == 1 {
			limit = store.MaxSealBytes
			if m.Sizes[i-1] == 0 {
				limit = uint64(len(lackingSeal))
			}
		}
		c.check(size <= limit, "the size of an object or a seal is above the limit")
		total += size
	}

	c.UintMax(&m.Codec, codecColumns)
	c.UintMax(&m.PlainBytes, maxPartBytes)
	c.Bytes(&m.Stored, maxPartBytes)
	c.check(total == m.PlainBytes, "sizes account for %d of %d plain bytes", total, m.PlainBytes)
	stored := uint64(len(m.Stored))
	fits := m.Codec == codecPlain && stored == m.PlainBytes || m.Codec != codecPlain && stored < m.PlainBytes
	c.check(fits, "%d bytes stored for %d plain bytes", stored, m.PlainBytes)
}

// codec compresses and decompresses. It is safe for concurrent use.
type codec struct {
	encoder *zstd.Encoder
	decoder compress.Codec
}

func newCodec() (*codec, error) {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderCRC(false),
		zstd.WithSingleSegment(true), zstd.WithWindowSize(1<<20))
	if err != nil {
		return nil, fmt.Errorf("zstd encoder: %w", err)
	}
	return &codec{encoder, compress.New(false, true, maxPartBytes)}, nil
}

// pack sets the payload of m to plain, compressed into scratch if that makes it smaller. It returns the
// scratch buffer for reuse.
func (c *codec) pack(m *objects, plain, scratch []byte) []byte {
	m.Codec, m.PlainBytes, m.Stored = codecPlain, uint64(len(plain)), plain
	if len(plain) < packFromBytes {
		return scratch
	}
	scratch = c.encoder.EncodeAll(plain, scratch[:0])
	if len(scratch) < len(plain) {
		m.Codec, m.Stored = codecZstd, scratch
	}
	return scratch
}

// unpack returns the decompressed payload of m, in scratch if that is large enough. It allocates at most
// m.PlainBytes, which decoding has already bounded.
func (c *codec) unpack(m *objects, scratch []byte) ([]byte, error) {
	how := byte(compress.Zstd)
	switch m.Codec {
	case codecPlain:
		return m.Stored, nil
	case codecColumns:
		how = compress.Columns
	}
	plain, err := c.decoder.Decompress(scratch, how, int(m.PlainBytes), m.Stored)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	return plain, nil
}
