package script

import (
	"slices"

	"aergo/contract/engine"
)

// runAll runs statements until one returns.
func (m *machine) runAll(body []statement) (returns bool, err error) {
	for _, s := range body {
		if err := m.spend(1); err != nil {
			return false, err
		}
		if returns, err = s.run(m); err != nil {
			m.program.locate(err, s)
		}
		if err != nil || returns {
			return returns, err
		}
	}
	return false, nil
}

func (s *requireStatement) run(m *machine) (bool, error) {
	v, err := condition(m, s.condition, false)
	if err != nil || v.IsTrue() {
		return false, err
	}
	words := "requires " + s.text
	if s.words != nil {
		said, err := m.perhaps(s.words, m.foresees)
		if err != nil {
			return false, err
		}
		words = said.Plain()
	}
	if v.Kind() == unknown {
		return false, nil
	}
	return false, &engine.Refusal{Words: words}
}

func (s *letStatement) run(m *machine) (bool, error) {
	var v Value
	var err error
	if s.call != nil {
		v, err = m.call(s.call)
	} else {
		v, err = s.x.eval(m)
	}
	m.variables[s.slot] = v
	return false, err
}

func (s *callStatement) run(m *machine) (bool, error) {
	_, err := m.call(s)
	return false, err
}

func (s *returnStatement) run(m *machine) (bool, error) {
	v, err := s.x.eval(m)
	m.result = v
	return true, err
}

func (s *ifStatement) run(m *machine) (bool, error) {
	uncertain := false
	before := slices.Clone(m.variables)
	for i, x := range s.conditions {
		v, err := condition(m, x, uncertain)
		if err != nil {
			return false, err
		}
		if v.Kind() == unknown {
			uncertain = true
			if err := m.try(s.bodies[i], before); err != nil {
				return false, err
			}
			continue
		}
		if !v.IsTrue() {
			continue
		}
		if !uncertain {
			return m.runAll(s.bodies[i])
		}
		return false, m.forget(m.try(s.bodies[i], before), s.assigns)
	}
	last := s.bodies[len(s.conditions)]
	if !uncertain {
		return m.runAll(last)
	}
	return false, m.forget(m.try(last, before), s.assigns)
}

// try runs statements of which it is not known whether they run, with variables as they were.
func (m *machine) try(body []statement, variables []Value) error {
	copy(m.variables, variables)
	_, err := m.runAll(body)
	copy(m.variables, variables)
	if m.fails(err) {
		return err
	}
	return nil
}

// forget makes variables unknown that statements may have set, if there is no error.
func (m *machine) forget(err error, slots []int) error {
	for _, at := range slots {
		m.variables[at] = engine.OfUnknown()
	}
	return err
}

func (s *forStatement) run(m *machine) (returns bool, err error) {
	columns, err := m.names(s.query)
	if err != nil {
		return false, err
	}
	// The rows are known before the first of them is worked on: what that changes does not come back.
	var rows [][]Value
	err = m.each(s.query, 0, func(values []Value) (bool, error) {
		if len(rows) == maxSorted {
			return false, refuse("FOR goes over more than %d rows", maxSorted)
		}
		rows = append(rows, values)
		return true, nil
	})
	if err != nil {
		return false, err
	}
	level := 0
	if n := len(m.scopes); n > 0 {
		level = m.scopes[n-1].level + 1
	}
	at := len(m.scopes)
	m.scopes = append(m.scopes, scope{name: s.name, table: &engine.Table{Name: s.name, Columns: columns}, level: level, partial: true})
	defer func() { m.scopes = m.scopes[:at] }()
	if m.foresees {
		_ = m.forget(nil, s.assigns)
	}
	for _, values := range rows {
		m.scopes[at].row = answer{values}
		if m.foresees {
			if err := m.try(s.body, slices.Clone(m.variables)); err != nil {
				return false, err
			}
			continue
		}
		if returns, err := m.runAll(s.body); err != nil || returns {
			return returns, err
		}
	}
	return false, nil
}

