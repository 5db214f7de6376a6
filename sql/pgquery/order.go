package pgquery

import (
	"cmp"
	"math"
	"slices"
)

// maxSearchedTables is the largest join for which all orders are compared.
const maxSearchedTables = 10

// arrangement is an order for some loops of a join: those of before, and then last.
type arrangement struct {
	before *arrangement
	last   *step // nil if there are no loops yet
	access access

	placed     uint    // a bit for each of its steps, in joins of up to maxSearchedTables
	unset      frames  // of the other steps
	conditions []*expr // those that no loop tests yet
	rows, cost float64
	isOrdered  bool // the rows come in the join's preferred order
	postpones  bool // correlated subqueries wait for the innermost loop
}

// arrange returns the join's steps in the cheapest order that it finds, and sets their access.
func (j *join) arrange(conditions []*expr) (steps []*step) {
	slices.SortStableFunc(conditions, func(a, b *expr) int { return cmp.Compare(min(a.subqueries, 1), min(b.subqueries, 1)) })
	empty := arrangement{unset: j.frames(), conditions: conditions, rows: 1}
	best := j.arrangeGreedily(&empty)
	if len(j.steps) > 1 && len(j.steps) <= maxSearchedTables {
		best = j.improve(empty, best)
		if slices.ContainsFunc(conditions, func(x *expr) bool { return x.subqueries > 0 }) {
			empty.postpones = true
			best = j.improve(empty, best)
		}
	}

	for a := best; a.last != nil; a = a.before {
		a.last.access = a.access
		steps = append(steps, a.last)
	}
	slices.Reverse(steps)
	return steps
}

// arrangeGreedily completes an arrangement by adding the cheapest loop each time.
func (j *join) arrangeGreedily(a *arrangement) *arrangement {
	for range j.steps {
		var best *arrangement
		for i := range j.steps {
			if next := j.extend(a, i); next != nil && (best == nil || next.cost+next.rows < best.cost+best.rows) {
				best = next
			}
		}
		if best == nil {
			panic(errorf(codeColumnReference, "a lateral reference in an outer join is not valid here"))
		}
		a = best
	}
	return a
}

// improve returns the cheapest complete arrangement, or best if there is none cheaper. It keeps one order for
// each set of tables, and drops those that already cost more than best. So a cheap query is also cheap to
// plan.
func (j *join) improve(empty arrangement, best *arrangement) *arrangement {
	level := []*arrangement{&empty}
	for range j.steps {
		var longer []*arrangement
		for _, a := range level {
			for i := range j.steps {
				next := j.extend(a, i)
				if next == nil || next.cost >= best.cost {
					continue
				}
				at := slices.IndexFunc(longer, func(b *arrangement) bool { return b.placed == next.placed && b.isOrdered == next.isOrdered })
				if at < 0 {
					longer = append(longer, next)
				} else if next.cost+next.rows < longer[at].cost+longer[at].rows {
					longer[at] = next
				}
			}
		}
		level = longer
	}
	return slices.MinFunc(append(level, best), func(a, b *arrangement) int { return cmp.Compare(a.cost, b.cost) })
}

// extend returns a with the join's ith step as its innermost loop, or nil if that step cannot come next.
func (j *join) extend(a *arrangement, i int) *arrangement {
	s, loops := j.steps[i], 1
	for b := a; b.last != nil; b = b.before {
		if b.last == s {
			return nil
		}
		loops++
	}
	if s.uses.intersects(a.unset) {
		return nil
	}

	next := &arrangement{before: a, last: s, placed: a.placed | 1<<i, isOrdered: a.isOrdered, postpones: a.postpones}
	next.unset = a.unset.without(s.frames)
	isLast := loops == len(j.steps)
	for _, x := range a.conditions {
		j.compiler.tick()
		if !isLast && (x.uses.intersects(next.unset) || x.isVolatile || a.postpones && x.subqueries > 0) {
			next.conditions = append(next.conditions, x)
			continue
		}
		next.access.tests = append(next.access.tests, x)
		next.access.addComparison(s, x)
	}
	j.estimate(s, &next.access, a.rows)
	next.rows, next.cost = max(a.rows*next.access.rowsEach, 1), a.cost+next.access.cost

	if loops == 1 {
		next.isOrdered, _ = s.yieldsOrder(&next.access, j.order)
	} else if s.rows != nil && s.rows.isRecursive { // an inner loop reads all rows, and they may never end
		next.cost += unknownRows * unknownRows
	}
	if isLast && j.order != nil && !next.isOrdered {
		next.cost += next.rows * math.Log2(next.rows+1)
	}
	return next
}
