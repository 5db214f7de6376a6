package interpreter

import (
	"errors"
	"strings"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// call runs the function that s names, in this contract or in another one.
func (m *machine) call(s *syntax.Call) (answer lang.Value, err error) {
	args, err := m.evalList(s.Args)
	if err != nil {
		return answer, err
	}

	if s.IsOwn() {
		answer, err = m.enterFunction(m.program.tree.Function(s.Name), args)
	} else {
		answer, err = m.callExternal(s, args)
	}
	if m.predicting {
		answer = lang.OfUnknown()
	}
	return answer, m.unlessIgnored(err)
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
		err = m.charge(0) // report this call's limit; the callee knows only the remainder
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

	switch v := m.variables[s.Through.Slot]; v.Kind() {
	case lang.Unknown:
		return "", errAnyContract
	case lang.Text:
		return strings.TrimPrefix(v.Text(), "contract:"), m.chargeText(v)
	default:
		return "", lang.Refuse("%s is the name of no contract: it is %.40s", s.Through.Name, v)
	}
}

// enterFunction runs a function of the program in a new frame, without access to the caller's variables.
func (m *machine) enterFunction(f *syntax.Function, args []lang.Value) (lang.Value, error) {
	if m.calls >= maxCalls {
		return lang.Value{}, lang.Refuse("functions call each other more than %d deep", maxCalls)
	}
	variables, err := bindArguments(f, args)
	if err == nil && m.isSecondEdition() {
		err = m.charge(len(variables) / partsPerStep)
	}
	if err != nil {
		return lang.Value{}, err
	}

	caller := m.frame
	m.frame = frame{function: f, variables: variables, calls: m.calls + 1}
	defer func() { m.frame = caller }()
	returns, err := m.runAll(f.Body)
	if err == nil && !returns && !m.predicting {
		err = attachLine(m.setResult(&syntax.Return{}), f.EndLine)
	}
	return m.result, err
}

// bindArguments returns the initial variables of f, with args coerced to the types of its parameters.
func bindArguments(f *syntax.Function, args []lang.Value) ([]lang.Value, error) {
	head := &f.Head
	if len(args) != len(head.Parameters) {
		return nil, lang.Refuse("%s takes %d arguments, and not %d", head.Name, len(head.Parameters), len(args))
	}

	variables := make([]lang.Value, len(f.Variables))
	for i, p := range head.Parameters {
		var misfit *lang.Refusal
		variables[i], misfit = coerce(p.Type, args[i])
		if misfit != nil {
			misfit.Words = p.Name + " of " + head.Name + " takes " + misfit.Words
			return nil, misfit
		}
	}
	return variables, nil
}

// setResult sets the result of the running function, and coerces it to the declared return type.
func (m *machine) setResult(s *syntax.Return) (err error) {
	head := &m.function.Head
	if s.X == nil && head.Returns != "" {
		return lang.Refuse("%s ends without an answer, and it RETURNS %s", head.Name, strings.ToUpper(head.Returns))
	}
	if s.X == nil {
		return nil
	}

	if m.result, err = m.eval(s.X); err != nil {
		return err
	}
	var misfit *lang.Refusal
	m.result, misfit = coerce(head.Returns, m.result)
	if misfit != nil {
		misfit.Words = head.Name + " answers " + misfit.Words
		return misfit
	}
	return nil
}

// coerce converts v to the type typ, or returns a refusal that names the expected type. NULL has every type.
func coerce(typ string, v lang.Value) (lang.Value, *lang.Refusal) {
	kind, isTyped := syntax.KindOf(typ)
	switch {
	case !isTyped || v.Kind() == lang.Null || !v.IsKnown():
		return v, nil
	case v.Kind() != kind:
		return v, refusalOf(lang.Refuse("%s, and not %s: %.40s", kind, v.Kind(), v))
	case typ != "integer":
		return v, nil
	}

	whole, ok := v.Whole()
	if !ok {
		return v, refusalOf(lang.Refuse("an integer, and not %.40s", v))
	}
	return whole, nil
}
