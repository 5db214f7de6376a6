package value

import (
	"bytes"
	"slices"
)

// maxListProduct bounds the work of aligning two lists. It limits the product of their lengths, not counting
// their common prefix and suffix.
const maxListProduct = 1 << 24

// MergeLists performs a three-way merge of encoded lists. It returns false if both sides changed the same
// elements differently, or if the lists are too long to compare. Elements keep their order. If both sides
// inserted at the same position, our elements come first, and an element that both inserted appears once.
func MergeLists(base, ours, theirs []byte) (merged []byte, ok bool) {
	if KindOf(base) != KindList || KindOf(ours) != KindList || KindOf(theirs) != KindList {
		return nil, false
	}
	b := slices.Collect(Elements(base))
	o, alignedOurs := diffLists(b, slices.Collect(Elements(ours)))
	t, alignedTheirs := diffLists(b, slices.Collect(Elements(theirs)))
	if !alignedOurs || !alignedTheirs || changesConflict(o, t, len(b)) {
		return nil, false
	}
	var out [][]byte
	for i := 0; i <= len(b); i++ {
		out = append(out, o.inserted[i]...)
		for _, e := range t.inserted[i] {
			if !slices.ContainsFunc(o.inserted[i], func(x []byte) bool { return bytes.Equal(x, e) }) {
				out = append(out, e)
			}
		}
		if i < len(b) && !o.removed[i] && !t.removed[i] {
			out = append(out, b[i])
		}
	}
	return AppendList(nil, out...), true
}

// listChange describes one side's changes to a list, by position in the base: which elements it removed, and
// which elements it inserted before each position and at the end.
type listChange struct {
	removed  []bool
	inserted [][][]byte
}

// diffLists computes a shortest edit from one list to another. It returns false if the differing parts exceed
// maxListProduct.
func diffLists(from, to [][]byte) (listChange, bool) {
	c := listChange{removed: make([]bool, len(from)), inserted: make([][][]byte, len(from)+1)}
	head := 0
	for head < len(from) && head < len(to) && bytes.Equal(from[head], to[head]) {
		head++
	}
	tail := 0
	for tail < len(from)-head && tail < len(to)-head && bytes.Equal(from[len(from)-1-tail], to[len(to)-1-tail]) {
		tail++
	}
	a, b := from[head:len(from)-tail], to[head:len(to)-tail]
	if int64(len(a))*int64(len(b)) > maxListProduct {
		return c, false
	}
	// common[i][j] is the length of the longest common subsequence of a[i:] and b[j:].
	common := make([][]int32, len(a)+1)
	for i := range common {
		common[i] = make([]int32, len(b)+1)
	}
	for i := len(a) - 1; i >= 0; i-- {
		for j := len(b) - 1; j >= 0; j-- {
			if bytes.Equal(a[i], b[j]) {
				common[i][j] = common[i+1][j+1] + 1
			} else {
				common[i][j] = max(common[i+1][j], common[i][j+1])
			}
		}
	}
	i, j := 0, 0
	for i < len(a) || j < len(b) {
		switch {
		case i < len(a) && j < len(b) && bytes.Equal(a[i], b[j]):
			i, j = i+1, j+1
		case i == len(a) || j < len(b) && (common[i][j+1] > common[i+1][j] || common[i][j+1] == common[i+1][j] && len(c.inserted[head+i]) == 0):
			// Each replacing element is inserted just before the element that it replaces.
			c.inserted[head+i] = append(c.inserted[head+i], b[j])
			j++
		default:
			c.removed[head+i] = true
			i++
		}
	}
	return c, true
}

// changesConflict reports whether two changes of a list of n elements replace the same element differently.
func changesConflict(o, t listChange, n int) bool {
	for i := range n {
		if o.removed[i] && t.removed[i] && !slices.EqualFunc(o.inserted[i], t.inserted[i], bytes.Equal) {
			return true
		}
	}
	return false
}
