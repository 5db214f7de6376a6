package pgquery

import (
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
	open     func(r Request) Search // set for a table, and for rows that can be searched
	optional *join                  // the side of an outer join that may be missing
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

	keyTests    []*expr // the tests that the keys come from
	prefersHash bool    // a hash table is expected to cost less than the lookups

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

const maxJoinTables = 256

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
	j.conditions = j.withImplied(j.conditions)
	for _, x := range j.conditions {
		if x.uses.intersects(own) || x.isVolatile && len(own) > 0 {
			conditions = append(conditions, x)
		} else {
			j.tests = append(j.tests, x)
		}
	}

	steps := j.arrange(conditions)
	j.steps = steps
	for i, s := range steps {
		s.setCacheBudget(j, own.union(j.varying), i == 0)
	}
	if len(steps) > 0 {
		j.isOrdered, steps[0].isBackwards = steps[0].yieldsOrder(&steps[0].access, j.order)
	}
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

	isEquality := operator == "=" && IsHashable(own.typ, other.typ)
	if own.frame == s.frame && (own.at < len(s.columns) || s.table == nil && s.open != nil && isEquality) {
		t := other.typ
		if operator == "in" {
			t = k.element
		}
		a.terms, a.args = append(a.terms, Term{own.at, operator, t}), append(a.args, other)
		a.sources = append(a.sources, x)
	}
	if isEquality && !other.isStable() {
		a.keys, a.probes, a.keyTests = append(a.keys, own), append(a.probes, other), append(a.keyTests, x)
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
	defer pgparse.Catch(&err)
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
