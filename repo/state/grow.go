package state

import "context"

// grow adds neighbouring nodes to r until the edits in r cannot move any node boundary outside it. It also
// stops on a side where r already extends far beyond its edits. See [region] for the conditions.
func (p *planner) grow(ctx context.Context, r *region) error {
	for {
		left, right := p.mustGrow(r)
		var err error
		switch {
		case right && p.farRight(r):
			r.cutRight = true
		case right:
			err = p.extend(ctx, r, toRight)
		case left && p.farLeft(r):
			r.cutLeft = true
		case left:
			err = p.extend(ctx, r, toLeft)
		default:
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// isolation says how well the last entry of a node (its closer) keeps the edits in a [region] from moving the
// node boundaries outside the region. See region for the three cases, and boundary.go for priorities and
// weights.
type isolation int

const (
	notIsolated      isolation = iota // a nearby item in the region has a smaller priority
	weaklyIsolated                    // no item in the region has a smaller priority, but the region is light
	stronglyIsolated                  // no item within a full maximum weight has a smaller priority
)

// mustGrow reports whether the [region] r must be extended to the left or to the right by a neighboring tree
// node. That is so while r's entries cannot be divided into nodes independently of the entries outside r.
func (p *planner) mustGrow(r *region) (left, right bool) {
	if !r.reshaped {
		return false, false
	}
	last := r.last()
	bounded := last.closed
	open := bounded && !r.cutRight
	if open && (last.end.weight == 0 || last.end.delta < 0) {
		return false, true
	}
	var buf [MaxKeyBytes]byte
	before, hasBefore := r.first().keyBefore(buf[:0])
	if !hasBefore && !open {
		return false, false
	}
	// First test whether the new entries near the region's right edge leave the node boundary there in place,
	// whatever lies beyond it ("strong isolation"; see [region]). That holds in the usual case, a row
	// inserted into a node.
	if open {
		switch p.rightIsolation(r) {
		case notIsolated:
			return false, true
		case stronglyIsolated:
			open = false
		}
	}
	var beforePriority uint64
	openLeft := hasBefore && !r.cutLeft
	if hasBefore {
		beforePriority = priority(p.level, before)
	}
	if openLeft {
		switch p.leftIsolation(r, beforePriority) {
		case notIsolated:
			return true, false
		case stronglyIsolated:
			openLeft = false
		}
	}
	if r.delta >= 0 || !open && !openLeft {
		return false, false
	}
	if bounded && (!hasBefore || p.priorityOfLast(last) >= beforePriority) {
		return false, open && r.weight+last.end.weight <= p.maximum()
	}
	// The weight of the previous node's last entry is unknown here. The length of the entry's key gives a
	// lower bound.
	return openLeft && r.weight+weight(p.level, len(before), 0) <= p.maximum(), false
}

// rightIsolation returns how well the last item of r keeps the edits in r from moving the node boundaries
// after r; see [region]. It scans r leftwards for an item with a smaller priority. An equal priority counts
// as smaller, since the earlier item wins a tie.
func (p *planner) rightIsolation(r *region) isolation {
	least, sum := p.priorityOfLast(r.last()), 0
	for k := len(r.parts) - 1; k >= 0; k-- {
		part := &r.parts[k]
		if k < len(r.parts)-1 {
			if p.priorityOfLast(part) <= least {
				return notIsolated
			}
			sum += part.end.weight
		}
		if part.least <= least {
			return notIsolated
		}
		sum += part.weight
		if sum >= p.maximum() {
			return stronglyIsolated
		}
	}
	return weaklyIsolated
}

// leftIsolation returns how well the tree entry just before r prevents the edits in r from moving the
// boundaries of earlier nodes. Entries' priorities decide where nodes end (see boundary.go), and least is
// that entry's priority. leftIsolation scans r from left to right for a lower priority.
func (p *planner) leftIsolation(r *region, least uint64) isolation {
	sum := 0
	for k := range r.parts {
		part := &r.parts[k]
		if part.least < least {
			return notIsolated
		}
		// The last entry on a level of the tree ends its node even if its priority is not small. So check its
		// priority too.
		if !part.closed && !part.isEmpty() && p.priorityOfLast(part) < least {
			return notIsolated
		}
		sum += part.weight
		if sum >= p.maximum() {
			return stronglyIsolated
		}
		if k < len(r.parts)-1 {
			if p.priorityOfLast(part) < least {
				return notIsolated
			}
			sum += part.end.weight
		}
	}
	return weaklyIsolated
}

// extend adds an adjacent tree node to the [region] r.
func (p *planner) extend(ctx context.Context, r *region, to direction) error {
	end := r.last()
	if to == toLeft {
		end = r.first()
	}
	s, err := p.tree.neighbour(ctx, end.nodePath, to)
	if err == nil {
		p.add(r, s, to == toLeft)
	}
	return err
}

// farRight reports whether the entries of r after its last edit have a total [weight] of more than twice the
// maximum weight of a node.
func (p *planner) farRight(r *region) bool {
	key, sum := p.edits[r.hi-1].Key, 0
	for k := len(r.parts) - 1; k >= 0; k-- {
		n := r.parts[k].n
		for i := n.len() - 1; i >= 0; i-- {
			if n.compare(i, key) <= 0 {
				return false
			}
			if k == len(r.parts)-1 && i == n.len()-1 {
				continue // the final closer, whose value the next region may change
			}
			sum += n.weight(i)
			if sum > 2*p.maximum() {
				return true
			}
		}
	}
	return false
}

// farLeft reports whether the entries of r before its first edit have a total [weight] of more than twice the
// maximum weight of a node.
func (p *planner) farLeft(r *region) bool {
	key, sum := p.edits[r.lo].Key, 0
	for _, part := range r.parts {
		for i := range part.n.len() {
			if part.n.compare(i, key) >= 0 {
				return false
			}
			sum += part.n.weight(i)
			if sum > 2*p.maximum() {
				return true
			}
		}
	}
	return false
}
