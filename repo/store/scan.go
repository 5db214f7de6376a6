package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// A scan reads a pack that has no index: the headers and directories of its frames, and the commit records
// between them. The payloads of a sealed pack are skipped. In an unsealed pack they are checksummed, because
// a crash may have torn the last group.
//
// A group is committed once its commit record is present. The data after the last commit record is a torn
// tail, the work of a running writer, or a damaged commit; see Tail. A bad record is certainly damage if the
// commit record of a later group follows it, because a group is begun only after all earlier data is durable.

// scannedFrame describes a frame of a pack file, from the frame's header and its directory, the list of the
// objects in the frame.
type scannedFrame struct {
	offset    int64
	bytes     int
	directory packfile.Directory
	torn      bool // the frame's checksum does not match; always false in a sealed pack
}

// scanResult is the result of scanning a pack.
type scanResult struct {
	salt    packfile.Salt
	version byte
	frames  []scannedFrame
	end     int64                      // offset after the last committed group; 0 if the header is bad
	last    [packfile.CommitBytes]byte // the commit record before end, if there is one
	damage  []*CorruptError            // structural damage, in file order
	sums    []*CorruptError            // commit records that do not match the checksums before them

	// The following fields describe the data beyond the offset in the field end, in a pack that can still be
	// appended to; see [Tail].
	tailFrames []scannedFrame
	broken     *CorruptError
	hidden     bool
}

// window is a buffered reader for scanning a file forwards.
type window struct {
	dir   *packDir
	file  billy.File
	size  int64
	start int64
	buf   []byte
}

// windowBytes is the buffer size of a [window], the reader that scans a file forwards. It is small, because
// faulting in fresh memory takes longer than another read call.
const windowBytes = 64 << 10

// at returns n bytes at offset, or fewer at the end of the file. They are valid until the
// next call.
func (w *window) at(offset int64, n int) ([]byte, error) {
	if offset > w.size {
		return nil, nil
	}
	left := w.size - offset
	n = int(min(int64(n), left))
	if offset < w.start || offset+int64(n) > w.start+int64(len(w.buf)) {
		want := min(int64(max(n, windowBytes)), left)
		if int64(cap(w.buf)) < want {
			w.buf = make([]byte, want)
		}
		w.start, w.buf = offset, w.buf[:want]
		if err := w.dir.SalvageAt(w.file, w.buf, offset); err != nil {
			w.buf = w.buf[:0]
			return nil, err
		}
	}
	from := offset - w.start
	return w.buf[from : from+int64(n)], nil
}

// checksum returns the CRC-32C of the bytes between two offsets.
func (w *window) checksum(from, to int64) (sum uint32, err error) {
	for from < to {
		b, err := w.rest(from)
		if err != nil || len(b) == 0 {
			return 0, cmp.Or(err, io.ErrUnexpectedEOF)
		}
		b = b[:min(int64(len(b)), to-from)]
		sum = crc32.Update(sum, packfile.Castagnoli(), b)
		from += int64(len(b))
	}
	return sum, nil
}

// rest returns the buffered bytes from offset on. They are at least as long as a commit record, unless the
// file ends first.
func (w *window) rest(offset int64) ([]byte, error) {
	if b, err := w.at(offset, packfile.CommitBytes); err != nil || len(b) < packfile.CommitBytes {
		return b, err
	}
	return w.buf[offset-w.start:], nil
}

// find returns the first offset, starting at from, at which the file has magic, or else the file's size.
func (w *window) find(from int64, magic string) (int64, error) {
	for from < w.size {
		b, err := w.rest(from)
		if err != nil {
			return 0, err
		}
		if i := bytes.Index(b, []byte(magic)); i >= 0 {
			return from + int64(i), nil
		}
		from += int64(max(1, len(b)-len(magic)+1))
	}
	return w.size, nil
}

// scanner is the state of a scan.
type scanner struct {
	window
	name   string
	sealed bool // a later pack or an index exists, so the whole pack was once durable
	scanResult

	pos         int64
	group       group
	directories []byte // shared buffer for copies of frame directories
}

// group is the run of frames since the last commit record.
type group struct {
	start int64
	first int // index of the group's first frame in scanResult.frames
	sums  uint32
}

