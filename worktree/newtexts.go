package worktree

import (
	"aergo/format/arena"
	"aergo/format/formats"
	"aergo/worktree/filename"
)

// newTexts holds the very large CSV files that one staging begins to track. Without an index, each is read as
// a whole to find its key, import it, store its copy and prove its style. So their bytes are in temporary
// files, like most of their parsed rows. Parsing CSV copies the cells, so only the tree's caches can still
// refer to these bytes when the staging ends.
type newTexts struct {
	*clone
	comparer *comparer

	isOpen bool
	byPath map[string]*arena.Text
}

// minNewTextPieces is the size of a file, in pieces, from which newTexts holds it.
const minNewTextPieces = 256

// open lets read keep files out of memory, until the result is called.
func (n *newTexts) open() (free func()) {
	n.isOpen, n.byPath = !n.contents.IsInMemory(), map[string]*arena.Text{}
	return func() {
		if len(n.byPath) > 0 {
			n.contents.GiveBack()
			clear(n.comparer.cache)
		}
		for _, text := range n.byPath {
			text.Close()
		}
		n.isOpen, n.byPath = false, nil
	}
}

// read returns the bytes of a new file. It reads a very large one only once.
func (n *newTexts) read(name string) ([]byte, error) {
	if text := n.byPath[name]; text != nil {
		return text.Bytes, nil
	}
	now, _ := n.disk.Stamp(name) // reading reports any error
	if !n.isOpen || !formats.IsSeparated(filename.Format(name)) || now.Bytes < int64(minNewTextPieces*n.contents.Scale.Size) {
		return n.disk.Read(name)
	}

	text := arena.NewText(int(now.Bytes))
	if !n.disk.ReadInto(name, text.Bytes) {
		text.Close()
		return n.disk.Read(name)
	}
	n.byPath[name], n.disk.WhenRead[name] = text, now
	return text.Bytes, nil
}

// noteCopy records the name under which the result of read is stored.
func (n *newTexts) noteCopy(name, copyName string) {
	if text := n.byPath[name]; text != nil {
		n.contents.Lend(copyName, text.Bytes)
	}
}
