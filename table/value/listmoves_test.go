package value_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/random"
	"aergo/table/value"
)

func mergeWords(base, ours, theirs []string) ([]string, bool) {
	list := func(words []string) []byte { return listOf(strings.Join(words, " ")) }
	merged, ok := value.MergeListsWithMoves(list(base), list(ours), list(theirs))
	return strings.Fields(wordsOf(merged)), ok
}

func TestMergeListsWithMoves(t *testing.T) {
	for _, c := range []struct{ base, ours, theirs, want string }{
		{"zoe ann bob", "ann bob zoe", "ann bob", "ann bob"},
		{"zoe ann bob", "ann bob", "ann bob zoe", "ann bob"},
		{"zoe ann bob", "ann bob zoe", "ann bob zoe", "ann bob zoe"},
		{"zoe ann bob", "ann bob zoe", "ann zoe bob", "open"},
		{"zoe ann bob", "ann bob zoe", "zoe ann bob cy", "ann bob zoe cy"},
		{"zoe ann bob", "ann bob zoe", "zed ann bob", "ann bob zed"},
		{"zoe ann bob", "ann bob cy zoe", "zoe ann bob cy", "ann bob cy zoe"},
		{"zoe ann bob", "ann bob", "ann bob cy zoe", "ann bob cy"},
		{"zoe ann bob", "bob ann zed", "ann bob", "open"},
		{"a b c d", "b c d a", "b c a", "b c a"},
		{"a b", "x a b", "a b x", "x a b"},
		{"a a b", "b a a", "a b", "b a"},
		{"a", "a x", "a y", "a x y"},
		{"a b c", "a x c", "a y c", "open"},
		{"a", "", "y", "open"},
	} {
		got := "open"
		if merged, ok := mergeWords(strings.Fields(c.base), strings.Fields(c.ours), strings.Fields(c.theirs)); ok {
			got = strings.Join(merged, " ")
		}
		if got != c.want {
			t.Errorf("%q: ours %q, theirs %q: %q, want %q", c.base, c.ours, c.theirs, got, c.want)
		}
	}
	if _, ok := value.MergeListsWithMoves(listOf("a"), value.AppendText(nil, "a"), listOf("b")); ok {
		t.Error("a text was merged with a list")
	}
	var long []string
	for i := range 5000 {
		long = append(long, fmt.Sprint(i))
	}
	if _, ok := mergeWords(long, long[1:], append(long[1:], long[0])); ok {
		t.Error("lists that are too long to compare were merged")
	}
}

// editList returns a list after up to three random edits. New elements come from a small supply, so that both
// sides sometimes add the same one.
func editList(r *rand.Rand, list []string, repeats bool) []string {
	list = slices.Clone(list)
	for range r.IntN(4) {
		at := r.IntN(len(list) + 1)
		switch kind := r.IntN(6); {
		case kind == 0:
			slices.Sort(list)
		case kind <= 2 && at < len(list):
			moved := list[at]
			list = slices.Delete(list, at, at+1)
			if kind == 1 {
				list = slices.Insert(list, r.IntN(len(list)+1), moved)
			}
		case repeats:
			list = slices.Insert(list, at, fmt.Sprint(r.IntN(4)))
		case kind <= 4:
			if fresh := fmt.Sprint("n", r.IntN(5)); !slices.Contains(list, fresh) {
				list = slices.Insert(list, at, fresh)
			}
		}
	}
	return list
}

func countOf(list []string, element string) (n int) {
	for _, e := range list {
		if e == element {
			n++
		}
	}
	return n
}

// checkCounts compares the number of times that each element occurs in a merged list with a model that only
// counts. If both sides have removed one of several equal elements, they may or may not have removed the same
// one.
func checkCounts(base, ours, theirs, merged []string) error {
	for _, e := range slices.Concat(base, ours, theirs, merged) {
		b, o, t := countOf(base, e), countOf(ours, e), countOf(theirs, e)
		least, most := o+t-b, o+t-b
		if o > b && t > b {
			least, most = max(o, t), max(o, t)
		} else if o < b && t < b {
			most = min(o, t)
		}
		if n := countOf(merged, e); n < least || n > most {
			return fmt.Errorf("%s is there %d times, want %d to %d", e, n, least, most)
		}
	}
	return nil
}

// checkOrder checks the order of each pair of base elements in a merged list without repeats: if one side has
// swapped a pair, the result must swap it too.
func checkOrder(base, ours, theirs, merged []string) error {
	for i, a := range merged {
		for _, b := range merged[i+1:] {
			precedes := func(list []string) bool { return slices.Index(list, a) < slices.Index(list, b) }
			if !slices.Contains(base, a) || !slices.Contains(base, b) {
				continue
			}
			want := precedes(ours)
			if want == precedes(base) {
				want = precedes(theirs)
			}
			if !want {
				return fmt.Errorf("%s comes before %s", a, b)
			}
		}
	}
	return nil
}

// mayStayOpen reports whether the merge of a list without repeats may be a conflict: both sides have
// reordered the list, or both have removed the same element.
func mayStayOpen(base, ours, theirs []string) bool {
	within := func(list, of []string) []string {
		return slices.DeleteFunc(slices.Clone(list), func(e string) bool { return !slices.Contains(of, e) })
	}
	reorders := func(side []string) bool { return !slices.Equal(within(side, base), within(base, side)) }
	return reorders(ours) && reorders(theirs) || len(within(base, slices.Concat(ours, theirs))) < len(base)
}

func TestMergeListsWithMovesAgainstModel(t *testing.T) {
	r := rand.New(rand.NewPCG(random.Seed(t), 0))
	for round := range 20000 {
		repeats := round%2 == 1
		var base []string
		for _, n := range r.Perm(r.IntN(7)) {
			if repeats {
				n = r.IntN(4)
			}
			base = append(base, fmt.Sprint(n))
		}
		ours, theirs := editList(r, base, repeats), editList(r, base, repeats)

		merged, ok := mergeWords(base, ours, theirs)
		var err error
		switch {
		case !ok && (slices.Equal(base, ours) || slices.Equal(base, theirs) || !repeats && !mayStayOpen(base, ours, theirs)):
			err = errors.New("it stays open")
		case !ok:
		case slices.Equal(base, ours) && !slices.Equal(merged, theirs), slices.Equal(base, theirs) && !slices.Equal(merged, ours):
			err = errors.New("one side alone has changed it")
		case repeats:
			err = checkCounts(base, ours, theirs, merged)
		default:
			err = errors.Join(checkCounts(base, ours, theirs, merged), checkOrder(base, ours, theirs, merged))
		}
		if err != nil {
			t.Fatalf("%v: ours %v, theirs %v: %v: %v", base, ours, theirs, merged, err)
		}
	}
}
