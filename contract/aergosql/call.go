package aergosql

import (
	"errors"
	"strings"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// call executes an opCall instruction.
func (m *machine) call(in *instruction) (err error) {
	target, answer := &m.code.calls[in.c], &m.registers[in.a]
	if target.local == nil {
		*answer, err = m.callExternal(target.Call, m.appendList(nil, in.b))
	} else {
		err = m.callLocal(target.local, m.code.lists[in.b], answer)
	}
	if m.predicting {
		*answer = lang.OfUnknown()
		return m.unlessIgnored(err)
	}
	return err
}

// callExternal runs a function of another contract.
func (m *machine) callExternal(s *syntax.Call, args []lang.Value) (lang.Value, error) {
	if m.isSecondEdition() {
		if err := m.charge(stepsCall); err != nil {
			return lang.Value{}, err
		}
	}
	contract, err := m.contractOf(s)
	if err != nil {
		return lang.Value{}, err
	}

	answer, steps, err := m.ledger.Call(contract, s.Name, args, m.limit-m.steps)
	m.steps += steps
	if m.isSecondEdition() && m.steps > m.limit && refusalOf(err) != nil {
		err = m.charge(0) // the callee's refusal names only its share of the step limit
	}
	return answer, err
}

// errAnyContract ends the prediction of a call whose target contract is known only at run time.
var errAnyContract = errors.New("script: the contract is unknown")

// contractOf returns the name of the other contract that a statement calls.
func (m *machine) contractOf(s *syntax.Call) (string, error) {
	if s.Through == nil {
		return s.Contract, nil
	}

	switch v := m.registers[s.Through.Slot]; v.Kind() {
	case lang.Unknown:
		return "", errAnyContract
	case lang.Text:
		return strings.TrimPrefix(v.Text(), "contract:"), m.chargeText(v)
	default:
		return "", lang.Refuse("%s is the name of no contract: it is %.40s", s.Through.Name, v)
	}
}

// enterFunction runs f as the entry point of a run, and returns its result.
func (m *machine) enterFunction(f *function, args []lang.Value) (lang.Value, error) {
	if m.depth >= maxCallDepth {
		return lang.Value{}, errTooDeep()
	}
	if len(args) != len(f.parameters) {
		return lang.Value{}, lang.Refuse("%s takes %d arguments, and not %d", f.Head.Name, len(f.parameters), len(args))
	}

	m.frame = m.newFrame(f, f.code(), m.depth+1)
	copy(m.registers, args)
	err := m.runFunction()
	return m.result, err
}

// callLocal runs a function of the same program in a new frame, so the callee sees neither the variables nor
// the rows of its caller.
func (m *machine) callLocal(f *function, args []operand, answer *lang.Value) error {
	if m.depth >= maxCallDepth {
		return errTooDeep()
	}

	caller, callee := m.frame, m.newFrame(f, f.code(), m.depth+1)
	for i, x := range args {
		callee.registers[i] = *caller.at(x)
	}
	m.frame = callee
	err := m.runFunction()
	m.frame, *answer = caller, callee.result
	return err
}

func errTooDeep() error {
	return lang.Refuse("functions call each other more than %d deep", maxCallDepth)
}

// runFunction runs the function of a new frame, whose first registers hold its arguments.
func (m *machine) runFunction() error {
	f := m.function
	for i, t := range f.parameters {
		if t.accepts(&m.registers[i]) {
			continue
		}
		if misfit := t.convert(&m.registers[i]); misfit != nil {
			misfit.Words = f.Head.Parameters[i].Name + " of " + f.Head.Name + " takes " + misfit.Words
			return misfit
		}
	}
	if m.isSecondEdition() {
		if err := m.charge(m.code.variables / partsPerStep); err != nil {
			return err
		}
	}

	returns, err := m.execute(span{0, int32(len(m.code.instructions))})
	if err != nil || returns || m.predicting {
		return err
	}
	if refused := refusalOf(m.checkNoResult()); refused != nil {
		refused.Line = f.EndLine
		return refused
	}
	return nil
}

// convertResult converts the result of the running function to its declared type.
func (m *machine) convertResult() error {
	if misfit := m.function.returns.convert(&m.result); misfit != nil {
		misfit.Words = m.function.Head.Name + " answers " + misfit.Words
		return misfit
	}
	return nil
}

// checkNoResult is called when the running function ends without a result. It returns a refusal if the
// function declares a result type.
func (m *machine) checkNoResult() error {
	if head := &m.function.Head; head.Returns != "" {
		return lang.Refuse("%s ends without an answer, and it RETURNS %s", head.Name, strings.ToUpper(head.Returns))
	}
	return nil
}

// valueType is the declared type of a parameter or a result. NULL belongs to every type.
type valueType struct {
	kind      lang.Kind // lang.Unknown for the type ANY
	isInteger bool
}

func typeNamed(name string) valueType {
	kind, _ := syntax.KindOf(name)
	return valueType{kind, name == "integer"}
}

// accepts reports whether v is known to have the type t already, and so needs no conversion.
func (t valueType) accepts(v *lang.Value) bool {
	if t.isInteger {
		_, ok := v.AsSmallInt()
		return ok
	}
	return t.kind == lang.Unknown || t.kind == v.Kind()
}

// convert converts *v to the type in place. On failure it returns a refusal whose message names the expected
// type, and which the caller completes with a prefix.
func (t valueType) convert(v *lang.Value) *lang.Refusal {
	switch {
	case t.accepts(v) || v.Kind() == lang.Null || !v.IsKnown():
		return nil
	case v.Kind() != t.kind:
		return refusalOf(lang.Refuse("%s, and not %s: %.40s", t.kind, v.Kind(), *v))
	}

	whole, ok := v.Whole()
	if !ok {
		return refusalOf(lang.Refuse("an integer, and not %.40s", *v))
	}
	*v = whole
	return nil
}
