package aergosql

import (
	"errors"
	"slices"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/repo/editions"
)

// To foresee is to run with rows unknown. Each search is taken to find one row, of which the key alone is
// known, and what depends on something unknown is run both ways.
//
// Blocks of edition 1 take that row for real, and so may be told too little. Later ones are wary: nothing
// follows from the row's being there, and only a REQUIRE that surely fails ends the foresight of its
// function.

// Foresee implements lang.Foreseer.
func (p *Program) Foresee(l lang.Ledger, in lang.Invocation) (known bool, steps int, err error) {
	m := p.machine(l, in)
	m.foresees, m.wary = true, m.isSecond() || editions.Of(in.Edition).CautiousPrediction
	_, err = m.enter(p.tree.Function(in.Function.Name), in.Args)
	if m.steps > m.limit || errors.Is(err, errAnyContract) {
		return false, m.steps, nil
	}
	if in.Depth > 0 && m.doubts(err) { // the function may have returned before, and its caller goes on
		err = nil
	}
	return true, m.steps, err
}

// doubts says whether an error is a refusal that a wary machine passes over, and counts the steps for that.
func (m *machine) doubts(err error) bool {
	if err == nil || !m.wary || m.fails(err) {
		return false
	}
	m.steps += stepsCaught(refusalOf(err))
	return true
}

// unlessDoubted returns an error, but nil for one that the machine passes over.
func (m *machine) unlessDoubted(err error) error {
	if m.doubts(err) {
		return nil
	}
	return err
}

// fails says whether an error ends a run that only foresees: what may not be reached may be wrong.
func (m *machine) fails(err error) bool {
	return err != nil && (!m.foresees || refusalOf(err) == nil || m.steps > m.limit)
}

// refusalOf returns an error as a refusal, or nil if it is not one.
func refusalOf(err error) *lang.Refusal {
	r, _ := err.(*lang.Refusal) //nolint:errorlint // nobody wraps it below here
	return r
}

// perhaps evaluates what may not be reached: where that is only foreseen, a refusal says nothing.
func (m *machine) perhaps(x syntax.Expr, uncertain bool) (lang.Value, error) {
	v, err := m.eval(x)
	if uncertain && err != nil && !m.fails(err) {
		return lang.OfUnknown(), nil
	}
	return v, err
}

// touch foresees what a query reads. Its answer is unknown.
func (m *machine) touch(q *syntax.Query) (lang.Value, error) {
	return lang.OfUnknown(), m.each(q, 0, func([]lang.Value) (bool, error) { return true, nil })
}

// suppose runs statements of which it is not known whether they run, with variables as they were.
func (m *machine) suppose(body []syntax.Statement, variables []lang.Value) error {
	copy(m.variables, variables)
	_, err := m.runAll(body)
	copy(m.variables, variables)
	if m.doubts(err) || !m.fails(err) {
		return nil
	}
	return err
}

// forget makes variables unknown that statements may have set, if there is no error.
func (m *machine) forget(err error, slots []int) error {
	for _, at := range slots {
		m.variables[at] = lang.OfUnknown()
	}
	return err
}

// supposeAll runs bodies of which any may run, however often, and leaves unknown what they set.
func (m *machine) supposeAll(assigns []int, bodies ...[]syntax.Statement) error {
	_ = m.forget(nil, assigns)
	for _, body := range bodies {
		if err := m.suppose(body, slices.Clone(m.variables)); err != nil {
			return err
		}
	}
	return nil
}
