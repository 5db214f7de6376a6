package state

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"aergo/repo/object"
)

// graftMargin is the distance, in rows, beyond which an edit cannot affect a leaf. It covers three distances
// of at most MaxLeafWeight each (see boundary.go): from the edit to the node boundaries that it can move,
// from these boundaries to the far ends of their leaves, and from there to the rows that determine where the
// leaves end. A row weighs at least 1, so a distance in weight also bounds the distance in rows.
const graftMargin = 4 * (MaxLeafWeight + 1)

// Graft returns t with the changes that lead from base to source. base and source must differ only within
// span, and t must equal base there. The reader of t must find the nodes of source, and must find nodes as
// soon as they are written to w.
//
// Graft reads and writes rows only at the two ends of the span, and takes the leaves in between from source
// by their hashes. It first applies the changes at the ends to both t and base. The remaining changes are
// then surrounded by graftMargin rows on which all three trees agree, so they replace the same leaves in t as
// in base.
func (t Tree) Graft(ctx context.Context, w NodeWriter, base, source Tree, span Span, workers int) (Tree, error) {
	ends, err := source.endsOf(ctx, span)
	if err != nil {
		return Tree{}, err
	}
	var edits []Edit
	for _, end := range ends {
		err := DiffWithin(ctx, base, source, end, func(key, _, value []byte) error {
			edits = append(edits, Edit{Key: bytes.Clone(key), Value: bytes.Clone(value), Delete: value == nil})
			return nil
		})
		if err != nil {
			return Tree{}, err
		}
	}
	if t, err = t.Update(ctx, w, edits, workers); err != nil || len(ends) == 1 {
		return t, err
	}

	scratch := NewOverlay(base.reader)
	if base, err = New(scratch, base.root).Update(ctx, scratch, edits, 1); err != nil {
		return Tree{}, err
	}
	if edits, err = diffLeaves(ctx, base, source); err != nil {
		return Tree{}, err
	}
	return newUpdater(t, w, workers).update(ctx, 1, edits)
}

// endsOf returns two ranges of keys: the first graftMargin rows of span, and its last graftMargin rows. If no
// row lies between the two, it returns span itself.
func (t Tree) endsOf(ctx context.Context, span Span) ([]Span, error) {
	rows, err := t.CountRange(ctx, span.From, span.To)
	if err != nil || rows <= 2*graftMargin {
		return []Span{span}, err
	}
	first, errFirst := t.KeyAfter(ctx, span.From, graftMargin)
	last, errLast := t.KeyAfter(ctx, span.From, rows-graftMargin)
	return []Span{{From: span.From, To: first}, {From: last, To: span.To}}, cmp.Or(errFirst, errLast)
}

// diffLeaves returns the edits that turn level 1 of a, the level just above the leaves, into level 1 of b.
// Neither root may be a leaf. It descends level by level into the subtrees that only one tree has, and reads
// no leaf.
func diffLeaves(ctx context.Context, a, b Tree) ([]Edit, error) {
	trees := [2]Tree{a, b}
	var nodes [2][]*node
	for side, t := range trees {
		root, err := t.rootNode(ctx)
		if err != nil {
			return nil, err
		}
		nodes[side] = []*node{root}
	}

	for level := max(nodes[0][0].level, nodes[1][0].level); level > 1; level-- {
		for side, children := range unsharedChildren(nodes, level) {
			if len(nodes[side]) == 0 || nodes[side][0].level < level {
				continue // the other tree is taller
			}
			nodes[side] = make([]*node, len(children))
			for i, c := range children {
				var err error
				if nodes[side][i], err = trees[side].child(ctx, c.parent, c.index); err != nil {
					return nil, err
				}
			}
		}
	}

	var edits []Edit
	leaves := unsharedChildren(nodes, 1)
	for _, c := range leaves[1] {
		edits = append(edits, Edit{Key: c.parent.appendKey(nil, c.index), Value: c.parent.value(c.index), rows: c.parent.count(c.index)})
	}
	for _, c := range leaves[0] {
		edits = append(edits, Edit{Key: c.parent.appendKey(nil, c.index), Delete: true})
	}
	slices.SortStableFunc(edits, func(x, y Edit) int { return bytes.Compare(x.Key, y.Key) })
	return slices.CompactFunc(edits, func(x, y Edit) bool { return bytes.Equal(x.Key, y.Key) }), nil // a put wins over a deletion
}

// childRef identifies a child of an inner node, by the parent and the child's index in it.
type childRef struct {
	parent *node
	index  int
}

// unsharedChildren returns, for each side, the children of its nodes on the given level that the other side's
// nodes lack.
func unsharedChildren(nodes [2][]*node, level int) (children [2][]childRef) {
	count := map[object.Hash]int{}
	for side := range nodes {
		for _, n := range nodes[side] {
			for i := 0; i < n.len() && n.level == level; i++ {
				children[side] = append(children[side], childRef{n, i})
				count[n.hash(i)]++
			}
		}
	}
	for side := range children {
		children[side] = slices.DeleteFunc(children[side], func(c childRef) bool { return count[c.parent.hash(c.index)] > 1 })
	}
	return children
}
