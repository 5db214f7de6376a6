package catalogexec

import (
	"encoding/json"
	"math"
	"strconv"
	"strings"
	"sync"

	"aergo/sql/pgparse"
	"aergo/table/decimal"
)

func mismatch(what string) *pgparse.Error {
	return pgparse.Errorf(pgparse.CodeTypeMismatch, "the types of %s do not match", what)
}

// coerce returns an expression with the values of another one in a type. A parameter gets the first type that
// it is asked for.
func (c *compiler) coerce(e *expr, to Type) *expr {
	if e.Type == Unknown && to != Unknown && e.param > 0 && c.params[e.param-1] == 0 {
		c.params[e.param-1] = to
	}
	if e.Type == to {
		return e
	}

	out := *e
	if out.Type = to; isBinaryCoercible(e.Type, to) && e.param == 0 {
		return &out
	}
	out.frame, out.param = nil, 0
	out.eval = func() any {
		if e.param > 0 {
			return c.cast(e.eval(), c.params[e.param-1], to)
		}
		return c.cast(e.eval(), e.Type, to)
	}
	if e.isConstant {
		out.eval = sync.OnceValue(out.eval)
	}
	return &out
}

// isBinaryCoercible reports whether all values of a type are values of another one as they are.
func isBinaryCoercible(from, to Type) bool {
	if from.class() == texts && to.class() == texts {
		return to != Char
	}
	return from.isInteger() && to.isInteger() && to != Int2 && (to != Int4 || from == Int2)
}

// unify gives expressions the type that they have in common.
func (c *compiler) unify(all ...*expr) []*expr {
	t := Unknown
	for _, e := range all {
		t = commonType(t, e.Type)
	}
	if t == Unknown {
		t = Text
	}

	out := make([]*expr, len(all))
	for i, e := range all {
		out[i] = c.coerce(e, t)
	}
	return out
}

// conversion compiles a cast that a query states.
func (c *compiler) conversion(e *expr, named *pgparse.Type) *expr {
	to := TypeOf(named)
	if to == 0 {
		panic(pgparse.Unsupported("the type %s", named.Name))
	}
	e = c.coerce(e, to)

	switch sizes := named.Modifiers; {
	case len(sizes) > 0 && (to == Varchar || to == BPChar):
		return strict(to, func(v []any) any { return substring(v[0].(string), 1, int64(sizes[0])) }, e)
	case len(sizes) > 0 && to == Numeric:
		scale := min(append(sizes, 0)[1], decimal.MaxDigits)
		return strict(to, func(v []any) any { return v[0].(decimal.Number).Round(scale) }, e)
	}
	return e
}

// argument returns what a client has sent for a parameter, in the type of that.
func (c *compiler) argument(v any, to Type) any {
	switch v := v.(type) {
	case bool:
		return c.cast(v, Bool, to)
	case int64:
		return c.cast(v, Int8, to)
	case decimal.Number:
		return c.cast(v, Numeric, to)
	case Array:
		if to.Element() == 0 {
			panic(mismatch("an array and its parameter"))
		}
		return mapArray(v, func(element any) any { return c.argument(element, to.Element()) })
	}
	return c.cast(v, Unknown, to)
}

func mapArray(a Array, fn func(any) any) Array {
	out := Array{Lower: a.Lower, Elements: make([]any, len(a.Elements))}
	for i, element := range a.Elements {
		out.Elements[i] = fn(element)
	}
	return out
}

// cast converts a value.
func (c *compiler) cast(v any, from, to Type) any {
	if v == nil || from == to {
		return v
	}

	switch x, y := from.class(), to.class(); {
	case x == texts, x == jsons && y == jsons:
		return c.parse(v.(string), to)
	case to == Char: // Postgres takes a number for the code of a character
	case x == booleans && y == texts && to != Name:
		return c.parse(strconv.FormatBool(v.(bool)), to)
	case y == texts:
		return c.parse(c.show(v, from), to)
	case from.isInteger() && to.isInteger():
		return checkRange(v.(int64), to)
	case x == integers && y == numbers:
		return decimal.Int(v.(int64))
	case x == integers && y == booleans:
		return v.(int64) != 0
	case x == booleans && y == integers:
		return int64(compareBools(v.(bool), false))
	case x == numbers && y == numbers:
		return v
	case x == numbers && to.isInteger():
		if n, fits := v.(decimal.Number).Round(0).Int64(); fits {
			return checkRange(n, to)
		}
		panic(outOfRange(to))
	case x == arrays && y == arrays:
		c.spend(estimateBytes(v))
		return mapArray(v.(Array), func(element any) any { return c.cast(element, from.Element(), to.Element()) })
	}
	panic(pgparse.Unsupported("a cast from %s to %s in a query about the catalog", from, to))
}

func outOfRange(t Type) *pgparse.Error {
	return pgparse.Errorf(pgparse.CodeOutOfRange, "a number is out of the range of %s", t)
}

// checkRange returns an integer if it is in the range of a type.
func checkRange(n int64, t Type) int64 {
	if t == Int2 && (n < math.MinInt16 || n > math.MaxInt16) || t == Int4 && (n < math.MinInt32 || n > math.MaxInt32) {
		panic(outOfRange(t))
	}
	return n
}

// parse returns the value of a type that a text shows.
func (c *compiler) parse(text string, t Type) any {
	switch trimmed := strings.TrimSpace(text); t.class() {
	case texts:
		if t == Char {
			return substring(text, 1, 1)
		}
		return text
	case booleans:
		if truth, ok := pgparse.ParseBool(text); ok {
			return truth
		}
	case integers, objects:
		if n, err := strconv.ParseInt(trimmed, 10, 64); err == nil {
			return checkRange(n, t)
		} else if t.IsObject() {
			oid, err := c.catalog.OID(t, trimmed)
			check(err)
			return oid
		}
	case numbers:
		if n, ok := decimal.ParseLenient([]byte(trimmed)); ok {
			return n
		}
	case jsons:
		if json.Valid([]byte(text)) {
			return text
		}
	case arrays:
		if a, ok := c.parseArray(trimmed, t); ok {
			return a
		}
	default:
		panic(pgparse.Unsupported("values of the type %s in a query about the catalog", t))
	}
	panic(pgparse.Errorf(pgparse.CodeInvalidText, "%.60q is not a value of type %s", text, t))
}

func (c *compiler) parseArray(text string, t Type) (Array, bool) {
	check(pgparse.CheckArray(pgparse.CountElements(text)))
	elements, ok := pgparse.ParseArray(text)
	a := Array{Lower: 1, Elements: elements}
	if t == Int2Vector || t == OIDVector {
		check(pgparse.CheckArray(len(text) / 2))
		a, ok = ArrayOf(strings.Fields(text)...), true
		a.Lower = 0
	}
	c.spend(estimateBytes(a))
	return mapArray(a, func(element any) any { return c.cast(element, Unknown, t.Element()) }), ok
}
