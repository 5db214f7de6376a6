package pgquery

import (
	"iter"
	"slices"

	"aergo/sql/pgparse"
)

// commonTable is a query that WITH names.
type commonTable struct {
	rows     *relation
	isShared bool // the rows are cached, because the query must run only once
	// compile compiles the query again. It is nil for an INSERT, UPDATE or DELETE, and for a recursive query.
	compile      func() *relation
	isReferenced bool // a join may have taken over the steps of rows

	isCached bool
	cached   [][]value
	account  *account
	next     func() ([]value, bool) // reads on, for lazyRows
}

// correlatedTables lists the shared WITH queries whose rows depend on enclosing queries.
type correlatedTables []*commonTable

// resetBeforeRun makes r drop the cached rows of these WITH queries each time r runs.
func (all correlatedTables) resetBeforeRun(r *relation) {
	if len(all) == 0 {
		return
	}
	run := r.run
	r.simple = nil
	r.run = func(yield func([]value) bool) bool {
		for _, t := range all {
			t.isCached, t.cached = false, nil
			t.account.release()
		}
		return run(yield)
	}
}

// with compiles the queries of a WITH.
func (c *compiler) with(list []*pgparse.CommonTable, outer *scope, isTop bool) (varying correlatedTables) {
	if list != nil && c.common == nil {
		c.common = map[*pgparse.CommonTable]*commonTable{}
	}
	for _, named := range list {
		t := &commonTable{account: c.newAccount(), isShared: named.Uses > 1 || named.IsMaterialized}
		switch {
		case named.Change != nil && !isTop:
			panic(errorf(pgparse.CodeUnsupported, "WITH clause containing a data-modifying statement must be at the top level"))
		case named.Change != nil:
			inner := c.change(named.Change, outer, false)
			c.changes = append(c.changes, inner)
			t.rows, t.isShared = inner.relation, true
			if t.rows.columns == nil && named.Uses > 0 {
				panic(errorf(pgparse.CodeUnsupported, "WITH query %q does not have a RETURNING clause", named.Name))
			}
		case named.OwnUses > 0:
			t.rows = c.recursive(named, outer)
		default:
			t.compile = func() *relation { return c.subquery(named.Query, outer) }
			t.rows = t.compile()
		}
		t.rows.columns = rename(t.rows.columns, named.Columns, named.Name)
		t.isShared = t.isShared || t.rows.isVolatile

		c.common[named] = t
		if t.isShared && len(t.rows.uses) > 0 {
			varying = append(varying, t)
		}
	}
	return varying
}

// rename returns a copy of columns in which the first columns that are not hidden have the given names, in
// order. If names is nil, it returns columns itself.
func rename(columns []Column, names []string, table string) []Column {
	if names == nil {
		return columns
	}
	columns = slices.Clone(columns)
	rest := names
	for i := range columns {
		if len(rest) > 0 && !columns[i].IsHidden {
			columns[i].Name, rest = rest[0], rest[1:]
		}
	}
	if len(rest) > 0 {
		panic(errorf(codeColumnReference, "table %q has %d columns available but %d columns specified", table, len(names)-len(rest), len(names)))
	}
	return columns
}

// commonRows returns the relation for one reference to a WITH query.
func (c *compiler) commonRows(named *pgparse.CommonTable) *relation {
	t := c.common[named]
	if t == nil {
		panic(errorf(codeRecursion, "recursive reference to query %q must be in the part after UNION", named.Name))
	}
	c.use(t.rows.uses)
	if !t.isShared && t.isReferenced && t.compile != nil { // the reference is compiled twice, as in the operand of BETWEEN
		again := t.compile()
		again.columns = t.rows.columns
		return again
	}
	if !t.isShared {
		t.isReferenced = true
		return t.rows
	}
	if t.rows.isVolatile && named.Change == nil && len(t.rows.uses) == 0 && c.isStatement {
		return c.lazyRows(t)
	}
	t.rows.keepExceptions()
	return &relation{columns: t.rows.columns, uses: t.rows.uses, run: func(yield func([]value) bool) bool {
		if !t.isCached {
			t.cached = collect(t.rows, t.account)
			t.isCached = true
		}
		return c.yieldRows(t.cached, yield)
	}}
}

