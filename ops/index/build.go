package index

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"runtime"

	"aergo/internal/parallel"
	"aergo/ops/columnar"
	"aergo/ops/query"
	"aergo/repo/object"
)

// runBytes is the memory limit for sorting entries. Beyond it, sorted runs are spilled to temporary files.
const runBytes = 64 << 20

// build writes a new file for the index d, with the entries for all rows of t.
func build(ctx context.Context, f folder, d *Definition, t *query.TableReader) error {
	draft, err := f.createTemp() // do this first, to fail early in a read-only folder
	if err != nil {
		return err
	}
	defer discard(draft)

	rows := columnar.NewTable(t, false).NewReader(ctx, d.fields)
	defer rows.Stop()
	rows.Range(nil, nil, false, nil)

	s := &sorter{folder: f}
	defer s.close()
	for {
		b, err := rows.Next()
		if err != nil {
			return err
		}
		if b == nil {
			break
		}

		for row := range b.Len() {
			if !d.isOfWords {
				s.add(d.appendEntry(s.data, b, row))
				continue
			}
			for _, e := range d.wordEntries(b, row) {
				s.add(append(s.data, e...))
			}
		}
		if s.sizeBytes() > runBytes {
			if err := s.spill(); err != nil {
				return err
			}
		}
	}

	tree, _ := t.State()
	return f.write(ctx, draft, fileName{state: tree.Root()}, s.all())
}

// sorter is an external merge sort of entries.
type sorter struct {
	folder  folder
	data    []byte
	offsets []entryOffset
	spilled []*file
}

// entryOffset locates an entry in the sorter's data. It also holds the entry's first 16 bytes, which decide
// most comparisons without reading the data.
type entryOffset struct {
	head     [2]uint64
	from, to uint32
}

// add registers a new entry. data is s.data with the entry appended, or s.data itself if there is no entry.
func (s *sorter) add(data []byte) {
	if len(data) > len(s.data) {
		var head [16]byte
		copy(head[:], data[len(s.data):])
		s.offsets = append(s.offsets, entryOffset{
			head: [2]uint64{binary.BigEndian.Uint64(head[:]), binary.BigEndian.Uint64(head[8:])},
			from: uint32(len(s.data)), to: uint32(len(data)),
		})
	}
	s.data = data
}

func (s *sorter) sizeBytes() int { return len(s.data) + 24*len(s.offsets) }

// all returns an iterator over all entries, in ascending order.
func (s *sorter) all() entryIterator {
	runs := []entryIterator{s.sorted()}
	for _, spilled := range s.spilled {
		runs = append(runs, spilled.entriesFrom(nil))
	}
	return mergeAllRuns(runs)
}

// sorted returns an iterator over the in-memory entries, in ascending order.
func (s *sorter) sorted() entryIterator {
	parallel.Sort(runtime.GOMAXPROCS(0), s.offsets, s.compare)
	rest := s.offsets
	return func() (entry, error) {
		if len(rest) == 0 {
			return entry{}, nil
		}
		p := rest[0]
		rest = rest[1:]
		return entry{bytes: s.data[p.from:p.to]}, nil
	}
}

func (s *sorter) compare(a, b entryOffset) int {
	switch {
	case a.head[0] != b.head[0]:
		return cmp.Compare(a.head[0], b.head[0])
	case a.head[1] != b.head[1]:
		return cmp.Compare(a.head[1], b.head[1])
	}
	return bytes.Compare(s.data[a.from:a.to], s.data[b.from:b.to])
}

// spill moves the entries that are in memory into a temporary file.
func (s *sorter) spill() error {
	draft, err := s.folder.createTemp()
	if err != nil {
		return err
	}
	run := &file{disk: draft}
	s.spilled = append(s.spilled, run)

	if err := writeFile(draft, object.Hash{}, s.sorted()); err != nil {
		return unavailableError(err)
	}
	if !run.readDirectory(object.Hash{}) {
		return unavailableError(errDamaged)
	}
	s.data, s.offsets = s.data[:0], s.offsets[:0]
	return nil
}

func (s *sorter) close() {
	for _, run := range s.spilled {
		discard(run.disk)
	}
}
