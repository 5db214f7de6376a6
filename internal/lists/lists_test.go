package lists

import (
	"cmp"
	"slices"
	"strconv"
	"testing"
)

func TestMapKeepsTheOrder(t *testing.T) {
	if got := Map([]int{3, 1, 2}, strconv.Itoa); !slices.Equal(got, []string{"3", "1", "2"}) {
		t.Errorf("got %q", got)
	}
}

func TestMapOfNothingIsNotNil(t *testing.T) {
	if got := Map(nil, strconv.Itoa); got == nil || len(got) > 0 {
		t.Errorf("got %#v", got)
	}
}

func TestMergeSortsLikeSort(t *testing.T) {
	for split := range 1 << 6 { // every way to deal six elements
		var parts [2][]int
		all := []int{1, 2, 2, 3, 5, 8}
		for i, n := range all {
			parts[split>>i&1] = append(parts[split>>i&1], n)
		}
		if got := Merge(slices.Clone(parts[0]), parts[1], cmp.Compare[int]); !slices.Equal(got, all) {
			t.Errorf("%v and %v give %v", parts[0], parts[1], got)
		}
	}
}

func TestSetOfHasEachElementOnce(t *testing.T) {
	if got := SetOf([]int{2, 1, 2}); len(got) != 2 || !got[1] || !got[2] {
		t.Errorf("got %v", got)
	}
}