// newScan begins a scan at the start of a pack.
func newScan(dir *packDir, file billy.File, p *pack, size int64, sealed bool) *scanner {
	return &scanner{window: window{dir: dir, file: file, size: size}, name: p.name, sealed: sealed}
}

// run scans the whole pack. It returns an error if reading fails or the pack is of a later version. Damage is
// recorded in the result.
func (s *scanner) run(number uint32) error {
	head, err := s.at(0, packfile.PackHeaderBytes)
	if err != nil {
		return err
	}
	h, err := packfile.DecodePackHeader(head, number)
	s.salt, s.version = h.Salt, h.Version
	if errors.Is(err, object.ErrLater) {
		return fmt.Errorf("%s: %w", s.name, err)
	}
	if err != nil {
		// A pack's header is made durable before anything is written after it. So a bad header in a sealed
		// pack, or with data after it, is corruption and not an interrupted write.
		if s.sealed || s.size > packfile.PackHeaderBytes {
			s.markCorrupt(0, err.Error())
		} else {
			s.markBroken(0, err.Error(), true)
		}
		return nil
	}
	return s.runFrom(packfile.PackHeaderBytes)
}

// runFrom scans from a position between two groups, where a group is the frames of one commit.
func (s *scanner) runFrom(start int64) error {
	s.pos, s.end = start, start
	s.group = group{start: start, first: len(s.frames)}
	lastGroup := s.group
	for s.pos < s.size {
		before := s.group
		bad, err := s.readRecord()
		if err != nil {
			return err
		}
		if bad != nil {
			goOn, err := s.skipBadRecord(bad)
			if err != nil || !goOn {
				if err == nil && !s.sealed {
					s.markBroken(s.pos, bad.Error(), true)
					err = s.readTailFrames()
				}
				return errors.Join(err, s.finish(lastGroup))
			}
			continue
		}
		if s.group.start != before.start {
			lastGroup = before
		}
	}
	if s.pos > s.group.start && s.sealed {
		s.markCorrupt(s.pos, "pack ends without a commit record")
		return nil
	}
	if s.pos > s.group.start {
		s.markBroken(s.pos, "pack ends without a commit record", false)
	}
	return s.finish(lastGroup)
}

// readRecord reads the frame or the commit record at pos. bad says why the record is invalid, and err is an
// I/O error.
func (s *scanner) readRecord() (bad, err error) {
	b, err := s.at(s.pos, packfile.CommitBytes)
	if err != nil {
		return nil, err
	}
	if len(b) >= 4 && string(b[:4]) == packfile.CommitMagic {
		return s.readCommit(b), nil
	}
	f, bad := packfile.DecodeFrameHeader(b)
	if bad != nil {
		return bad, nil
	}
	if b, err = s.at(s.pos, f.HeadBytes()); err != nil {
		return nil, err
	}
	directory, bad := packfile.DirectoryOf(f, b)
	if bad != nil {
		return bad, nil
	}
	end := s.pos + int64(f.FrameBytes())
	if end > s.size {
		return errors.New("file ends inside a frame"), nil
	}
	found := scannedFrame{offset: s.pos, bytes: f.FrameBytes(), directory: s.copyDirectory(directory)}
	actual := uint32(0)
	if !s.sealed { // the last group may be torn, so verify each frame in this one pass
		if actual, err = s.checksum(s.pos, end-packfile.ChecksumBytes); err != nil {
			return nil, err
		}
	}
	stated, err := s.at(end-packfile.ChecksumBytes, packfile.ChecksumBytes)
	if err != nil {
		return nil, err
	}
	found.torn = !s.sealed && actual != binary.BigEndian.Uint32(stated)
	s.group.sums = crc32.Update(s.group.sums, packfile.Castagnoli(), stated)
	s.frames = append(s.frames, found)
	s.pos = end
	return nil, nil
}

// copyDirectory copies d, the list of the objects in one frame of a pack file, into a shared buffer.
func (s *scanner) copyDirectory(d packfile.Directory) packfile.Directory {
	if cap(s.directories)-len(s.directories) < len(d) {
		s.directories = make([]byte, 0, max(min(2*cap(s.directories), windowBytes), 4<<10, len(d)))
	}
	at := len(s.directories)
	s.directories = append(s.directories, d...)
	return s.directories[at:len(s.directories):len(s.directories)]
}

