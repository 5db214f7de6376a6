package aergosql

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// tableScan describes how a statement reads one of its tables.
type tableScan struct {
	*syntax.Source
	table          *lang.Table
	search         lang.Search
	matchesNothing bool // no row can meet the conditions
	// on and where are the conditions of the ON and WHERE clauses that are not part of the field search, and
	// so must be tested on each row.
	on, where []*condition
	// isJoined is set once a row has satisfied the join's ON condition. isStopped is set if no further rows
	// are wanted.
	isJoined, isStopped bool

	// planner and changes are stored here so that later scans reuse their memory.
	planner planner
	changes []rowChange
}

// newScan returns a scan of t. It reuses a finished scan if one is available.
func (m *machine) newScan(s *source, t *lang.Table, where []*condition) *tableScan {
	var r *tableScan
	if n := len(m.spareScans); n > 0 {
		r, m.spareScans = m.spareScans[n-1], m.spareScans[:n-1]
	} else {
		r = new(tableScan)
	}
	r.Source, r.table = s.Source, t
	r.matchesNothing, r.isJoined, r.isStopped = false, false, false
	r.search = lang.Search{Key: r.search.Key[:0], Where: r.search.Where[:0]}
	r.on, r.where = s.on, where
	return r
}

// endScan releases a finished scan for reuse.
func (m *machine) endScan(r *tableScan) { m.spareScans = append(m.spareScans, r) }

// prepareScan plans how to read the table from[i], given the current rows of the tables before it.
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
	r.search.Key, r.matchesNothing, err = m.keyOf(t, r.Alias, conditions)
	return r, err
}

// scanRows pushes a scope for the table of r, and calls fn for each row that the search finds, until fn
// returns false.
func (m *machine) scanRows(r *tableScan, level int, fn func() (bool, error)) error {
	at := len(m.scopes)
	m.scopes = append(m.scopes, scope{name: r.Alias, table: r.table, level: level})

	isByKey := len(r.search.Key) == len(r.table.Key)
	var row lang.Row
	var err error
	switch {
	case r.matchesNothing:
	case isByKey:
		row, err = m.rowByKey(r)
	default:
		err = m.ledger.Rows(r.table, r.search, func(row lang.Row) (bool, error) { return m.visitRow(at, row, fn) })
	}
	if m.predicting && !r.matchesNothing {
		row = m.placeholderRow(r)
	}
	if err == nil && row != nil {
		_, err = m.visitRow(at, row, fn)
	}

	if err == nil && m.scopes[at].row == nil && (m.isSecondEdition() || isByKey && !r.matchesNothing) {
		err = m.charge(stepsRow)
	}
	m.scopes = m.scopes[:at]
	return m.unlessIgnored(err)
}

// visitRow makes row, which a search has found, the current row of the query's table with the index scope,
// and calls fn.
func (m *machine) visitRow(scope int, row lang.Row, fn func() (bool, error)) (bool, error) {
	if err := m.charge(stepsRow); err != nil {
		return false, err
	}
	m.scopes[scope].row = row
	return fn()
}

// rowByKey looks up the row for a search that specifies the full key. It returns nil if the row is absent or
// fails the search's conditions.
func (m *machine) rowByKey(r *tableScan) (lang.Row, error) {
	row, err := m.ledger.Row(r.table, r.search.Key)
	if err != nil && !m.isSecondEdition() {
		_ = m.charge(stepsRow) // the ledger's error takes precedence
	}
	if err != nil || row == nil || m.predicting {
		return nil, err
	}

	for _, c := range r.search.Where {
		v, err := row.Value(c.Column)
		if err != nil && refusalOf(err) == nil {
			return nil, err
		}
		if err != nil || !c.IsMetBy(v) { // as in a search, an unreadable value meets no condition
			return nil, nil
		}
	}
	return row, nil
}

// placeholderRow returns the row that represents, during prediction, every row that a search may find.
func (m *machine) placeholderRow(r *tableScan) lang.Row {
	if m.cautious && r.Left { // the row also represents a missing match, so its key is unknown
		return lang.PredictedRow{Table: r.table}
	}
	return lang.PredictedRow{Table: r.table, Key: slices.Clone(r.search.Key)} // a group keeps the key after the scan
}

// checkComparable refuses a value whose kind differs from the declared type of column c.
func checkComparable(c *lang.Column, v lang.Value) error {
	if kind, typed := syntax.KindOf(c.Type); typed && v.Kind() != kind {
		return lang.Refuse("column %s holds %s, which cannot be compared with %s: %.40s", c.Name, kind, v.Kind(), v)
	}
	return nil
}
