package state

import (
	"bytes"
	"slices"
	"sync/atomic"

	"aergo/repo/object"
)

// change replaces the value of an entry in a tree node. The entry keeps its weight, the measure of size that
// determines node boundaries (see boundary.go).
type change struct {
	item  int
	value []byte
	rows  uint64 // number of rows below the item; only in inner nodes
}

// maxChanges limits the changes that a cached leaf lists on top of the encoding of its previous version,
// which it shares instead of copying. Such a list is far smaller than a copy, and successive updates touch
// only a row or two in most leaves.
const maxChanges = 8

// patch is the fast path for a [region] whose edits cannot move a boundary between nodes, because each new
// value counts the same towards the node's size as the old value. It splices the new values into the region's
// single node, and returns the new node's hash and row count.
func (u *updater) patch(p *planner, r *region, buffer *[]byte) (h object.Hash, rows uint64, err error) {
	n := r.first().n
	sharesData := u.cache != nil && p.level == 0 && len(n.changes)+r.hi-r.lo <= maxChanges
	changes, before := make([]change, 0, len(n.changes)+r.hi-r.lo), n.changes
	for k := r.lo; k < r.hi; k++ {
		e, i := &p.edits[k], r.first().item
		if r.hi-r.lo > 1 {
			var found bool
			i, found = n.find(e.Key)
			if !found || p.isNoOp(n, i, e) {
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
		if sharesData {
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
	after := n.withChanges(changes)
	switch {
	case u.cache == nil:
	case sharesData:
		after.data, after.prefix, after.changes = n.data, n.prefix, changes
		u.cache.addDecoded(h, after)
	case n.isAligned(changes):
		after.data = bytes.Clone(out)
		after.prefix = after.data[n.prefixAt : n.prefixAt+len(n.prefix)]
		u.cache.addDecoded(h, after)
	default:
		u.cache.shard(h).put(h, &cacheEntry{data: bytes.Clone(out)})
	}
	return h, after.rows, nil
}

// withChanges returns a copy of n with the changes applied to its row counts; the caller sets the encoding.
// Children that are marked as verified in n stay so, because a changed child was derived from the verified
// old child.
func (n *node) withChanges(changes []change) *node {
	p := &node{level: n.level, rows: n.rows, prefixAt: n.prefixAt, spans: n.spans, counts: n.counts}
	if n.level == 0 {
		return p
	}
	p.counts, p.verified = slices.Clone(n.counts), make([]atomic.Uint64, len(n.verified))
	for i := range n.verified {
		p.verified[i].Store(n.verified[i].Load())
	}
	for _, c := range changes {
		p.rows += c.rows - p.counts[c.item]
		p.counts[c.item] = c.rows
	}
	return p
}

// isAligned reports whether the changes leave every entry of the node at the same offset in the node's
// encoding.
func (n *node) isAligned(changes []change) bool {
	for _, c := range changes {
		at := n.spans[c.item]
		if len(c.value) != int(at.valEnd-at.val) || n.level > 0 && object.HeadSize(c.rows) != object.HeadSize(n.count(c.item)) {
			return false
		}
	}
	return true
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

// bytes returns the encoded node.
func (n *node) bytes() []byte {
	if len(n.changes) == 0 {
		return n.data
	}
	return n.appendWith(nil, n.changes)
}
