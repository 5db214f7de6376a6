package aergosql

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
	on, where []*condition
	// isJoined is set once a row has met ON, and isStopped if no further rows are wanted.
	isJoined, isStopped bool

	// These are kept here for their memory.
	planner planner
	changes []rowChange
}

// newScan returns a scan of a table, with the memory of a finished one if there is any.
func (m *machine) newScan(s *source, t *lang.Table, where []*condition) *tableScan {
	var r *tableScan
	if n := len(m.spareScans); n > 0 {
		r, m.spareScans = m.spareScans[n-1], m.spareScans[:n-1]
	} else {
		r = new(tableScan)
	}
	r.Source, r.table = s.Source, t
	r.isVain, r.isJoined, r.isStopped = false, false, false
	r.search = lang.Search{Key: r.search.Key[:0], Where: r.search.Where[:0]}
	r.on, r.where = s.on, where
	return r
}

// endScan keeps the memory of a scan that is no longer used.
func (m *machine) endScan(r *tableScan) { m.spareScans = append(m.spareScans, r) }

// prepareScan finds out how the i-th of some tables is read, at the present rows of those before it.
func (m *machine) prepareScan(from []source, i int, where []*condition) (*tableScan, error) {
	t, err := m.openTable(from[i].Table)
	if err != nil {
		return nil, err
	}
	r := m.newScan(&from[i], t, where)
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
	at := len(m.scopes)
	m.scopes = append(m.scopes, scope{name: r.Alias, table: r.table, level: level})

	isByKey := len(r.search.Key) == len(r.table.Key)
	var row lang.Row
	var err error
	switch {
	case r.isVain:
	case isByKey:
		row, err = m.rowByKey(r)
	default:
		err = m.ledger.Rows(r.table, r.search, func(row lang.Row) (bool, error) { return m.visitRow(at, row, fn) })
	}
	if m.predicting && !r.isVain {
		row = m.placeholderRow(r)
	}
	if err == nil && row != nil {
		_, err = m.visitRow(at, row, fn)
	}

	if err == nil && m.scopes[at].row == nil && (m.isSecondEdition() || isByKey && !r.isVain) {
		err = m.charge(stepsRow)
	}
	m.scopes = m.scopes[:at]
	return m.unlessIgnored(err)
}

// visitRow moves a scope to a row that a search has found, and calls fn.
func (m *machine) visitRow(scope int, row lang.Row, fn func() (bool, error)) (bool, error) {
	if err := m.charge(stepsRow); err != nil {
		return false, err
	}
	m.scopes[scope].row = row
	return fn()
}

// rowByKey returns the row that a search with the whole key finds, or nil.
func (m *machine) rowByKey(r *tableScan) (lang.Row, error) {
	row, err := m.ledger.Row(r.table, r.search.Key)
	if err != nil && !m.isSecondEdition() {
		_ = m.charge(stepsRow) // the error comes first
	}
	if err != nil || row == nil || m.predicting {
		return nil, err
	}

	for _, c := range r.search.Where {
		v, err := row.Value(c.Column)
		if err != nil && refusalOf(err) == nil {
			return nil, err
		}
		if err != nil || !c.IsMetBy(v) { // as in a search, what no program can look at meets no condition
			return nil, nil
		}
	}
	return row, nil
}

// placeholderRow returns the row that represents, during prediction, every row that a search may find.
func (m *machine) placeholderRow(r *tableScan) lang.Row {
	if m.cautious && r.Left { // and for none, where all is NULL
		return lang.PredictedRow{Table: r.table}
	}
	return lang.PredictedRow{Table: r.table, Key: slices.Clone(r.search.Key)} // a group keeps it after the scan
}

// checkComparable refuses a value that a column has none to compare with.
func checkComparable(c *lang.Column, v lang.Value) error {
	if kind, typed := syntax.KindOf(c.Type); typed && v.Kind() != kind {
		return lang.Refuse("column %s holds %s, which cannot be compared with %s: %.40s", c.Name, kind, v.Kind(), v)
	}
	return nil
}
