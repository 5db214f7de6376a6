package journal

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/branch"
	"aergo/branch/wal"
	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
)

// clone returns a copy of a pool that can be changed without affecting p.
func clone(p *branch.PendingBatch) *branch.PendingBatch {
	out := *p
	out.Closed = slices.Clone(p.Closed)
	out.Open = p.Open.Clone()
	return &out
}

// samePool reports whether two pools have the same contents.
func samePool(a, b *branch.PendingBatch) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Base == b.Base && a.TimeMillis == b.TimeMillis && a.IsTimed == b.IsTimed &&
		slices.Equal(a.Closed, b.Closed) && bytes.Equal(a.Open.Encode(), b.Open.Encode()) &&
		a.Done.Count == b.Done.Count && (a.Done.Count == 0 || a.Done.State == b.Done.State &&
		bytes.Equal(a.Done.Tree.Append(nil), b.Done.Tree.Append(nil)) &&
		slices.Equal(a.Done.Runs, b.Done.Runs) && bytes.Equal(a.Done.Receipts.Encode(), b.Done.Receipts.Encode()))
}

func emptyPool(base byte) *branch.PendingBatch {
	return &branch.PendingBatch{Base: object.Hash{base}, Open: object.NewChunkBuilder()}
}

func addTo(p *branch.PendingBatch, name string, payload ...byte) {
	p.Open.Name(name)
	p.Open.Add(&object.Transaction{Payload: payload})
}

// markExecuted records every transaction of a pool as executed, with the given state.
func markExecuted(p *branch.PendingBatch, state byte) {
	n := p.Count()
	p.Done = branch.PendingResult{Count: n, State: object.Hash{state}, Tree: dtt.Serial(int(n)), Runs: []object.Run{{Count: n}}}
	p.Done.Receipts.Add(n, object.Receipt{Cost: uint64(state)})
}

func load(t testing.TB, j *Journal) Contents {
	t.Helper()
	c, err := j.Load()
	must.Do(t, err)
	return c
}

func fileOf(t testing.TB, fs billy.Filesystem, j *Journal) (name string, data []byte) {
	t.Helper()
	n, err := j.Current()
	must.Do(t, err)
	data, err = util.ReadFile(fs, j.Name(n))
	must.Do(t, err)
	return j.Name(n), data
}

// After any sequence of updates the journal returns the pool that was last stored, and it can be restored to
// any of its recent positions.
func TestJournalKeepsThePool(t *testing.T) {
	rng := random.New(t)
	for range 60 {
		j := New(memfs.New(), "pools/master")
		if c := load(t, j); c.Pending != nil || c.Position != (wal.Position{}) {
			t.Fatalf("a journal that is not there holds %+v", c)
		}
		type moment struct {
			place  wal.Position
			pool   *branch.PendingBatch
			sealed *Commit
		}
		past := []moment{{}}
		for range 25 {
			c := load(t, j)
			now := moment{pool: emptyPool(byte(rng.IntN(3)))}
			if c.Pending != nil && c.Sealed == nil {
				now.pool = clone(c.Pending)
			}
			var err error
			switch p := now.pool; rng.IntN(9) {
			case 0: // the open transactions become a chunk
				if p.Open.Count() > 0 {
					p.Closed = append(p.Closed, object.ChunkRef{Hash: object.Sum(p.Open.Encode()), Count: uint64(p.Open.Count())})
					p.Open.Reset()
				}
				now.place, err = j.Update(c, p)
			case 1:
				if p.Count() > 0 {
					markExecuted(p, byte(rng.IntN(250)))
				}
				now.place, err = j.Update(c, p)
			case 2:
				if base := (object.Hash{byte(rng.IntN(3))}); base != p.Base {
					p.Base, p.Done = base, branch.PendingResult{}
				}
				now.place, err = j.Update(c, p)
			case 3:
				now.sealed = &Commit{Batch: object.Hash{1}, Block: object.Hash{byte(rng.IntN(9))}}
				if c.Pending == nil || c.Sealed != nil {
					continue
				}
				err = j.MarkSealed(c, *now.sealed)
				now.place = load(t, j).Position
			case 4, 5: // only the newest files are kept
				back := past[max(0, len(past)-wal.KeptFiles/2)+rng.IntN(min(len(past), wal.KeptFiles/2))]
				now.pool, now.sealed = back.pool, back.sealed
				now.place, err = j.Restore(back.place)
			default:
				for range 1 + rng.IntN(3) {
					addTo(p, fmt.Sprint("name", rng.IntN(4)), byte(rng.IntN(256)))
				}
				now.place, err = j.Update(c, p)
			}
			must.Do(t, err)
			got := load(t, j)
			if got.Position != now.place {
				t.Fatalf("the place is %+v, want %+v", got.Position, now.place)
			}
			if !samePool(got.Pending, now.pool) && (got.Pending != nil || now.pool.Count() > 0) {
				t.Fatalf("the pool holds %+v, want %+v", got.Pending, now.pool)
			}
			if (got.Sealed == nil) != (now.sealed == nil) || got.Sealed != nil && *got.Sealed != *now.sealed {
				t.Fatalf("sealed is %+v, want %+v", got.Sealed, now.sealed)
			}
			at, err := j.At(now.place)
			must.Do(t, err)
			if !samePool(at.Pending, got.Pending) {
				t.Fatal("At gives something else than Load")
			}
			now.pool = got.Pending
			past = append(past, now)
		}
	}
}

