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

func TestSearches(t *testing.T) {
	all, isOdd, never := []int{2, 3, 4, 5}, func(n int) bool { return n%2 == 1 }, func(int) bool { return false }
	if got := Filter(all, isOdd); !slices.Equal(got, []int{3, 5}) || Filter(all, never) != nil {
		t.Errorf("Filter gives %v", got)
	}
	if got, ok := Find(all, isOdd); got != 3 || !ok || First(all, isOdd) != 3 {
		t.Errorf("Find gives %d, %t", got, ok)
	}
	if got, ok := Find(all, never); got != 0 || ok {
		t.Errorf("Find of nothing gives %d, %t", got, ok)
	}
	if n, sum := Count(all, isOdd), Sum(all, func(n int) int { return 10 * n }); n != 2 || sum != 140 {
		t.Errorf("the count is %d, and the sum %d", n, sum)
	}
}

func TestTryMapStopsAtAnError(t *testing.T) {
	if got, err := TryMap([]string{"3", "1"}, strconv.Atoi); !slices.Equal(got, []int{3, 1}) || err != nil {
		t.Errorf("got %v, %v", got, err)
	}
	if got, err := TryMap([]string{"x", "1"}, strconv.Atoi); got != nil || err == nil {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestEachStopsAtAnError(t *testing.T) {
	var seen []string
	err := Each([]string{"1", "x", "2"}, func(s string) error {
		seen = append(seen, s)
		_, err := strconv.Atoi(s)
		return err
	})
	if err == nil || len(seen) != 2 {
		t.Errorf("it saw %q, and gave %v", seen, err)
	}
}

func TestPutMakesTheMapOnce(t *testing.T) {
	var m map[string]int
	Put(&m, "a", 1)
	Put(&m, "b", 2)
	if len(m) != 2 || m["a"] != 1 || m["b"] != 2 {
		t.Errorf("got %v", m)
	}
}
