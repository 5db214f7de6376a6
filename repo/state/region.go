package state

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"sort"
)

// region is a run of adjacent nodes of one level, together with the edits that fall into them. The planner
// grows a region until it can be rechunked on its own: no boundary outside moves, and the boundaries inside
// follow from the items inside. boundary.go defines the terms.
//
// A region is preceded by a closer and ends with one, except at the ends of the level. It can stop growing on
// a side in three cases.
//
// Strong isolation: all new items within the maximum weight on the inner side of the closer c have greater
// priorities than c. Then c is still a closer. So is any item outside whose interval crosses c, since that
// interval contains the interval of c. An item inside whose interval would cross c is farther from c than the
// maximum, and is a closer whatever lies outside.
//
// Weak isolation: the region is too light for that, but all its items, before and after the edits, have
// greater priorities than both closers. Then it is a subtree of the treap, below the closer d with the
// greater priority. Outside, only the intervals of d and its ancestors contain the region, and these items
// stay closers if d does. That holds if the region has not become lighter, or if the region and d together
// exceed the maximum.
//
// Cut off: the region extends more than twice the maximum weight past the nearest edit. Items farther than
// the maximum from every edit keep their status, and the other items have a full maximum of context.
//
// Otherwise the region absorbs the offending closer and the node beyond it. In the example of boundary.go,
// deleting d from [a b c d] [e f g] removes a closer, so the region absorbs [e f g]. Without d the intervals
// of b and f grow past the maximum, and rechunking yields [a b] [c e f] [g].
type region struct {
	parts    []part // adjacent nodes, in order; equal to all[headroom:]
	all      []part
	headroom int
	inline   [1]part // initial storage of all: most regions have one node
	lo, hi   int     // the edits in the nodes' key range: edits[lo:hi]

	changed           bool // some edit has an effect
	reshaped          bool // some edit adds or removes an item, or changes a weight
	weight            int  // total weight of the new items, excluding the final closer
	delta             int  // new weight minus old weight
	cutLeft, cutRight bool
}

// part is one tree node of a [region], with a summary of the edits to that node. By the rule in boundary.go,
// each item has a priority, and the item that ends a node is called its closer. The node's other items are
// its interior. The old items of the interior are known to have greater priorities than the closers of this
// node and of the previous node, so only added items need their priorities computed.
type part struct {
	*nodePath
	changed, reshaped bool
	weight            int    // weight of the interior after the edits
	delta             int    // new weight minus old weight
	least             uint64 // see leastAdded
	item              int    // index of the item that the last effective edit applies to
	closed            bool   // another node follows, so the last item is a closer
	end               closer // valid if closed is set
	lastPriority      uint64 // priority of the last old item; computed on demand
	lastKnown         bool
}

// closer describes the last entry of the tree node in a [part], if another node follows. The rule in
// boundary.go has placed the boundary between the two nodes after that entry.
type closer struct {
	weight int // weight after the edits; 0 if the closer is deleted
	delta  int
}

// priorityOfLast returns the [priority] of the last key of a tree node, as the node is before its edits are
// applied. The argument part describes the node. A priority is a hash that determines where nodes end.
func (p *planner) priorityOfLast(part *part) uint64 {
	if !part.lastKnown {
		var buf [MaxKeyBytes]byte
		part.lastPriority = priority(p.level, part.n.appendKey(buf[:0], part.lastItem()))
		part.lastKnown = true
	}
	return part.lastPriority
}

// planner finds, on one level of a tree, the runs of adjacent nodes ([region]) that a list of edits affects.
type planner struct {
	tree  Tree
	level int
	root  *nodePath
	edits []Edit
}

// plan returns, in key order, the runs of nodes that must be rewritten for edits[lo:hi]. It skips the edits
// that fall into the same node as edits[lo-1], which the call for the preceding edits covers. The regions may
// overlap the regions of other calls; see join.
func (p *planner) plan(ctx context.Context, lo, hi int) ([]*region, error) {
	var regions []*region
	at := p.root
	for i := lo; i < hi; {
		var err error
		if at, err = p.tree.seek(ctx, at, p.level, p.edits[i].Key); err != nil {
			return nil, err
		}
		from, to := p.editsOf(at, i)
		if from < i {
			i = to
			continue
		}
		r := &region{lo: i, hi: i}
		p.add(r, at, false)
		if !r.changed {
			i = r.hi
			continue
		}
		if err := p.grow(ctx, r); err != nil {
			return nil, err
		}
		if regions, err = p.join(ctx, regions, r); err != nil {
			return nil, err
		}
		last := regions[len(regions)-1]
		i, at = last.hi, last.last().nodePath
	}
	return regions, nil
}

// join appends r, a run of adjacent tree nodes with their edits, to the list regions. r must not end before
// the last region in that list begins. Regions that overlap are merged, and the merged region is extended
// again with grow.
func (p *planner) join(ctx context.Context, regions []*region, r *region) ([]*region, error) {
	for len(regions) > 0 {
		before := regions[len(regions)-1]
		if compareParts(before.last(), r.first()) < 0 {
			break
		}
		if compareParts(before.last(), r.last()) >= 0 && compareParts(before.first(), r.first()) <= 0 {
			return regions, nil
		}
		regions = regions[:len(regions)-1]
		for compareParts(before.first(), r.first()) < 0 {
			if err := p.extend(ctx, r, toLeft); err != nil {
				return nil, err
			}
		}
		for compareParts(before.last(), r.last()) > 0 {
			if err := p.extend(ctx, r, toRight); err != nil {
				return nil, err
			}
		}
		if err := p.grow(ctx, r); err != nil {
			return nil, err
		}
	}
	return append(regions, r), nil
}

