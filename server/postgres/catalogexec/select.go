package catalogexec

import (
	"slices"

	"aergo/sql/pgparse"
)

// selection is a compiled SELECT.
type selection struct {
	plan   *plan
	frames []*frame // that make a tuple: those of FROM, of the aggregates and of the windows
	phases *phases

	group  []*expr
	having *expr
	// outputs are the columns of the result, and after them what else it is sorted by.
	outputs []*expr
	columns []Column
}

// tuple is the rows of a selection's frames at one moment.
type tuple [][]any

func (s *selection) save() tuple {
	t := make(tuple, len(s.frames))
	for i, f := range s.frames {
		t[i] = f.row
	}
	return t
}

func (s *selection) restore(t tuple) {
	for i, f := range s.frames {
		f.row = t[i]
	}
}

// selection compiles a SELECT with its ORDER BY.
func (c *compiler) selection(q *pgparse.Query, outer *scope) *relation {
	s, sc := c.sources(q.Select, outer)
	for _, item := range q.Select.Items {
		if item.Value.Op == pgparse.Star {
			s.outputs = append(s.outputs, c.star(item.Value.Names, sc)...)
			continue
		}
		e := c.expr(item.Value, sc)
		if e.Name = item.Name(); e.param > 0 {
			e = c.defaultToText(e)
		}
		s.outputs = append(s.outputs, e)
	}
	for _, e := range s.outputs {
		s.columns = append(s.columns, Column{Name: e.Name, Type: e.Type, Fields: e.Fields})
	}

	place := func(e *pgparse.Expr) int {
		if at := resultAt(e, s.columns); at >= 0 {
			return at
		}
		s.outputs = append(s.outputs, c.expr(e, sc))
		return len(s.outputs) - 1
	}
	var sortBy, distinctBy []int
	for _, t := range q.Order {
		sortBy = append(sortBy, place(t.Value))
	}
	for _, e := range q.Select.DistinctOn {
		distinctBy = append(distinctBy, place(e))
	}
	for i := 0; q.Select.Distinct && i < len(s.columns); i++ {
		distinctBy = append(distinctBy, i)
	}
	c.grouping(s, q.Select, sc)

	order := c.ordering(q.Order, sortBy)
	return &relation{columns: s.columns, rows: func() [][]any {
		rows := c.project(s, c.windows(s, c.groups(s, c.tuples(s))))
		slices.SortStableFunc(rows, order)
		if distinctBy != nil {
			rows = distinct(rows, map[string]bool{}, func(row []any) []any { return pick(row, distinctBy) })
		}
		for i := range rows {
			rows[i] = rows[i][:len(s.columns)]
		}
		return rows
	}}
}

func pick(row []any, places []int) []any {
	out := make([]any, len(places))
	for i, at := range places {
		out[i] = row[at]
	}
	return out
}

// sources compiles FROM and WHERE, and returns the scope of the other clauses.
func (c *compiler) sources(q *pgparse.Select, outer *scope) (*selection, *scope) {
	s, sc := &selection{plan: &plan{}}, &scope{outer: outer}
	for _, source := range q.From {
		sc.bindings = append(sc.bindings, c.from(source, s.plan, sc.bindings, outer)...)
	}
	if q.From == nil {
		oneRow := &relation{rows: func() [][]any { return [][]any{{}} }}
		s.plan.steps = []*step{{frame: c.newFrame(), source: oneRow}}
	}
	c.restrict(s.plan, q.Where, sc)
	c.orderSteps(s.plan)

	s.phases = &phases{from: s.plan.frames()}
	s.phases.aggregates.frame, s.phases.windows.frame, s.phases.sets.frame = c.newFrame(), c.newFrame(), c.newFrame()
	s.frames = append(s.plan.frames(), s.phases.aggregates.frame, s.phases.windows.frame)
	return s, &scope{outer: outer, bindings: sc.bindings, phases: s.phases}
}

// tuples returns what FROM and WHERE find.
func (c *compiler) tuples(s *selection) (all []tuple) {
	c.run(s.plan.steps, func() {
		c.spend(24 * len(s.frames))
		all = append(all, s.save())
	})
	return all
}

// project returns the outputs for each tuple. Functions that return rows give theirs side by side.
func (c *compiler) project(s *selection, tuples []tuple) (rows [][]any) {
	sets := &s.phases.sets
	for _, t := range tuples {
		s.restore(t)

		found, n := make([][]any, len(sets.all)), max(1-len(sets.all), 0)
		for i, set := range sets.all {
			found[i], _ = set.eval().([]any)
			n = max(n, len(found[i]))
		}
		for r := range n {
			sets.frame.row = make([]any, len(found))
			for i, set := range found {
				if r < len(set) {
					sets.frame.row[i] = set[r]
				}
			}
			row := values(s.outputs)
			c.spend(estimateBytes(row...))
			rows = append(rows, row)
		}
	}
	return rows
}
