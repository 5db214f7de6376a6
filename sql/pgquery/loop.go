package pgquery

import (
	"cmp"
	"slices"
)

// cache is the state of one of a join's nested loops ([step]) while the join runs.
//
// A loop starts by rereading its source for each row of the outer loops, so that a small result stays cheap.
// Once that has cost as much as caching all rows of the source would, the loop caches them in a hash table
// keyed by its equality conditions.
type cache struct {
	search         Search
	values         []value
	spent          float64 // the cost of the reads so far
	budget         float64 // the cost after which the rows are cached; negative for never
	account        *account
	isCached       bool
	cached         hashTable
	remainingTests []*expr // the tests that cached rows must still pass
}

// hashTable holds saved rows, indexed by key.
type hashTable struct {
	rows [][]value
	keys *rowSet // nil if the table has no key

	// The rows with one key form a list, in the order of their arrival. Without keys, all rows form one list.
	lists []struct{ first, last int32 }
	next  []int32 // the next row in each row's list; -1 at the end
}

// add stores under key the current row of each [frame] in saved. If key contains a NULL, the rows can never
// be found, and are stored only if keepNullKeys is set.
func (m *hashTable) add(saved frames, key []value, a *account, keepNullKeys bool) {
	isNull := hasNull(key)
	if isNull && !keepNullKeys {
		return
	}
	at := int32(len(m.rows))
	m.rows = append(m.rows, saved.save(a))
	m.next = append(m.next, -1)
	if isNull {
		return
	}

	n := 0
	if m.keys != nil {
		n, _ = m.keys.add(key)
	}
	if n == len(m.lists) {
		m.lists = append(m.lists, struct{ first, last int32 }{at, at})
		return
	}
	m.next[m.lists[n].last] = at
	m.lists[n].last = at
}

func newHashTable(keys []*expr, a *account) hashTable {
	if len(keys) == 0 {
		return hashTable{}
	}
	return hashTable{keys: newRowSet(typesOf(keys), a)}
}

// find returns the index of the first row with a key, or -1.
func (m *hashTable) find(key []value) int32 {
	n, ok := 0, m.lists != nil
	if m.keys != nil {
		n, ok = m.keys.find(key)
	}
	if !ok {
		return -1
	}
	return m.lists[n].first
}

// cachedRowBytes is the estimated size of a row in a hash table.
const cachedRowBytes = 256

// setCacheBudget decides whether and when s, one loop of a join, caches its rows. varying lists the current
// rows ([frame]) that change while the join runs.
func (s *step) setCacheBudget(j *join, varying frames, isFirst bool) {
	c := j.compiler
	s.account = c.newAccount()
	switch {
	case s.optional != nil:
		s.optional.varying = varying
	case s.frame == nil, s.uses.intersects(varying), s.revision != nil:
		s.budget = -1
	case s.table == nil && s.open != nil && s.keys != nil && !slices.ContainsFunc(s.keys, func(x *expr) bool { return x.frame == nil }):
		s.budget = -1 // the rows have hash tables of their own
	case s.table == nil && isFirst && j.varying == nil:
		s.budget = 1
		if len(s.uses) > 0 {
			s.budget = -1
		}
	case s.table == nil:
		s.budget = 0 // run a subquery only once, because it may be volatile
	case !s.isLookup && s.Rows <= 1:
		s.budget = 1
	default:
		rows := float64(must(s.table.Count()))
		isTooLarge := rows*cachedRowBytes > float64(c.memory.maxBytes)/2
		switch {
		case s.isLookup && (len(s.keys) == 0 || isTooLarge) || len(s.keys) == 0 && isTooLarge:
			s.budget = -1
		case !s.isLookup:
			s.budget = 1
		case s.prefersHash: // a few lookups first, in case a LIMIT ends the query early
			s.budget = rows * hashedRowCost / 16
		default:
			s.budget = rows * hashedRowCost * 2
		}
	}
}

