package pgquery

import (
	"math"
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// join is loops over tables inside each other, and conditions that all have to hold. It chooses the order of
// its loops when it first runs, since an enclosing query may take them over until then.
type join struct {
	compiler   *compiler
	steps      []*step
	conditions []*expr

	order     []orderTerm // that the rows should have, if that costs nothing
	cutoff    *cutoff     // of the sort that follows, if that takes the rows as they are
	isPlanned bool
	isOrdered bool    // they have it
	tests     []*expr // the conditions that no step affects
	varying   frames  // of enclosing joins, if it is the optional side of an outer join
}

// orderTerm is a column of a frame to sort by.
type orderTerm struct {
	frame        *frame
	at           int
	isDescending bool
}

// step is one loop of a join. It has one of table, rows, optional and full.
type step struct {
	name   string
	frames frames // that it sets
	uses   frames // that others have to set before

	frame    *frame
	table    Table
	columns  []Column // of the table
	revision *expr    // of the table, if it is computed
	rows     *relation
	optional *join // the side of an outer join that may be missing
	full     *fullJoin

	access
	cache
}

// access is how a step finds its rows, given those of the steps before.
type access struct {
	tests   []*expr // the conditions that can be decided once it has a row
	terms   []Term
	args    []*expr // the values of the terms
	sources []*expr // the tests that the terms come from
	Access
	isLookup    bool // the table finds the rows for a value that changes without reading others
	isBackwards bool

	// Equations between the step's row and earlier rows, by which a hash finds matches:
	keys, probes []*expr

	rowsEach, cost float64 // estimates, for one row of the steps before and for all of them
}

func (c *compiler) newJoin() *join {
	j := &join{compiler: c}
	c.joins = append(c.joins, j)
	return j
}

// frames returns those that the join sets.
func (j *join) frames() (all frames) {
	for _, s := range j.steps {
		all = append(all, s.frames...)
	}
	return all
}

// uses returns the frames that the join reads but does not set.
func (j *join) uses() (all frames) {
	for _, s := range j.steps {
		all = all.union(s.uses)
	}
	for _, x := range j.conditions {
		all = all.union(x.uses)
	}
	return all.without(j.frames())
}

func (j *join) where(x *expr) { j.conditions = appendConjuncts(j.conditions, x) }

func (j *join) addOptional(side *join, conditions []*expr) {
	side.conditions = append(side.conditions, conditions...)
	j.steps = append(j.steps, &step{frames: side.frames(), uses: side.uses(), optional: side})
}

// Costs, in rows that are read in sequence.
const (
	searchCost     = 8
	foundRowCost   = 2
	indexedRowCost = 64
	hashedRowCost  = 3
	unknownRows    = 100 // of a relation that is not a table
	maxStartTrials = 6   // tables of a join, up to which each is tried as the first
	maxJoinTables  = 256
)

// plan orders the steps, and gives each condition to the first step that can decide it.
func (j *join) plan() {
	if j.isPlanned {
		return
	}
	j.isPlanned = true
	if len(j.steps) > maxJoinTables {
		panic(errorf(pgparse.CodeLimit, "a query joins more than %d tables", maxJoinTables))
	}

	own := j.frames()
	var conditions []*expr
	for _, x := range j.conditions {
		if x.uses.intersects(own) || x.isVolatile && len(own) > 0 {
			conditions = append(conditions, x)
		} else {
			j.tests = append(j.tests, x)
		}
	}

	steps, accesses, cost := j.arrange(nil, conditions)
	if len(j.steps) > 1 && len(j.steps) <= maxStartTrials {
		for _, first := range j.steps {
			if first == steps[0] || first.uses.intersects(own) {
				continue
			}
			if s, a, other := j.arrange(first, conditions); other < cost {
				steps, accesses, cost = s, a, other
			}
		}
	}

	j.steps = steps
	for i, s := range steps {
		s.access = accesses[i]
		s.prepare(j, own.union(j.varying), i == 0)
	}
	if len(steps) > 0 {
		j.isOrdered, steps[0].isBackwards = steps[0].yieldsOrder(&steps[0].access, j.order)
	}
}

// arrange orders the steps greedily, beginning with first unless that is nil, and estimates the cost.
func (j *join) arrange(first *step, conditions []*expr) (steps []*step, accesses []access, cost float64) {
	unset, waiting := j.frames(), slices.Clone(j.steps)
	rows := 1.0
	for len(waiting) > 0 {
		var best access
		at := -1
		for i, s := range waiting {
			if s.uses.intersects(unset) || steps == nil && first != nil && s != first {
				continue
			}
			a := j.estimate(s, conditions, unset.without(s.frames), rows)
			if at < 0 || a.cost+rows*a.rowsEach < best.cost+rows*best.rowsEach {
				at, best = i, a
			}
		}
		if at < 0 {
			panic(errorf(codeColumnReference, "a lateral reference in an outer join is not valid here"))
		}

		s := waiting[at]
		waiting, unset = slices.Delete(waiting, at, at+1), unset.without(s.frames)
		conditions = slices.DeleteFunc(slices.Clone(conditions), func(x *expr) bool { return isDue(x, unset) })
		steps, accesses = append(steps, s), append(accesses, best)
		cost += best.cost
		rows = max(rows*best.rowsEach, 1)
	}

	if len(steps) > 0 && j.order != nil {
		if ok, _ := steps[0].yieldsOrder(&accesses[0], j.order); !ok {
			cost += rows * math.Log2(rows+1)
		}
	}
	return steps, accesses, cost
}

// isDue reports whether a condition can be decided while some frames are unset. A volatile one waits for all.
func isDue(x *expr, unset frames) bool {
	return !x.uses.intersects(unset) && (!x.isVolatile || len(unset) == 0)
}

// estimate works out how a step would find its rows if it came after so many rows, and before the unset
// frames.
func (j *join) estimate(s *step, conditions []*expr, unset frames, rowsBefore float64) (a access) {
	for _, x := range conditions {
		j.compiler.tick()
		if isDue(x, unset) {
			a.tests = append(a.tests, x)
			a.addComparison(s, x)
		}
	}
	if s.frame == nil { // an outer join never has fewer rows than its other side, so it comes late
		a.rowsEach, a.cost = 1, rowsBefore*unknownRows
		return a
	}

	all := float64(unknownRows)
	a.Rows = all
	if s.table != nil {
		all = float64(must(s.table.Count()))
		a.Access = s.table.Estimate(a.terms)
		a.isLookup = slices.ContainsFunc(a.Terms, func(i int) bool { return !a.args[i].isStable() })
	}

	a.rowsEach = a.Rows * math.Pow(0.25, float64(max(len(a.tests)-len(a.Terms), 0)))
	if len(a.keys) > 0 && !a.isLookup {
		a.rowsEach = min(a.rowsEach, max(a.rowsEach/rowsBefore, 1))
	}
	a.cost = rowsBefore * (searchCost + a.Rows*a.rowCost())
	if len(a.keys) > 0 && len(s.uses) == 0 {
		a.cost = min(a.cost, all*hashedRowCost+rowsBefore*(1+a.rowsEach))
	}
	return a
}

func (a *access) rowCost() float64 {
	switch {
	case len(a.Terms) == 0:
		return 1
	case a.Method == "key":
		return foundRowCost
	}
	return indexedRowCost
}

// addComparison notes a condition that compares the row of a step with something that is known before.
func (a *access) addComparison(s *step, x *expr) {
	k := x.comparison
	if k == nil || s.frame == nil || x.isVolatile || k.operator == "<>" {
		return
	}
	own, other, operator := k.left, k.right, k.operator
	if other.uses.intersects(s.frames) {
		own, other, operator = other, own, mirrored(operator)
	}
	if operator == "" || other.uses.intersects(s.frames) || len(own.uses) != 1 || own.uses[0] != s.frame {
		return
	}

	if s.table != nil && own.frame == s.frame && own.at < len(s.columns) {
		t := other.typ
		if operator == "in" {
			t = k.element
		}
		a.terms, a.args = append(a.terms, Term{own.at, operator, t}), append(a.args, other)
		a.sources = append(a.sources, x)
	}
	if operator == "=" && !other.isStable() && isHashable(own.typ, other.typ) {
		a.keys, a.probes = append(a.keys, own), append(a.probes, other)
	}
}

// yieldsOrder reports whether the step's rows come in an order, if the table is read forwards or backwards.
func (s *step) yieldsOrder(a *access, order []orderTerm) (ok, isBackwards bool) {
	if s.table == nil || order == nil || s.revision != nil {
		return false, false
	}
	next, directions := a.Fixed, 0
	for _, term := range order {
		switch {
		case term.frame != s.frame:
			return false, false
		case slices.Contains(a.Order[:a.Fixed], term.at):
			continue
		case next == len(a.Order) || a.Order[next] != term.at || directions > 0 && term.isDescending != isBackwards:
			return false, false
		}
		isBackwards = term.isDescending
		next++
		directions++
	}
	return true, isBackwards
}

// Read describes how a statement reads a table.
type Read struct {
	Table, Method       string
	Conditions, Columns []string
}

// Explain returns the tables that the statement reads. Those of one join come in the order of its loops.
func (p *Plan) Explain(params []pgtype.Value) (all []Read, err error) {
	defer catch(&err)
	p.compiler.Values = params
	for _, j := range p.compiler.joins {
		if len(j.steps) == 0 { // it may have been merged into another
			continue
		}
		j.plan()
		for _, s := range j.steps {
			if s.table == nil {
				continue
			}
			r := Read{Table: s.name, Method: s.Method}
			for _, term := range s.terms {
				r.Conditions = append(r.Conditions, s.columns[term.Column].Name+" "+term.Operator)
			}
			for i, col := range s.columns {
				if slices.Contains(s.frame.read, i) {
					r.Columns = append(r.Columns, col.Name)
				}
			}
			all = append(all, r)
		}
	}
	return all, nil
}
