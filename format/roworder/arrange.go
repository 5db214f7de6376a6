package roworder

import (
	"sync"

	"aergo/internal/lists"
)

// Arrange applies patches to rows and returns the resulting order, as indexes into rows. The rows must be
// sorted by key, and the patches from oldest to newest.
//
// A sort is a patch that specifies the order of all rows. The newest sort is applied first, and then all
// patches that are not sorts. A sort replaces the patches that its author had, so the remaining patches are
// concurrent with it or later. For example, if Ann sorts while Bo inserts x after p, then x follows p in
// Ann's order. Rows that no patch names stay in key order among themselves.
func Arrange(rows []Mark, patches []Patch) []int {
	sort := chooseSort(rows, patches)
	l := newList(rows, sort.Base, namedBy(patches, len(rows)))
	l.apply(sort)
	for _, p := range patches {
		if !p.IsSort() {
			l.apply(p)
		}
	}

	order := make([]int, 0, len(rows))
	for n := l.next[0]; n != 0; n = l.next[n] {
		if int(n) <= len(rows) {
			order = append(order, int(n)-1)
		}
	}
	return order
}

// chooseSort returns the last sort. It passes over one whose rows are mostly gone, if an earlier one names
// twice as many that are there: two sides may each have given the rows new keys, and a merge keeps one set.
func chooseSort(rows []Mark, patches []Patch) (chosen Patch) {
	isThere := sync.OnceValue(func() map[Mark]bool { return lists.SetOf(rows) })
	count := func(p Patch) (there, named int) {
		for _, m := range p.Moves {
			for _, row := range m.Rows {
				named++
				if isThere()[row] {
					there++
				}
			}
		}
		return there, named
	}
	for _, p := range patches {
		if !p.IsSort() {
			continue
		}
		if chosen.Moves != nil {
			there, named := count(p)
			if rival, _ := count(chosen); 2*there < min(named, rival) {
				continue
			}
		}
		chosen = p
	}
	return chosen
}

// list is a circular doubly linked list. Node 0 is the sentinel, and node i+1 is row i. Further nodes are
// deleted rows that a patch names: they keep their positions, since later patches may refer to them.
type list struct {
	prev, next []int32
	nodes      map[Mark]int32
}

// namedBy returns the set of rows that are mentioned in patches, a list of changes to the order of a file's
// rows. It returns nil if that set may exceed half of all rows.
func namedBy(patches []Patch, rows int) map[Mark]bool {
	named := map[Mark]bool{}
	for _, p := range patches {
		for _, m := range p.Moves {
			if len(named)+len(m.Rows) > rows/2 {
				return nil
			}
			for _, mark := range append([]Mark{m.After, m.Before}, m.Rows...) {
				named[mark] = true
			}
		}
	}
	return named
}

// newList returns a linked list of the rows in ascending or descending key order, as base specifies. Only the
// rows in the argument named can be looked up by their identifier (a [Mark]); if named is nil, all rows can.
func newList(rows []Mark, base Base, named map[Mark]bool) *list {
	size := len(named)
	if named == nil {
		size = len(rows)
	}
	l := &list{prev: make([]int32, len(rows)+1), next: make([]int32, len(rows)+1), nodes: make(map[Mark]int32, size+1)}
	l.nodes[edge] = 0
	for i, mark := range rows {
		n := int32(i + 1)
		if named == nil || named[mark] {
			l.nodes[mark] = n
		}
		if base == Descending {
			l.link(n, 0)
		} else {
			l.link(n, n-1)
		}
	}
	return l
}

func (l *list) link(n, after int32) {
	l.prev[n], l.next[n] = after, l.next[after]
	l.prev[l.next[after]], l.next[after] = n, n
}

func (l *list) apply(p Patch) {
	for _, m := range p.Moves {
		at, found := l.nodes[m.After]
		if !found {
			at, found = l.nodes[m.Before]
			at = l.prev[at]
		}
		if !found {
			continue
		}
		for _, mark := range m.Rows {
			at = l.move(mark, at)
		}
	}
}

// move places the row that mark identifies directly after the given node of the linked list, and returns the
// row's own node.
func (l *list) move(mark Mark, after int32) int32 {
	n, found := l.nodes[mark]
	switch {
	case !found:
		n = int32(len(l.next))
		l.nodes[mark], l.prev, l.next = n, append(l.prev, 0), append(l.next, 0)
	case n == after || mark == edge:
		return after
	default:
		l.next[l.prev[n]], l.prev[l.next[n]] = l.next[n], l.prev[n]
	}
	l.link(n, after)
	return n
}
