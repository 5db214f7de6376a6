package eval

import (
	"math"
	"slices"
)

func addMath(all map[string]function) {
	for name, fn := range map[string]func(float64) float64{"ABS": math.Abs, "SQRT": math.Sqrt, "EXP": math.Exp, "LN": math.Log} {
		all[name] = ofNumbers(1, func(n []float64) (Value, error) { return finite(fn(n[0])) })
	}
	all["PI"] = ofNumbers(0, func([]float64) (Value, error) { return numberOf(math.Pi), nil })
	all["SIGN"] = ofNumbers(1, func(n []float64) (Value, error) { return numberOf(float64(compareNumbers(n[0], 0))), nil })
	all["POWER"] = ofNumbers(2, func(n []float64) (Value, error) { return calculate("^", n[0], n[1]) })
	all["INT"] = ofNumbers(1, func(n []float64) (Value, error) { return finite(math.Floor(shown(n[0]))) })
	all["MOD"] = ofNumbers(2, func(n []float64) (Value, error) {
		if n[1] == 0 {
			return Value{}, errDivision
		}
		return calculate("-", n[0], n[1]*math.Floor(shown(n[0]/n[1])))
	})

	awayFromZero := func(n float64) float64 { return math.Copysign(math.Ceil(math.Abs(n)), n) }
	all["ROUND"], all["ROUNDUP"] = rounding(math.Round), rounding(awayFromZero)
	all["ROUNDDOWN"], all["TRUNC"] = rounding(math.Trunc), rounding(math.Trunc)
	all["CEILING"], all["FLOOR"], all["MROUND"] = toMultiple(math.Ceil), toMultiple(math.Floor), toMultiple(math.Round)

	all["SUM"], all["AVERAGE"], all["MIN"], all["MAX"] = aggregate(sum), aggregate(average), aggregate(least), aggregate(greatest)
	all["MEDIAN"], all["PRODUCT"] = aggregate(median), aggregate(product)
	all["COUNT"] = counting(func(v Value) bool { return v.Kind == Number })
	all["COUNTA"] = counting(func(v Value) bool { return v.Kind != Empty })
	all["SUMPRODUCT"] = function{1, many, (*Evaluator).sumProducts}
}

// rounding returns a function that rounds to some decimal digits. It rounds the number that people see: 2.675
// becomes 2.68, although its binary fraction is a little less.
func rounding(round func(float64) float64) function {
	return ofNumbers(1, func(n []float64) (Value, error) {
		digits := math.Trunc(n[1])
		scale := math.Pow(10, math.Abs(digits))
		switch {
		case math.Abs(digits) > 15:
			return Value{}, errArguments()
		case digits < 0:
			return finite(round(shown(n[0]/scale)) * scale)
		}
		return finite(round(shown(n[0]*scale)) / scale)
	}, 0)
}

func toMultiple(round func(float64) float64) function {
	return ofNumbers(2, func(n []float64) (Value, error) {
		if n[0] < 0 || n[1] <= 0 {
			return Value{}, errArguments()
		}
		return finite(round(shown(n[0]/n[1])) * n[1])
	})
}

// aggregate returns a function of the numbers among its arguments. In a reference, it skips other values.
func aggregate(fn func([]float64) (Value, error)) function {
	return function{1, many, func(e *Evaluator, arguments []*expression) (Value, error) {
		var numbers []float64
		err := e.eachValue(arguments, func(v Value, isCell bool) (err error) {
			if !isCell && v.Kind != Number {
				return errArguments()
			}
			numbers, err = appendNumber(numbers, v)
			return err
		})
		if err != nil {
			return Value{}, err
		}
		return fn(numbers)
	}}
}

// appendNumber appends the value of a cell if it is a number.
func appendNumber(numbers []float64, v Value) ([]float64, error) {
	switch v.Kind {
	case Error:
		return nil, cellError(v.Text)
	case Truth:
		return nil, errTruthAsNumber()
	case Number:
		return append(numbers, v.Number), nil
	}
	return numbers, nil
}

// eachValue calls fn with the cells of references, and with the values of other arguments.
func (e *Evaluator) eachValue(arguments []*expression, fn func(v Value, isCell bool) error) error {
	for _, x := range arguments {
		if err := e.eachValueOf(x, fn); err != nil {
			return err
		}
	}
	return nil
}

