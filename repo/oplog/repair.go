package oplog

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"os"

	"aergo/internal/bitrot"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// RepairResult describes the repairs that Repair has made.
type RepairResult struct {
	Lines int    // lines in which one bit was corrected
	Lost  int    // lines that could not be read
	Kept  string // path of the saved damaged log; empty if nothing was lost or the file was missing
}

// Repair repairs a damaged log: it corrects single bits, drops unreadable lines, and renumbers the entries if
// any is lost. It returns nil for an undamaged log. The caller holds the repository's lock.
func (l *Log) Repair(ctx context.Context) (*RepairResult, error) {
	sound := true
	for _, err := range l.List(ctx) {
		if err != nil && !errors.Is(err, ErrDamaged) {
			return nil, err
		}
		sound = sound && err == nil
	}
	if sound {
		return nil, nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	data, err := crypt.SalvageFile(l.fs, l.path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	var out RepairResult
	entries := out.read(data)
	var last uint64
	if len(entries) > 0 {
		last = entries[len(entries)-1].N
	}
	if newest, _ := durable.Noted(l.fs, l.path+NoteEnding); last < newest {
		out.Lost = int(newest) - len(entries)
	} else if isTorn(lastLine(data)) {
		out.Lost-- // the torn last line was never acknowledged
	}
	if renumber(entries) {
		out.Lost = max(out.Lost, 1)
	}
	var text []byte
	for _, e := range entries {
		line, err := encode(e)
		if err != nil {
			return nil, err
		}
		text = append(text, line...)
	}
	if out.Lost > 0 {
		out.Kept = l.path + ".damaged"
		if err := l.fs.Rename(l.path, out.Kept); errors.Is(err, os.ErrNotExist) {
			out.Kept = ""
		} else if err != nil {
			return nil, err
		}
	}
	if err := durable.Replace(l.fs, l.path, text, 0o666); err != nil {
		return nil, err
	}
	durable.Note(l.fs, l.path+NoteEnding, uint64(len(entries)), int64(len(text)))
	return &out, nil
}

// renumber numbers entries from 1 without gaps, and reports whether there was a gap. If the first entry of a
// command is lost, the command's next entry takes its place.
func renumber(entries []Entry) (hadGap bool) {
	starts := map[uint64]uint64{} // the new start of each command, by its old start
	for i := range entries {
		e, n := &entries[i], uint64(i+1)
		hadGap = hadGap || e.N != n

		start, isContinued := starts[e.Start()]
		if !isContinued {
			starts[e.Start()] = n
			e.Command = ""
		}
		e.N = n
		e.First = start
	}
	return hadGap
}

func lastLine(data []byte) []byte {
	return data[bytes.LastIndexByte(bytes.TrimSuffix(data, []byte("\n")), '\n')+1:]
}

// isTorn reports whether line can be the remains of an interrupted append.
func isTorn(line []byte) bool {
	_, err := decode(line)
	return len(line) > 0 && err != nil && !errors.Is(err, object.ErrLater) && validPrefixLen(line) == 0 && repairLine(line) == nil
}

// read returns the entries of a damaged log that can be read.
func (m *RepairResult) read(data []byte) (entries []Entry) {
	for len(data) > 0 {
		end := cmp.Or(bytes.IndexByte(data, '\n')+1, len(data))
		if whole := validPrefixLen(data[:end]); whole > 0 { // the entry's line feed is damaged
			end = whole
		}
		line := bytes.Clone(data[:end])
		data = data[end:]
		e, err := decode(line)
		if err != nil {
			line = repairLine(line)
			if line == nil {
				m.Lost++
				continue
			}
			m.Lines++
			e, _ = decode(line)
		}
		entries = append(entries, e)
	}
	return entries
}

// repairLine looks for a single bit whose flipping makes the line valid. It returns the corrected line, or
// nil if there is no such bit. An interrupted write never leaves a line that can be corrected in this way.
func repairLine(line []byte) []byte {
	if len(line) < crcDigits+2 {
		return nil
	}
	line = bytes.Clone(line)
	try := func(at int, mask byte) bool {
		line[at] ^= mask
		if _, err := decode(line); err == nil {
			return true
		}
		line[at] ^= mask
		return false
	}
	ends := [...]int{0, 1, 2, 3, 4, 5, 6, 7, crcDigits, len(line) - 1} // the bytes that the checksum does not cover
	for _, at := range ends {
		for bit := range 8 {
			changed := line[at] ^ 1<<bit
			if at == len(line)-1 && changed != '\n' || at == crcDigits && changed != ' ' {
				continue
			}
			if try(at, 1<<bit) {
				return line
			}
		}
	}
	sum, err := hex.DecodeString(string(line[:crcDigits]))
	if err != nil {
		return nil
	}
	text := line[crcDigits+1 : len(line)-1]
	if flip, ok := bitrot.Find(text, binary.BigEndian.Uint32(sum)); ok && try(crcDigits+1+flip.At, flip.Mask) {
		return line
	}
	return nil
}