// run goes through the combinations of the joined tables' rows that satisfy the conditions. It makes each
// combination the current rows (see [frame]), and calls yield.
func (j *join) run(yield func() bool) bool {
	j.compiler.tick()
	j.plan()
	if j.varying == nil {
		j.dropCorrelatedRows()
	}
	return !passes(j.tests) || j.runFrom(0, yield)
}

// dropCorrelatedRows drops the cached rows that depend on enclosing queries.
func (j *join) dropCorrelatedRows() {
	for _, s := range j.steps {
		if s.optional != nil && s.optional.isPlanned {
			s.optional.dropCorrelatedRows()
		}
		if s.isCached && len(s.uses) > 0 {
			s.isCached, s.cached = false, hashTable{}
			s.account.release()
		}
	}
}

func passes(tests []*expr) bool {
	for _, x := range tests {
		if !isTrue(x.eval()) {
			return false
		}
	}
	return true
}

func (j *join) runFrom(i int, yield func() bool) bool {
	if i == len(j.steps) {
		return yield()
	}
	c, s := j.compiler, j.steps[i]
	if s.frame != nil && !s.isCached && s.budget >= 0 && s.spent >= s.budget {
		s.fillCache(c)
	}
	if s.isCached {
		s.values = evalAll(s.values, s.probes)
		for at := s.cached.find(s.values); at >= 0; at = s.cached.next[at] {
			c.tick()
			s.frames.restore(s.cached.rows[at])
			if passes(s.remainingTests) && !j.runFrom(i+1, yield) {
				return false
			}
		}
		return true
	}

	proceed := func() bool {
		c.tick()
		return !passes(s.tests) || j.runFrom(i+1, yield)
	}
	switch {
	case s.optional != nil:
		return s.runOptional(proceed)
	case s.full != nil:
		return s.full.run(c, proceed)
	}
	if s.search == nil && s.open != nil {
		r := s.request(s.terms)
		r.Sieve = cmp.Or(j.sieve(), j.partnerSieve(i))
		s.search = s.open(r)
	}
	s.spent += searchCost + s.Rows*s.rowCost()
	return s.read(s.search, s.args, proceed)
}

func (s *step) request(terms []Term) Request {
	return Request{Values: s.frame.read, Terms: terms, IsBackwards: s.isBackwards, IsVarying: s.revision != nil}
}

// sieve returns a filter that lets the only table of a join skip the rows that a later ORDER BY with LIMIT
// would discard. It returns nil if no such filter applies. Skipping a row must not hide an error, so all
// conditions must be plain comparisons.
func (j *join) sieve() *Sieve {
	s := j.steps[0]
	if j.cutoff == nil || len(j.steps) > 1 || j.order[0].frame != s.frame || j.order[0].at >= len(s.columns) {
		return nil
	}
	for _, x := range s.tests {
		if !slices.Contains(s.sources, x) || x.comparison.isImplied {
			return nil
		}
	}
	return &Sieve{Column: j.order[0].at, Admits: j.cutoff.admits}
}

// partnerSieve returns a filter that lets the ith loop skip the rows for which the next loop's hash table has
// no partner, or nil.
func (j *join) partnerSieve(i int) *Sieve {
	if i+1 == len(j.steps) {
		return nil
	}
	s, next := j.steps[i], j.steps[i+1]
	if len(next.probes) != 1 || next.probes[0].frame != s.frame || next.probes[0].at >= len(s.columns) {
		return nil
	}
	key := make([]value, 1)
	return &Sieve{Column: next.probes[0].at, Admits: func(v value) bool {
		key[0] = v
		return !next.isCached || next.cached.find(key) >= 0
	}}
}

