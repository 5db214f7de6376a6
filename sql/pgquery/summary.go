package pgquery

import (
	"math"
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
	"aergo/sql/pgtype/numeric"
)

// summary lets the first table of a grouped join aggregate its rows before the join sees them.
//
// Rows that agree in every column that the rest of the query reads pass the same conditions, join the same
// rows and land in the same groups. So one such row can represent them all, if it carries their counts, sums
// and extremes. For SELECT c.city, sum(o.amount) FROM orders o JOIN customers c ON c.id = o.customer GROUP BY
// 1, the table sums amount for each customer, and the join runs once for each customer.
type summary struct {
	step     *step
	request  Summary
	tests    []*expr // the step's conditions that the table does not apply itself
	measures []int   // the index of each aggregate's first measure; -1 if duplicate rows cannot affect the aggregate
}

// minSummaryRows is the smallest number of rows for which it is worth aggregating a table's rows before a
// join (see [summary]).
const minSummaryRows = 256

// summarize returns a [summary], which lets the first table of a planned join aggregate its rows before they
// are joined. It returns nil if the query does not allow that, or if it is not worthwhile.
func (g *grouping) summarize(c *compiler, from *join) *summary {
	if len(from.steps) == 0 || from.isOrdered || c.volatile > 0 || g.expanded.count() > 0 || len(from.uses()) > 0 {
		return nil
	}
	first := from.steps[0]
	table, ok := first.table.(Summarizer)
	if !ok || first.revision != nil || first.Method != "scan" && first.Method != "key" || first.Rows < minSummaryRows {
		return nil
	}

	s := &summary{step: first, request: Summary{MaxBytes: int(min(c.memory.maxBytes/4, maxSummaryBytes))}}
	by := &columnSet{step: first}
	for _, x := range first.tests {
		if at := slices.Index(first.sources, x); at < 0 || x.comparison.isImplied || !table.Decides(first.terms[at]) {
			s.tests = append(s.tests, x)
			by.add(x)
		}
	}
	for _, k := range g.keys {
		by.add(k.value)
	}
	for _, a := range g.aggregates {
		if !s.addAggregate(a, table, by) {
			return nil
		}
	}
	by.addSteps(from.steps[1:])

	isUnique := !slices.ContainsFunc(table.Key(), func(column int) bool { return !slices.Contains(by.columns, column) })
	isFine := len(from.steps) > 1 && len(s.tests) > 0 && len(by.columns) > 2 // few rows would be alike
	if by.isUnknown || isUnique || isFine || slices.Contains(g.saved, first.frame) {
		return nil
	}
	s.request.By = by.columns
	return s
}

// addAggregate requests from the table the counts, sums or extremes ([Measure]) that the aggregate a needs.
// It reports whether a can be computed from rows that the table has grouped in advance.
func (s *summary) addAggregate(a *aggregate, table Summarizer, by *columnSet) bool {
	name := a.source.Text
	if a.filter != nil {
		by.add(a.filter)
	}

	measures := []Measure{{Function: "count"}}
	if len(a.args) > 0 {
		of := s.formulaOf(a.args[0])
		measures = []Measure{{name, of}}
		if name == "avg" {
			measures = []Measure{{"sum", of}, {"count", of}}
		}
		fits := a.args[0].frame != nil || isExact(a.args[0].typ) && (name == "sum" || name == "avg")
		if of == nil || !fits || a.order != nil || !table.CanMeasure(measures[0]) {
			measures = nil
		}
	}
	if measures != nil {
		s.measures = append(s.measures, len(s.request.Measures))
		s.request.Measures = append(s.request.Measures, measures...)
		return true
	}

	for _, x := range a.args {
		by.add(x)
	}
	s.measures = append(s.measures, -1)
	return a.distinct || name == "min" || name == "max"
}

// formulaOf converts x to a [Formula], an arithmetic expression over the columns of the join's first table.
// It returns nil if that is not possible. If integers overflow, the ordinary plan runs, and reports that.
func (s *summary) formulaOf(x *expr) *Formula {
	switch {
	case x.frame == s.step.frame && x.at < len(s.step.columns) && x.typ == s.step.columns[x.at].Type:
		return &Formula{Column: x.at}
	case x.isLiteral && x.args == nil:
		return numberFormula(x.eval())
	case !isExact(x.typ):
		return nil
	case x.operator == widening:
		return s.formulaOf(x.args[0])
	case len(x.args) == 2 && (x.operator == "+" || x.operator == "-" || x.operator == "*"):
		left, right := s.formulaOf(x.args[0]), s.formulaOf(x.args[1])
		if left == nil || right == nil {
			return nil
		}
		f := &Formula{Operator: x.operator[0], Left: left, Right: right}
		if isInteger(x.typ) {
			f.MaxInteger = math.MaxInt64 >> (64 - 8*x.typ.Info().Bytes)
		}
		return f
	}
	return nil
}

