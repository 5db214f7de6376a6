package wal

import (
	"bytes"
	"errors"
	"fmt"

	"aergo/repo/durable"
)

// RepairReport describes the repair of a damaged log.
type RepairReport struct {
	File      string // the damaged file
	LostBytes int64  // unreadable bytes; 0 if correcting flipped bits was enough
	Kept      string // new name of the damaged file, if anything was lost
}

// Repair repairs the log's current file if the error fault wraps ErrDamaged, and otherwise returns fault. Of
// the frames that are still readable, it keeps the longest prefix for which the function check returns nil.
func (l Log) Repair(fault error, check func(file uint64, data []byte) error) (*RepairReport, error) {
	if !errors.Is(fault, ErrDamaged) {
		return nil, fault
	}
	n, err := l.Current()
	if err != nil {
		return nil, err
	}
	file, length := l.durable()
	if file > n { // the whole file is missing
		err := create(l.fs, l.Name(file+1), nil) // start a new file, in which the operation log has no position
		err = errors.Join(err, durable.Folder(l.fs, l.folder))
		l.NoteDurable(file+1, 0)
		return &RepairReport{File: l.Name(file), LostBytes: length}, err
	}
	data, err := l.Read(n)
	if err != nil {
		return nil, err
	}
	out := &RepairReport{File: l.Name(n)}
	readable, _, lost := Salvage(data)
	for len(readable) > 0 && check(n, bytes.Join(readable, nil)) != nil { // the last frame depends on a lost frame
		last := len(readable) - 1
		readable, lost = readable[:last], lost+int64(len(readable[last]))
	}
	sound := bytes.Join(readable, nil)
	if file == n {
		lost = max(lost, length-int64(len(sound)))
	}
	out.LostBytes = lost
	if lost == 0 { // nothing was lost, so positions in the file stay valid
		return out, durable.Replace(l.fs, l.Name(n), sound, 0o644)
	}
	if _, err := l.Begin(sound); err != nil {
		return nil, err
	}
	out.Kept = l.Name(n) + ".damaged"
	return out, l.fs.Rename(l.Name(n), out.Kept)
}

// TruncationCheck reads the log's durable length, and returns a function that fails with ErrDamaged if a read
// ends before it. It must be called before the read, since another process may append meanwhile.
func (l Log) TruncationCheck() func(read Position) error {
	file, length := l.durable()
	return func(read Position) error {
		if file < read.File || file == read.File && length <= read.LengthBytes {
			return nil
		}
		return fmt.Errorf("%s: %w at byte %d: the file should have %d bytes", l.Name(file), ErrDamaged, read.LengthBytes, length)
	}
}
