package parallel

import (
	"cmp"
	"slices"
	"testing"

	"aergo/internal/test/random"
)

func TestSort(t *testing.T) {
	rng := random.New(t)
	for _, n := range []int{0, 1, 2 * sortShare, 9*sortShare + 1} {
		for _, workers := range []int{1, 2, 3, 16} {
			all := make([]int, n)
			for i := range all {
				all[i] = rng.IntN(n)
			}
			want := slices.Sorted(slices.Values(all))
			if Sort(workers, all, cmp.Compare[int]); !slices.Equal(all, want) {
				t.Errorf("%d elements on %d workers are not in order", n, workers)
			}
		}
	}
}
