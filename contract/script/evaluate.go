package script

import (
	"aergo/contract/engine"
	"aergo/contract/exact"
)

func (x *unary) eval(m *machine) (Value, error) {
	if err := m.spend(1); err != nil {
		return Value{}, err
	}
	v, err := x.x.eval(m)
	if err != nil || v.Kind() == Null || v.Kind() == unknown {
		return v, err
	}
	if x.op == "-" {
		if v.Kind() != Number {
			return v, refuse("there is no negative of %s", v.Kind())
		}
		return engine.OfNumber(v.Number().Neg())
	}
	if v.Kind() != Bool {
		return v, refuse("NOT takes a bool, and not %s", v.Kind())
	}
	return engine.OfBool(!v.IsTrue()), nil
}

func (x *binary) eval(m *machine) (Value, error) {
	if err := m.spend(1); err != nil {
		return Value{}, err
	}
	if x.op == "AND" || x.op == "OR" {
		return x.logic(m)
	}
	a, err := x.x.eval(m)
	if err != nil {
		return Value{}, err
	}
	b, err := x.y.eval(m)
	if err != nil {
		return Value{}, err
	}
	if a.Kind() == unknown || b.Kind() == unknown {
		return engine.OfUnknown(), nil
	}
	if x.op == "IS" || x.op == "IS NOT" {
		same := a.Kind() == Null && b.Kind() == Null
		if a.Kind() != Null && b.Kind() != Null {
			c, err := m.compare(a, b)
			if err != nil {
				return Value{}, err
			}
			same = c == 0
		}
		return engine.OfBool(same == (x.op == "IS")), nil
	}
	if a.Kind() == Null || b.Kind() == Null {
		return Value{}, nil
	}
	switch x.op {
	case "||":
		return m.joined(a, b)
	case "+", "-", "*", "/", "%":
		return calculate(x.op, a, b)
	}
	c, err := m.compare(a, b)
	if err != nil {
		return Value{}, err
	}
	return engine.OfBool(holds(x.op, c)), nil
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
func compare(a, b Value) (int, error) {
	if a.Kind() != b.Kind() {
		return 0, refuse("%s cannot be compared with %s: %.40s and %.40s", a.Kind(), b.Kind(), a, b)
	}
	return engine.Compare(a, b), nil
}

// compare is the function of this name, with the steps that long texts take.
func (m *machine) compare(a, b Value) (int, error) {
	if err := m.weigh(a, b); err != nil {
		return 0, err
	}
	return compare(a, b)
}

// logic has three values, as in SQL. What stands behind FALSE AND, and behind TRUE OR, is not looked at.
func (x *binary) logic(m *machine) (Value, error) {
	a, err := condition(m, x.x, false)
	if err != nil {
		return Value{}, err
	}
	decides := x.op == "OR"
	if a.Kind() == Bool && a.IsTrue() == decides {
		return a, nil
	}
	b, err := condition(m, x.y, a.Kind() == unknown)
	switch {
	case err != nil:
		return Value{}, err
	case b.Kind() == Bool && b.IsTrue() == decides:
		return b, nil
	case a.Kind() == unknown || b.Kind() == unknown:
		return engine.OfUnknown(), nil
	case a.Kind() == Null || b.Kind() == Null:
		return Value{}, nil
	}
	return engine.OfBool(!decides), nil
}

// condition evaluates what has to be a bool, or NULL.
func condition(m *machine, x expr, uncertain bool) (Value, error) {
	v, err := m.perhaps(x, uncertain)
	if err == nil && v.Kind() != Bool && v.Kind() != Null && v.Kind() != unknown && !uncertain {
		err = refuse("a condition comes to %s, and not to a bool", v.Kind())
	}
	return v, err
}

// allHold says whether conditions that AND joins all hold: yes, no, or unknown.
func (m *machine) allHold(list []expr) (Value, error) {
	all := engine.OfBool(true)
	for _, x := range list {
		v, err := condition(m, x, all.Kind() == unknown)
		switch {
		case err != nil:
			return v, err
		case v.Kind() == unknown:
			all = v
		case !v.IsTrue():
			return engine.OfBool(false), nil
		}
	}
	return all, nil
}

func calculate(op string, a, b Value) (Value, error) {
	if a.Kind() != Number || b.Kind() != Number {
		return a, refuse("%s takes numbers, and not %s and %s: %.40s, %.40s", op, a.Kind(), b.Kind(), a, b)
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
		return a, refuse("%s is divided by zero", a)
	}
	if op == "/" {
		return engine.OfNumber(x.Quo(y))
	}
	return engine.OfNumber(x.Rem(y))
}

func (x *isNull) eval(m *machine) (Value, error) {
	v, err := x.x.eval(m)
	if err != nil || v.Kind() == unknown {
		return v, err
	}
	return engine.OfBool((v.Kind() == Null) != x.not), m.spend(1)
}

// negated is a result of three values, or its opposite.
func negated(v Value, not bool) Value {
	if v.Kind() != Bool || !not {
		return v
	}
	return engine.OfBool(!v.IsTrue())
}

func (x *between) eval(m *machine) (Value, error) {
	both := &binary{"AND", &binary{">=", x.x, x.low}, &binary{"<=", x.x, x.high}}
	v, err := both.eval(m)
	return negated(v, x.not), err
}

func (x *inList) eval(m *machine) (Value, error) {
	v, err := x.x.eval(m)
	if err != nil {
		return v, err
	}
	out := engine.OfBool(false)
	// look returns false where the answer is known.
	look := func(other Value) (bool, error) {
		switch {
		case v.Kind() == unknown || other.Kind() == unknown:
			out = engine.OfUnknown()
		case v.Kind() == Null || other.Kind() == Null:
			if out.Kind() != unknown {
				out = Value{}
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
	if x.query != nil {
		err = m.each(x.query, 1, func(values []Value) (bool, error) { return look(values[0]) })
		return negated(out, x.not), err
	}
	for _, element := range x.list {
		other, err := m.perhaps(element, v.Kind() == unknown)
		if err != nil {
			return other, err
		}
		if more, err := look(other); err != nil || !more {
			return negated(out, x.not), err
		}
	}
	return negated(out, x.not), nil
}

func (x *choice) eval(m *machine) (Value, error) {
	if err := m.spend(1); err != nil {
		return Value{}, err
	}
	uncertain := false
	for i, when := range x.when {
		if x.operand != nil {
			when = &binary{"=", x.operand, when}
		}
		v, err := condition(m, when, uncertain)
		if err != nil {
			return v, err
		}
		if v.Kind() != unknown && !v.IsTrue() {
			continue
		}
		uncertain = uncertain || v.Kind() == unknown
		if out, err := m.perhaps(x.then[i], uncertain); err != nil || !uncertain {
			return out, err
		}
		if v.IsTrue() {
			return engine.OfUnknown(), nil
		}
	}
	out := Value{}
	var err error
	if x.otherwise != nil {
		out, err = m.perhaps(x.otherwise, uncertain)
	}
	if uncertain {
		out = engine.OfUnknown()
	}
	return out, err
}

func (x *cast) eval(m *machine) (Value, error) {
	v, err := x.x.eval(m)
	if err != nil || v.Kind() == Null || v.Kind() == unknown {
		return v, err
	}
	if err := m.spend(1 + len(v.Text())/bytesForAStep); err != nil {
		return v, err
	}
	switch x.to {
	case "any":
		return v, nil
	case "text":
		if v.Kind() <= Text {
			return engine.OfText(v.Plain()), nil
		}
	case "integer", "decimal":
		if v.Kind() == Bool {
			v = engine.OfExact(v.Number())
		}
		if v.Kind() == Text {
			n, ok := exact.Read([]byte(v.Text()))
			if !ok {
				return v, refuse("%.40s is no number", v)
			}
			v = engine.OfExact(n)
		}
		if v.Kind() == Number && x.to == "integer" {
			return engine.OfNumber(v.Number().Truncate())
		}
		if v.Kind() == Number {
			return x.size.fit(v)
		}
	case "bool":
		switch {
		case v.Kind() == Bool:
			return v, nil
		case v.Kind() == Number:
			return engine.OfBool(v.Number().Sign() != 0), nil
		case v.Kind() == Text && (v.Text() == "true" || v.Text() == "false"):
			return engine.OfBool(v.Text() == "true"), nil
		}
	}
	return v, refuse("%.40s cannot be made %s", v, x.to)
}

func (x *scalar) eval(m *machine) (Value, error) {
	out, rows := Value{}, 0
	err := m.each(x.query, 1, func(values []Value) (bool, error) {
		if rows++; rows > 1 {
			return false, refuse("a query in an expression has several rows: write LIMIT 1, or an aggregate")
		}
		out = values[0]
		return true, nil
	})
	return out, err
}

func (x *exists) eval(m *machine) (Value, error) {
	out := engine.OfBool(false)
	err := m.each(x.query, 0, func([]Value) (bool, error) {
		out = engine.OfBool(true)
		if m.foresees {
			out = engine.OfUnknown()
		}
		return false, nil
	})
	return out, err
}

func (x *aggregate) eval(m *machine) (Value, error) {
	if x.number >= len(m.aggregates) {
		return Value{}, refuse("%s stands where no group is answered", x.name)
	}
	return m.aggregates[x.number], m.spend(1)
}
