package aergosql

import (
	"fmt"

	"aergo/contract/lang"
	"aergo/table/decimal"
)

// evaluate returns the result of an instruction that computes a value.
func (m *machine) evaluate(in *instruction) (lang.Value, error) {
	switch in.op {
	case opEval:
		return m.eval(&m.code.routines[in.b])
	case opIs:
		return m.is(*m.at(in.b), *m.at(in.c))
	case opNegate, opNot:
		return negate(in.op, *m.at(in.b))
	case opInvert:
		return invert(m.registers[in.a]), nil
	case opIsNull:
		return m.isNull(*m.at(in.b))
	case opLike:
		return m.like(*m.at(in.b), *m.at(in.c))
	case opCast:
		return m.cast(*m.at(in.b), m.code.casts[in.c])
	case opIndex:
		return m.element(*m.at(in.b), *m.at(in.c))
	case opGrow:
		size, _ := m.registers[in.a].Int(0, maxListBytes)
		size, err := m.grow(size, *m.at(in.b))
		return lang.OfInt(int64(size)), err
	case opList:
		return m.makeList(m.borrowList(in.b))
	case opInList:
		return m.inList(*m.at(in.b), *m.at(in.c))
	case opBuiltin:
		return m.callBuiltin(&m.code.builtins[in.c], m.borrowList(in.b))
	case opFormula:
		return m.formulaFunctions[m.at(in.c).Text()].Run(m.given, m.appendList(nil, in.b))
	case opColumn:
		return m.column(m.code.columns[in.b])
	case opAggregate:
		return m.aggregate(int(in.b), m.at(in.c).Text())
	case opScalar:
		return m.scalar(m.code.queries[in.c])
	case opExists:
		return m.exists(m.code.queries[in.c])
	case opCollect:
		return m.collect(m.code.queries[in.c])
	case opInQuery:
		return m.inQuery(*m.at(in.b), m.code.queries[in.c])
	}
	if in.op < opAdd || in.op > opConcat {
		return lang.Value{}, fmt.Errorf("aergosql: opcode %d computes no value", in.op)
	}
	return m.apply(in.op, *m.at(in.b), *m.at(in.c))
}

// performBranch executes an instruction of AND, OR, CASE, IN or coalesce, which skip some of their operands.
// Register a holds the result so far.
func (m *machine) performBranch(in *instruction) (next int32, err error) {
	result, v := &m.registers[in.a], *m.at(in.b)
	switch in.op {
	case opAnd, opOr: // execute has handled bools
		*result = v
		return nextInstruction, checkCondition(v)
	case opEndAnd, opEndOr:
		if result.IsKnown() {
			err = checkCondition(v)
		}
		*result = combine(*result, v, in.op == opEndOr)
		return nextInstruction, err
	case opWhen: // execute has handled bools
		if result.IsKnown() {
			err = checkCondition(v)
		}
		if !v.IsKnown() {
			*result = v
		}
		return jumpIf(v.IsKnown(), in), err
	case opThen:
		if !result.IsKnown() { // a prediction goes through all branches that may be chosen
			return jumpIf(m.at(in.c).IsTrue(), in), nil
		}
		*result = v
		return in.jump, nil
	case opMatch:
		more, err := m.match(result, v, *m.at(in.c))
		return jumpIf(!more, in), err
	}

	if !result.IsKnown() || v.Kind() == lang.Null { // only opCoalesce gets here
		return nextInstruction, nil
	}
	*result = v
	return jumpIf(v.IsKnown(), in), nil
}

// checkCondition refuses a value that is neither a bool nor NULL.
func checkCondition(v lang.Value) error {
	if v.Kind() != lang.Bool && v.Kind() != lang.Null && v.IsKnown() {
		return lang.Refuse("a condition comes to %s, and not to a bool", v.Kind())
	}
	return nil
}

// combine returns a AND b, or a OR b, in the three-valued logic of SQL. It requires that a alone does not
// determine the result.
func combine(a, b lang.Value, isOr bool) lang.Value {
	switch {
	case b.Kind() == lang.Bool && b.IsTrue() == isOr:
		return b
	case !a.IsKnown() || !b.IsKnown():
		return lang.OfUnknown()
	case a.Kind() == lang.Null || b.Kind() == lang.Null:
		return lang.Value{}
	}
	return lang.OfBool(!isOr)
}

func negate(op opcode, v lang.Value) (lang.Value, error) {
	switch {
	case v.Kind() == lang.Null || !v.IsKnown():
		return v, nil
	case op == opNegate && v.Kind() != lang.Number:
		return v, lang.Refuse("there is no negative of %s", v.Kind())
	case op == opNegate:
		return lang.OfNumber(v.Number().Neg())
	case v.Kind() != lang.Bool:
		return v, lang.Refuse("NOT takes a bool, and not %s", v.Kind())
	}
	return invert(v), nil
}

