package interpreter

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// In the second edition, a query reads a table as if the table had every possible index. The interpreter
// passes to the ledger the conditions that compare a column with a known value, and any ordering by plain
// columns. The call is charged only for the rows that are found. docs/reference/aergosql.md has the rules.

// planner decides which of a statement's conditions are used to search for the rows of one of its tables.
type planner struct {
	*machine
	*tableScan
	tables []scope // the tables of the statement
	index  int     // the position of this table in tables
	// unread are the tables whose rows are not known yet: the table being searched and, for conditions of the
	// WHERE clause, the tables that follow it in the FROM clause.
	unread []scope
	parts  int // the number of expression nodes visited, for charging
}

// planSearch moves as many conditions on the table from[i] as possible into the search by which r finds that
// table's rows.
func (m *machine) planSearch(r *tableScan, from []syntax.Source, i int) error {
	p := &planner{machine: m, tableScan: r, index: i}
	tables, err := p.scopesOf(from)
	if err != nil {
		return err
	}

	p.tables, p.unread = tables[:i+1], tables[i:i+1]
	if r.on, err = p.pushDownAll(r.on); err != nil {
		return err
	}
	if !r.Left { // for a LEFT JOIN, WHERE must also see the all-NULL row
		p.tables, p.unread = tables, tables[i:]
		if r.where, err = p.pushDownAll(r.where); err != nil {
			return err
		}
	}

	p.extractKey()
	return m.charge(p.parts / (4 * partsPerStep))
}

func (p *planner) scopesOf(from []syntax.Source) ([]scope, error) {
	p.parts += len(from)
	scopes := make([]scope, len(from))
	for i := range from {
		t, err := p.machine.openTable(from[i].Table)
		if err != nil {
			return nil, err
		}
		scopes[i] = scope{name: from[i].Alias, table: t}
	}
	return scopes, nil
}

// pushDownAll pushes down conditions in order, and returns the rest, which must be checked for each row.
func (p *planner) pushDownAll(conditions []syntax.Expr) (left []syntax.Expr, err error) {
	for _, x := range conditions {
		if p.isEmpty {
			break
		}
		isTaken, err := p.pushDown(x)
		if err != nil {
			return nil, err
		}
		if !isTaken {
			left = append(left, x)
		}
	}
	return left, nil
}

// pushDown handles the condition x if it can, and reports whether it did. It evaluates a condition that does
// not depend on the row, and adds a comparison to the search.
func (p *planner) pushDown(x syntax.Expr) (isTaken bool, err error) {
	if p.isKnown(x, nil) {
		v, err := p.evalCondition(x, p.predicting)
		p.isEmpty = v.IsKnown() && !v.IsTrue()
		return true, err
	}

	switch x := x.(type) {
	case *syntax.Binary:
		relation, mirrored, ok := relationOf(x.Op)
		if column := p.columnOf(x.X); ok && column >= 0 && p.isKnown(x.Y, nil) {
			return true, p.add(column, relation, x.Y)
		}
		if column := p.columnOf(x.Y); ok && column >= 0 && p.isKnown(x.X, nil) {
			return true, p.add(column, mirrored, x.X)
		}
	case *syntax.Between:
		if column := p.columnOf(x.X); !x.Not && column >= 0 && p.isKnown(x.Low, nil) && p.isKnown(x.High, nil) {
			if err := p.add(column, lang.AtLeast, x.Low); err != nil {
				return true, err
			}
			return true, p.add(column, lang.AtMost, x.High)
		}
	}
	return false, nil
}

// relationOf returns the relation for a comparison operator, and the relation with the operands swapped.
func relationOf(op string) (relation, mirrored lang.Relation, ok bool) {
	switch op {
	case "=":
		return lang.Equal, lang.Equal, true
	case "<":
		return lang.Less, lang.Greater, true
	case "<=":
		return lang.AtMost, lang.AtLeast, true
	case ">":
		return lang.Greater, lang.Less, true
	case ">=":
		return lang.AtLeast, lang.AtMost, true
	}
	return 0, 0, false
}

// add adds a comparison to the search.
func (p *planner) add(column int, relation lang.Relation, x syntax.Expr) error {
	v, err := p.eval(x)
	switch {
	case err != nil:
		return err
	case v.Kind() == lang.Null:
		p.isEmpty = true
		return nil
	case v.IsKnown():
		if err = checkComparable(&p.tableScan.table.Columns[column], v); err == nil && relation != lang.Equal {
			err = checkOrdered(v)
		}
	}
	if p.ignoresRefusal(err) { // an earlier condition may have ended the search
		v, err = lang.OfUnknown(), nil
	}
	if err != nil {
		return err
	}

	p.search.Where = append(p.search.Where, lang.Condition{Column: column, Relation: relation, Value: v})
	return p.chargeText(v)
}

