package aergosql

import (
	"errors"

	"aergo/contract/lang"
	"aergo/repo/editions"
)

// To predict a call's accesses, the machine runs it with unknown rows. Each search is assumed to find one
// row, of which only the key is known, and a branch on an unknown value is run both ways.
//
// Blocks of edition 1 assume that this row exists, and so may predict too few accesses. Later editions are
// cautious: they conclude nothing from the row's existence, and only a REQUIRE that is certain to fail ends
// the prediction of its function.

// Predict implements lang.Predictor.
func (p *Program) Predict(l lang.Ledger, in lang.Invocation) (known bool, steps int, err error) {
	m := p.machine(l, in)
	defer m.release()
	m.predicting, m.cautious = true, m.isSecondEdition() || editions.Of(in.Edition).CautiousPrediction
	_, err = m.enterFunction(p.function(in.Function.Name), in.Args)
	if m.steps > m.limit || errors.Is(err, errAnyContract) {
		return false, m.steps, nil
	}
	if in.Depth > 0 && m.ignoresRefusal(err) { // the function may have returned earlier, so predict its caller further
		err = nil
	}
	return true, m.steps, err
}

// ignoresRefusal reports whether err is a refusal after which execution continues. That happens only while
// accesses are being predicted with m.cautious set. If so, it charges the steps for continuing.
func (m *machine) ignoresRefusal(err error) bool {
	if err == nil || !m.cautious || m.endsPrediction(err) {
		return false
	}
	m.steps += catchCost(refusalOf(err))
	return true
}

// unlessIgnored returns nil if err is a refusal that the machine ignores (see ignoresRefusal), and otherwise
// err.
func (m *machine) unlessIgnored(err error) error {
	if m.ignoresRefusal(err) {
		return nil
	}
	return err
}

// endsPrediction reports whether err ends the run. During prediction a refusal does not, unless the steps are
// used up, because the real run may never reach the code that caused it.
func (m *machine) endsPrediction(err error) bool {
	return err != nil && (!m.predicting || refusalOf(err) == nil || m.steps > m.limit)
}

// refusalOf returns err as a *lang.Refusal, or nil if it has another type.
func refusalOf(err error) *lang.Refusal {
	r, _ := err.(*lang.Refusal) //nolint:errorlint // nobody wraps it below here
	return r
}

// evalSpeculative evaluates r. uncertain is set if a call's accesses are only being predicted, and the real
// call might never reach r. A refusal in r then yields an unknown value, and the prediction continues.
func (m *machine) evalSpeculative(r *routine, uncertain bool) (lang.Value, error) {
	v, err := m.eval(r)
	if uncertain && err != nil && !m.endsPrediction(err) {
		return lang.OfUnknown(), nil
	}
	return v, err
}

// predictQuery predicts the rows that a query reads, and returns an unknown value.
func (m *machine) predictQuery(q *query) (lang.Value, error) {
	return lang.OfUnknown(), m.eachResult(q, 0, func([]lang.Value) (bool, error) { return true, nil })
}

// speculate predicts the row accesses of statements that may or may not run, and then restores the variables
// to their earlier values.
func (m *machine) speculate(body span) error {
	var few [8]lang.Value
	variables := append(few[:0], m.variables()...)
	_, err := m.execute(body)
	copy(m.registers, variables)
	if m.ignoresRefusal(err) || !m.endsPrediction(err) {
		return nil
	}
	return err
}

// markUnknown sets the given variables to the unknown value, because they are assigned by statements that the
// real call may or may not run.
func (m *machine) markUnknown(variables []int) {
	for _, at := range variables {
		m.registers[at] = lang.OfUnknown()
	}
}

// predictBranches predicts an IF from its first unknown condition on: it runs each body that may be chosen.
func (m *machine) predictBranches(b *block, first int) error {
	if err := m.speculate(b.bodies[first]); err != nil {
		return err
	}

	i := first + 1
	for ; i < len(b.conditions); i++ {
		v, err := m.evalCondition(&b.conditions[i], true)
		if err == nil && !v.IsKnown() {
			err = m.speculate(b.bodies[i])
		}
		if err != nil {
			return err
		}
		if v.IsTrue() {
			break
		}
	}
	err := m.speculate(b.bodies[i])
	m.markUnknown(b.assigns)
	return err
}

// predictLoop predicts the rows that the statements in b's bodies access, given that they may run any number
// of times. The variables that these statements assign become unknown. The first argument is the register of
// a variable that the enclosing statement itself sets, or the constant none. That variable becomes unknown
// too.
func (m *machine) predictLoop(variable int, b *block) error {
	if variable != none {
		m.registers[variable] = lang.OfUnknown()
	}
	m.markUnknown(b.assigns)
	for _, body := range b.bodies {
		if err := m.speculate(body); err != nil {
			return err
		}
	}
	return nil
}
