package differential

import (
	"fmt"
	"slices"
	"strings"
)

// relation is a table, a view or a query.
type relation struct {
	source  string // its name or definition in a FROM clause
	columns []column
	keys    []string // columns that distinguish any two rows that are not identical
}

// fromClause is the FROM clause of a query, or a part of it.
type fromClause struct {
	relation
	aliases []string
}

func names(columns []column) (all []string) {
	for _, c := range columns {
		all = append(all, c.name)
	}
	return all
}

func list(texts []string) string { return strings.Join(texts, ", ") }

func (g *generator) someTypes() (types []*symbol) {
	types = append(types, g.symbols["big"]) // a column for joins
	for range g.IntN(4) {
		types = append(types, g.commonType())
	}
	return types
}

// outputs returns a relation whose columns have the given types and are named c1, c2 and so on.
func outputs(source string, types []*symbol) relation {
	r := relation{source: source}
	for i, t := range types {
		r.columns = append(r.columns, column{fmt.Sprint("c", i+1), t})
	}
	r.keys = names(r.columns)
	return r
}

// source returns one item of a FROM clause. before lists the columns that a LATERAL subquery may read.
func (g *generator) source(before, outer []column) fromClause {
	r := pick(g, slices.Concat(g.tables, g.commonTables, g.commonTables, g.commonTables))
	renames := ""
	if g.subqueries > 0 && g.chance(35) {
		g.subqueries--
		r = g.derivedSource(before, outer)
		renames = "(" + list(r.keys) + ")"
	}

	g.aliases++
	alias := fmt.Sprint("t", g.aliases)
	j := fromClause{relation{source: r.source + " " + alias + renames}, []string{alias}}
	for _, c := range r.columns {
		j.columns = append(j.columns, column{alias + "." + c.name, c.typ})
	}
	for _, key := range r.keys {
		j.keys = append(j.keys, alias+"."+key)
	}
	return j
}

func (g *generator) derivedSource(before, outer []column) relation {
	types, lateral := g.someTypes(), ""
	if before != nil && g.chance(50) {
		lateral, outer = "LATERAL ", slices.Concat(before, outer)
	}

	sc := scope{outer: outer, depth: 1, isFlat: true}
	switch g.IntN(5) {
	case 0:
		t := g.symbols[g.oneOf("int", "int", "text", "text", "num", "stamp", "moment", "jsonb")]
		return outputs(g.expand(pick(g, t.lists["rows"]), t, sc)+" WITH ORDINALITY", []*symbol{t, g.symbols["big"]})
	case 1:
		var rows []string
		for range 1 + g.IntN(4) {
			rows = append(rows, "("+list(g.keys(types, sc))+")")
		}
		return outputs(lateral+"(VALUES "+list(rows)+")", types)
	}
	return outputs(lateral+"("+g.query(types, outer)+")", types)
}

func (g *generator) keys(types []*symbol, sc scope) (all []string) {
	for _, t := range types {
		all = append(all, g.key(t, sc))
	}
	return all
}

// equation returns an equality condition between a column of left and a column of right. Both must include a
// bigint column.
func (g *generator) equation(left, right []column) string {
	a := pick(g, left)
	if !a.typ.isComparable() || ofType(right, a.typ) == nil || g.chance(60) {
		a = pick(g, ofType(left, g.symbols["big"]))
	}
	others := ofType(right, a.typ)
	if kin := a.typ.lists["kin"]; kin != nil {
		others = append(others, ofType(right, g.symbols[pick(g, kin)])...)
	}
	if others == nil {
		return "true"
	}
	return a.name + " = " + pick(g, others).name
}

// from returns a join of at most maxRelations relations.
func (g *generator) from(maxRelations int, outer []column) fromClause {
	left := g.source(nil, outer)
	for len(left.aliases) < maxRelations && g.chance(40) {
		kind := g.oneOf("JOIN", "JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN")
		var right fromClause
		switch {
		case maxRelations-len(left.aliases) > 1 && g.chance(20):
			right = g.from(2, outer)
			if len(right.aliases) > 1 {
				right.source = "(" + right.source + ")"
			}
		case kind == "JOIN" || kind == "LEFT JOIN":
			right = g.source(left.columns, outer)
		default:
			right = g.source(nil, outer)
		}

		on := g.equation(left.columns, right.columns)
		left.columns = append(left.columns, right.columns...)
		sc := scope{columns: left.columns, outer: outer, depth: 1}
		if kind != "FULL JOIN" && g.chance(35) { // Postgres can plan a FULL JOIN only on an equality
			on += g.oneOf(" AND ", " AND ", " OR ") + g.condition(sc)
		}
		left.source += " " + kind + " " + right.source + " ON " + on
		left.keys, left.aliases = append(left.keys, right.keys...), append(left.aliases, right.aliases...)
	}
	return left
}

