package sqlquery

import (
	"errors"
	"slices"

	"aergo/ops/columnar"
	"aergo/sql/dialect"
	"aergo/table/value"
)

// A join that returns many rows spends most of its time passing single values to SQLite and back. So if it
// only scans one table and looks up the rows of the others by key, as in
//
//	SELECT o.id, c.name FROM orders o JOIN customers c ON c.id = o.customer WHERE o.quantity > 5
//
// package columnar runs it in batches. SQLite still checks the statement and chooses the order of the tables,
// so the rows and their order are the same. At the first value that does not have its column's type, the
// batch join stops, and the query is retried in SQLite.

// minBatchJoinRows is the shortest scan for which it is worth asking SQLite for its plan.
const minBatchJoinRows = 1000

// batchJoinPlanner turns a dialect.Join into a columnar.Join.
type batchJoinPlanner struct {
	*dialect.Join
	plans []*plan // in join order
	order []int   // the index in Tables of each plan's table
}

// planBatchJoin returns a plan that runs a query's join in package columnar, on many rows at a time, or nil
// if the query cannot run that way.
func (s *Session) planBatchJoin(q *dialect.Query) (*columnar.Join, error) {
	if q.Join == nil || s.avoidsBatchJoin || !s.hasLargeTable() {
		return nil, nil
	}
	b := &batchJoinPlanner{Join: q.Join}
	if !b.readPlans(s, q.Text) {
		return nil, nil
	}

	first := b.plans[0]
	if first.hasVaryingKey() || first.isPoint() || first.index != nil || first.groupBy >= 0 || b.Tables[b.order[0]].IsLeft {
		return nil, nil
	}
	from, to, _ := (&rowsCursor{table: first.table, plan: first}).keyRange(nil)
	if to != nil && string(from) >= string(to) {
		return nil, nil
	}
	if n, err := first.table.rows.Count(s.ctx, from, to); err != nil || n < s.minJoinRows {
		return nil, err
	}

	join, where, ok := b.describe()
	if !ok {
		return nil, nil
	}
	for _, p := range b.plans {
		s.noteRead(p, p.table.ref.revision)
	}
	for i, p := range b.plans[1:] {
		join.Lookups[i].Reader = p.table.data.NewReader(s.ctx, p.fields)
	}
	join.First, join.MaxBytes = first.table.data.NewReader(s.ctx, first.fields), int(s.memoryBytes)/2
	join.First.Range(from, to, first.backwards, where)
	return join, nil
}

func (s *Session) hasLargeTable() bool {
	for _, t := range s.tables {
		if t.count >= s.minJoinRows {
			return true
		}
	}
	return false
}

// readPlans asks SQLite how it would run the query, and reports whether SQLite would do nothing but read each
// table. That is false, for example, if SQLite would have to sort the rows for an ORDER BY.
func (b *batchJoinPlanner) readPlans(s *Session, text string) bool {
	st, _, err := s.conn.Prepare("EXPLAIN QUERY PLAN " + text)
	if err != nil {
		return false
	}
	defer func() { _ = st.Close() }() // only repeats the error of Step

	for st.Step() {
		name, p := s.parsePlanLine(st.ColumnText(3))
		i := slices.IndexFunc(b.Tables, func(t dialect.JoinTable) bool { return t.Name == name })
		if p == nil || i < 0 || slices.Contains(b.order, i) {
			return false
		}
		if t := p.table; t.candidateKeys != nil || t.measures != nil || p.revision >= 0 || len(t.literalTerms) != len(b.Tables[i].Conditions) {
			return false
		}
		b.plans, b.order = append(b.plans, p), append(b.order, i)
	}
	return st.Err() == nil && len(b.plans) == len(b.Tables)
}