func (s *nodePath) lastItem() int { return s.n.len() - 1 }
func (r *region) first() *part    { return &r.parts[0] }
func (r *region) last() *part     { return &r.parts[len(r.parts)-1] }
func (p *planner) maximum() int   { return maxWeight(p.level) }
func (s *nodePath) isEmpty() bool { return s.n.len() == 0 }
func compareParts(a, b *part) int { return compareNodes(a.nodePath, b.nodePath) }

// compareNodes orders two nodes of the same level. An empty node is the only node of its level.
func compareNodes(a, b *nodePath) int {
	if a.isEmpty() || b.isEmpty() {
		return 0
	}
	if a.parent == b.parent {
		return cmp.Compare(a.idx, b.idx)
	}
	var buf [256]byte
	return a.compareEnd(b.appendEnd(buf[:0]))
}

// editsOf returns the range of p.edits whose keys belong in the tree node s. The index near must be within
// that range or at one of its ends.
func (p *planner) editsOf(s *nodePath, near int) (lo, hi int) {
	hi = len(p.edits)
	if s.hasNext() {
		hi = near + countWhile(len(p.edits)-near, func(i int) bool { return s.compareEnd(p.edits[near+i].Key) >= 0 })
	}
	var buf [256]byte
	if before, ok := s.keyBefore(buf[:0]); ok {
		lo = near - countWhile(near, func(i int) bool { return bytes.Compare(p.edits[near-1-i].Key, before) > 0 })
	}
	return lo, hi
}

// countWhile returns the first i below n for which holds is false, or n. holds must be false from there on.
// The search takes time logarithmic in the result, which is usually tiny, but large when rows are appended.
func countWhile(n int, holds func(i int) bool) int {
	low, step := 0, 1
	for low+step <= n && holds(low+step-1) {
		low += step
		step *= 2
	}
	return low + sort.Search(min(step-1, n-low), func(i int) bool { return !holds(low + i) })
}

// add adds node s and its edits to the front or the end of r.
func (p *planner) add(r *region, s *nodePath, front bool) {
	var part part
	if front {
		lo, _ := p.editsOf(s, r.lo)
		part = p.measure(s, p.edits[lo:r.lo])
		r.lo = lo
		r.cutLeft = false
		r.prepend(part)
		r.absorbCloser(r.first())
	} else {
		_, hi := p.editsOf(s, r.hi)
		part = p.measure(s, p.edits[r.hi:hi])
		r.hi = hi
		r.cutRight = false
		if len(r.parts) > 0 {
			r.absorbCloser(r.last())
		}
		r.append(part)
	}
	r.changed = r.changed || part.changed
	r.reshaped = r.reshaped || part.reshaped
	r.weight += part.weight
	r.delta += part.delta
}

// absorbCloser adds the weight of the last entry in the tree node p to the weight of r. It is called once p
// is no longer the last node of r.
func (r *region) absorbCloser(p *part) {
	r.weight += p.end.weight
	r.delta += p.end.delta
}

// prepend adds a tree node ([part]) to the front of the region, in amortized constant time.
func (r *region) prepend(first part) {
	if r.headroom == 0 {
		r.headroom = len(r.parts) + 2
		r.all = make([]part, r.headroom+len(r.parts), r.headroom+2*len(r.parts)+2)
		copy(r.all[r.headroom:], r.parts)
	}
	r.headroom--
	r.all[r.headroom] = first
	r.parts = r.all[r.headroom:]
}

// append adds a [part] at the end of r, a run of tree nodes that an update rewrites.
func (r *region) append(last part) {
	if r.all == nil {
		r.all = r.inline[:0]
	}
	r.all = append(r.all, last)
	r.parts = r.all[r.headroom:]
}

// measure summarizes the effect of the edits on node s.
func (p *planner) measure(s *nodePath, edits []Edit) part {
	n := s.n
	out := part{nodePath: s, closed: s.hasNext(), least: math.MaxUint64}
	inside := n.len()
	if out.closed {
		inside--
		out.end.weight = n.weight(inside)
	}
	for i := range inside {
		out.weight += n.weight(i)
	}
	added := 0
	for k := range edits {
		e := &edits[k]
		i, found := n.find(e.Key)
		w := weight(p.level, len(e.Key), len(e.Value))
		switch {
		case e.Delete && !found, found && !e.Delete && p.isNoOp(n, i, e):
			continue
		case e.Delete:
			w = 0
		case !found:
			added += w
		}
		if found {
			w -= n.weight(i)
		}
		out.changed = true
		out.item = i
		out.reshaped = out.reshaped || w != 0
		if i == inside && found {
			out.end.weight += w
			out.end.delta = w
		} else {
			out.weight += w
			out.delta += w
		}
	}
	if added > 0 {
		out.least = p.leastAdded(n, edits, added)
	}
	return out
}

// leastAdded returns the smallest [priority] among the entries that the edits add to the node n. The
// parameter added is the total [weight] of these entries. Entries that are farther than the maximum weight
// from both ends of the node cannot affect boundaries outside it, and are not hashed.
func (p *planner) leastAdded(n *node, edits []Edit, added int) uint64 {
	least, sum := uint64(math.MaxUint64), 0
	for k := range edits {
		e := &edits[k]
		if e.Delete {
			continue
		}
		if _, found := n.find(e.Key); found {
			continue
		}
		w := weight(p.level, len(e.Key), len(e.Value))
		if sum <= p.maximum() || added-sum-w <= p.maximum() {
			least = min(least, priority(p.level, e.Key))
		}
		sum += w
	}
	return least
}

// isNoOp reports whether item i of n already has the value that e sets.
func (p *planner) isNoOp(n *node, i int, e *Edit) bool {
	return bytes.Equal(n.value(i), e.Value) && (p.level == 0 || n.count(i) == e.rows)
}