// read runs one loop of a join. It makes each row of the loop's source the current row (s.frame) in turn, and
// calls yield.
func (s *step) read(search Search, args []*expr, yield func() bool) bool {
	more := true
	take := func(row []value) bool {
		s.frame.row = row
		more = yield()
		return more
	}
	if search == nil {
		return s.rows.run(take)
	}

	revision := ""
	if s.revision != nil {
		var ok bool
		if revision, ok = s.revision.eval().(string); !ok {
			return true
		}
	}
	s.values = evalAll(s.values, args)
	if !hasNull(s.values) { // no row satisfies a comparison with NULL
		check(search(revision, s.values, take))
	}
	return more
}

// fillCache reads the rows of s, one loop of a join, and caches every row that passes the conditions which
// involve no other loop.
func (s *step) fillCache(c *compiler) {
	var own []*expr
	s.remainingTests = nil
	for _, x := range s.tests {
		if len(x.uses.without(s.frames)) == 0 && !x.isVolatile {
			own = append(own, x)
		} else if !slices.Contains(s.keyTests, x) {
			s.remainingTests = append(s.remainingTests, x)
		}
	}

	var search Search
	var terms []Term
	var args []*expr
	if s.open != nil {
		for i, x := range s.args {
			if x.isStable() {
				terms, args = append(terms, s.terms[i]), append(args, x)
			}
		}
		search = s.open(s.request(terms))
	}

	s.cached = newHashTable(s.keys, s.account)
	var key []value
	s.read(search, args, func() bool {
		c.tick()
		if passes(own) {
			key = evalAll(key, s.keys)
			s.cached.add(s.frames, key, s.account, false)
		}
		return true
	})
	s.isCached = true
}

func (s *step) runOptional(yield func() bool) bool {
	isMatched := false
	more := s.optional.run(func() bool {
		isMatched = true
		return yield()
	})
	if isMatched {
		return more
	}
	s.frames.setNull()
	return yield()
}

// fullJoin is a FULL JOIN. It buffers the rows of its right side, so that it can emit the unmatched ones at
// the end.
type fullJoin struct {
	left, right             *join
	leftFrames, rightFrames frames
	conditions              []*expr
	keys, probes            []*expr
}

func (j *join) addFull(left, right *join, conditions []*expr) {
	f := &fullJoin{left: left, right: right, leftFrames: left.frames(), rightFrames: right.frames(), conditions: conditions}
	s := &step{frames: slices.Concat(f.leftFrames, f.rightFrames), uses: left.uses().union(right.uses()), full: f}
	for _, x := range conditions {
		s.uses = s.uses.union(x.uses.without(s.frames))
		k := x.comparison
		if k == nil || k.operator != "=" || x.isVolatile || !IsHashable(k.left.typ, k.right.typ) {
			continue
		}
		for _, pair := range [...][2]*expr{{k.left, k.right}, {k.right, k.left}} {
			if !pair[0].uses.intersects(f.leftFrames) && !pair[1].uses.intersects(f.rightFrames) {
				f.keys, f.probes = append(f.keys, pair[0]), append(f.probes, pair[1])
				break
			}
		}
	}
	j.steps = append(j.steps, s)
}

func (f *fullJoin) run(c *compiler, yield func() bool) bool {
	kept := c.newAccount()
	defer kept.release()
	right := newHashTable(f.keys, kept)
	var key []value
	f.right.run(func() bool {
		key = evalAll(key, f.keys)
		right.add(f.rightFrames, key, kept, true)
		return true
	})

	isMatched := make([]bool, len(right.rows))
	more := f.left.run(func() bool {
		hasMatch := false
		key = evalAll(key, f.probes)
		for at := right.find(key); at >= 0; at = right.next[at] {
			c.tick()
			f.rightFrames.restore(right.rows[at])
			if !passes(f.conditions) {
				continue
			}
			hasMatch, isMatched[at] = true, true
			if !yield() {
				return false
			}
		}
		f.rightFrames.setNull()
		return hasMatch || yield()
	})

	f.leftFrames.setNull()
	for at := 0; more && at < len(isMatched); at++ {
		if !isMatched[at] {
			f.rightFrames.restore(right.rows[at])
			more = yield()
		}
	}
	return more
}
