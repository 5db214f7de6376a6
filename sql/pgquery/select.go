package pgquery

import (
	"slices"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// selection is a compiled SELECT. Its rows pass through the join, the groups, the windows and the
// set-returning functions, and then become the values of outputs.
type selection struct {
	from     *join
	input    *scope // the names of FROM
	grouping *grouping
	windows  *windows
	sets     *setCalls

	items   []pgparse.Item  // the select list, with stars expanded
	sources []*pgparse.Expr // the parsed expression of each output
	outputs []*expr         // the items, followed by extra sort keys
}

func (c *compiler) selectQuery(q *pgparse.Query, outer *scope) (r *relation) {
	c.trackFrames(func() frames {
		s := &selection{from: c.newJoin(), sets: newSetCalls()}
		s.input = &scope{parent: outer, names: c.from(s.from, q.Select.From, fromContext{outer: outer})}
		s.grouping = &grouping{frame: newFrame(0), expanded: newSetCalls()}
		s.windows = &windows{frame: newFrame(0), named: q.Select.Windows}
		r = c.project(s, q, outer)
		return s.frames()
	})
	return r
}

// frames returns every [frame] that the SELECT sets.
func (s *selection) frames() frames {
	return append(s.from.frames(), s.grouping.frame, s.grouping.expanded.frame, s.windows.frame, s.sets.frame)
}

// project compiles every clause except FROM. As in Postgres, the select list is compiled before WHERE; this
// order decides the types of parameters and which of two errors is reported.
func (c *compiler) project(s *selection, q *pgparse.Query, outer *scope) *relation {
	sc := &scope{parent: outer, names: s.input.names, output: s, sets: s.sets}
	c.groupBy(s, q.Select)
	s.items = c.expandItems(q.Select.Items, sc)
	r := &relation{}
	for _, item := range s.items {
		x := c.expr(item.Value, sc)
		s.sources, s.outputs = append(s.sources, item.Value), append(s.outputs, x)
	}
	if q.Select.Where != nil {
		s.from.where(c.boolean(c.expr(q.Select.Where, s.input.in("WHERE")), "WHERE"))
	}
	if having := q.Select.Having; having != nil {
		s.windows.isForbidden = true
		s.grouping.having = c.boolean(c.expr(having, sc.withoutSets("HAVING")), "HAVING")
		s.windows.isForbidden = false
	}

	c.checkWindows(s.windows, sc)

	keys := c.sortKeys(s, q.Order, sc, "ORDER BY")
	firsts, keys := c.distinctOn(s, q.Select.DistinctOn, keys, sc)
	if q.Select.Distinct {
		if len(s.outputs) > len(s.items) {
			panic(errorf(codeColumnReference, "for SELECT DISTINCT, ORDER BY expressions must appear in select list"))
		}
		for i, x := range s.outputs {
			s.outputs[i] = c.resolveUnknown(x)
		}
	}
	s.grouping.check()
	lock := c.lockRows(s, q)
	for i, item := range s.items {
		r.columns = append(r.columns, c.resultColumn(item, s.outputs[i], sc))
	}
	r.outputs = s.outputs
	r.passExceptions = func() {
		for i := range s.items {
			s.outputs[i] = c.withExceptions(s.outputs[i])
		}
	}
	isRecursion := func(st *step) bool { return st.rows != nil && st.rows.isWorkingTable }
	if s.grouping.aggregates != nil && slices.ContainsFunc(s.from.steps, isRecursion) {
		panic(errorf(codeRecursion, "aggregate functions are not allowed in a recursive query's recursive term"))
	}

	window := c.rowLimit(q, outer, keys)
	s.grouping.refusePlanDependent(q)
	isPlain := !s.grouping.isGrouped() && s.windows.calls == nil && s.sets.count() == 0
	complete := func(run rowFunc) rowFunc { return run }
	if keys != nil && !q.Select.Distinct {
		complete = c.postponeVolatile(s, keys)
	}
	r.run = c.outputRows(s)
	if q.Select.Distinct {
		r.run = c.distinct(r.run, typesOf(s.outputs))
	}
	switch {
	case firsts != nil:
		r.run = keepFirsts(c.sortOutputs(s, r.run, keys, rowLimit{}, isPlain), firsts)
	case keys != nil && lock != nil && q.Lock.SkipsLocked: // any number of rows may be skipped
		r.run = c.sortOutputs(s, r.run, keys, rowLimit{}, isPlain)
	case keys != nil:
		r.run = c.sortOutputs(s, r.run, keys, window, isPlain)
	}
	r.run = complete(r.run)
	if lock != nil {
		r.run = filterRows(r.run, lock)
	}
	r.run = truncateRows(window.apply(r.run), len(s.items))

	if isPlain && keys == nil && !q.Select.Distinct && q.Limit == nil && q.Offset == nil && lock == nil {
		r.simple = s
	}
	return r
}

func (c *compiler) outputRows(s *selection) rowFunc {
	rows, saved := loop(s.from.run), s.from.frames()
	if g := s.grouping; g.isGrouped() {
		rows, saved = g.loop(c, s.from), append(g.saved, g.frame)
	}
	if s.windows.calls != nil {
		rows = s.windows.loop(c, rows, saved)
	}
	rows = s.sets.expand(c, rows)

	var values []value
	return func(yield func([]value) bool) bool {
		return rows(func() bool {
			values = evalAll(values, s.outputs)
			return yield(values)
		})
	}
}

// postponeVolatile moves volatile outputs behind the sort, unless they are its keys. As in Postgres, nextval
// then numbers the sorted rows, and stops at the LIMIT. While a row is sorted, it holds the inputs of such an
// output in its place. The returned function wraps the sorted rows to compute the outputs.
func (c *compiler) postponeVolatile(s *selection, keys []sortKey) func(sorted rowFunc) rowFunc {
	var completions []func(row []value)
	for i, x := range s.outputs {
		if !x.isVolatile || x.typ == pgtype.Unknown || slices.ContainsFunc(keys, func(k sortKey) bool { return k.at == i }) {
			continue
		}
		inputs, kept := x.uses.without(x.uses.without(s.frames())), c.newAccount()
		s.outputs[i] = derive(x.typ, func() value {
			defer kept.release() // the sort charges for the rows that it keeps
			return pgtype.Array{Elements: inputs.save(kept)}
		}, x)
		completions = append(completions, func(row []value) {
			inputs.restore(row[i].(pgtype.Array).Elements)
			row[i] = x.eval()
		})
	}

	return func(sorted rowFunc) rowFunc {
		if completions == nil {
			return sorted
		}
		return filterRows(sorted, func(row []value) bool {
			for _, complete := range completions {
				complete(row)
			}
			return true
		})
	}
}

// canBeNulled reports whether the query reads a single table and outputs only plain columns of that table.
// Setting the table's row to NULLs then makes all outputs NULL.
func (s *selection) canBeNulled() bool {
	return len(s.from.steps) == 1 && s.from.steps[0].frame != nil &&
		!slices.ContainsFunc(s.outputs, func(x *expr) bool { return x.frame != s.from.steps[0].frame })
}

// findItem returns the index of the entry in the select list that ORDER BY or GROUP BY refers to by name or
// by number, or -1 if there is no such entry.
func (c *compiler) findItem(items []pgparse.Item, e *pgparse.Expr, sc *scope, clause string) int {
	if e.Op != pgparse.Column || len(e.Names) > 1 {
		return position(e, len(items), clause)
	}
	found := -1
	for i, item := range items {
		switch {
		case item.Name() != e.Names[0]:
		case found < 0:
			found = i
		case !c.isSame(items[found].Value, item.Value, sc):
			panic(errorf(pgparse.CodeAmbiguousColumn, "%s %q is ambiguous", clause, e.Names[0]))
		}
	}
	return found
}

// sortKeys returns the sort keys for terms, such as the terms of ORDER BY. If an expression to sort by is not
// yet among the outputs of s, it is added.
func (c *compiler) sortKeys(s *selection, terms []pgparse.Term, sc *scope, clause string) (keys []sortKey) {
	for _, term := range terms {
		at := c.findItem(s.items, term.Value, sc, clause)
		if at < 0 {
			at = slices.IndexFunc(s.sources, func(e *pgparse.Expr) bool { return c.isSame(e, term.Value, sc) })
		}
		if at < 0 {
			at = len(s.outputs)
			x := c.expr(term.Value, sc)
			s.sources, s.outputs = append(s.sources, term.Value), append(s.outputs, x)
		}
		at = slices.IndexFunc(s.sources, func(e *pgparse.Expr) bool { return c.isSame(e, s.sources[at], sc) })
		s.outputs[at] = c.resolveUnknown(s.outputs[at])
		if !slices.ContainsFunc(keys, func(k sortKey) bool { return k.at == at }) {
			keys = append(keys, newSortKey(at, s.outputs[at].column(""), term))
		}
	}
	return keys
}

// distinctOn returns the keys of DISTINCT ON, and the full sort keys, which begin with the DISTINCT ON keys.
func (c *compiler) distinctOn(s *selection, list []*pgparse.Expr, order []sortKey, sc *scope) (firsts, all []sortKey) {
	terms := lists.Map(list, func(e *pgparse.Expr) pgparse.Term { return pgparse.Term{Value: e} })
	firsts, all = c.sortKeys(s, terms, sc, "DISTINCT ON"), order
	for _, k := range firsts {
		if !slices.ContainsFunc(order, func(other sortKey) bool { return other.at == k.at }) {
			all = append(all, k)
		}
	}
	for _, k := range all[:len(firsts)] {
		if !slices.ContainsFunc(firsts, func(other sortKey) bool { return other.at == k.at }) {
			panic(errorf(codeColumnReference, "SELECT DISTINCT ON expressions must match initial ORDER BY expressions"))
		}
	}
	return firsts, all
}

// keepFirsts drops each row that equals the previous row in all the given sort keys.
func keepFirsts(run rowFunc, keys []sortKey) rowFunc {
	return func(yield func([]value) bool) bool {
		var last []value
		return run(func(row []value) bool {
			if last != nil && compareRows(keys, last, row) == 0 {
				return true
			}
			last = append(last[:0], row...)
			return yield(row)
		})
	}
}

// sortOutputs returns a function that yields the rows of run sorted by keys. It skips the sorting if the FROM
// clause can read the rows in that order.
func (c *compiler) sortOutputs(s *selection, run rowFunc, keys []sortKey, window rowLimit, isPlain bool) rowFunc {
	by := &cutoff{keys: keys}
	sorted := c.sort(run, by, window)
	if !isPlain || slices.ContainsFunc(keys, func(k sortKey) bool { return s.outputs[k.at].frame == nil }) {
		return sorted
	}
	for _, k := range keys {
		x := s.outputs[k.at]
		s.from.order = append(s.from.order, orderTerm{x.frame, x.at, k.isDescending})
	}
	if window.limit != nil && !slices.ContainsFunc(s.outputs, func(x *expr) bool { return x.frame == nil }) {
		s.from.cutoff = by
	}
	return func(yield func([]value) bool) bool {
		s.from.plan()
		if s.from.isOrdered {
			return run(yield)
		}
		return sorted(yield)
	}
}

// lockRows compiles FOR UPDATE. It adds the IDs of the tables' rows to the outputs. The returned function
// takes an output row, locks the table rows with these IDs, and reports whether the output row stays in the
// result. lockRows returns nil for a query without locks.
func (c *compiler) lockRows(s *selection, q *pgparse.Query) func(row []value) bool {
	if q.Lock == nil {
		return nil
	}
	if s.grouping.isGrouped() || s.windows.calls != nil || q.Select.Distinct || q.Select.DistinctOn != nil {
		panic(errorf(pgparse.CodeUnsupported, "FOR UPDATE is not allowed with DISTINCT, GROUP BY, aggregates or window functions"))
	}
	locked := s.from.frames()
	if q.Lock.Tables != nil {
		locked = nil
		for _, name := range q.Lock.Tables {
			t := s.input.table(name)
			if t == nil {
				panic(errorf(pgparse.CodeUndefinedTable, "relation %q in FOR UPDATE clause not found in FROM clause", name))
			}
			for _, col := range t.columns {
				locked = locked.union(col.value().uses)
			}
		}
	}

	first := len(s.outputs)
	locked = slices.DeleteFunc(slices.Clone(locked), func(f *frame) bool { return f.table == nil })
	for _, f := range locked {
		s.outputs = append(s.outputs, slot(f, f.width-1, Column{Type: pgtype.Text}))
	}
	return func(row []value) bool {
		for i, f := range locked {
			if id, ok := row[first+i].(string); ok && q.Lock.SkipsLocked && must(f.table.IsLocked(id)) {
				return false
			}
		}
		for i, f := range locked {
			if id, ok := row[first+i].(string); ok {
				check(f.table.Lock(id))
			}
		}
		return true
	}
}

func filterRows(run rowFunc, keeps func(row []value) bool) rowFunc {
	return func(yield func([]value) bool) bool {
		return run(func(row []value) bool { return !keeps(row) || yield(row) })
	}
}

// truncateRows returns a version of run that cuts each row to the given number of result columns, dropping
// the extra values after them.
func truncateRows(run rowFunc, columns int) rowFunc {
	return func(yield func([]value) bool) bool {
		return run(func(row []value) bool { return yield(row[:columns]) })
	}
}
