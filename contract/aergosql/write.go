package aergosql

import (
	"cmp"
	"slices"

	"aergo/contract/lang"
)

func (m *machine) insert(w *write) error {
	t, err := m.openTable(w.from[0].Table)
	if err != nil {
		return err
	}
	var rows [][]lang.Value
	if w.query != nil {
		err = m.eachResult(w.query, len(w.columns), func(values []lang.Value) (bool, error) {
			rows = append(rows, values)
			if len(rows) > maxSorted {
				return false, lang.Refuse("INSERT takes more than %d rows", maxSorted)
			}
			return len(rows) < maxSorted || m.isSecondEdition(), nil
		})
	}
	for _, list := range w.rows {
		values, err := m.evalAll(list)
		if err != nil {
			return err
		}
		rows = append(rows, values)
	}
	if err != nil {
		return err
	}
	for _, values := range rows {
		if err := cmp.Or(m.charge(stepsWrite), m.chargeValues(values...)); err != nil {
			return err
		}
		if err := m.ledger.Insert(t, w.columns, values); err != nil && !m.ignoresRefusal(err) {
			return err
		}
	}
	return nil
}

// rowChange is a row that an UPDATE or a DELETE has found, with the new values of an UPDATE.
type rowChange struct {
	row    lang.Row
	values []lang.Value
}

// change executes an UPDATE or a DELETE. It finds all affected rows before it changes any.
func (m *machine) change(w *write, isDelete bool) error {
	r, err := m.prepareScan(w.from, 0, w.where)
	if err != nil {
		return err
	}
	defer m.endScan(r)

	r.changes = r.changes[:0]
	err = m.scanRows(r, m.queryLevel(), func() (bool, error) {
		fits, err := m.mayMatch(r.where)
		if err != nil || !fits {
			return true, err
		}
		values, err := m.evalAssignments(w, r.table)
		if err == nil {
			r.changes = append(r.changes, rowChange{m.scopes[len(m.scopes)-1].row, values})
		}
		return true, err
	})

	for i := 0; i < len(r.changes) && err == nil; i++ {
		c := &r.changes[i]
		switch err = cmp.Or(m.charge(stepsWrite), m.chargeValues(c.values...)); {
		case err != nil:
		case isDelete:
			err = m.ledger.Delete(r.table, c.row)
		default:
			err = m.ledger.Update(r.table, c.row, w.columns, c.values)
		}
	}
	clear(r.changes)
	return err
}

// evalAssignments returns the values that an UPDATE sets in the current row.
func (m *machine) evalAssignments(w *write, t *lang.Table) (values []lang.Value, err error) {
	values = make([]lang.Value, len(w.columns))
	for i, column := range w.columns {
		if t.ColumnIndex(column) < 0 {
			return nil, lang.Refuse("table %s has no column %s", t.Name, column)
		}
		if slices.Contains(t.Key, column) {
			return nil, lang.Refuse("column %s is in the key of %s: delete the row and insert another one", column, t.Name)
		}
		if values[i], err = m.eval(&w.rows[0][i]); err != nil {
			return nil, err
		}
	}
	return values, nil
}

func (m *machine) emit(event string, args []lang.Value) error {
	if err := m.chargeValues(args...); err != nil {
		return err
	}
	return m.ledger.Emit(event, args)
}
