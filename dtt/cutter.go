package dtt

const (
	defaultMaxClaims = 64
	cutWindow        = 8 // a cut is within 1/cutWindow of the cost from the middle
)

// Checkpoint adds [Cut] nodes to t, whose two halves run in parallel because the values between them are
// stated in advance (see [Halves] and [Claim]). It recursively halves each serial stretch that costs more
// than one worker's share of the block. It cuts at a position where the two halves conflict on few pieces of
// state; see Options.MaxClaims and Options.Claimable. The claims have no values until Pool.Record fills them
// in.
//
// The tree must be valid for the access lists. It is returned unchanged if it has a different number of
// transactions than the lists, or if cuts would not make it faster in a simulation with two and eight
// workers.
func (p *Planner) Checkpoint(t Tree, l *Lists, costs []uint32, opt Options) Tree {
	if t.Len() != l.Len() || t.Len() == 0 {
		return t
	}
	p.reset(l, costs, opt)
	c := cutter{
		Planner: p, lists: l, units: make([]unitExtent, l.Units()),
		maxClaims: opt.MaxClaims, claimable: opt.Claimable,
		large: max(2*p.minLeaf, p.weights.between(0, l.Len())/p.workers),
	}
	if c.maxClaims <= 0 {
		c.maxClaims = defaultMaxClaims
	}
	cut := c.cutNode(t.Root(), t.criticalPaths(p.weights))
	if x := p.processorTime(t); x <= p.processorTime(cut)+x/64 {
		return t
	}
	return cut
}

// processorTime returns the sum of two estimates of t's CPU time, on two workers and on eight. Both include
// an overhead per leaf.
func (p *Planner) processorTime(t Tree) uint64 {
	plan := newPlan(t)
	return 2*plan.makespan(p.weights, 2) + 8*plan.makespan(p.weights, 8) + uint64(t.Leaves())*p.minLeaf/8
}

// cutter inserts cuts into a transaction tree. At a cut, the values of some units are stated in advance (see
// [Claim]). It uses the original access lists and not the renumbered lists from [reducer], because these
// claims must name the original units.
type cutter struct {
	*Planner
	lists     *Lists
	units     []unitExtent
	stamp     uint32
	maxClaims int
	claimable func(Unit) bool
	large     uint64
}

// unitExtent records where and how one piece of state ([Unit]) is accessed within the range of transactions
// that is being split into two halves.
type unitExtent struct {
	stamp       uint32
	first, last uint32 // positions of the first and the last access
	mode        Mode   // OR of the modes of all accesses
	left, right Mode   // OR of the modes before and after the cut
}

// cutNode returns the subtree of n, with [Cut] nodes inserted wherever its longest chain of dependent
// transactions costs too much.
func (c *cutter) cutNode(n Node, paths []uint64) Tree {
	if paths[n.index] <= c.large {
		return n.Tree()
	}
	if n.Kind() == Leaf {
		return c.cutLeaf(n.First(), n.First()+n.Len())
	}
	var parts []Tree
	for child := range n.Children() {
		parts = append(parts, c.cutNode(child, paths))
	}
	switch n.Kind() {
	case Parallel:
		return Par(parts...)
	case Cut:
		return Halves(parts[0], parts[1], n.Claims())
	}
	return c.cutSeries(parts, n.First())
}

// cutSeries inserts cuts between parts, the children of a series node that starts at transaction a. A cut
// lets the later children start early; see [Halves].
func (c *cutter) cutSeries(parts []Tree, a int) Tree {
	starts, times := make([]int, len(parts)+1), make([]uint64, len(parts)+1)
	starts[0] = a
	for i, part := range parts {
		starts[i+1] = starts[i] + part.Len()
		times[i+1] = times[i] + part.criticalPath(c.weights.slice(starts[i], starts[i+1]))
	}
	var halve func(from, end int) Tree
	halve = func(from, end int) Tree {
		total := times[end] - times[from]
		if end-from < 2 || total <= c.large {
			return Seq(parts[from:end]...)
		}
		middle := from + 1
		for middle+1 < end && times[middle+1]-times[from] <= total/2+total/cutWindow {
			middle++
		}
		claims, ok := c.findClaims(starts[from], starts[middle], starts[end])
		if !ok || times[middle]-times[from] < total/cutWindow {
			return Seq(parts[from:end]...)
		}
		return c.joinHalves(halve(from, middle), halve(middle, end), claims)
	}
	return halve(0, len(parts))
}

