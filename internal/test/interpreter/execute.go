package interpreter

import (
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/table/decimal"
)

// runAll runs statements until one returns.
func (m *machine) runAll(body []syntax.Statement) (returns bool, err error) {
	for _, s := range body {
		line := s.Begins().Line
		if !m.predicting {
			m.ledger.Reach(line, m.steps)
		}
		if err := m.charge(1); err != nil {
			return false, err
		}
		if returns, err = m.run(s); err != nil || returns {
			return returns, attachLine(err, line)
		}
	}
	return false, nil
}

// attachLine records line in a refusal, unless a nested statement has already recorded its own line.
func attachLine(err error, line int) error {
	if refused := refusalOf(err); refused != nil && refused.Line == 0 {
		refused.Line = line
	}
	return err
}

// run runs a statement, and reports whether it has returned from the function.
func (m *machine) run(s syntax.Statement) (returns bool, err error) {
	switch s := s.(type) {
	case *syntax.Require:
		err = m.runRequire(s)
	case *syntax.Let:
		err = m.runLet(s)
	case *syntax.If:
		return m.runIf(s)
	case *syntax.ForRows:
		return m.runForRows(s)
	case *syntax.ForValues:
		return m.runForValues(s)
	case *syntax.Try:
		return m.runTry(s)
	case *syntax.Insert:
		err = m.runInsert(s)
	case *syntax.Update:
		err = m.unlessIgnored(m.runUpdate(s))
	case *syntax.Delete:
		err = m.unlessIgnored(m.runDelete(s))
	case *syntax.Emit:
		err = m.runEmit(s)
	case *syntax.Call:
		_, err = m.call(s)
	case *syntax.Return:
		return true, m.setResult(s)
	}
	return false, err
}

func (m *machine) runRequire(s *syntax.Require) error {
	v, err := m.evalCondition(s.Condition, false)
	if err != nil || v.IsTrue() {
		return err
	}
	words := "requires " + s.Text
	if s.Words != nil {
		said, err := m.evalSpeculative(s.Words, m.predicting)
		if err != nil {
			return err
		}
		words = said.Plain()
	}
	if v.Kind() == lang.Unknown {
		return nil
	}
	return &lang.Refusal{Words: words}
}

func (m *machine) runLet(s *syntax.Let) error {
	var v lang.Value
	var err error
	if s.Call != nil {
		v, err = m.call(s.Call)
	} else {
		v, err = m.eval(s.X)
	}
	m.variables[s.Slot] = v
	return err
}

func (m *machine) runIf(s *syntax.If) (bool, error) {
	uncertain := false
	var before []lang.Value
	if m.predicting {
		before = slices.Clone(m.variables)
	}
	for i, x := range s.Conditions {
		v, err := m.evalCondition(x, uncertain)
		if err != nil {
			return false, err
		}
		if v.Kind() == lang.Unknown {
			uncertain = true
			if err := m.speculate(s.Bodies[i], before); err != nil {
				return false, err
			}
			continue
		}
		if !v.IsTrue() {
			continue
		}
		if !uncertain {
			return m.runAll(s.Bodies[i])
		}
		return false, m.markUnknown(m.speculate(s.Bodies[i], before), s.Assigns)
	}
	last := s.Bodies[len(s.Conditions)]
	if !uncertain {
		return m.runAll(last)
	}
	return false, m.markUnknown(m.speculate(last, before), s.Assigns)
}

func (m *machine) runForRows(s *syntax.ForRows) (returns bool, err error) {
	columns, err := m.resultNames(s.Query)
	if err != nil {
		return false, err
	}
	// Collect all rows before running the body, so that the body's changes do not affect the iteration.
	var rows [][]lang.Value
	err = m.eachResult(s.Query, 0, func(values []lang.Value) (bool, error) {
		if len(rows) == maxSorted {
			return false, lang.Refuse("FOR goes over more than %d rows", maxSorted)
		}
		rows = append(rows, values)
		return true, nil
	})
	if err != nil {
		return false, err
	}
	at, level := len(m.scopes), m.queryLevel()
	m.scopes = append(m.scopes, scope{name: s.Name, table: &lang.Table{Name: s.Name, Columns: columns}, level: level, needsQualifier: true})
	defer func() { m.scopes = m.scopes[:at] }()
	if m.predicting {
		_ = m.markUnknown(nil, s.Assigns)
	}
	for _, values := range rows {
		m.scopes[at].row = resultRow{values}
		if m.predicting {
			if err := m.speculate(s.Body, slices.Clone(m.variables)); err != nil {
				return false, err
			}
			continue
		}
		if returns, err := m.runAll(s.Body); err != nil || returns {
			return returns, err
		}
	}
	return false, nil
}

func (m *machine) runForValues(s *syntax.ForValues) (returns bool, err error) {
	over, err := m.eval(s.Over)
	if err != nil {
		return false, err
	}
	last := lang.Value{}
	if s.Last != nil {
		if last, err = m.eval(s.Last); err != nil {
			return false, err
		}
	}
	if !over.IsKnown() || !last.IsKnown() {
		m.variables[s.Slot] = lang.OfUnknown()
		return false, m.speculateAll(s.Assigns, s.Body)
	}

	round := func(v lang.Value) (more bool, err error) {
		if err := m.charge(1); err != nil {
			return false, err
		}
		m.variables[s.Slot] = v
		returns, err = m.runAll(s.Body)
		return !returns, err
	}
	if s.Last == nil {
		err = m.eachElement(over, 0, round)
	} else {
		err = countRange(over, last, round)
	}
	return returns, err
}

// countRange calls fn for each integer from first to last inclusive, until fn returns false.
func countRange(first, last lang.Value, fn func(lang.Value) (bool, error)) error {
	from, isWhole := first.Whole()
	if _, ok := last.Whole(); !ok || !isWhole {
		return lang.Refuse("FOR counts from one integer to another, and not from %.40s to %.40s", first, last)
	}

	for n := from.Number(); n.Cmp(last.Number()) <= 0; n = n.Add(decimal.Int(1)) {
		if more, err := fn(lang.OfExact(n)); err != nil || !more {
			return err
		}
	}
	return nil
}

func (m *machine) runTry(s *syntax.Try) (returns bool, err error) {
	if err := m.charge(stepsTry + len(m.variables)/partsPerStep); err != nil {
		return false, err
	}
	if m.predicting {
		m.setVariable(s.Slot, lang.OfUnknown())
		return false, m.speculateAll(s.Assigns, s.Body, s.Handler)
	}

	mark, variables := m.ledger.Mark(), slices.Clone(m.variables)
	if returns, err = m.runAll(s.Body); err == nil {
		var steps int
		steps, err = m.ledger.Keep(mark)
		m.steps += steps
		if err == nil {
			return returns, m.charge(0)
		}
	}

	m.ledger.Revert(mark)
	refused := refusalOf(err)
	if refused == nil {
		return false, err
	}
	if err := m.charge(catchCost(refused)); err != nil { // fails if the body ran out of steps, so that cannot be caught
		return false, err
	}
	copy(m.variables, variables)
	m.result = lang.Value{}
	m.setVariable(s.Slot, lang.OfText(refused.Words))
	return m.runAll(s.Handler)
}

// catchCost returns the steps for catching a refusal. They pay for its message, which has not been charged
// yet.
func catchCost(r *lang.Refusal) int { return 1 + (len(r.Words)+r.ShownBytes)/partsPerStep }

// setVariable sets the variable with the index slot. It does nothing if slot is -1.
func (m *machine) setVariable(slot int, v lang.Value) {
	if slot >= 0 {
		m.variables[slot] = v
	}
}
