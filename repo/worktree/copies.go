package worktree

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/klauspost/compress/zstd"
)

// keep stores a content, and returns its name.
func (t *Tree) keep(data []byte) (string, error) {
	if err := t.begin(); err != nil {
		return "", err
	}
	name := nameOf(data)
	if _, err := t.own.Stat(name); err == nil {
		return name, nil
	}
	w, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		return "", err
	}
	return name, errors.Join(replace(t.own, name, w.EncodeAll(data, nil)), w.Close())
}

// kept returns a content by its name.
func (t *Tree) kept(name string) ([]byte, error) {
	packed, err := t.own.ReadFile(name)
	if err != nil {
		return nil, err
	}
	r, err := zstd.NewReader(nil)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	data, err := r.DecodeAll(packed, nil)
	if err == nil && nameOf(data) != name {
		err = fmt.Errorf("copy %s of a working file is damaged", name[:8])
	}
	return data, err
}

// file returns what a file holds now, and whether that may differ from what was written last.
func (t *Tree) file(name string, w *written) (data []byte, edited bool, err error) {
	now, err := t.stamp(name)
	if err != nil {
		return nil, false, err
	}
	if t.seen[name] = now; now == (Stamp{w.Bytes, w.Time}) {
		return nil, false, nil
	}
	data, err = t.read(name)
	return data, err == nil && nameOf(data) != w.Copy, err
}

// wrote remembers that a file holds the content with this name, which was read or else written. If somebody
// has saved the file since it was read, it counts as edited.
func (t *Tree) wrote(name string, w *written, id string) (err error) {
	now, wasRead := t.seen[name]
	if !wasRead {
		if now, err = t.stamp(name); err != nil {
			return err
		}
	}
	delete(t.found, name)
	w.Copy, w.Bytes, w.Time = id, now.Bytes, now.Time
	return nil
}

// nameOf returns the name of a content.
func nameOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// stamp returns the size and the time of a file.
func (t *Tree) stamp(name string) (Stamp, error) {
	info, err := t.stat(name)
	if err != nil {
		return Stamp{}, err
	}
	return Stamp{info.Size(), info.ModTime().UnixNano()}, nil
}
