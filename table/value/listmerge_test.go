package value_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/table/value"
)

func listOf(words string) []byte {
	var elements [][]byte
	for _, w := range strings.Fields(words) {
		elements = append(elements, value.AppendText(nil, w))
	}
	return value.AppendList(nil, elements...)
}

func wordsOf(list []byte) string {
	var words []string
	for e := range value.Elements(list) {
		text, _ := value.AsText(e)
		words = append(words, string(text))
	}
	return strings.Join(words, " ")
}

func TestMergeLists(t *testing.T) {
	for _, c := range []struct{ base, ours, theirs, want string }{
		{"a b c", "a b c", "a x c", "a x c"},
		{"a b c", "a2 b c", "a b c2", "a2 b c2"},
		{"a b", "a2 b", "a b2", "a2 b2"},
		{"a b c", "b c", "a b", "b"},
		{"a", "a x", "a y", "a x y"},
		{"a", "a x", "a x", "a x"},
		{"", "x", "y", "x y"},
		{"a b c", "c b a", "a b c d", "c b a d"},
		{"a", "x", "y", "dispute"},
		{"a", "", "y", "dispute"},
		{"a b c", "a x c", "a y c", "dispute"},
		{"a b c", "a c", "a c", "a c"},
		{"p q", "p q t", "p r", "p r t"},
		{"s q", "p u", "p q t", "p u t"},
	} {
		got := "dispute"
		if merged, ok := value.MergeLists(listOf(c.base), listOf(c.ours), listOf(c.theirs)); ok {
			got = wordsOf(merged)
		}
		if got != c.want {
			t.Errorf("%q: ours %q, theirs %q: %q, want %q", c.base, c.ours, c.theirs, got, c.want)
		}
	}
	if _, ok := value.MergeLists(listOf("a"), value.AppendText(nil, "a"), listOf("b")); ok {
		t.Error("a text was merged with a list")
	}
}

// TestMergeListsOfOneSide merges random lists that only one side has changed. The result must be the changed
// list, whether that is ours or theirs.
func TestMergeListsOfOneSide(t *testing.T) {
	const seed = 12
	rng := rand.New(rand.NewPCG(seed, 0))
	random := func() []byte {
		words := make([]string, rng.IntN(8))
		for i := range words {
			words[i] = string(rune('a' + rng.IntN(5)))
		}
		return listOf(strings.Join(words, " "))
	}
	for range 3000 {
		base, changed := random(), random()
		for _, sides := range [][2][]byte{{base, changed}, {changed, base}} {
			merged, ok := value.MergeLists(base, sides[0], sides[1])
			if !ok || !slices.Equal(merged, changed) {
				t.Fatalf("seed %d: %q becomes %q on one side, and merged %q, %v", seed, wordsOf(base), wordsOf(changed), wordsOf(merged), ok)
			}
		}
	}
}

// The product of the lists' lengths does not fit into 32 bits.
func TestMergeListsRefusesToAlignLongLists(t *testing.T) {
	middle := strings.Repeat("m ", 50_000)
	if _, ok := value.MergeLists(listOf("a "+middle+"z"), listOf("b "+middle+"y"), listOf("a "+middle+"z z")); ok {
		t.Error("the lists were merged")
	}
}
