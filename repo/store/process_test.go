package store

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/osfs"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// In these tests, two Disks over one folder simulate two processes.

func TestReaderFollowsWriter(t *testing.T) {
	rng := random.New(t)
	fs := osfs.New(t.TempDir(), osfs.WithBoundOS())
	writer, reader := mustOpen(t, fs, smallOptions()), mustOpen(t, fs, Options{ReadOnly: true})
	if _, err := reader.Begin(bg); !errors.Is(err, ErrReadOnly) {
		t.Fatalf("Begin: %v, want ErrReadOnly", err)
	}
	sample{}.check(t, reader)
	all := sample{}
	for step := range 30 {
		past := history{sample{}, sample{}, sample{}}
		must.Do(t, past.write(writer, randomObjects(rng, 1+rng.IntN(80)), step%4 != 1))
		past.committed.checkReader(t, reader)
		maps.Copy(all, past.committed)
		if step%10 == 9 {
			for h := range all {
				if !keepMost(h) {
					delete(all, h)
				}
			}
			must.Do(t, writer.Compact(bg, keepMost))
			all.checkReader(t, reader)
		}
	}
	fresh := mustOpen(t, fs, smallOptions())
	all.check(t, fresh)
	must.Do(t, errors.Join(writer.Close(), reader.Close(), fresh.Close()))
}

// TestReaderDuringWrite checks that a reader gets correct results while a large commit is in progress, and
// after that commit is rolled back.
func TestReaderDuringWrite(t *testing.T) {
	rng := random.New(t)
	fs := faultfs.New()
	opt := tinyOptions()
	writer, reader := mustOpen(t, fs, opt), mustOpen(t, fs, opt)
	all := sample{}
	for range 20 {
		w := begin(t, writer)
		objects := randomObjects(rng, 40)
		for _, o := range objects {
			put(t, w, o)
			if rng.IntN(10) == 0 {
				all.checkReader(t, reader)
				_, err := reader.Has(bg, o.hash())
				must.Do(t, err)
			}
		}
		if rng.IntN(2) == 0 {
			must.Do(t, w.Rollback())
			for _, o := range objects {
				if data, err := reader.Get(bg, o.hash()); err == nil && !bytes.Equal(data, o.data) ||
					err != nil && !errors.Is(err, ErrNotFound) {
					t.Fatalf("Get of a rolled back object: %v", err)
				}
			}
		} else {
			must.Do(t, w.Commit(bg))
			for _, o := range objects {
				all[o.hash()] = o
			}
		}
		all.checkReader(t, reader)
	}
	all.check(t, writer)
	must.Do(t, errors.Join(writer.Close(), reader.Close()))
}

// TestCompactTwice checks that a second compaction changes nothing on disk.
func TestCompactTwice(t *testing.T) {
	rng := random.New(t)
	fs := faultfs.New()
	d := mustOpen(t, fs, tinyOptions())
	past := history{sample{}, sample{}, sample{}}
	for range 10 {
		must.Do(t, past.write(d, randomObjects(rng, 8), true))
	}
	must.Do(t, d.Compact(bg, keepMost))
	before, ops := contents(t, fs), fs.Ops()
	must.Do(t, d.Compact(bg, keepMost))
	after := contents(t, fs)
	if len(before) != len(after) || fs.Ops() != ops {
		t.Fatalf("%d files before, %d after, %d operations", len(before), len(after), fs.Ops()-ops)
	}
	for name := range before {
		if !bytes.Equal(before[name], after[name]) {
			t.Fatalf("%s has changed", name)
		}
	}
	if found, stats := runFsck(t, d); len(found) > 0 || stats.Packs != stats.Indexes || stats.TornBytes > 0 {
		t.Fatalf("%v, %+v", found, stats)
	}
	must.Do(t, d.Compact(bg, func(object.Hash) bool { return false }))
	if files := contents(t, fs); len(files) != 0 {
		t.Fatalf("%d files are left of nothing", len(files))
	}
	must.Do(t, d.Close())
}

// TestCacheIsBounded checks that the cache stays within CacheBytes, however much is read.
func TestCacheIsBounded(t *testing.T) {
	rng := random.New(t)
	d := mustOpen(t, faultfs.New(), smallOptions())
	past := history{sample{}, sample{}, sample{}}
	must.Do(t, past.write(d, randomObjects(rng, 400), true))
	for range 3 {
		past.committed.checkReader(t, d)
	}
	held := int64(0)
	for _, p := range d.packs {
		for i := range p.slots.len() {
			if f := p.slots.at(i).frame.Load(); f != nil {
				held += f.MemoryBytes()
			}
		}
	}
	if held != d.cache.bytes || held > d.opt.CacheBytes+MaxObjectBytes || len(d.cache.queue) == 0 {
		t.Fatalf("cache holds %d bytes and counts %d", held, d.cache.bytes)
	}
	must.Do(t, d.Close())
}

