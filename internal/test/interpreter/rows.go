package interpreter

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// tableScan describes how a statement reads one of its tables.
type tableScan struct {
	*syntax.Source
	table   *lang.Table
	search  lang.Search
	isEmpty bool // no row can satisfy the conditions
	// on and where are the conditions that the search does not enforce, which are checked for each row.
	on, where []syntax.Expr
}

// prepareScan plans the scan of from[i], given the current rows of the tables before it.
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
	r.search.Key, r.isEmpty, err = m.keyOf(t, r.Alias, conditions)
	return r, err
}

// scanRows calls fn for each row that the search finds, until fn returns false. During each call the row is
// in the last element of m.scopes, where column names are looked up.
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
	case r.isEmpty:
	case isByKey:
		err = m.rowByKey(r, visit)
	default:
		err = m.ledger.Rows(r.table, r.search, visit)
	}
	if err == nil && m.predicting && !r.isEmpty {
		_, err = visit(m.placeholderRow(r))
	}

	if err == nil && !isFound && (m.isSecondEdition() || isByKey && !r.isEmpty) {
		err = m.charge(stepsRow)
	}
	return m.unlessIgnored(err)
}

// rowByKey is like Ledger.Rows for a search that specifies the full key.
func (m *machine) rowByKey(r *tableScan, fn func(lang.Row) (bool, error)) error {
	row, err := m.ledger.Row(r.table, r.search.Key)
	if err != nil && !m.isSecondEdition() {
		_ = m.charge(stepsRow) // the row's error takes precedence
	}
	if err != nil || row == nil || m.predicting {
		return err
	}

	for _, c := range r.search.Where {
		v, err := row.Value(c.Column)
		if err != nil && refusalOf(err) == nil {
			return err
		}
		if err != nil || !c.IsMetBy(v) { // as in a search, an unreadable value satisfies no condition
			return nil
		}
	}
	_, err = fn(row)
	return err
}

// placeholderRow returns the row that stands for every row that a search may find, while the interpreter
// predicts which rows a call will access.
func (m *machine) placeholderRow(r *tableScan) lang.Row {
	if m.cautious && r.Left { // the row may also be the all-NULL row of a LEFT JOIN
		return lang.PredictedRow{Table: r.table}
	}
	return lang.PredictedRow{Table: r.table, Key: r.search.Key}
}

// checkComparable refuses v if its kind differs from the declared type of column c.
func checkComparable(c *lang.Column, v lang.Value) error {
	if kind, typed := syntax.KindOf(c.Type); typed && v.Kind() != kind {
		return lang.Refuse("column %s holds %s, which cannot be compared with %s: %.40s", c.Name, kind, v.Kind(), v)
	}
	return nil
}
