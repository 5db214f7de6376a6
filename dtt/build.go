package dtt

import (
	"math"
	"math/bits"
	"slices"
	"sort"
)

// Options configures a Planner. The zero value selects the defaults. No default depends on the machine, so
// the same lists, costs and options give the same tree everywhere.
type Options struct {
	// MinLeaf is the smallest cost that is worth a leaf of its own; 0 means 64. It should correspond to at
	// least 5 microseconds of work.
	MinLeaf uint64
	// Workers is the number of workers to plan for; 0 means 16. A tree planned for many workers also runs
	// well on fewer, but not the other way round.
	Workers int
	// MaxClaims is the maximum number of [Claim] values in one [Cut] node (see [Halves]); 0 means 64.
	MaxClaims int
	// Claimable reports whether a Cut node (see [Halves]) may state in advance the value of a piece of state,
	// a [Unit]. A nil function allows all units. A unit that stands for a key range has no single value, so
	// most executors cannot allow it.
	Claimable func(Unit) bool
}

func (o *Options) minLeaf() uint64 {
	if o.MinLeaf == 0 {
		return defaultMinLeaf
	}
	return min(o.MinLeaf, maxMinLeaf)
}

// tooSmall reports whether a block of n transactions is too cheap to run in parallel: its total cost is less
// than twice the minimum cost of a leaf of the transaction tree.
func (o *Options) tooSmall(costs []uint32, n int) bool {
	least := 2 * o.minLeaf()
	sum := uint64(max(n-len(costs), 0))
	for i := 0; i < min(len(costs), n) && sum < least; i++ {
		sum += uint64(costs[i])
	}
	return sum < least
}

const (
	defaultMinLeaf = 64
	defaultWorkers = 16
	maxWorkers     = 1 << 12
	maxMinLeaf     = 1 << 58 // small enough that a few times this fits in 64 bits

	branchesPerWorker = 4       // a P has more branches than workers, to balance the load
	visitsPerTx       = 16      // average scan budget; when it is spent, the rest runs serially
	maxLeaves         = 1 << 19 // approximate limit on the leaves of a tree
	buildLevels       = 2       // maximum nesting of Ps
	firstBudget       = 8       // cost, in minimum leaves, of the first search for a segment
	leafBlock         = 1 << 10 // leaves per allocation
	maxFailedSearches = 2       // failed searches that may scan to the end of a range
)

// Planner builds trees. It reuses its memory between builds: up to 40 bytes per unit and about 25 per
// transaction. The zero value is ready to use. It is not safe for concurrent use.
type Planner struct {
	lists   *Lists // only the contended units; see reducer
	reducer reducer
	weights weights
	minLeaf uint64
	workers uint64

	visits, visitsMax int // transactions scanned so far, and the limit

	units  []unitScan
	stamp  uint32   // number of the current scan
	ranges []uint32 // start of each range in the current scan
	sums   []uint64 // storage for weights
	chains chains
	leaves []node // storage for leaves
}

// unitScan records how one piece of state ([Unit]) has been accessed so far in a scan of transactions.
type unitScan struct {
	tag   uint32 // stamp<<2 | OR of the modes so far; stale if the stamp is old
	first uint32 // the position of the first access
}

const maxStamp = 1<<30 - 1

// Build returns a tree for the transactions in their given order. The tree always passes Check with the same
// access lists. Costs are indexed by position; a missing cost counts as 1.
//
// Build works top-down. A scan splits the block into the shortest contiguous ranges such that no conflict
// crosses a range boundary; these ranges can be the children of a parallel node (P). A range that is too
// large for a leaf becomes a series node (S) of shorter ranges, called segments. Each segment is chosen to be
// as long as possible while it still splits into ranges profitably, and is then treated like the block, to a
// small depth. Every P is thus conflict-free by construction, and an S is always correct.
//
// For example, let six expensive transactions write the pieces of state a, b and c:
//
//	position   0   1   2   3     4   5
//	writes     a   b   c   abc   a   b
//
// Transaction 3 ties the whole block into one range. But the segments 0-2 and 4-5 split into independent
// transactions, which gives S(P(1,1,1),1,P(1,1)), where each number is the count of transactions in a leaf.
//
// The running time is linear in the number of accesses: once the scans have spent their budget, the remaining
// transactions become serial leaves.
func (p *Planner) Build(l *Lists, costs []uint32, opt Options) Tree {
	if opt.tooSmall(costs, l.Len()) {
		return Serial(l.Len())
	}
	p.reset(l, costs, opt)
	t := p.buildParallel(0, p.lists.Len(), buildLevels)
	if t.Nodes() == 1 && t.Len() > MaxNodes/4 && p.minLeaf < maxMinLeaf {
		// The tree may have fallen back to serial because it exceeded MaxNodes. Retry with larger leaves.
		p.minLeaf *= 2
		p.visits = 0
		t = p.buildParallel(0, p.lists.Len(), buildLevels)
	}
	return t
}

