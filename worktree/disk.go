package worktree

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"aergo/internal/atomicfile"
	"aergo/internal/hint"
	"aergo/internal/parallel"
	"aergo/internal/problem"
)

// Errors that arise because other programs may have a working file open, or be saving it, while aergo reads
// or writes the file.

var (
	// ErrOpen is wrapped when a file is not written because a spreadsheet has it open, and would save over
	// it.
	ErrOpen = problem.New("files.open", "file is open in a spreadsheet")
	// ErrTruncated is wrapped when a file seems to be only partly saved.
	ErrTruncated = problem.New("files.cut", "file ends in the middle of a line")
)

// openError names the user who has a file open. It matches ErrOpen.
type openError struct{ Holder }

func (e *openError) Error() string {
	if e.Lock == "" {
		return problem.ErrInUse.Error()
	}
	return fmt.Sprintf("%s has it open in a spreadsheet, according to %s", cmp.Or(e.Who, "somebody"), e.Lock)
}

func (e *openError) Unwrap() error { return ErrOpen }

// checkClosed fails with ErrOpen if a spreadsheet has a file open.
func (t *Tree) checkClosed(name string) error {
	in, base, err := t.folder(name)
	if err != nil {
		return err
	}
	if holder, open := findLockHolder(in.FS(), base); open {
		return &openError{holder}
	}
	return nil
}

// CheckWhole fails with ErrTruncated if an edited CSV or TSV file has lost both rows and its final line end.
// Truncated files of other formats fail to parse anyway.
func (t *Tree) CheckWhole(e *FileStatus) error {
	w := t.record.Files[e.Path]
	if w == nil || e.Removed == 0 || !w.Reading.IsText() {
		return nil
	}
	data, err := t.read(e.Path)
	if err != nil || endsWithNewline(data) {
		return err
	}
	copied, err := t.loadContent(w.Copy)
	if err == nil && endsWithNewline(copied) {
		err = fmt.Errorf("%s: %w, and rows are missing", e.Path, ErrTruncated)
	}
	return err
}

// endsWithNewline reports whether a text in UTF-8, UTF-16 or a code page ends with a line break.
func endsWithNewline(text []byte) bool {
	text = bytes.TrimSuffix(text, []byte{0})
	return bytes.HasSuffix(text, []byte("\n")) || bytes.HasSuffix(text, []byte("\r"))
}

// folder returns the open folder that contains a working file, and the file's path relative to that folder.
func (t *Tree) folder(name string) (*os.Root, string, error) {
	if !isExternal(name) {
		return t.root, pathOf(name), nil
	}
	at, base := filepath.Split(name)
	if in := t.externalRoots[at]; in != nil {
		return in, base, nil
	}
	in, err := os.OpenRoot(at)
	if err == nil {
		t.externalRoots[at] = in
	}
	return in, base, err
}

func (t *Tree) stat(name string) (fs.FileInfo, error) {
	in, base, err := t.folder(name)
	if err != nil {
		return nil, err
	}
	if in != t.root {
		return in.Stat(base)
	}
	if info, err := t.survey.lstat(in, base); err == nil && info.Mode()&fs.ModeSymlink == 0 {
		return info, nil
	}
	return in.Stat(base)
}

// openFile opens a working file for reading.
func openFile(t *Tree, name string) (*os.File, error) {
	in, base, err := t.folder(name)
	if err != nil {
		return nil, err
	}
	return in.Open(base)
}

func (t *Tree) read(name string) ([]byte, error) {
	in, base, err := t.folder(name)
	if err != nil {
		return nil, err
	}
	var data []byte
	err = atomicfile.Retry(name, func() error {
		f, err := in.Open(base)
		if err != nil {
			return err
		}
		defer f.Close()
		data, err = parallel.ReadFile(f)
		return err
	})
	return data, err
}

// hasBytes reports whether a file can be read and equals data. It allocates no copy of the file.
func (t *Tree) hasBytes(name string, data []byte) bool {
	f, err := openFile(t, name)
	if err != nil {
		return false
	}
	defer f.Close()

	buf := make([]byte, 256<<10)
	for {
		n, err := f.Read(buf)
		rest, isSame := bytes.CutPrefix(data, buf[:n])
		if err != nil || !isSame {
			return errors.Is(err, io.EOF) && len(data) == 0
		}
		data = rest
	}
}

// hasContent reports whether a file can be read, and its bytes have the given [contentName]. It allocates no
// copy of the file.
func hasContent(t *Tree, name, content string) bool {
	f, err := openFile(t, name)
	if err != nil {
		return false
	}
	defer f.Close()

	hash := sha256.New()
	_, err = io.Copy(hash, f)
	return err == nil && hex.EncodeToString(hash.Sum(nil)) == content
}

// writeFile writes a working file atomically. It fails with ErrOpen if a spreadsheet has the file open, and
// also fails if the file has changed since it was read.
func (t *Tree) writeFile(name string, data []byte) error {
	return t.writeFileAfter(name, data, func() error { return nil })
}

// writeFileAfter is like writeFile, but the new bytes appear only once first has succeeded. They go to the
// disk while it runs.
func (t *Tree) writeFileAfter(name string, data []byte, first func() error) error {
	defer t.survey.forget()
	if err := t.checkClosed(name); err != nil {
		return err
	}
	in, base, err := t.folder(name)
	if err != nil {
		return err
	}
	if err := in.MkdirAll(path.Dir(base), 0o755); err != nil { // the user may have deleted the folder too
		return err
	}
	err = t.replaceFile(in, base, data, func() error {
		if err := first(); err != nil {
			return err
		}
		return t.checkUnchanged(name)
	})
	if errors.Is(err, problem.ErrInUse) {
		return &openError{}
	}
	return err
}

// checkUnchanged fails if a file that is about to be replaced has changed since it was read.
func (t *Tree) checkUnchanged(name string) error {
	if then, wasRead := t.readStamps[pathOf(name)]; wasRead {
		if now, _ := t.stamp(name); now != then {
			return hint.With(errors.New("another program is saving the file"),
				"wait until it is saved, and run the command again")
		}
	}
	delete(t.readStamps, pathOf(name))
	return nil
}

// recordCopy stores data, which was just read from or written to a working file, as the copy against which
// later edits are detected. If the file has been saved since it was read, it counts as edited.
func (t *Tree) recordCopy(name string, w *fileState, data []byte) error {
	then := *w
	err := t.recordStamp(name, &then)
	if err == nil {
		then.Copy, err = t.storeContent(data)
	}
	if err == nil {
		*w = then
	}
	delete(t.editsCache, name)
	return err
}

// replaceFile writes a file atomically. The caller holds the lock. For meanwhile, see [atomicfile.Options].
func (t *Tree) replaceFile(in *os.Root, name string, data []byte, meanwhile func() error) error {
	opts := atomicfile.Options{Temp: path.Base(siblingName(name, ".", ".new")), Unsynced: t.memory != nil, Meanwhile: meanwhile}
	return atomicfile.Replace(in, name, opts, func(f *os.File) error {
		_, err := f.Write(data)
		return err
	})
}
