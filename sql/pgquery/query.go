package pgquery

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// relation is a compiled source of rows.
type relation struct {
	columns []Column
	// run calls yield with each row, which is valid until yield returns. It stops and returns false as soon
	// as yield does.
	run            func(yield func(row []value) bool) bool
	uses           frames // the frames read from enclosing queries and, if lateral, from preceding tables
	isVolatile     bool
	isRecursive    bool
	isWorkingTable bool // the relation is a recursive query's reference to itself

	outputs []*expr    // a SELECT's outputs, possibly still untyped; see resolveUnknownColumns
	simple  *selection // set if the query only joins and filters

	open           func(r Request) Search // see Relation.Open; may be nil
	passExceptions func()                 // see keepExceptions; may be nil
}

// loop iterates over the combinations of rows of some tables. For each combination it sets the tables'
// current rows (see [frame]) and calls yield. It stops as relation.run does.
type loop func(yield func() bool) bool

// collect returns copies of all rows.
func collect(r *relation, kept *account) (rows [][]value) {
	r.run(func(row []value) bool {
		rows = append(rows, kept.copyRow(row))
		return true
	})
	return rows
}

func (c *compiler) yieldRows(rows [][]value, yield func([]value) bool) bool {
	for _, row := range rows {
		c.tick()
		if !yield(row) {
			return false
		}
	}
	return true
}

func (r *relation) types() []pgtype.Type {
	return lists.Map(r.columns, func(col Column) pgtype.Type { return col.Type })
}

// resolveUnknownColumns gives the type text to the columns that have no type yet.
func (c *compiler) resolveUnknownColumns(r *relation) *relation {
	for i, col := range r.columns {
		if col.Type == pgtype.Unknown {
			r.outputs[i] = c.resolveUnknown(r.outputs[i])
			r.columns[i].Type = r.outputs[i].typ
		}
	}
	return r
}

// convertColumns returns a relation with each column converted by a function.
func (c *compiler) convertColumns(r *relation, convert func(i int, x *expr) *expr) *relation {
	f := newFrame(len(r.columns))
	out := &relation{uses: r.uses, isVolatile: r.isVolatile}
	converted := make([]*expr, len(r.columns))
	for i, col := range r.columns {
		if col.Type == pgtype.Unknown {
			r.outputs[i] = convert(i, r.outputs[i])
			converted[i] = slot(f, i, r.outputs[i].column(""))
		} else {
			converted[i] = convert(i, slot(f, i, col))
		}
		out.columns = append(out.columns, converted[i].column(col.Name))
	}

	out.passExceptions = func() {
		r.keepExceptions()
		for i, x := range converted {
			converted[i] = c.withExceptions(x)
		}
	}

	var values []value
	out.run = func(yield func([]value) bool) bool {
		return r.run(func(row []value) bool {
			f.row = row
			values = evalAll(values, converted)
			return yield(values)
		})
	}
	return out
}

// query compiles a query inside a scope.
func (c *compiler) query(q *pgparse.Query, outer *scope) *relation { return c.queryAt(q, outer, false) }

// queryAt is like query. isTop says that q is the statement's outermost query; only that query may have an
// INSERT, UPDATE or DELETE in its WITH clause.
func (c *compiler) queryAt(q *pgparse.Query, outer *scope, isTop bool) (r *relation) {
	c.countNode(1)
	volatile := c.volatile
	uses := c.trackFrames(func() frames {
		reset := c.with(q.With, outer, isTop)
		switch {
		case q.Select != nil:
			r = c.selectQuery(q, outer)
		case q.Lock != nil:
			panic(errorf(pgparse.CodeUnsupported, "FOR UPDATE is not allowed with VALUES, UNION, INTERSECT or EXCEPT"))
		case q.Values != nil:
			r = c.orderRows(c.values(q.Values, outer), q, outer)
		default:
			r = c.orderRows(c.setOperation(q, c.query(q.Left, outer), c.query(q.Right, outer)), q, outer)
		}
		reset.resetBeforeRun(r)
		return nil
	})
	r.uses, r.isVolatile = uses, c.volatile > volatile
	return r
}

