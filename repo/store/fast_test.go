package store

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/store/compress"
	"aergo/repo/store/packfile"
)

// compressibleObjects returns enough distinct, compressible objects to fill about the given number of frames.
func compressibleObjects(frames int, o Options) sample {
	all := sample{}
	for i := range frames * 3 {
		text := strings.Repeat(fmt.Sprintf("object %d ", i), o.FrameBytes/4/len("object 100 "))
		all[object.Sum([]byte(text))] = sampleObject{kind: object.KindBlob, data: []byte(text)}
	}
	return all
}

// countCodecs returns the number of frames in d for each codec.
func countCodecs(t *testing.T, d *Disk) map[byte]int {
	t.Helper()
	counts := map[byte]int{}
	for _, p := range d.packs {
		for i := range p.slots.len() {
			frame, _, err := d.header(p, i)
			must.Do(t, err)
			counts[frame.Codec]++
		}
	}
	return counts
}

// A writer with fast compression still compresses its first small frames and all large ones well. A
// compaction recompresses the others.
func TestCompactionRecompressesFastFrames(t *testing.T) {
	o := smallOptions()
	d := mustOpen(t, faultfs.New(), o)
	w := begin(t, d)
	UseFastCompression(w)
	all := compressibleObjects(3*fastAfterFrames, o)
	for _, object := range all {
		put(t, w, object)
	}
	for i := range 5 {
		h, data := largeChunk(i)
		put(t, w, sampleObject{kind: object.KindChunk, data: data})
		all[h] = sampleObject{kind: object.KindChunk, data: data}
	}
	must.Do(t, w.Commit(t.Context()))
	all.check(t, d)
	if got := countCodecs(t, d); got[packfile.CodecZstd] < fastAfterFrames+5 || got[packfile.CodecS2] < fastAfterFrames {
		t.Errorf("frames by codec: %v", got)
	}
	must.Do(t, d.Compact(t.Context(), func(object.Hash) bool { return true }))
	all.check(t, d)
	if got := countCodecs(t, d); got[packfile.CodecS2] > 0 {
		t.Errorf("frames by codec after a compaction: %v", got)
	}
}

// lightFrames counts the frames of a store that are compressed lightly.
func lightFrames(t *testing.T, d *Disk) (n int) {
	t.Helper()
	for _, p := range d.packs {
		for i := range p.slots.len() {
			frame, payload, err := d.header(p, i)
			must.Do(t, err)
			if compress.IsLight(frame.Codec, payload) {
				n++
			}
		}
	}
	return n
}

func TestCompactionRewritesLightChunks(t *testing.T) {
	for _, inColumns := range []bool{false, true} {
		// Each pack is filled by one frame, so that its compression is the only reason to rewrite it.
		d := mustOpen(t, faultfs.New(), Options{Columns: inColumns, SealPackBytes: 1 << 10})
		w, all := begin(t, d), sample{}
		for i := range uint64(lightAfterChunks + 2) {
			var data []byte
			for n := i; len(data) < compress.ThoroughBytes; n++ {
				data = object.AppendUint(object.AppendText(object.AppendArray(data, 2), "row"), n*n)
			}
			all[object.Sum(data)] = sampleObject{kind: object.KindChunk, data: data}
			put(t, w, all[object.Sum(data)])
		}
		must.Do(t, w.Commit(t.Context()))
		must.Do(t, d.Join(t.Context()))
		all.check(t, d)
		if got := lightFrames(t, d); got != 2 || (countCodecs(t, d)[packfile.CodecColumns] > 0) != inColumns {
			t.Errorf("%d frames are light, want 2; frames by codec: %v", got, countCodecs(t, d))
		}

		must.Do(t, d.Compact(t.Context(), func(object.Hash) bool { return true }))
		all.check(t, d)
		if got := lightFrames(t, d); got > 0 {
			t.Errorf("%d frames are light after a compaction", got)
		}
	}
}

// The writer for a network's block returns batches and chunks from memory that it never overwrites.
func TestNetworkBlocksAreReadBack(t *testing.T) {
	o := smallOptions()
	d := mustOpen(t, faultfs.New(), o)
	w := begin(t, d)
	ExpectNetworkBlock(w)

	all, early := compressibleObjects(12, o), map[object.Hash][]byte{}
	for _, each := range randomObjects(rand.New(rand.NewPCG(1, 2)), 300) {
		if _, twice := all[each.hash()]; twice {
			continue
		}
		put(t, w, each)
		data, err := w.Get(bg, each.hash())
		must.Do(t, err)
		all[each.hash()], early[each.hash()] = each, data
	}
	for _, each := range all {
		put(t, w, each)
	}
	for h := range all {
		if data, err := w.Get(bg, h); err != nil || object.Sum(data) != h {
			t.Errorf("%s is not read back before the commit: %v", h.Short(), err)
		}
	}
	must.Do(t, w.Commit(bg))
	all.check(t, d)

	for h, data := range early {
		if object.Sum(data) != h {
			t.Errorf("%s has changed since it was read", h.Short())
		}
	}
	if got := countCodecs(t, d); got[packfile.CodecS2] == 0 {
		t.Errorf("frames by codec: %v", got)
	}
}

func TestFastCompressionIsLightForAllLargeObjects(t *testing.T) {
	o := smallOptions()
	d := mustOpen(t, faultfs.New(), o)
	w := begin(t, d)
	UseFastCompression(w)
	putLarge := func(word string) {
		put(t, w, sampleObject{kind: object.KindBlob, data: []byte(strings.Repeat(word, compress.ThoroughBytes))})
	}
	putLarge("early")
	for _, object := range compressibleObjects(2*fastAfterFrames, o) {
		put(t, w, object)
	}
	putLarge("late")
	must.Do(t, w.Commit(t.Context()))
	if n := lightFrames(t, d); n != 1 {
		t.Errorf("%d light frames, want 1", n)
	}
}

func TestALargeWriteAsksOneFilterAndStoresNothingTwice(t *testing.T) {
	fs, count := faultfs.New(), 2*missesPerCount
	numbered := func(i int) sampleObject {
		return sampleObject{kind: object.KindBlob, data: fmt.Appendf(nil, "object %d", i)}
	}
	d := mustOpen(t, fs, smallOptions())
	w := begin(t, d)
	for i := range count {
		put(t, w, numbered(i))
	}
	must.Do(t, w.Commit(t.Context()))
	must.Do(t, d.Close())

	d = mustOpen(t, fs, smallOptions())
	w = begin(t, d)
	for i := range 2 * count { // the stored ones come last
		put(t, w, numbered(2*count-1-i))
	}
	if w.(*diskWriter).stored == nil {
		t.Errorf("the writer has no filter for its %d packs", len(d.packs))
	}
	must.Do(t, w.Commit(t.Context()))
	stored := 0
	for _, p := range d.packs {
		stored += p.index.Count()
	}
	if stored != 2*count {
		t.Errorf("%d objects are stored, want %d", stored, 2*count)
	}
}