// filtered returns a FROM clause with an optional WHERE clause, the scope of its rows, and their key columns.
func (g *generator) filtered(outer []column) (clauses string, sc scope, keys []string) {
	most := 3
	if outer != nil {
		most = 2
	}
	from := g.from(most, outer)
	sc = scope{columns: from.columns, outer: outer, depth: 2}

	var conditions []string
	if ofType(outer, g.symbols["big"]) != nil && g.chance(60) {
		conditions = append(conditions, g.equation(outer, from.columns))
	}
	if g.chance(50) {
		conditions = append(conditions, g.condition(sc))
	}
	clauses = " FROM " + from.source
	if conditions != nil {
		clauses += " WHERE " + strings.Join(conditions, " AND ")
	}
	return clauses, sc, from.keys
}

// query returns a query whose columns have the given types, and are normalized as by generator.key.
func (g *generator) query(types []*symbol, outer []column) string {
	terms := []string{g.selection(types, outer)}
	for g.subqueries > 0 && g.chance(15) {
		g.subqueries--
		terms = append(terms, g.oneOf("UNION", "UNION", "INTERSECT", "EXCEPT")+g.maybe(50, " ALL"), "("+g.query(types, outer)+")")
	}
	text := strings.Join(terms, " ")
	if g.chance(20) {
		text += g.orderByAll(len(types)) + g.limit()
	}
	return text
}

func (g *generator) direction() string {
	return g.maybe(40, " DESC") + g.maybe(25, g.oneOf(" NULLS FIRST", " NULLS LAST"))
}

func (g *generator) orderByAll(width int) string {
	var terms []string
	for _, at := range g.Perm(width) {
		terms = append(terms, fmt.Sprint(g.maybe(30, "c"), at+1, g.direction()))
	}
	return " ORDER BY " + list(terms)
}

func (g *generator) limit() string {
	return g.expand(pick(g, g.symbols["limit"].lists["form"]), nil, scope{})
}

func (g *generator) selection(types []*symbol, outer []column) string {
	clauses, sc, keys := g.filtered(outer)
	var computed []column
	if g.chance(35) {
		var grouping string
		grouping, keys, sc = g.group(sc)
		clauses, computed = clauses+grouping, sc.columns
	}
	if keys != nil && g.chance(25) {
		// All window functions use the same ordering. Rows that tie in that ordering are indistinguishable,
		// so the result is deterministic.
		window, over := g.window(sc, keys)
		clauses, computed = clauses+" WINDOW w AS ("+window+")", nil
		for range 1 + g.IntN(4) {
			computed = append(computed, g.aggregate(sc, over()))
		}
	}

	var items []string
	for i, t := range types {
		item := g.key(t, sc)
		if some := ofType(computed, t); some != nil {
			item = t.asKey(pick(g, some).name)
		} else if computed != nil && t.name == "text" {
			item = "concat_ws('|', " + list(names(computed)) + ")"
		}
		items = append(items, fmt.Sprintf("%s AS c%d", item, i+1))
	}

	if g.chance(8) {
		order := " ORDER BY " + strings.Join(outputs("", types).keys, g.direction()+", ")
		return "(SELECT DISTINCT ON (c1) " + list(items) + clauses + order + ") UNION ALL (SELECT " + list(items) + clauses + " LIMIT 0)"
	}
	return "SELECT " + g.maybe(15, "DISTINCT ") + list(items) + clauses
}

// group returns GROUP BY and HAVING clauses, the grouping keys, and the scope of the select list.
func (g *generator) group(rows scope) (clauses string, keys []string, groups scope) {
	groups = scope{outer: rows.outer, depth: 1, isFlat: true, isGrouped: true}
	for range g.IntN(3) {
		c := pick(g, rows.columns)
		if !c.typ.isComparable() {
			continue
		}
		if g.chance(30) {
			c.name = "coalesce(" + c.name + ", " + g.expression(c.typ, rows.below()) + ")"
		}
		c.name = "(" + c.typ.asKey(c.name) + ")"
		groups.columns, keys = append(groups.columns, c), append(keys, c.name)
	}

	rows.isFlat = true
	if keys != nil {
		clauses = " GROUP BY " + list(keys)
	}
	if keys != nil && g.chance(20) {
		clauses = " GROUP BY " + fmt.Sprintf(g.oneOf("ROLLUP (%s)", "CUBE (%s)", "GROUPING SETS (%s, ())"), list(keys))
		mask := column{"grouping(" + list(keys) + ")", g.symbols["int"]}
		groups.columns, keys = append(groups.columns, mask), nil
		groups.depth = 0 // Postgres 15 confuses keys with parts of expressions that it has simplified
		rows.outer = nil
	}

	for range 1 + g.IntN(3) {
		groups.columns = append(groups.columns, g.aggregate(rows, ""))
	}
	if g.chance(25) || clauses == "" {
		clauses += " HAVING " + g.oneOf("count(*) >= 0", "count(*) > 1 OR "+g.expression(g.symbols["bool"], groups))
	}
	return clauses, keys, groups
}

