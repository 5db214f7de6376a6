// Package spill keeps work that outgrows memory in a temporary file. The file has no name, so that nothing is
// left of it however the process ends.
package spill

import (
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"sync"

	"github.com/klauspost/compress/s2"

	"aergo/internal/hint"
	"aergo/repo/crypt"
)

// A File is a list of records. It is created on first use, and is safe for concurrent use.
type File struct {
	cipher *crypt.Cipher // may be nil

	mu       sync.Mutex
	file     *os.File
	end      int64
	packed   []byte // memory for the next record
	isLinked bool   // the system could not remove the file while it is open
}

// NewFile returns an empty file. cipher is that of the repository whose data it takes, and may be nil.
func NewFile(cipher *crypt.Cipher) *File { return &File{cipher: cipher} }

// Extent is the place of a record in a File.
type Extent struct {
	offset        int64
	bytes, crcSum uint32
}

func explain(err error) error {
	return hint.With(fmt.Errorf("keep a large transaction in a temporary file: %w", err),
		"free some space, or set TMPDIR to a folder on a larger disk, and start aergo sql or the merge again")
}

// create makes the file, and removes its name so that it ends with the process.
func (f *File) create() (err error) {
	if os.TempDir() == "/tmp" { // which may itself be in memory
		f.file, _ = os.CreateTemp("/var/tmp", "aergo-*")
	}
	if f.file == nil {
		if f.file, err = os.CreateTemp("", "aergo-*"); err != nil {
			return err
		}
	}
	f.isLinked = os.Remove(f.file.Name()) != nil
	return nil
}

// Write appends a record.
func (f *File) Write(record []byte) (Extent, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.packed = s2.Encode(f.packed[:0], record) //nolint:staticcheck // packs need S2 anyway, so its successor would be a second library
	stored := f.cipher.Encrypt(f.packed)
	if f.file == nil {
		if err := f.create(); err != nil {
			return Extent{}, explain(err)
		}
	}
	if _, err := f.file.WriteAt(stored, f.end); err != nil {
		return Extent{}, explain(err)
	}
	at := Extent{offset: f.end, bytes: uint32(len(stored)), crcSum: crc32.ChecksumIEEE(stored)}
	f.end += int64(len(stored))
	return at, nil
}

var errDamaged = errors.New("the disk has returned other bytes than were written")

// Read returns a record, and fails if it has changed on the disk.
func (f *File) Read(at Extent) (record []byte, err error) {
	stored := make([]byte, at.bytes)
	if _, err := f.file.ReadAt(stored, at.offset); err != nil {
		return nil, explain(err)
	}
	if crc32.ChecksumIEEE(stored) != at.crcSum {
		return nil, explain(errDamaged)
	}
	if f.cipher != nil {
		if stored, err = f.cipher.Decrypt(stored); err != nil {
			return nil, explain(err)
		}
	}
	return s2.Decode(nil, stored)
}

// Close frees the file. Its records cannot be read afterwards. f may be nil.
func (f *File) Close() {
	if f == nil || f.file == nil {
		return
	}
	_ = f.file.Close() // nothing in it is needed
	if f.isLinked {
		_ = os.Remove(f.file.Name())
	}
}
