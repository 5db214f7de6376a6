package catalogexec

import (
	"slices"
	"strconv"
	"sync"

	"aergo/sql/pgparse"
	"aergo/table/decimal"
)

// expr is a compiled expression.
type expr struct {
	Column
	eval func() any
	uses []*frame // that it reads

	frame      *frame // if it is a column as it is there
	at         int
	param      int // from 1, if it is a parameter
	isConstant bool
}

func newExpr(t Type, eval func() any) *expr { return &expr{Column: Column{Type: t}, eval: eval} }

func constant(t Type, v any) *expr {
	e := newExpr(t, func() any { return v })
	e.isConstant = true
	return e
}

func values(all []*expr) []any {
	out := make([]any, len(all))
	for i, e := range all {
		out[i] = e.eval()
	}
	return out
}

// strict returns an expression that is NULL if one of its operands is.
func strict(t Type, do func(operands []any) any, operands ...*expr) *expr {
	return newExpr(t, func() any {
		if v := values(operands); !slices.Contains(v, nil) {
			return do(v)
		}
		return nil
	})
}

func record(fields []*expr) *expr {
	e := newExpr(RecordType, func() any { return Record(values(fields)) })
	for i, f := range fields {
		if e.Fields = append(e.Fields, f.Column); f.Name == "" {
			e.Fields[i].Name = "f" + strconv.Itoa(i+1)
		}
	}
	return e
}

func (c *compiler) exprs(list []*pgparse.Expr, sc *scope) []*expr {
	all := make([]*expr, len(list))
	for i, e := range list {
		all[i] = c.expr(e, sc)
	}
	return all
}

// condition compiles an expression that has to be true, false or NULL.
func (c *compiler) condition(e *pgparse.Expr, sc *scope) *expr {
	test := c.expr(e, sc)
	return c.coerce(test, commonType(Bool, test.Type))
}

func (c *compiler) expr(e *pgparse.Expr, sc *scope) *expr {
	c.spend(1 << 8)
	var out expr
	uses := c.traceFrames(func() { out = *c.node(e, sc) })
	out.uses = uses
	return &out
}

func (c *compiler) node(e *pgparse.Expr, sc *scope) *expr {
	switch e.Op {
	case pgparse.Null:
		return constant(Unknown, nil)
	case pgparse.Bool:
		return constant(Bool, e.Text == "true")
	case pgparse.String:
		return constant(Unknown, e.Text)
	case pgparse.Number:
		return c.number(e.Text)
	case pgparse.Param:
		return c.parameter(e.N)
	case pgparse.Column:
		return c.column(e.Names, sc)
	case pgparse.Star:
		return c.wholeRow(e.Names, sc)
	case pgparse.Row:
		return record(c.exprs(e.Args, sc))
	case pgparse.Field:
		return field(c.expr(e.Args[0], sc), e.Text)
	case pgparse.Index:
		return c.subscript(c.expr(e.Args[0], sc), c.expr(e.Args[1], sc))
	case pgparse.Call:
		return c.call(e, sc)
	case pgparse.Cast:
		return c.conversion(c.expr(e.Args[0], sc), e.Type)
	case pgparse.Collate:
		if !slices.Contains([]string{"default", "C", "POSIX"}, e.Text) {
			panic(pgparse.Unsupported("the collation %s", e.Text))
		}
		return c.expr(e.Args[0], sc)
	case pgparse.Operator:
		return c.operation(e, sc)
	case pgparse.Is:
		return c.isTest(e, sc)
	case pgparse.Between:
		v := c.exprs(e.Args, sc)
		return logical(false, c.binary(">=", v[0], v[1]), c.binary("<=", v[0], v[2]))
	case pgparse.In, pgparse.Any, pgparse.All:
		return c.quantified(e, sc)
	case pgparse.Case:
		return c.caseExpr(e.Args, sc)
	case pgparse.Array:
		return c.array(e, sc)
	case pgparse.Exists:
		rel := c.query(e.Query, sc)
		return newExpr(Bool, func() any { return len(rel.rows()) > 0 })
	case pgparse.Subquery:
		return c.scalar(e.Query, sc)
	}
	panic(pgparse.Unsupported("bit strings and DEFAULT in a query about the catalog"))
}

func (c *compiler) number(digits string) *expr {
	if n, err := strconv.ParseInt(digits, 10, 32); err == nil {
		return constant(Int4, n)
	}
	if n, err := strconv.ParseInt(digits, 10, 64); err == nil {
		return constant(Int8, n)
	}
	return constant(Numeric, c.parse(digits, Numeric).(decimal.Number))
}

func (c *compiler) parameter(n int) *expr {
	e := newExpr(Unknown, func() any { return c.args[n-1] })
	if t := c.params[n-1]; t != 0 {
		e.Type = t
	}
	e.param, e.isConstant = n, true
	return e
}

// defaultToText gives an expression the type text if nothing has given it another one.
func (c *compiler) defaultToText(e *expr) *expr {
	if e.Type == Unknown {
		return c.coerce(e, Text)
	}
	return e
}

func field(of *expr, name string) *expr {
	at := slices.IndexFunc(of.Fields, func(f Column) bool { return f.Name == name })
	if at < 0 || of.Type != RecordType {
		panic(pgparse.Errorf(pgparse.CodeUndefinedColumn, "a value of the type %s has no field %s", of.Type, name))
	}
	e := strict(0, func(v []any) any { return v[0].(Record)[at] }, of)
	e.Column = of.Fields[at]
	return e
}

