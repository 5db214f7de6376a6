package worktree

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"

	"github.com/klauspost/compress/zstd"
)

// keep stores a content, and returns its name.
func (t *Tree) keep(data []byte) (string, error) {
	if err := t.begin(); err != nil {
		return "", err
	}
	sum := sha256.Sum256(data)
	name := hex.EncodeToString(sum[:])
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
	if sum := sha256.Sum256(data); err == nil && hex.EncodeToString(sum[:]) != name {
		err = fmt.Errorf("copy %s of a working file is damaged", name[:8])
	}
	return data, err
}

// file returns what a file holds now, and whether that may differ from what was written last.
func (t *Tree) file(name string, w *written) (data []byte, edited bool, err error) {
	info, err := t.stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	if w.Bytes == info.Size() && w.Time == info.ModTime().UnixNano() {
		return nil, false, nil
	}
	data, err = t.read(name)
	if err != nil {
		return nil, false, err
	}
	sum := sha256.Sum256(data)
	return data, hex.EncodeToString(sum[:]) != w.Copy, nil
}

// wrote remembers that a file holds the content with this name.
func (t *Tree) wrote(name string, w *written, id string) error {
	delete(t.found, name)
	info, err := t.stat(name)
	if err != nil {
		return err
	}
	w.Bytes, w.Time = info.Size(), info.ModTime().UnixNano()
	w.Copy = id
	return nil
}