// sampleJournal returns a journal whose file has four updates, and the file's length and the pool after each.
func sampleJournal(t testing.TB, fs billy.Filesystem) (j *Journal, lengths []int64, pools []*branch.PendingBatch) {
	t.Helper()
	j = New(fs, "pool")
	p := emptyPool(7)
	step := func(change func()) {
		c := load(t, j)
		if c.Pending != nil {
			p = clone(c.Pending)
		}
		change()
		place, err := j.Update(c, p)
		must.Do(t, err)
		lengths, pools = append(lengths, place.LengthBytes), append(pools, clone(p))
	}
	step(func() { addTo(p, "first", 1, 2, 3) })
	step(func() { addTo(p, "second", 4); addTo(p, "first", 5) })
	step(func() {
		p.Closed = append(p.Closed, object.ChunkRef{Hash: object.Sum(p.Open.Encode()), Count: 3})
		p.Open.Reset()
		addTo(p, "third", 6)
		markExecuted(p, 9)
	})
	step(func() { addTo(p, "first", 7) })
	return j, lengths, pools
}

// updatesWithin returns the number of updates that lie completely within the first n bytes.
func updatesWithin(lengths []int64, n int) int {
	whole := 0
	for whole < len(lengths) && lengths[whole] <= int64(n) {
		whole++
	}
	return whole
}

// A write that was cut off at any byte, or that left zeros behind, is ignored, and the next write truncates
// it.
func TestTornTailsHeal(t *testing.T) {
	fs := memfs.New()
	j, lengths, pools := sampleJournal(t, fs)
	name, data := fileOf(t, fs, j)
	for n := range data {
		zeros := append(slices.Clone(data[:n]), make([]byte, min(len(data)-n, 40))...)
		for what, torn := range map[string][]byte{"cut": data[:n], "zeros": zeros} {
			if what == "zeros" && bytes.HasPrefix(data, zeros) {
				continue
			}
			must.Do(t, util.WriteFile(fs, name, torn, 0o644))
			whole := updatesWithin(lengths, n)
			j.NoteDurable(1, append([]int64{0}, lengths...)[whole])
			c := load(t, j)
			if whole == 0 {
				if c.Pending != nil || c.Position.LengthBytes != 0 {
					t.Fatalf("%s at byte %d: something is left of the first update", what, n)
				}
				continue
			}
			if !samePool(c.Pending, pools[whole-1]) || c.Position.LengthBytes != lengths[whole-1] {
				t.Fatalf("%s at byte %d: the pool is not what it was after update %d", what, n, whole)
			}
			_, tornBytes, err := j.Check(c.Position.File)
			if err != nil || tornBytes != int64(len(torn))-lengths[whole-1] {
				t.Fatalf("%s at byte %d: Check says %d bytes, %v", what, n, tornBytes, err)
			}
			p := clone(c.Pending)
			addTo(p, "again", 8)
			_, err = j.Update(c, p)
			must.Do(t, err)
			if !samePool(load(t, j).Pending, p) {
				t.Fatalf("%s at byte %d: the next update is not there", what, n)
			}
		}
	}
}

