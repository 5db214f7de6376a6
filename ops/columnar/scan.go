package columnar

import (
	"bytes"
	"context"
	"runtime"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"aergo/repo/object"
	"aergo/repo/state"
)

// maxTaskParts is the maximum number of a table's subtrees ([state.Part]) that one goroutine reads.
// Neighboring subtrees are stored in the same compressed frames of a pack file, so they are best read
// together.
const maxTaskParts = 8

// maxTaskBytes limits the column data that one task of a scan reads, if the task covers several subtrees of
// rows ([state.Part]). The data's size is estimated from the size of the previous subtree.
const maxTaskBytes = 2 << 20

// scan reads a range of keys part by part. Goroutines read ahead of the caller, and the read-ahead grows as
// the caller consumes more parts.
type scan struct {
	ctx    context.Context
	cancel func()

	table    *Table
	cache    *cache
	version  object.Hash
	fields   []Field
	where    []Condition
	from, to []byte // range of encoded row keys; a nil to means no upper bound

	rest      state.Span // state keys not yet assigned to a task
	ended     bool
	started   int
	partBytes int     // size of the last batch
	tasks     []*task // oldest first

	countRows           func() (uint64, error) // of the whole range
	readRows, readBytes atomic.Int64           // those that the cache lacked
}

// task is a sequence of consecutive subtrees of a table's rows ([state.Part]) that one goroutine reads.
type task struct {
	parts []state.Part
	done  chan struct{}

	batches []*Batch
	read    int // rows examined, including filtered ones
	err     error
}

func newScan(r *Reader, from, to []byte) *scan {
	rows := r.table.rows
	s := &scan{
		table: r.table, cache: cacheOf(rows.Repository()), version: rows.Version, fields: r.filter.fields, where: r.filter.where,
		from: slices.Clone(from), to: to,
	}
	s.ctx, s.cancel = context.WithCancel(r.ctx)

	tree, all := rows.State()
	s.rest = state.Span{From: slices.Concat(all.From, from), To: all.To}
	if to != nil {
		s.rest.To = slices.Concat(all.From, to)
	}
	whole := s.rest
	s.countRows = sync.OnceValues(func() (uint64, error) { return tree.CountRange(s.ctx, whole.From, whole.To) })
	return s
}

// next returns the rows of the table's next subtree ([state.Part]), or nil after the last subtree. read is
// the number of rows examined since the previous call.
func (s *scan) next() (b *Batch, read int, err error) {
	for {
		if err := s.startTasks(); err != nil || len(s.tasks) == 0 {
			return nil, read, err
		}
		t := s.tasks[0]
		<-t.done
		if t.err != nil {
			return nil, read, t.err
		}

		read, t.read = read+t.read, 0
		if len(t.batches) > 0 {
			b, t.batches = t.batches[0], t.batches[1:]
			s.partBytes = b.SizeBytes()
			return b, read, nil
		}
		s.tasks = s.tasks[1:]
	}
}

// startTasks starts goroutines that read the next parts of the table, until enough are queued to keep all
// processors busy.
func (s *scan) startTasks() error {
	for !s.ended && len(s.tasks) <= 2*runtime.GOMAXPROCS(0) && len(s.tasks) <= s.started/2 {
		t := &task{done: make(chan struct{})}
		for !s.ended && len(t.parts) < min(1+s.started/2, maxTaskParts, 1+maxTaskBytes/(1+s.partBytes)) {
			part, ok, err := s.nextPart()
			if err != nil {
				return err
			}
			if ok {
				t.parts = append(t.parts, part)
			}
		}

		s.started++
		s.tasks = append(s.tasks, t)
		go s.runTask(t)
	}
	return nil
}

// nextPart returns the next subtree of the state in the scanned key range, and advances past it. It returns
// false if no subtree is left.
func (s *scan) nextPart() (state.Part, bool, error) {
	tree, _ := s.table.rows.State()
	part, ok, err := tree.PartAt(s.ctx, s.rest.From)
	if err == nil {
		s.rest.From = append(slices.Clone(part.Last), 0)
		s.ended = !ok || bytes.Compare(s.rest.From, s.rest.To) >= 0
	}
	return part, ok, err
}

