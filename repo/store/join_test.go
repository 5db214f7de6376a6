package store

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/repo/object"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"
)

// smallPacks returns a store of several small packs, and its objects.
func smallPacks(t testing.TB, fs billy.Filesystem, packs, objects int) (*Disk, sample) {
	all, rng := sample{}, rand.New(rand.NewPCG(1, 2))
	d := mustOpen(t, fs, Options{SealPackBytes: 16 << 10})
	for range packs {
		w := begin(t, d)
		for _, o := range randomObjects(rng, objects) {
			if _, twice := all[o.hash()]; !twice {
				put(t, w, o)
				all[o.hash()] = o
			}
		}
		must.Do(t, w.Commit(bg))
	}

	must.Do(t, d.Close())
	d = mustOpen(t, fs, Options{})
	_, err := d.wholePacks(anyPack)
	must.Do(t, err)
	return d, all
}

// storedFrames returns the stored bytes of each frame in d whose uncompressed size is at least plainBytes.
func storedFrames(t *testing.T, d *Disk, plainBytes int) map[string]bool {
	frames := map[string]bool{}
	for _, p := range d.packs {
		for i := range p.slots.len() {
			head, _, err := d.header(p, i)
			must.Do(t, err)
			b, err := d.readRawFrame(p, p.slots.at(i))
			must.Do(t, err)
			if head.PlainBytes >= plainBytes {
				frames[string(b)] = true
			}
		}
	}
	return frames
}

func TestJoinCopiesFramesAsTheyLie(t *testing.T) {
	fs := faultfs.New()
	d, all := smallPacks(t, fs, 5, 100)
	packs, before := len(d.packs), storedFrames(t, d, d.opt.FrameBytes/4)
	must.Do(t, d.Join(bg))
	all.check(t, d)
	must.Do(t, d.Close())

	d = mustOpen(t, fs, Options{})
	all.check(t, d)
	if damage, _ := runFsck(t, d); len(damage) > 0 || packs < 5 || len(d.packs) != 1 || len(before) == 0 {
		t.Fatalf("%d packs of %d, with %d frames; %v", len(d.packs), packs, len(before), damage)
	}

	after := storedFrames(t, d, 0)
	for frame := range before {
		if !after[frame] {
			t.Fatal("a frame was packed anew")
		}
	}
}

func TestJoinStopsAtDamage(t *testing.T) {
	fs := faultfs.New()
	d, _ := smallPacks(t, fs, 3, 100)
	p := d.packs[0]
	data, err := util.ReadFile(fs, p.name)
	must.Do(t, err)
	at := p.slots.at(0)
	data[at.offset+int64(at.bytes)-10] ^= 1
	must.Do(t, d.Close())
	must.Do(t, util.WriteFile(fs, p.name, data, 0o600))

	err = mustOpen(t, fs, Options{}).Join(bg)
	if _, gone := fs.Stat(p.name); !errors.Is(err, ErrCorrupt) || gone != nil {
		t.Errorf("%v; the pack: %v", err, gone)
	}
}

// TestJoinSmallKeepsPacksFew commits into packs that are sealed at 2 KiB and count as small below 16 KiB.
func TestJoinSmallKeepsPacksFew(t *testing.T) {
	fs, all, rng := faultfs.New(), sample{}, rand.New(rand.NewPCG(3, 4))
	addPacks := func(n int) *Disk {
		d := mustOpen(t, fs, Options{SealPackBytes: 2 << 10})
		for range n {
			o := sampleObject{kind: object.KindBlob, data: make([]byte, 5<<10)}
			for i := range o.data {
				o.data[i] = byte(rng.Uint32())
			}
			w := begin(t, d)
			put(t, w, o)
			all[o.hash()] = o
			must.Do(t, w.Commit(bg))
		}
		must.Do(t, d.Close())
		d = mustOpen(t, fs, Options{SealPackBytes: 32 << 10})
		must.Do(t, d.refresh())
		return d
	}

	d := addPacks(manySmallPacks - 1)
	must.Do(t, d.JoinSmall(bg))
	if len(d.packs) != manySmallPacks-1 {
		t.Fatalf("%d packs are left of too few to join", len(d.packs))
	}

	d = addPacks(1)
	reader := mustOpen(t, fs, Options{})
	must.Do(t, reader.refresh())
	must.Do(t, d.JoinSmall(bg))
	large := d.packs[0].name
	if len(d.packs) != 3 {
		t.Fatalf("80 KiB are in %d packs", len(d.packs))
	}
	all.checkReader(t, reader)

	d = addPacks(40)
	must.Do(t, d.JoinSmall(bg))
	left := len(slices.DeleteFunc(slices.Clone(d.packs), func(p *pack) bool { return !d.isSmall(p) }))
	if left < 10 || left > 20 || d.packs[0].name != large {
		t.Errorf("%d small packs are left of 41, and the first pack is %s, want %s", left, d.packs[0].name, large)
	}
	all.check(t, d)
}
