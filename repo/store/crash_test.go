package store

import (
	"errors"
	"math/rand/v2"
	"syscall"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo/object"
)

// tinyOptions returns options with which even a short scenario writes several packs and frames.
func tinyOptions() Options {
	return Options{FrameBytes: 512, SealPackBytes: 3 << 10, CacheBytes: 4 << 10, bufferBytes: 700}
}

// history records the objects that a scenario has written to a store, by outcome.
type history struct {
	committed sample // acknowledged, and not dropped by a compaction
	dropped   sample // given to a compaction to drop
	tried     sample // put, but never acknowledged
}

func keepMost(h object.Hash) bool { return h[7]%4 != 0 }

// scenario commits, rolls back and compacts, and stops at the first error.
func scenario(fs *faultfs.FS, seed uint64) (history, error) {
	rng := rand.New(rand.NewPCG(seed, 1))
	past := history{sample{}, sample{}, sample{}}
	for step := range 9 {
		d, err := Open(fs, tinyOptions())
		if err != nil {
			return past, err
		}
		if step == 5 {
			err = past.compact(d)
		} else {
			err = past.write(d, randomObjects(rng, 1+rng.IntN(12)), step%3 != 2)
		}
		if err = errors.Join(err, d.Close()); err != nil {
			return past, err
		}
	}
	return past, nil
}

func (past *history) compact(d *Disk) error {
	for h, o := range past.committed {
		if !keepMost(h) {
			past.dropped[h] = o
			delete(past.committed, h)
		}
	}
	return d.Compact(bg, keepMost)
}

func (past *history) write(d *Disk, objects []sampleObject, commit bool) error {
	w, err := d.Begin(bg)
	if err != nil {
		return err
	}
	for _, o := range objects {
		past.tried[o.hash()] = o
		if err := w.PutSealed(o.kind, o.hash(), o.data, o.seal); err != nil {
			return errors.Join(err, w.Rollback())
		}
	}
	if !commit {
		return w.Rollback()
	}
	if err := w.Commit(bg); err != nil {
		return errors.Join(err, w.Rollback())
	}
	for _, o := range objects {
		past.committed[o.hash()] = o
		delete(past.tried, o.hash())
	}
	return nil
}

// checkAfter checks a store after a crash or fault. Committed objects must be present, and all others absent
// or intact. The store must accept a new commit, and then pass Fsck.
func (past history) checkAfter(t *testing.T, fs *faultfs.FS) {
	t.Helper()
	d := mustOpen(t, fs, tinyOptions())
	defer func() { must.Do(t, d.Close()) }()
	past.committed.checkReader(t, d)
	must.Do(t, d.Each(bg, func(i Info) error {
		if past.tried[i.Hash].data == nil && past.dropped[i.Hash].data == nil && past.committed[i.Hash].data == nil {
			t.Errorf("%s comes from nowhere", i.Hash)
		}
		_, err := d.Get(bg, i.Hash)
		return err
	}))
	after := history{past.committed.clone(), sample{}, sample{}}
	must.Do(t, after.write(d, randomObjects(rand.New(rand.NewPCG(9, 9)), 5), true))
	after.committed.checkReader(t, d)
	if found, stats := runFsck(t, d); len(found) > 0 || stats.TornBytes != 0 {
		t.Fatalf("fsck: %v, %+v", found, stats)
	}
	again := mustOpen(t, fs, tinyOptions())
	after.committed.checkReader(t, again)
	must.Do(t, again.Close())
}

func TestCrashAtEveryOperation(t *testing.T) {
	rng := random.New(t)
	seed := rng.Uint64()
	for n, done := 0, false; !done; n += tier.Stride(t) {
		fs := faultfs.New()
		fs.SetPlan(faultfs.CrashAt(n))
		past, err := scenario(fs, seed)
		done = err == nil
		if err != nil && !errors.Is(err, faultfs.ErrCrashed) {
			t.Fatalf("operation %d: %v", n, err)
		}
		for range 3 {
			past.checkAfter(t, fs.CrashClone(rng))
		}
		past.checkAfter(t, fs.SyncedClone())
		if t.Failed() {
			t.Fatalf("after a crash at operation %d", n)
		}
	}
}

