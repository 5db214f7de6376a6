package state

import (
	"slices"

	"aergo/repo/object"
)

// change replaces the value of an entry in a tree node. The entry keeps its weight, the measure of size that
// determines node boundaries (see boundary.go).
type change struct {
	item  int
	value []byte
	rows  uint64 // number of rows below the item; only in inner nodes
}

// patch is the fast path for a [region] whose edits cannot move a boundary between nodes, because each new
// value counts the same towards the node's size as the old value. It splices the new values into the region's
// single node, and returns the new node's hash and row count.
func (u *updater) patch(p *planner, r *region, buffer *[]byte) (h object.Hash, rows uint64, err error) {
	n := r.first().n
	changes, rows := make([]change, 0, r.hi-r.lo), n.rows
	for k := r.lo; k < r.hi; k++ {
		e, i := &p.edits[k], r.first().item
		if r.hi-r.lo > 1 {
			var found bool
			i, found = n.find(e.Key)
			if !found || p.isNoOp(n, i, e) {
				continue
			}
		}
		changes = append(changes, change{i, e.Value, e.rows})
		if p.level > 0 {
			rows += e.rows - n.count(i)
		}
	}
	*buffer = n.appendWith((*buffer)[:0], changes)
	h, err = u.put(*buffer)
	return h, rows, err
}

// appendWith appends the node's encoding with the changes applied. The changes must be sorted by the index of
// the node entry that they modify.
func (n *node) appendWith(dst []byte, changes []change) []byte {
	dst = slices.Grow(dst, len(n.data)+len(changes)*usualItemHeadBytes)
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
