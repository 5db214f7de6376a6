package aergosql

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// In the second edition, a search costs as much as if the table had an index for every query. The machine
// passes to the ledger the conditions that compare a column with a known value, and any ordering by plain
// columns. The call is charged only for the rows that are found. docs/reference/aergosql.md has the rules.

// planner works out the [lang.Search] that reads one table of a statement.
type planner struct {
	*machine
	*tableScan
	tables     []scope // the statement's tables
	tableIndex int     // index in tables of the table being planned
	// unread holds the tables whose rows are not known yet: the table being planned and, for WHERE, the
	// tables after it.
	unread []scope
	parts  int // parts of conditions examined so far, for charging

	isAlone     bool // the statement has no other table
	opensTables bool // a condition has a subquery
}

// usage says how a search for a table's rows uses one of the query's conditions.
type usage struct {
	kind     usageKind
	column   int
	relation lang.Relation
	side     int // index of the comparison's side with the known value
	parts    int // parts of the condition examined for this decision

	table *lang.Table // the table for which the decision was made
}

type usageKind uint8

const (
	testedOnRows usageKind = iota
	decidedOnce
	comparesColumn
	boundsColumn
)

// planSearch builds the [lang.Search] that reads the table from[i], and moves as many of the statement's
// conditions as possible into that Search.
func (m *machine) planSearch(r *tableScan, from []source, i int) (err error) {
	p := &r.planner
	*p = planner{machine: m, tableScan: r, tables: p.tables[:0], tableIndex: i, parts: len(from), isAlone: len(from) == 1}
	tables := p.tables
	for _, s := range from {
		if tables, err = m.appendScope(tables, s.Source); err != nil {
			return err
		}
	}

	p.tables, p.unread = tables[:i+1], tables[i:i+1]
	if r.on, err = p.pushDownAll(r.on); err != nil {
		return err
	}
	if !r.Left { // in a LEFT JOIN, WHERE must also see the row of NULLs
		p.tables, p.unread = tables, tables[i:]
		if r.where, err = p.pushDownAll(r.where); err != nil {
			return err
		}
	}

	p.extractKey()
	return m.charge(p.parts / (4 * partsPerStep))
}

func (m *machine) appendScope(scopes []scope, s *syntax.Source) ([]scope, error) {
	t, err := m.openTable(s.Table)
	return append(scopes, scope{name: s.Alias, table: t}), err
}

// pushDownAll moves conditions into the search, in order, and returns the remaining conditions, which must be
// tested on each row.
func (p *planner) pushDownAll(conditions []*condition) (left []*condition, err error) {
	for i := 0; i < len(conditions) && !p.matchesNothing && err == nil; i++ {
		switch c, u := conditions[i], p.usageOf(conditions[i]); u.kind {
		case testedOnRows:
			left = append(left, c)
		case decidedOnce:
			var v lang.Value
			v, err = p.evalCondition(&c.test, p.predicting)
			p.matchesNothing = v.IsKnown() && !v.IsTrue()
		case comparesColumn:
			err = p.add(u.column, u.relation, &c.sides[u.side])
		case boundsColumn:
			if err = p.add(u.column, lang.AtLeast, &c.sides[0]); err == nil {
				err = p.add(u.column, lang.AtMost, &c.sides[1])
			}
		}
	}
	return left, err
}

// usageOf decides how the search can use the condition c. Table definitions are immutable, so a decision that
// depends on one table alone is cached for as long as the ledger returns the same definition of that table.
// The steps that the decision costs are charged even if the decision is cached.
func (p *planner) usageOf(c *condition) usage {
	if had := c.planned.Load(); had != nil && had.table == p.table {
		p.parts += had.parts
		return *had
	}

	before := p.parts
	p.opensTables = false
	u := p.decideUsage(c.tree)
	if p.isAlone && !p.opensTables {
		kept := u
		kept.parts, kept.table = p.parts-before, p.table
		c.planned.Store(&kept)
	}
	return u
}

func (p *planner) decideUsage(x syntax.Expr) usage {
	if p.isKnown(x, nil) {
		return usage{kind: decidedOnce}
	}

	switch x := x.(type) {
	case *syntax.Binary:
		relation, mirrored, ok := relationOf(x.Op)
		if column := p.columnOf(x.X); ok && column >= 0 && p.isKnown(x.Y, nil) {
			return usage{kind: comparesColumn, column: column, relation: relation, side: 1}
		}
		if column := p.columnOf(x.Y); ok && column >= 0 && p.isKnown(x.X, nil) {
			return usage{kind: comparesColumn, column: column, relation: mirrored, side: 0}
		}
	case *syntax.Between:
		if column := p.columnOf(x.X); !x.Not && column >= 0 && p.isKnown(x.Low, nil) && p.isKnown(x.High, nil) {
			return usage{kind: boundsColumn, column: column}
		}
	}
	return usage{kind: testedOnRows}
}

// relationOf returns the relation for a comparison operator, and the relation that holds with the operands
// swapped.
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
func (p *planner) add(column int, relation lang.Relation, r *routine) error {
	v, err := p.eval(r)
	switch {
	case err != nil:
		return err
	case v.Kind() == lang.Null:
		p.matchesNothing = true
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
		if v.Kind() == lang.Number && t.Columns[column].Type != "decimal" {
			if whole, ok := v.Whole(); ok { // match the integer as the row stores it
				v = whole
			}
		}
		s.Key, s.Where = append(s.Key, v), append(s.Where[:at], s.Where[at+1:]...)
	}
	if p.predicting {
		s.Where = slices.DeleteFunc(s.Where, func(c lang.Condition) bool { return !c.Value.IsKnown() })
	}
}

// columnOf returns the index of the column that x refers to in the table being planned. It returns -1 if x is
// not a column of that table, or could also refer to another table.
func (p *planner) columnOf(x syntax.Expr) int {
	c, ok := x.(*syntax.Column)
	if !ok {
		return -1
	}
	p.parts += len(p.tables)
	for i := range p.tables {
		if p.tables[i].has(c) != (i == p.tableIndex) {
			return -1
		}
	}
	return p.tableScan.table.ColumnIndex(c.Name)
}

// isKnown reports whether x can be evaluated before the rows of the table being planned are read. inner holds
// the tables of the subqueries that enclose x within the condition.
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

// isKnownQuery reports whether isKnown is true for every expression in the subquery q.
func (p *planner) isKnownQuery(q *syntax.Query, inner []scope) bool {
	p.opensTables = true
	p.parts += len(q.From)
	var own []scope
	for i := range q.From {
		var err error
		if own, err = p.appendScope(own, &q.From[i]); err != nil {
			return false // the error recurs when the subquery runs
		}
	}

	known := true
	syntax.Each(func(x syntax.Expr) { known = known && p.isKnown(x, inner) }, q.Limit, q.Offset)
	inner = append(own, inner...)
	q.Parts(func(x syntax.Expr) { known = known && p.isKnown(x, inner) })
	return known
}

// has reports whether c refers to the scope's table: c is qualified with the scope's name, or is unqualified
// and names one of the table's columns.
func (s *scope) has(c *syntax.Column) bool {
	return c.Table == s.name || c.Table == "" && s.table.ColumnIndex(c.Name) >= 0
}

// searchOrder returns the order in which the ledger must return rows so that the query's result needs no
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

// extremeOrder returns, for a query that computes only the min or max of a column, the order in which the
// first non-NULL value is the result. It returns nil for other queries.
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

// plainColumn returns the sort key for x if x is a column of the query's only table, and otherwise nil.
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
