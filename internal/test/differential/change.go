package differential

import (
	"fmt"
	"slices"
	"strings"
)

// change returns an INSERT, UPDATE or DELETE statement. Postgres reports the first row that fails, so each
// statement either can violate at most one of its table's constraints, or writes its rows in a defined order.
func (g *generator) change() Statement {
	with := g.with()
	table := pick(g, g.tables[:3])
	sc := scope{depth: 2}
	for _, c := range table.columns {
		sc.columns = append(sc.columns, column{"r." + c.name, c.typ})
	}

	var text string
	switch g.IntN(5) {
	case 0, 1:
		text = g.insert(table, sc)
	case 2, 3:
		text = g.update(table, sc)
	default:
		text = "DELETE FROM " + table.source + " r" + g.changedRows("USING", sc)
	}
	verb, _, _ := strings.Cut(text, " ")

	sc.isFlat = true
	switch g.IntN(6) {
	case 0:
		text += " RETURNING r.*"
	case 1, 2:
		text += " RETURNING " + g.expression(pick(g, g.types), sc) + ", " + pick(g, sc.columns).name
	case 3:
		if with == "" {
			text = fmt.Sprintf("WITH done AS (%s RETURNING 1) SELECT count(*), (SELECT count(*) FROM %s) FROM done", text, table.source)
		}
	}
	return Statement{SQL: with + text, Family: verb, Changed: table.source}
}

// changedRows returns the WHERE clause of an UPDATE or DELETE, which may be empty. Sometimes it first joins
// other tables, introduced by keyword.
func (g *generator) changedRows(keyword string, sc scope) string {
	if g.chance(25) {
		from := g.from(2, nil)
		return " " + keyword + " " + from.source + " WHERE " + g.equation(sc.columns, from.columns)
	}
	if g.chance(10) {
		return ""
	}
	return " WHERE " + g.condition(sc)
}

// assigned returns a value to assign to column c, which may need an implicit conversion. The value is about
// as large as the table's initial values, so that expressions over it still cannot fail.
func (g *generator) assigned(c column, sc scope) string {
	switch n := g.IntN(10); {
	case n == 0:
		return g.oneOf("DEFAULT", "NULL")
	case n < 4:
		return g.fill(c.typ, "?", sc)
	}
	return g.stored(c, sc)
}

func (g *generator) stored(c column, sc scope) string {
	if forms := c.typ.lists["stored"]; forms != nil {
		return g.expand(pick(g, forms), c.typ, sc.below())
	}
	return g.expression(c.typ, sc)
}

func (g *generator) insert(table relation, sc scope) string {
	var columns []column
	for i, c := range table.columns {
		if i == 0 || c.name == "day" || g.IntN(len(table.columns)) < 3 {
			columns = append(columns, c)
		}
	}

	var rows string
	if g.chance(25) {
		from := g.from(2, nil)
		var items []string
		for _, c := range columns {
			items = append(items, g.stored(c, scope{columns: from.columns, depth: 1, isFlat: true}))
		}
		rows = "SELECT " + list(items) + " FROM " + from.source + " ORDER BY " + list(from.keys) + " LIMIT 3"
	} else {
		var all []string
		for range 1 + g.IntN(3) {
			values := []string{fmt.Sprint(g.IntN(30))}
			for _, c := range columns[1:] {
				values = append(values, g.assigned(c, scope{depth: 2}))
			}
			all = append(all, "("+list(values)+")")
		}
		rows = "VALUES " + list(all)
	}
	return "INSERT INTO " + table.source + " AS r (" + list(names(columns)) + ") " + rows + g.onConflict(table, sc)
}

func (g *generator) onConflict(table relation, sc scope) string {
	switch {
	case g.chance(20):
		return " ON CONFLICT DO NOTHING"
	case g.chance(40):
		return ""
	}

	arbiter := list(table.keys)
	if table.source == "lines" && g.chance(30) {
		arbiter = "code"
	}
	if g.chance(25) {
		return " ON CONFLICT (" + arbiter + ") DO NOTHING"
	}
	for _, c := range table.columns {
		sc.columns = append(sc.columns, column{"excluded." + c.name, c.typ})
	}
	sc.isFlat = true
	text := " ON CONFLICT (" + arbiter + ") DO UPDATE SET " + g.assignments(table, sc)
	if g.chance(30) {
		text += " WHERE " + g.condition(sc)
	}
	return text
}

func (g *generator) update(table relation, sc scope) string {
	start := "UPDATE " + table.source + " r SET "
	key := table.columns[0].name
	switch g.IntN(10) {
	case 0:
		return start + key + " = r." + key + " + 100 WHERE r." + key + " BETWEEN 0 AND 30 AND " + g.condition(sc)
	case 1:
		set := fmt.Sprint(key, " = ", g.IntN(14))
		if table.source == "lines" {
			set = g.oneOf(set, fmt.Sprintf("code = 'c%d'", g.IntN(14)), "n = n - 4", "n = NULL")
		}
		return start + set + fmt.Sprint(" WHERE r.", key, " = ", g.IntN(8))
	}
	return start + g.assignments(table, sc) + g.changedRows("FROM", sc)
}

// assignments returns a SET list for one or two columns that have no constraints.
func (g *generator) assignments(table relation, sc scope) string {
	free := slices.DeleteFunc(slices.Clone(table.columns[1:]), func(c column) bool {
		return c.name == "day" || c.name == "code" || c.name == "n"
	})
	var columns, values, pairs []string
	for _, at := range g.Perm(len(free))[:1+g.IntN(2)] {
		c := free[at]
		value := g.assigned(c, sc)
		if slices.Contains(c.typ.lists["kin"], "small") && g.chance(40) { // aergo records this form as an addition
			value = "r." + c.name + g.oneOf(" + ", " - ") + g.literal(c.typ, sc)
		}
		columns, values, pairs = append(columns, c.name), append(values, value), append(pairs, c.name+" = "+value)
	}
	if g.chance(15) {
		return "(" + list(columns) + ") = ROW(" + list(values) + ")"
	}
	return list(pairs)
}
