package pgquery

import (
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// This file compiles the constructs that aergo adds to Postgres' dialect from its own. Postgres refuses each
// of them, so none changes the meaning of one of its statements.
//
// Some of the added functions, such as json_extract and datetime, have no fixed result type. Their results
// are loose: like quoted literals, they take the type that their context needs. Without one they are texts,
// among which numbers sort by value.

// refuseStoredAddition keeps added functions out of the definitions of tables, whose dumps Postgres must
// accept.
func (c *compiler) refuseStoredAddition(e *pgparse.Expr) {
	if !c.isStatement && len(e.Names) == 0 && pgtype.IsAddition(e.Text, len(e.Args)) {
		panic(errorf(codeUndefinedFunction, "function %s does not exist in Postgres, so only queries and changes can call it", e.Text))
	}
}

// typeOperand gives a loose operand a type that loses nothing, where the other operand's type would drop a
// fraction or a time of day.
func (c *compiler) typeOperand(operator string, x, other *expr) *expr {
	switch {
	case !x.isLoose || operator == "||":
	case other.typ.Info().Category == "N", other.isLoose && slices.Contains([]string{"+", "-", "*", "/", "%"}, operator):
		return c.castValue(x, pgtype.Numeric, pgtype.NoMod)
	case other.typ == pgtype.Date, other.typ == pgtype.Timestamp:
		return c.castValue(x, pgtype.Timestamp, pgtype.NoMod)
	}
	return x
}

// orderOf returns an expression for the order of two loose values: -1, 0 or 1.
func orderOf(left, right *expr, compare func(a, b value) int) *expr {
	return derive(pgtype.Int4, func() value {
		a, b := left.eval(), right.eval()
		if a == nil || b == nil {
			return nil
		}
		return int64(compare(a, b))
	}, left, right)
}

// looseAggregate returns the name of the aggregate to use for args, and converts a loose argument in place.
func (c *compiler) looseAggregate(name string, args []*expr) string {
	switch {
	case len(args) != 1 || !args[0].isLoose:
	case name == "sum", name == "avg":
		args[0] = c.castValue(args[0], pgtype.Numeric, pgtype.NoMod)
	case name == "min", name == "max":
		return pgtype.LoosePrefix + name
	}
	return name
}

// looseChoice compiles ifnull(a, b) and iif(test, a, ..., b). They are like COALESCE and CASE, but a number
// can be a test, and results without a common type become texts.
func (c *compiler) looseChoice(e *pgparse.Expr, sc *scope) *expr {
	var tests, results []*expr
	c.guard(func() {
		for i, x := range c.exprs(e.Args, sc) {
			switch {
			case e.Text == "ifnull" || i%2 == 1 || i == len(e.Args)-1:
				results = append(results, x)
			case x.typ.Info().Category == "N":
				tests = append(tests, c.operator("<>", x, constant(pgtype.Int4, int64(0))))
			default:
				tests = append(tests, c.boolean(x, e.Text))
			}
		}
		hasNumber := slices.ContainsFunc(results, func(x *expr) bool { return x.typ.Info().Category == "N" })
		for i, x := range results {
			if x.typ == pgtype.Bool && hasNumber {
				results[i] = c.castValue(x, pgtype.Int4, pgtype.NoMod)
			}
		}
		t := c.looseCommonType(results)
		for i, x := range results {
			if x.typ != t {
				results[i] = c.castValue(x, t, pgtype.NoMod)
			}
		}
	})
	if tests == nil {
		return firstValue(results...)
	}

	return inheritAny(derive(results[0].typ, func() value {
		for i, x := range results {
			if i == len(tests) || isTrue(tests[i].eval()) {
				return x.eval()
			}
		}
		return nil
	}, slices.Concat(tests, results)...), results...)
}

func (c *compiler) looseCommonType(all []*expr) pgtype.Type {
	t, err := pgtype.CommonType("", typesOf(all)...)
	if err != nil {
		return pgtype.Text
	}
	for _, x := range all {
		if x.isLoose && isInteger(t) {
			t = pgtype.Numeric
		}
		if x.typ != pgtype.Unknown || !x.isLiteral {
			continue
		}
		if text, ok := x.eval().(string); ok {
			if _, err := pgtype.Parse(c.Env, t, text); err != nil {
				return pgtype.Text
			}
		}
	}
	return t
}

// onExistingKey compiles INSERT OR REPLACE and INSERT OR IGNORE. Unlike ON CONFLICT, they look only at the
// primary key, and a statement may replace a row twice. insert writes a row with a new key.
func (ch *change) onExistingKey(replaces bool, insert func(row []value) bool) func(row []value) bool {
	key := ch.target.Table.Key()
	if len(key) == 0 || ch.target.Columns[key[0]].IsHidden || ch.target.HasSoftKey {
		return insert
	}
	on := &pgparse.Conflict{}
	for _, at := range key {
		on.Elements = append(on.Elements, &pgparse.Expr{Op: pgparse.Column, Names: []string{ch.target.Columns[at].Name}})
	}
	find := must(ch.target.Writer.Conflicts(key, on, true))
	var assigned []Assigned
	for i, col := range ch.target.Columns {
		if !col.IsHidden && !slices.Contains(key, i) {
			assigned = append(assigned, Assigned{Column: i})
		}
	}

	return func(row []value) bool {
		existing := must(find(row))
		if existing == nil {
			return insert(row)
		}
		if !replaces {
			return false
		}
		next := slices.Clone(existing)
		for _, a := range assigned {
			next[a.Column] = row[a.Column]
		}
		check(ch.target.Writer.Update(existing, next, assigned))
		ch.exposeReturning(next)
		return true
	}
}
