package catalogexec

import (
	"slices"

	"aergo/sql/pgparse"
	"aergo/table/decimal"
)

// phases are what a SELECT computes between WHERE and its result, in this order.
type phases struct {
	from       []*frame
	aggregates phase[*aggregate]
	windows    phase[*window]
	sets       phase[*expr]
}

// phase has calls of one kind, and the frame from which expressions read their results.
type phase[T any] struct {
	frame *frame
	all   []T
}

// add returns the expression for the result of one more call.
func (p *phase[T]) add(result Column, call T) *expr {
	p.all = append(p.all, call)
	return p.frame.column(len(p.all)-1, result)
}

func (p *phases) countSets() int {
	if p == nil {
		return 0
	}
	return len(p.sets.all)
}

// aggregate is a call of an aggregate function.
type aggregate struct {
	inputs   []*expr // its arguments, and after them what it is sorted by
	filter   *expr
	order    func(a, b []any) int
	distinct bool
	fold     func(rows [][]any) any
}

func isAggregate(name string) bool {
	return slices.Contains([]string{
		"count", "sum", "min", "max", "bool_and", "every", "bool_or", "array_agg", "string_agg", "json_agg",
	}, name)
}

func (c *compiler) aggregate(e *pgparse.Expr, sc *scope) *expr {
	if sc.phases == nil {
		panic(pgparse.Errorf(pgparse.CodeGrouping, "the aggregate %s is not allowed here", e.Text))
	}
	mark, inner := len(c.touched), &scope{outer: sc.outer, bindings: sc.bindings}

	a := &aggregate{inputs: c.exprs(e.Args, inner), filter: constant(Bool, true), distinct: e.Call.Distinct}
	if e.Call.Star && e.Text == "count" {
		a.inputs = []*expr{a.filter}
	}
	if n := len(a.inputs); n != 1 && e.Text != "string_agg" || n != 2 && e.Text == "string_agg" {
		panic(pgparse.Unsupported("the aggregate %s with %d arguments", e.Text, len(a.inputs)))
	}
	result := c.prepareAggregate(a, e.Text)

	var places []int
	for _, t := range e.Call.Order {
		places, a.inputs = append(places, len(a.inputs)), append(a.inputs, c.expr(t.Value, inner))
	}
	if a.order = c.ordering(e.Call.Order, places); a.distinct && places == nil {
		a.order = c.ordering([]pgparse.Term{{}}, []int{0})
	}
	if e.Call.Filter != nil {
		a.filter = c.condition(e.Call.Filter, inner)
	}

	// What an aggregate reads needs no GROUP BY.
	c.touched = append(c.touched[:mark], without(c.touched[mark:], sc.phases.from)...)
	c.touched = append(c.touched, sc.phases.aggregates.frame)
	return sc.phases.aggregates.add(result, a)
}

// prepareAggregate converts the arguments of an aggregate, says how it makes one value of them, and returns
// what that is.
func (c *compiler) prepareAggregate(a *aggregate, name string) Column {
	// over folds the values that are not NULL, if there are any.
	over := func(t Type, fold func(values []any) any) Column {
		a.inputs[0] = c.convertArgument(a.inputs[0], t, nil)
		a.fold = func(rows [][]any) any {
			var values []any
			for _, row := range rows {
				if row[0] != nil || name == "array_agg" {
					values = append(values, row[0])
				}
			}
			if values == nil && name != "count" {
				return nil
			}
			return fold(values)
		}
		return Column{Type: a.inputs[0].Type, Fields: a.inputs[0].Fields}
	}

	switch name {
	case "count":
		over(Any, func(v []any) any { return int64(len(v)) })
		return Column{Type: Int8}
	case "min", "max":
		return over(Any, func(v []any) any { return extreme(v, name == "max") })
	case "bool_and", "every", "bool_or":
		return over(Bool, func(v []any) any { return extreme(v, name == "bool_or") })
	case "json_agg":
		return over(inJSON, func(v []any) any { return bracket("[", v, "]") })
	case "array_agg":
		of := over(Any, func(v []any) any { return Array{Lower: 1, Elements: v} })
		return Column{Type: arrayOf(of.Type), Fields: of.Fields}
	case "sum":
		result := Numeric
		if t := a.inputs[0].Type; t == Int2 || t == Int4 {
			result = Int8
		}
		over(Numeric, func(v []any) any { return c.cast(sum(v), Numeric, result) })
		return Column{Type: result}
	}
	a.inputs, a.fold = []*expr{c.coerce(a.inputs[0], Text), c.coerce(a.inputs[1], Text)}, joinRows
	return Column{Type: Text}
}

