package datamerge

import (
	"bytes"
	"hash/maphash"
	"slices"

	"aergo/format/linemerge"
)

// To move an item is to delete it in one place and add it in another. If the other side deletes it too, the
// two deletions look like one change, and the item would survive in its new place. So would an item that was
// moved to another parent, although the merge follows moves within one.

const movedAndDeleted = "one side has moved something here that the other has deleted or moved"

// identity is what an item keeps when it moves.
type identity struct {
	name string
	sum  uint64
}

func (n *node) identity() identity { return identity{n.name, n.sum} }

// eachDeleted calls fn with the versions of each item that a side has deleted from a list or mapping which
// both have changed.
func (m *merger) eachDeleted(v trio, fn func(v trio)) {
	b := v[base]
	isApart := func(n *node) bool { return n.kind != b.kind || n.text == b.text }
	if b == nil || b.kind == scalar || m.isCSV() && b.kind == mapping || slices.ContainsFunc(v[ours:], isApart) {
		return
	}
	p := m.planOf(v)
	for _, x := range p.slots[base] {
		if x.isEverywhere() {
			m.eachDeleted(p.nodes(x), fn)
		} else {
			fn(p.nodes(x))
		}
	}
}

// countItems returns how often each of some trees has each of the wanted items.
func countItems(wanted []*node, roots ...*node) map[identity]*[4]int {
	counts := map[identity]*[4]int{}
	for _, n := range wanted {
		counts[n.identity()] = new([4]int)
	}
	var visit func(n *node, tree int)
	visit = func(n *node, tree int) {
		for _, item := range n.children() {
			if count := counts[item.identity()]; count != nil {
				count[tree]++
			}
			visit(item, tree)
		}
	}
	for tree := 0; tree < len(roots) && len(wanted) > 0; tree++ {
		visit(roots[tree], tree)
	}
	return counts
}

// findMoved sets m.moved. Only an item that the base has once can be recognized under another parent.
func (m *merger) findMoved(roots trio) {
	m.moved = map[*node]bool{}
	if m.IsSet || m.isCSV() {
		return
	}
	var gone []*node
	m.eachDeleted(roots, func(v trio) {
		if v[ours] == nil && v[theirs] == nil {
			gone = append(gone, v[base])
		}
	})
	counts := countItems(gone, roots[:]...)
	var mark func(n *node) bool
	mark = func(n *node) bool {
		count := counts[n.identity()]
		isMoved := count != nil && count[base] == 1 && max(count[ours], count[theirs]) == 1
		for _, item := range n.items {
			isMoved = mark(item) || isMoved
		}
		if isMoved {
			m.moved[n] = true
		}
		return isMoved
	}
	if len(gone) > 0 {
		mark(roots[ours])
		mark(roots[theirs])
	}
}

// shareChange reports whether a merge by line has counted a change of both sides once. Otherwise it has no
// line that a side has deleted.
func shareChange(v linemerge.Versions, byLine []byte) bool {
	seed := maphash.MakeSeed()
	sum := func(text []byte) (n uint64) {
		for line := range bytes.Lines(text) {
			n += maphash.Bytes(seed, line)
		}
		return n
	}
	return sum(v.Base)+sum(byLine) != sum(v.Ours)+sum(v.Theirs)
}

// mayKeepDeleted reports whether the last of four texts, which is the merge by line of the three versions,
// may have an item that one side has deleted.
func (m *merger) mayKeepDeleted(texts []string) bool {
	const merged = 3
	trial := *m
	trial.texts = [3]string(texts)
	roots, err := trial.readAll()
	if err != nil {
		return false
	}
	root, err := trial.read(texts[merged])
	if err != nil {
		return false
	}
	var kept []*node
	trial.eachDeleted(roots, func(v trio) {
		kept = append(kept, slices.DeleteFunc(v[ours:], func(n *node) bool { return n == nil })...)
	})
	for _, n := range countItems(kept, append(roots[:], root)...) {
		if n[merged] >= max(n[ours], n[theirs]) && n[ours] != n[theirs] {
			return true
		}
	}
	return len(trial.moved) > 0
}
