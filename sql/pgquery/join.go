package pgquery

import (
	"math"
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// join is a set of nested loops over tables, with conditions that must all hold. It chooses the order of its
// loops when it first runs, because until then an enclosing query may merge the loops into its own join.
type join struct {
	compiler   *compiler
	steps      []*step
	conditions []*expr

	order     []orderTerm // the preferred order of the rows, if the join can produce it without sorting
	cutoff    *cutoff     // the cutoff of the following sort, if that sort reads the join's columns unchanged
	isPlanned bool
	isOrdered bool    // the planned join produces its rows in the preferred order
	tests     []*expr // the conditions that depend on no step
	varying   frames  // the frames of enclosing joins, if this join is the optional side of an outer join
}

// orderTerm is a column to sort by. The column belongs to the current row of a table, which a [frame] holds.
type orderTerm struct {
	frame        *frame
	at           int
	isDescending bool
}

// step is one loop of a join. Exactly one of table, rows, optional and full is set.
type step struct {
	name   string
	frames frames // the frames that the step sets
	uses   frames // the frames that must be set before the step runs

	frame    *frame
	table    Table
	columns  []Column // the columns of table
	revision *expr    // the revision of table, if it is computed per row
	rows     *relation
	optional *join // the side of an outer join that may be missing
	full     *fullJoin

	access
	cache
}

// access describes how one loop of a join (a [step]) finds its rows, given the current rows of the enclosing
// loops.
type access struct {
	tests   []*expr // the conditions that can be evaluated once the step has a row
	terms   []Term
	args    []*expr // the values of the terms
	sources []*expr // the tests that the terms come from
	Access
	isLookup    bool // the table can look up rows by a value that varies, without scanning
	isBackwards bool

	// keys[i] = probes[i] are the equality conditions for a hash join. The expressions in keys read the row
	// of this loop of the join, and the expressions in probes read the rows of the outer loops.
	keys, probes []*expr

	rowsEach, cost float64 // the estimated rows per outer row, and the estimated total cost
}

func (c *compiler) newJoin() *join {
	j := &join{compiler: c}
	c.joins = append(c.joins, j)
	return j
}

// frames returns every [frame] that the join's loops set.
func (j *join) frames() (all frames) {
	for _, s := range j.steps {
		all = append(all, s.frames...)
	}
	return all
}

// uses returns every [frame] that the join reads but does not set.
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

// Planner costs and limits. The unit of cost is reading one row sequentially.
const (
	searchCost     = 8
	foundRowCost   = 2
	indexedRowCost = 64
	hashedRowCost  = 3
	unknownRows    = 100 // the assumed size of a relation that is not a table
	maxStartTrials = 6   // in joins of up to this many tables, each is tried as the first
	maxJoinTables  = 256
)

// plan chooses the order of the join's nested loops ([step]), and assigns each condition to the first loop
// that can evaluate it.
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
		s.setCacheBudget(j, own.union(j.varying), i == 0)
	}
	if len(steps) > 0 {
		j.isOrdered, steps[0].isBackwards = steps[0].yieldsOrder(&steps[0].access, j.order)
	}
}

// arrange greedily chooses the order of the join's nested loops, and estimates the cost of that order. If the
// argument first is not nil, it becomes the outermost loop.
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
		conditions = slices.DeleteFunc(slices.Clone(conditions), func(x *expr) bool { return canEvaluate(x, unset) })
		steps, accesses = append(steps, s), append(accesses, best)
		cost += best.cost
		if len(steps) > 1 && s.rows != nil && s.rows.isRecursive { // an inner loop reads all rows, and they may never end
			cost += unknownRows * unknownRows
		}
		rows = max(rows*best.rowsEach, 1)
	}

	if len(steps) > 0 && j.order != nil {
		if ok, _ := steps[0].yieldsOrder(&accesses[0], j.order); !ok {
			cost += rows * math.Log2(rows+1)
		}
	}
	return steps, accesses, cost
}

// canEvaluate reports whether the condition x can be evaluated while the tables in unset have no current row
// yet (see [frame]). A volatile condition must wait until every table has a current row.
func canEvaluate(x *expr, unset frames) bool {
	return !x.uses.intersects(unset) && (!x.isVolatile || len(unset) == 0)
}

// estimate returns how the join step s would find its rows, and the cost of that. It assumes that the
// preceding steps produce rowsBefore rows, and that the tables in unset have no current row yet.
func (j *join) estimate(s *step, conditions []*expr, unset frames, rowsBefore float64) (a access) {
	for _, x := range conditions {
		j.compiler.tick()
		if canEvaluate(x, unset) {
			a.tests = append(a.tests, x)
			a.addComparison(s, x)
		}
	}
	if s.frame == nil { // an outer join never removes rows, so it should come late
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

// addComparison records the condition x as a search term or hash key, if x compares the current row of the
// join step s with a value that is known before s runs.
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
	if operator == "=" && !other.isStable() && IsHashable(own.typ, other.typ) {
		a.keys, a.probes = append(a.keys, own), append(a.probes, other)
	}
}

// yieldsOrder reports whether s, one loop of a join, can produce its rows in the given order, and whether the
// table must be read backwards for that.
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

// Explain describes the tables that the statement reads. The tables of one join are listed in loop order.
func (p *Plan) Explain(params []pgtype.Value) (all []Read, err error) {
	defer catch(&err)
	p.compiler.Values = params
	for _, j := range p.compiler.joins {
		if len(j.steps) == 0 { // the join may have been merged into another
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
