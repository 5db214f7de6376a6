package pgtable

import (
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
)

// arbiters returns the unique constraints that an ON CONFLICT clause selects, and the selected unique indexes
// that are partial or on expressions. columns lists the conflict target if that has no expressions.
func (t *target) arbiters(columns []int, on *pgparse.Conflict) (constraints []*pgschema.Constraint, indexes []*indexRows, err error) {
	hasOthers := t.uniqueIndexes != nil && on.Constraint == ""
	for _, x := range t.uniqueIndexes {
		if hasOthers && (on.Elements == nil || isInferred(x.index, on)) {
			indexes = append(indexes, x)
		}
	}

	constraints, err = t.Arbiters(columns, on)
	switch {
	case indexes != nil:
		return constraints, indexes, nil
	case err != nil && hasOthers && (on.Where != nil || columns == nil): // Postgres can prove more than isInferred
		return nil, nil, pgparse.Unsupported("an ON CONFLICT that is not written like its index").
			WithHint("repeat the expressions and the condition of the index, as pg_indexes shows them")
	}
	return constraints, nil, err
}

// isInferred reports whether an ON CONFLICT clause refers to the index x. The clause must list exactly the
// columns and expressions of x, and repeat every conjunct of x's WHERE condition.
func isInferred(x *pgschema.Index, on *pgparse.Conflict) bool {
	var elements []*pgparse.Expr
	for _, e := range x.Elements {
		parsed, err := pgparse.ParseExpr(e.Value)
		if err != nil {
			return false
		}
		elements = append(elements, parsed)
	}
	if !hasAll(elements, on.Elements) || !hasAll(on.Elements, elements) {
		return false
	}
	if x.Where == "" {
		return true
	}
	where, err := pgparse.ParseExpr(x.Where)
	return err == nil && on.Where != nil && hasAll(splitAnd(on.Where), splitAnd(where))
}

func hasAll(have, want []*pgparse.Expr) bool {
	return !slices.ContainsFunc(want, func(a *pgparse.Expr) bool {
		return !slices.ContainsFunc(have, func(b *pgparse.Expr) bool { return sameExpr(a, b) })
	})
}

// sameExpr reports whether two expressions over one table are equal, ignoring any table name before a column.
func sameExpr(a, b *pgparse.Expr) bool {
	switch {
	case a == nil || b == nil:
		return a == b
	case a.Op == pgparse.Column && b.Op == pgparse.Column:
		return a.Names[len(a.Names)-1] == b.Names[len(b.Names)-1]
	}
	return a.IsLike(b, sameExpr)
}

func splitAnd(e *pgparse.Expr) (parts []*pgparse.Expr) {
	if e.Op != pgparse.Operator || e.Text != "and" {
		return []*pgparse.Expr{e}
	}
	for _, arg := range e.Args {
		parts = append(parts, splitAnd(arg)...)
	}
	return parts
}
