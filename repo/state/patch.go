package state

import (
	"bytes"
	"slices"
	"sync/atomic"

	"aergo/repo/object"
)

// change is an item with another value of the same weight.
type change struct {
	item  int
	value []byte
	rows  uint64 // below the item, above level 0
}

// maxChanges is how many changes a leaf in a cache has beside the bytes of the leaf that it was made from.
// They take a fraction of a copy, and repeated updates of a state change only a row or two in most leaves.
const maxChanges = 8

// patch writes the one node of r with new values of the same weight. It returns its hash and the rows below
// it.
func (u *updater) patch(p *planner, r *region, buffer *[]byte) (h object.Hash, rows uint64, err error) {
	n := r.first().n
	apart := u.keep != nil && p.level == 0 && len(n.changes)+r.hi-r.lo <= maxChanges
	changes, before := make([]change, 0, len(n.changes)+r.hi-r.lo), n.changes
	for k := r.lo; k < r.hi; k++ {
		e, i := &p.edits[k], r.first().item
		if r.hi-r.lo > 1 {
			var found bool
			if i, found = n.find(e.Key); !found || p.same(n, i, e) {
				continue
			}
		}
		for len(before) > 0 && before[0].item <= i {
			if before[0].item < i {
				changes = append(changes, before[0])
			}
			before = before[1:]
		}
		c := change{i, e.Value, e.rows}
		if apart {
			c.value = bytes.Clone(e.Value)
		}
		changes = append(changes, c)
	}
	changes = append(changes, before...)
	out := n.appendWith((*buffer)[:0], changes)
	*buffer = out
	h = object.Sum(out)
	if err := u.w.Put(object.KindStateNode, h, out); err != nil {
		return h, 0, err
	}
	after := n.patched(changes)
	switch {
	case u.keep == nil:
	case apart:
		after.data, after.prefix, after.changes = n.data, n.prefix, changes
		u.keep.keep(h, after)
	case n.isAligned(changes):
		after.data = bytes.Clone(out)
		after.prefix = after.data[n.prefixAt : n.prefixAt+len(n.prefix)]
		u.keep.keep(h, after)
	default:
		u.keep.shard(h).put(h, &cached{data: bytes.Clone(out)})
	}
	return h, after.rows, nil
}

// patched returns n with changes, but for its bytes. The children that are others were made from those of n,
// so that they are what the new node says, as the old ones were.
func (n *node) patched(changes []change) *node {
	p := &node{level: n.level, rows: n.rows, prefixAt: n.prefixAt, spans: n.spans, counts: n.counts}
	if n.level == 0 {
		return p
	}
	p.counts, p.sound = slices.Clone(n.counts), make([]atomic.Uint64, len(n.sound))
	for i := range n.sound {
		p.sound[i].Store(n.sound[i].Load())
	}
	for _, c := range changes {
		p.rows += c.rows - p.counts[c.item]
		p.counts[c.item] = c.rows
	}
	return p
}

// isAligned says whether changes leave every item where it is in the node's bytes.
func (n *node) isAligned(changes []change) bool {
	for _, c := range changes {
		at := n.spans[c.item]
		if len(c.value) != int(at.valEnd-at.val) || n.level > 0 && object.HeadSize(c.rows) != object.HeadSize(n.count(c.item)) {
			return false
		}
	}
	return true
}

// appendWith appends the node's bytes with changes, which ascend, in place of what they have.
func (n *node) appendWith(dst []byte, changes []change) []byte {
	done := 0
	for _, c := range changes {
		at := n.spans[c.item]
		dst = object.AppendBytes(append(dst, n.data[done:at.keyEnd]...), c.value)
		done = int(at.valEnd)
		if n.level > 0 {
			dst = object.AppendUint(dst, c.rows)
			done += object.HeadSize(n.count(c.item))
		}
	}
	return append(dst, n.data[done:]...)
}

// bytes returns the encoded node.
func (n *node) bytes() []byte {
	if len(n.changes) == 0 {
		return n.data
	}
	return n.appendWith(make([]byte, 0, len(n.data)+maxChanges), n.changes)
}
