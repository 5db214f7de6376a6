package pgquery

import (
	"cmp"

	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// convert returns an expression as a value of a type. A parameter of unknown type takes that type, and a
// quoted literal is read as that type at once.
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
		same.typ, same.mod = t, mod
		return &same
	}
	var out *expr
	if x.typ == pgtype.Unknown && x.isLiteral {
		out = constant(t, must(cast(c.Env, x.eval())))
	} else {
		out = c.fold(derive(t, func() value { return must(cast(c.Env, x.eval())) }, x))
	}
	if x.frame != nil && isInteger(x.typ) && isInteger(t) && t.Info().Bytes >= x.typ.Info().Bytes {
		out.frame, out.at = x.frame, x.at // the values stay, so the column can still be searched
	}
	if isInteger(x.typ) && t == pgtype.Numeric && mod == pgtype.NoMod {
		out.operator = widening
	}
	out.mod = mod
	return out
}

func isInteger(t pgtype.Type) bool { return t == pgtype.Int2 || t == pgtype.Int4 || t == pgtype.Int8 }

func isText(t pgtype.Type) bool { return t == pgtype.Text || t == pgtype.Varchar || t == pgtype.Name }

// implicit converts an expression as the argument of a function is converted.
func (c *compiler) implicit(x *expr, t pgtype.Type) *expr {
	return c.convert(x, t, pgtype.NoMod, pgtype.Implicit)
}

// resolveUnknown makes a literal or a parameter a text, if nothing has given it a type.
func (c *compiler) resolveUnknown(x *expr) *expr {
	if x.param > 0 {
		x = c.parameter(x.param)
	}
	if x.typ != pgtype.Unknown {
		return x
	}
	return c.implicit(x, pgtype.Text)
}

// assign converts an expression for a column that stores it.
func (c *compiler) assign(x *expr, to Column) *expr {
	if x.typ != pgtype.Unknown && !pgtype.CanCast(x.typ, to.Type, pgtype.Assignment) {
		err := pgparse.Errorf(pgparse.CodeTypeMismatch, "column %q is of type %s but expression is of type %s", to.Name, to.Type, x.typ)
		panic(failure{err.WithHint("cast the expression, as in CAST(x AS " + to.Type.String() + ")")})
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

// unify converts expressions, in place, to their common type, and returns that.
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
		panic(failure{cmp.Or[error](err, pgparse.Errorf(pgparse.CodeUndefinedObject, "type %s.%s does not exist", named.Schema, named.Name))})
	}

	name := lexer.Quote(named.Name)
	if named.Schema != "" {
		name = lexer.Quote(named.Schema) + "." + name
	}
	oid, missing := c.Env.Catalog.Find(pgtype.RegType, name)
	switch {
	case missing != nil:
		panic(failure{cmp.Or(err, missing)})
	case named.IsArray:
		return arrayOf(pgtype.Type(oid)), pgtype.NoMod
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
	if x.frame != nil && x.frame.table != nil && (isText(t) && !isText(x.typ) || t == pgtype.Numeric && isInteger(x.typ)) {
		return c.showException(out, x.frame, x.at)
	}
	if out.mod != mod {
		plain := *out
		plain.mod = mod
		return &plain
	}
	return out
}

// showException returns a stored column as a text or a decimal, also where its value does not fit the
// column's own type.
func (c *compiler) showException(converted *expr, f *frame, column int) *expr {
	exception := slot(f, f.width/2+column, Column{Type: pgtype.Text})
	cast := must(pgtype.FindCast(pgtype.Unknown, converted.typ, converted.mod, pgtype.Explicit))
	x := derive(converted.typ, func() value {
		if v := converted.eval(); v != nil {
			return v
		}
		if cast == nil {
			return exception.eval()
		}
		if v, err := cast(c.Env, exception.eval()); err == nil {
			return v
		}
		return nil
	}, converted)
	x.mod = converted.mod
	return x
}
