package interpreter

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// tableScan describes how a statement reads one of its tables.
type tableScan struct {
	*syntax.Source
	table  *lang.Table
	search lang.Search
	isVain bool // no row can meet the conditions
	// on and where are the conditions that the search does not see to.
	on, where []syntax.Expr
}

// prepareScan finds out how the i-th of some tables is read, at the present rows of those before it.
func (m *machine) prepareScan(from []syntax.Source, i int, where []syntax.Expr) (*tableScan, error) {
	t, err := m.openTable(from[i].Table)
	if err != nil {
		return nil, err
	}
	r := &tableScan{Source: &from[i], table: t, on: from[i].On, where: where}
	if m.isSecondEdition() {
		return r, m.planSearch(r, from, i)
	}

	conditions := r.on
	if !r.Left {
		conditions = slices.Concat(r.on, where)
	}
	r.search.Key, r.isVain, err = m.keyOf(t, r.Alias, conditions)
	return r, err
}

// scanRows calls fn at each row that a search finds, as the last of the scopes, until it returns false.
func (m *machine) scanRows(r *tableScan, level int, fn func() (bool, error)) error {
	at, isFound := len(m.scopes), false
	m.scopes = append(m.scopes, scope{name: r.Alias, table: r.table, level: level})
	defer func() { m.scopes = m.scopes[:at] }()
	visit := func(row lang.Row) (bool, error) {
		if err := m.charge(stepsRow); err != nil {
			return false, err
		}
		m.scopes[at].row, isFound = row, true
		return fn()
	}

	isByKey := len(r.search.Key) == len(r.table.Key)
	var err error
	switch {
	case r.isVain:
	case isByKey:
		err = m.rowByKey(r, visit)
	default:
		err = m.ledger.Rows(r.table, r.search, visit)
	}
	if err == nil && m.predicting && !r.isVain {
		_, err = visit(m.placeholderRow(r))
	}

	if err == nil && !isFound && (m.isSecondEdition() || isByKey && !r.isVain) {
		err = m.charge(stepsRow)
	}
	return m.unlessIgnored(err)
}

// rowByKey is Ledger.Rows for a search that has the whole key.
func (m *machine) rowByKey(r *tableScan, fn func(lang.Row) (bool, error)) error {
	row, err := m.ledger.Row(r.table, r.search.Key)
	if err != nil && !m.isSecondEdition() {
		_ = m.charge(stepsRow) // the error comes first
	}
	if err != nil || row == nil || m.predicting {
		return err
	}

	for _, c := range r.search.Where {
		v, err := row.Value(c.Column)
		if err != nil && refusalOf(err) == nil {
			return err
		}
		if err != nil || !c.IsMetBy(v) { // as in a search, what no program can look at meets no condition
			return nil
		}
	}
	_, err = fn(row)
	return err
}

// placeholderRow returns the row that represents, during prediction, every row that a search may find.
func (m *machine) placeholderRow(r *tableScan) lang.Row {
	if m.cautious && r.Left { // and for none, where all is NULL
		return lang.PredictedRow{Table: r.table}
	}
	return lang.PredictedRow{Table: r.table, Key: r.search.Key}
}

// checkComparable refuses a value that a column has none to compare with.
func checkComparable(c *lang.Column, v lang.Value) error {
	if kind, typed := syntax.KindOf(c.Type); typed && v.Kind() != kind {
		return lang.Refuse("column %s holds %s, which cannot be compared with %s: %.40s", c.Name, kind, v.Kind(), v)
	}
	return nil
}
