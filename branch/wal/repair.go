package wal

import (
	"bytes"
	"errors"
	"fmt"

	"aergo/repo/durable"
)

// Mended says what a repair has made of a damaged pool or inbox.
type Mended struct {
	File      string // that was damaged
	LostBytes int64  // that could not be read; if there are none, one bit in a frame was set right
	Kept      string // where the damaged file is, if anything was lost
}

// Mend repairs the current file if fault wraps ErrDamaged. It keeps the readable frames, as far as check
// accepts them.
func (l Log) Mend(fault error, check func(file uint64, data []byte) error) (*Mended, error) {
	if !errors.Is(fault, ErrDamaged) {
		return nil, fault
	}
	n, err := l.Current()
	if err != nil {
		return nil, err
	}
	file, length := l.durable()
	if file > n { // it is gone as a whole
		err := create(l.fs, l.Name(file+1), nil) // no operation knows this number
		l.NoteDurable(file+1, 0)
		return &Mended{File: l.Name(file), LostBytes: length}, err
	}
	data, err := l.Read(n)
	if err != nil {
		return nil, err
	}
	out := &Mended{File: l.Name(n)}
	readable, _, lost := Readable(data)
	for len(readable) > 0 && check(n, bytes.Join(readable, nil)) != nil { // it builds on what was lost
		last := len(readable) - 1
		readable, lost = readable[:last], lost+int64(len(readable[last]))
	}
	sound := bytes.Join(readable, nil)
	if file == n {
		lost = max(lost, length-int64(len(sound)))
	}
	if out.LostBytes = lost; lost == 0 { // places in the file stay what they are
		return out, durable.Replace(l.fs, l.Name(n), sound, 0o644)
	}
	if _, err := l.Begin(sound); err != nil {
		return nil, err
	}
	out.Kept = l.Name(n) + ".damaged"
	return out, l.fs.Rename(l.Name(n), out.Kept)
}

// Wholeness notes the log's durable length, and returns a check that fails with ErrDamaged if a later read
// ends before it. It is called before the read, since others may write meanwhile.
func (l Log) Wholeness() func(read Place) error {
	file, length := l.durable()
	return func(read Place) error {
		if file < read.File || file == read.File && length <= read.LengthBytes {
			return nil
		}
		return fmt.Errorf("%s: %w at byte %d: %d bytes were durable", l.Name(file), ErrDamaged, read.LengthBytes, length)
	}
}
