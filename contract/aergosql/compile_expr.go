package aergosql

import (
	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/internal/lists"
)

// compileExpr compiles an expression, and returns the operand that has its value. A literal or a variable
// needs no instruction. For any other expression, the extent of its instructions is recorded as a [region],
// and its result goes to the first free register, which stays allocated.
func (c *compiler) compileExpr(x syntax.Expr) operand {
	switch x := x.(type) {
	case *syntax.Literal:
		c.pending++
		return c.constant(x.Value)
	case *syntax.Variable:
		c.pending++
		return c.name(x.Slot)
	}

	result, parent := c.free, c.region
	own := add(&c.regions, region{parent: parent, result: result})
	c.region = own
	if at, ok := c.shared[x]; ok {
		c.emit(instruction{op: opEval, a: result, b: at})
	} else {
		c.compileOperation(x, result)
	}
	c.regions[own].end = c.next()
	c.region, c.free = parent, result
	return c.allocate()
}

// compileSpeculative compiles an expression that is evaluated or skipped depending on the value of guard. If
// a prediction of the call's accesses does not know that value, it ignores refusals in the expression.
func (c *compiler) compileSpeculative(x syntax.Expr, guard operand) operand {
	own := len(c.regions)
	result := c.compileExpr(x)
	if own < len(c.regions) {
		c.regions[own].isSpeculative, c.regions[own].guard = true, guard
	}
	return result
}

// compileList compiles expressions whose values are needed together, stores their operands as one entry of
// c.lists, and returns the index of that entry.
func (c *compiler) compileList(list []syntax.Expr) int32 {
	return add(&c.lists, lists.Map(list, c.compileExpr))
}

// compileOperation compiles an expression so that its result goes into register a, which is not allocated
// yet. If an operation writes to that register before it has evaluated all its operands, it must allocate the
// register first.
func (c *compiler) compileOperation(x syntax.Expr, a int32) {
	switch x := x.(type) {
	case *syntax.Column:
		c.pending++
		c.emit(instruction{op: opColumn, a: a, b: add(&c.columns, x)})
	case *syntax.Unary:
		c.pending++
		op := opNot
		if x.Op == "-" {
			op = opNegate
		}
		c.emit(instruction{op: op, a: a, b: c.compileExpr(x.X)})
	case *syntax.Binary:
		c.compileBinary(x, a)
	case *syntax.IsNull:
		c.emit(instruction{op: opIsNull, a: a, b: c.compileExpr(x.X)})
		c.invertIf(x.Not, a)
	case *syntax.Between:
		c.share(x.X)
		above, below := &syntax.Binary{Op: ">=", X: x.X, Y: x.Low}, &syntax.Binary{Op: "<=", X: x.X, Y: x.High}
		c.emit(instruction{op: opMove, a: a, b: c.compileExpr(&syntax.Binary{Op: "AND", X: above, Y: below})})
		c.invertIf(x.Not, a)
	case *syntax.In:
		c.compileIn(x, a)
		c.invertIf(x.Not, a)
	case *syntax.Like:
		c.emit(instruction{op: opLike, a: a, b: c.compileExpr(x.X), c: c.compileExpr(x.Pattern)})
		c.invertIf(x.Not, a)
	case *syntax.Case:
		c.compileCase(x)
	case *syntax.Cast:
		c.emit(instruction{op: opCast, a: a, b: c.compileExpr(x.X), c: add(&c.casts, x)})
	case *syntax.Builtin:
		c.compileBuiltin(x, a)
	case *syntax.OwnFunction:
		c.emit(instruction{op: opCharge, a: stepsBuiltin})
		c.emit(instruction{op: opFormula, a: a, b: c.compileList(x.Args), c: c.constant(lang.OfText(x.Name))})
	case *syntax.Aggregate:
		c.emit(instruction{op: opAggregate, a: a, b: int32(x.Number), c: c.constant(lang.OfText(x.Name))})
	case *syntax.Scalar:
		c.compileSubquery(instruction{op: opScalar, a: a}, x.Query)
	case *syntax.Exists:
		c.compileSubquery(instruction{op: opExists, a: a}, x.Query)
	case *syntax.List:
		c.compileListLiteral(x, a)
	case *syntax.Element:
		c.emit(instruction{op: opIndex, a: a, b: c.compileExpr(x.List), c: c.compileExpr(x.Index)})
	}
}

func (c *compiler) invertIf(not bool, a int32) {
	if not {
		c.emit(instruction{op: opInvert, a: a})
	}
}

// symbols holds the source spelling of the operators from opAdd to opIs.
var symbols = [...]string{"+", "-", "*", "/", "%", "=", "<>", "<", "<=", ">", ">=", "||", "IS"}

// operatorOf returns the opcode of a binary operator.
func operatorOf(symbol string) opcode {
	switch symbol {
	case "AND":
		return opAnd
	case "OR":
		return opOr
	}
	for i, s := range symbols {
		if s == symbol {
			return opAdd + opcode(i)
		}
	}
	return opIs // IS NOT: the caller inverts the result
}

