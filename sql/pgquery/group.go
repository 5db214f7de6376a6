package pgquery

import (
	"cmp"
	"slices"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// grouping is the GROUP BY, the aggregates and the HAVING of a SELECT.
type grouping struct {
	frame      *frame // the group's keys, the index of its grouping set, and the aggregate results
	keys       []groupKey
	sets       [][]int // the key indexes of each grouping set; nil without GROUP BY
	aggregates []*aggregate
	having     *expr
	expanded   *setCalls // the set-returning functions among the keys

	saved     frames // frames whose primary key is grouped by; each group keeps their first row
	ungrouped string // the first column that was read outside an aggregate without being grouped
}

type groupKey struct {
	source *pgparse.Expr
	column *column // set if the key is a plain column
	value  *expr
}

// aggregate is a call of an aggregate function.
type aggregate struct {
	source   *pgparse.Expr
	call     *pgtype.Call
	args     []*expr // the arguments, followed by extra values for order
	direct   int     // the number of direct arguments, such as the fraction of a percentile
	filter   *expr
	order    []sortKey
	distinct bool
	result   *expr
}

func (g *grouping) isGrouped() bool { return g.sets != nil || g.aggregates != nil || g.having != nil }

// refusePlanDependent rejects the queries for which Postgres 15 gives wrong results under some of its plans.
func (g *grouping) refusePlanDependent(q *pgparse.Query) {
	// Postgres may also apply WITH TIES to the internal subquery that looks up the minimum or maximum, and
	// then fails because that subquery returns extra rows.
	if q.WithTies && g.hasOnlyExtremes() {
		panic(unsupported("WITH TIES in a query for only minimums and maximums"))
	}
	// If WHERE equates a grouping key with a constant, Postgres treats the key as constant, although the key
	// is NULL in the grouping sets that lack it.
	if len(g.sets) > 1 && q.Select.Where != nil && (q.Select.Distinct || q.Select.DistinctOn != nil) {
		panic(unsupported("DISTINCT together with WHERE and grouping sets"))
	}
}

// hasOnlyExtremes reports whether the query has no grouping keys and all its aggregates are minimums or
// maximums, counting bool_and and bool_or.
func (g *grouping) hasOnlyExtremes() bool {
	return g.keys == nil && g.aggregates != nil && !slices.ContainsFunc(g.aggregates, func(a *aggregate) bool {
		return !slices.Contains([]string{"min", "max", "bool_and", "bool_or", "every"}, a.source.Text)
	})
}

// groupBy compiles the GROUP BY clause. A name refers to a column of FROM if possible, and otherwise to an
// item of the select list.
func (c *compiler) groupBy(s *selection, q *pgparse.Select) {
	g, sc := s.grouping, s.input.in("GROUP BY")
	sc.sets = g.expanded
	var items []pgparse.Item
	if q.Group != nil {
		items = c.expandItems(q.Items, sc)
	}
	for _, set := range q.Group {
		var members []int
		for _, e := range set {
			if e.Op != pgparse.Column || c.findColumn(e, &scope{names: sc.names}).column == nil {
				if at := c.findItem(items, e, sc, "GROUP BY"); at >= 0 {
					e = items[at].Value
				}
			}
			at := slices.IndexFunc(g.keys, func(k groupKey) bool { return c.isSame(k.source, e, sc) })
			if at < 0 {
				k := groupKey{source: e, value: c.resolveUnknown(c.expr(e, sc))}
				if e.Op == pgparse.Column {
					k.column = c.findColumn(e, sc).column
				}
				checkEquality(k.value.typ)
				if len(q.Group) > 1 && hasSubquery(e) { // Postgres 15 recomputes the subquery for sets that lack it
					panic(unsupported("a subquery in the keys of grouping sets"))
				}
				at, g.keys = g.frame.addSlot(), append(g.keys, k)
			}
			members = append(members, at)
		}
		g.sets = append(g.sets, members)
	}
	g.frame.addSlot() // holds the index of the grouping set
}

func hasSubquery(e *pgparse.Expr) bool {
	return e != nil && (e.Query != nil || slices.ContainsFunc(e.Args, hasSubquery))
}

func (g *grouping) keyValue(i int) *expr { return slot(g.frame, i, g.keys[i].value.column("")) }

// groupKey returns the value of the grouping key that equals e, or nil if no key does.
func (c *compiler) groupKey(e *pgparse.Expr, sc *scope) *expr {
	g := sc.output.grouping
	for i, k := range g.keys {
		if k.source.Op == e.Op && c.isSame(k.source, e, sc) {
			c.use(frames{g.frame})
			return g.keyValue(i)
		}
	}
	return nil
}

// read returns the value of a column of FROM, for an expression that is evaluated after any grouping.
func (g *grouping) read(col *column) *expr {
	if i := slices.IndexFunc(g.keys, func(k groupKey) bool { return k.column == col }); i >= 0 {
		return g.keyValue(i)
	}
	x := col.value()
	if g.determines(col.owner) {
		g.saved = g.saved.union(x.uses)
	} else if g.ungrouped == "" {
		g.ungrouped = col.Name
		if col.owner != nil {
			g.ungrouped = col.owner.name + "." + col.Name
		}
	}
	return x
}

// determines reports whether each group has only one row of t, because every grouping set includes the
// table's key.
func (g *grouping) determines(t *rangeVar) bool {
	if t == nil || t.frame == nil || t.frame.table == nil || g.sets == nil || t.frame.table.Key() == nil {
		return false
	}
	for _, part := range t.frame.table.Key() {
		at := slices.IndexFunc(g.keys, func(k groupKey) bool { return k.value.frame == t.frame && k.value.at == part })
		if slices.ContainsFunc(g.sets, func(set []int) bool { return !slices.Contains(set, at) }) {
			return false
		}
	}
	return true
}

func (g *grouping) check() {
	if g.isGrouped() && g.ungrouped != "" {
		panic(errorf(pgparse.CodeGrouping, "column %q must appear in the GROUP BY clause or be used in an aggregate function", g.ungrouped))
	}
}

// groupingCall compiles GROUPING(a, b), whose result has a bit set for each argument that is not in the
// current grouping set.
func (c *compiler) groupingCall(e *pgparse.Expr, sc *scope) *expr {
	if sc.output == nil {
		panic(errorf(pgparse.CodeGrouping, "grouping operations are not allowed in %s", sc.clause))
	}
	g := sc.output.grouping
	keys := lists.Map(e.Args, func(arg *pgparse.Expr) int {
		return slices.IndexFunc(g.keys, func(k groupKey) bool { return c.isSame(k.source, arg, sc) })
	})
	if len(g.sets) == 0 || slices.Contains(keys, -1) || len(keys) > 31 {
		panic(errorf(pgparse.CodeGrouping, "arguments to GROUPING must be at most 31 grouping expressions of the associated query level"))
	}
	bits := make([]int64, len(g.sets))
	for n, set := range g.sets {
		for _, at := range keys {
			bits[n] <<= 1
			if !slices.Contains(set, at) {
				bits[n]++
			}
		}
	}
	number := slot(g.frame, len(g.keys), Column{})
	c.use(number.uses)
	return derive(pgtype.Int4, func() value { return bits[number.eval().(int64)] }, number)
}

// aggregateScope returns the scope of the query that computes an aggregate: the innermost query whose columns
// the aggregate reads. In HAVING EXISTS (SELECT FROM b WHERE b.n = max(a.n)), that is the outer query.
func (c *compiler) aggregateScope(e *pgparse.Expr, sc *scope) *scope {
	if sc.parent == nil || sc.parent.parent == nil {
		return sc
	}
	read := map[*scope]bool{}
	var visit func(e *pgparse.Expr)
	visit = func(e *pgparse.Expr) {
		switch {
		case e == nil:
			return
		case e.Op == pgparse.Column:
			read[cmp.Or(c.findColumn(e, sc).scope, sc)] = true
		case e.Query != nil || e.Op == pgparse.Star || e.Call != nil && (e.Call.Order != nil || e.Call.Within != nil):
			read[sc] = true
		case e.Call != nil:
			visit(e.Call.Filter)
		}
		for _, arg := range e.Args {
			visit(arg)
		}
	}
	visit(e)

	for at := sc; at != nil; at = at.parent {
		if read[at] {
			return at
		}
	}
	return sc
}

func (c *compiler) aggregateCall(e *pgparse.Expr, sc *scope) *expr {
	sc = c.aggregateScope(e, sc)
	s := sc.output
	if s == nil {
		panic(errorf(pgparse.CodeGrouping, "aggregate functions are not allowed in %s", sc.clause))
	}
	g := s.grouping
	c.use(frames{g.frame})
	for _, a := range g.aggregates {
		if c.isSame(a.source, e, sc) {
			return a.result
		}
	}

	var a *aggregate
	c.trackFrames(func() frames { // the aggregate's own query reads the rows, not a subquery that mentions it
		a = c.newAggregate(e, s.input.in("the arguments of an aggregate function"), sc.withoutSets("aggregate functions"))
		return s.from.frames()
	})
	reads := derive(0, nil, a.args[a.direct:]...).uses
	if a.filter != nil {
		reads = reads.union(a.filter.uses)
	}
	if len(reads) > 0 && !reads.intersects(s.from.frames()) {
		panic(unsupported("this aggregate of an enclosing query inside a subquery"))
	}
	described := a.describe()
	if len(a.args) > 0 && a.call.Result.Element() == pgtype.RecordType {
		described.fields = a.args[0].fields
	}
	a.result = slot(g.frame, g.frame.addSlot(), described)
	g.aggregates = append(g.aggregates, a)
	return a.result
}

// describe returns the type of the aggregate's result.
func (a *aggregate) describe() Column {
	isExtreme := a.source.Text == "min" || a.source.Text == "max"
	return Column{Type: a.call.Result, Mod: pgtype.NoMod, IsAny: isExtreme && a.args[0].isAny}
}

// newAggregate compiles an aggregate call. Its aggregated arguments are compiled in the scope rows, and its
// direct arguments in the scope group.
func (c *compiler) newAggregate(e *pgparse.Expr, rows, group *scope) *aggregate {
	a := &aggregate{source: e, distinct: e.Call.Distinct}
	terms, sources := e.Call.Order, e.Args
	if within := e.Call.Within; within != nil {
		a.args, a.direct = c.exprs(e.Args, group), len(e.Args)
		terms, sources = within, slices.Clone(e.Args)
		for _, term := range within {
			sources = append(sources, term.Value)
		}
	}
	a.args = append(a.args, c.exprs(sources[a.direct:], rows)...)
	a.call = must(pgtype.FindFunction(c.looseAggregate(e.Text, a.args), typesOf(a.args)))
	if a.call.Function.NewState == nil || a.call.Function.IsOrderedSet != (e.Call.Within != nil) || len(sources) == 0 && !e.Call.Star {
		panic(errorf(codeWrongObject, "the aggregate function %s cannot be called in this way", e.Text))
	}
	c.convertArguments(a.call, a.args)

	for _, term := range terms {
		at := slices.IndexFunc(sources[a.direct:], func(arg *pgparse.Expr) bool { return c.isSame(arg, term.Value, rows) })
		switch {
		case at >= 0:
			at += a.direct
		case a.distinct:
			panic(errorf(codeColumnReference, "in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list"))
		default:
			at, a.args = len(a.args), append(a.args, c.resolveUnknown(c.expr(term.Value, rows)))
		}
		a.order = append(a.order, newSortKey(at, a.args[at].column(""), term))
	}
	if a.distinct { // Postgres finds duplicates by sorting, which shows in the order of array_agg
		for i, x := range a.args {
			a.order = append(a.order, newSortKey(i, x.column(""), pgparse.Term{}))
		}
	}
	if e.Call.Filter != nil {
		a.filter = c.boolean(c.expr(e.Call.Filter, rows), "FILTER")
	}
	return a
}

// accumulator is the state of an aggregate in one group.
type accumulator struct {
	state     pgtype.State
	sizeBytes int       // the bytes charged for state so far
	rows      [][]value // the rows buffered for sorting
	seen      *rowSet
	total     *total // replaces state if the input comes from a summary
}

func (acc *accumulator) add(args []value, kept *account) {
	check(acc.state.Add(args))
	if size := acc.state.Size(); size > acc.sizeBytes {
		kept.charge(size - acc.sizeBytes)
		acc.sizeBytes = size
	}
}

// feed evaluates the aggregate function's arguments for the current row, and adds them to acc. scratch must
// be large enough for the arguments.
func (a *aggregate) feed(acc *accumulator, scratch []value, kept *account) {
	if a.filter != nil && !isTrue(a.filter.eval()) {
		return
	}
	args := scratch[:len(a.args)]
	for i := a.direct; i < len(args); i++ {
		args[i] = a.args[i].eval()
	}
	if a.order == nil {
		acc.add(args, kept)
		return
	}

	clear(args[:a.direct])
	if a.distinct {
		if acc.seen == nil {
			acc.seen = newRowSet(typesOf(a.args), kept)
		}
		if _, isNew := acc.seen.add(args); !isNew {
			return
		}
	}
	acc.rows = append(acc.rows, kept.copyRow(args))
}

func (a *aggregate) finish(c *compiler, acc *accumulator, kept *account) value {
	if acc.total != nil {
		return acc.total.result(a)
	}
	if acc.rows != nil {
		direct := evalAll(nil, a.args[:a.direct])
		for _, row := range c.sortRows(acc.rows, a.order) {
			copy(row, direct)
			acc.add(row[:len(a.call.Args)], kept)
		}
	}
	return must(acc.state.Result())
}

// group holds the state for the rows that share a grouping key.
type group struct {
	key, saved   []value // key ends with the index of the grouping set
	accumulators []accumulator
}

const accumulatorBytes = 96

// loop returns a function that groups the rows of the join in the parameter from, and iterates over the
// groups.
func (g *grouping) loop(c *compiler, from *join) loop {
	if g.sets == nil {
		g.sets = [][]int{nil}
	}
	g.saved = g.saved.without(g.saved.without(from.frames()))
	g.requestExtremeOrder(from)

	return func(yield func() bool) bool {
		kept := c.newAccount()
		defer kept.release()
		count, isCounted := g.countTable(from)
		groups := g.buildGroups(c, from, isCounted, kept)

		for _, grp := range groups {
			c.tick()
			row := g.frame.useOwnRow()
			copy(row, grp.key)
			if grp.saved != nil {
				g.saved.restore(grp.saved)
			}
			for i, a := range g.aggregates {
				row[a.result.at] = count
				if !isCounted {
					row[a.result.at] = a.finish(c, &grp.accumulators[i], kept)
				}
			}
			if (g.having == nil || isTrue(g.having.eval())) && !yield() {
				return false
			}
		}
		return true
	}
}

// buildGroups reads the rows of a join into groups. If isCounted is set, the table has already supplied the
// count and no rows are read.
func (g *grouping) buildGroups(c *compiler, from *join, isCounted bool, kept *account) (groups []*group) {
	newGroup := func(key []value) *group {
		kept.charge(accumulatorBytes * (1 + len(g.aggregates)))
		grp := &group{key: kept.copyRow(key), accumulators: make([]accumulator, len(g.aggregates))}
		for i, a := range g.aggregates {
			grp.accumulators[i].state = a.call.NewState(c.Env)
		}
		groups = append(groups, grp)
		return grp
	}

	keys := lists.Map(g.keys, func(k groupKey) *expr { return c.withExceptions(k.value) })
	widest := 0
	for _, a := range g.aggregates {
		widest = max(widest, len(a.args))
	}
	index := newRowSet(append(typesOf(keys), pgtype.Int8), kept)
	key, scratch := make([]value, len(keys)+1), make([]value, widest)
	totals := make([]*group, len(g.sets)) // an empty grouping set has a group even if there are no rows
	for n, set := range g.sets {
		if len(set) == 0 {
			key[len(keys)] = int64(n)
			index.add(key)
			totals[n] = newGroup(key)
		}
	}
	if isCounted {
		return groups
	}

	var values []value
	from.plan()
	partial := g.summarize(c, from)
	add := func(measures []value) { // measures is nil for a single row
		values = evalAll(values, keys)
		for n, set := range g.sets {
			grp := totals[n]
			if grp == nil {
				clear(key)
				for _, at := range set {
					key[at] = values[at]
				}
				key[len(keys)] = int64(n)
				at, isNew := index.add(key)
				if isNew {
					newGroup(key).saved = g.saved.save(kept)
				}
				grp = groups[at]
			}
			for i, a := range g.aggregates {
				if measures != nil && partial.measures[i] >= 0 {
					partial.feed(i, a, &grp.accumulators[i], measures, kept)
				} else {
					a.feed(&grp.accumulators[i], scratch, kept)
				}
			}
		}
	}
	if partial == nil || !partial.run(from, add) {
		g.expanded.expand(c, from.run)(func() bool {
			add(nil)
			return !from.isOrdered // see requestExtremeOrder
		})
	}
	return groups
}

// loneAggregate returns the query's aggregate if there is exactly one, without FILTER, ordering or grouping
// keys. Otherwise it returns nil.
func (g *grouping) loneAggregate() *aggregate {
	if len(g.keys) > 0 || len(g.aggregates) != 1 || g.aggregates[0].filter != nil || g.aggregates[0].order != nil {
		return nil
	}
	return g.aggregates[0]
}

// requestExtremeOrder asks the join to sort by the argument of a lone min or max. If the join can do so, its
// first row gives the result.
func (g *grouping) requestExtremeOrder(from *join) {
	if a := g.loneAggregate(); a != nil && (a.source.Text == "min" || a.source.Text == "max") && a.args[0].frame != nil {
		from.order = []orderTerm{{a.args[0].frame, a.args[0].at, a.source.Text == "max"}}
	}
}

// countTable answers count(*) of a whole table without reading the rows. It returns false for any other
// query.
func (g *grouping) countTable(from *join) (value, bool) {
	a := g.loneAggregate()
	if a == nil || len(a.args) > 0 || len(from.conditions) > 0 || len(from.steps) != 1 {
		return nil, false
	}
	if s := from.steps[0]; s.table != nil && s.revision == nil {
		if t, ok := s.table.(interface{ IsCountEstimated() bool }); ok && t.IsCountEstimated() {
			return nil, false
		}
		return int64(must(s.table.Count())), true
	}
	return nil, false
}
