package script

import (
	"fmt"

	"aergo/contract/engine"
	"aergo/contract/script/syntax"
)

// eval evaluates an expression.
func (m *machine) eval(x syntax.Expr) (engine.Value, error) {
	v, err := m.evalAny(x)
	if m.doubts(err) {
		return engine.OfUnknown(), nil
	}
	return v, err
}

func (m *machine) evalAny(x syntax.Expr) (engine.Value, error) {
	switch x := x.(type) {
	case *syntax.Literal:
		return x.Value, m.spend(1)
	case *syntax.Variable:
		return m.variables[x.Slot], m.spend(1)
	case *syntax.Column:
		return m.column(x)
	case *syntax.Unary:
		return m.unary(x)
	case *syntax.Binary:
		return m.binary(x)
	case *syntax.IsNull:
		return m.isNull(x)
	case *syntax.Between:
		return m.between(x)
	case *syntax.In:
		return m.in(x)
	case *syntax.Like:
		return m.like(x)
	case *syntax.Case:
		return m.choice(x)
	case *syntax.Cast:
		return m.cast(x)
	case *syntax.Builtin:
		return m.builtin(x)
	case *syntax.OwnFunction:
		return m.ownFunction(x)
	case *syntax.Aggregate:
		return m.aggregate(x)
	case *syntax.Scalar:
		return m.scalar(x)
	case *syntax.Exists:
		return m.exists(x)
	case *syntax.List:
		return m.list(x)
	case *syntax.Element:
		return m.element(x)
	}
	return engine.Value{}, fmt.Errorf("script: %T is no expression", x)
}

func (m *machine) unary(x *syntax.Unary) (engine.Value, error) {
	if err := m.spend(1); err != nil {
		return engine.Value{}, err
	}
	v, err := m.eval(x.X)
	if err != nil || v.Kind() == engine.Null || v.Kind() == engine.Unknown {
		return v, err
	}
	if x.Op == "-" {
		if v.Kind() != engine.Number {
			return v, engine.Refuse("there is no negative of %s", v.Kind())
		}
		return engine.OfNumber(v.Number().Neg())
	}
	if v.Kind() != engine.Bool {
		return v, engine.Refuse("NOT takes a bool, and not %s", v.Kind())
	}
	return engine.OfBool(!v.IsTrue()), nil
}

func (m *machine) binary(x *syntax.Binary) (engine.Value, error) {
	if err := m.spend(1); err != nil {
		return engine.Value{}, err
	}
	if x.Op == "AND" || x.Op == "OR" {
		return m.logic(x)
	}
	a, err := m.eval(x.X)
	if err != nil {
		return engine.Value{}, err
	}
	b, err := m.eval(x.Y)
	if err != nil {
		return engine.Value{}, err
	}
	if a.Kind() == engine.Unknown || b.Kind() == engine.Unknown {
		return engine.OfUnknown(), nil
	}
	if x.Op == "IS" || x.Op == "IS NOT" {
		same := a.Kind() == engine.Null && b.Kind() == engine.Null
		if a.Kind() != engine.Null && b.Kind() != engine.Null {
			c, err := m.compare(a, b)
			if err != nil {
				return engine.Value{}, err
			}
			same = c == 0
		}
		return engine.OfBool(same == (x.Op == "IS")), nil
	}
	if a.Kind() == engine.Null || b.Kind() == engine.Null {
		return engine.Value{}, nil
	}
	switch x.Op {
	case "||":
		return m.joined(a, b)
	case "+", "-", "*", "/", "%":
		return calculate(x.Op, a, b)
	}
	c, err := m.compare(a, b)
	if err == nil && x.Op != "=" && x.Op != "<>" {
		err = hasOrder(a)
	}
	if err != nil {
		return engine.Value{}, err
	}
	return engine.OfBool(holds(x.Op, c)), nil
}