// TestOldPacksAreClosed checks that a long-lived store keeps only a few generations of removed packs open.
func TestOldPacksAreClosed(t *testing.T) {
	rng := random.New(t)
	fs := osfs.New(t.TempDir(), osfs.WithBoundOS())
	writer, reader := mustOpen(t, fs, tinyOptions()), mustOpen(t, fs, tinyOptions())
	all := sample{}
	dropped := map[*pack]bool{}
	for range 5 * retiredGenerations {
		past := history{sample{}, sample{}, sample{}}
		must.Do(t, past.write(writer, randomObjects(rng, 20), true))
		maps.Copy(all, past.committed)
		all.checkReader(t, reader)
		for _, p := range append(slices.Clone(writer.packs), reader.packs...) {
			dropped[p] = true
		}
		for h := range all {
			if !keepMost(h) {
				delete(all, h)
			}
		}
		must.Do(t, writer.Compact(bg, keepMost))
		all.checkReader(t, reader)
	}
	for _, d := range []*Disk{writer, reader} {
		if len(d.retired) > retiredGenerations {
			t.Errorf("%d generations are kept", len(d.retired))
		}
		for p := range dropped {
			if d.hasPack(p) || slices.Contains(slices.Concat(d.retired...), p.packHandle) {
				delete(dropped, p)
			}
		}
	}
	if len(dropped) == 0 {
		t.Error("no pack was forgotten")
	}
	for p := range dropped {
		if p.file != nil {
			t.Errorf("%s is open", p.name)
		}
	}
	must.Do(t, errors.Join(writer.Close(), reader.Close()))
}

// TestWriterMissesWhatIsGone lets another process remove a pack without writing a replacement, by a
// compaction and by a repair. A writer that then puts one of the removed objects must store it again.
func TestWriterMissesWhatIsGone(t *testing.T) {
	for name, lose := range map[string]func(fs billy.Filesystem, other *Disk, dead map[object.Hash]bool) error{
		"compaction": func(_ billy.Filesystem, other *Disk, dead map[object.Hash]bool) error {
			return other.Compact(bg, func(h object.Hash) bool { return !dead[h] })
		},
		"repair": func(fs billy.Filesystem, other *Disk, _ map[object.Hash]bool) error {
			pack, err := fs.OpenFile(packName(3), os.O_RDWR, 0)
			if err != nil {
				return err
			}
			info, err := fs.Stat(packName(3))
			if err != nil {
				return err
			}
			if _, err = pack.Seek(packfile.PackHeaderBytes, io.SeekStart); err == nil {
				_, err = pack.Write(make([]byte, info.Size()-packfile.PackHeaderBytes))
			}
			if err = errors.Join(err, pack.Close()); err == nil {
				_, err = other.Repair(bg)
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			rng := random.New(t)
			fs := faultfs.New()
			opt := Options{SealPackBytes: 4 << 10, FrameBytes: 512}
			writer, other := mustOpen(t, fs, opt), mustOpen(t, fs, opt)
			var packs [3][]sampleObject // each group fills two packs, which are sealed
			for i := range packs {
				packs[i] = incompressibleObjects(rng, 16)
				w := begin(t, writer)
				for _, o := range packs[i] {
					put(t, w, o)
				}
				must.Do(t, w.Commit(bg))
			}
			dead := map[object.Hash]bool{}
			for _, o := range packs[1] {
				dead[o.hash()] = true
			}
			must.Do(t, writer.Compact(bg, func(object.Hash) bool { return true }))
			must.Do(t, lose(fs, other, dead))
			w := begin(t, writer)
			put(t, w, packs[1][0])
			must.Do(t, w.Commit(bg))
			fresh := mustOpen(t, fs, opt)
			if has, err := fresh.Has(bg, packs[1][0].hash()); !has || err != nil {
				t.Errorf("the object is not there: %v", err)
			}
			must.Do(t, errors.Join(writer.Close(), other.Close(), fresh.Close()))
		})
	}
}

// TestProcessesTakeTurns lets three processes write and compact in a random order, so that each is idle while
// the others add and remove packs. The objects have one size and do not compress. Whole packs therefore
// become garbage together, and a pack that reuses the number of a removed pack often has its size too.
func TestProcessesTakeTurns(t *testing.T) {
	rng := random.New(t)
	opt := Options{SealPackBytes: 2 << 10, FrameBytes: 512}
	for range tier.Rounds(t, 700) {
		fs := faultfs.New()
		processes := []*Disk{mustOpen(t, fs, opt), mustOpen(t, fs, opt), mustOpen(t, fs, opt)}
		live := sample{}
		var commits [][]sampleObject // the commits whose objects are live, oldest first
		var dead []sampleObject

		for range 12 {
			d := processes[rng.IntN(len(processes))]
			if len(commits) > 0 && rng.IntN(3) == 0 {
				from := rng.IntN(len(commits))
				to := from + 1 + rng.IntN(len(commits)-from)
				for _, o := range slices.Concat(commits[from:to]...) {
					delete(live, o.hash())
					dead = append(dead, o)
				}
				commits = slices.Delete(commits, from, to)
				must.Do(t, d.Compact(bg, func(h object.Hash) bool { _, ok := live[h]; return ok }))
			} else {
				objects := incompressibleObjects(rng, []int{1, 4, 4, 8}[rng.IntN(4)])
				if len(dead) > 0 && rng.IntN(2) == 0 { // a process must not believe that it is still stored
					objects[0] = dead[len(dead)-1]
					dead = dead[:len(dead)-1]
				}
				w := begin(t, d)
				for _, o := range objects {
					put(t, w, o)
					live[o.hash()] = o
				}
				must.Do(t, w.Commit(bg))
				commits = append(commits, objects)
			}

			fresh := mustOpen(t, fs, opt)
			live.checkReader(t, fresh)
			must.Do(t, fresh.Close())
		}
		for _, d := range processes {
			live.checkReader(t, d)
			must.Do(t, d.Close())
		}
	}
}

// incompressibleObjects makes n objects of 500 random bytes.
func incompressibleObjects(rng *rand.Rand, n int) []sampleObject {
	objects := make([]sampleObject, n)
	for i := range objects {
		data := make([]byte, 500)
		for at := range data {
			data[at] = byte(rng.Uint32())
		}
		objects[i] = sampleObject{kind: object.KindBlob, data: data}
	}
	return objects
}