func (c *compiler) compileBinary(x *syntax.Binary, a int32) {
	c.pending++
	op := operatorOf(x.Op)
	if op != opAnd && op != opOr {
		c.emit(instruction{op: op, a: a, b: c.compileExpr(x.X), c: c.compileExpr(x.Y)})
		c.invertIf(x.Op == "IS NOT", a)
		return
	}

	at := c.emit(instruction{op: op, a: a, b: c.compileExpr(x.X)})
	c.free = a
	c.allocate()
	c.emit(instruction{op: op - opAnd + opEndAnd, a: a, b: c.compileSpeculative(x.Y, a)})
	c.patch(at)
}

func (c *compiler) compileIn(x *syntax.In, a int32) {
	switch {
	case x.Among != nil:
		c.emit(instruction{op: opInList, a: a, b: c.compileExpr(x.X), c: c.compileExpr(x.Among)})
		return
	case x.Query != nil:
		c.compileSubquery(instruction{op: opInQuery, a: a, b: c.compileExpr(x.X)}, x.Query)
		return
	}

	c.allocate()
	wanted := c.compileExpr(x.X)
	c.emit(instruction{op: opMove, a: a, b: c.constant(lang.OfBool(false))})
	var ends []int32
	for _, element := range x.List {
		free := c.free
		ends = append(ends, c.emit(instruction{op: opMatch, a: a, b: wanted, c: c.compileSpeculative(element, wanted)}))
		c.free = free
	}
	c.patch(ends...)
}

// compileCase compiles a CASE expression. The result register holds NULL until a branch is chosen. In a run
// that only predicts a call's accesses, the register becomes unknown as soon as the value of a condition is
// unknown.
func (c *compiler) compileCase(x *syntax.Case) {
	c.pending++
	a := c.allocate()
	c.emit(instruction{op: opMove, a: a, b: c.constant(lang.Value{})})
	if x.Operand != nil {
		c.share(x.Operand)
	}

	var ends []int32
	for i, when := range x.When {
		if x.Operand != nil {
			when = &syntax.Binary{Op: "=", X: x.Operand, Y: when}
		}
		free := c.free
		holds := c.compileSpeculative(when, a)
		test := c.emit(instruction{op: opWhen, a: a, b: holds})
		ends = append(ends, c.emit(instruction{op: opThen, a: a, b: c.compileSpeculative(x.Then[i], a), c: holds}))
		c.patch(test)
		c.free = free
	}
	if x.Otherwise != nil {
		otherwise := c.compileSpeculative(x.Otherwise, a)
		ends = append(ends, c.emit(instruction{op: opThen, a: a, b: otherwise, c: c.constant(lang.OfBool(true))}))
	}
	c.patch(ends...)
}

func (c *compiler) compileBuiltin(x *syntax.Builtin, a int32) {
	c.emit(instruction{op: opCharge, a: stepsBuiltin})
	if x.Name != "coalesce" {
		target := builtinCall{x.Name, builtinOf(x.Name), takesNull(x.Name)}
		c.emit(instruction{op: opBuiltin, a: a, b: c.compileList(x.Args), c: add(&c.builtins, target)})
		return
	}

	c.emit(instruction{op: opMove, a: c.allocate(), b: c.constant(lang.Value{})})
	var ends []int32
	for _, arg := range x.Args {
		ends = append(ends, c.emit(instruction{op: opCoalesce, a: a, b: c.compileSpeculative(arg, a)}))
		c.free = a + 1
	}
	c.patch(ends...)
}

// compileListLiteral compiles a list expression. Until the list is built, register a accumulates the size of
// the elements.
func (c *compiler) compileListLiteral(x *syntax.List, a int32) {
	if x.Query != nil {
		c.compileSubquery(instruction{op: opCollect, a: a}, x.Query)
		return
	}

	c.emit(instruction{op: opMove, a: c.allocate(), b: c.constant(lang.OfInt(0))})
	elements := make([]operand, len(x.Elements))
	for i, element := range x.Elements {
		elements[i] = c.compileExpr(element)
		c.emit(instruction{op: opGrow, a: a, b: elements[i]})
	}
	c.emit(instruction{op: opList, a: a, b: add(&c.lists, elements)})
}

// share compiles x as a routine that can be evaluated from several places, unless x takes at most one
// instruction. Later expressions must not reuse the routine's registers, since the routine may run while
// their values are live.
func (c *compiler) share(x syntax.Expr) {
	switch x.(type) {
	case *syntax.Literal, *syntax.Variable, *syntax.Column:
		return
	}
	if _, ok := c.shared[x]; ok {
		return
	}

	skip := c.emit(instruction{op: opJump})
	r := c.compileRoutine(x)
	c.patch(skip)
	lists.Put(&c.shared, x, add(&c.routines, r))
	c.free = int32(c.registers)
}

// compileRoutine compiles x for evaluation on demand. The caller must make the preceding instruction jump
// over the routine.
func (c *compiler) compileRoutine(x syntax.Expr) routine {
	from, outer, free := c.next(), c.region, c.free
	c.region = none
	result := c.compileExpr(x)
	r := routine{span{from, c.next()}, c.pending, result}
	c.pending, c.region, c.free = 0, outer, free
	return r
}

// compileOptional is like compileRoutine, but returns nil if x is nil.
func (c *compiler) compileOptional(x syntax.Expr) *routine {
	if x == nil {
		return nil
	}
	return new(c.compileRoutine(x))
}