func isExact(t pgtype.Type) bool { return t == pgtype.Numeric || isInteger(t) }

func numberFormula(v value) *Formula {
	if n, ok := v.(int64); ok {
		v = numeric.Int(n)
	}
	if n, ok := v.(numeric.Number); ok && n.IsFinite() {
		return &Formula{Column: -1, Number: n}
	}
	return nil
}

// maxSummaryBytes limits the memory that the pre-aggregated rows of a [summary] may take. If they take more,
// few rows were alike, so aggregating them before the join would save little.
const maxSummaryBytes = 16 << 20

// run is like join.run, but the first table supplies one row for each group of its rows, and yield receives
// that group's counts, sums and extremes. If the table cannot aggregate its rows, run returns false without
// calling yield.
func (s *summary) run(from *join, yield func(measures []value)) bool {
	first := s.step
	if !passes(from.tests) {
		return true
	}
	values := evalAll(nil, first.args)
	if hasNull(values) {
		return true
	}

	kept := from.compiler.newAccount()
	defer kept.release()
	kept.charge(min(s.request.MaxBytes, int(first.Rows)*cachedRowBytes))
	s.request.Request = Request{Values: first.frame.read, Terms: first.terms}
	return must(first.table.(Summarizer).Summarize(s.request, values, func(row, measures []value) {
		from.compiler.tick()
		first.frame.row = row
		if passes(s.tests) {
			from.runFrom(1, func() bool {
				yield(measures)
				return true
			})
		}
	}))
}

// feed adds measures, the counts, sums and extremes that the table has computed for a group of rows, to the
// accumulator of the ith aggregate.
func (s *summary) feed(i int, a *aggregate, acc *accumulator, measures []value, kept *account) {
	if a.filter != nil && !isTrue(a.filter.eval()) {
		return
	}
	own := measures[s.measures[i]:]
	if name := a.source.Text; name == "min" || name == "max" {
		acc.add(own[:1], kept)
		return
	}

	if acc.total == nil {
		acc.total = &total{}
	}
	switch sum, ok := own[0].(numeric.Number); {
	case a.source.Text == "count":
		acc.total.count += own[0].(int64)
	case ok && a.source.Text == "avg":
		acc.total.sum = acc.total.sum.Add(sum)
		acc.total.count += own[1].(int64)
	case ok:
		acc.total.sum = acc.total.sum.Add(sum)
		acc.total.count++
	}
}

// total is a count, sum or average accumulated from the partial aggregates ([Measure]) that a table has
// computed. For a sum, the field count only tells a sum of 0 from a sum of no values, which is NULL.
type total struct {
	sum   numeric.Number
	count int64
}

func (t *total) result(a *aggregate) value {
	switch {
	case a.source.Text == "count":
		return t.count
	case t.count == 0:
		return nil
	case a.source.Text == "avg":
		return t.sum.Quo(numeric.Int(t.count))
	case a.call.Result == pgtype.Numeric:
		return t.sum
	}
	n, ok := t.sum.Int64()
	if !ok {
		panic(errorf(pgparse.CodeOutOfRange, "bigint out of range"))
	}
	return n
}

// columnSet collects the columns that expressions read from one table of a join.
type columnSet struct {
	step      *step
	columns   []int
	isUnknown bool // a subquery may read other columns
}

func (set *columnSet) add(x *expr) {
	switch n := len(set.step.columns); {
	case !slices.Contains(x.uses, set.step.frame):
	case x.frame != nil && x.at < n:
		if !slices.Contains(set.columns, x.at) {
			set.columns = append(set.columns, x.at)
		}
	case x.args == nil:
		set.isUnknown = true
	default:
		for _, arg := range x.args {
			set.add(arg)
		}
	}
}

// addSteps adds to the set the columns that are read by the given later loops of the join (see [step]). The
// loops on the nullable side of an outer join get their conditions only when they first run. So for these
// loops, addSteps uses the conditions of that whole side instead.
func (set *columnSet) addSteps(steps []*step) {
	for _, s := range steps {
		for _, x := range s.tests {
			set.add(x)
		}
		if s.optional == nil {
			set.isUnknown = set.isUnknown || slices.Contains(s.uses, set.step.frame)
			continue
		}
		for _, x := range s.optional.conditions {
			set.add(x)
		}
		set.addSteps(s.optional.steps)
	}
}
