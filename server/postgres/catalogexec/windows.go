package catalogexec

import (
	"slices"

	"aergo/sql/pgparse"
)

// window is a call of row_number, rank or dense_rank.
type window struct {
	name      string
	partition []*expr
	sortBy    []*expr
	order     func(a, b []any) int
}

func (c *compiler) window(e *pgparse.Expr, sc *scope) *expr {
	over := e.Call.Over
	if !slices.Contains([]string{"row_number", "rank", "dense_rank"}, e.Text) || e.Args != nil || over.Base != "" {
		panic(pgparse.Unsupported("%s over this window in a query about the catalog", e.Text))
	}
	if sc.phases == nil {
		panic(pgparse.Errorf(pgparse.CodeGrouping, "a window function is not allowed here"))
	}

	w := &window{name: e.Text, partition: c.exprs(over.Partition, sc)}
	var places []int
	for i, t := range over.Order {
		places, w.sortBy = append(places, i), append(w.sortBy, c.expr(t.Value, sc))
	}
	w.order = c.ordering(over.Order, places)

	later := []*frame{sc.phases.windows.frame, sc.phases.sets.frame}
	if slices.ContainsFunc(slices.Concat(w.partition, w.sortBy), func(e *expr) bool { return intersects(e.uses, later) }) {
		panic(pgparse.Unsupported("a window over another one, or over a function that returns rows"))
	}
	c.touched = append(c.touched, sc.phases.windows.frame)
	return sc.phases.windows.add(Column{Type: Int8}, w)
}

// windows gives tuples the results of the windows, whose frame is their last.
func (c *compiler) windows(s *selection, tuples []tuple) []tuple {
	last := len(s.frames) - 1
	for _, t := range tuples {
		t[last] = make([]any, len(s.phases.windows.all))
	}

	for at, w := range s.phases.windows.all {
		for _, part := range s.partition(tuples, w.partition) {
			rows := make([][]any, len(part)) // what a tuple is sorted by, and then its results
			for i, t := range part {
				s.restore(t)
				rows[i] = append(values(w.sortBy), t[last])
			}
			slices.SortStableFunc(rows, w.order)

			var number int64
			for i, row := range rows {
				if isTie := i > 0 && w.name != "row_number" && w.order(rows[i-1], row) == 0; !isTie && w.name == "rank" {
					number = int64(i + 1)
				} else if !isTie {
					number++
				}
				row[len(w.sortBy)].([]any)[at] = number
			}
		}
	}
	return tuples
}
