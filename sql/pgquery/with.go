package pgquery

import (
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// commonTable is a query that WITH names.
type commonTable struct {
	rows     *relation
	isShared bool // its rows are kept, since it must run once however often it is read
	// compile compiles the query again. It is nil for a change and for a recursive query.
	compile func() *relation
	isTaken bool // a join may have taken over the steps of rows

	isKept  bool
	kept    [][]value
	account *account
}

// resets are the tables of a WITH whose rows depend on enclosing queries.
type resets []*commonTable

// before makes each run of a relation forget the rows of the tables.
func (all resets) before(r *relation) {
	if len(all) == 0 {
		return
	}
	run := r.run
	r.simple = nil
	r.run = func(yield func([]value) bool) bool {
		for _, t := range all {
			t.isKept, t.kept = false, nil
			t.account.release()
		}
		return run(yield)
	}
}

// with compiles the queries of a WITH.
func (c *compiler) with(list []*pgparse.CommonTable, outer *scope, isTop bool) (varying resets) {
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
			t.compile = func() *relation { return c.settle(c.query(named.Query, outer)) }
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

// rename returns columns of which the first visible ones have other names.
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

// commonRows returns the rows of a query that WITH has named, for a place that reads them.
func (c *compiler) commonRows(named *pgparse.CommonTable) *relation {
	t := c.common[named]
	if t == nil {
		panic(errorf(codeRecursion, "recursive reference to query %q must be in the part after UNION", named.Name))
	}
	c.use(t.rows.uses)
	if !t.isShared && t.isTaken && t.compile != nil { // the place is compiled twice, as the operand of BETWEEN is
		again := t.compile()
		again.columns = t.rows.columns
		return again
	}
	if !t.isShared {
		t.isTaken = true
		return t.rows
	}
	return &relation{columns: t.rows.columns, uses: t.rows.uses, run: func(yield func([]value) bool) bool {
		if !t.isKept {
			t.kept = collect(t.rows, t.account)
			t.isKept = true
		}
		return c.each(t.kept, yield)
	}}
}

// checkRecursion refuses rows that depend on the last round of a recursive query, in a place where more rows
// in that round could mean fewer results.
func checkRecursion(r *relation, place string) *relation {
	if slices.ContainsFunc(r.uses, func(f *frame) bool { return f.isRound }) {
		panic(errorf(codeRecursion, "recursive reference to a query must not appear within %s", place))
	}
	return r
}

// recursive compiles a query that reads itself. Each round reads the rows that the round before has added,
// and rows are passed on as they are found, so that LIMIT ends a recursion which would go on for ever.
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
	round := frames{newFrame(0)} // stands for the rows of the last round, so that nothing is kept across rounds
	volatile := c.volatile
	uses := c.record(func() frames {
		delete(c.common, named)
		first = c.settle(c.query(q.Left, outer))
		c.common[named] = &commonTable{rows: &relation{
			columns: rename(first.columns, named.Columns, named.Name), uses: round, isLastRound: true,
			run: func(yield func([]value) bool) bool { return c.each(last, yield) },
		}}
		round[0].isRound = true
		next = c.query(q.Right, outer)
		round[0].isRound = false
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
	return &relation{columns: first.columns, uses: uses, isVolatile: c.volatile > volatile, run: func(yield func([]value) bool) bool {
		return c.recurse(first, next, &last, q.All, yield)
	}}
}

func (c *compiler) recurse(first, next *relation, last *[][]value, keepsAll bool, yield func([]value) bool) bool {
	older, newer, all := c.newAccount(), c.newAccount(), c.newAccount()
	defer older.release()
	defer newer.release()
	defer all.release()

	var seen *rowSet
	if !keepsAll {
		seen = newRowSet(append([]pgtype.Type{}, first.types()...), all)
	}
	for source := first; ; source = next {
		var added [][]value
		more := source.run(func(row []value) bool {
			if seen != nil {
				if _, isNew := seen.add(row); !isNew {
					return true
				}
			}
			added = append(added, newer.keep(row))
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
