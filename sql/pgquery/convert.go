package pgquery

import (
	"cmp"

	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// convert returns x converted to type t. A parameter of unknown type is given the type t, and a quoted
// literal is parsed as t at compile time.
func (c *compiler) convert(x *expr, t pgtype.Type, mod pgtype.Mod, context pgtype.Context) *expr {
	if x.param > 0 {
		if known := c.Params[x.param-1]; known == 0 || known == pgtype.Unknown {
			c.Params[x.param-1] = t
		}
		x = c.parameter(x.param)
	}
	if x.typ == t && (mod == pgtype.NoMod || mod == x.mod) {
		return x
	}

	cast := must(pgtype.FindCast(x.typ, t, mod, context))
	if cast == nil {
		same := *x
		same.typ, same.mod, same.isLoose, same.isAny = t, mod, false, false
		return &same
	}
	var out *expr
	if x.typ == pgtype.Unknown && x.isLiteral {
		out = constant(t, must(cast(c.Env, x.eval())))
	} else {
		out = c.fold(derive(t, func() value { return must(cast(c.Env, x.eval())) }, x))
	}
	if x.frame != nil && isInteger(x.typ) && isInteger(t) && t.Info().Bytes >= x.typ.Info().Bytes {
		out.frame, out.at = x.frame, x.at // widening preserves values, so the column is still searchable
	}
	if isInteger(x.typ) && t == pgtype.Numeric && mod == pgtype.NoMod {
		out.operator = widening
	}
	out.mod = mod
	return out
}

func isInteger(t pgtype.Type) bool { return t == pgtype.Int2 || t == pgtype.Int4 || t == pgtype.Int8 }

func isText(t pgtype.Type) bool { return t == pgtype.Text || t == pgtype.Varchar || t == pgtype.Name }

// implicit applies an implicit cast, as for the argument of a function.
func (c *compiler) implicit(x *expr, t pgtype.Type) *expr {
	return c.convert(x, t, pgtype.NoMod, pgtype.Implicit)
}

// resolveUnknown gives the type text to a literal or parameter whose type is still unknown.
func (c *compiler) resolveUnknown(x *expr) *expr {
	if x.param > 0 {
		x = c.parameter(x.param)
	}
	if x.typ != pgtype.Unknown {
		return x
	}
	text := c.implicit(x, pgtype.Text)
	text.isLoose = x.isLoose
	return text
}

// assign applies an assignment cast to the type of the column that will store the value.
func (c *compiler) assign(x *expr, to Column) *expr {
	if x.typ != pgtype.Unknown && !pgtype.CanCast(x.typ, to.Type, pgtype.Assignment) {
		err := pgparse.Errorf(pgparse.CodeTypeMismatch, "column %q is of type %s but expression is of type %s", to.Name, to.Type, x.typ)
		panic(err.WithHint("cast the expression, as in CAST(x AS " + to.Type.String() + ")"))
	}
	return c.convert(x, to.Type, modOf(to), pgtype.Assignment)
}

// require converts the argument of a clause to the type that the clause needs.
func (c *compiler) require(x *expr, t pgtype.Type, clause string) *expr {
	if x.typ != pgtype.Unknown && !pgtype.CanCast(x.typ, t, pgtype.Assignment) {
		panic(errorf(pgparse.CodeTypeMismatch, "argument of %s must be type %s, not type %s", clause, t, x.typ))
	}
	return c.convert(x, t, pgtype.NoMod, pgtype.Assignment)
}

func (c *compiler) boolean(x *expr, clause string) *expr { return c.require(x, pgtype.Bool, clause) }

// unify converts expressions, in place, to their common type, and returns that type.
func (c *compiler) unify(construct string, all []*expr) pgtype.Type {
	t := must(pgtype.CommonType(construct, typesOf(all)...))
	for i, x := range all {
		all[i] = c.implicit(x, t)
	}
	return t
}

// lookupType returns the type that a cast names.
func (c *compiler) lookupType(named *pgparse.Type) (pgtype.Type, pgtype.Mod) {
	t, mod, err := pgtype.Lookup(named.Name, named.Modifiers, named.IsArray)
	switch {
	case err == nil && named.Schema == "":
		return t, mod
	case c.Env.Catalog == nil || named.Modifiers != nil:
		panic(cmp.Or[error](err, pgparse.Errorf(pgparse.CodeUndefinedObject, "type %s.%s does not exist", named.Schema, named.Name)))
	}

	name := lexer.Quote(named.Name)
	if named.Schema != "" {
		name = lexer.Quote(named.Schema) + "." + name
	}
	oid, missing := c.Env.Catalog.Find(pgtype.RegType, name)
	switch {
	case missing != nil:
		panic(pgparse.Failure{Err: cmp.Or(err, missing)})
	case named.IsArray:
		return pgtype.Type(oid).MustArray(), pgtype.NoMod
	}
	return pgtype.Type(oid), pgtype.NoMod
}

func (c *compiler) cast(e *pgparse.Expr, sc *scope) *expr {
	t, mod := c.lookupType(e.Type)
	var x *expr
	if operand := e.Args[0]; operand.Op == pgparse.Array {
		x = c.array(operand, sc, t.Element())
	} else {
		x = c.expr(operand, sc)
	}

	return c.castValue(x, t, mod)
}

func (c *compiler) castValue(x *expr, t pgtype.Type, mod pgtype.Mod) *expr {
	out := c.convert(x, t, mod, pgtype.Explicit)
	mayHaveExceptions := x.frame != nil && (x.frame.table != nil || c.ShowsExceptions)
	if mayHaveExceptions && (isText(t) && !isText(x.typ) || t == pgtype.Numeric && isInteger(x.typ)) {
		return c.castWithException(out, x.frame, x.at)
	}
	if out.mod != mod || out.isAny {
		plain := *out
		plain.mod, plain.isAny, plain.isLoose = mod, false, out.isLoose && !out.isAny
		return &plain
	}
	return out
}

// castWithException wraps the cast of a stored column to text or numeric. If a stored value does not fit the
// column's own type, and so reads as NULL, the text of that value is cast instead.
func (c *compiler) castWithException(converted *expr, f *frame, column int) *expr {
	exception := constant(pgtype.Text, nil)
	if f.table != nil {
		exception = slot(f, f.width/2+column, Column{Type: pgtype.Text})
	}
	cast := must(pgtype.FindCast(pgtype.Unknown, converted.typ, converted.mod, pgtype.Explicit))
	x := derive(converted.typ, func() value {
		text := exception.eval()
		if e, ok := f.row[column].(*Exception); ok {
			text = e.Text
		} else if v := converted.eval(); v != nil {
			return v
		}
		if cast == nil {
			return text
		}
		if v, err := cast(c.Env, text); err == nil {
			return v
		}
		return nil
	}, converted)
	x.mod = converted.mod
	return x
}