func (s *scanner) readCommit(b []byte) error {
	c, err := packfile.DecodeCommit(b, s.pos, s.salt)
	if err != nil {
		return err
	}
	if c.GroupStart != s.group.start || int(c.Frames) != len(s.frames)-s.group.first {
		return errors.New("commit record does not match the frames before it")
	}
	// A group consists of the frames that one commit record of the pack covers. If the checksums of the
	// pack's last group do not match its commit record, the write of the group was interrupted. A mismatch in
	// an earlier group means that a frame is damaged. That frame is detected when it is read, and the group's
	// other frames are valid.
	if c.Sums != s.group.sums {
		s.sums = append(s.sums, &CorruptError{File: s.name, Offset: s.pos, Reason: "commit record does not match the checksums of its frames"})
	}
	copy(s.last[:], b)
	s.pos += packfile.CommitBytes
	s.end = s.pos
	s.group = group{start: s.pos, first: len(s.frames)}
	return nil
}

// skipBadRecord handles a bad record at pos. If the pack is sealed against appends, or a later group of
// frames follows, it records the damage and moves to that group. A group is the frames between two commit
// records. It reports whether the scan can continue.
func (s *scanner) skipBadRecord(bad error) (bool, error) {
	next, err := s.findLaterGroup(s.pos)
	if err != nil {
		return false, err
	}
	if next == 0 && !s.sealed {
		return false, nil
	}
	s.markCorrupt(s.pos, bad.Error())
	s.pos = next
	s.group = group{start: next, first: len(s.frames)}
	return next != 0, nil
}

func (s *scanner) markCorrupt(offset int64, reason string) {
	s.damage = append(s.damage, &CorruptError{File: s.name, Offset: offset, Reason: reason})
}

// findLaterGroup searches the pack for the commit record of a group of frames that begins after offset, where
// a group is the frames of one commit. It returns the start of that group, or 0 if there is none.
func (s *scanner) findLaterGroup(offset int64) (int64, error) {
	for at := offset; ; at++ {
		var err error
		if at, err = s.find(at, packfile.CommitMagic); err != nil || at == s.size {
			return 0, err
		}
		b, err := s.at(at, packfile.CommitBytes)
		if err != nil {
			return 0, err
		}
		if c, err := packfile.DecodeCommit(b, at, s.salt); err == nil && c.GroupStart > max(offset, s.group.start) {
			return c.GroupStart, nil
		}
	}
}

// finish ends the scan of a pack file that is still open for appends. Each completed write to a pack is a
// group of frames followed by a commit record. finish reclassifies the frames after the last commit record as
// the tail, the data that does not count as committed. The group before that commit record also joins the
// tail if it was not written completely.
func (s *scanner) finish(last group) error {
	if s.sealed {
		return nil
	}
	s.tailFrames = slices.Clone(s.frames[s.group.first:])
	s.frames = s.frames[:s.group.first]
	if len(s.damage) > 0 || last.start == s.group.start {
		return nil
	}
	for _, f := range s.frames[last.first:] {
		if f.torn {
			s.broken = nil // discard any recorded break, since this one is at a lower offset
			s.markBroken(f.offset, "checksum of the frame does not match", false)
			return s.drop(last)
		}
	}
	if last.sums != binary.BigEndian.Uint32(s.last[24:]) {
		s.broken = nil
		s.markBroken(s.end-packfile.CommitBytes, "commit record does not match the checksums of its frames", false)
		return s.drop(last)
	}
	return nil
}

// drop treats the last commit in the pack file as uncommitted. It moves that commit's frames to s.tailFrames,
// and reads the commit record that precedes them.
func (s *scanner) drop(last group) error {
	s.tailFrames = append(slices.Clone(s.frames[last.first:]), s.tailFrames...)
	s.frames = s.frames[:last.first]
	s.sums = slices.DeleteFunc(s.sums, func(e *CorruptError) bool { return e.Offset > last.start })
	s.end = last.start
	s.last = [packfile.CommitBytes]byte{}
	if last.start == packfile.PackHeaderBytes {
		return nil
	}
	b, err := s.at(last.start-packfile.CommitBytes, packfile.CommitBytes)
	copy(s.last[:], b)
	return err
}
