package differential

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// Statement is a SQL statement, with options for running it and comparing its answers.
type Statement struct {
	SQL    string
	Params []string // in text format
	Family string   // the part of the generator that produced the statement

	IsOrdered  bool // the order of the result rows is defined
	IsBinary   bool // request the rows in binary format
	IsPrepared bool // describe it first, to compare parameter types and type modifiers too
	// IsRough is set if Postgres computes the result with its C library, whose last digit differs between
	// systems. Floats are then compared to 14 digits.
	IsRough bool

	Changed string // the table that the statement changes, if any
	Commits bool   // commit the change instead of rolling it back
}

// Round returns the setup statements, which create some tables with random rows, and count random statements
// to compare.
func Round(seed uint64, count int) (setup []string, statements []Statement) {
	g := &generator{grammar: loadGrammar(), Rand: rand.New(rand.NewPCG(seed, 0))}
	setup = g.setup()
	for i := range count {
		g.params, g.commonTables, g.aliases, g.subqueries = nil, nil, 0, 3
		g.takesParams = g.chance(15)

		var st Statement
		mayCommit := i > count*3/4 // commit only late, since changes soon empty the tables
		switch n := g.IntN(100); {
		case n < 30:
			st = g.call(!mayCommit)
		case n < 45:
			st = g.nested()
		case n < 50:
			st = g.windowed()
		case n < 82:
			st = g.relational()
		default:
			st = g.change()
			st.Commits = mayCommit
		}
		st.SQL, st.Params = g.numberParams(st.SQL)
		st.IsPrepared = st.Params != nil || g.chance(20)
		st.IsBinary = g.chance(10) && !st.IsRough
		statements = append(statements, st)
	}
	return setup, statements
}

// setup creates the tables items, with a column of each type; lines, with a key of two columns and with
// constraints; notes, with a default; and two views.
func (g *generator) setup() []string {
	typed := func(pairs ...string) (all []column) {
		for pair := range slices.Chunk(pairs, 2) {
			all = append(all, column{pair[0], g.symbols[pair[1]]})
		}
		return all
	}
	items := relation{"items", typed("id", "big"), []string{"id"}}
	definitions := []string{"id bigint PRIMARY KEY"}
	for _, t := range g.types {
		items.columns = append(items.columns, column{"a_" + t.name, t})
		definitions = append(definitions, "a_"+t.name+" "+t.sqlType)
	}
	lines := relation{"lines", typed("item", "big", "day", "date", "code", "text", "n", "big", "price", "num", "at", "moment"), nil}
	lines.keys = []string{"item", "day"}
	notes := relation{"notes", typed("id", "big", "item", "big", "body", "text", "size", "big"), []string{"id"}}
	g.tables = []relation{items, lines, notes, items, items}

	all := []string{
		"SET TIME ZONE " + g.expand("<region>", nil, scope{}),
		"CREATE TABLE items (" + list(definitions) + ")",
		"CREATE TABLE lines (item bigint, day date, code text UNIQUE, n bigint NOT NULL DEFAULT 1 CHECK (n > -3), " +
			"price numeric(8, 2) DEFAULT 2.5, at timestamptz(0), PRIMARY KEY (item, day))",
		"CREATE TABLE notes (id bigint PRIMARY KEY, item bigint, body text DEFAULT 'none', size bigint)",
	}
	for _, c := range items.columns[1:] {
		if c.typ.isComparable() && g.chance(25) {
			all = append(all, "CREATE INDEX ON items ("+c.name+g.maybe(30, ", id")+")")
		}
	}
	for i := range 10 {
		all = append(all,
			fmt.Sprintf("INSERT INTO items VALUES (%d, %s)", i, g.values(items.columns[1:])),
			fmt.Sprintf("INSERT INTO lines VALUES (%d, %s, 'c%d', %d, %s) ON CONFLICT DO NOTHING",
				g.IntN(7)-1, g.fill(g.symbols["date"], "?", scope{}), i, g.IntN(5), g.values(lines.columns[4:])),
			fmt.Sprintf("INSERT INTO notes VALUES (%d, %s)", i-2, g.values(notes.columns[1:])))
	}
	g.tables = append(g.tables, outputs("some_items", []*symbol{g.symbols["big"], g.symbols["date"], g.symbols["text"]}),
		outputs("totals", []*symbol{g.symbols["big"], g.symbols["big"]}))
	return append(all,
		"CREATE VIEW some_items AS SELECT id AS c1, a_date AS c2, a_text AS c3 FROM items WHERE id <> 4",
		"CREATE VIEW totals AS SELECT id / 2 AS c1, count(n) AS c2 FROM items LEFT JOIN lines ON item = id GROUP BY id / 2")
}

func (g *generator) values(columns []column) string {
	var all []string
	for _, c := range columns {
		if g.chance(15) {
			all = append(all, "NULL")
		} else {
			all = append(all, g.fill(c.typ, "?", scope{}))
		}
	}
	return list(all)
}

// call returns a statement that applies one function, operator or cast to values that may be extreme or
// invalid. It reads a row only if hasRows guarantees that the row exists: without rows, the plan decides
// whether constants are evaluated.
func (g *generator) call(hasRows bool) Statement {
	// The chance of picking an entry t is proportional to the number of its expression templates (forms), so
	// that each template is equally likely.
	var forms []string
	t, kind := pick(g, g.types), g.oneOf("form", "risk", "risk", "risk", "rough")
	for forms == nil || g.IntN(60) >= len(forms) {
		t = pick(g, append(slices.Clip(g.types), g.symbols["every"]))
		forms = t.lists[kind]
	}
	if t.sqlType == "" {
		t = pick(g, g.types)
	}

	form := pick(g, forms)
	sc, from := scope{allowsEdgeValues: true}, ""
	if hasRows && g.chance(25) {
		sc.columns, from = g.tables[0].columns, fmt.Sprint(" FROM items WHERE id = ", g.IntN(10))
	}
	if kind == "form" && strings.Count(form, "(") > 1 {
		sc.allowsEdgeValues = false // SQL does not define which of several errors is reported
	}
	return Statement{SQL: "SELECT " + g.expand(form, t, sc) + from, Family: form, IsRough: kind == "rough", IsOrdered: true}
}

func (g *generator) nested() Statement {
	sc := scope{columns: g.tables[0].columns, depth: 2 + g.IntN(2), isFlat: true}
	return Statement{SQL: "SELECT id, " + g.expression(pick(g, g.types), sc) + " FROM items", Family: "nested"}
}

func (g *generator) windowed() Statement {
	clauses, sc, keys := g.filtered(nil)
	return Statement{SQL: "SELECT " + list(keys) + ", " + g.tiedWindow(sc) + clauses, Family: "window"}
}

func (g *generator) relational() Statement {
	with := g.with()
	types := append(g.someTypes(), g.symbols["text"])
	if g.chance(50) {
		return Statement{SQL: with + g.query(types, nil), Family: "query"}
	}
	order := g.orderByAll(len(types)) + g.maybe(30, g.limit())
	return Statement{SQL: with + g.selection(types, nil) + order, Family: "ordered query", IsOrdered: true}
}
