package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"

	"github.com/go-git/go-billy/v5"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/epoch"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// ErrDamaged says that the journal of a node is corrupt.
var ErrDamaged = errors.New("damaged journal")

const (
	journalFile = "journal"
	headBytes   = 8 // length and checksum of a frame
	// maxFrameBytes bounds a frame, which has at least a tree, or a block with its content.
	maxFrameBytes = directorytree.MaxTreeBytes + 1<<20
	// fullFrameBytes is the size at which a new frame is begun.
	fullFrameBytes = 16 << 20
	// condenseBytes is the size at which a journal is condensed.
	condenseBytes = 32 << 20
)

// base is the tree and the history before the records of a journal: those after the genesis, or
// after the block of the first RecordState.
type base struct {
	tree    *directorytree.Tree
	history directorytree.History // history including that block
	opening *epoch.Opening        // of the epoch, and its genesis; nil in the first
}

// epoch returns the height of the opening, and 0 in the first epoch.
func (g *base) epoch() uint64 {
	if g.opening == nil {
		return 0
	}
	return g.opening.Height
}

// entry is a record of the engine with the content of its block.
type entry struct {
	consensus.Record
	content []byte
}

// journal is the file with the records of a node's engine. It begins with a base. Each write is one
// frame. An interrupted write leaves a torn frame at the end, which is removed. Any other damage is
// an error, since a promise may be lost. A journal is not safe for concurrent use.
//
// A frame is the length and the CRC-32C of its payload, 4 bytes each, big-endian, and the payload.
// That is [1, tree, history] for the base, with the opening as a fourth element after the first epoch, and
// [1, [[kind, data, content], ...]] for entries.
type journal struct {
	fs        billy.Filesystem
	file      billy.File
	sizeBytes int64
	baseBytes int64 // size after the last replace
}

func checksum(payload []byte) uint32 {
	return crc32.Checksum(payload, crc32.MakeTable(crc32.Castagnoli))
}

func appendFrame(b, payload []byte) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(payload)))
	b = binary.BigEndian.AppendUint32(b, checksum(payload))
	return append(b, payload...)
}

func (g *base) encode() []byte {
	parts := [][]byte{g.tree.Encode(), g.history.Encode()}
	if g.opening != nil {
		parts = append(parts, g.opening.Encode())
	}

	b := object.AppendUint(object.AppendArray(nil, 1+len(parts)), wireVersion)
	for _, part := range parts {
		b = object.AppendBytes(b, part)
	}
	return b
}

func readBase(payload []byte) (*base, error) {
	r := object.NewReader(payload)
	items := r.Array(4)
	r.Version(wireVersion)
	tree, history := r.Bytes(directorytree.MaxTreeBytes), r.Bytes(4096)
	var opening []byte
	if items == 4 {
		opening = r.Bytes(consensus.MaxBlockBytes)
	} else if items != 3 {
		r.Fail("base of %d elements", items)
	}
	if err := r.End(); err != nil {
		return nil, err
	}
	g := &base{}
	var err error
	if g.tree, err = directorytree.DecodeTree(tree); err != nil {
		return nil, err
	}
	if g.history, err = directorytree.DecodeHistory(history); err == nil && items == 4 {
		g.opening, err = epoch.Decode(opening)
	}
	return g, err
}

// encodeEntries returns the frames with entries.
func encodeEntries(entries []entry) [][]byte {
	var frames [][]byte
	for len(entries) > 0 {
		n, size := 0, 0
		for n < len(entries) && size < fullFrameBytes {
			size += len(entries[n].Data) + len(entries[n].content) + 16
			n++
		}
		b := object.AppendArray(make([]byte, 0, size+16), 2)
		b = object.AppendUint(b, wireVersion)
		b = object.AppendArray(b, n)
		for i := range entries[:n] {
			b = object.AppendArray(b, 3)
			b = object.AppendUint(b, uint64(entries[i].Kind))
			b = object.AppendBytes(b, entries[i].Data)
			b = object.AppendBytes(b, entries[i].content)
		}
		frames, entries = append(frames, appendFrame(nil, b)), entries[n:]
	}
	return frames
}

// readEntries reads the payload of a frame. The error wraps object.ErrMalformed.
func readEntries(payload []byte) ([]entry, error) {
	r := object.NewReader(payload)
	r.ArrayOf(2)
	r.Version(wireVersion)
	var entries []entry
	for range r.Array(fullFrameBytes) {
		r.ArrayOf(3)
		e := entry{Record: consensus.Record{Kind: consensus.RecordKind(r.UintMax(255)), Data: r.Bytes(maxFrameBytes)}, content: r.Bytes(directorytree.MaxContentBytes)}
		if r.Err() != nil {
			break
		}
		entries = append(entries, e)
	}
	return entries, r.End()
}

