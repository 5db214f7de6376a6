package index

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"sort"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// An index file holds entries in ascending order, each marked as present or removed:
//
//	blocks      for each entry: the length of the prefix shared with the previous entry of the block; twice
//	            the length of the remaining bytes, plus one if the entry is removed; the remaining bytes
//	directory   for each block: its length, its checksum, the length of its first entry, that entry
//	trailer     the hash of the file's definition and name; the number of entries and the length of the
//	            directory, in eight bytes each; the checksum of the directory and these fields, in four
//
// Other numbers are unsigned varints. Checksums are CRC-32 (IEEE), and fixed-length numbers are big-endian.
const (
	blockBytes   = 8 << 10
	trailerBytes = object.HashSize + 8 + 8 + 4
)

// errDamaged says that an index file is corrupt.
var errDamaged = errors.New("an index file is damaged")

// entry is an index entry, or a marker that the entry has been removed.
type entry struct {
	bytes     []byte
	isRemoved bool
}

// entryIterator yields entries in ascending order. Each is valid until the next call. At the end it returns
// an entry whose bytes are nil.
type entryIterator func() (entry, error)

// writeFile writes an index file with the entries of next. seal is a hash that identifies the file; it is
// stored in the trailer, and opening the file requires the same hash.
func writeFile(to io.Writer, seal object.Hash, next entryIterator) error {
	w := bufio.NewWriterSize(to, 16*blockBytes)
	var block, directory, first, last []byte
	endBlock := func() {
		directory = binary.AppendUvarint(directory, uint64(len(block)))
		directory = binary.AppendUvarint(directory, uint64(crc32.ChecksumIEEE(block)))
		directory = append(binary.AppendUvarint(directory, uint64(len(first))), first...)
		_, _ = w.Write(block) // Flush returns any write error
		block, last = block[:0], last[:0]
	}

	count := uint64(0)
	for ; ; count++ {
		e, err := next()
		if err != nil {
			return err
		}
		if e.bytes == nil {
			break
		}
		if len(block) == 0 {
			first = append(first[:0], e.bytes...)
		}
		block = appendPrefixCompressed(block, last, e)
		last = append(last[:0], e.bytes...)
		if len(block) >= blockBytes {
			endBlock()
		}
	}
	if len(block) > 0 {
		endBlock()
	}

	length := uint64(len(directory))
	end := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(append(directory, seal[:]...), count), length)
	_, _ = w.Write(binary.BigEndian.AppendUint32(end, crc32.ChecksumIEEE(end)))
	return w.Flush()
}

// appendPrefixCompressed appends e to a block, omitting the prefix that it shares with the previous entry,
// last.
func appendPrefixCompressed(block, last []byte, e entry) []byte {
	shared := 0
	for shared < len(last) && shared < len(e.bytes) && last[shared] == e.bytes[shared] {
		shared++
	}
	rest := 2 * uint64(len(e.bytes)-shared)
	if e.isRemoved {
		rest++
	}
	return append(binary.AppendUvarint(binary.AppendUvarint(block, uint64(shared)), rest), e.bytes[shared:]...)
}

// file is an open index file.
type file struct {
	disk   billy.File
	count  uint64 // number of entries
	blocks []block
}

// block describes one contiguous group of entries in an index file, as the file's table of contents lists it.
type block struct {
	offset, length uint64
	sum            uint64
	first          []byte
}

// openFile opens an index file, and reads its table of contents.
func openFile(path string, seal object.Hash, cipher *crypt.Cipher) (*file, error) {
	disk, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	f := &file{disk: cipher.WrapFile(durable.FileOf(disk))}
	if !f.readDirectory(seal) {
		f.close()
		return nil, errDamaged
	}
	return f, nil
}

func (f *file) close() {
	if f != nil {
		_ = f.disk.Close() // nothing was written
	}
}

// readDirectory loads the file's directory, and reports whether it and the trailer are valid.
func (f *file) readDirectory(seal object.Hash) bool {
	size, err := f.disk.Seek(0, io.SeekEnd)
	if err != nil || size < trailerBytes {
		return false
	}
	before := uint64(size - trailerBytes)
	var trailer [trailerBytes]byte
	if _, err := f.disk.ReadAt(trailer[:], int64(before)); err != nil || !bytes.HasPrefix(trailer[:], seal[:]) {
		return false
	}

	numbers := trailer[object.HashSize:]
	length, sum := binary.BigEndian.Uint64(numbers[8:]), binary.BigEndian.Uint32(numbers[16:])
	f.count = binary.BigEndian.Uint64(numbers)
	if length > before {
		return false
	}
	directory := make([]byte, length)
	if _, err := f.disk.ReadAt(directory, int64(before-length)); err != nil {
		return false
	}
	if crc32.Update(crc32.ChecksumIEEE(directory), crc32.IEEETable, trailer[:trailerBytes-4]) != sum {
		return false
	}

	r, left := reader{rest: directory}, before-length
	for len(r.rest) > 0 {
		b := block{offset: before - length - left, length: r.number(), sum: r.number(), first: r.take(r.number())}
		if b.length > left {
			return false
		}
		f.blocks, left = append(f.blocks, b), left-b.length
	}
	return !r.failed && left == 0
}

// entriesFrom returns an iterator over the entries that are not less than least. A nil file has no entries.
func (f *file) entriesFrom(least []byte) entryIterator {
	if f == nil {
		return iterate(nil)
	}
	at := max(sort.Search(len(f.blocks), func(i int) bool { return bytes.Compare(f.blocks[i].first, least) > 0 })-1, 0)

	var r reader
	var data, last []byte
	return func() (entry, error) {
		for {
			if len(r.rest) == 0 {
				if at == len(f.blocks) {
					return entry{}, nil
				}
				var err error
				if data, err = f.readBlock(data, f.blocks[at]); err != nil {
					return entry{}, err
				}
				r.rest, last, at = data, last[:0], at+1
			}

			shared, rest := r.number(), r.number()
			own := r.take(rest / 2)
			if r.failed || shared > uint64(len(last)) || len(own) == 0 {
				return entry{}, errDamaged
			}
			last = append(last[:shared], own...)
			if least == nil || bytes.Compare(last, least) >= 0 {
				least = nil
				return entry{last, rest%2 == 1}, nil
			}
		}
	}
}

// readBlock reads a block into a buffer.
func (f *file) readBlock(buf []byte, b block) ([]byte, error) {
	buf = append(buf[:0], make([]byte, b.length)...)
	if _, err := f.disk.ReadAt(buf, int64(b.offset)); err != nil || uint64(crc32.ChecksumIEEE(buf)) != b.sum {
		return nil, errDamaged
	}
	return buf, nil
}

// reader decodes varints and bytes from a buffer. After a failure it sets failed and is empty.
type reader struct {
	rest   []byte
	failed bool
}

func (r *reader) number() uint64 {
	n, size := binary.Uvarint(r.rest)
	if size <= 0 {
		r.rest, r.failed = nil, true
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *reader) take(n uint64) []byte {
	if n > uint64(len(r.rest)) {
		r.rest, r.failed = nil, true
		return nil
	}
	taken := r.rest[:n:n]
	r.rest = r.rest[n:]
	return taken
}
