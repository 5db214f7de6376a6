package eval

import (
	"errors"
	"slices"
)

// function is a function of spreadsheets, with the least and the greatest number of its arguments.
type function struct {
	least, most int
	call        func(e *Evaluator, arguments []*expression) (Value, error)
}

// many is the greatest number of arguments that spreadsheets allow.
const many = 255

func functions() map[string]function {
	all := map[string]function{}
	for _, add := range []func(map[string]function){addLogic, addMath, addDates, addTexts, addCriteria, addLookups} {
		add(all)
	}
	return all
}

func (e *Evaluator) call(name string, arguments []*expression) (Value, error) {
	f, ok := e.functions[name]
	if !ok {
		return Value{}, unsupported("the function " + name[:min(len(name), 40)])
	}
	if len(arguments) < f.least || len(arguments) > f.most {
		return Value{}, unsupported(name + " with these arguments")
	}
	return f.call(e, arguments)
}

// ofValues returns a function whose arguments are single values.
func ofValues(least, most int, fn func(v []Value) (Value, error)) function {
	return function{least, most, func(e *Evaluator, arguments []*expression) (_ Value, err error) {
		values := make([]Value, len(arguments))
		for i, x := range arguments {
			if values[i], err = e.scalar(x); err != nil {
				return Value{}, err
			}
		}
		return fn(values)
	}}
}

// ofNumbers returns a function whose arguments are numbers. defaults has the values of the optional ones.
func ofNumbers(least int, fn func(n []float64) (Value, error), defaults ...float64) function {
	return ofValues(least, least+len(defaults), func(values []Value) (_ Value, err error) {
		numbers := append(make([]float64, least), defaults...)
		for i, v := range values {
			if numbers[i], err = v.toNumber(); err != nil {
				return Value{}, err
			}
		}
		return fn(numbers)
	})
}

func (e *Evaluator) number(x *expression) (float64, error) {
	v, err := e.scalar(x)
	if err != nil {
		return 0, err
	}
	return v.toNumber()
}

func (e *Evaluator) truth(x *expression) (bool, error) {
	v, err := e.scalar(x)
	if err != nil {
		return false, err
	}
	return v.toTruth()
}

func addLogic(all map[string]function) {
	constant := func(v Value, err error) function {
		return ofValues(0, 0, func([]Value) (Value, error) { return v, err })
	}
	all["TRUE"], all["FALSE"], all["NA"] = constant(truthOf(true), nil), constant(truthOf(false), nil), constant(Value{}, errMissing)

	all["IF"] = function{2, 3, func(e *Evaluator, x []*expression) (Value, error) {
		x = append(slices.Clip(x), &expression{value: truthOf(false)})
		return e.choose([]*expression{x[0], x[1], {value: truthOf(true)}, x[2]})
	}}
	all["IFS"] = function{2, many, (*Evaluator).choose}
	all["CHOOSE"] = function{2, many, func(e *Evaluator, x []*expression) (Value, error) {
		n, err := e.number(x[0])
		if err != nil {
			return Value{}, err
		}
		if n < 1 || n >= float64(len(x)) {
			return Value{}, errValue
		}
		return e.scalar(x[int(n)])
	}}
	all["IFERROR"], all["IFNA"] = catching(func(cellError) bool { return true }), catching(func(c cellError) bool { return c == errMissing })

	all["AND"] = ofTruths(func(trues, count int) bool { return trues == count })
	all["OR"] = ofTruths(func(trues, _ int) bool { return trues > 0 })
	all["NOT"] = function{1, 1, func(e *Evaluator, x []*expression) (Value, error) {
		holds, err := e.truth(x[0])
		return truthOf(!holds), err
	}}

	all["ISBLANK"] = inspecting(func(v Value) bool { return v.Kind == Empty })
	all["ISNUMBER"] = inspecting(func(v Value) bool { return v.Kind == Number })
	all["ISTEXT"] = inspecting(func(v Value) bool { return v.Kind == Text })
	all["ISERROR"] = inspecting(func(v Value) bool { return v.Kind == Error })
	all["ISNA"] = inspecting(func(v Value) bool { return v.Kind == Error && v.Text == string(errMissing) })
}

// choose evaluates the expression after the first condition that holds.
func (e *Evaluator) choose(pairs []*expression) (Value, error) {
	for ; len(pairs) > 1; pairs = pairs[2:] {
		holds, err := e.truth(pairs[0])
		if err != nil {
			return Value{}, err
		}
		if holds {
			return e.scalar(pairs[1])
		}
	}
	return Value{}, errMissing
}

// catching returns a function that replaces some errors of its first argument by its second.
func catching(catches func(cellError) bool) function {
	return function{2, 2, func(e *Evaluator, x []*expression) (Value, error) {
		v, err := e.scalar(x[0])
		if code, ok := errors.AsType[cellError](err); ok && catches(code) {
			return e.scalar(x[1])
		}
		return v, err
	}}
}

func inspecting(holds func(Value) bool) function {
	return function{1, 1, func(e *Evaluator, x []*expression) (Value, error) {
		v, err := e.scalar(x[0])
		if code, ok := errors.AsType[cellError](err); ok {
			v, err = Value{Kind: Error, Text: string(code)}, nil
		}
		if v.Kind == Truth && holds(numberOf(1)) {
			return v, errTruthAsNumber()
		}
		return truthOf(holds(v)), err
	}}
}

// errTruthAsNumber is returned where LibreOffice takes TRUE for the number 1, and Excel does not.
func errTruthAsNumber() error { return unsupported("with TRUE or FALSE in this place") }

func ofTruths(holds func(trues, count int) bool) function {
	return ofValues(1, many, func(values []Value) (Value, error) {
		trues := 0
		for _, v := range values {
			if v.Kind == Empty || v.Kind == Text { // skipped or refused, depending on where it comes from
				return Value{}, unsupported("a condition that is a text or an empty cell")
			}
			if v.Number != 0 {
				trues++
			}
		}
		return truthOf(holds(trues, len(values))), nil
	})
}