// Any damage other than a torn tail is reported with its file and offset, and no contents are returned.
func TestDamagedJournalsAreReported(t *testing.T) {
	fs := memfs.New()
	j, _, _ := sampleJournal(t, fs)
	name, data := fileOf(t, fs, j)
	for at := range data {
		for _, flip := range []byte{1, 0x80, 0xff} {
			bad := slices.Clone(data)
			bad[at] ^= flip
			must.Do(t, util.WriteFile(fs, name, bad, 0o644))
			if _, err := j.Load(); !errors.Is(err, wal.ErrDamaged) || !strings.Contains(err.Error(), name) ||
				!strings.Contains(err.Error(), "byte") {
				t.Fatalf("byte %d: error is %v", at, err)
			}
		}
	}
	_, err := j.At(wal.Position{File: 1, LengthBytes: int64(len(data)) + 1})
	if !errors.Is(err, wal.ErrDamaged) {
		t.Errorf("a place beyond the end: %v", err)
	}
	if _, err := j.Restore(wal.Position{File: 1, LengthBytes: int64(len(data)) + 1}); !errors.Is(err, wal.ErrDamaged) {
		t.Errorf("return beyond the end: %v", err)
	}
}

// A frame with a valid checksum whose records are inconsistent counts as damage too.
func TestSenselessRecordsAreRefused(t *testing.T) {
	start := object.AppendHash(wal.Record(2, recordStart), object.Hash{1})
	add := append(object.AppendArray(wal.Record(3, recordAdd), 1), object.AppendArray(object.AppendText(nil, "n"), 0)...)
	done := func(count uint64, tree int, runs, receipts uint64) []byte {
		d := branch.PendingResult{Count: count, Tree: dtt.Serial(tree)}
		if runs > 0 {
			d.Runs = []object.Run{{Count: runs}}
		}
		d.Receipts.Add(receipts, object.Receipt{})
		return doneRecord(&d)
	}
	chunk := object.AppendUint(object.AppendHash(wal.Record(3, recordChunk), object.Hash{2}), 5)
	for name, test := range map[string]struct {
		records [][]byte
		ok      bool
	}{
		"sound":                     {[][]byte{start, add, chunk, done(5, 5, 5, 5)}, true},
		"does not begin":            {[][]byte{add}, false},
		"begins twice":              {[][]byte{start, start}, false},
		"name twice":                {[][]byte{start, add, add}, false},
		"more done than is pending": {[][]byte{start, chunk, done(6, 6, 6, 6)}, false},
		"tree of another length":    {[][]byte{start, chunk, done(5, 4, 5, 5)}, false},
		"runs of another length":    {[][]byte{start, chunk, done(5, 5, 4, 5)}, false},
		"receipts of another":       {[][]byte{start, chunk, done(5, 5, 5, 4)}, false},
		"unknown kind":              {[][]byte{start, wal.Record(1, 7)}, false},
		"too many elements":         {[][]byte{start, append(object.AppendHash(wal.Record(3, recordMove), object.Hash{1}), 0)}, false},
		"none":                      {nil, false},
	} {
		payload := object.AppendArray(nil, len(test.records))
		for _, r := range test.records {
			payload = append(payload, r...)
		}
		if _, err := parse(1, wal.Append(nil, payload)); (err == nil) != test.ok || err != nil && !errors.Is(err, wal.ErrDamaged) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Adding a transaction writes only that transaction, however many the pool already holds.
func TestAppendingDoesNotRewrite(t *testing.T) {
	fs := &countingFS{Filesystem: memfs.New()}
	j := New(fs, "pool")
	p := emptyPool(1)
	for i := range 400 {
		c := load(t, j)
		if c.Pending != nil {
			p = clone(c.Pending)
		}
		addTo(p, "name", byte(i), 0, 0, 0)
		fs.written = 0
		_, err := j.Update(c, p)
		must.Do(t, err)
		if fs.written > 100 {
			t.Fatalf("transaction %d writes %d bytes", i, fs.written)
		}
	}
	fs.written = 0
	c := load(t, j)
	if place, err := j.Update(c, clone(c.Pending)); err != nil || place != c.Position || fs.written != 0 {
		t.Errorf("an update of nothing writes %d bytes: %v", fs.written, err)
	}
}

// An update that does not simply extend the stored pool begins a new file.
func TestReplacedPoolStartsNewFile(t *testing.T) {
	for name, change := range map[string]func(p *branch.PendingBatch){
		"fewer transactions": func(p *branch.PendingBatch) { p.Open = object.NewChunkBuilder(); addTo(p, "x", 1) },
		"other names": func(p *branch.PendingBatch) {
			p.Open = object.NewChunkBuilder()
			addTo(p, "x", 1)
			addTo(p, "y", 1)
			addTo(p, "z", 1)
		},
		"fewer chunks": func(p *branch.PendingBatch) { p.Closed, p.Done = nil, branch.PendingResult{} },
		"other chunks": func(p *branch.PendingBatch) { p.Closed = []object.ChunkRef{{Hash: object.Hash{9}, Count: 3}} },
	} {
		fs := memfs.New()
		j, _, _ := sampleJournal(t, fs)
		c := load(t, j)
		p := clone(c.Pending)
		change(p)
		place, err := j.Update(c, p)
		must.Do(t, err)
		if got := load(t, j); !samePool(got.Pending, p) || place.File != c.Position.File+1 {
			t.Errorf("%s: the pool holds %+v in file %d", name, got.Pending, place.File)
		}
	}
}

// The result of execution is stored only to save time, so a frame that is too large is written without it. A
// frame that is still too large is refused, because no reader would accept it.
func TestFramesHaveALimit(t *testing.T) {
	fs := memfs.New()
	j := New(fs, "pool")
	start := object.AppendHash(wal.Record(2, recordStart), object.Hash{1})
	huge := make([]byte, wal.MaxBytes)
	_, err := j.write(wal.Position{}, true, [][]byte{start, append(wal.Record(6, recordDone), huge...)})
	must.Do(t, err)
	before := load(t, j)
	if !samePool(before.Pending, emptyPool(1)) {
		t.Errorf("the pool holds %+v", before.Pending)
	}
	if _, err := j.write(before.Position, false, [][]byte{append(wal.Record(3, recordAdd), huge...)}); err == nil {
		t.Error("a frame beyond the limit is written")
	}
	if _, err := j.write(before.Position, false, make([][]byte, maxRecords+1)); err == nil {
		t.Error("a frame of too many records is written")
	}
	if after := load(t, j); after.Position != before.Position {
		t.Error("something of it was written")
	}
}

// An update that fails halfway changes nothing, whether it appends to a file or begins a new one.
func TestFailedWritesChangeNothing(t *testing.T) {
	for what, act := range map[string]func(j *Journal, c Contents, to wal.Position) error{
		"write to update": func(j *Journal, c Contents, _ wal.Position) error {
			p := clone(c.Pending)
			addTo(p, "more", 1)
			_, err := j.Update(c, p)
			return err
		},
		"write to seal":    func(j *Journal, c Contents, _ wal.Position) error { return j.MarkSealed(c, Commit{}) },
		"write to return":  func(j *Journal, _ Contents, to wal.Position) error { _, err := j.Restore(to); return err },
		"rename to return": func(j *Journal, _ Contents, to wal.Position) error { _, err := j.Restore(to); return err },
		"rename to empty":  func(j *Journal, _ Contents, _ wal.Position) error { _, err := j.Restore(wal.Position{}); return err },
		"rename to begin anew": func(j *Journal, c Contents, _ wal.Position) error {
			_, err := j.Update(c, emptyPool(3))
			return err
		},
	} {
		fs := &countingFS{Filesystem: memfs.New()}
		j, lengths, pools := sampleJournal(t, fs)
		c := load(t, j)
		fs.fail, _, _ = strings.Cut(what, " ")
		err := act(j, c, wal.Position{File: 1, LengthBytes: lengths[1]})
		fs.fail = ""
		if !errors.Is(err, io.ErrShortWrite) {
			t.Errorf("%s: error is %v", what, err)
		}
		if got := load(t, j); !samePool(got.Pending, pools[len(pools)-1]) || got.Sealed != nil || got.Position != c.Position {
			t.Errorf("%s: the pool holds %+v", what, got)
		}
		infos, err := fs.ReadDir("pool")
		must.Do(t, err)
		if len(infos) != 2 { // the pool's file, and the record of its durable length
			t.Errorf("%s: %d files are left", what, len(infos))
		}
	}
}

// countingFS counts the bytes that are written, and can make writes or renames fail.
type countingFS struct {
	billy.Filesystem
	written int
	fail    string // "write" or "rename"
}

func (fs *countingFS) OpenFile(name string, flag int, perm os.FileMode) (billy.File, error) {
	f, err := fs.Filesystem.OpenFile(name, flag, perm)
	return &countingFile{f, fs}, err
}

func (fs *countingFS) Rename(from, to string) error {
	if fs.fail == "rename" {
		return io.ErrShortWrite
	}
	return fs.Filesystem.Rename(from, to)
}

type countingFile struct {
	billy.File
	fs *countingFS
}

func (f *countingFile) Write(b []byte) (int, error) {
	if f.fs.fail == "write" {
		n, _ := f.File.Write(b[:len(b)/2])
		return n, io.ErrShortWrite
	}
	n, err := f.File.Write(b)
	f.fs.written += n
	return n, err
}

func FuzzJournal(f *testing.F) {
	fs := memfs.New()
	j, _, _ := sampleJournal(f, fs)
	_, data := fileOf(f, fs, j)
	f.Add(data, false)
	f.Add(data[:len(data)-3], false)
	payload, _ := wal.Next(data)
	f.Add(payload, true)
	f.Add(append(object.AppendArray(nil, 1), wal.VersionRecord(48)...), true)
	f.Fuzz(func(t *testing.T, data []byte, frame bool) {
		if frame {
			data = wal.Append(nil, data)
		}
		c, err := parse(1, data)
		if err != nil {
			if !errors.Is(err, wal.ErrDamaged) && !errors.Is(err, object.ErrLater) {
				t.Errorf("error is %v", err)
			}
			return
		}
		again, err := parse(1, data[:c.Position.LengthBytes])
		if err != nil || !samePool(c.Pending, again.Pending) {
			t.Errorf("without its tail it is another pool: %v", err)
		}
		if c.Pending == nil {
			return
		}
		fresh := New(memfs.New(), "pool")
		_, err = fresh.Update(Contents{}, c.Pending)
		must.Do(t, err)
		if !samePool(load(t, fresh).Pending, c.Pending) {
			t.Error("written anew it is another pool")
		}
	})
}

// A stored result is discarded when the pool's time changes, if a call has read the time. It is also
// discarded when the clock is set far back.
func TestPoolsKeepTheirTime(t *testing.T) {
	l := &branch.Ledger{Edition: branch.Edition}
	for _, timed := range []bool{true, false} {
		j, p := New(memfs.New(), "pool"), emptyPool(1)
		addTo(p, "call", 1)
		l.SetTime(p, 100_000)
		markExecuted(p, 7)
		p.IsTimed = timed

		for _, now := range []uint64{100_000, 200_000, 50_000} {
			l.SetTime(p, now)
			_, err := j.Update(load(t, j), p)
			must.Do(t, err)

			isKept := now == 100_000 || now == 200_000 && !timed
			if got := load(t, j).Pending; !samePool(got, p) || got.Done.Count > 0 != isKept {
				t.Errorf("timed %v, at %d: %+v", timed, now, got)
			}
		}
	}
}

func TestReplacedResultsDoNotPileUp(t *testing.T) {
	j, p := New(memfs.New(), "pool"), emptyPool(1)
	for range 5000 {
		addTo(p, "t", 1)
	}
	for update := range 200 {
		addTo(p, "t", 1)
		markExecuted(p, byte(update))
		p.Done.Receipts = object.Receipts{}
		for i := range p.Count() { // makes the result as large as the pool
			p.Done.Receipts.Add(1, object.Receipt{Cost: i % 2})
		}
		_, err := j.Update(load(t, j), p)
		must.Do(t, err)
	}
	c := load(t, j)
	if !samePool(c.Pending, p) || c.Position.LengthBytes > 2*minStaleBytes {
		t.Errorf("the pool has %d transactions in %d bytes", c.Pending.Count(), c.Position.LengthBytes)
	}
}