func (p *Planner) reset(l *Lists, costs []uint32, opt Options) {
	l = p.reducer.reduce(l)
	p.lists = l
	p.weights = newWeights(p.sums, costs, l.Len())
	if p.weights.sums != nil {
		p.sums = p.weights.sums
	}
	p.workers = uint64(min(opt.Workers, maxWorkers))
	if opt.Workers <= 0 {
		p.workers = defaultWorkers
	}
	p.minLeaf = max(opt.minLeaf(), p.weights.between(0, l.Len())/maxLeaves+1)
	p.visits, p.visitsMax = 0, visitsPerTx*l.Len()
	if len(p.units) < l.Units() {
		p.units, p.stamp = make([]unitScan, l.Units()+l.Units()/4), 0
	}
}

// buildParallel returns the tree for the transactions [a, b) as a parallel node, whose children are ranges
// that do not conflict with each other. It packs small ranges into shared leaves, and passes large ranges to
// buildSeries.
func (p *Planner) buildParallel(a, b, levels int) Tree {
	if p.weights.between(a, b) < 2*p.minLeaf {
		return Serial(b - a)
	}
	p.scan(a, b, unbounded)
	starts := slices.Clone(p.ranges)
	total := p.weights.between(a, b)
	target := max(p.minLeaf, total/(p.workers*branchesPerWorker))
	large := max(2*p.minLeaf, total/p.workers) // ranges below this cost do not delay the P
	var branches []Tree
	from := a // the start of the leaf being gathered
	flush := func(to int) {
		if to > from {
			branches = append(branches, p.leaf(to-from))
			from = to
		}
	}
	for i, start := range starts {
		end := b
		if i+1 < len(starts) {
			end = int(starts[i+1])
		}
		if p.weights.between(int(start), end) >= large && end-int(start) > 1 {
			flush(int(start))
			branches = append(branches, p.buildSeries(int(start), end, levels-1))
			from = end
		} else if p.weights.between(from, end) >= target {
			flush(end)
		}
	}
	flush(b)
	return Par(branches...)
}

// leaf returns a tree with a single leaf of count transactions. Unlike Serial, it assumes that count is
// valid, and allocates leaves in bulk.
func (p *Planner) leaf(count int) Tree {
	if len(p.leaves) == cap(p.leaves) {
		p.leaves = make([]node, 0, leafBlock)
	}
	p.leaves = append(p.leaves, node{count: uint32(count), end: 1, kind: Leaf})
	return Tree{nodes: p.leaves[len(p.leaves)-1 : len(p.leaves) : len(p.leaves)]}
}

// buildSeries returns the tree for the single range [a, b) as a series node. Each segment that is worth
// running in parallel becomes a parallel child, and the transactions between these segments become leaves. It
// returns a single leaf if a chain of conflicts makes up more than 7/8 of the cost.
func (p *Planner) buildSeries(a, b, levels int) Tree {
	total := p.weights.between(a, b)
	if levels == 0 || total < 2*p.minLeaf || p.visits > p.visitsMax || p.longestChain(a, b) > total-total/8 {
		return p.leaf(b - a)
	}
	var s series
	p.findSegments(a, b, func(start, end int, pays bool) {
		if pays {
			s.add(p.buildParallel(start, end, levels))
		} else {
			s.add(p.leaf(end - start))
		}
	})
	return s.tree()
}

// series collects the children of a series node and merges adjacent leaves.
type series struct {
	parts  []Tree
	serial int // transactions pending for the next leaf
}

func (s *series) add(part Tree) {
	if part.Nodes() <= 1 {
		s.serial += part.Len()
		return
	}
	s.parts = append(s.parts, Serial(s.serial), part)
	s.serial = 0
}

func (s *series) tree() Tree { return Seq(append(s.parts, Serial(s.serial))...) }

// findSegments divides the transactions [a, b) into segments that are worth running in parallel, and the gaps
// between the segments. It yields both in order.
//
// Each search for a segment has a budget: the total cost of the transactions that it may examine. The budget
// doubles until a segment is found, so the time spent is proportional to the segment's length. After
// maxFailedSearches searches have reached b without finding a segment, the budget doubles only when the
// search moves on to a later start. The time is then proportional to the number of transactions skipped.
func (p *Planner) findSegments(a, b int, yield func(start, end int, pays bool)) {
	first := firstBudget * p.minLeaf
	budget, failures := first, 0
	for a < b && p.visits <= p.visitsMax {
		start, end, pays := p.search(a, b, budget)
		for total := p.weights.between(a, b); !pays && failures < maxFailedSearches && budget < total; {
			budget *= 2
			start, end, pays = p.search(a, b, budget)
		}
		if pays {
			yield(a, start, false)
			yield(start, end, true)
			a, budget = end, first
			continue
		}
		failures++
		if failures <= maxFailedSearches {
			budget = first
		}
		end = a + 1 + sort.Search(b-a-1, func(i int) bool { return p.weights.between(a, a+1+i) >= budget/2 })
		yield(a, end, false)
		a, budget = end, min(2*budget, maxBudget)
	}
	yield(a, b, false)
}

