package interpreter

import (
	"fmt"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// eval evaluates an expression.
func (m *machine) eval(x syntax.Expr) (lang.Value, error) {
	v, err := m.evalAny(x)
	if m.ignoresRefusal(err) {
		return lang.OfUnknown(), nil
	}
	return v, err
}

func (m *machine) evalAny(x syntax.Expr) (lang.Value, error) {
	switch x := x.(type) {
	case *syntax.Literal:
		return x.Value, m.charge(1)
	case *syntax.Variable:
		return m.variables[x.Slot], m.charge(1)
	case *syntax.Column:
		return m.evalColumn(x)
	case *syntax.Unary:
		return m.evalUnary(x)
	case *syntax.Binary:
		return m.evalBinary(x)
	case *syntax.IsNull:
		return m.evalIsNull(x)
	case *syntax.Between:
		return m.evalBetween(x)
	case *syntax.In:
		return m.evalIn(x)
	case *syntax.Like:
		return m.evalLike(x)
	case *syntax.Case:
		return m.evalCase(x)
	case *syntax.Cast:
		return m.evalCast(x)
	case *syntax.Builtin:
		return m.evalBuiltin(x)
	case *syntax.Aggregate:
		return m.evalAggregate(x)
	case *syntax.Scalar:
		return m.evalScalar(x)
	case *syntax.Exists:
		return m.evalExists(x)
	case *syntax.List:
		return m.evalListLiteral(x)
	case *syntax.Element:
		return m.evalElement(x)
	}
	return lang.Value{}, fmt.Errorf("script: %T is no expression", x)
}

func (m *machine) evalUnary(x *syntax.Unary) (lang.Value, error) {
	if err := m.charge(1); err != nil {
		return lang.Value{}, err
	}
	v, err := m.eval(x.X)
	if err != nil || v.Kind() == lang.Null || v.Kind() == lang.Unknown {
		return v, err
	}
	if x.Op == "-" {
		if v.Kind() != lang.Number {
			return v, lang.Refuse("there is no negative of %s", v.Kind())
		}
		return lang.OfNumber(v.Number().Neg())
	}
	if v.Kind() != lang.Bool {
		return v, lang.Refuse("NOT takes a bool, and not %s", v.Kind())
	}
	return lang.OfBool(!v.IsTrue()), nil
}

func (m *machine) evalBinary(x *syntax.Binary) (lang.Value, error) {
	if err := m.charge(1); err != nil {
		return lang.Value{}, err
	}
	if x.Op == "AND" || x.Op == "OR" {
		return m.evalLogic(x)
	}
	a, err := m.eval(x.X)
	if err != nil {
		return lang.Value{}, err
	}
	b, err := m.eval(x.Y)
	if err != nil {
		return lang.Value{}, err
	}
	if a.Kind() == lang.Unknown || b.Kind() == lang.Unknown {
		return lang.OfUnknown(), nil
	}
	if x.Op == "IS" || x.Op == "IS NOT" {
		same := a.Kind() == lang.Null && b.Kind() == lang.Null
		if a.Kind() != lang.Null && b.Kind() != lang.Null {
			c, err := m.compare(a, b)
			if err != nil {
				return lang.Value{}, err
			}
			same = c == 0
		}
		return lang.OfBool(same == (x.Op == "IS")), nil
	}
	if a.Kind() == lang.Null || b.Kind() == lang.Null {
		return lang.Value{}, nil
	}
	switch x.Op {
	case "||":
		return m.concatenate(a, b)
	case "+", "-", "*", "/", "%":
		return calculate(x.Op, a, b)
	}
	c, err := m.compare(a, b)
	if err == nil && x.Op != "=" && x.Op != "<>" {
		err = checkOrdered(a)
	}
	if err != nil {
		return lang.Value{}, err
	}
	return lang.OfBool(satisfiesOperator(x.Op, c)), nil
}

// satisfiesOperator reports whether the comparison operator op holds for two values whose comparison result
// is c.
func satisfiesOperator(op string, c int) bool {
	switch op {
	case "=":
		return c == 0
	case "<>":
		return c != 0
	case "<":
		return c < 0
	case "<=":
		return c <= 0
	case ">":
		return c > 0
	}
	return c >= 0
}

// compare orders two values of one kind.
func compare(a, b lang.Value) (int, error) {
	if a.Kind() != b.Kind() {
		return 0, lang.Refuse("%s cannot be compared with %s: %.40s and %.40s", a.Kind(), b.Kind(), a, b)
	}
	return lang.Compare(a, b), nil
}

// checkOrdered refuses a file value, because files can be compared only for equality.
func checkOrdered(v lang.Value) error {
	if v.Kind() == lang.File {
		return lang.Refuse("files have no order: compare them by = or <>, or compare their sizes")
	}
	return nil
}

// compare calls the package's function compare, and charges for long texts.
func (m *machine) compare(a, b lang.Value) (int, error) {
	if err := m.chargeText(a, b); err != nil {
		return 0, err
	}
	return compare(a, b)
}

// evalLogic evaluates AND and OR with SQL's three-valued logic. It short-circuits after FALSE AND and after
// TRUE OR.
func (m *machine) evalLogic(x *syntax.Binary) (lang.Value, error) {
	a, err := m.evalCondition(x.X, false)
	if err != nil {
		return lang.Value{}, err
	}
	decides := x.Op == "OR"
	if a.Kind() == lang.Bool && a.IsTrue() == decides {
		return a, nil
	}
	b, err := m.evalCondition(x.Y, a.Kind() == lang.Unknown)
	switch {
	case err != nil:
		return lang.Value{}, err
	case b.Kind() == lang.Bool && b.IsTrue() == decides:
		return b, nil
	case a.Kind() == lang.Unknown || b.Kind() == lang.Unknown:
		return lang.OfUnknown(), nil
	case a.Kind() == lang.Null || b.Kind() == lang.Null:
		return lang.Value{}, nil
	}
	return lang.OfBool(!decides), nil
}

// evalCondition evaluates an expression that must yield a bool or NULL.
func (m *machine) evalCondition(x syntax.Expr, uncertain bool) (lang.Value, error) {
	v, err := m.evalSpeculative(x, uncertain)
	if err == nil && v.Kind() != lang.Bool && v.Kind() != lang.Null && v.Kind() != lang.Unknown && !uncertain {
		err = lang.Refuse("a condition comes to %s, and not to a bool", v.Kind())
	}
	return v, err
}

// evalConjuncts evaluates the conjunction of the conditions in list. The result is true, false, or unknown.
func (m *machine) evalConjuncts(list []syntax.Expr) (lang.Value, error) {
	all := lang.OfBool(true)
	for _, x := range list {
		v, err := m.evalCondition(x, all.Kind() == lang.Unknown)
		switch {
		case err != nil:
			return v, err
		case v.Kind() == lang.Unknown:
			all = v
		case !v.IsTrue():
			return lang.OfBool(false), nil
		}
	}
	return all, nil
}

func calculate(op string, a, b lang.Value) (lang.Value, error) {
	if a.Kind() != lang.Number || b.Kind() != lang.Number {
		return a, lang.Refuse("%s takes numbers, and not %s and %s: %.40s, %.40s", op, a.Kind(), b.Kind(), a, b)
	}
	x, y := a.Number(), b.Number()
	switch op {
	case "+":
		return lang.OfNumber(x.Add(y))
	case "-":
		return lang.OfNumber(x.Sub(y))
	case "*":
		return lang.OfNumber(x.Mul(y))
	}
	if y.Sign() == 0 {
		return a, lang.Refuse("%s is divided by zero", a)
	}
	if op == "/" {
		return lang.OfNumber(x.Quo(y))
	}
	return lang.OfNumber(x.Rem(y))
}

func (m *machine) evalIsNull(x *syntax.IsNull) (lang.Value, error) {
	v, err := m.eval(x.X)
	if err != nil || v.Kind() == lang.Unknown {
		return v, err
	}
	return lang.OfBool((v.Kind() == lang.Null) != x.Not), m.charge(1)
}

// negateIf returns the three-valued negation of v if not is set, and otherwise v.
func negateIf(v lang.Value, not bool) lang.Value {
	if v.Kind() != lang.Bool || !not {
		return v
	}
	return lang.OfBool(!v.IsTrue())
}

func (m *machine) evalBetween(x *syntax.Between) (lang.Value, error) {
	above, below := &syntax.Binary{Op: ">=", X: x.X, Y: x.Low}, &syntax.Binary{Op: "<=", X: x.X, Y: x.High}
	v, err := m.eval(&syntax.Binary{Op: "AND", X: above, Y: below})
	return negateIf(v, x.Not), err
}

func (m *machine) evalIn(x *syntax.In) (lang.Value, error) {
	v, err := m.eval(x.X)
	if err != nil {
		return v, err
	}
	out := lang.OfBool(false)
	// look compares v with one of the values on the right side of IN, and returns false once the result is
	// decided.
	look := func(other lang.Value) (bool, error) {
		switch {
		case v.Kind() == lang.Unknown || other.Kind() == lang.Unknown:
			out = lang.OfUnknown()
		case v.Kind() == lang.Null || other.Kind() == lang.Null:
			if out.Kind() != lang.Unknown {
				out = lang.Value{}
			}
		default:
			c, err := m.compare(v, other)
			if err != nil || c == 0 {
				out = lang.OfBool(true)
				return false, err
			}
		}
		return true, m.charge(1)
	}
	if x.Among != nil {
		list, err := m.eval(x.Among)
		if err != nil || list.Kind() == lang.Null || list.Kind() == lang.Unknown {
			return list, err
		}
		err = m.eachElement(list, 0, look)
		return negateIf(out, x.Not), err
	}
	if x.Query != nil {
		if m.cautious {
			return m.predictQuery(x.Query)
		}
		err = m.eachResult(x.Query, 1, func(values []lang.Value) (bool, error) { return look(values[0]) })
		return negateIf(out, x.Not), err
	}
	for _, element := range x.List {
		other, err := m.evalSpeculative(element, v.Kind() == lang.Unknown)
		if err != nil {
			return other, err
		}
		if more, err := look(other); err != nil || !more {
			return negateIf(out, x.Not), err
		}
	}
	return negateIf(out, x.Not), nil
}

func (m *machine) evalCase(x *syntax.Case) (lang.Value, error) {
	if err := m.charge(1); err != nil {
		return lang.Value{}, err
	}
	uncertain := false
	for i, when := range x.When {
		if x.Operand != nil {
			when = &syntax.Binary{Op: "=", X: x.Operand, Y: when}
		}
		v, err := m.evalCondition(when, uncertain)
		if err != nil {
			return v, err
		}
		if v.Kind() != lang.Unknown && !v.IsTrue() {
			continue
		}
		uncertain = uncertain || v.Kind() == lang.Unknown
		if out, err := m.evalSpeculative(x.Then[i], uncertain); err != nil || !uncertain {
			return out, err
		}
		if v.IsTrue() {
			return lang.OfUnknown(), nil
		}
	}
	out := lang.Value{}
	var err error
	if x.Otherwise != nil {
		out, err = m.evalSpeculative(x.Otherwise, uncertain)
	}
	if uncertain {
		out = lang.OfUnknown()
	}
	return out, err
}

func (m *machine) evalScalar(x *syntax.Scalar) (lang.Value, error) {
	if m.cautious {
		return m.predictQuery(x.Query)
	}

	out, rows := lang.Value{}, 0
	err := m.eachResult(x.Query, 1, func(values []lang.Value) (bool, error) {
		rows++
		if rows > 1 {
			return false, lang.Refuse("a query in an expression has several rows: write LIMIT 1, or an aggregate")
		}
		out = values[0]
		return true, nil
	})
	return out, err
}

func (m *machine) evalExists(x *syntax.Exists) (lang.Value, error) {
	if m.cautious {
		return m.predictQuery(x.Query)
	}

	out := lang.OfBool(false)
	err := m.eachResult(x.Query, 0, func([]lang.Value) (bool, error) {
		out = lang.OfBool(true)
		if m.predicting {
			out = lang.OfUnknown()
		}
		return false, nil
	})
	return out, err
}

func (m *machine) evalAggregate(x *syntax.Aggregate) (lang.Value, error) {
	if x.Number >= len(m.aggregates) {
		return lang.Value{}, lang.Refuse("%s stands where no group is answered", x.Name)
	}
	return m.aggregates[x.Number], m.charge(1)
}

func (m *machine) evalList(list []syntax.Expr) ([]lang.Value, error) {
	args := make([]lang.Value, len(list))
	for i, x := range list {
		var err error
		if args[i], err = m.eval(x); err != nil {
			return nil, err
		}
	}
	return args, nil
}
