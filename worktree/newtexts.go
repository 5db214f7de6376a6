package worktree

import (
	"errors"
	"io"

	"aergo/format/arena"
	"aergo/format/formats"
)

// newTexts holds the very large CSV files that one staging begins to track. Without an index, each is read as
// a whole to find its key, import it, store its copy and prove its style. So their bytes are in temporary
// files, like most of their parsed rows. Parsing CSV copies the cells, so only the tree's caches can still
// refer to these bytes when the staging ends.
type newTexts struct {
	isOpen bool
	byPath map[string]*arena.Text
	byCopy map[string][]byte // those that are stored, by the name of their content
}

// minNewTextPieces is the size of a file, in pieces, from which newTexts holds it.
const minNewTextPieces = 256

// open lets read keep files out of memory, until the result is called.
func (n *newTexts) open(t *Tree) (free func()) {
	*n = newTexts{isOpen: t.memory == nil, byPath: map[string]*arena.Text{}, byCopy: map[string][]byte{}}
	return func() {
		if len(n.byPath) > 0 {
			t.held = heldText{}
			clear(t.editsCache)
		}
		for _, text := range n.byPath {
			text.Close()
		}
		*n = newTexts{}
	}
}

// read returns the bytes of a new file. It reads a very large one only once.
func (n *newTexts) read(t *Tree, name string) ([]byte, error) {
	if text := n.byPath[name]; text != nil {
		return text.Bytes, nil
	}
	now, _ := t.stamp(name) // reading reports any error
	if !n.isOpen || !formats.IsSeparated(formatOf(name)) || now.Bytes < int64(minNewTextPieces*t.scale.Size) {
		return t.read(name)
	}

	text := arena.NewText(int(now.Bytes))
	if !fillFromFile(t, name, text.Bytes) {
		text.Close()
		return t.read(name)
	}
	n.byPath[name], t.readStamps[name] = text, now
	return text.Bytes, nil
}

// fillFromFile reads a file into data, and reports whether it has exactly that length.
func fillFromFile(t *Tree, name string, data []byte) bool {
	f, err := openFile(t, name)
	if err != nil {
		return false
	}
	defer f.Close()
	if _, err := io.ReadFull(f, data); err != nil {
		return false
	}
	_, err = f.Read(make([]byte, 1))
	return errors.Is(err, io.EOF)
}

// noteCopy records the name under which the result of read is stored.
func (n *newTexts) noteCopy(name, copyName string) {
	if text := n.byPath[name]; text != nil {
		n.byCopy[copyName] = text.Bytes
	}
}