// window returns the definition of the window w, and a function that returns an OVER clause that uses it.
func (g *generator) window(sc scope, keys []string) (definition string, over func() string) {
	sc.depth, sc.isFlat = 1, true
	if g.chance(60) {
		definition = "PARTITION BY " + g.key(g.commonType(), sc)
	}

	order := "ORDER BY " + g.maybe(50, g.key(g.commonType(), sc)+g.direction()+", ") + strings.Join(keys, g.direction()+", ")
	return definition, func() string {
		return " OVER (w " + order + g.maybe(60, g.expand(" <frame>", nil, scope{})) + ")"
	}
}

// tiedWindow returns a call of a window function whose ORDER BY may leave rows tied, and whose result does
// not depend on the order of tied rows.
func (g *generator) tiedWindow(sc scope) string {
	sc.depth, sc.isFlat = 1, true
	t := g.commonType()
	frame := g.expand(pick(g, slices.Concat(t.lists["range"], t.lists["range"], g.symbols["ordered"].lists["range"])), nil, scope{})
	partition := g.maybe(40, "PARTITION BY "+g.key(g.commonType(), sc))
	over := fmt.Sprintf(" OVER (%s ORDER BY %s%s %s)", partition, g.expression(t, sc), g.direction(), frame)
	return g.expand("<tied>", nil, sc) + over
}

// subquery returns an expression of type t that contains a subquery.
func (g *generator) subquery(t *symbol, sc scope) string {
	g.subqueries--
	outer := slices.Concat(sc.columns, sc.outer)
	sc.depth = 1
	first := func(of *symbol) string { return "(" + g.query([]*symbol{of}, outer) + ")" }

	switch other := g.commonType(); {
	case t.name == "bool" && g.chance(30):
		return "(" + g.maybe(40, "NOT ") + "EXISTS " + first(other) + ")"
	case t.name == "bool" && g.chance(20):
		types := []*symbol{g.symbols["big"], other}
		return "((" + list(g.keys(types, sc)) + ")" + g.maybe(40, " NOT") + " IN (" + g.query(types, outer) + "))"
	case t.name == "bool":
		return "(" + g.expression(other, sc) + g.expand(" <quantifier> ", nil, sc) + first(other) + ")"
	case t.name == "ints":
		return "ARRAY(SELECT * FROM " + first(g.symbols["int"]) + " s ORDER BY 1 LIMIT 5)"
	case !t.isComparable():
		return g.leaf(t, sc)
	}
	return "(SELECT * FROM " + first(t) + " s ORDER BY 1" + g.direction() + " LIMIT 1)"
}

// with returns a WITH clause, or "". It makes the clause's tables available to the rest of the statement.
func (g *generator) with() string {
	var all []string
	isRecursive := false
	for g.subqueries > 0 && g.chance(20) {
		g.subqueries--
		types := g.someTypes()
		r := outputs(fmt.Sprint("w", len(all)+1), types)
		body := g.query(types, nil)
		if g.chance(25) {
			isRecursive = true
			body = g.recursion(r, body)
		}
		all = append(all, r.source+" AS "+g.maybe(20, g.oneOf("MATERIALIZED ", "NOT MATERIALIZED "))+"("+body+")")
		g.commonTables = append(g.commonTables, r)
	}

	switch {
	case isRecursive:
		return "WITH RECURSIVE " + list(all) + " "
	case all != nil:
		return "WITH " + list(all) + " "
	}
	return ""
}

// recursion returns the body of a recursive table, whose first column counts up from the rows of start.
func (g *generator) recursion(r relation, start string) string {
	step := slices.Concat([]string{"c1 + 1"}, r.keys[1:])
	return fmt.Sprintf("(SELECT * FROM (%s) s%s LIMIT 3) UNION%s SELECT %s FROM %s WHERE c1 BETWEEN 0 AND 4",
		start, g.orderByAll(len(step)), g.maybe(50, " ALL"), list(step), r.source)
}
