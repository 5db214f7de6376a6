package catalogexec

import (
	"slices"
	"strconv"
	"strings"
	"sync"

	"aergo/sql/pgparse"
)

// relation is a compiled table or query. Nobody changes its rows.
type relation struct {
	columns []Column
	rows    func() [][]any
	uses    []*frame // of queries around it
}

// memoize has a relation make its rows once, if they are the same each time.
func (r *relation) memoize() *relation {
	if len(r.uses) == 0 {
		r.rows = sync.OnceValue(r.rows)
	}
	return r
}

func (c *compiler) query(q *pgparse.Query, outer *scope) *relation {
	var rel *relation
	uses := c.traceFrames(func() {
		sc := c.with(q.With, outer)
		switch {
		case q.Select != nil:
			rel = c.selection(q, sc)
		case q.Values != nil:
			rel = c.applyOrder(c.values(q.Values, sc), q.Order)
		default:
			rel = c.applyOrder(c.setOperation(q, sc), q.Order)
		}
		rel = c.applyLimit(rel, q, sc)
	})
	rel.uses = uses
	return rel.memoize()
}

// with returns the scope in which the queries of WITH have their names.
func (c *compiler) with(all []*pgparse.CommonTable, outer *scope) *scope {
	sc := &scope{outer: outer, common: map[string]*relation{}}
	for _, named := range all {
		if named.Recursive && named.Query.Set == "union" {
			sc.common[named.Name] = c.recursive(named, sc)
			continue
		}
		rel := c.query(named.Query, sc)
		rel.columns = withNames(rel.columns, named.Columns)
		sc.common[named.Name] = rel
	}
	return sc
}

func withNames(columns []Column, names []string) []Column {
	if len(names) > len(columns) {
		panic(pgparse.Errorf(pgparse.CodeUndefinedColumn, "a query has %d columns, but %d names are given", len(columns), len(names)))
	}
	columns = defaultColumnsToText(columns)
	for i, name := range names {
		columns[i].Name = name
	}
	return columns
}

// recursive compiles a union whose second query reads the rows that were found last, until it finds no more.
func (c *compiler) recursive(named *pgparse.CommonTable, sc *scope) *relation {
	q := named.Query
	if q.With != nil || q.Order != nil || q.Limit != nil || q.Offset != nil {
		panic(pgparse.Unsupported("WITH, ORDER BY and LIMIT in a recursive union"))
	}

	var latest [][]any
	turn := c.newFrame() // whatever reads latest uses it, so that its rows are not remembered
	start := c.query(q.Left, sc)
	columns := withNames(start.columns, named.Columns)
	sc.common[named.Name] = &relation{columns: columns, rows: func() [][]any { return latest }, uses: []*frame{turn}}
	next := c.query(q.Right, sc)
	more := c.convertRows(next, columns)

	rel := &relation{columns: columns, uses: without(slices.Concat(start.uses, next.uses), []*frame{turn})}
	rel.rows = func() (all [][]any) {
		seen := map[string]bool{}
		for found, round := start.rows(), 0; ; found, round = more(), round+1 {
			if latest = found; !q.All {
				latest = distinct(found, seen, nil)
			}
			all = append(all, latest...)
			if isPlain := !slices.Contains(next.uses, turn); len(latest) == 0 && !isPlain || isPlain && round == 1 {
				return all
			}
		}
	}
	return rel.memoize()
}

// distinct returns the rows that are not among those seen, and adds them. by returns what tells rows apart;
// nil is all.
func distinct(rows [][]any, seen map[string]bool, by func(row []any) []any) (out [][]any) {
	for _, row := range rows {
		values := row
		if by != nil {
			values = by(row)
		}
		if id := hashKey(values); !seen[id] {
			seen[id], out = true, append(out, row)
		}
	}
	return out
}

// convertRows returns the rows of a relation in the types of some columns.
func (c *compiler) convertRows(rel *relation, to []Column) func() [][]any {
	if len(rel.columns) != len(to) {
		panic(pgparse.Errorf(pgparse.CodeSyntax, "one query has %d columns, and the other %d", len(to), len(rel.columns)))
	}
	if slices.ContainsFunc(to, func(column Column) bool { return column.Fields != nil }) {
		panic(pgparse.Unsupported("rows as values in a union"))
	}

	return func() (rows [][]any) {
		for _, row := range rel.rows() {
			out := make([]any, len(to))
			for i := range out {
				out[i] = c.cast(row[i], rel.columns[i].Type, to[i].Type)
			}
			c.spend(estimateBytes(out...))
			rows = append(rows, out)
		}
		return rows
	}
}

