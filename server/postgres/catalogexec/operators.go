package catalogexec

import (
	"math"
	"regexp"
	"slices"
	"strings"

	"aergo/sql/pgparse"
	"aergo/table/decimal"
)

// evalLogical is OR of n truth values if decisive is true, and AND if it is false.
func evalLogical(decisive bool, n int, truth func(i int) any) any {
	var result any = !decisive
	for i := range n {
		switch truth(i) {
		case decisive:
			return decisive
		case nil:
			result = nil
		}
	}
	return result
}

func logical(decisive bool, operands ...*expr) *expr {
	truth := func(i int) any { return operands[i].eval() }
	return newExpr(Bool, func() any { return evalLogical(decisive, len(operands), truth) })
}

func (c *compiler) operation(e *pgparse.Expr, sc *scope) *expr {
	switch e.Text {
	case "and", "or":
		return logical(e.Text == "or", c.condition(e.Args[0], sc), c.condition(e.Args[1], sc))
	case "not":
		return strict(Bool, func(v []any) any { return v[0] == false }, c.condition(e.Args[0], sc))
	}

	switch v := c.exprs(e.Args, sc); {
	case len(v) == 3:
		return c.match(e.Text, v[0], v[1], v[2])
	case len(v) == 2:
		return c.binary(e.Text, v[0], v[1])
	case e.Text == "~":
		return c.arithmetic("#", constant(Int2, int64(-1)), v[0])
	default:
		return c.arithmetic(e.Text, constant(Int2, int64(0)), v[0])
	}
}

