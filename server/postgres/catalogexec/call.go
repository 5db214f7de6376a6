package catalogexec

import (
	"slices"
	"strings"

	"aergo/sql/pgparse"
)

// Function is a function that queries can call.
type Function struct {
	Args     []Type // to which the arguments are converted
	Optional int    // how many of the last ones may be missing
	Variadic bool   // the last one may be repeated
	Lax      bool   // it is called with NULL, too; else NULL makes NULL, or no rows

	Result Type
	Fields []Column // of a record
	IsSet  bool     // it returns rows, as []any

	// Do returns the result, or an error.
	Do func(args []any) any
}

// Func returns a function that needs all its arguments.
func Func(result Type, do func(args []any) any, args ...Type) Function {
	return Function{Args: args, Result: result, Do: do}
}

// WithOptional returns the function with its last n arguments optional.
func (f Function) WithOptional(n int) Function {
	f.Optional = n
	return f
}

// ReturningSet returns the function as one that returns rows. They are records if there are fields.
func (f Function) ReturningSet(fields ...Column) Function {
	f.IsSet, f.Fields = true, fields
	return f
}

func (f Function) lax() Function {
	f.Lax = true
	return f
}

func (f Function) variadic() Function {
	f.Variadic, f.Lax, f.Optional = true, true, 1
	return f
}

// call compiles a call that stands among values.
func (c *compiler) call(e *pgparse.Expr, sc *scope) *expr {
	if e.Call.Over != nil {
		return c.window(e, sc)
	}
	if isAggregate(e.Text) {
		return c.aggregate(e, sc)
	}

	result, isSet := c.function(e, sc)
	if !isSet {
		return result
	}
	if sc.phases == nil {
		panic(pgparse.Unsupported("%s here, since it returns rows", e.Text))
	}
	c.touched = append(c.touched, sc.phases.sets.frame)
	return sc.phases.sets.add(result.Column, result)
}

// function compiles a call. If the function returns rows, the expression has them as []any.
func (c *compiler) function(e *pgparse.Expr, sc *scope) (result *expr, isSet bool) {
	before := sc.phases.countSets()
	args := c.exprs(e.Args, sc)
	if result := c.conditional(e.Text, args); result != nil {
		return result, false
	}

	f, ok := c.functions[e.Text]
	if !ok {
		f, ok = c.catalog.Function(e.Text)
	}
	switch with := e.Call; {
	case !ok || len(e.Names) > 0:
		panic(pgparse.Unsupported("the function %s in a query about the catalog", strings.Join(append(e.Names, e.Text), ".")))
	case len(args) < len(f.Args)-f.Optional || len(args) > len(f.Args) && !f.Variadic:
		panic(pgparse.Unsupported("the function %s with %d arguments", e.Text, len(args)))
	case with.Star || with.Distinct || with.Order != nil || with.Filter != nil:
		panic(pgparse.Errorf(pgparse.CodeSyntax, "%s is not an aggregate", e.Text))
	case f.IsSet && sc.phases.countSets() > before:
		panic(pgparse.Unsupported("nested functions that return rows"))
	}

	for i := range args {
		args[i] = c.convertArgument(args[i], f.Args[min(i, len(f.Args)-1)], args[0])
	}
	return &expr{Column: resultOf(Column{Type: f.Result, Fields: f.Fields}, args), eval: func() any {
		v := values(args)
		if !f.Lax && slices.Contains(v, nil) {
			return nil
		}
		c.spend(estimateBytes(v...))
		out := f.Do(v)
		if err, failed := out.(error); failed {
			check(err)
		}
		c.spend(estimateBytes(out))
		return out
	}}, f.IsSet
}

// convertArgument converts an argument to what a function takes.
func (c *compiler) convertArgument(arg *expr, to Type, first *expr) *expr {
	if to == AnyElement {
		to = first.Type.Element()
	}
	if arg.Type.class() == numbers && to.isInteger() {
		panic(pgparse.Unsupported("%s as an argument of type %s", arg.Type, to))
	}

	switch to {
	case Any:
		return c.defaultToText(arg)
	case AnyArray:
		if arg.Type == Unknown {
			return c.coerce(arg, TextArray)
		}
		element(arg.Column) // which refuses anything else
		return arg
	case shown:
		arg = c.defaultToText(arg)
		return strict(Text, func(v []any) any { return c.show(v[0], arg.Type) }, arg)
	case inJSON:
		arg = c.defaultToText(arg)
		return newExpr(JSON, func() any { return c.showJSON(arg.eval(), arg.Column) })
	}
	return c.coerce(arg, to)
}

// resultOf returns what a function returns for some arguments, of what it declares.
func resultOf(declared Column, args []*expr) Column {
	out := Column{Name: declared.Name, Type: declared.Type}
	switch declared.Type {
	case AnyArray:
		out.Type, out.Fields = args[0].Type, args[0].Fields
	case AnyElement:
		out.Type, out.Fields = args[0].Type.Element(), args[0].Fields
	}
	for _, f := range declared.Fields {
		out.Fields = append(out.Fields, resultOf(f, args))
	}
	return out
}

// conditional compiles the calls whose types depend on all their arguments, and returns nil for any other.
func (c *compiler) conditional(name string, args []*expr) *expr {
	switch {
	case name == "pg_typeof" && len(args) == 1:
		return constant(RegType, int64(args[0].Type))
	case name == "nullif" && len(args) == 2:
		args = c.alternatives(args)
		return newExpr(args[0].Type, func() any {
			if v := args[0].eval(); compare(v, args[1].eval()) != 0 {
				return v
			}
			return nil
		})
	case name == "coalesce" && len(args) > 0:
		args = c.alternatives(args)
		return newExpr(args[0].Type, func() any {
			for _, arg := range args {
				if v := arg.eval(); v != nil {
					return v
				}
			}
			return nil
		})
	case (name == "greatest" || name == "least") && len(args) > 0:
		args = c.alternatives(args)
		return newExpr(args[0].Type, func() any { return extreme(values(args), name == "greatest") })
	}
	return nil
}

// extreme returns the largest or the smallest value that is not NULL.
func extreme(all []any, largest bool) (best any) {
	for _, v := range all {
		if v != nil && (best == nil || compare(v, best) > 0 == largest) {
			best = v
		}
	}
	return best
}
