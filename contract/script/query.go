package script

import (
	"slices"

	"aergo/contract/engine"
)

// A query reads the tables in the order in which they are written, each row by row in the order of its keys. Which rows
// it looks at is part of the language: those whose key begins with what the conditions set equal to something known.
// Groups, and what DISTINCT and UNION leave, come in the order of their values; rows that ORDER BY finds equal stay as
// they came.

// maxSorted bounds the rows that a query keeps, to sort or to group them.
const maxSorted = 1 << 20

// each calls fn for the rows of an answer, until it returns false. want is how many columns there have to be, 0 for any.
func (m *machine) each(q *query, want int, fn func([]Value) (bool, error)) error {
	level := 1
	if n := len(m.scopes); n > 0 {
		level = m.scopes[n-1].level + 1
	}
	emit := func(values []Value) (bool, error) {
		if want > 0 && len(values) != want {
			return false, refuse("a query has %d columns where %d are wanted", len(values), want)
		}
		return fn(values)
	}
	first, count, err := m.bounds(q)
	if err != nil {
		return err
	}
	cut := func(values []Value) (bool, error) {
		if m.foresees {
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
	if !q.distinct && q.union == nil && len(q.order) == 0 {
		return m.selected(q, level, func(values, _ []Value) (bool, error) { return cut(values) })
	}
	rows, err := m.gathered(q, level)
	if err != nil {
		return err
	}
	for _, r := range rows {
		if more, err := cut(r.values); err != nil || !more {
			return err
		}
	}
	return nil
}

// bounds returns how many rows of an answer are passed over, and how many follow: -1 for all.
func (m *machine) bounds(q *query) (first, count int, err error) {
	count = -1
	for _, b := range [...]struct {
		x  expr
		to *int
	}{{q.offset, &first}, {q.limit, &count}} {
		if b.x == nil {
			continue
		}
		v, err := b.x.eval(m)
		if err != nil {
			return 0, 0, err
		}
		if v.Kind() == unknown {
			continue
		}
		n, ok := v.Int(0, maxSorted)
		if !ok {
			return 0, 0, refuse("LIMIT and OFFSET take a number of rows, and not %.40s", v)
		}
		*b.to = n
	}
	return first, count, nil
}

// sortedRow is a row of an answer with what it is sorted by.
type sortedRow struct{ values, by []Value }

// gathered returns the rows of an answer, sorted.
func (m *machine) gathered(q *query, level int) ([]sortedRow, error) {
	var rows []sortedRow
	for part, last := q, (*query)(nil); part != nil; part, last = part.union, part {
		err := m.selected(part, level, func(values, by []Value) (bool, error) {
			if len(rows) > 0 && len(values) != len(rows[0].values) {
				return false, refuse("UNION joins answers of %d and of %d columns", len(rows[0].values), len(values))
			}
			if len(rows) == maxSorted {
				return false, refuse("a query sorts more than %d rows", maxSorted)
			}
			if q.union != nil {
				by = m.orderOf(q, values)
			}
			rows = append(rows, sortedRow{values, by})
			return true, m.spend(len(values))
		})
		if err != nil {
			return nil, err
		}
		if part.distinct || last != nil && !last.all {
			slices.SortStableFunc(rows, func(a, b sortedRow) int { return engine.CompareAll(a.values, b.values) })
			rows = slices.CompactFunc(rows, func(a, b sortedRow) bool { return engine.CompareAll(a.values, b.values) == 0 })
		}
	}
	if len(q.order) > 0 {
		slices.SortStableFunc(rows, func(a, b sortedRow) int {
			for i := range q.order {
				c := engine.Compare(a.by[i], b.by[i])
				if q.order[i].descending {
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

func (m *machine) orderOf(q *query, values []Value) []Value {
	by := make([]Value, len(q.order))
	for i, o := range q.order {
		by[i] = values[o.item]
	}
	return by
}

// selected calls fn for the rows of one SELECT, each with what it is to be sorted by.
func (m *machine) selected(q *query, level int, fn func(values, by []Value) (bool, error)) error {
	seen := len(m.scopes)
	defer func() { m.scopes = m.scopes[:seen] }()
	give := func() (bool, error) {
		values, err := m.answer(q)
		if err != nil {
			return false, err
		}
		var by []Value
		for i := range q.order {
			if o := &q.order[i]; o.item >= 0 {
				by = append(by, values[o.item])
				continue
			}
			if q.union != nil {
				break
			}
			v, err := m.perhaps(q.order[i].x, m.foresees)
			if err != nil {
				return false, err
			}
			by = append(by, v)
		}
		return fn(values, by)
	}
	if len(q.group)+len(q.aggregates) > 0 {
		return m.grouped(q, level, give)
	}
	_, err := m.join(q, 0, level, give)
	return err
}

// answer evaluates the columns of an answer at the present rows.
func (m *machine) answer(q *query) ([]Value, error) {
	values := make([]Value, 0, len(q.items))
	for i := range q.items {
		it := &q.items[i]
		if it.x != nil {
			v, err := m.perhaps(it.x, m.foresees)
			if err != nil {
				return nil, err
			}
			values = append(values, v)
			continue
		}
		for s := range m.starred(q, it) {
			for c := range s.table.Columns {
				v := Value{}
				if s.row != nil {
					var err error
					if v, err = s.row.Value(c); err != nil {
						return nil, err
					}
				}
				values = append(values, v)
			}
		}
	}
	return values, nil
}

// starred returns the tables whose columns an item stands for.
func (m *machine) starred(q *query, it *item) func(func(*scope) bool) {
	return func(yield func(*scope) bool) {
		for i := len(m.scopes) - len(q.from); i < len(m.scopes); i++ {
			if s := &m.scopes[i]; (it.star == "" || it.star == s.name) && !yield(s) {
				return
			}
		}
	}
}

// names returns the names of an answer's columns. The tables of the query are there.
func (m *machine) names(q *query) ([]engine.Column, error) {
	var out []engine.Column
	for i := range q.items {
		it := &q.items[i]
		if it.x != nil {
			out = append(out, engine.Column{Name: it.name})
			continue
		}
		for _, s := range q.from {
			if it.star != "" && it.star != s.alias {
				continue
			}
			t, err := m.table(s.table)
			if err != nil {
				return nil, err
			}
			out = append(out, t.Columns...)
		}
	}
	return out, nil
}

// join calls fn for each combination of rows of the tables from the i-th on that meets the conditions.
func (m *machine) join(q *query, i, level int, fn func() (bool, error)) (more bool, err error) {
	if i == len(q.from) {
		fits, err := m.allHold(q.where)
		if err != nil || fits.Kind() == Bool && !fits.IsTrue() {
			return true, err
		}
		return fn()
	}
	s := &q.from[i]
	t, err := m.table(s.table)
	if err != nil {
		return false, err
	}
	conditions := s.on
	if !s.left {
		conditions = slices.Concat(s.on, q.where)
	}
	at, found := len(m.scopes), false
	err = m.rows(t, s.alias, level, conditions, func() (bool, error) {
		fits, err := m.allHold(s.on)
		if err != nil || fits.Kind() == Bool && !fits.IsTrue() {
			return true, err
		}
		found = true
		more, err = m.join(q, i+1, level, fn)
		m.scopes = m.scopes[:at+1]
		return more, err
	})
	if err != nil || found || !s.left {
		return found && more || !found, err
	}
	m.scopes = append(m.scopes[:at], scope{name: s.alias, table: t, level: level})
	more, err = m.join(q, i+1, level, fn)
	m.scopes = m.scopes[:at]
	return more, err
}

// rows calls fn at each row of a table that the conditions may hold for, as the last of the scopes.
func (m *machine) rows(t *engine.Table, name string, level int, conditions []expr, fn func() (bool, error)) error {
	key, none, err := m.keyOf(t, name, conditions)
	if err != nil || none {
		return err
	}
	at := len(m.scopes)
	m.scopes = append(m.scopes, scope{name: name, table: t, level: level})
	defer func() { m.scopes = m.scopes[:at] }()
	visit := func(row engine.Row) (bool, error) {
		if err := m.spend(stepsRow); err != nil {
			return false, err
		}
		m.scopes[at].row = row
		return fn()
	}
	if len(key) < len(t.Key) {
		if err := m.ledger.Rows(t, engine.Search{Key: key}, visit); err != nil || !m.foresees {
			return err
		}
	} else {
		row, err := m.ledger.Row(t, key)
		if err != nil || row == nil && !m.foresees {
			return errorsOr(err, m.spend(stepsRow))
		}
		if !m.foresees {
			_, err = visit(row)
			return err
		}
	}
	_, err = visit(engine.Foreseen{Table: t, Key: key})
	return err
}

func errorsOr(err, otherwise error) error {
	if err != nil {
		return err
	}
	return otherwise
}

// keyOf returns what the conditions set the first columns of a table's key to. none says that no row can meet them.
func (m *machine) keyOf(t *engine.Table, name string, conditions []expr) (key []Value, none bool, err error) {
	for _, column := range t.Key {
		var to expr
		for _, x := range conditions {
			if b, ok := x.(*binary); ok && b.op == "=" {
				switch {
				case isColumn(b.x, name, column) && m.knows(b.y, t, name):
					to = b.y
				case isColumn(b.y, name, column) && m.knows(b.x, t, name):
					to = b.x
				}
			}
			if to != nil {
				break
			}
		}
		if to == nil {
			return key, false, nil
		}
		v, err := to.eval(m)
		switch {
		case err != nil:
			return nil, false, err
		case v.Kind() == unknown:
			return key, false, nil
		case v.Kind() == Null:
			return nil, true, nil
		}
		if err := compares(&t.Columns[t.Place(column)], v); err != nil {
			return nil, false, err
		}
		key = append(key, v)
	}
	return key, false, nil
}

// kinds are those of the values in columns of a type.
var kinds = map[string]engine.Kind{"text": Text, "integer": Number, "decimal": Number, "bool": Bool, "bytes": Bytes, "list": List}

// compares refuses a value that a column has none to compare with.
func compares(c *engine.Column, v Value) error {
	if kind, typed := kinds[c.Type]; typed && v.Kind() != kind {
		return refuse("column %s holds %s, which cannot be compared with %s: %.40s", c.Name, kind, v.Kind(), v)
	}
	return nil
}

// isColumn says whether an expression is a column of a table.
func isColumn(x expr, name, column string) bool {
	c, ok := x.(*columnRef)
	return ok && c.name == column && (c.table == name || c.table == "")
}

// knows says whether an expression has a value before the rows of a table are read: it asks for no column of it, nor of
// one that is read later, and holds no query.
func (m *machine) knows(x expr, t *engine.Table, name string) bool {
	known := true
	var walk func(expr)
	walk = func(x expr) {
		switch x := x.(type) {
		case *scalar, *exists, *aggregate:
			known = false
		case *inList:
			known = known && x.query == nil
		case *columnRef:
			known = known && x.table != name && (x.table != "" || t.Place(x.name) < 0) && slices.ContainsFunc(m.scopes, func(s scope) bool {
				return x.table == s.name || x.table == "" && !s.partial && s.table.Place(x.name) >= 0
			})
		}
		x.parts(walk)
	}
	walk(x)
	return known
}