// search looks for a run of transactions that is worth running in parallel, and that starts at position a or
// a+1. It also tries a+1 because the transaction at a ended the previous run, and may conflict with all
// others.
func (p *Planner) search(a, b int, budget uint64) (start, end int, pays bool) {
	for start = a; start < min(a+2, b) && !pays; start++ {
		end, pays = p.scan(start, b, budget)
	}
	return start - 1, end, pays
}

// unbounded is the budget that makes a scan run to the end.
const unbounded = math.MaxUint64

// maxBudget caps the total cost of the transactions that one scan may cover. It is the largest such budget
// that can be doubled without overflow.
const maxBudget = 1 << 62

// scan looks for a run of consecutive transactions that starts at index a and ends at index b at the latest.
// It returns the best end, and reports whether that run is worth executing in parallel. It gives up once it
// has examined transactions with a total cost of budget without finding such an end. It also divides the
// transactions that it has seen into ranges that do not conflict with each other, and leaves the starts of
// these ranges in p.ranges.
//
// When a transaction conflicts with an earlier transaction, all ranges from the earlier transaction on merge.
// It suffices to track, for each unit of data, its first access and the bitwise OR of its access modes. When
// the OR becomes Write, the current access conflicts with every earlier access of the unit, including the
// first, so all fall into one range. Any later access conflicts with at least one of these accesses, and
// joins that range.
func (p *Planner) scan(a, b int, budget uint64) (end int, pays bool) {
	if p.stamp == maxStamp {
		clear(p.units)
		p.stamp = 0
	}
	p.stamp++
	p.ranges = p.ranges[:0]
	largest := uint64(0) // cost of the largest range
	best := endChooser{minLeaf: p.minLeaf, workers: p.workers, end: b}
	for tx := a; tx < b; tx++ {
		p.visits++
		start := p.recordAccesses(tx)
		if start < tx && budget != unbounded {
			total := p.weights.between(a, tx)
			best.consider(tx, total, largest)
			if best.shouldStop(total, budget) {
				return best.end, best.total > 0
			}
		}
		for len(p.ranges) > 0 && int(p.ranges[len(p.ranges)-1]) > start {
			p.ranges = p.ranges[:len(p.ranges)-1]
		}
		if start == tx {
			p.ranges = append(p.ranges, uint32(tx))
		}
		top := int(p.ranges[len(p.ranges)-1])
		largest = max(largest, p.weights.between(top, tx+1))
	}
	best.consider(b, p.weights.between(a, b), largest)
	return best.end, best.total > 0
}

// recordAccesses records the accesses of transaction tx. It returns the position of the earliest transaction
// that conflicts force into the same range as tx (see [Planner.scan]), or tx if there is none.
func (p *Planner) recordAccesses(tx int) int {
	start := uint32(tx)
	for _, a := range p.lists.At(tx) {
		u, mode := &p.units[a.Unit()], uint32(a.Mode())
		if u.tag>>2 != p.stamp {
			*u = unitScan{tag: p.stamp<<2 | mode, first: uint32(tx)}
			continue
		}
		u.tag |= mode
		if Mode(u.tag&3) == Write {
			start = min(start, u.first)
		}
	}
	return int(start)
}

// endChooser picks the end of a segment, a run of consecutive transactions that becomes one child of a series
// node. For each candidate end it computes the fraction of time that parallel execution saves, and it picks
// the last candidate whose fraction is close to the best.
type endChooser struct {
	minLeaf, workers uint64
	end              int    // the best end so far; initially the end of the range
	total            uint64 // cost up to end; 0 until an end is profitable
	share            uint64 // largest fraction of time saved, in units of 1/shareUnit
}

const (
	shareUnit = 1 << 12
	minShare  = shareUnit / 8 // the least saving that counts as profitable
)

// consider evaluates end as the end of the segment, and records it if it is the best choice so far. total is
// the cost of the transactions up to end, and largest is the cost of their most expensive range (see
// [Planner.scan]).
func (e *endChooser) consider(end int, total, largest uint64) {
	time := max(largest, total/e.workers, e.minLeaf)
	if total < time+e.minLeaf {
		return
	}
	hi, lo := bits.Mul64(total-time, shareUnit)
	share, _ := bits.Div64(hi, lo, total)
	if share < minShare || share < e.share-e.share/16 {
		return
	}
	e.end, e.total, e.share = end, total, max(share, e.share)
}

// shouldStop reports whether to stop searching for the end of a segment of transactions. It is true if the
// scan is far past the best end found so far, or has spent its budget without finding any end.
func (e *endChooser) shouldStop(total, budget uint64) bool {
	if e.total == 0 {
		return total > budget
	}
	return total > 2*e.total+4*e.minLeaf
}
