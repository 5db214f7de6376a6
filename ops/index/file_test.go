package index

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
)

func collect(t testing.TB, next entryIterator) (all [][]byte) {
	t.Helper()
	for {
		e, err := next()
		must.Do(t, err)
		if e.bytes == nil {
			return all
		}
		all = append(all, slices.Clone(e.bytes))
	}
}

// Entries that do not fit in memory are spilled to temporary files. The resulting index file must return them
// in the same order as a sorted slice.
func TestEntriesAreSortedThroughFiles(t *testing.T) {
	rng := random.New(t)
	s := &sorter{folder: folder{path: t.TempDir()}}
	var want [][]byte
	for i := range 5000 {
		e := binary.BigEndian.AppendUint32(bytes.Repeat([]byte{byte(rng.IntN(3))}, rng.IntN(40)), uint32(i)<<8|0xff)
		want = append(want, e)
		s.add(append(s.data, e...))
		if i%1500 == 1499 {
			must.Do(t, s.spill())
		}
	}
	slices.SortFunc(want, bytes.Compare)

	var data bytes.Buffer
	must.Do(t, writeFile(&data, object.Hash{1}, s.all()))
	s.close()
	if left, err := os.ReadDir(s.folder.path); err != nil || len(left) > 0 {
		t.Error("drafts are left", err)
	}
	path := filepath.Join(s.folder.path, "file")
	must.Do(t, os.WriteFile(path, data.Bytes(), 0o644))
	if _, err := openFile(path, object.Hash{2}, nil); err == nil {
		t.Error("a file is taken for another one")
	}

	f, err := openFile(path, object.Hash{1}, nil)
	must.Do(t, err)
	defer f.close()
	if len(f.blocks) < 3 || f.count != uint64(len(want)) {
		t.Fatalf("%d entries in %d blocks", f.count, len(f.blocks))
	}
	for _, from := range []int{0, 1, 2500, len(want) - 1} {
		if got := collect(t, f.entriesFrom(want[from])); !slices.EqualFunc(got, want[from:], bytes.Equal) {
			t.Errorf("%d entries from %d on", len(got), from)
		}
	}
}

// FuzzFile opens and searches index files that have valid checksums, but an arbitrary block and directory.
func FuzzFile(f *testing.F) {
	f.Add([]byte{0, 4, 'a', 'b', 1, 3, 'c'}, []byte{2, 'a', 'b'})
	f.Fuzz(func(t *testing.T, block, rest []byte) {
		directory := binary.AppendUvarint(binary.AppendUvarint(nil, uint64(len(block))), uint64(crc32.ChecksumIEEE(block)))
		directory = append(directory, rest...)
		end := binary.BigEndian.AppendUint64(slices.Concat(directory, make([]byte, object.HashSize+8)), uint64(len(directory)))
		path := filepath.Join(t.TempDir(), "file")
		must.Do(t, os.WriteFile(path, binary.BigEndian.AppendUint32(slices.Concat(block, end), crc32.ChecksumIEEE(end)), 0o644))

		if opened, err := openFile(path, object.Hash{}, nil); err == nil {
			x := &index{base: opened}
			defer x.close()
			_, _, _ = x.find(Search{From: []byte{0}}, 100)
		}
	})
}
