package pgquery

import (
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// subquery compiles a query inside an expression.
func (c *compiler) subquery(q *pgparse.Query, sc *scope) *relation {
	return c.resolveUnknownColumns(c.query(q, sc))
}

// overRows returns an expression that eval computes from the rows of a query. If the query is not correlated,
// eval runs once.
func (c *compiler) overRows(t pgtype.Type, r *relation, eval func() value) *expr {
	checkRecursion(r, "a subquery")
	x := derive(t, eval)
	x.uses, x.subqueries = r.uses, min(len(r.uses), 1)
	x.isVolatile = r.isVolatile && len(r.uses) > 0
	return c.fold(x)
}

func (c *compiler) exists(q *pgparse.Query, sc *scope) *expr {
	r := c.subquery(withoutStar(q), sc)
	run := r.run
	if s := r.simple; s != nil { // EXISTS need not evaluate the select list
		run = func(yield func([]value) bool) bool { return s.from.run(func() bool { return yield(nil) }) }
	}
	return c.overRows(pgtype.Bool, r, func() value {
		found := false
		run(func([]value) bool {
			found = true
			return false
		})
		return found
	})
}

// withoutStar returns a plain SELECT * without its columns, so that its tables need not read them.
func withoutStar(q *pgparse.Query) *pgparse.Query {
	s := q.Select
	if s == nil || s.From == nil || s.Distinct || s.DistinctOn != nil || s.Group != nil || s.Having != nil || q.Order != nil {
		return q
	}
	if len(s.Items) != 1 || s.Items[0].Value.Op != pgparse.Star || len(s.Items[0].Value.Names) > 0 {
		return q
	}
	out := *q
	out.Select = new(*s)
	out.Select.Items = nil
	return &out
}

// onlyRow returns the row of a query, or NULLs if it has none.
func onlyRow(r *relation) []value {
	var only []value
	r.run(func(row []value) bool {
		if only != nil {
			panic(errorf(pgparse.CodeCardinality, "more than one row returned by a subquery used as an expression"))
		}
		only = slices.Clone(row)
		return true
	})
	if only == nil {
		return make([]value, len(r.columns))
	}
	return only
}

func onlyColumn(r *relation) Column {
	if len(r.columns) != 1 {
		panic(errorf(pgparse.CodeSyntax, "subquery must return only one column"))
	}
	return r.columns[0]
}

func (c *compiler) scalarSubquery(q *pgparse.Query, sc *scope) *expr {
	r := c.subquery(q, sc)
	col := onlyColumn(r)
	x := c.overRows(col.Type, r, func() value { return onlyRow(r)[0] })
	x.mod, x.fields, x.isAny, x.isLoose = modOf(col), col.fields, col.IsAny, col.IsAny
	if stored := x.eval; c.ShowsExceptions {
		r.keepExceptions()
		x.eval, x.evalStored = func() value { return forComputation(stored()) }, stored
	}
	return x
}

// rowSubquery returns an expression for each column of a query that has at most one row. Evaluating the first
// expression runs the query.
func (c *compiler) rowSubquery(q *pgparse.Query, sc *scope) []*expr {
	r := c.subquery(q, sc)
	whole := c.overRows(pgtype.RecordType, r, func() value { return onlyRow(r) })
	var row []value
	all := make([]*expr, len(r.columns))
	for i, col := range r.columns {
		all[i] = derive(col.Type, func() value {
			if i == 0 || !whole.isVolatile || row == nil {
				row, _ = whole.eval().([]value)
			}
			return row[i]
		}, whole)
		all[i].isAny, all[i].isLoose = col.IsAny, col.IsAny
	}
	return all
}

func (c *compiler) arraySubquery(q *pgparse.Query, sc *scope) *expr {
	r := c.subquery(q, sc)
	col := onlyColumn(r)
	kept := c.newAccount()
	x := c.overRows(col.Type.MustArray(), r, func() value {
		kept.release()
		a := pgtype.Array{Lower: 1}
		r.run(func(row []value) bool {
			kept.charge(rowBytes(row))
			a.Elements = append(a.Elements, row[0])
			return true
		})
		return a
	})
	x.fields = col.fields
	return x
}

// quantifiedSubquery compiles x IN (query), x operator ANY (query), or ALL.
func (c *compiler) quantifiedSubquery(operator string, isAll bool, e *pgparse.Expr, sc *scope) *expr {
	var left []*expr
	if e.Args[0].Op == pgparse.Row {
		left = c.members(e.Args[0], sc)
	} else {
		left = []*expr{c.expr(e.Args[0], sc)}
	}

	r := *checkRecursion(c.subquery(e.Query, sc), "a subquery")
	if len(r.columns) != len(left) {
		panic(errorf(pgparse.CodeSyntax, "subquery has %d columns, but is compared with %d", len(r.columns), len(left)))
	}
	r.isVolatile = r.isVolatile && len(r.uses) > 0 // an uncorrelated subquery runs only once
	x := c.quantify(operator, isAll, left, &r)
	x.subqueries += min(len(r.uses), 1)
	return x
}

// quantifier evaluates ANY or ALL by comparing values with each row of a relation. ANY looks for a row for
// which the test is true, and ALL for a row for which it is false.
type quantifier struct {
	compiler *compiler
	rows     *relation
	frame    *frame // holds the row that test reads
	test     *expr
	isAll    bool

	// The rows are cached if the relation is neither correlated nor volatile.
	isCached  bool
	all       [][]value
	left      []*expr // the operands of test, if equal rows can be found by hashing
	right     []*expr
	set       *rowSet
	withNulls [][]value
	values    []value
}

func (c *compiler) quantify(operator string, isAll bool, left []*expr, rows *relation) *expr {
	q := &quantifier{compiler: c, rows: rows, frame: newFrame(len(left)), isAll: isAll}
	held, sets, right := make([]*expr, len(left)), make([]func(), len(left)), make([]*expr, len(left))
	for i, col := range rows.columns {
		held[i], sets[i] = shareEvaluation(left[i])
		right[i] = slot(q.frame, i, col)
	}
	q.test = c.compareRows(operator, held, right)

	if operator == "=" && !isAll || operator == "<>" && isAll && len(left) == 1 {
		for _, part := range appendConjuncts(nil, q.test) {
			if k := part.comparison; k != nil && IsHashable(k.left.typ, k.right.typ) {
				q.left, q.right = append(q.left, k.left), append(q.right, k.right)
			}
		}
		if len(q.left) != len(left) {
			q.left, q.right = nil, nil
		}
	}

	source := &expr{uses: rows.uses, isVolatile: rows.isVolatile}
	x := derive(pgtype.Bool, func() value {
		for _, set := range sets {
			set()
		}
		return q.decide()
	}, append(slices.Clone(left), source)...)
	if k := q.test.comparison; k != nil && operator == "=" && !isAll {
		x.comparison = &comparison{operator: "in", left: k.left, element: k.right.typ}
		x.comparison.right = c.fold(derive(pgtype.Unknown, func() value { return q.list(k.right) }, source))
	}
	return x
}

// IsHashable reports whether values of types a and b are equal exactly when their hash keys, encoded as type
// a, are equal.
func IsHashable(a, b pgtype.Type) bool {
	return a == b && a != pgtype.RecordType || isInteger(a) && isInteger(b) || isText(a) && isText(b)
}

// each makes each row of the relation in turn the current row (q.frame.row) and calls yield, until yield
// returns false.
func (q *quantifier) each(yield func() bool) {
	if len(q.rows.uses) > 0 || q.rows.isVolatile {
		q.rows.run(func(row []value) bool {
			q.frame.row = row
			return yield()
		})
		return
	}
	q.cacheRows()
	q.eachOf(q.all, yield)
}

func (q *quantifier) eachOf(rows [][]value, yield func() bool) {
	for _, row := range rows {
		q.compiler.tick()
		q.frame.row = row
		if !yield() {
			return
		}
	}
}

// cacheRows reads and caches the subquery's rows on its first call. It also puts them in a hash set if the
// comparison of ANY or ALL can be answered by a lookup.
func (q *quantifier) cacheRows() {
	if q.isCached {
		return
	}
	kept := q.compiler.newAccount()
	q.all = collect(q.rows, kept)
	q.isCached = true
	if q.left == nil {
		return
	}

	q.set = newRowSet(typesOf(q.left), kept)
	q.eachOf(q.all, func() bool {
		q.values = evalAll(q.values, q.right)
		if hasNull(q.values) {
			q.withNulls = append(q.withNulls, q.frame.row)
		} else {
			q.set.add(q.values)
		}
		return true
	})
}

func hasNull(row []value) bool {
	return slices.ContainsFunc(row, func(v value) bool { return v == nil })
}

func (q *quantifier) decide() value {
	var result value = q.isAll
	testRow := func() bool {
		truth, ok := q.test.eval().(bool)
		switch {
		case !ok:
			result = nil
			return q.set == nil // after a miss in the set, no row can be equal
		case truth != q.isAll:
			result = truth
			return false
		}
		return true
	}

	if len(q.rows.uses) == 0 && !q.rows.isVolatile {
		q.cacheRows()
	}
	if q.set == nil {
		q.each(testRow)
		return result
	}

	q.values = evalAll(q.values, q.left)
	if hasNull(q.values) {
		q.eachOf(q.all, testRow)
	} else if _, found := q.set.find(q.values); found {
		return !q.isAll
	} else {
		q.eachOf(q.withNulls, testRow)
	}
	return result
}

// list returns the values that an expression has for the rows, as an array.
func (q *quantifier) list(x *expr) value {
	kept := q.compiler.newAccount()
	defer kept.release()
	var a pgtype.Array
	q.each(func() bool {
		a.Elements = append(a.Elements, x.eval())
		kept.charge(rowBytes(a.Elements[len(a.Elements)-1:]))
		return true
	})
	return a
}
