package minheap

import (
	"cmp"
	"slices"
	"testing"
)

func TestPopReturnsTheLeastItem(t *testing.T) {
	h := Heap[int]{Less: cmp.Less[int]}
	var got []int
	for _, pushed := range [][]int{{5, 1, 8, 3, 9, 3, 7}, {2, 6, 0}, {4, 10}} {
		for _, n := range pushed {
			h.Push(n)
		}
		for range 4 {
			got = append(got, h.Pop())
		}
	}
	if want := []int{1, 3, 3, 5, 0, 2, 6, 7, 4, 8, 9, 10}; !slices.Equal(got, want) || len(h.Items) != 0 {
		t.Errorf("popped %v and kept %v, want %v and nothing", got, h.Items, want)
	}
}
