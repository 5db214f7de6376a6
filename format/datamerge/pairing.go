package datamerge

import (
	"slices"

	"aergo/format/linemerge"
)

// pairing joins the items of two versions, one to one.
type pairing struct {
	a, b       []*node
	to, from   []int  // for each of a its index in b, and the reverse, or -1
	isDoubtful []bool // for each of a
}

func newPairing(a, b []*node) *pairing {
	return &pairing{a, b, slices.Repeat([]int{-1}, len(a)), slices.Repeat([]int{-1}, len(b)), make([]bool, len(a))}
}

func (p *pairing) join(i, j int) { p.to[i], p.from[j] = j, i }

// rest returns the indexes of the items that are not joined.
func (p *pairing) rest() (inA, inB []int) {
	free := func(partners []int) (indexes []int) {
		for i, j := range partners {
			if j < 0 {
				indexes = append(indexes, i)
			}
		}
		return indexes
	}
	return free(p.to), free(p.from)
}

// joinEqual joins the remaining items that have the same id, which is not empty: first those that keep their
// order, then the moved ones. It returns the indexes in a of those that it has joined, and of those among
// them that had a choice and have moved.
func (p *pairing) joinEqual(id func(*node) string) (joined, guessed []int) {
	inA, inB := p.rest()
	a, b := make([]string, len(inA)), make([]string, len(inB))
	for k, i := range inA {
		a[k] = id(p.a[i])
	}
	for k, j := range inB {
		b[k] = id(p.b[j])
	}
	uses, free := map[string]int{}, map[string][]int{}
	for k, l := range linemerge.Align(a, b) {
		if l >= 0 && a[k] != "" {
			p.join(inA[k], inB[l])
			joined = append(joined, inA[k])
		}
	}
	for l, j := range inB {
		if p.from[j] < 0 && b[l] != "" {
			free[b[l]] = append(free[b[l]], j)
		}
	}
	for _, text := range a {
		if free[text] != nil {
			uses[text]++
		}
	}
	for k, i := range inA {
		if queue := free[a[k]]; p.to[i] < 0 && len(queue) > 0 {
			p.join(i, queue[0])
			free[a[k]], joined = queue[1:], append(joined, i)
			if uses[a[k]] > 1 {
				guessed = append(guessed, i)
			}
		}
	}
	return joined, guessed
}

func pairByName(a, b []*node) *pairing {
	p := newPairing(a, b)
	p.joinEqual(func(n *node) string { return "=" + n.name })
	return p
}

// pairMembers pairs by name. It doubts a name that repeats, and one whose contents have gone to or come from
// another name, as when rows that are stored by number are numbered again.
func pairMembers(a, b []*node) *pairing {
	p := pairByName(a, b)
	names, sums := map[string]int{}, map[uint64]int{}
	left, arrived := map[uint64]bool{}, map[uint64]bool{}
	for i, n := range a {
		names[n.name]++
		sums[n.sum]++
		if j := p.to[i]; j < 0 || b[j].sum != n.sum {
			left[n.sum] = true
		}
	}
	for j, n := range b {
		if i := p.from[j]; i < 0 || a[i].sum != n.sum {
			arrived[n.sum] = true
		}
	}
	hasMoved := func(n *node) bool { return len(n.items) > 1 && sums[n.sum] == 1 && left[n.sum] && arrived[n.sum] }
	for i, j := range p.to {
		p.isDoubtful[i] = j >= 0 && (names[a[i].name] > 1 || hasMoved(a[i]) || hasMoved(b[j]))
	}
	return p
}
