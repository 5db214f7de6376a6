package pgparse

import (
	"slices"

	"aergo/sql/lexer"
)

// maxGroupingSets is Postgres' limit.
const maxGroupingSets = 4096

func checkGroupingSets(n int) {
	if n > maxGroupingSets {
		panic(Errorf(CodeLimit, "GROUP BY has more than %d grouping sets", maxGroupingSets))
	}
}

// groupBy reads the elements after GROUP BY, and returns the grouping sets: each combination of one set from
// each element.
func (p *parser) groupBy() [][]*Expr {
	if p.Is("distinct") {
		panic(Unsupported("GROUP BY DISTINCT"))
	}
	p.Accept("all")
	all := [][]*Expr{nil}
	for more := true; more; more = p.Accept(",") {
		sets := p.groupingElement()
		checkGroupingSets(len(all) * len(sets))
		var product [][]*Expr
		for _, before := range all {
			for _, set := range sets {
				checkColumnCount(len(before) + len(set))
				product = append(product, slices.Concat(before, set))
			}
		}
		all = product
	}
	return all
}

func (p *parser) groupingElement() (sets [][]*Expr) {
	p.enter()
	defer p.leave()

	switch {
	case p.Accept("(", ")"):
		return [][]*Expr{nil}
	case p.Accept("grouping", "sets", "("):
		for more := true; more; more = p.Accept(",") {
			sets = append(sets, p.groupingElement()...)
			checkGroupingSets(len(sets))
		}
	case p.Accept("rollup", "("):
		units := lexer.List(&p.Cursor, p.groupingUnit)
		checkColumnCount(len(units))
		for n := len(units); n >= 0; n-- {
			sets = append(sets, slices.Concat(units[:n]...))
		}
	case p.Accept("cube", "("):
		sets = [][]*Expr{nil}
		for _, unit := range lexer.List(&p.Cursor, p.groupingUnit) {
			checkGroupingSets(2 * len(sets))
			for _, set := range sets {
				sets = append(sets, slices.Concat(set, unit))
			}
		}
		slices.Reverse(sets)
	default:
		return [][]*Expr{p.groupingUnit()}
	}
	p.expect(")")
	return sets
}

// groupingUnit reads an expression, or several in brackets.
func (p *parser) groupingUnit() []*Expr {
	isList := p.Is("(")
	e := p.value()
	if isList && e.Op == Row {
		checkColumnCount(len(e.Args))
		return e.Args
	}
	return []*Expr{e}
}
