package eval

import (
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// matcher tests the value of a cell.
type matcher func(Value) (bool, error)

func hasWildcards(text string) bool { return strings.ContainsAny(text, "*?~") }

// textMatcher returns a test for texts that ignores case. In the pattern, * and ? are wildcards unless they
// follow a ~.
func textMatcher(pattern string) func(string) bool {
	if !hasWildcards(pattern) {
		return func(text string) bool { return strings.EqualFold(text, pattern) }
	}
	parts := strings.NewReplacer(`~\*`, `\*`, `~\?`, `\?`, `~~`, `~`, `\\`, `\\`, `\*`, `.*`, `\?`, `.`).Replace(regexp.QuoteMeta(pattern))
	compiled, err := regexp.Compile(`(?is)^` + parts + `$`)
	return func(text string) bool { return err == nil && compiled.MatchString(text) } // invalid UTF-8 is in no cell
}

func parseNumber(text string) (float64, bool) {
	if text == "" || strings.Trim(text, "-.0123456789") != "" {
		return 0, false
	}
	n, err := strconv.ParseFloat(text, 64)
	return n, err == nil
}

// parseCriterion returns the test for a criterion such as 5, ">=5", "tea" or "<>t*".
func parseCriterion(c Value) (matcher, error) {
	rest := strings.TrimLeft(c.Text, "<>=")
	operator := c.Text[:len(c.Text)-len(rest)]
	n, isNumber := parseNumber(rest)
	isOrdering := operator == "<" || operator == "<=" || operator == ">" || operator == ">="

	var equals matcher
	switch {
	case c.Kind == Truth:
		return nil, errTruthAsNumber()
	case c.Kind != Text:
		equals = numberMatcher(c.Number, "")
	case isOrdering && isNumber:
		return func(v Value) (bool, error) {
			holds, err := operate(operator, numberOf(v.Number), numberOf(n))
			return v.Kind == Number && holds.Number != 0, err
		}, nil
	case operator != "" && operator != "=" && operator != "<>":
		return nil, unsupported("the criterion " + strconv.Quote(c.Text[:min(len(c.Text), 40)]))
	case isNumber:
		equals = numberMatcher(n, rest)
	case rest == "":
		equals = func(v Value) (bool, error) { return v.Kind == Empty || operator == "" && v == textOf(""), nil }
	default:
		equals = patternMatcher(rest)
	}
	return func(v Value) (bool, error) {
		isEqual, err := equals(v)
		return isEqual != (operator == "<>"), err
	}, nil
}

// numberMatcher tests for a number, which the criterion may have spelled as a text.
func numberMatcher(n float64, spelled string) matcher {
	return func(v Value) (bool, error) {
		if other, ok := parseNumber(v.Text); ok && other == n && v.Text != spelled {
			return false, unsupported("with a number that is stored as text")
		}
		return v.Kind == Number && isClose(v.Number, n) || v.Kind == Text && spelled != "" && v.Text == spelled, nil
	}
}

func patternMatcher(pattern string) matcher {
	matches := textMatcher(pattern)
	mayBeNumber := !strings.ContainsFunc(pattern, unicode.IsLetter) // a date, or a number in some language
	return func(v Value) (bool, error) {
		if v.Kind == Number && mayBeNumber {
			return false, unsupported("with a number or date that is stored as text")
		}
		return v.Kind == Text && matches(v.Text), nil
	}
}

func addCriteria(all map[string]function) {
	for name, fn := range map[string]func([]float64) (Value, error){"SUM": sum, "AVERAGE": average, "MIN": least, "MAX": greatest} {
		all[name+"IFS"] = function{3, many, func(e *Evaluator, x []*expression) (Value, error) { return e.aggregateIf(fn, x[0], x[1:]) }}
		if name == "SUM" || name == "AVERAGE" {
			all[name+"IF"] = function{2, 3, func(e *Evaluator, x []*expression) (Value, error) {
				return e.aggregateIf(fn, x[2*(len(x)-2)], x[:2]) // without a third argument, the first
			}}
		}
	}
	all["COUNTIF"], all["COUNTIFS"] = function{2, 2, (*Evaluator).countIf}, function{2, many, (*Evaluator).countIf}
	all["COUNTBLANK"] = function{1, 1, func(e *Evaluator, x []*expression) (Value, error) {
		return e.countIf([]*expression{x[0], {value: textOf("")}})
	}}
}

// criteria are ranges, each with a test for its cells.
type criteria struct {
	areas    []area
	matchers []matcher
}

func (e *Evaluator) criteriaOf(pairs []*expression) (c criteria, err error) {
	if len(pairs)%2 != 0 {
		return c, errArguments()
	}
	for ; len(pairs) > 0; pairs = pairs[2:] {
		a, err := e.areaOf(pairs[0])
		if err != nil {
			return c, err
		}
		v, err := e.scalar(pairs[1])
		if err != nil {
			return c, unsupported("a criterion that has no value") // an error would match the cells with that error
		}
		m, err := parseCriterion(v)
		if err != nil {
			return c, err
		}
		c.areas, c.matchers = append(c.areas, a), append(c.matchers, m)
	}
	return c, nil
}

// meets reports whether the cells at a position of the ranges pass their tests.
func (e *Evaluator) meets(c criteria, column, row int) (bool, error) {
	for i, a := range c.areas {
		v, err := e.Cell(a.place(column, row))
		if err != nil {
			return false, err
		}
		passes, err := c.matchers[i](v)
		if err != nil || !passes {
			return false, err
		}
	}
	return true, nil
}

func (e *Evaluator) aggregateIf(fn func([]float64) (Value, error), values *expression, pairs []*expression) (Value, error) {
	c, err := e.criteriaOf(pairs)
	if err != nil {
		return Value{}, err
	}
	a, err := e.areaOf(values)
	if err != nil {
		return Value{}, err
	}

	var numbers []float64
	err = e.each(append([]area{a}, c.areas...), func(column, row int) error {
		passes, err := e.meets(c, column, row)
		if err != nil || !passes {
			return err
		}
		v, err := e.Cell(a.place(column, row))
		if err != nil {
			return err
		}
		numbers, err = appendNumber(numbers, v)
		return err
	})
	if err != nil {
		return Value{}, err
	}
	return fn(numbers)
}

func (e *Evaluator) countIf(pairs []*expression) (Value, error) {
	c, err := e.criteriaOf(pairs)
	if err != nil {
		return Value{}, err
	}
	width, height := c.areas[0].width, c.areas[0].height
	count, rest := 0, width*height
	err = e.each(c.areas, func(column, row int) error {
		passes, err := e.meets(c, column, row)
		if passes {
			count++
		}
		rest--
		return err
	})
	if err != nil || rest == 0 {
		return numberOf(float64(count)), err
	}

	passes, err := e.meets(c, width-1, height-1) // the last of the empty cells stands for all
	if passes {
		count += rest
	}
	return numberOf(float64(count)), err
}
