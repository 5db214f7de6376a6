package transfer

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/problem"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/store"
)

// A spool file is a sequence of records, one for each received object:
//
//	hash (32 bytes), size (4), size of the seal (2), the object, the seal
//
// The seal is the object's signature, if it has one. Sizes are big-endian. An object that arrived
// individually compressed is stored that way. The field for the seal's size then holds packedFlag, and the
// object is replaced by its uncompressed size (4 bytes) and the compressed data. The size field counts both.
// A reader stops at the first invalid record, such as one torn by a crash.
const (
	spoolSuffix      = ".spool"
	spoolRecordBytes = object.HashSize + 6
	spoolBufferBytes = 1 << 20

	packedFlag = 1 << 15
	// packedHeadBytes is the length of the field that precedes an object's compressed data and holds its
	// uncompressed size.
	packedHeadBytes = 4
)

// spool holds received objects, verified only against their hashes, until the repository stores them. It lets
// the next transfer resume an interrupted one, and is not needed afterwards. Several processes may share one
// folder: each writes its own file, and reads the files that it finds there.
//
// It uses memory for a write buffer, and about 30 bytes for each object.
type spool struct {
	capacityBytes int64 // remaining quota, in stored bytes
	errFull       error // returned when the quota is exceeded; nil for no quota

	fs       billy.Filesystem
	maxBytes int64
	codec    *codec

	mu    sync.Mutex
	files []billy.File // the last is own, once that exists
	// index maps the first eight bytes of a hash to a location: the file's number in the upper 16 bits, and
	// the offset in the rest. If two objects share these bytes, which takes a deliberate search, one of them
	// appears absent and is requested again.
	index map[uint64]uint64
	own   billy.File
	buf   []byte // data not yet written to own
	start int64  // the offset of buf in own
	bytes int64  // the size of all files, counted against maxBytes
}

// openSpool opens the temporary store for received objects in the root of fs, and indexes up to maxFiles
// files that earlier transfers have left there.
func openSpool(fs billy.Filesystem, maxBytes int64, maxFiles int, c *codec) (*spool, error) {
	s := &spool{fs: fs, maxBytes: maxBytes, codec: c, index: map[uint64]uint64{}}
	infos, err := durable.List(fs, "")
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("spool: %w", err)
	}
	for _, info := range infos {
		if !strings.HasSuffix(info.Name(), spoolSuffix) || !durable.IsFile(info) || len(s.files) == maxFiles {
			continue
		}
		f, err := fs.Open(info.Name())
		if errors.Is(err, os.ErrNotExist) {
			continue // another transfer has ended meanwhile
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("spool: %w", err), s.close(false))
		}
		s.files = append(s.files, f)
		s.scan(uint64(len(s.files)-1), f)
	}
	return s, nil
}

// scan reads f, a file in which received objects are saved so that an interrupted transfer can resume. It
// adds the objects to s.index, and stops at the first invalid record.
func (s *spool) scan(number uint64, f billy.File) {
	offset := int64(0)
	for {
		r, err := readRecord(f, offset)
		if err != nil {
			break
		}
		if data, err := s.plain(r); err != nil || object.Sum(data) != r.hash {
			break
		}
		s.index[prefix(r.hash)] = number<<48 | uint64(offset)
		offset += int64(spoolRecordBytes + len(r.body) + len(r.seal))
	}
	s.bytes += offset
}

func prefix(h object.Hash) uint64 { return binary.BigEndian.Uint64(h[:]) }

// errRecord is returned when a temporary file of received objects has no valid record at an offset.
var errRecord = errors.New("invalid record in the temporary transfer file")

// unreadableError returns the error for an object that a spool has, but cannot read back.
func unreadableError(h object.Hash, cause error) error {
	return problem.Explain(fmt.Errorf("%s: %w: %w", h, store.ErrNotFound, cause),
		"a temporary file of the transfer cannot be read", "check that the disk has free space, and run the command again")
}

// record is a received object in a [spool], the temporary store of a transfer.
type record struct {
	hash object.Hash
	// body is the object or, if packed is set, its uncompressed size followed by the compressed data.
	body, seal []byte
	packed     bool
}

func readRecord(f io.ReaderAt, offset int64) (record, error) {
	var head [spoolRecordBytes]byte
	if _, err := f.ReadAt(head[:], offset); err != nil {
		return record{}, err
	}
	r := record{hash: object.Hash(head[:object.HashSize])}
	size := int(binary.BigEndian.Uint32(head[object.HashSize:]))
	sealSize := int(binary.BigEndian.Uint16(head[object.HashSize+4:]))
	if sealSize == packedFlag {
		r.packed, sealSize = true, 0
	}
	if size == 0 || size > store.MaxObjectBytes || sealSize > store.MaxSealBytes || r.packed && size <= packedHeadBytes {
		return record{}, errRecord
	}
	body := make([]byte, size+sealSize)
	if n, err := f.ReadAt(body, offset+spoolRecordBytes); err != nil && n < len(body) {
		return record{}, err
	}
	r.body, r.seal = body[:size:size], body[size:]
	return r, nil
}

// unpacked splits the body of a packed record into the compressed data and the stated uncompressed size.
func (r record) unpacked() (packed []byte, sizeBytes int) {
	return r.body[packedHeadBytes:], int(binary.BigEndian.Uint32(r.body))
}