// holds says whether two values that compare as c are in a relation.
func holds(op string, c int) bool {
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
func compare(a, b engine.Value) (int, error) {
	if a.Kind() != b.Kind() {
		return 0, engine.Refuse("%s cannot be compared with %s: %.40s and %.40s", a.Kind(), b.Kind(), a, b)
	}
	return engine.Compare(a, b), nil
}

// hasOrder refuses a file, which is equal to another one or not, and no more.
func hasOrder(v engine.Value) error {
	if v.Kind() == engine.File {
		return engine.Refuse("files have no order: compare them by = or <>, or compare their sizes")
	}
	return nil
}

// compare is the function of this name, with the steps that long texts take.
func (m *machine) compare(a, b engine.Value) (int, error) {
	if err := m.weigh(a, b); err != nil {
		return 0, err
	}
	return compare(a, b)
}

// logic has three values, as in SQL. What stands behind FALSE AND, and behind TRUE OR, is not looked at.
func (m *machine) logic(x *syntax.Binary) (engine.Value, error) {
	a, err := m.condition(x.X, false)
	if err != nil {
		return engine.Value{}, err
	}
	decides := x.Op == "OR"
	if a.Kind() == engine.Bool && a.IsTrue() == decides {
		return a, nil
	}
	b, err := m.condition(x.Y, a.Kind() == engine.Unknown)
	switch {
	case err != nil:
		return engine.Value{}, err
	case b.Kind() == engine.Bool && b.IsTrue() == decides:
		return b, nil
	case a.Kind() == engine.Unknown || b.Kind() == engine.Unknown:
		return engine.OfUnknown(), nil
	case a.Kind() == engine.Null || b.Kind() == engine.Null:
		return engine.Value{}, nil
	}
	return engine.OfBool(!decides), nil
}

// condition evaluates what has to be a bool, or NULL.
func (m *machine) condition(x syntax.Expr, uncertain bool) (engine.Value, error) {
	v, err := m.perhaps(x, uncertain)
	if err == nil && v.Kind() != engine.Bool && v.Kind() != engine.Null && v.Kind() != engine.Unknown && !uncertain {
		err = engine.Refuse("a condition comes to %s, and not to a bool", v.Kind())
	}
	return v, err
}

// allHold says whether conditions that AND joins all hold: yes, no, or unknown.
func (m *machine) allHold(list []syntax.Expr) (engine.Value, error) {
	all := engine.OfBool(true)
	for _, x := range list {
		v, err := m.condition(x, all.Kind() == engine.Unknown)
		switch {
		case err != nil:
			return v, err
		case v.Kind() == engine.Unknown:
			all = v
		case !v.IsTrue():
			return engine.OfBool(false), nil
		}
	}
	return all, nil
}

func calculate(op string, a, b engine.Value) (engine.Value, error) {
	if a.Kind() != engine.Number || b.Kind() != engine.Number {
		return a, engine.Refuse("%s takes numbers, and not %s and %s: %.40s, %.40s", op, a.Kind(), b.Kind(), a, b)
	}
	x, y := a.Number(), b.Number()
	switch op {
	case "+":
		return engine.OfNumber(x.Add(y))
	case "-":
		return engine.OfNumber(x.Sub(y))
	case "*":
		return engine.OfNumber(x.Mul(y))
	}
	if y.Sign() == 0 {
		return a, engine.Refuse("%s is divided by zero", a)
	}
	if op == "/" {
		return engine.OfNumber(x.Quo(y))
	}
	return engine.OfNumber(x.Rem(y))
}

func (m *machine) isNull(x *syntax.IsNull) (engine.Value, error) {
	v, err := m.eval(x.X)
	if err != nil || v.Kind() == engine.Unknown {
		return v, err
	}
	return engine.OfBool((v.Kind() == engine.Null) != x.Not), m.spend(1)
}

// negated is a result of three values, or its opposite.
func negated(v engine.Value, not bool) engine.Value {
	if v.Kind() != engine.Bool || !not {
		return v
	}
	return engine.OfBool(!v.IsTrue())
}

func (m *machine) between(x *syntax.Between) (engine.Value, error) {
	above, below := &syntax.Binary{Op: ">=", X: x.X, Y: x.Low}, &syntax.Binary{Op: "<=", X: x.X, Y: x.High}
	v, err := m.eval(&syntax.Binary{Op: "AND", X: above, Y: below})
	return negated(v, x.Not), err
}

func (m *machine) in(x *syntax.In) (engine.Value, error) {
	v, err := m.eval(x.X)
	if err != nil {
		return v, err
	}
	out := engine.OfBool(false)
	// look returns false where the answer is known.
	look := func(other engine.Value) (bool, error) {
		switch {
		case v.Kind() == engine.Unknown || other.Kind() == engine.Unknown:
			out = engine.OfUnknown()
		case v.Kind() == engine.Null || other.Kind() == engine.Null:
			if out.Kind() != engine.Unknown {
				out = engine.Value{}
			}
		default:
			c, err := m.compare(v, other)
			if err != nil || c == 0 {
				out = engine.OfBool(true)
				return false, err
			}
		}
		return true, m.spend(1)
	}
	if x.Among != nil {
		list, err := m.eval(x.Among)
		if err != nil || list.Kind() == engine.Null || list.Kind() == engine.Unknown {
			return list, err
		}
		err = m.elements(list, 0, look)
		return negated(out, x.Not), err
	}
	if x.Query != nil {
		if m.wary {
			return m.touch(x.Query)
		}
		err = m.each(x.Query, 1, func(values []engine.Value) (bool, error) { return look(values[0]) })
		return negated(out, x.Not), err
	}
	for _, element := range x.List {
		other, err := m.perhaps(element, v.Kind() == engine.Unknown)
		if err != nil {
			return other, err
		}
		if more, err := look(other); err != nil || !more {
			return negated(out, x.Not), err
		}
	}
	return negated(out, x.Not), nil
}

func (m *machine) choice(x *syntax.Case) (engine.Value, error) {
	if err := m.spend(1); err != nil {
		return engine.Value{}, err
	}
	uncertain := false
	for i, when := range x.When {
		if x.Operand != nil {
			when = &syntax.Binary{Op: "=", X: x.Operand, Y: when}
		}
		v, err := m.condition(when, uncertain)
		if err != nil {
			return v, err
		}
		if v.Kind() != engine.Unknown && !v.IsTrue() {
			continue
		}
		uncertain = uncertain || v.Kind() == engine.Unknown
		if out, err := m.perhaps(x.Then[i], uncertain); err != nil || !uncertain {
			return out, err
		}
		if v.IsTrue() {
			return engine.OfUnknown(), nil
		}
	}
	out := engine.Value{}
	var err error
	if x.Otherwise != nil {
		out, err = m.perhaps(x.Otherwise, uncertain)
	}
	if uncertain {
		out = engine.OfUnknown()
	}
	return out, err
}

func (m *machine) scalar(x *syntax.Scalar) (engine.Value, error) {
	if m.wary {
		return m.touch(x.Query)
	}

	out, rows := engine.Value{}, 0
	err := m.each(x.Query, 1, func(values []engine.Value) (bool, error) {
		if rows++; rows > 1 {
			return false, engine.Refuse("a query in an expression has several rows: write LIMIT 1, or an aggregate")
		}
		out = values[0]
		return true, nil
	})
	return out, err
}

func (m *machine) exists(x *syntax.Exists) (engine.Value, error) {
	if m.wary {
		return m.touch(x.Query)
	}

	out := engine.OfBool(false)
	err := m.each(x.Query, 0, func([]engine.Value) (bool, error) {
		out = engine.OfBool(true)
		if m.foresees {
			out = engine.OfUnknown()
		}
		return false, nil
	})
	return out, err
}

func (m *machine) aggregate(x *syntax.Aggregate) (engine.Value, error) {
	if x.Number >= len(m.aggregates) {
		return engine.Value{}, engine.Refuse("%s stands where no group is answered", x.Name)
	}
	return m.aggregates[x.Number], m.spend(1)
}

func (m *machine) evaluated(list []syntax.Expr) ([]engine.Value, error) {
	args := make([]engine.Value, len(list))
	for i, x := range list {
		var err error
		if args[i], err = m.eval(x); err != nil {
			return nil, err
		}
	}
	return args, nil
}
