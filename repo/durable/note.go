package durable

import (
	"encoding/binary"
	"hash/crc32"
	"os"

	"github.com/go-git/go-billy/v5"
)

// A note is a 20-byte file beside an append-only file. It holds the number of the newest durable item, the
// durable length of the file (8 bytes each, big-endian), and their CRC-32C. It is written after the sync and
// never synced itself, so after a crash it may be outdated or missing. A file that is shorter than the noted
// length is damaged, not torn by a crash.
const noteBytes = 8 + 8 + 4

// Note writes a small file, at the path name, that records how much of an append-only file is durable: the
// number of its newest durable item, and its durable length. Errors are ignored, since only this record is
// lost.
func Note(fs billy.Filesystem, name string, number uint64, lengthBytes int64) {
	note := binary.BigEndian.AppendUint64(make([]byte, 0, noteBytes), number)
	note = binary.BigEndian.AppendUint64(note, uint64(lengthBytes))
	note = binary.BigEndian.AppendUint32(note, noteSum(note))
	f, err := fs.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return
	}
	_, _ = f.Write(note)
	_ = f.Close()
}

// Noted returns the two numbers that [Note] has written to the named file: the number of the newest durable
// item in an append-only file, and that file's durable length. It returns zeros if the named file is missing
// or invalid.
func Noted(fs billy.Filesystem, name string) (number uint64, lengthBytes int64) {
	note, err := ReadFile(fs, name, noteBytes)
	if err != nil || len(note) < noteBytes || noteSum(note[:16]) != binary.BigEndian.Uint32(note[16:]) {
		return 0, 0
	}
	return binary.BigEndian.Uint64(note), int64(binary.BigEndian.Uint64(note[8:]))
}

func noteSum(data []byte) uint32 { return crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)) }