// invert returns the opposite of a bool, and any other value unchanged.
func invert(v lang.Value) lang.Value {
	if v.Kind() != lang.Bool {
		return v
	}
	return lang.OfBool(!v.IsTrue())
}

// apply returns the result of an operator that gives NULL if an operand is NULL.
func (m *machine) apply(op opcode, a, b lang.Value) (lang.Value, error) {
	switch {
	case !a.IsKnown() || !b.IsKnown():
		return lang.OfUnknown(), nil
	case a.Kind() == lang.Null || b.Kind() == lang.Null:
		return lang.Value{}, nil
	case op == opConcat:
		return m.concatenate(a, b)
	case op <= opRemainder:
		return calculate(op, a, b)
	}

	order, err := m.compare(a, b)
	if err == nil && op >= opLess {
		err = checkOrdered(a)
	}
	return lang.OfBool(satisfies(op, int64(order))), err
}

func calculate(op opcode, a, b lang.Value) (lang.Value, error) {
	if a.Kind() != lang.Number || b.Kind() != lang.Number {
		return a, lang.Refuse("%s takes numbers, and not %s and %s: %.40s, %.40s", symbols[op-opAdd], a.Kind(), b.Kind(), a, b)
	}
	if op >= opDivide && b.Number().Sign() == 0 {
		return a, lang.Refuse("%s is divided by zero", a)
	}
	return lang.OfNumber(compute(op, a.Number(), b.Number()))
}

// compute returns the result of an arithmetic operator. A divisor must not be zero.
func compute(op opcode, x, y decimal.Number) decimal.Number {
	switch op {
	case opAdd:
		return x.Add(y)
	case opSubtract:
		return x.Sub(y)
	case opMultiply:
		return x.Mul(y)
	case opDivide:
		return x.Quo(y)
	}
	return x.Rem(y)
}

// satisfies reports whether a comparison holds for two values, given the sign of their difference.
func satisfies(op opcode, order int64) bool {
	switch op {
	case opEqual:
		return order == 0
	case opUnequal:
		return order != 0
	case opLess:
		return order < 0
	case opAtMost:
		return order <= 0
	case opGreater:
		return order > 0
	}
	return order >= 0
}

// compare orders two values of one kind.
func compare(a, b lang.Value) (int, error) {
	if a.Kind() != b.Kind() {
		return 0, lang.Refuse("%s cannot be compared with %s: %.40s and %.40s", a.Kind(), b.Kind(), a, b)
	}
	return lang.Compare(a, b), nil
}

// compare calls the package's function compare, and charges for long texts.
func (m *machine) compare(a, b lang.Value) (int, error) {
	if err := m.chargeText(a, b); err != nil {
		return 0, err
	}
	return compare(a, b)
}

// checkOrdered returns an error if v is a file, because files can only be compared for equality.
func checkOrdered(v lang.Value) error {
	if v.Kind() == lang.File {
		return lang.Refuse("files have no order: compare them by = or <>, or compare their sizes")
	}
	return nil
}

// is evaluates "a IS b", which treats NULL as an ordinary value.
func (m *machine) is(a, b lang.Value) (lang.Value, error) {
	switch {
	case !a.IsKnown() || !b.IsKnown():
		return lang.OfUnknown(), nil
	case a.Kind() == lang.Null || b.Kind() == lang.Null:
		return lang.OfBool(a.Kind() == b.Kind()), nil
	}
	order, err := m.compare(a, b)
	return lang.OfBool(order == 0), err
}

func (m *machine) isNull(v lang.Value) (lang.Value, error) {
	if !v.IsKnown() {
		return v, nil
	}
	return lang.OfBool(v.Kind() == lang.Null), m.charge(1)
}

// match compares the wanted value of IN with one candidate, and updates the result, which starts as false. It
// reports whether further candidates can change the result.
func (m *machine) match(result *lang.Value, wanted, candidate lang.Value) (more bool, err error) {
	switch {
	case !wanted.IsKnown() || !candidate.IsKnown():
		*result = lang.OfUnknown()
	case wanted.Kind() == lang.Null || candidate.Kind() == lang.Null:
		if result.IsKnown() {
			*result = lang.Value{}
		}
	default:
		if order, err := m.compare(wanted, candidate); err != nil || order == 0 {
			*result = lang.OfBool(true)
			return false, err
		}
	}
	return true, m.charge(1)
}