func (c *compiler) setOperation(q *pgparse.Query, sc *scope) *relation {
	if q.All && q.Set != "union" {
		panic(pgparse.Unsupported("%s ALL", strings.ToUpper(q.Set)))
	}
	a, b := c.query(q.Left, sc), c.query(q.Right, sc)
	columns := slices.Clone(a.columns)
	for i := range min(len(columns), len(b.columns)) {
		columns[i].Type = commonType(columns[i].Type, b.columns[i].Type)
	}
	left, right := c.convertRows(a, columns), c.convertRows(b, columns)

	return &relation{columns: columns, rows: func() [][]any {
		if q.All {
			return slices.Concat(left(), right())
		} else if q.Set == "union" {
			return distinct(slices.Concat(left(), right()), map[string]bool{}, nil)
		}
		others := map[string]bool{}
		distinct(right(), others, nil)
		return slices.DeleteFunc(distinct(left(), map[string]bool{}, nil), func(row []any) bool {
			return others[hashKey(row)] == (q.Set == "except")
		})
	}}
}

func (c *compiler) values(list [][]*pgparse.Expr, sc *scope) *relation {
	columns := make([][]*expr, len(list[0]))
	for _, row := range list {
		if len(row) != len(columns) {
			panic(pgparse.Errorf(pgparse.CodeSyntax, "the rows of VALUES differ in length"))
		}
		for i, e := range c.exprs(row, sc) {
			columns[i] = append(columns[i], e)
		}
	}

	rel := &relation{}
	for i := range columns {
		columns[i] = c.alternatives(columns[i])
		rel.columns = append(rel.columns, Column{Name: "column" + strconv.Itoa(i+1), Type: columns[i][0].Type})
	}
	rel.rows = func() [][]any {
		rows := make([][]any, len(list))
		for r := range rows {
			for _, column := range columns {
				rows[r] = append(rows[r], column[r].eval())
			}
			c.spend(estimateBytes(rows[r]...))
		}
		return rows
	}
	return rel
}

// resultAt returns the place of the column of a result that an expression names or counts, -1 if it does
// neither.
func resultAt(e *pgparse.Expr, columns []Column) int {
	if e.Op == pgparse.Column && len(e.Names) == 1 {
		return slices.IndexFunc(columns, func(c Column) bool { return c.Name == e.Names[0] })
	} else if e.Op != pgparse.Number {
		return -1
	}
	n, _ := strconv.Atoi(e.Text)
	if n < 1 || n > len(columns) {
		panic(pgparse.Errorf(pgparse.CodeUndefinedColumn, "the result has no column %s", e.Text))
	}
	return n - 1
}

// ordering compares rows by terms, whose values they have at some places.
func (c *compiler) ordering(terms []pgparse.Term, places []int) func(a, b []any) int {
	return func(a, b []any) int {
		c.checkCanceled()
		for i, t := range terms {
			x, y := a[places[i]], b[places[i]]
			order, turned := compare(x, y), t.Descending
			if x == nil || y == nil {
				turned = t.NullsFirst
			}
			if order != 0 && turned {
				return -order
			} else if order != 0 {
				return order
			}
		}
		return 0
	}
}

// applyOrder sorts a relation by its columns.
func (c *compiler) applyOrder(rel *relation, terms []pgparse.Term) *relation {
	places := make([]int, len(terms))
	for i, t := range terms {
		if places[i] = resultAt(t.Value, rel.columns); places[i] < 0 {
			panic(pgparse.Unsupported("ORDER BY of a union by anything but its columns"))
		}
	}
	order := c.ordering(terms, places)
	return &relation{columns: rel.columns, rows: func() [][]any {
		return slices.SortedStableFunc(slices.Values(rel.rows()), order)
	}}
}

// applyLimit applies OFFSET and LIMIT.
func (c *compiler) applyLimit(rel *relation, q *pgparse.Query, sc *scope) *relation {
	count := func(e *pgparse.Expr) func(most, otherwise int) int {
		given := constant(Int8, nil)
		if e != nil {
			given = c.coerce(c.expr(e, sc), Int8)
		}
		return func(most, otherwise int) int {
			n, ok := given.eval().(int64)
			if !ok {
				return otherwise
			} else if n < 0 {
				panic(pgparse.Errorf(pgparse.CodeInvalidArgument, "LIMIT or OFFSET is negative"))
			}
			return int(min(n, int64(most)))
		}
	}

	limit, offset := count(q.Limit), count(q.Offset)
	return &relation{columns: rel.columns, rows: func() [][]any {
		rows := rel.rows()
		rows = rows[offset(len(rows), 0):]
		return rows[:limit(len(rows), len(rows))]
	}}
}
