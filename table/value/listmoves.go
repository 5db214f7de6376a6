package value

import (
	"maps"
	"slices"
)

// MergeListsWithMoves is like MergeLists, but recognizes an element that a side has moved. It also returns
// false if the sides have put the elements that they both keep into different new orders.
//
// MergeLists treats a move as a removal and an insertion. So if one side sorts [zoe, ann, bob] and the other
// removes zoe, the insertion of zoe at the end survives; and if both sides move zoe, the result has zoe
// twice. MergeListsWithMoves gives each occurrence of an element an identity, and merges membership
// separately from order: an occurrence is in the result once, unless a side has removed it. The result has
// the order of the side that has changed the order. Each insertion by the other side stays in front of the
// element that it precedes on that side.
func MergeListsWithMoves(base, ours, theirs []byte) (merged []byte, ok bool) {
	if KindOf(base) != KindList || KindOf(ours) != KindList || KindOf(theirs) != KindList {
		return nil, false
	}
	old := slices.Collect(Elements(base))
	o, alignedOurs := alignList(old, slices.Collect(Elements(ours)))
	t, alignedTheirs := alignList(old, slices.Collect(Elements(theirs)))
	if !alignedOurs || !alignedTheirs || o.replacesDifferently(t) {
		return nil, false
	}

	ourOrder, theirOrder := o.orderOfKept(t), t.orderOfKept(o)
	switch {
	case slices.IsSorted(ourOrder) && !o.hasMoves && t.hasMoves: // even if only removed elements have moved
		return t.weave(o), true
	case slices.IsSorted(theirOrder) || slices.Equal(ourOrder, theirOrder):
		return o.weave(t), true
	case slices.IsSorted(ourOrder):
		return t.weave(o), true
	}
	return nil, false
}

// occurrence identifies one element of a list, and distinguishes it from equal elements.
type occurrence struct {
	element string
	isNew   bool
	// number is the element's position in the base list. For a new element it is instead the count of equal
	// new elements before it, so that an element that both sides insert gets the same number on both sides.
	number int
}

// alignedList describes one side's version of a merged list by how its elements correspond to the elements of
// the base version.
type alignedList struct {
	// sequence holds the list's elements in order, each as an [occurrence] that distinguishes it from equal
	// elements. It also holds the removed elements, at their old positions.
	sequence []occurrence
	removed  []bool              // by position in the base
	inserted [][]occurrence      // the new occurrences in front of each position in the base, and at its end
	added    map[occurrence]bool // all new occurrences
	hasMoves bool
}

// alignList matches the elements of list against base. It returns false if the lists are too long to compare.
func alignList(base, list [][]byte) (*alignedList, bool) {
	change, ok := diffLists(base, list)
	if !ok {
		return nil, false
	}
	vacated := map[string][]int{} // by element, the base positions from which it was removed
	for i, element := range base {
		if change.removed[i] {
			vacated[string(element)] = append(vacated[string(element)], i)
		}
	}

	l := &alignedList{removed: slices.Clone(change.removed), inserted: make([][]occurrence, len(base)+1), added: map[occurrence]bool{}}
	arrived := make([][]occurrence, len(base)+1)
	counts := map[string]int{}
	for i, elements := range change.inserted {
		for _, element := range elements {
			x := occurrence{element: string(element)}
			if from := vacated[x.element]; len(from) > 0 {
				x.number, vacated[x.element] = from[0], from[1:]
				l.removed[x.number] = false
				l.hasMoves = true
			} else {
				x.isNew, x.number = true, counts[x.element]
				counts[x.element]++
				l.inserted[i] = append(l.inserted[i], x)
				l.added[x] = true
			}
			arrived[i] = append(arrived[i], x)
		}
	}

	for i := range arrived {
		l.sequence = append(l.sequence, arrived[i]...)
		if i < len(base) && change.removed[i] == l.removed[i] { // the element has not moved
			l.sequence = append(l.sequence, occurrence{element: string(base[i]), number: i})
		}
	}
	return l, true
}

// replacesDifferently reports whether both sides have removed an element, and put different elements in its
// place. After a move that place is unknown, so any new element may be the replacement.
func (l *alignedList) replacesDifferently(other *alignedList) bool {
	isSame := func(a, b occurrence) bool { return a.element == b.element }
	for i := range l.removed {
		switch {
		case !l.removed[i] || !other.removed[i]:
		case l.hasMoves || other.hasMoves:
			return !maps.Equal(l.added, other.added)
		case !slices.EqualFunc(l.inserted[i], other.inserted[i], isSame):
			return true
		}
	}
	return false
}

// orderOfKept takes the elements of the merge base's list that neither side has removed. It returns their
// positions in that list, in the order that these elements have in l.
func (l *alignedList) orderOfKept(other *alignedList) (positions []int) {
	for _, x := range l.sequence {
		if !x.isNew && !l.removed[x.number] && !other.removed[x.number] {
			positions = append(positions, x.number)
		}
	}
	return positions
}

// weave merges two edited versions of a list, l and other, and returns the encoded result. The result keeps
// the element order of l, and has the insertions and removals of both versions.
func (l *alignedList) weave(other *alignedList) []byte {
	inFront := map[occurrence][][]byte{}
	var run [][]byte
	for _, x := range other.sequence {
		if x.isNew && !l.added[x] {
			run = append(run, []byte(x.element))
		} else if run != nil {
			inFront[x], run = run, nil
		}
	}

	var out [][]byte
	for _, x := range l.sequence {
		out = append(out, inFront[x]...)
		if x.isNew || !l.removed[x.number] && !other.removed[x.number] {
			out = append(out, []byte(x.element))
		}
	}
	return AppendList(nil, append(out, run...)...)
}
