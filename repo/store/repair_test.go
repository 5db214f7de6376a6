package store

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo/object"
	"aergo/repo/store/packfile"
)

// TestRepairCorrectsFlippedBits flips one bit anywhere in a store, and checks that every object can be read
// after a repair.
func TestRepairCorrectsFlippedBits(t *testing.T) {
	fs, commits := severalPacks(t)
	all := sample{}
	for _, c := range commits {
		maps.Copy(all, c)
	}
	rng := random.New(t)
	files := contents(t, fs)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		data := files[name]
		var places []int
		for range tier.Rounds(t, 60) {
			places = append(places, rng.IntN(len(data)))
		}
		for at := range data {
			if bytes.HasPrefix(data[at:], []byte(packfile.FrameMagic)) { // a scan of a damaged pack finds frames by this marker
				places = append(places, at+rng.IntN(len(packfile.FrameMagic)))
			}
		}
		for _, at := range places {
			clone := fs.Clone()
			bad, bit := bytes.Clone(data), rng.IntN(8)
			bad[at] ^= 1 << bit
			writeFile(t, clone, name, bad)
			d := mustOpen(t, clone, referencedOptions(all))
			_, err := d.Repair(bg)
			if err == nil {
				all.checkReader(t, d)
				if found, stats := runFsck(t, d); len(found) > 0 || stats.TornBytes != 0 {
					t.Errorf("after the repair: %v, %+v", found, stats)
				}
			}
			if err != nil || t.Failed() {
				t.Fatalf("bit %d at %d of %s: %v", bit, at, name, err)
			}
			must.Do(t, d.Close())
		}
	}
}

// referencedOptions returns options for a store that treats every object in all as referenced by a ref.
func referencedOptions(all sample) Options {
	opt := tinyOptions()
	opt.Named = func(_ context.Context, tail *Tail) (string, error) {
		for h := range all {
			if tail.MayHold(h) {
				return "a ref", nil
			}
		}
		return "", nil
	}
	return opt
}

// TestRepairOfSealedPacks checks that Repair fixes a damaged index when even the last pack is sealed, so that
// opening the store has read none of it.
func TestRepairOfSealedPacks(t *testing.T) {
	fs := faultfs.New()
	opt := Options{SealPackBytes: 1}
	d := mustOpen(t, fs, opt)
	past := history{sample{}, sample{}, sample{}}
	must.Do(t, past.write(d, randomObjects(random.New(t), 6), true))
	must.Do(t, d.Close())
	bad := contents(t, fs)[indexName(1)]
	bad[len(bad)/2] ^= 1
	writeFile(t, fs, indexName(1), bad)
	d = mustOpen(t, fs, opt)
	_, err := d.Repair(bg)
	must.Do(t, err)
	if found, _ := runFsck(t, d); len(found) > 0 {
		t.Errorf("after the repair: %v", found)
	}
	past.committed.checkReader(t, d)
	must.Do(t, d.Close())
}

// TestNamedTailsAreKept damages the last commit of a pack. If its objects are referenced, the readable ones
// are still served and no writer truncates the pack. Otherwise the commit is cut off as a torn tail.
func TestNamedTailsAreKept(t *testing.T) {
	rng := random.New(t)
	fs := faultfs.New()
	past := history{sample{}, sample{}, sample{}}
	opt := Options{FrameBytes: 512}
	d := mustOpen(t, fs, opt)
	must.Do(t, past.write(d, randomObjects(rng, 5), true))
	first := len(contents(t, fs)[packName(1)])
	last := randomObjects(rng, 40)
	must.Do(t, past.write(d, last, true))
	must.Do(t, d.Close())
	data := contents(t, fs)[packName(1)]
	for range 200 {
		clone := fs.Clone()
		bad := bytes.Clone(data)
		bad[first+rng.IntN(len(bad)-first)] ^= byte(1 + rng.IntN(255))
		writeFile(t, clone, packName(1), bad)
		with := referencedOptions(past.committed)
		with.SealPackBytes, with.FrameBytes = 0, opt.FrameBytes
		d := mustOpen(t, clone, with)
		served := 0
		for _, o := range last {
			if _, err := d.Get(bg, o.hash()); err == nil {
				served++
			}
		}
		if served < len(last)/3 {
			t.Errorf("%d of %d objects are served", served, len(last))
		}
		if _, err := d.Begin(bg); !errors.Is(err, ErrCorrupt) {
			t.Errorf("a writer begins: %v", err)
		}
		if found, stats := runFsck(t, d); len(found) == 0 || stats.TornBytes != 0 {
			t.Errorf("fsck finds %v, %+v", found, stats)
		}
		if !bytes.Equal(contents(t, clone)[packName(1)], bad) {
			t.Error("the pack has changed")
		}
		must.Do(t, d.Close())
		d = mustOpen(t, clone, opt)
		must.Do(t, begin(t, d).Rollback())
		if got := len(contents(t, clone)[packName(1)]); got != first {
			t.Errorf("what nothing names is cut at %d, not at %d", got, first)
		}
		must.Do(t, d.Close())
		if t.Failed() {
			return
		}
	}
}

// TestRepairSurvivesCrashes interrupts a repair at every operation, and checks that the next repair completes
// it.
func TestRepairSurvivesCrashes(t *testing.T) {
	fs, commits := severalPacks(t)
	all := sample{}
	for _, c := range commits {
		maps.Copy(all, c)
	}
	name := packName(2)
	bad := contents(t, fs)[name]
	lost := map[object.Hash]bool{}
	d := mustOpen(t, fs, tinyOptions())
	for h := range all {
		at, err := d.lookup(bg, h)
		must.Do(t, err)
		if at.pack.name == name && at.slot.offset == packfile.PackHeaderBytes {
			lost[h] = true
		}
	}
	must.Do(t, d.Close())
	for i := range 3 {
		bad[packfile.PackHeaderBytes+packfile.FrameHeaderBytes+40+i*9] ^= 0x55
	}
	writeFile(t, fs, name, bad)
	rng := random.New(t)
	for n, done := 0, false; !done; n++ {
		clone := fs.Clone()
		clone.SetPlan(faultfs.CrashAt(n))
		d := mustOpen(t, clone, referencedOptions(all))
		_, err := d.Repair(bg)
		done = err == nil
		_ = d.Close()
		after := clone.CrashClone(rng)
		d = mustOpen(t, after, referencedOptions(all))
		_, err = d.Repair(bg)
		must.Do(t, err)
		for h, o := range all {
			if got, err := d.Get(bg, h); !lost[h] && (err != nil || !bytes.Equal(got, o.data)) {
				t.Fatalf("stopped at operation %d: object %s: %v", n, h.Short(), err)
			}
		}
		if found, _ := runFsck(t, d); len(found) > 0 {
			t.Fatalf("stopped at operation %d: %v", n, found)
		}
		must.Do(t, d.Close())
	}
}
