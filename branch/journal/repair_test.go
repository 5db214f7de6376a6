package journal

import (
	"errors"
	"slices"
	"testing"

	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/branch/wal"
	"aergo/internal/test/must"
	"aergo/repo/durable"
)

// TestRepairHandlesFlippedBitsAndTruncation flips each bit of a pool's file, which Repair must correct
// without loss. It then truncates the file at each byte, after which Repair must keep the earlier updates.
func TestRepairHandlesFlippedBitsAndTruncation(t *testing.T) {
	fs := memfs.New()
	j, lengths, pools := sampleJournal(t, fs)
	name, data := fileOf(t, fs, j)
	for bit := range len(data) * 8 {
		bad := slices.Clone(data)
		bad[bit/8] ^= 1 << (bit % 8)
		must.Do(t, util.WriteFile(fs, name, bad, 0o644))
		m, err := j.Repair()
		must.Do(t, err)
		if m == nil || m.LostBytes != 0 || !samePool(load(t, j).Pending, pools[len(pools)-1]) {
			t.Fatalf("bit %d: %+v", bit, m)
		}
	}
	if m, err := j.Repair(); m != nil || err != nil {
		t.Fatalf("a sound pool is mended: %+v, %v", m, err)
	}
	for n := int(lengths[0]); n < len(data); n++ {
		fs := memfs.New()
		j, _, _ := sampleJournal(t, fs)
		must.Do(t, util.WriteFile(fs, name, data[:n], 0o644))
		m, err := j.Repair()
		must.Do(t, err)
		whole := updatesWithin(lengths, n)
		if m == nil || m.LostBytes != int64(len(data))-lengths[whole-1] || !samePool(load(t, j).Pending, pools[whole-1]) {
			t.Fatalf("cut at byte %d: %+v", n, m)
		}
		if kept, err := util.ReadFile(fs, m.Kept); err != nil || len(kept) != n {
			t.Fatalf("cut at byte %d: the damaged file is not kept: %v", n, err)
		}
	}
	must.Do(t, fs.Remove(name))
	if _, err := j.Load(); !errors.Is(err, wal.ErrDamaged) {
		t.Fatalf("a pool without its file: %v", err)
	}
	if m, err := j.Repair(); err != nil || m.LostBytes != int64(len(data)) || load(t, j).Pending != nil {
		t.Fatalf("a pool without its file becomes %+v, %v", m, err)
	}
}

// TestReadersNeedNoLock reads a pool while it is being written. An incomplete write must never be reported as
// damage.
func TestReadersNeedNoLock(t *testing.T) {
	fs := durable.Disk(t.TempDir())
	j, _, _ := sampleJournal(t, fs)
	done := make(chan error)
	go func() {
		var err error
		for i := 0; i < 300 && err == nil; i++ {
			var c Contents
			if c, err = j.Load(); err == nil {
				p := clone(c.Pending)
				addTo(p, "more", byte(i))
				_, err = j.Update(c, p)
			}
		}
		done <- err
	}()
	reader := New(fs, "pool")
	for {
		_, err := reader.Load()
		must.Do(t, err)
		select {
		case err := <-done:
			must.Do(t, err)
			return
		default:
		}
	}
}
