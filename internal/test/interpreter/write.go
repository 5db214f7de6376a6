package interpreter

import (
	"cmp"
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

func (m *machine) runInsert(s *syntax.Insert) error {
	t, err := m.openTable(s.Table)
	if err != nil {
		return err
	}
	var rows [][]lang.Value
	if s.Query != nil {
		err = m.eachResult(s.Query, len(s.Columns), func(values []lang.Value) (bool, error) {
			rows = append(rows, values)
			if len(rows) > maxSorted {
				return false, lang.Refuse("INSERT takes more than %d rows", maxSorted)
			}
			return len(rows) < maxSorted || m.isSecondEdition(), nil
		})
	}
	for _, list := range s.Rows {
		values := make([]lang.Value, len(list))
		for i := range list {
			if values[i], err = m.eval(list[i]); err != nil {
				return err
			}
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
		if err := m.ledger.Insert(t, s.Columns, values); err != nil && !m.ignoresRefusal(err) {
			return err
		}
	}
	return nil
}

// eachMatchingRow calls fn for each row of s that satisfies where. Callers apply their changes only after it
// returns.
func (m *machine) eachMatchingRow(s *syntax.Source, where []syntax.Expr, fn func(t *lang.Table, row lang.Row) error) error {
	r, err := m.prepareScan([]syntax.Source{*s}, 0, where)
	if err != nil {
		return err
	}
	return m.scanRows(r, m.queryLevel(), func() (bool, error) {
		fits, err := m.evalConjuncts(r.where)
		if err != nil || fits.Kind() == lang.Bool && !fits.IsTrue() {
			return true, err
		}
		return true, fn(r.table, m.scopes[len(m.scopes)-1].row)
	})
}

func (m *machine) runUpdate(s *syntax.Update) error {
	type change struct {
		row    lang.Row
		values []lang.Value
	}
	var table *lang.Table
	var changes []change
	err := m.eachMatchingRow(&s.Source, s.Where, func(t *lang.Table, row lang.Row) error {
		table = t
		c := change{row, make([]lang.Value, len(s.Values))}
		for i := range s.Values {
			if t.ColumnIndex(s.Columns[i]) < 0 {
				return lang.Refuse("table %s has no column %s", t.Name, s.Columns[i])
			}
			if slices.Contains(t.Key, s.Columns[i]) {
				return lang.Refuse("column %s is in the key of %s: delete the row and insert another one", s.Columns[i], t.Name)
			}
			var err error
			if c.values[i], err = m.eval(s.Values[i]); err != nil {
				return err
			}
		}
		changes = append(changes, c)
		return nil
	})
	for _, c := range changes {
		if err == nil {
			err = cmp.Or(m.charge(stepsWrite), m.chargeValues(c.values...))
		}
		if err == nil {
			err = m.ledger.Update(table, c.row, s.Columns, c.values)
		}
	}
	return err
}

func (m *machine) runDelete(s *syntax.Delete) error {
	var table *lang.Table
	var rows []lang.Row
	err := m.eachMatchingRow(&s.Source, s.Where, func(t *lang.Table, row lang.Row) error {
		table, rows = t, append(rows, row)
		return nil
	})
	for _, row := range rows {
		if err == nil {
			err = m.charge(stepsWrite)
		}
		if err == nil {
			err = m.ledger.Delete(table, row)
		}
	}
	return err
}

func (m *machine) runEmit(s *syntax.Emit) error {
	args, err := m.evalList(s.Args)
	if err == nil {
		err = m.chargeValues(args...)
	}
	if err == nil {
		err = m.ledger.Emit(s.Name, args)
	}
	return err
}