// joinHalves combines two subtrees into a cut, in which right may start early from the values in claims; see
// [Halves]. If the subtrees do not conflict, it returns a parallel node instead.
func (c *cutter) joinHalves(left, right Tree, claims []Claim) Tree {
	if len(claims) == 0 {
		return Par(left, right)
	}
	return Halves(left, right, claims)
}

// cutLeaf recursively halves the leaf of the transactions [a, b).
func (c *cutter) cutLeaf(a, b int) Tree {
	if c.weights.between(a, b) <= c.large {
		return Serial(b - a)
	}
	middle := c.choosePosition(a, b)
	if middle <= a || middle >= b {
		return Serial(b - a)
	}
	claims, ok := c.findClaims(a, middle, b)
	if !ok {
		return Serial(b - a)
	}
	return c.joinHalves(c.cutLeaf(a, middle), c.cutLeaf(middle, b), claims)
}

// choosePosition returns where to cut the transactions [a, b) in two. Among the positions that divide the
// cost about evenly, it picks the position at which the fewest units with conflicts (see [Unit]) are accessed
// on both sides. On a tie it prefers the middle. It returns a if every candidate needs too many [Claim]
// values.
func (c *cutter) choosePosition(a, b int) int {
	c.stamp++
	for tx := a; tx < b; tx++ {
		for _, x := range c.lists.At(tx) {
			u := &c.units[x.Unit()]
			if u.stamp != c.stamp {
				*u = unitExtent{stamp: c.stamp, first: uint32(tx)}
			}
			u.last = uint32(tx)
			u.mode |= x.Mode()
		}
	}
	across, total := int32(0), c.weights.between(a, b)
	changes := make([]int32, b-a+1)
	for tx := a; tx < b; tx++ {
		for _, x := range c.lists.At(tx) {
			if u := &c.units[x.Unit()]; u.mode == Write && u.last == uint32(tx) && u.first < u.last {
				changes[int(u.first)+1-a]++
				changes[tx+1-a]--
			}
		}
	}
	best, fewest, nearest := a, int32(c.maxClaims)+1, uint64(0)
	for tx := a; tx < b; tx++ {
		across += changes[tx-a]
		left := c.weights.between(a, tx)
		distance := max(left, total-left) - min(left, total-left)
		if tx == a || distance > 2*(total/cutWindow) && b-a > 3 {
			continue
		}
		if across < fewest || across == fewest && across <= int32(c.maxClaims) && distance < nearest {
			best, fewest, nearest = tx, across, distance
		}
	}
	return best
}

// findClaims finds each piece of state ([Unit]) on which the transactions [a, m) conflict with [m, b). For
// each it returns a [Claim], in which the caller can later state the unit's value in advance. It returns
// false if there are too many such units, or if c.claimable rejects any of them.
func (c *cutter) findClaims(a, m, b int) ([]Claim, bool) {
	c.stamp++
	var claims []Claim
	for tx := a; tx < b; tx++ {
		for _, x := range c.lists.At(tx) {
			u := &c.units[x.Unit()]
			if u.stamp != c.stamp {
				*u = unitExtent{stamp: c.stamp}
			}
			if tx < m {
				u.left |= x.Mode()
				continue
			}
			before := u.crosses()
			u.right |= x.Mode()
			if before || !u.crosses() {
				continue
			}
			if len(claims) == c.maxClaims || c.claimable != nil && !c.claimable(x.Unit()) {
				return nil, false
			}
			claims = append(claims, Claim{Unit: x.Unit()})
		}
	}
	return claims, true
}

func (u *unitExtent) crosses() bool { return u.left != 0 && u.right != 0 && u.left.Conflicts(u.right) }
