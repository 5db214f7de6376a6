package crypt

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path"
	"syscall"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/atomicfile"
	"aergo/repo/durable"
)

// rewriteTemp names the temporary file to which each file of a folder is copied while it is being encrypted.
const rewriteTemp = ".encrypting.tmp"

// A Rewriter encrypts the files of a folder with the newest key of a cipher.
//
// Each file is copied and then replaced by a rename, so after a crash it is intact, in either its old or its
// new form. The first segment shows which, so a second run resumes where the first stopped. If a plain file
// is hard-linked into another clone, that clone keeps the plain file.
type Rewriter struct {
	Cipher *Cipher
	// Skip, if not nil, reports whether a file or a folder is to stay as it is.
	Skip func(name string) bool
	// Done, if not nil, is called with the size of each file that was rewritten.
	Done func(sizeBytes int64)
}

// Rewrite rewrites a file, or all files below a folder, durably. The name need not exist. Nobody else may
// write to the files meanwhile.
func (w Rewriter) Rewrite(ctx context.Context, stored billy.Filesystem, name string) error {
	info, err := stored.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := removeTemp(stored, path.Dir(name)); err != nil {
		return err
	}
	if err := w.rewriteEntry(ctx, stored, name, info); err != nil {
		return err
	}
	return durable.Folder(stored, path.Dir(name))
}

// removeTemp removes the temporary file that an interrupted run may have left in folder.
func removeTemp(stored billy.Filesystem, folder string) error {
	temp := path.Join(folder, rewriteTemp)
	if _, err := stored.Lstat(temp); err != nil {
		return nil //nolint:nilerr // creating the file reports any other failure
	}
	return stored.Remove(temp)
}

func (w Rewriter) rewriteEntry(ctx context.Context, stored billy.Filesystem, name string, info fs.FileInfo) error {
	if w.Skip != nil && w.Skip(name) {
		return nil
	}
	if info.Mode()&fs.ModeSymlink != 0 { // for example, a link to packs on another disk
		return w.Rewrite(ctx, stored, name)
	}
	if !info.IsDir() {
		if !durable.IsFile(info) || info.Size() == 0 {
			return nil
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		return w.rewriteFile(stored, name, info.Mode().Perm())
	}

	if err := removeTemp(stored, name); err != nil {
		return err
	}
	infos, err := durable.List(stored, name)
	if err != nil {
		return err
	}
	for _, info := range infos {
		if err := w.rewriteEntry(ctx, stored, path.Join(name, info.Name()), info); err != nil {
			return err
		}
	}
	return durable.Folder(stored, name)
}

func (w Rewriter) rewriteFile(stored billy.Filesystem, name string, perm os.FileMode) error {
	old, err := stored.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	key, isEncrypted, err := w.Cipher.firstKey(old)
	if err != nil || isEncrypted && key == w.Cipher.keys[0].id {
		return errors.Join(err, old.Close())
	}
	if isEncrypted {
		old = newFile(w.Cipher, old, name)
	}

	temp := path.Join(path.Dir(name), rewriteTemp)
	to, err := stored.OpenFile(temp, os.O_RDWR|os.O_CREATE|os.O_EXCL, perm)
	if err != nil {
		return errors.Join(err, old.Close())
	}
	n, err := w.Cipher.copyFile(to, old)
	if err == nil {
		err = compareCopy(newFile(w.Cipher, to, temp), old, n)
	}
	err = errors.Join(durable.Close(to, err), old.Close())
	if err := atomicfile.Commit(stored, temp, name, err); err != nil {
		return fmt.Errorf("encrypt %s: %w", name, err)
	}

	if w.Done != nil {
		w.Done(n)
	}
	return nil
}

// compareCopy reads a copy back, before it replaces the only other one.
func compareCopy(copied, original io.ReaderAt, sizeBytes int64) error {
	var sums [2]uint32
	for i, f := range [...]io.ReaderAt{copied, original} {
		sum := crc32.NewIEEE()
		if _, err := io.Copy(sum, io.NewSectionReader(salvager{f}, 0, sizeBytes)); err != nil {
			return err
		}
		sums[i] = sum.Sum32()
	}
	if sums[0] != sums[1] {
		return fmt.Errorf("the disk returns other bytes than were written: %w", syscall.EIO)
	}
	return nil
}

// copyFile encrypts from into the empty file stored, and returns the plain size. Unreadable ranges, such as a
// torn tail, stay unreadable: they are written under a key that has the right ID, and is then forgotten.
func (c *Cipher) copyFile(stored billy.File, from io.ReaderAt) (int64, error) {
	to, buf := newFile(c, stored, stored.Name()), make([]byte, (batchPages-1)*pageDataBytes)
	for {
		n, readErr := from.ReadAt(buf, to.offset)
		if _, err := to.Write(buf[:n]); err != nil || errors.Is(readErr, io.EOF) {
			return to.offset, err
		}
		if readErr == nil {
			continue
		}
		gap, ok := errors.AsType[*gapError](readErr)
		if !ok {
			return to.offset, readErr
		}

		to.cipher = New()
		to.cipher.keys[0].id = c.keys[0].id
		if _, err := to.Write(make([]byte, gap.end-gap.start)); err != nil {
			return to.offset, err
		}
		to.cipher = c
	}
}

// firstKey returns the ID of the key that encrypts the first segment of a stored file. It also looks at the
// second page, so that a file with a damaged first header is not mistaken for an unencrypted file.
func (c *Cipher) firstKey(stored io.ReaderAt) (id uint32, isEncrypted bool, err error) {
	var start [pageBytes + headerBytes]byte
	n, err := stored.ReadAt(start[:], 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, false, err
	}
	if s, ok := parseHeader(start[:n]); ok {
		return s.key, true, nil
	}
	s, ok := parseHeader(start[min(n, pageBytes):n])
	return s.key, ok && c.find(s.key) != nil, nil
}