// describe builds the [columnar.Join], still without readers for its tables, and returns it with the
// conditions on its first table. It adds the fields that the join needs to each table's plan in b.plans.
func (b *batchJoinPlanner) describe() (join *columnar.Join, where []columnar.Condition, ok bool) {
	join = &columnar.Join{}
	for _, c := range b.Columns {
		field, ok := b.addField(c)
		if !ok {
			return nil, nil, false
		}
		join.Columns = append(join.Columns, field)
	}

	keyParts := 0
	for at := 1; at < len(b.plans); at++ {
		l, ok := b.describeLookup(at)
		if !ok {
			return nil, nil, false
		}
		join.Lookups = append(join.Lookups, l)
		keyParts += len(l.Key)
	}
	where, ok = b.conditions(0)
	return join, where, ok && keyParts == len(b.Equalities) // every equality must be used by a key part
}

// describeLookup returns the lookup for the table at a position of the join. It returns false unless each
// part of the table's key equals a column of an earlier table.
func (b *batchJoinPlanner) describeLookup(at int) (l columnar.Lookup, ok bool) {
	t, table := b.plans[at].table, b.order[at]
	left := -1
	if b.Tables[table].IsLeft {
		left = table
	}

	for _, part := range t.keys {
		c := &t.columns[part]
		other, ok := b.findEqual(dialect.JoinColumn{Table: table, Name: c.name}, left, b.order[:at])
		if !ok || !c.isCopied() {
			return l, false
		}
		field, ok := b.addField(other)
		if !ok {
			return l, false
		}
		l.Key = append(l.Key, field)
	}

	l.Count = t.count
	l.IsOptional = left >= 0 && len(t.literalTerms) == 0 // the NULLs of an unmatched row would fail any condition
	l.Where, ok = b.conditions(at)
	return l, ok
}

// findEqual looks for a join condition that equates c with a column of one of the given tables, and returns
// that column. It considers only the conditions of the LEFT JOIN of the table with the index left or, if left
// is -1, the conditions that hold for every result row.
func (b *batchJoinPlanner) findEqual(c dialect.JoinColumn, left int, tables []int) (dialect.JoinColumn, bool) {
	for _, e := range b.Equalities {
		if side := slices.Index(e.Sides[:], c); side >= 0 && e.Left == left && slices.Contains(tables, e.Sides[1-side].Table) {
			return e.Sides[1-side], true
		}
	}
	return dialect.JoinColumn{}, false
}

// conditions returns the statement's conditions on the table at a position of the join.
func (b *batchJoinPlanner) conditions(at int) (where []columnar.Condition, ok bool) {
	p := b.plans[at]
	for _, k := range p.table.literalTerms {
		c := &p.table.columns[k.column]
		condition, ok, _ := k.condition(c, nil) // only lists can fail
		if !ok || c.exceptions != nil || c.key >= 0 && !c.isCopied() {
			return nil, false
		}
		condition.Column = p.addField(k.column)
		where = append(where, condition)
	}
	return where, true
}

// addField adds a column to the fields that its table's plan reads. It returns false if the column's values
// cannot be copied into the result unchanged.
func (b *batchJoinPlanner) addField(c dialect.JoinColumn) (columnar.JoinColumn, bool) {
	at := slices.Index(b.order, c.Table)
	p := b.plans[at]
	column := p.table.columnIndex(c.Name)
	if column < 0 || !p.table.columns[column].isCopied() {
		return columnar.JoinColumn{}, false
	}
	return columnar.JoinColumn{Table: at, Field: p.addField(column)}, true
}

// isCopied reports whether the values that fit the column would pass through SQLite unchanged, so that they
// can be copied directly.
func (c *column) isCopied() bool {
	switch c.typ {
	case value.TypeInteger, value.TypeText:
		return c.exceptions == nil && c.read.Type == c.typ
	case value.TypeDecimal, value.TypeBool, value.TypeDate, value.TypeTime: // keys store these types as text
		return c.exceptions == nil && c.read.Type == c.typ && c.key < 0
	}
	return false
}

// runBatchJoin passes the rows of a join on to the caller.
func (s *Session) runBatchJoin(join *columnar.Join, p *progress) error {
	p.begin(true)
	err := join.Each(p.add)
	if errors.Is(err, columnar.ErrNoJoin) {
		s.needsRetry, s.avoidsBatchJoin = true, true
		return errRetry
	}
	if err != nil {
		return err
	}
	return p.end()
}