func (e *Evaluator) eachValueOf(x *expression, fn func(v Value, isCell bool) error) error {
	if x.kind != reference {
		v, err := e.scalar(x)
		if err != nil {
			return err
		}
		return fn(v, false)
	}
	a, err := e.areaOf(x)
	if err != nil {
		return err
	}
	return e.each([]area{a}, func(column, row int) error {
		v, err := e.Cell(a.place(column, row))
		if err != nil {
			return err
		}
		return fn(v, true)
	})
}

func counting(counts func(Value) bool) function {
	return function{1, many, func(e *Evaluator, arguments []*expression) (Value, error) {
		if slices.ContainsFunc(arguments, func(x *expression) bool { return x.kind != reference }) {
			return Value{}, errArguments()
		}
		n := 0.0
		err := e.eachValue(arguments, func(v Value, _ bool) error {
			if counts(v) {
				n++
			} else if v.Kind == Truth {
				return errTruthAsNumber()
			}
			return nil
		})
		return numberOf(n), err
	}}
}

// sum adds numbers, and carries the error of each addition along (Neumaier's method).
func sum(numbers []float64) (Value, error) {
	total, lost := 0.0, 0.0
	for _, n := range numbers {
		next := total + n
		switch {
		case isClose(total, -n):
			next, lost = 0, 0
		case math.Abs(total) >= math.Abs(n):
			lost += total - next + n
		default:
			lost += n - next + total
		}
		total = next
	}
	return finite(total + lost)
}

func average(numbers []float64) (Value, error) {
	total, err := sum(numbers)
	if err != nil {
		return total, err
	}
	return calculate("/", total.Number, float64(len(numbers)))
}

func least(numbers []float64) (Value, error) {
	if len(numbers) == 0 {
		return numberOf(0), nil
	}
	return numberOf(slices.Min(numbers)), nil
}

func greatest(numbers []float64) (Value, error) {
	if len(numbers) == 0 {
		return numberOf(0), nil
	}
	return numberOf(slices.Max(numbers)), nil
}

func median(numbers []float64) (Value, error) {
	if len(numbers) == 0 {
		return Value{}, errNumber
	}
	slices.Sort(numbers)
	return finite((numbers[(len(numbers)-1)/2] + numbers[len(numbers)/2]) / 2)
}

func product(numbers []float64) (Value, error) {
	n := float64(min(len(numbers), 1))
	for _, factor := range numbers {
		n *= factor
	}
	return finite(n)
}

// sumProducts is SUMPRODUCT, whose arguments may calculate with whole ranges, as in (A1:A9="tea")*B1:B9.
func (e *Evaluator) sumProducts(arguments []*expression) (Value, error) {
	var areas []area
	for _, x := range arguments {
		found, err := e.rangesIn(x)
		if err != nil {
			return Value{}, err
		}
		if len(found) == 0 {
			return Value{}, errArguments()
		}
		areas = append(areas, found...)
	}

	var products []float64
	productAt := func(column, row int) (err error) {
		factors := make([]float64, 0, len(arguments))
		for _, x := range arguments {
			v, err := e.element(x, func(a area) (Value, error) { return e.read(a.place(min(column, a.width-1), min(row, a.height-1))) })
			if err != nil {
				return err
			}
			if factors, err = appendNumber(factors, v); err != nil {
				return err
			}
		}
		v := numberOf(0)
		if len(factors) == len(arguments) {
			v, err = product(factors)
		}
		products = append(products, v.Number)
		return err
	}
	if err := e.each(areas, productAt); err != nil {
		return Value{}, err
	}
	if rest := areas[0].width*areas[0].height - len(products); rest > 0 { // the last of these cells stands for all
		if err := productAt(areas[0].width-1, areas[0].height-1); err != nil {
			return Value{}, err
		}
		products[len(products)-1] *= float64(rest)
	}
	return sum(products)
}

// rangesIn returns the references to several cells among the operands of an expression.
func (e *Evaluator) rangesIn(x *expression) (areas []area, err error) {
	switch x.kind {
	case reference:
		a, err := e.areaOf(x)
		if a.width*a.height > 1 {
			return []area{a}, nil
		}
		return nil, err
	case operation:
		for _, operand := range x.operands {
			found, err := e.rangesIn(operand)
			if err != nil {
				return nil, err
			}
			areas = append(areas, found...)
		}
	}
	return areas, nil
}
