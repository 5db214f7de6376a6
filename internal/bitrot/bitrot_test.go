package bitrot_test

import (
	"bytes"
	"hash/crc32"
	"testing"

	"aergo/internal/bitrot"
	"aergo/internal/test/random"
)

// TestFindLocatesOneFlippedBitButNotTwo flips one bit of random data and expects Find to locate it. It then
// flips a second bit, and checks that the damage is not mistaken for a single flip.
func TestFindLocatesOneFlippedBitButNotTwo(t *testing.T) {
	rng := random.New(t)
	for range 300 {
		data := make([]byte, 2+rng.IntN(5000))
		for i := range data {
			data[i] = byte(rng.Uint32())
		}
		sum := crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli))
		if f, ok := bitrot.Find(data, sum); ok {
			t.Fatalf("sound data has a changed bit at %+v", f)
		}
		bad := bytes.Clone(data)
		first := bitrot.Flip{At: rng.IntN(len(data)), Mask: 1 << rng.IntN(8)}
		first.Undo(bad)
		found, ok := bitrot.Find(bad, sum)
		if !ok || found != first {
			t.Fatalf("changed %+v of %d bytes, found %+v, %v", first, len(data), found, ok)
		}
		second := bitrot.Flip{At: (first.At + 1 + rng.IntN(len(data)-1)) % len(data), Mask: 1 << rng.IntN(8)}
		second.Undo(bad)
		if f, ok := bitrot.Find(bad, sum); ok {
			t.Fatalf("two changed bits are taken for one at %+v", f)
		}
	}
}
