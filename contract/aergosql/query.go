package aergosql

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/internal/lists"
)

// A query reads its tables in the order in which they are written; search.go selects the rows of each.
// Groups, and the results of DISTINCT and UNION, are sorted by value. ORDER BY is stable.

// maxSorted is the maximum number of rows that a query may buffer for sorting or grouping.
const maxSorted = 1 << 20

// eachResult calls fn for each row of a query's result, until fn returns false. want is the required number
// of columns, or 0 for any number.
func (m *machine) eachResult(q *query, want int, fn resultFunc) error {
	first, count, err := m.evalLimits(q)
	if err != nil {
		return err
	}
	if !m.predicting && (first > 0 || count >= 0) {
		return m.eachSortedResult(q, limitRows(first, count, wantColumns(want, fn)))
	}
	return m.unlessIgnored(m.eachSortedResult(q, wantColumns(want, fn)))
}

// resultFunc receives a row of a query's result, and reports whether to continue.
type resultFunc = func([]lang.Value) (more bool, err error)

// wantColumns wraps fn in a check that each row has want columns. If want is 0, it returns fn unchanged.
func wantColumns(want int, fn resultFunc) resultFunc {
	if want == 0 {
		return fn
	}
	return func(values []lang.Value) (bool, error) {
		if len(values) != want {
			return false, lang.Refuse("a query has %d columns where %d are wanted", len(values), want)
		}
		return fn(values)
	}
}

// limitRows wraps fn to implement OFFSET and LIMIT: first is the number of rows to skip, and count is the
// maximum number of rows that fn then receives. A count of -1 means no limit.
func limitRows(first, count int, fn resultFunc) resultFunc {
	return func(values []lang.Value) (bool, error) {
		if first > 0 {
			first--
			return true, nil
		}
		if count == 0 {
			return false, nil
		}
		count--
		more, err := fn(values)
		return more && count != 0, err
	}
}

// eachSortedResult calls fn for the rows of a query's result in their final order, until fn returns false. It
// ignores LIMIT and OFFSET.
func (m *machine) eachSortedResult(q *query, fn resultFunc) error {
	order, err := m.searchOrder(q.Query)
	if err != nil {
		return err
	}
	if order != nil || !q.Distinct && q.Union == nil && len(q.Order) == 0 {
		return m.runSelect(selectRun{q, m.queryLevel(), order}, func(values, _ []lang.Value) (bool, error) { return fn(values) })
	}

	rows, err := m.collectSorted(q, m.queryLevel())
	if err != nil {
		return err
	}
	for _, r := range rows {
		if more, err := fn(r.values); err != nil || !more {
			return err
		}
	}
	return nil
}

// evalLimits evaluates OFFSET and LIMIT. It returns the number of rows to skip and the number to return,
// which is -1 without a limit.
func (m *machine) evalLimits(q *query) (first, count int, err error) {
	count = -1
	for _, b := range [...]struct {
		x  *routine
		to *int
	}{{q.offset, &first}, {q.limit, &count}} {
		if b.x == nil {
			continue
		}
		v, err := m.eval(b.x)
		if err != nil {
			return 0, 0, err
		}
		if v.Kind() == lang.Unknown {
			continue
		}
		n, ok := v.Int(0, maxSorted)
		if !ok {
			return 0, 0, lang.Refuse("LIMIT and OFFSET take a number of rows, and not %.40s", v)
		}
		*b.to = n
	}
	return first, count, nil
}

// sortedRow is a result row together with its sort keys.
type sortedRow struct{ values, by []lang.Value }

// collectSorted buffers the whole result of a query, applies UNION and DISTINCT, and sorts the rows.
func (m *machine) collectSorted(q *query, level int) ([]sortedRow, error) {
	var rows []sortedRow
	for part, last := q, (*query)(nil); part != nil; part, last = part.union, part {
		err := m.runSelect(selectRun{query: part, level: level}, func(values, by []lang.Value) (bool, error) {
			if len(rows) > 0 && len(values) != len(rows[0].values) {
				return false, lang.Refuse("UNION joins answers of %d and of %d columns", len(rows[0].values), len(values))
			}
			if len(rows) == maxSorted {
				return false, lang.Refuse("a query sorts more than %d rows", maxSorted)
			}
			if q.Union != nil {
				by = m.orderOf(q, values)
			}
			rows = append(rows, sortedRow{values, by})
			return true, m.charge(len(values))
		})
		if err != nil {
			return nil, err
		}
		if part.Distinct || last != nil && !last.All {
			slices.SortStableFunc(rows, func(a, b sortedRow) int { return lang.CompareAll(a.values, b.values) })
			rows = slices.CompactFunc(rows, func(a, b sortedRow) bool { return lang.CompareAll(a.values, b.values) == 0 })
		}
	}
	if len(q.Order) > 0 {
		slices.SortStableFunc(rows, func(a, b sortedRow) int {
			for i := range q.Order {
				c := lang.Compare(a.by[i], b.by[i])
				if q.Order[i].Descending {
					c = -c
				}
				if c != 0 {
					return c
				}
			}
			return 0
		})
	}
	return rows, nil
}

