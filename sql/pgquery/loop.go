package pgquery

import (
	"slices"
)

// cache is the state of a step while its join runs.
//
// A step first reads its source anew for each row of the steps before, so that a small answer stays cheap.
// Once that has cost as much as keeping all its rows would, it keeps them, hashed by the equations that join
// them.
type cache struct {
	search  Search
	values  []value
	spent   float64 // on reading, in the unit of costs
	budget  float64 // that may be spent before the rows are kept; negative if they never are
	account *account
	isKept  bool
	kept    matches
	others  []*expr // the tests that kept rows have yet to pass
}

// matches are saved rows, which can be found by a key.
type matches struct {
	rows [][]value
	keys *rowSet // nil if there are none

	// The rows with one key form a list, in the order of their arrival. Without keys, all rows form one list.
	lists []struct{ first, last int32 }
	next  []int32 // by row; -1 at the end of a list
}

// add saves the rows of some frames, unless a key is NULL and isNeeded is false.
func (m *matches) add(saved frames, key []value, a *account, isNeeded bool) {
	isNull := hasNull(key)
	if isNull && !isNeeded {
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

func newMatches(keys []*expr, a *account) matches {
	if len(keys) == 0 {
		return matches{}
	}
	return matches{keys: newRowSet(typesOf(keys), a)}
}

// find returns the index of the first row with a key, or -1.
func (m *matches) find(key []value) int32 {
	n, ok := 0, m.lists != nil
	if m.keys != nil {
		n, ok = m.keys.find(key)
	}
	if !ok {
		return -1
	}
	return m.lists[n].first
}

// keptRowBytes is a guess at what a row takes in a hash.
const keptRowBytes = 256

// prepare decides whether and when a step keeps its rows. varying are the frames that change while the join
// runs.
func (s *step) prepare(j *join, varying frames, isFirst bool) {
	c := j.compiler
	s.account = c.newAccount()
	switch {
	case s.optional != nil:
		s.optional.varying = varying
	case s.frame == nil, s.uses.intersects(varying), s.revision != nil:
		s.budget = -1
	case s.table == nil && isFirst && j.varying == nil:
		s.budget = 1
		if len(s.uses) > 0 {
			s.budget = -1
		}
	case s.table == nil:
		s.budget = 0 // a query runs once, since it may be volatile
	default:
		rows := float64(must(s.table.Count()))
		isTooLarge := rows*keptRowBytes > float64(c.memory.maxBytes)/2
		s.budget = 1
		if s.isLookup {
			s.budget = rows * hashedRowCost
		}
		if s.isLookup && (len(s.keys) == 0 || isTooLarge) || len(s.keys) == 0 && isTooLarge {
			s.budget = -1
		}
	}
}

// run sets the frames to each combination of rows that satisfies the conditions.
func (j *join) run(yield func() bool) bool {
	j.compiler.tick()
	j.plan()
	if j.varying == nil {
		j.forget()
	}
	return !passes(j.tests) || j.runFrom(0, yield)
}

// forget drops the kept rows that depend on enclosing queries.
func (j *join) forget() {
	for _, s := range j.steps {
		if s.optional != nil && s.optional.isPlanned {
			s.optional.forget()
		}
		if s.isKept && len(s.uses) > 0 {
			s.isKept, s.kept = false, matches{}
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
	if s.frame != nil && !s.isKept && s.budget >= 0 && s.spent >= s.budget {
		s.keep(c)
	}
	if s.isKept {
		s.values = evalAll(s.values, s.probes)
		for at := s.kept.find(s.values); at >= 0; at = s.kept.next[at] {
			c.tick()
			s.frames.restore(s.kept.rows[at])
			if passes(s.others) && !j.runFrom(i+1, yield) {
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
	if s.search == nil && s.table != nil {
		r := s.request(s.terms)
		r.Sieve = j.sieve()
		s.search = s.table.Open(r)
	}
	s.spent += searchCost + s.Rows*s.rowCost()
	return s.read(s.search, s.args, proceed)
}

func (s *step) request(terms []Term) Request {
	return Request{Values: s.frame.read, Terms: terms, IsBackwards: s.isBackwards, IsVarying: s.revision != nil}
}

// sieve returns a test for the rows of a lone table that a sort would ignore, or nil. Leaving out a row must
// not hide an error, so all conditions have to be plain comparisons.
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

// read sets the step's frame to each row of its source.
func (s *step) read(search Search, args []*expr, yield func() bool) bool {
	more := true
	take := func(row []value) bool {
		s.frame.row = row
		more = yield()
		return more
	}
	if s.table == nil {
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
	if !hasNull(s.values) { // nothing compares with NULL
		check(search(revision, s.values, take))
	}
	return more
}

// keep reads all rows that pass the conditions on the step alone.
func (s *step) keep(c *compiler) {
	var own []*expr
	s.others = nil
	for _, x := range s.tests {
		if len(x.uses.without(s.frames)) == 0 && !x.isVolatile {
			own = append(own, x)
		} else {
			s.others = append(s.others, x)
		}
	}

	var search Search
	var terms []Term
	var args []*expr
	if s.table != nil {
		for i, x := range s.args {
			if x.isStable() {
				terms, args = append(terms, s.terms[i]), append(args, x)
			}
		}
		search = s.table.Open(s.request(terms))
	}

	s.kept = newMatches(s.keys, s.account)
	var key []value
	s.read(search, args, func() bool {
		c.tick()
		if passes(own) {
			key = evalAll(key, s.keys)
			s.kept.add(s.frames, key, s.account, false)
		}
		return true
	})
	s.isKept = true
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

// fullJoin is a FULL JOIN. It keeps the rows of its right side, to tell at the end which have found no match.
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
		if k == nil || k.operator != "=" || x.isVolatile || !isHashable(k.left.typ, k.right.typ) {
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
	right := newMatches(f.keys, kept)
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