func TestFaultAtEveryOperation(t *testing.T) {
	seed := random.New(t).Uint64()
	for _, fault := range []struct {
		err   error
		short int
	}{{syscall.EIO, 0}, {faultfs.ErrNoSpace, 100}} {
		for n := 0; ; n += tier.Stride(t) {
			fs := faultfs.New()
			fs.SetPlan(faultfs.FailAt(n, fault.err, fault.short))
			past, err := scenario(fs, seed)
			fs.SetPlan(nil)
			if err != nil && !errors.Is(err, fault.err) {
				t.Fatalf("operation %d: %v, want %v", n, err, fault.err)
			}
			past.checkAfter(t, fs)
			if n > fs.Ops() {
				break
			}
			if t.Failed() {
				t.Fatalf("after %v at operation %d", fault.err, n)
			}
		}
	}
}

// TestCommitOnFullDiskFailsWholeAndSucceedsWithSpace checks that a commit that does not fit fails as a whole,
// and succeeds once there is enough space.
func TestCommitOnFullDiskFailsWholeAndSucceedsWithSpace(t *testing.T) {
	rng := random.New(t)
	fs := faultfs.New()
	d := mustOpen(t, fs, tinyOptions())
	past := history{sample{}, sample{}, sample{}}
	must.Do(t, past.write(d, randomObjects(rng, 10), true))
	objects := randomObjects(rng, 50)
	for capacity := int64(1000); ; capacity += 5000 {
		fs.SetCapacity(capacity)
		err := past.write(d, objects, true)
		past.committed.check(t, d)
		if err == nil {
			break
		}
		if !errors.Is(err, syscall.ENOSPC) {
			t.Fatal(err)
		}
	}
	must.Do(t, d.Close())
}

// TestFailedSync checks that a commit whose sync fails stores nothing, and does not hinder the next writer.
func TestFailedSync(t *testing.T) {
	rng := random.New(t)
	fs := faultfs.New()
	d := mustOpen(t, fs, smallOptions())
	past := history{sample{}, sample{}, sample{}}
	objects := randomObjects(rng, 30)
	fs.SetPlan(faultfs.FailOp(faultfs.OpSync, syscall.EIO))
	if err := past.write(d, objects, true); !errors.Is(err, syscall.EIO) {
		t.Fatalf("commit without sync: %v", err)
	}
	sample{}.check(t, d)
	fs.SetPlan(nil)
	must.Do(t, past.write(d, objects, true))
	past.committed.check(t, d)
	must.Do(t, d.Close())
}

// TestFailedWriteMakesLaterGetsAndCommitFail checks that a failed write is sticky: every later Get of the
// writer's objects, and Commit, return its error, and nothing is committed. The write cannot be retried,
// because a part of it is in the file and all later offsets would be wrong.
func TestFailedWriteMakesLaterGetsAndCommitFail(t *testing.T) {
	rng := random.New(t)
	for short := range 40 {
		fs := faultfs.New()
		opt := tinyOptions()
		opt.bufferBytes = 1 << 20
		opt.SealPackBytes = 1 << 20
		d := mustOpen(t, fs, opt)
		past := history{sample{}, sample{}, sample{}}
		must.Do(t, past.write(d, randomObjects(rng, 10), true))
		first := true
		fs.SetPlan(func(_ int, op faultfs.Op, _ string) faultfs.Fault {
			if op != faultfs.OpWrite || !first {
				return faultfs.Fault{}
			}
			first = false
			return faultfs.Fault{Err: faultfs.ErrNoSpace, Drop: true, Short: short}
		})
		w := begin(t, d)
		objects := randomObjects(rng, 50)
		for _, o := range objects {
			put(t, w, o)
		}
		for first { // until a Get has to flush the writer's buffer
			for _, o := range objects {
				if _, err := w.Get(bg, o.hash()); err != nil && !errors.Is(err, faultfs.ErrNoSpace) {
					t.Fatalf("%d bytes: %v", short, err)
				}
			}
		}
		for _, o := range objects {
			if _, err := w.Get(bg, o.hash()); !errors.Is(err, faultfs.ErrNoSpace) {
				t.Fatalf("%d bytes are in the file: the next reader hears %v", short, err)
			}
		}
		if err := w.Commit(bg); !errors.Is(err, faultfs.ErrNoSpace) {
			t.Fatalf("%d bytes are in the file: commit says %v", short, err)
		}
		must.Do(t, w.Rollback())
		past.committed.check(t, d)
		must.Do(t, past.write(d, objects, true))
		past.committed.check(t, d)
		must.Do(t, d.Close())
	}
}
