package pgschema

import (
	"slices"
	"strings"

	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
)

// Contains reports whether x or a part of it satisfies test.
func Contains(x *pgparse.Expr, test func(*pgparse.Expr) bool) bool {
	return x != nil && (test(x) || slices.ContainsFunc(x.Args, func(arg *pgparse.Expr) bool { return Contains(arg, test) }))
}

// IsImmutable reports whether an expression calls no function whose result changes by itself.
func IsImmutable(x *pgparse.Expr) bool {
	changing := strings.Fields(`now random nextval currval lastval setval gen_random_uuid clock_timestamp statement_timestamp
		transaction_timestamp localtime localtimestamp session_user`)
	return !Contains(x, func(n *pgparse.Expr) bool {
		return n.Op == pgparse.Call && (slices.Contains(changing, n.Text) || strings.HasPrefix(n.Text, "current_"))
	})
}

// DrawnSequence returns the name of the sequence if x is just a call of nextval, and otherwise nil.
func DrawnSequence(x *pgparse.Expr) (*pgparse.ObjectName, error) {
	if x.Op != pgparse.Call || x.Text != "nextval" || len(x.Args) != 1 {
		return nil, nil
	}
	for x = x.Args[0]; x.Op == pgparse.Cast; {
		x = x.Args[0]
	}
	if x.Op != pgparse.String {
		return nil, nil
	}
	names, err := pgparse.SplitName(x.Text)
	if err != nil {
		return nil, err
	}
	last := len(names) - 1
	return &pgparse.ObjectName{Schema: strings.Join(names[:last], "."), Name: names[last]}, nil
}

// An Evaluator computes an expression from a row.
type Evaluator = func(row []pgtype.Value) (pgtype.Value, error)

// CompileChecks returns a function that refuses a row which breaks a CHECK in Postgres' dialect. It tests a
// constraint even if a rule of the table enforces it too, so that errors come in the same order as in
// Postgres, which tests CHECK constraints by their names, and before it looks for duplicate keys.
func (t *Table) CompileChecks(
	env *pgtype.Env, compile func(e *pgparse.Expr, over []pgquery.Column, as pgquery.Column) (Evaluator, error),
) (func(row []pgtype.Value) error, error) {
	checks := slices.DeleteFunc(slices.Clone(t.Constraints), func(c *Constraint) bool { return c.Kind != Check || !c.IsDeclared })
	slices.SortFunc(checks, func(a, b *Constraint) int { return strings.Compare(a.Name, b.Name) })
	tests := make([]Evaluator, len(checks))
	for i, c := range checks {
		e, err := pgparse.ParseExpr(c.Check)
		if err != nil {
			return nil, err
		}
		if tests[i], err = compile(e, t.QueryColumns(), pgquery.Column{Name: c.Name, Type: pgtype.Bool}); err != nil {
			return nil, err
		}
	}

	return func(row []pgtype.Value) error {
		for i, test := range tests {
			holds, err := test(row)
			if err != nil {
				return err
			}
			if holds == false {
				return t.Violation(env, checks[i], row)
			}
		}
		return nil
	}, nil
}

// Inputs returns the columns that an expression may read.
func (t *Table) Inputs(x *pgparse.Expr) (columns []int) {
	for at, c := range t.Columns {
		isRead := func(n *pgparse.Expr) bool {
			return n.Op == pgparse.Column && strings.EqualFold(n.Names[len(n.Names)-1], c.Name)
		}
		if Contains(x, isRead) {
			columns = append(columns, at)
		}
	}
	return columns
}