func (c *compiler) binary(operator string, a, b *expr) *expr {
	switch operator {
	case "=", "<>", "<", "<=", ">", ">=":
		both := c.unify(a, b)
		return c.comparison(operator, both[0], both[1])
	case "~", "~*", "!~", "!~*", "~~", "~~*", "!~~", "!~~*":
		return c.match(operator, a, b, constant(Text, `\`))
	case "+", "-", "*", "/", "%", "&", "|", "#", "<<", ">>":
		return c.arithmetic(operator, a, b)
	case "||":
		return c.concatenation(a, b)
	case "<@":
		return c.binary("@>", b, a)
	case "@>", "&&":
		if both := c.unify(a, b); both[0].Type.class() == arrays {
			return strict(Bool, func(v []any) any { return c.contains(v[0].(Array), v[1].(Array), operator == "&&") }, both...)
		}
	}
	panic(noOperator(operator, a.Type, b.Type))
}

func noOperator(operator string, a, b Type) *pgparse.Error {
	return pgparse.Unsupported("the operator %s between %s and %s", operator, a, b)
}

// comparison compares expressions of one type.
func (c *compiler) comparison(operator string, a, b *expr) *expr {
	if a.Type == RecordType {
		panic(noOperator(operator, a.Type, b.Type))
	}
	holds := [3]bool{strings.Contains(operator, "<"), strings.Contains(operator, "="), strings.Contains(operator, ">")}
	return newExpr(Bool, func() any {
		c.checkCanceled()
		x, y := a.eval(), b.eval()
		if x == nil || y == nil {
			return nil
		}
		return holds[1+compare(x, y)]
	})
}

// contains reports whether an array has all elements of another one, or some.
func (c *compiler) contains(array, wanted Array, some bool) any {
	return evalLogical(some, len(wanted.Elements), func(i int) any {
		c.spend(len(array.Elements))
		return position(array, wanted.Elements[i]) >= 0 && wanted.Elements[i] != nil
	})
}

func position(array Array, wanted any) int {
	return slices.IndexFunc(array.Elements, func(v any) bool { return compare(v, wanted) == 0 })
}

func (c *compiler) concatenation(a, b *expr) *expr {
	if a.Type.class() != arrays && b.Type.class() != arrays {
		if a.Type.class() != texts && b.Type.class() != texts {
			panic(noOperator("||", a.Type, b.Type))
		}
		return strict(Text, func(v []any) any {
			c.spend(estimateBytes(v...))
			return v[0].(string) + v[1].(string)
		}, c.coerce(a, Text), c.coerce(b, Text))
	}

	listed := func(e *expr) *expr {
		if e.Type == Unknown || e.Type.class() == arrays {
			return e
		}
		return newExpr(arrayOf(e.Type), func() any { return ArrayOf(e.eval()) })
	}
	both := c.alternatives([]*expr{listed(a), listed(b)})
	return newExpr(arrayOf(both[0].Type.Element()), func() any {
		v := values(both)
		c.spend(estimateBytes(v...))
		x, hasX := v[0].(Array)
		y, hasY := v[1].(Array)
		if !hasX || len(x.Elements) == 0 && hasY {
			return v[1]
		}
		return Array{Lower: x.Lower, Elements: slices.Concat(x.Elements, y.Elements)}
	})
}

func (c *compiler) arithmetic(operator string, a, b *expr) *expr {
	both := c.unify(a, b)
	t := both[0].Type
	if t.class() != integers && (t.class() != numbers || len(operator) > 1 || !strings.Contains("+-*/%", operator)) {
		panic(noOperator(operator, a.Type, b.Type))
	}

	return strict(t, func(v []any) any {
		c.checkCanceled()
		if t.class() == numbers {
			return calculate(operator, v[0].(decimal.Number), v[1].(decimal.Number))
		}
		return checkRange(calculateInteger(operator, v[0].(int64), v[1].(int64)), t)
	}, both...)
}

func calculate(operator string, a, b decimal.Number) (n decimal.Number) {
	switch {
	case operator == "+":
		n = a.Add(b)
	case operator == "-":
		n = a.Sub(b)
	case operator == "*":
		n = a.Mul(b)
	case b.Sign() == 0:
		panic(pgparse.Errorf(pgparse.CodeDivisionByZero, "division by zero"))
	case operator == "/":
		n = a.Quo(b)
	default:
		n = a.Rem(b)
	}
	if n.IsTooLong() {
		panic(outOfRange(Numeric))
	}
	return n
}

func calculateInteger(operator string, a, b int64) int64 {
	switch {
	case operator == "&":
		return a & b
	case operator == "|":
		return a | b
	case operator == "#":
		return a ^ b
	case operator == "<<":
		return a << (b & 63)
	case operator == ">>":
		return a >> (b & 63)
	case operator == "/" && b != 0 && (a != math.MinInt64 || b != -1):
		return a / b
	}
	n, fits := calculate(operator, decimal.Int(a), decimal.Int(b)).Int64()
	if !fits {
		panic(outOfRange(Int8))
	}
	return n
}

// match compiles LIKE and the operators for regular expressions.
func (c *compiler) match(operator string, text, pattern, escape *expr) *expr {
	isLike, flags := strings.Contains(operator, "~~"), ""
	if strings.HasSuffix(operator, "*") {
		flags = "i"
	}

	var last [2]any
	var compiled *regexp.Regexp
	return strict(Bool, func(v []any) any {
		c.checkCanceled()
		if now := [2]any{v[1], v[2]}; now != last {
			source := v[1].(string)
			if isLike {
				source = likeExpression(source, v[2].(string))
			}
			c.spend(len(source) << 8)
			last, compiled = now, compileRegexp(source, flags)
		}
		return compiled.MatchString(v[0].(string)) != strings.HasPrefix(operator, "!")
	}, c.coerce(text, Text), c.coerce(pattern, Text), c.coerce(escape, Text))
}

// compileRegexp compiles a regular expression. A dot matches the end of a line, too.
func compileRegexp(source, flags string) *regexp.Regexp {
	if len(source) > maxPatternBytes {
		panic(tooLarge())
	}
	compiled, err := regexp.Compile("(?s" + flags + ")" + source)
	if err != nil {
		panic(pgparse.Errorf(pgparse.CodeInvalidPattern, "%v", err))
	}
	return compiled
}

// likeExpression returns the regular expression that matches what a pattern of LIKE does.
func likeExpression(pattern, escape string) string {
	var b strings.Builder
	escaped := false
	for _, r := range pattern {
		switch {
		case !escaped && string(r) == escape:
			escaped = true
		case !escaped && r == '%':
			b.WriteString(".*")
		case !escaped && r == '_':
			b.WriteByte('.')
		default:
			escaped = false
			b.WriteString(regexp.QuoteMeta(string(r)))
		}
	}
	if escaped {
		panic(pgparse.Errorf(pgparse.CodeInvalidPattern, "the pattern of LIKE ends with its escape character"))
	}
	return "^" + b.String() + "$"
}
