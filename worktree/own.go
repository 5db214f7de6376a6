package worktree

import (
	"fmt"
	"io"

	"aergo/repo/crypt"
	"aergo/repo/durable"
)

// The files in ownFolder hold the rows of working files, so they are encrypted if the repository is. They may
// still be unencrypted if the repository is in an object store and its encryption was turned on from another
// machine.

// ownHeadBytes is enough to tell an encrypted file from a plain one.
const ownHeadBytes = 64

func (t *Tree) writeOwn(name string, data []byte) error {
	cipher, err := t.cipher()
	if err != nil {
		return err
	}
	return t.replaceFile(t.own, name, cipher.Encrypt(data), nil)
}

func (t *Tree) readOwn(name string) ([]byte, error) {
	data, err := t.own.ReadFile(name)
	if err != nil || !crypt.IsEncrypted(data) {
		return data, err
	}
	cipher, err := t.cipher()
	if err != nil {
		return nil, err
	}
	if data, err = cipher.Decrypt(data); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return data, nil
}

func (t *Tree) openOwn(name string) (io.ReadCloser, error) {
	f, err := t.own.Open(name)
	if err != nil {
		return nil, err
	}
	head := make([]byte, ownHeadBytes)
	if n, _ := f.ReadAt(head, 0); !crypt.IsEncrypted(head[:n]) { // the next read reports a failure
		return f, nil
	}

	cipher, err := t.cipher()
	if err != nil {
		f.Close()
		return nil, err
	}
	return cipher.WrapFile(durable.FileOf(f)), nil
}