func (m *machine) orderOf(q *query, values []lang.Value) []lang.Value {
	return lists.Map(q.Order, func(o syntax.Ordering) lang.Value { return values[o.Item] })
}

// selectRun is one execution of a SELECT.
type selectRun struct {
	*query
	level    int
	sortKeys []lang.SortKey // order in which the ledger returns the only table's rows; nil for key order
}

// runSelect calls fn for the rows of one SELECT, with the values of its columns and its sort keys.
func (m *machine) runSelect(q selectRun, fn func(values, by []lang.Value) (bool, error)) error {
	seen := len(m.scopes)
	defer func() { m.scopes = m.scopes[:seen] }()
	give := func() (bool, error) {
		values, err := m.evalItems(q.query)
		if err != nil {
			return false, err
		}
		if q.sortKeys != nil {
			return fn(values, nil)
		}
		var by []lang.Value
		for i := range q.Order {
			if o := &q.Order[i]; o.Item >= 0 {
				by = append(by, values[o.Item])
				continue
			}
			if q.Union != nil {
				break
			}
			v, err := m.evalSpeculative(&q.order[i], m.predicting)
			if err != nil {
				return false, err
			}
			by = append(by, v)
		}
		return fn(values, by)
	}
	if len(q.Group)+len(q.Aggregates) > 0 {
		return m.eachGroup(q, give)
	}
	_, err := m.join(q, 0, q.where, give)
	return err
}

// evalItems evaluates the select list of q for the current rows.
func (m *machine) evalItems(q *query) ([]lang.Value, error) {
	values := make([]lang.Value, 0, len(q.Items))
	for i := range q.Items {
		it := &q.Items[i]
		if it.X != nil {
			v, err := m.evalSpeculative(&q.items[i], m.predicting)
			if err != nil {
				return nil, err
			}
			values = append(values, v)
			continue
		}
		for _, s := range m.scopes[len(m.scopes)-len(q.From):] {
			if it.Star != "" && it.Star != s.name {
				continue
			}
			for c := range s.table.Columns {
				v, err := m.field(&s, c)
				if err != nil {
					return nil, err
				}
				values = append(values, v)
			}
		}
	}
	return values, nil
}

// resultNames returns the columns of a query's result. It opens the query's tables to expand stars.
func (m *machine) resultNames(q *syntax.Query) ([]lang.Column, error) {
	var out []lang.Column
	for i := range q.Items {
		it := &q.Items[i]
		if it.X != nil {
			out = append(out, lang.Column{Name: it.Name})
			continue
		}
		for _, s := range q.From {
			if it.Star != "" && it.Star != s.Alias {
				continue
			}
			t, err := m.openTable(s.Table)
			if err != nil {
				return nil, err
			}
			out = append(out, t.Columns...)
		}
	}
	return out, nil
}

// join calls fn for each combination of rows of the tables q.From[i:] that meets the tables' ON conditions
// and the conditions in the argument where. That argument holds the terms of the WHERE clause that no search
// has applied yet.
func (m *machine) join(q selectRun, i int, where []*condition, fn func() (bool, error)) (more bool, err error) {
	if i == len(q.From) {
		fits, err := m.mayMatch(where)
		if err != nil || !fits {
			return true, err
		}
		return fn()
	}
	r, err := m.prepareScan(q.from, i, where)
	if err != nil {
		return false, err
	}
	defer m.endScan(r)
	r.search.Order = q.sortKeys

	at := len(m.scopes)
	err = m.scanRows(r, q.level, func() (bool, error) {
		fits, err := m.mayMatch(r.on)
		if err != nil || !fits {
			return true, err
		}
		more, err := m.join(q, i+1, r.where, fn)
		r.isJoined, r.isStopped = true, !more
		m.scopes = m.scopes[:at+1]
		return more, err
	})
	if err != nil || r.isJoined || !r.Left {
		return !r.isStopped, err
	}

	m.scopes = append(m.scopes[:at], scope{name: r.Alias, table: r.table, level: q.level})
	more, err = m.join(q, i+1, r.where, fn)
	m.scopes = m.scopes[:at]
	return more, err
}
