package duplicates

import (
	"encoding/binary"
	"testing"

	"aergo/internal/test/random"
)

// TestRowFilterReportsExactlyTheRepeatedKeys compares the filter with a map of counts.
func TestRowFilterReportsExactlyTheRepeatedKeys(t *testing.T) {
	random := random.New(t)
	for _, keys := range []int{1, 40, 50, 10_000} {
		f, counts := New(), map[uint64]int{}
		if f.MayBeDuplicate([]byte("none")) || f.MayHaveDuplicates() {
			t.Fatal("an empty filter knows a key")
		}
		repeats := false
		for range keys {
			k := random.Uint64N(uint64(4 * keys))
			counts[k]++
			repeats = repeats || counts[k] > 1
			f.Add(binary.BigEndian.AppendUint64(nil, k))
			if f.MayHaveDuplicates() != repeats {
				t.Fatalf("after %d keys repeats is %v", len(counts), f.MayHaveDuplicates())
			}
		}
		for k := range uint64(4 * keys) {
			if got := f.MayBeDuplicate(binary.BigEndian.AppendUint64(nil, k)); got != (counts[k] > 1) {
				t.Errorf("key %d of %d came %d times, twice is %v", k, keys, counts[k], got)
			}
		}
	}
}
