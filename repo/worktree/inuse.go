package worktree

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"aergo/repo/worktree/lockfile"
)

// What other programs do with working files at the same time: they hold them open, and they save them.

var (
	// ErrOpen says that a file is not written because a spreadsheet has it open, which would save over that.
	ErrOpen = errors.New("file is open in a spreadsheet")
	// ErrCut says that a file seems to be saved only in part.
	ErrCut = errors.New("file ends in the middle of a line")
)

// openError names who has a file open. It matches ErrOpen.
type openError struct{ lockfile.Holder }

func (e *openError) Error() string {
	return fmt.Sprintf("%s has it open in a spreadsheet, as %s says", cmp.Or(e.Who, "somebody"), e.Lock)
}

func (e *openError) Unwrap() error { return ErrOpen }

// checkClosed fails with ErrOpen if a spreadsheet has a file open.
func (t *Tree) checkClosed(name string) error {
	in, base, err := t.folder(name)
	if err != nil {
		return err
	}
	if holder, open := lockfile.Of(in.FS(), base); open {
		return &openError{holder}
	}
	return nil
}

// Stamp is the size and the time of a file.
type Stamp struct{ Bytes, Time int64 }

// Touched returns the files that are not as aergo has left them, without reading any. While the answer changes,
// somebody is saving.
func (t *Tree) Touched() map[string]Stamp {
	out := map[string]Stamp{}
	for name, w := range t.record.Files {
		now, _ := t.stamp(name) // a file is missing for a moment while some programs save
		if now != (Stamp{w.Bytes, w.Time}) {
			out[name] = now
		}
	}
	return out
}

// CheckWhole fails with ErrCut if an edited file of lines has lost rows and the end of its last line. Files of other
// formats cannot be read unless they are whole.
func (t *Tree) CheckWhole(e *Edited) error {
	w := t.record.Files[e.Path]
	if kind := formatOf(e.Path); w == nil || e.Removed == 0 || kind != csvName && kind != tsvName {
		return nil
	}
	copied, err := t.kept(w.Copy)
	if err != nil {
		return err
	}
	data, err := t.read(e.Path)
	if err == nil && isEnded(copied) && !isEnded(data) {
		err = fmt.Errorf("%s: %w, and lacks rows", e.Path, ErrCut)
	}
	return err
}

// isEnded says whether a text in UTF-8, UTF-16 or a code page ends with the end of a line.
func isEnded(text []byte) bool {
	text = bytes.TrimSuffix(text, []byte{0})
	return bytes.HasSuffix(text, []byte("\n")) || bytes.HasSuffix(text, []byte("\r"))
}
