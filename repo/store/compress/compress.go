// Package compress compresses and decompresses the payloads of pack frames, with zstd, with S2, or column by
// column.
package compress

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"

	"aergo/repo/store/compress/columns"
)

// How a payload is stored.
const (
	Raw  = 0
	Zstd = 1
	S2   = 2
	// Columns is what package columns makes of a payload, behind columnsMark as one zstd frame after the
	// other.
	Columns = 3
)

// columnsMark tells a payload in columns from a zstd frame, which begins with another byte.
const columnsMark = 'C'

// HowPacked returns how a payload is compressed that is Zstd or Columns.
func HowPacked(stored []byte) byte {
	if len(stored) > 0 && stored[0] == columnsMark {
		return Columns
	}
	return Zstd
}

// Codec compresses and decompresses payloads. Its halves are made when first needed, as
// many commands only read, or neither read nor write. It is safe for concurrent use.
type Codec struct {
	encoder  *encoders // of small frames
	thorough *encoders // of large ones
	light    *encoders // of large ones, for CompressLightly
	decoder  func() (*zstd.Decoder, error)
	quick    bool         // S2 instead of any
	columns  bool         // for large payloads that have some
	dense    *atomic.Bool // whether the last payload that S2 was given did not become smaller
}

// ThoroughBytes is the plain size from which a frame is compressed at a higher level. Such a frame is a
// single large object, like the chunks of an import: it is written once, seldom read, and half of an import's
// size.
const ThoroughBytes = 64 << 10

// Concurrency is the number of payloads that can be compressed at the same time.
const Concurrency = 2

// New returns a codec for payloads of so many plain bytes at most. A quick one compresses at a gigabyte a
// second, and half as well. One with columns makes two thirds of what others make of large records, which
// programs before these cannot read.
//
// The fastest level is within 2% of the ratio of the default one on small frames; on large ones the better
// level saves 4 to 5%.
func New(quick, columns bool, maxBytes uint64) Codec {
	return Codec{
		quick: quick, columns: columns, dense: new(atomic.Bool),
		encoder:  newEncoders(zstd.SpeedFastest, false),
		thorough: newEncoders(zstd.SpeedBetterCompression, false),
		light:    newEncoders(zstd.SpeedFastest, true),
		decoder: sync.OnceValues(func() (*zstd.Decoder, error) {
			return zstd.NewReader(nil, zstd.WithDecoderConcurrency(0), zstd.WithDecoderMaxMemory(maxBytes),
				zstd.WithDecodeAllCapLimit(true))
		}),
	}
}

// encoders are Concurrency encoders, of which most processes need one: they compress a frame or two, and each
// takes a quarter of a megabyte.
type encoders [Concurrency]struct {
	busy atomic.Bool
	get  func() (*zstd.Encoder, error)
}

func newEncoders(level zstd.EncoderLevel, withChecksum bool) *encoders {
	all := &encoders{}
	for i := range all {
		all[i].get = sync.OnceValues(func() (*zstd.Encoder, error) {
			// With less memory means buffers that grow.
			return zstd.NewWriter(nil, zstd.WithEncoderLevel(level), zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true),
				zstd.WithEncoderCRC(withChecksum), zstd.WithSingleSegment(true), zstd.WithAllLitEntropyCompression(true),
				zstd.WithWindowSize(1<<20))
		})
	}
	return all
}

// encode appends the compressed payload to out.
func (all *encoders) encode(plain, out []byte) ([]byte, error) {
	free := &all[0] // where there is none, this one is waited for
	for i := range all {
		if all[i].busy.CompareAndSwap(false, true) {
			free = &all[i]
			defer free.busy.Store(false)
			break
		}
	}
	encoder, err := free.get()
	if err != nil {
		return nil, fmt.Errorf("zstd encoder: %w", err)
	}
	return encoder.EncodeAll(plain, out), nil
}

// Compress returns the payload as it is to be stored: compressed into scratch, or plain
// itself if that is not smaller.
func (c Codec) Compress(plain, scratch []byte) (byte, []byte, error) {
	return c.compress(c.thorough, plain, scratch)
}

// CompressLightly is like Compress, but uses the fastest level for large payloads too. That takes a third of
// the time, and 4 to 8% more space. IsLight recognizes the result.
func (c Codec) CompressLightly(plain, scratch []byte) (byte, []byte, error) {
	return c.compress(c.light, plain, scratch)
}

// LightPrefixBytes is how much of a stored payload IsLight needs.
const LightPrefixBytes = 6

// IsLight reports whether a payload that begins with stored would become smaller with Compress. A zstd frame
// does not record its level, so CompressLightly marks its frames by giving them a checksum.
func IsLight(how byte, stored []byte) bool {
	const descriptorAt, checksumFlag = 4, 1 << 2 // RFC 8878, section 3.1.1.1.1
	if how != Zstd && how != Columns || len(stored) < LightPrefixBytes {
		return false
	}
	if how == Columns {
		stored = stored[1:]
	}
	return stored[descriptorAt]&checksumFlag != 0
}

