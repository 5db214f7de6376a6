package interpreter

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// A query reads its tables in the order in which they are written; search.go selects the rows of each.
// Groups, and the results of DISTINCT and UNION, are ordered by value. ORDER BY is a stable sort.

// maxSorted limits the number of rows that a query holds in memory for sorting or grouping.
const maxSorted = 1 << 20

// eachResult calls fn for each result row of q, until fn returns false. want is the required number of
// columns, or 0 for any number.
func (m *machine) eachResult(q *syntax.Query, want int, fn func([]lang.Value) (bool, error)) error {
	emit := func(values []lang.Value) (bool, error) {
		if want > 0 && len(values) != want {
			return false, lang.Refuse("a query has %d columns where %d are wanted", len(values), want)
		}
		return fn(values)
	}
	first, count, err := m.evalLimits(q)
	if err != nil {
		return err
	}
	cut := func(values []lang.Value) (bool, error) {
		if m.predicting {
			return emit(values)
		}
		if first > 0 {
			first--
			return true, nil
		}
		if count == 0 {
			return false, nil
		}
		count--
		more, err := emit(values)
		return more && count != 0, err
	}
	return m.unlessIgnored(m.eachSortedResult(q, cut))
}

// eachSortedResult is like eachResult, but ignores LIMIT and OFFSET and does not check the number of columns.
func (m *machine) eachSortedResult(q *syntax.Query, fn func([]lang.Value) (bool, error)) error {
	order, err := m.searchOrder(q)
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

// evalLimits returns the OFFSET and the LIMIT of q. count is -1 if there is no limit.
func (m *machine) evalLimits(q *syntax.Query) (first, count int, err error) {
	count = -1
	for _, b := range [...]struct {
		x  syntax.Expr
		to *int
	}{{q.Offset, &first}, {q.Limit, &count}} {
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

// sortedRow is a result row with its sort key.
type sortedRow struct{ values, by []lang.Value }

// collectSorted returns the result rows of q, sorted.
func (m *machine) collectSorted(q *syntax.Query, level int) ([]sortedRow, error) {
	var rows []sortedRow
	for part, last := q, (*syntax.Query)(nil); part != nil; part, last = part.Union, part {
		err := m.runSelect(selectRun{Query: part, level: level}, func(values, by []lang.Value) (bool, error) {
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

func (m *machine) orderOf(q *syntax.Query, values []lang.Value) []lang.Value {
	by := make([]lang.Value, len(q.Order))
	for i, o := range q.Order {
		by[i] = values[o.Item]
	}
	return by
}

// selectRun is one execution of a SELECT.
type selectRun struct {
	*syntax.Query
	level int
	order []lang.SortKey // the order in which the ledger returns the only table's rows; nil for key order
}

// runSelect calls fn for each row of one SELECT, with the row's sort key.
func (m *machine) runSelect(q selectRun, fn func(values, by []lang.Value) (bool, error)) error {
	seen := len(m.scopes)
	defer func() { m.scopes = m.scopes[:seen] }()
	give := func() (bool, error) {
		values, err := m.evalItems(q.Query)
		if err != nil {
			return false, err
		}
		if q.order != nil {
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
			v, err := m.evalSpeculative(q.Order[i].X, m.predicting)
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
	_, err := m.join(q, 0, q.Where, give)
	return err
}

// evalItems evaluates the select list of q at the current rows.
func (m *machine) evalItems(q *syntax.Query) ([]lang.Value, error) {
	values := make([]lang.Value, 0, len(q.Items))
	for i := range q.Items {
		it := &q.Items[i]
		if it.X != nil {
			v, err := m.evalSpeculative(it.X, m.predicting)
			if err != nil {
				return nil, err
			}
			values = append(values, v)
			continue
		}
		for s := range m.expandStar(q, it) {
			for c := range s.table.Columns {
				v, err := m.field(s, c)
				if err != nil {
					return nil, err
				}
				values = append(values, v)
			}
		}
	}
	return values, nil
}

// expandStar returns an iterator over the scopes whose columns the item * or TABLE.* selects.
func (m *machine) expandStar(q *syntax.Query, it *syntax.Item) func(func(*scope) bool) {
	return func(yield func(*scope) bool) {
		for i := len(m.scopes) - len(q.From); i < len(m.scopes); i++ {
			if s := &m.scopes[i]; (it.Star == "" || it.Star == s.name) && !yield(s) {
				return
			}
		}
	}
}

// resultNames returns the result columns of q. It returns a refusal if a table that a * selects does not
// exist.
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

// join calls fn for each combination of rows from the tables q.From[i:] that satisfies their ON conditions
// and the remaining WHERE conditions.
func (m *machine) join(q selectRun, i int, where []syntax.Expr, fn func() (bool, error)) (more bool, err error) {
	if i == len(q.From) {
		fits, err := m.evalConjuncts(where)
		if err != nil || fits.Kind() == lang.Bool && !fits.IsTrue() {
			return true, err
		}
		return fn()
	}
	r, err := m.prepareScan(q.From, i, where)
	if err != nil {
		return false, err
	}
	r.search.Order = q.order

	at, found := len(m.scopes), false
	err = m.scanRows(r, q.level, func() (bool, error) {
		fits, err := m.evalConjuncts(r.on)
		if err != nil || fits.Kind() == lang.Bool && !fits.IsTrue() {
			return true, err
		}
		found = true
		more, err = m.join(q, i+1, r.where, fn)
		m.scopes = m.scopes[:at+1]
		return more, err
	})
	if err != nil || found || !r.Left {
		return found && more || !found, err
	}

	m.scopes = append(m.scopes[:at], scope{name: r.Alias, table: r.table, level: q.level})
	more, err = m.join(q, i+1, r.where, fn)
	m.scopes = m.scopes[:at]
	return more, err
}