func (c *compiler) values(list [][]*pgparse.Expr, outer *scope) *relation {
	sc := &scope{parent: outer, clause: "VALUES"}
	rows := make([][]*expr, len(list))
	for i, row := range list {
		if len(row) != len(list[0]) {
			panic(errorf(pgparse.CodeSyntax, "VALUES lists must all be the same length"))
		}
		rows[i] = c.exprs(row, sc)
	}

	r := c.computedRows(rows)
	column := make([]*expr, len(rows))
	for at := range rows[0] {
		for i, row := range rows {
			column[i] = row[at]
		}
		t := c.unify("VALUES", column)
		for i, row := range rows {
			row[at] = column[i]
		}
		r.columns = append(r.columns, inheritFromBranches(column, derive(t, nil)).column("column"+strconv.Itoa(at+1)))
	}
	return r
}

// computedRows returns a relation, still without columns, whose rows are the values of expressions.
func (c *compiler) computedRows(rows [][]*expr) *relation {
	var values []value
	return &relation{run: func(yield func([]value) bool) bool {
		for _, row := range rows {
			c.tick()
			values = evalAll(values, row)
			if !yield(values) {
				return false
			}
		}
		return true
	}}
}

// matchColumns converts the columns of two queries to their common types.
func (c *compiler) matchColumns(operation string, left, right *relation) (_, _ *relation) {
	operation = strings.ToUpper(operation)
	if len(left.columns) != len(right.columns) {
		panic(errorf(pgparse.CodeSyntax, "each %s query must have the same number of columns", operation))
	}
	types := make([]pgtype.Type, len(left.columns))
	for i := range types {
		types[i] = must(pgtype.CommonType(operation, left.columns[i].Type, right.columns[i].Type))
	}
	convert := func(i int, x *expr) *expr { return c.implicit(x, types[i]) }
	left, right = c.convertColumns(left, convert), c.convertColumns(right, convert)
	for i, col := range right.columns {
		left.columns[i].IsAny = left.columns[i].IsAny || col.IsAny
		if col.Mod != left.columns[i].Mod {
			left.columns[i].Mod = pgtype.NoMod
		}
	}
	return left, right
}

// checkEquality fails unless values of the types can be compared for equality, as DISTINCT and GROUP BY
// require.
func checkEquality(types ...pgtype.Type) {
	for _, t := range types {
		must(pgtype.Comparer(t))
	}
}

func (c *compiler) setOperation(q *pgparse.Query, left, right *relation) *relation {
	left, right = c.matchColumns(q.Set, left, right)
	out := &relation{columns: left.columns, passExceptions: func() {
		left.keepExceptions()
		right.keepExceptions()
	}}
	if q.Set == "union" {
		out.run = func(yield func([]value) bool) bool { return left.run(yield) && right.run(yield) }
		if !q.All {
			out.run = c.distinct(out.run, out.types())
		}
		return out
	}

	checkEquality(out.types()...)
	if !q.All {
		left.run = c.distinct(left.run, out.types())
	}
	out.run = func(yield func([]value) bool) bool {
		kept := c.newAccount()
		defer kept.release()
		set := newRowSet(out.types(), kept)
		var counts []int
		right.run(func(row []value) bool {
			n, isNew := set.add(row)
			if isNew {
				counts = append(counts, 0)
			}
			counts[n]++
			return true
		})

		return left.run(func(row []value) bool {
			n, isMatched := set.find(row)
			isMatched = isMatched && counts[n] > 0
			if isMatched {
				counts[n]--
			}
			return isMatched != (q.Set == "intersect") || yield(row)
		})
	}
	return out
}

// rowFunc is the type of relation.run.
type rowFunc = func(yield func(row []value) bool) bool

// distinct drops the rows whose leading columns, which have the given types, have been seen in an earlier
// row.
func (c *compiler) distinct(run rowFunc, types []pgtype.Type) rowFunc {
	checkEquality(types...)
	return func(yield func([]value) bool) bool {
		kept := c.newAccount()
		defer kept.release()
		seen := newRowSet(types, kept)
		return run(func(row []value) bool {
			_, isNew := seen.add(row)
			return !isNew || yield(row)
		})
	}
}