// openJournal reads a journal and opens it for appending. The base is nil if there is no journal.
func openJournal(fs billy.Filesystem) (*journal, *base, []entry, error) {
	f, err := fs.OpenFile(journalFile, os.O_RDWR, 0o600)
	if errors.Is(err, os.ErrNotExist) {
		return &journal{fs: fs}, nil, nil, nil
	}
	if err != nil {
		return nil, nil, nil, err
	}
	j := &journal{fs: fs, file: f}
	g, entries, err := j.read()
	if err != nil {
		return nil, nil, nil, errors.Join(fmt.Errorf("%s: %w", fs.Join(fs.Root(), journalFile), err), f.Close())
	}
	return j, g, entries, nil
}

func (j *journal) read() (*base, []entry, error) {
	data, err := io.ReadAll(j.file)
	if err != nil {
		return nil, nil, err
	}
	var g *base
	var entries []entry
	for {
		rest := data[j.sizeBytes:]
		payload, whole := nextFrame(rest)
		if !whole && goesOn(rest) {
			return nil, nil, fmt.Errorf("%w at byte %d, and not at its end", ErrDamaged, j.sizeBytes)
		}
		if !whole {
			break
		}
		if g == nil {
			g, err = readBase(payload)
		} else {
			var more []entry
			more, err = readEntries(payload)
			entries = append(entries, more...)
		}
		if errors.Is(err, object.ErrLater) {
			return nil, nil, fmt.Errorf("at byte %d: %w", j.sizeBytes, err)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("%w at byte %d: %w", ErrDamaged, j.sizeBytes, err)
		}
		j.sizeBytes += headBytes + int64(len(payload))
	}
	if g == nil {
		return nil, nil, fmt.Errorf("%w: it does not begin", ErrDamaged) // replace writes the base atomically
	}
	if err := j.file.Truncate(j.sizeBytes); err != nil {
		return nil, nil, err
	}
	_, err = j.file.Seek(j.sizeBytes, io.SeekStart)
	return g, entries, err
}

// nextFrame returns the payload of the first frame of data, and false if it is incomplete or corrupt.
func nextFrame(data []byte) ([]byte, bool) {
	if len(data) < headBytes {
		return nil, false
	}
	size := binary.BigEndian.Uint32(data)
	if size == 0 || size > maxFrameBytes || int64(len(data)) < headBytes+int64(size) {
		return nil, false
	}
	payload := data[headBytes : headBytes+size]
	return payload, checksum(payload) == binary.BigEndian.Uint32(data[4:])
}

// goesOn reports whether intact frames follow a broken one up to the end. Then the broken one is not
// an interrupted write.
func goesOn(data []byte) bool {
	for at := 1; at+headBytes+1 < len(data); at++ {
		// Every payload begins with a short array and the version.
		if data[at+headBytes]&0xf0 == 0x80 && data[at+headBytes+1] == wireVersion && areFrames(data[at:]) {
			return true
		}
	}
	return false
}

func areFrames(data []byte) bool {
	for len(data) > 0 {
		payload, whole := nextFrame(data)
		if !whole {
			return false
		}
		data = data[headBytes+len(payload):]
	}
	return true
}

// append appends and syncs entries.
func (j *journal) append(entries []entry) error {
	for _, frame := range encodeEntries(entries) {
		if _, err := j.file.Write(frame); err != nil {
			return err
		}
		j.sizeBytes += int64(len(frame))
		if err := durable.File(j.file); err != nil {
			return err
		}
	}
	return nil
}

// isLong reports whether the journal should be condensed: it is larger than a limit, and twice as
// large as after the last replace.
func (j *journal) isLong(bytes int64) bool { return j.sizeBytes > max(bytes, 2*j.baseBytes) }

// replace atomically replaces the base and all entries.
func (j *journal) replace(g *base, entries []entry) error {
	b := appendFrame(nil, g.encode())
	for _, frame := range encodeEntries(entries) {
		b = append(b, frame...)
	}
	if err := durable.Replace(j.fs, journalFile, b, 0o600); err != nil {
		return err
	}
	if j.file != nil {
		_ = j.file.Close()
	}
	f, err := j.fs.OpenFile(journalFile, os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	j.file, j.sizeBytes, j.baseBytes = f, int64(len(b)), int64(len(b))
	_, err = f.Seek(j.sizeBytes, io.SeekStart)
	return err
}

func (j *journal) close() error {
	if j.file == nil {
		return nil
	}
	return j.file.Close()
}