func (s *scan) stop() {
	s.cancel()
	for _, t := range s.tasks {
		<-t.done
	}
}

func (s *scan) runTask(t *task) {
	defer close(t.done)
	choose := filter{fields: s.fields, where: s.where}
	scratch := newBatch(len(s.fields))

	for _, part := range t.parts {
		var b *Batch
		if b, t.err = s.loadPart(part, scratch); t.err != nil {
			return
		}
		from, to := b.ranks(s.from, s.to)
		t.read += to - from
		t.batches = append(t.batches, choose.apply(b, from, to))
	}
}

// loadPart returns the table's rows that lie in the subtree part, from the cache if possible.
func (s *scan) loadPart(part state.Part, scratch *Batch) (*Batch, error) {
	if err := s.ctx.Err(); err != nil {
		return nil, err
	}
	if b, ok := s.cachedRows(part); ok {
		return b, nil
	}
	return s.readPart(part, scratch)
}

// ranks returns the index range of the rows with from <= key < to. A nil to means no upper bound.
func (b *Batch) ranks(from, to []byte) (first, end int) {
	if to == nil {
		return b.rank(from), b.Len()
	}
	return b.rank(from), b.rank(to)
}

// rank returns the number of rows whose encoded key is less than tuple.
func (b *Batch) rank(tuple []byte) int {
	return sort.Search(b.Len(), func(row int) bool { return bytes.Compare(b.Keys.At(row), tuple) >= 0 })
}

// cachedRows returns the table's rows in a subtree of the state, if the cache has all the columns that the
// scan reads.
func (s *scan) cachedRows(part state.Part) (*Batch, bool) {
	if s.table.shown {
		return nil, false
	}
	k := cacheKey{part: part.Hash, table: s.table.rows.ID()}
	b := newBatch(len(s.fields))

	var ok bool
	b.Keys, ok = s.cache.get(k, s.version)
	for i := 0; ok && i < len(s.fields); i++ {
		k.field = s.fields[i]
		b.Columns[i], ok = s.cache.get(k, s.version)
	}
	return b, ok
}

// mayCache counts some rows that the scan has read, and reports whether to cache them. Of a range that is too
// large for the cache it keeps only the beginning, for scans that end early. Each further part would be
// evicted before the next scan arrives there, and would take all other columns with it.
func (s *scan) mayCache(read *Batch) (bool, error) {
	if s.table.shown {
		return false, nil
	}
	rows, size, limit := s.readRows.Add(int64(read.Len())), s.readBytes.Add(int64(read.SizeBytes())), int64(s.cache.shared.maxBytes)
	if size <= limit/8 {
		return true, nil
	}
	count, err := s.countRows()
	return size*int64(count) <= limit*rows, err
}

// readPart reads the table's rows in a part, and caches their columns.
func (s *scan) readPart(part state.Part, scratch *Batch) (*Batch, error) {
	_, all := s.table.rows.State()
	splitter := NewSplitter(s.fields)
	scratch.reset()
	err := part.Range(s.ctx, all, func(key, stored []byte) {
		splitter.add(scratch, key[len(all.From):], s.table.renameFields(stored))
	})
	if err != nil {
		return nil, err
	}

	mayCache, err := s.mayCache(scratch)
	if err != nil {
		return nil, err
	}
	keep := func(field Field, read *Vector) Vector {
		v := read.Clone()
		if mayCache {
			s.cache.put(cacheKey{part: part.Hash, table: s.table.rows.ID(), field: field}, v, s.version)
		}
		return v
	}
	b := newBatch(len(s.fields))
	b.Keys = keep(Field{}, &scratch.Keys)
	for i, field := range s.fields {
		b.Columns[i] = keep(field, &scratch.Columns[i])
	}
	return b, nil
}