// plain returns the received object that r holds, decompressing it if necessary.
func (s *spool) plain(r record) ([]byte, error) {
	if !r.packed {
		return r.body, nil
	}
	packed, sizeBytes := r.unpacked()
	if sizeBytes > store.MaxObjectBytes {
		return nil, errRecord
	}
	return s.codec.unpack(&objects{Codec: codecOf(packed), PlainBytes: uint64(sizeBytes), Stored: packed}, nil)
}

// put adds an object whose hash has been checked.
func (s *spool) put(h object.Hash, r reply) error {
	if len(r.packed) > 0 && packedHeadBytes+len(r.packed) < len(r.data) && len(r.seal) == 0 {
		head := binary.BigEndian.AppendUint32(nil, uint32(len(r.data)))
		return s.add(h, len(r.data), packedHeadBytes+len(r.packed), packedFlag, head, r.packed)
	}
	return s.add(h, len(r.data)+len(r.seal), len(r.data), len(r.seal), r.data, r.seal)
}

// add appends a record for the object h to the [spool]. The record's header stores size and sealSize, and its
// contents are the concatenation of parts. counted is the uncompressed size, which counts against maxBytes.
func (s *spool) add(h object.Hash, counted, size, sealSize int, parts ...[]byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	counted += spoolRecordBytes
	if s.bytes+int64(counted) > s.maxBytes {
		return fmt.Errorf("%w: more than %d MiB", ErrTooLarge, s.maxBytes>>20)
	}
	for _, part := range parts {
		s.capacityBytes -= int64(len(part))
	}
	if s.errFull != nil && s.capacityBytes < 0 {
		return s.errFull
	}
	if s.own == nil {
		if err := s.createFile(); err != nil {
			return fmt.Errorf("spool: %w", err)
		}
	}
	if len(s.buf)+counted > spoolBufferBytes {
		if err := s.flush(); err != nil {
			return err
		}
	}
	s.index[prefix(h)] = uint64(len(s.files)-1)<<48 | uint64(s.start+int64(len(s.buf)))
	s.buf = append(s.buf, h[:]...)
	s.buf = binary.BigEndian.AppendUint32(s.buf, uint32(size))
	s.buf = binary.BigEndian.AppendUint16(s.buf, uint16(sealSize))
	for _, part := range parts {
		s.buf = append(s.buf, part...)
	}
	s.bytes += int64(counted)
	return nil
}

// createFile creates the file that this spool writes to.
func (s *spool) createFile() error {
	var name [8]byte
	_, _ = rand.Read(name[:]) // rand.Read never fails
	f, err := s.fs.OpenFile(hex.EncodeToString(name[:])+spoolSuffix, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	s.own, s.files = f, append(s.files, f)
	return nil
}

func (s *spool) flush() error {
	n, err := s.own.Write(s.buf)
	if err != nil {
		// After a failed write, the file no longer matches the index of its objects, so refuse all further
		// objects.
		s.maxBytes = 0
		return fmt.Errorf("spool: %w", err)
	}
	s.start += int64(n)
	s.buf = s.buf[:0]
	return nil
}

// get returns an object and its seal, or store.ErrNotFound. The caller owns the bytes, and must check the
// hash, because the file may have been damaged or changed.
func (s *spool) get(ctx context.Context, h object.Hash) (data, seal []byte, err error) {
	r, err := s.read(ctx, h)
	if err != nil {
		return nil, nil, err
	}
	if data, err = s.plain(r); err != nil {
		return nil, nil, unreadableError(h, err)
	}
	return data, r.seal, nil
}

// packed returns the compressed form in which an object arrived, and its uncompressed size. It returns nil if
// the object was not compressed individually.
func (s *spool) packed(ctx context.Context, h object.Hash) (packed []byte, sizeBytes int) {
	if r, err := s.read(ctx, h); err == nil && r.packed {
		return r.unpacked()
	}
	return nil, 0
}

func (s *spool) read(ctx context.Context, h object.Hash) (record, error) {
	if err := ctx.Err(); err != nil {
		return record{}, err
	}
	s.mu.Lock()
	location, ok := s.index[prefix(h)]
	var f io.ReaderAt
	offset := int64(location & (1<<48 - 1))
	if ok {
		f = s.files[location>>48]
		if f == s.own && offset >= s.start {
			if err := s.flush(); err != nil {
				s.mu.Unlock()
				return record{}, err
			}
		}
	}
	s.mu.Unlock()
	if !ok {
		return record{}, fmt.Errorf("%s: %w", h, store.ErrNotFound)
	}
	r, err := readRecord(f, offset)
	if err == nil && r.hash != h {
		err = errRecord
	}
	if err != nil {
		return record{}, unreadableError(h, err)
	}
	return r, nil
}

func (s *spool) has(h object.Hash) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok := s.index[prefix(h)]
	return ok
}

// close closes the spool's files. If keep is set they stay for the next transfer; otherwise they are removed.
func (s *spool) close(keep bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var err error
	if keep && s.own != nil && s.maxBytes > 0 {
		err = s.flush()
	}
	for _, f := range s.files {
		name := f.Name()
		err = errors.Join(err, f.Close())
		if keep {
			continue
		}
		if removed := s.fs.Remove(baseName(name)); !errors.Is(removed, os.ErrNotExist) {
			err = errors.Join(err, removed)
		}
	}
	s.files, s.own, s.index = nil, nil, map[uint64]uint64{}
	return err
}

// baseName returns the last element of a file's name. Some file systems report a file's name as a full path.
func baseName(name string) string { return name[strings.LastIndexAny(name, "/\\")+1:] }