// lazyRows returns the rows of a shared WITH query, which runs only as far as a reference has read it. The
// difference shows if it calls a function such as nextval.
func (c *compiler) lazyRows(t *commonTable) *relation {
	return &relation{columns: t.rows.columns, run: func(yield func([]value) bool) bool {
		if t.next == nil {
			next, stop := iter.Pull(func(yield func([]value) bool) { t.rows.run(yield) })
			t.next, c.stops = next, append(c.stops, stop)
		}
		for i := 0; ; i++ {
			if i == len(t.cached) {
				row, ok := t.next()
				if !ok {
					return true
				}
				t.cached = append(t.cached, t.account.copyRow(row))
			}
			if !c.yieldRows(t.cached[i:i+1], yield) {
				return false
			}
		}
	}}
}

func (c *compiler) stopQueries() {
	for _, stop := range c.stops {
		stop()
	}
}

// checkRecursion fails if r depends on the previous round of a recursive query. It is called for constructs
// in which more input rows could mean fewer results; place names the construct in the error.
func checkRecursion(r *relation, place string) *relation {
	if slices.ContainsFunc(r.uses, func(f *frame) bool { return f.isWorkingTable }) {
		panic(errorf(codeRecursion, "recursive reference to a query must not appear within %s", place))
	}
	return r
}

// recursive compiles a recursive WITH query. Each round reads the rows that the previous round added. Rows
// are emitted as they are found, so that LIMIT can end an infinite recursion.
func (c *compiler) recursive(named *pgparse.CommonTable, outer *scope) *relation {
	q := named.Query
	switch {
	case q.Set != "union":
		panic(errorf(codeRecursion, "recursive query %q does not have the form non-recursive-term UNION [ALL] recursive-term", named.Name))
	case named.OwnUses > 1:
		panic(errorf(codeRecursion, "recursive reference to query %q must not appear more than once", named.Name))
	case q.Order != nil || q.Limit != nil || q.Offset != nil || q.With != nil || q.Lock != nil:
		panic(unsupported("WITH, ORDER BY, LIMIT or FOR UPDATE around the UNION of a recursive query"))
	}

	var first, next *relation
	var last [][]value
	round := frames{newFrame(0)} // represents the previous round's rows, so that nothing is cached across rounds
	volatile := c.volatile
	uses := c.trackFrames(func() frames {
		delete(c.common, named)
		first = c.subquery(q.Left, outer)
		c.common[named] = &commonTable{rows: &relation{
			columns: rename(first.columns, named.Columns, named.Name), uses: round, isWorkingTable: true,
			run: func(yield func([]value) bool) bool { return c.yieldRows(last, yield) },
		}}
		round[0].isWorkingTable = true
		next = c.query(q.Right, outer)
		round[0].isWorkingTable = false
		return round
	})

	types := first.types()
	first, next = c.matchColumns("union", first, next)
	if !slices.Equal(types, first.types()) {
		panic(errorf(pgparse.CodeTypeMismatch, "recursive query %q has other column types in its non-recursive term than overall", named.Name))
	}
	if !q.All {
		checkEquality(types...)
	}
	return &relation{
		columns: first.columns, uses: uses, isVolatile: c.volatile > volatile, isRecursive: true,
		run: func(yield func([]value) bool) bool { return c.recurse(first, next, &last, q.All, yield) },
	}
}

func (c *compiler) recurse(first, next *relation, last *[][]value, keepsAll bool, yield func([]value) bool) bool {
	older, newer, all := c.newAccount(), c.newAccount(), c.newAccount()
	defer older.release()
	defer newer.release()
	defer all.release()

	var seen *rowSet
	if !keepsAll {
		seen = newRowSet(first.types(), all)
	}
	for source := first; ; source = next {
		var added [][]value
		more := source.run(func(row []value) bool {
			if seen != nil {
				if _, isNew := seen.add(row); !isNew {
					return true
				}
			}
			added = append(added, newer.copyRow(row))
			return yield(row)
		})
		if !more || added == nil {
			return more
		}
		*last = added
		older.release()
		older, newer = newer, older
	}
}
