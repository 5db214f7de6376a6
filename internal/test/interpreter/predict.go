package interpreter

import (
	"errors"
	"slices"

	"aergo/contract/aergosql/syntax"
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
	m.predicting, m.cautious = true, m.isSecondEdition() || editions.Of(in.Edition).CautiousPrediction
	_, err = m.enterFunction(p.tree.Function(in.Function.Name), in.Args)
	if m.steps > m.limit || errors.Is(err, errAnyContract) {
		return false, m.steps, nil
	}
	if in.Depth > 0 && m.ignoresRefusal(err) { // the function may have returned earlier, so its caller continues
		err = nil
	}
	return true, m.steps, err
}

// ignoresRefusal reports whether the prediction of a call's accesses continues after the refusal err, and if
// so charges the steps for the refusal. It continues only if m.cautious is set, which means that it does not
// assume that a search finds a row.
func (m *machine) ignoresRefusal(err error) bool {
	if err == nil || !m.cautious || m.endsPrediction(err) {
		return false
	}
	m.steps += catchCost(refusalOf(err))
	return true
}

// unlessIgnored returns err, or nil if it is a refusal that the machine ignores.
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

// refusalOf returns an error as a refusal, or nil if it is not one.
func refusalOf(err error) *lang.Refusal {
	r, _ := err.(*lang.Refusal) //nolint:errorlint // nobody wraps it below here
	return r
}

// evalSpeculative evaluates an expression while a call's accesses are being predicted, although the real run
// may not reach the expression. If uncertain is set, a refusal is treated as an unknown value.
func (m *machine) evalSpeculative(x syntax.Expr, uncertain bool) (lang.Value, error) {
	v, err := m.eval(x)
	if uncertain && err != nil && !m.endsPrediction(err) {
		return lang.OfUnknown(), nil
	}
	return v, err
}

// predictQuery predicts the rows that a query reads, and returns an unknown value.
func (m *machine) predictQuery(q *syntax.Query) (lang.Value, error) {
	return lang.OfUnknown(), m.eachResult(q, 0, func([]lang.Value) (bool, error) { return true, nil })
}

// speculate predicts statements that may or may not run, and then restores the variables.
func (m *machine) speculate(body []syntax.Statement, variables []lang.Value) error {
	copy(m.variables, variables)
	_, err := m.runAll(body)
	copy(m.variables, variables)
	if m.ignoresRefusal(err) || !m.endsPrediction(err) {
		return nil
	}
	return err
}

// markUnknown marks the variables with the given indexes as unknown, and returns err unchanged.
func (m *machine) markUnknown(err error, slots []int) error {
	for _, at := range slots {
		m.variables[at] = lang.OfUnknown()
	}
	return err
}

// speculateAll predicts the accesses of blocks of statements that may each run any number of times. The
// values of the variables listed in assigns are treated as unknown from then on.
func (m *machine) speculateAll(assigns []int, bodies ...[]syntax.Statement) error {
	_ = m.markUnknown(nil, assigns)
	for _, body := range bodies {
		if err := m.speculate(body, slices.Clone(m.variables)); err != nil {
			return err
		}
	}
	return nil
}