// orderRows applies ORDER BY and LIMIT to VALUES or to a set operation. Only result columns can be sort keys.
func (c *compiler) orderRows(r *relation, q *pgparse.Query, outer *scope) *relation {
	var keys []sortKey
	for _, term := range q.Order {
		at := position(term.Value, len(r.columns), "ORDER BY")
		if e := term.Value; at < 0 && e.Op == pgparse.Column && len(e.Names) == 1 {
			at = slices.IndexFunc(r.columns, func(col Column) bool { return col.Name == e.Names[0] })
			if at < 0 {
				panic(errorf(pgparse.CodeUndefinedColumn, "column %q does not exist", e.Names[0]))
			}
		}
		if at < 0 {
			panic(errorf(pgparse.CodeUnsupported, "only the names and numbers of result columns can be used in this ORDER BY"))
		}
		keys = append(keys, newSortKey(at, r.columns[at], term))
	}

	window := c.rowLimit(q, outer, keys)
	if keys != nil {
		r.run = c.sort(r.run, &cutoff{keys: keys}, window)
	}
	r.run = window.apply(r.run)
	return r
}

// position returns the index of the column that a number in ORDER BY or GROUP BY names, or -1 for another
// expression.
func position(e *pgparse.Expr, columns int, clause string) int {
	if e.Op != pgparse.Number && e.Op != pgparse.String && e.Op != pgparse.Null && e.Op != pgparse.Bool {
		return -1
	}
	n, err := strconv.ParseInt(e.Text, 10, 32)
	if err != nil || e.Op != pgparse.Number {
		panic(errorf(pgparse.CodeSyntax, "non-integer constant in %s", clause))
	}
	if n < 1 || int(n) > columns {
		panic(errorf(codeColumnReference, "%s position %d is not in select list", clause, n))
	}
	return int(n - 1)
}

// rowLimit is the compiled OFFSET and LIMIT of a query.
type rowLimit struct {
	offset, limit *expr     // nil if absent
	ties          []sortKey // for WITH TIES
}

func (c *compiler) rowLimit(q *pgparse.Query, outer *scope, keys []sortKey) (w rowLimit) {
	compile := func(e *pgparse.Expr, clause string) *expr {
		if e == nil {
			return nil
		}
		return c.require(c.expr(e, &scope{parent: outer, clause: clause}), pgtype.Int8, clause)
	}
	w.offset, w.limit = compile(q.Offset, "OFFSET"), compile(q.Limit, "LIMIT")
	if q.WithTies {
		if keys == nil {
			panic(errorf(pgparse.CodeSyntax, "WITH TIES cannot be specified without ORDER BY clause"))
		}
		w.ties = keys
	}
	return w
}

func (w rowLimit) bounds() (offset, limit int64) {
	evaluate := func(x *expr, otherwise int64, code, clause string) int64 {
		if x == nil {
			return otherwise
		}
		n, ok := x.eval().(int64)
		if !ok {
			return otherwise
		}
		if n < 0 {
			panic(errorf(code, "%s must not be negative", clause))
		}
		return n
	}
	return evaluate(w.offset, 0, codeNegativeOffset, "OFFSET"), evaluate(w.limit, math.MaxInt64, codeNegativeLimit, "LIMIT")
}

// needed returns how many leading rows OFFSET and LIMIT can reach, or math.MaxInt32 if that is unknown.
func (w rowLimit) needed() int {
	if w.limit == nil || w.ties != nil || w.limit.isVolatile || cmp.Or(w.offset, w.limit).isVolatile {
		return math.MaxInt32
	}
	offset, limit := w.bounds()
	return int(min(min(offset, math.MaxInt32)+min(limit, math.MaxInt32), math.MaxInt32))
}

func (w rowLimit) apply(run rowFunc) rowFunc {
	if w.offset == nil && w.limit == nil {
		return run
	}
	return func(yield func([]value) bool) bool {
		offset, limit := w.bounds()
		if limit == 0 {
			return true
		}
		more := true
		var last []value
		run(func(row []value) bool {
			if offset > 0 {
				offset--
				return true
			}
			if limit <= 0 && compareRows(w.ties, last, row) != 0 {
				return false
			}
			limit--
			if limit == 0 && w.ties != nil {
				last = slices.Clone(row)
			}
			more = yield(row)
			return more && (limit > 0 || w.ties != nil)
		})
		return more
	}
}