// element returns what the elements of an array are.
func element(array Column) Column {
	t := array.Type.Element()
	if t == 0 {
		panic(pgparse.Errorf(pgparse.CodeTypeMismatch, "an array is needed, not %s", array.Type))
	}
	return Column{Type: t, Fields: array.Fields}
}

func (c *compiler) subscript(array, at *expr) *expr {
	e := strict(0, func(v []any) any {
		a := v[0].(Array)
		if i := v[1].(int64) - a.Lower; i >= 0 && i < int64(len(a.Elements)) {
			return a.Elements[i]
		}
		return nil
	}, array, c.coerce(at, Int4))
	e.Column = element(array.Column)
	return e
}

// isTest compiles IS.
func (c *compiler) isTest(e *pgparse.Expr, sc *scope) *expr {
	switch e.Text {
	case "null":
		operand := c.expr(e.Args[0], sc)
		if operand.Type == RecordType {
			panic(pgparse.Unsupported("IS NULL for a row"))
		}
		return newExpr(Bool, func() any { return operand.eval() == nil })
	case "distinct":
		both := c.unify(c.exprs(e.Args, sc)...)
		return newExpr(Bool, func() any { return compare(both[0].eval(), both[1].eval()) != 0 })
	}
	operand, wanted := c.condition(e.Args[0], sc), e.Text == "true"
	return newExpr(Bool, func() any { return operand.eval() == wanted })
}

// alternatives gives expressions of which one becomes a result the type that they have in common.
func (c *compiler) alternatives(all []*expr) []*expr {
	if all = c.unify(all...); all[0].Type == RecordType || all[0].Type.Element() == RecordType {
		panic(pgparse.Unsupported("a choice between rows"))
	}
	return all
}

// caseExpr compiles CASE.
func (c *compiler) caseExpr(args []*pgparse.Expr, sc *scope) *expr {
	var operand *expr
	if args[0] != nil {
		operand = c.expr(args[0], sc)
	}

	var tests, results []*expr
	for i := 1; i+1 < len(args); i += 2 {
		if operand == nil {
			tests = append(tests, c.condition(args[i], sc))
		} else {
			tests = append(tests, c.binary("=", operand, c.expr(args[i], sc)))
		}
		results = append(results, c.expr(args[i+1], sc))
	}
	otherwise := constant(Unknown, nil)
	if last := args[len(args)-1]; last != nil {
		otherwise = c.expr(last, sc)
	}

	results = c.alternatives(append(results, otherwise))
	return newExpr(results[0].Type, func() any {
		for i, test := range tests {
			if test.eval() == true {
				return results[i].eval()
			}
		}
		return results[len(tests)].eval()
	})
}

// singleColumn compiles a query with one column, and returns that with a function that gives its values.
func (c *compiler) singleColumn(q *pgparse.Query, sc *scope) (Column, func() []any) {
	rel := c.query(q, sc)
	if len(rel.columns) != 1 {
		panic(pgparse.Errorf(pgparse.CodeSyntax, "the subquery returns %d columns, but must return one", len(rel.columns)))
	}

	all := func() []any {
		var out []any
		for _, row := range rel.rows() {
			out = append(out, row[0])
		}
		return out
	}
	if len(rel.uses) == 0 {
		all = sync.OnceValue(all)
	}
	return defaultColumnsToText(rel.columns)[0], all
}

func (c *compiler) scalar(q *pgparse.Query, sc *scope) *expr {
	column, all := c.singleColumn(q, sc)
	return &expr{Column: column, eval: func() any {
		switch found := all(); len(found) {
		case 0:
			return nil
		case 1:
			return found[0]
		}
		panic(pgparse.Errorf(pgparse.CodeCardinality, "a subquery that is used as a value returns several rows"))
	}}
}

// array compiles ARRAY[...] and ARRAY(...).
func (c *compiler) array(e *pgparse.Expr, sc *scope) *expr {
	of, all := Column{Type: Text}, func() []any { return nil }
	if e.Query != nil {
		of, all = c.singleColumn(e.Query, sc)
	} else if len(e.Args) > 0 {
		elements := c.alternatives(c.exprs(e.Args, sc))
		of, all = elements[0].Column, func() []any { return values(elements) }
	}

	out := newExpr(arrayOf(of.Type), func() any { return Array{Lower: 1, Elements: all()} })
	out.Fields = of.Fields
	return out
}

// quantified compiles IN, ANY and ALL.
func (c *compiler) quantified(e *pgparse.Expr, sc *scope) *expr {
	left, operator := c.expr(e.Args[0], sc), e.Text
	if e.Op == pgparse.In {
		operator = "="
	}

	var of Column
	var all func() ([]any, bool) // false for NULL instead of an array
	switch {
	case e.Query != nil:
		var list func() []any
		of, list = c.singleColumn(e.Query, sc)
		all = func() ([]any, bool) { return list(), true }
	case e.Op == pgparse.In:
		var tests []*expr
		for _, candidate := range c.exprs(e.Args[1:], sc) {
			tests = append(tests, c.binary("=", left, candidate))
		}
		return logical(true, tests...)
	default:
		array := c.expr(e.Args[1], sc)
		if array.Type == Unknown {
			array = c.coerce(array, arrayOf(left.Type))
		}
		of = element(array.Column)
		all = func() ([]any, bool) {
			a, ok := array.eval().(Array)
			return a.Elements, ok
		}
	}

	var current any
	test := c.binary(operator, left, &expr{Column: of, eval: func() any { return current }})
	return newExpr(commonType(Bool, test.Type), func() any {
		candidates, ok := all()
		if !ok {
			return nil
		}
		return evalLogical(e.Op != pgparse.All, len(candidates), func(i int) any {
			current = candidates[i]
			return test.eval()
		})
	})
}