func (s *insertStatement) run(m *machine) (bool, error) {
	t, err := m.table(s.table)
	if err != nil {
		return false, err
	}
	var rows [][]Value
	if s.query != nil {
		err = m.each(s.query, len(s.columns), func(values []Value) (bool, error) {
			rows = append(rows, values)
			return len(rows) < maxSorted, nil
		})
	}
	for _, list := range s.rows {
		values := make([]Value, len(list))
		for i := range list {
			if values[i], err = list[i].eval(m); err != nil {
				return false, err
			}
		}
		rows = append(rows, values)
	}
	if err != nil {
		return false, err
	}
	for _, values := range rows {
		if err := m.spend(stepsWrite); err != nil {
			return false, err
		}
		if err := m.ledger.Insert(t, s.columns, values); err != nil {
			return false, err
		}
	}
	return false, nil
}

// matched calls fn at each row that a statement is about. What it changes comes behind that.
func (m *machine) matched(s *source, where []expr, fn func(t *engine.Table, row engine.Row) error) error {
	t, err := m.table(s.table)
	if err != nil {
		return err
	}
	level := 1
	if n := len(m.scopes); n > 0 {
		level = m.scopes[n-1].level + 1
	}
	return m.rows(t, s.alias, level, where, func() (bool, error) {
		fits, err := m.allHold(where)
		if err != nil || fits.Kind() == Bool && !fits.IsTrue() {
			return true, err
		}
		return true, fn(t, m.scopes[len(m.scopes)-1].row)
	})
}

func (s *updateStatement) run(m *machine) (bool, error) {
	type change struct {
		row    engine.Row
		values []Value
	}
	var table *engine.Table
	var changes []change
	err := m.matched(&s.source, s.where, func(t *engine.Table, row engine.Row) error {
		table = t
		c := change{row, make([]Value, len(s.values))}
		for i := range s.values {
			if t.Place(s.columns[i]) < 0 {
				return refuse("table %s has no column %s", t.Name, s.columns[i])
			}
			if slices.Contains(t.Key, s.columns[i]) {
				return refuse("column %s is in the key of %s: delete the row and insert another one", s.columns[i], t.Name)
			}
			var err error
			if c.values[i], err = s.values[i].eval(m); err != nil {
				return err
			}
		}
		changes = append(changes, c)
		return nil
	})
	for _, c := range changes {
		if err == nil {
			err = m.spend(stepsWrite)
		}
		if err == nil {
			err = m.ledger.Update(table, c.row, s.columns, c.values)
		}
	}
	return false, err
}

func (s *deleteStatement) run(m *machine) (bool, error) {
	var table *engine.Table
	var rows []engine.Row
	err := m.matched(&s.source, s.where, func(t *engine.Table, row engine.Row) error {
		table, rows = t, append(rows, row)
		return nil
	})
	for _, row := range rows {
		if err == nil {
			err = m.spend(stepsWrite)
		}
		if err == nil {
			err = m.ledger.Delete(table, row)
		}
	}
	return false, err
}

func (s *emitStatement) run(m *machine) (bool, error) {
	args, err := m.evaluated(s.args)
	if err == nil {
		err = m.ledger.Emit(s.name, args)
	}
	return false, err
}

func (m *machine) evaluated(list []expr) ([]Value, error) {
	args := make([]Value, len(list))
	for i, x := range list {
		var err error
		if args[i], err = x.eval(m); err != nil {
			return nil, err
		}
	}
	return args, nil
}

// call runs a function that a statement names.
func (m *machine) call(s *callStatement) (Value, error) {
	args, err := m.evaluated(s.args)
	if err != nil {
		return Value{}, err
	}
	if s.contract != "" {
		v, steps, err := m.ledger.Call(s.contract, s.name, args, m.limit-m.steps)
		m.steps += steps
		if m.foresees {
			v = engine.OfUnknown()
		}
		return v, err
	}
	f := m.program.routine(s.name)
	if f == nil {
		return Value{}, refuse("there is no function %s", s.name)
	}
	return m.enter(f, args)
}

// enter runs a function of the program, which sees nothing of what has called it.
func (m *machine) enter(f *routine, args []Value) (Value, error) {
	if m.calls >= maxCalls {
		return Value{}, refuse("functions call each other more than %d deep", maxCalls)
	}
	args, err := f.fit(args)
	if err != nil {
		return Value{}, err
	}
	variables, scopes, result := m.variables, m.scopes, m.result
	m.variables, m.scopes, m.result = make([]Value, f.slots), nil, Value{}
	copy(m.variables, args)
	m.calls++
	_, err = m.runAll(f.body)
	out := m.result
	m.calls--
	m.variables, m.scopes, m.result = variables, scopes, result
	if m.foresees {
		out = engine.OfUnknown()
	}
	return out, err
}
