package worktree

import (
	"maps"
	"reflect"
	"slices"

	"aergo/ops/importer"
	"aergo/table"
)

// memory takes the place of ownFolder in a tree that no other process sees, and that ends with this one. Such
// a tree needs no lock, and never writes its record.
type memory struct {
	contents map[string][]byte     // by name
	staged   map[string]stagedFile // by table
}

func (m *memory) store(data []byte) string {
	name := contentName(data)
	m.contents[name] = slices.Clip(data)
	return name
}

func (m *memory) load(name string) ([]byte, error) {
	data, ok := m.contents[name]
	if !ok {
		return nil, damagedError(name)
	}
	return data, nil
}

// isFull reports whether the tree should forget its files, which costs writing them again.
func (m *memory) isFull() bool {
	const maxBytes = 256 << 20
	total := 0
	for _, data := range m.contents {
		total += len(data)
	}
	return total > maxBytes && len(m.contents) > 2 // one file has a copy, and perhaps its rows' keys
}

// updateInMemory is update for a tree with a memory.
func (t *Tree) updateInMemory(fn func() error) error {
	clear(t.editsCache)
	clear(t.readStamps)
	err := fn()

	used := map[string]bool{}
	for _, w := range t.record.allFiles() {
		w.Past = nil // nothing is checked out again
		w.markUsed(used)
	}
	maps.DeleteFunc(t.memory.contents, func(name string, _ []byte) bool { return !used[name] })
	return err
}

// stagedFile is a version as it was parsed for staging.
type stagedFile struct {
	importer.File
	copy, rows string        // as in fileState
	schema     *table.Schema // by which it was read
}

// maxStaged bounds the parsed versions that a Replay keeps.
const maxStaged = 8

// keepStaged keeps the parsed file of a Replay, which is the copy for the file's next version. Dates and
// workbooks are read differently in a copy.
func (t *Tree) keepStaged(w *fileState, e *edits) {
	if t.memory == nil || e.File.IsExcerpt() || e.File.IsWorkbook() || len(w.Reading.Dates)+len(e.File.Reading.Dates) > 0 {
		return
	}
	if len(t.memory.staged) >= maxStaged {
		clear(t.memory.staged)
	}
	t.memory.staged[w.Table] = stagedFile{e.File, w.Copy, w.Rows, e.Table.Schema}
}

// takeStaged returns what parsing the copy of w would give, if keepStaged has it.
func (t *Tree) takeStaged(w *fileState, shown *importer.Table) (importer.File, bool) {
	if t.memory == nil {
		return importer.File{}, false
	}
	s, ok := t.memory.staged[w.Table]
	if !ok || s.copy != w.Copy || s.rows != w.Rows || !reflect.DeepEqual(s.schema, shown.Schema) {
		return importer.File{}, false
	}
	s.Reading.Known = w.Reading.Known
	return s.File, true
}