// extractKey moves the first equality on each leading key column from the search's conditions to its key.
func (p *planner) extractKey() {
	s, t := &p.search, p.tableScan.table
	for _, name := range t.Key {
		column := t.ColumnIndex(name)
		at := slices.IndexFunc(s.Where, func(c lang.Condition) bool { return c.Column == column && c.Relation == lang.Equal })
		if at < 0 || !s.Where[at].Value.IsKnown() {
			break
		}

		v := s.Where[at].Value
		if whole, ok := v.Whole(); ok && t.Columns[column].Type != "decimal" { // use the form in which the row stores it
			v = whole
		}
		s.Key, s.Where = append(s.Key, v), slices.Delete(s.Where, at, at+1)
	}
	s.Where = slices.DeleteFunc(s.Where, func(c lang.Condition) bool { return !c.Value.IsKnown() })
}

// columnOf returns the index of the column of this table that x refers to. It returns -1 if x is not such a
// column, or if x could refer to another table.
func (p *planner) columnOf(x syntax.Expr) int {
	c, ok := x.(*syntax.Column)
	if !ok {
		return -1
	}
	p.parts += len(p.tables)
	for i := range p.tables {
		if p.tables[i].has(c) != (i == p.index) {
			return -1
		}
	}
	return p.tableScan.table.ColumnIndex(c.Name)
}

// isKnown reports whether x can be evaluated before the rows of this table are read. If x is inside
// subqueries of the condition, inner lists the tables of these subqueries.
func (p *planner) isKnown(x syntax.Expr, inner []scope) bool {
	p.parts++
	switch x := x.(type) {
	case *syntax.Column:
		has := func(s scope) bool { return s.has(x) }
		p.parts += len(inner) + len(p.unread)
		return slices.ContainsFunc(inner, has) || !slices.ContainsFunc(p.unread, has)
	case *syntax.Aggregate:
		if inner == nil {
			return false
		}
	}

	known := true
	x.Parts(func(part syntax.Expr) { known = known && p.isKnown(part, inner) })
	for q := syntax.QueryOf(x); q != nil && known; q = q.Union {
		known = p.isKnownQuery(q, inner)
	}
	return known
}

// isKnownQuery is like [planner.isKnown], for one SELECT: it reports whether all expressions of q can be
// evaluated before the rows of the searched table are read.
func (p *planner) isKnownQuery(q *syntax.Query, inner []scope) bool {
	own, err := p.scopesOf(q.From)
	if err != nil {
		return false // the error recurs when the query runs
	}

	known := true
	syntax.Each(func(x syntax.Expr) { known = known && p.isKnown(x, inner) }, q.Limit, q.Offset)
	inner = append(own, inner...)
	q.Parts(func(x syntax.Expr) { known = known && p.isKnown(x, inner) })
	return known
}

// has reports whether c is qualified with the name of s, or is unqualified and names a column of its table.
func (s *scope) has(c *syntax.Column) bool {
	return c.Table == s.name || c.Table == "" && s.table.ColumnIndex(c.Name) >= 0
}

// searchOrder returns the order in which the ledger must return rows so that the result of q needs no
// sorting. It returns nil if there is no such order.
func (m *machine) searchOrder(q *syntax.Query) ([]lang.SortKey, error) {
	isPlain := len(q.From) == 1 && !q.Distinct && q.Union == nil && len(q.Group)+len(q.Aggregates) == 0
	if !m.isSecondEdition() || !isPlain || len(q.Order) == 0 {
		return nil, nil
	}

	order := make([]lang.SortKey, len(q.Order))
	for i, o := range q.Order {
		if o.Item >= 0 {
			o.X = q.Items[o.Item].X
		}
		column, err := m.plainColumn(q, o.X)
		if err != nil || column == nil {
			return nil, err
		}
		column.Descending = o.Descending
		order[i] = *column
	}
	return order, m.charge(len(order))
}

// extremeOrder returns, for a query for the min or max of a column, the order in which the first non-NULL row
// gives the result. It returns nil for other queries.
func (m *machine) extremeOrder(q *syntax.Query) ([]lang.SortKey, error) {
	if !m.isSecondEdition() || len(q.From) != 1 || len(q.Group) > 0 || len(q.Aggregates) != 1 {
		return nil, nil
	}
	a := q.Aggregates[0]
	if a.Name != "min" && a.Name != "max" {
		return nil, nil
	}

	column, err := m.plainColumn(q, a.Arg)
	if err != nil || column == nil {
		return nil, err
	}
	column.Descending = a.Name == "max"
	return []lang.SortKey{*column}, nil
}

// plainColumn returns the sort key for x if x is a column of the only table of q, and otherwise nil.
func (m *machine) plainColumn(q *syntax.Query, x syntax.Expr) (*lang.SortKey, error) {
	c, ok := x.(*syntax.Column)
	if !ok || c.Table != "" && c.Table != q.From[0].Alias {
		return nil, nil
	}
	t, err := m.openTable(q.From[0].Table)
	if err != nil || t.ColumnIndex(c.Name) < 0 {
		return nil, err
	}
	return &lang.SortKey{Column: t.ColumnIndex(c.Name)}, nil
}