func sum(values []any) (total decimal.Number) {
	for _, v := range values {
		total = calculate("+", total, v.(decimal.Number))
	}
	return total
}

// joinRows is string_agg: each row has a text, and the separator before it.
func joinRows(rows [][]any) any {
	var parts []any
	for _, row := range rows {
		if row[0] != nil {
			parts = append(parts, row[1], row[0])
		}
	}
	if parts == nil {
		return nil
	}
	return join(parts[1:], "")
}

// grouping compiles GROUP BY and HAVING. It refuses columns of a table if none of that table's columns is
// grouped by.
func (c *compiler) grouping(s *selection, q *pgparse.Select, sc *scope) {
	ungrouped := s.phases.from
	for _, e := range q.Group {
		var by *expr
		isInput := e.Op == pgparse.Column && findColumn(sc.bindings, "", e.Names[0]) != nil
		if at := resultAt(e, s.columns); at >= 0 && !isInput {
			by = s.outputs[at]
		} else {
			by = c.expr(e, &scope{outer: sc.outer, bindings: sc.bindings})
		}
		if intersects(by.uses, []*frame{s.phases.aggregates.frame, s.phases.windows.frame, s.phases.sets.frame}) {
			panic(pgparse.Unsupported("GROUP BY an aggregate, a window or a function that returns rows"))
		}
		s.group, ungrouped = append(s.group, by), without(ungrouped, by.uses)
	}

	if q.Having != nil {
		before := len(s.phases.windows.all) + len(s.phases.sets.all)
		if s.having = c.condition(q.Having, sc); len(s.phases.windows.all)+len(s.phases.sets.all) > before {
			panic(pgparse.Errorf(pgparse.CodeGrouping, "HAVING cannot contain window functions or functions that return rows"))
		}
	} else if s.group != nil || s.phases.aggregates.all != nil {
		s.having = constant(Bool, true)
	}

	isUngrouped := func(e *expr) bool { return intersects(e.uses, ungrouped) }
	if s.having != nil && (isUngrouped(s.having) || slices.ContainsFunc(s.outputs, isUngrouped)) {
		panic(pgparse.Errorf(pgparse.CodeGrouping, "a column is neither in GROUP BY nor in an aggregate"))
	}
}

// partition returns the tuples that are equal in some expressions together, in the order of their first ones.
func (s *selection) partition(tuples []tuple, by []*expr) (parts [][]tuple) {
	places := map[string]int{}
	for _, t := range tuples {
		s.restore(t)
		id := hashKey(values(by))
		at, seen := places[id]
		if !seen {
			at, places[id], parts = len(parts), len(parts), append(parts, nil)
		}
		parts[at] = append(parts[at], t)
	}
	return parts
}

// groups returns a tuple for each group, with its aggregates. Where a query has no groups it returns the
// tuples.
func (c *compiler) groups(s *selection, tuples []tuple) (out []tuple) {
	if s.having == nil {
		return tuples
	}
	parts := [][]tuple{tuples}
	if s.group != nil {
		parts = s.partition(tuples, s.group)
	}

	for _, part := range parts {
		var results []any
		for _, a := range s.phases.aggregates.all {
			results = append(results, c.fold(s, a, part))
		}
		if len(part) > 0 {
			s.restore(part[0]) // for what all of the group have in common
		}
		if s.phases.aggregates.frame.row = results; s.having.eval() == true {
			out = append(out, s.save())
		}
	}
	return out
}

func (c *compiler) fold(s *selection, a *aggregate, group []tuple) any {
	var rows [][]any
	for _, t := range group {
		if s.restore(t); a.filter.eval() == true {
			rows = append(rows, values(a.inputs))
			c.spend(estimateBytes(rows[len(rows)-1]...))
		}
	}
	if a.distinct {
		rows = distinct(rows, map[string]bool{}, nil)
	}
	slices.SortStableFunc(rows, a.order)
	return a.fold(rows)
}
