package catalogexec

import (
	"cmp"
	"slices"
	"sync"

	"aergo/sql/pgparse"
)

// from adds a source to a plan, and returns its columns. before are those of the sources that LATERAL sees.
func (c *compiler) from(s *pgparse.Source, p *plan, before []binding, outer *scope) []binding {
	if s.Join != "" {
		return applyAlias(c.join(s, p, before, outer), s.Alias, s.Columns)
	}

	var rel *relation
	lateral := &scope{outer: outer, bindings: before}
	switch {
	case s.Revision != nil:
		panic(pgparse.Unsupported("AS OF in a query about the catalog"))
	case s.Call != nil:
		rel = c.functionSource(s, lateral)
	case s.Query != nil && s.Lateral:
		rel = c.query(s.Query, lateral)
	case s.Query != nil:
		rel = c.query(s.Query, outer)
	default:
		rel = c.table(s, outer)
	}

	f := c.newFrame()
	p.steps = append(p.steps, &step{frame: f, source: rel})
	var all []binding
	for i, column := range defaultColumnsToText(rel.columns) {
		all = append(all, binding{value: f.column(i, column)})
	}
	return applyAlias(all, cmp.Or(s.Alias, s.Name, unnamed), s.Columns)
}

// unnamed is the name of a query in FROM that has none. No statement can write it.
const unnamed = "\x00"

// applyAlias gives columns the name of a table, and the first of them other names.
func applyAlias(all []binding, table string, names []string) []binding {
	if table == "" {
		return all
	}
	all = slices.DeleteFunc(all, func(b binding) bool { return b.hidden })
	if len(names) > len(all) {
		panic(pgparse.Errorf(pgparse.CodeUndefinedColumn, "%s has %d columns, but %d names are given", table, len(all), len(names)))
	}

	for i := range all {
		if all[i].table = table; i < len(names) {
			value := *all[i].value
			value.Name, all[i].value = names[i], &value
		}
	}
	return all
}

// table returns what WITH has named, or else a table of the catalog.
func (c *compiler) table(s *pgparse.Source, sc *scope) *relation {
	for ; sc != nil && s.Schema == ""; sc = sc.outer {
		if rel := sc.common[s.Name]; rel != nil {
			c.touched = append(c.touched, rel.uses...)
			return rel
		}
	}
	columns, rows, err := c.catalog.Relation(s.Schema, s.Name)
	check(err)
	return &relation{columns: columns, rows: sync.OnceValue(rows)}
}

// functionSource returns the rows of a function in FROM.
func (c *compiler) functionSource(s *pgparse.Source, sc *scope) *relation {
	var result *expr
	var isSet bool
	uses := c.traceFrames(func() { result, isSet = c.function(s.Call, sc) })

	rel := &relation{uses: uses, columns: slices.Clone(result.Fields)}
	if result.Type != RecordType {
		rel.columns = []Column{{Name: cmp.Or(s.Alias, s.Call.Text), Type: result.Type, Fields: result.Fields}}
	}
	width := len(rel.columns)
	if s.Ordinality {
		rel.columns = append(rel.columns, Column{Name: "ordinality", Type: Int8})
	}

	rel.rows = func() (rows [][]any) {
		found := []any{result.eval()}
		if isSet {
			found, _ = found[0].([]any)
		}
		for i, v := range found {
			row := make([]any, width+1)
			if fields, ok := v.(Record); ok {
				copy(row, fields)
			} else {
				row[0] = v
			}
			row[width] = int64(i + 1)
			c.spend(estimateBytes(row...))
			rows = append(rows, row)
		}
		return rows
	}
	return rel.memoize()
}

// join adds both sides of a join to a plan. The side that may be missing is a plan of its own, with the
// conditions.
func (c *compiler) join(s *pgparse.Source, p *plan, before []binding, outer *scope) []binding {
	leftPlan, rightPlan, inner := p, p, p
	switch s.Join {
	case "full":
		panic(pgparse.Unsupported("FULL JOIN in a query about the catalog"))
	case "left":
		inner = &plan{}
		rightPlan = inner
	case "right":
		inner = &plan{}
		leftPlan = inner
	}

	left := c.from(s.Left, leftPlan, before, outer)
	if s.Join != "right" {
		before = slices.Concat(before, left)
	}
	right := c.from(s.Right, rightPlan, before, outer)

	all := slices.Concat(c.using(s, left, right, inner), left, right)
	c.spend(len(all) << 6)
	c.restrict(inner, s.On, &scope{outer: outer, bindings: all})
	if inner != p {
		p.steps = append(p.steps, &step{optional: inner})
	}
	return all
}

// using adds the conditions of USING or NATURAL to a plan. It hides their columns, and returns each of them
// once.
func (c *compiler) using(s *pgparse.Source, left, right []binding, p *plan) (shared []binding) {
	names := slices.Clone(s.Using)
	for _, b := range left {
		if s.Natural && !b.hidden && !b.value.IsSystem && findColumn(right, "", b.value.Name) != nil {
			names = append(names, b.value.Name)
		}
	}

	for _, name := range names {
		a, b := findColumn(left, "", name), findColumn(right, "", name)
		if a == nil || b == nil {
			panic(pgparse.Errorf(pgparse.CodeUndefinedColumn, "column %s of USING is not in both tables", name))
		}
		c.equate(p, a, b)
		if s.Join == "right" {
			a = b
		}
		shared = append(shared, binding{value: a})
	}

	for _, side := range [...][]binding{left, right} {
		for i := range side {
			side[i].hidden = side[i].hidden || slices.Contains(names, side[i].value.Name)
		}
	}
	return shared
}

// restrict adds the parts of a condition to a plan. The condition may be nil.
func (c *compiler) restrict(p *plan, e *pgparse.Expr, sc *scope) {
	switch {
	case e == nil:
	case e.Op == pgparse.Operator && e.Text == "and":
		c.restrict(p, e.Args[0], sc)
		c.restrict(p, e.Args[1], sc)
	case e.Op == pgparse.Operator && e.Text == "=":
		c.equate(p, c.expr(e.Args[0], sc), c.expr(e.Args[1], sc))
	default:
		p.conditions = append(p.conditions, condition{test: c.condition(e, sc)})
	}
}

// equate adds the condition that two expressions are equal.
func (c *compiler) equate(p *plan, a, b *expr) {
	sides := c.unify(a, b)
	test := c.comparison("=", sides[0], sides[1])
	test.uses = slices.Concat(a.uses, b.uses)
	if t := sides[0].Type; !t.isInteger() && t.class() != texts {
		sides = nil // no map has such keys
	}
	p.conditions = append(p.conditions, condition{test, sides})
}
