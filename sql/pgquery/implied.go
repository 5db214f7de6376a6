package pgquery

import (
	"slices"

	"aergo/sql/pgtype"
)

// withImplied returns conditions together with simpler ones that follow from their ORs. From
//
//	(a.id = b.a AND a.n = 1 AND b.n = 2) OR (a.id = b.a AND a.n = 3)
//
// follow a.id = b.a, by which the tables can be joined, and a.n = 1 OR a.n = 3, which filters a before that.
func (j *join) withImplied(conditions []*expr) []*expr {
	var implied []*expr
	for _, x := range conditions {
		if x.disjuncts == nil || len(x.uses) < 2 {
			continue
		}
		branches := plainBranches(nil, x)
		for _, part := range branches[0] {
			isSame := func(other *expr) bool {
				j.compiler.tick()
				a, b := part.comparison, other.comparison
				return a.operator == b.operator && isSameColumn(a.left, b.left) && isSameColumn(a.right, b.right)
			}
			if !slices.ContainsFunc(branches, func(parts []*expr) bool { return !slices.ContainsFunc(parts, isSame) }) {
				implied = append(implied, part)
			}
		}
		for _, f := range x.uses {
			if filter := restrict(branches, f); filter != nil {
				implied = append(implied, filter)
			}
		}
	}
	return append(implied, conditions...)
}

// plainBranches appends, for each branch of an OR, its comparisons of a column with a column or a literal.
// These cannot fail, so they may be tested early.
func plainBranches(dst [][]*expr, x *expr) [][]*expr {
	for _, branch := range x.disjuncts {
		if branch.disjuncts != nil {
			dst = plainBranches(dst, branch)
			continue
		}
		dst = append(dst, slices.DeleteFunc(appendConjuncts(nil, branch), func(part *expr) bool {
			k := part.comparison
			return k == nil || k.isImplied || k.left.frame == nil || k.right.frame == nil && !k.hasLiterals && !isPlainLiteral(k.right)
		}))
	}
	return dst
}

func isPlainLiteral(x *expr) bool {
	return x.isLiteral && (x.args == nil || x.operator == widening && x.args[0].args == nil)
}

// restrict returns the OR of each branch's conditions on f alone, or nil if a branch has none.
func restrict(branches [][]*expr, f *frame) *expr {
	var alternatives []*expr
	for _, parts := range branches {
		own := slices.DeleteFunc(slices.Clone(parts), func(x *expr) bool { return !slices.Equal(x.uses, frames{f}) })
		if len(own) == 0 {
			return nil
		}
		alternatives = append(alternatives, combineConditions("and", own...))
	}
	return combineConditions("or", alternatives...)
}

// dateBound replaces the timestamp in a comparison such as day < now by a date that gives the same results,
// so that the table can test the column without converting it.
func (c *compiler) dateBound(operator string, column, bound *expr) *expr {
	if column.frame == nil || column.typ != pgtype.Date || bound.typ != pgtype.Timestamp || !bound.isStable() {
		return bound
	}
	if operator == "=" || mirrored(operator) == "" {
		return bound
	}
	day := c.castValue(bound, pgtype.Date, pgtype.NoMod)
	if operator == "<=" || operator == ">" {
		return day
	}
	isLater := c.castValue(c.operator(">", bound, day), pgtype.Int4, pgtype.NoMod)
	return c.operator("+", day, isLater)
}