// compress is Compress with the given encoders for large payloads.
func (c Codec) compress(large *encoders, plain, scratch []byte) (byte, []byte, error) {
	if c.quick {
		how, stored := c.CompressFast(plain, scratch)
		return how, stored, nil
	}
	with := c.encoder
	if len(plain) >= ThoroughBytes {
		with = large
		if c.columns {
			if stored, err := large.encodeColumns(plain, scratch[:0]); stored != nil || err != nil {
				return Columns, stored, err
			}
		}
	}
	stored, err := with.encode(plain, scratch[:0])
	if err != nil {
		return 0, nil, err
	}
	if len(stored) < len(plain) {
		return Zstd, stored, nil
	}
	return Raw, plain, nil
}

// encodeColumns appends the payload to out, compressed column by column. It returns nil if it has none, or
// does not become smaller.
func (all *encoders) encodeColumns(plain, out []byte) ([]byte, error) {
	memory := splits.Get().(*[]byte)
	defer splits.Put(memory)
	split, cuts := columns.Split((*memory)[:0], plain)
	if split == nil {
		return nil, nil
	}
	*memory = split
	out = append(out, columnsMark)
	at := 0
	for _, to := range append(cuts, len(split)) {
		if to == at {
			continue
		}
		var err error
		if out, err = all.encode(split[at:to], out); err != nil {
			return nil, err
		}
		at = to
	}
	if len(out) >= len(plain) {
		return nil, nil
	}
	return out, nil
}

// splits has memory for payloads in columns.
var splits = sync.Pool{New: func() any { return new([]byte) }}

// CompressFast is like Compress, but runs at a gigabyte a second and compresses half as well.
func (c Codec) CompressFast(plain, scratch []byte) (byte, []byte) {
	// What does not compress comes many times in a row, as the pieces of a film do. An estimate copies
	// nothing.
	if c.dense.Load() && s2.EstimateBlockSize(plain) < 0 {
		return Raw, plain
	}
	stored := s2.Encode(scratch[:cap(scratch)], plain)
	c.dense.Store(len(stored) >= len(plain))
	if len(stored) < len(plain) {
		return S2, stored
	}
	return Raw, plain
}

// zstdSlackBytes is the spare capacity with which the zstd decoder copies whole words instead of exact
// lengths, which is faster.
const zstdSlackBytes = 32

// Decompress returns the plain payload, in memory if that is enough. It fails if that has another size.
func (c Codec) Decompress(memory []byte, how byte, plainBytes int, stored []byte) ([]byte, error) {
	capacity := plainBytes
	if how == Zstd {
		capacity += zstdSlackBytes
	}
	plain := memory[:0:min(capacity, cap(memory))]
	if cap(plain) < plainBytes {
		plain = make([]byte, 0, capacity)
	}
	if how == Raw {
		return append(plain, stored...), nil
	}
	var err error
	switch how {
	case S2:
		plain, err = decompressS2(plain, stored)
	case Columns:
		plain, err = c.joinColumns(plain, stored)
	default:
		plain, err = c.decompressZstd(plain, stored)
	}
	if err != nil {
		return nil, fmt.Errorf("payload does not decompress: %w", err)
	}
	if len(plain) != plainBytes {
		return nil, errors.New("payload does not decompress to the size in its header")
	}
	return plain, nil
}

// joinColumns fills the capacity of plain with a payload that is stored in columns.
func (c Codec) joinColumns(plain, stored []byte) ([]byte, error) {
	memory := splits.Get().(*[]byte)
	defer splits.Put(memory)
	*memory = slices.Grow((*memory)[:0], columns.MaxBytes(cap(plain)))
	if HowPacked(stored) != Columns {
		return nil, errors.New("invalid column data")
	}
	split, err := c.decompressZstd(*memory, stored[1:])
	if err != nil {
		return nil, err
	}
	return columns.Join(plain, split, cap(plain))
}

func (c Codec) decompressZstd(plain, stored []byte) ([]byte, error) {
	decoder, err := c.decoder()
	if err != nil {
		return nil, err
	}
	return decoder.DecodeAll(stored, plain)
}

// decompressS2 fills the capacity of plain, and takes no more memory than that.
func decompressS2(plain, stored []byte) ([]byte, error) {
	if n, err := s2.DecodedLen(stored); err != nil || n != cap(plain) {
		return nil, fmt.Errorf("it is of %d bytes: %w", n, errors.Join(err, s2.ErrCorrupt))
	}
	return s2.Decode(plain[:cap(plain)], stored)
}
