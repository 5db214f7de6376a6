package differential

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// generator generates the random SQL statements for one round of the test.
type generator struct {
	*grammar
	*rand.Rand
	tables []relation // includes views

	// The state of the current statement:
	params       []string
	takesParams  bool
	commonTables []relation // tables defined by WITH
	aliases      int
	subqueries   int // how many more subqueries are allowed
}

// column is a value that an expression can read.
type column struct {
	name string
	typ  *symbol
}

// scope lists the columns and constructs that an expression may use.
type scope struct {
	columns, outer   []column // columns of this query, and of the enclosing queries
	depth            int
	allowsEdgeValues bool // literals may be extreme or invalid
	isFlat           bool // subqueries are not allowed
	isGrouped        bool // some of the columns are aggregates
}

func (sc scope) below() scope {
	sc.depth--
	return sc
}

func pick[T any](g *generator, all []T) T { return all[g.IntN(len(all))] }

func (g *generator) oneOf(all ...string) string { return pick(g, all) }

func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

// maybe returns text with a probability of percent in 100, and otherwise "".
func (g *generator) maybe(percent int, text string) string {
	if g.chance(percent) {
		return text
	}
	return ""
}

// expand fills in the placeholders of form, a template from grammar.txt. The placeholder T stands for the
// type self.
func (g *generator) expand(form string, self *symbol, sc scope) string {
	variables := map[string]*symbol{"T": self, "U": pick(g, g.comparable), "A": pick(g, g.types)}
	numbered := map[string]string{}
	return g.placeholder.ReplaceAllStringFunc(g.blanks.Replace(form), func(whole string) string {
		parts := g.placeholder.FindStringSubmatch(whole)
		if text, ok := numbered[whole]; ok {
			return text
		}

		s := variables[parts[1]]
		if s == nil {
			s = g.symbols[parts[1]]
		}
		if s == nil {
			panic("grammar.txt lacks the symbol in " + whole)
		}
		text := g.fill(s, parts[2], sc)
		if parts[3] != "" {
			numbered[whole] = text
		}
		return text
	})
}

func (g *generator) fill(s *symbol, suffix string, sc scope) string {
	switch {
	case suffix == "=":
		return g.key(s, sc)
	case suffix == "?":
		return g.quote(g.text(s, sc))
	case suffix == "~":
		return g.quote(g.garble(g.text(s, sc)))
	case suffix == "!":
		return s.sqlType
	case s.sqlType == "":
		return g.expand(pick(g, s.lists["form"]), nil, sc)
	}
	return g.expression(s, sc)
}

// text returns a random value of type t in Postgres' text format.
func (g *generator) text(t *symbol, sc scope) string {
	values := t.lists["value"]
	if sc.allowsEdgeValues && t.lists["edge"] != nil && g.chance(35) {
		values = t.lists["edge"]
	}
	return g.expand(pick(g, values), t, sc)
}

// garble drops, adds or replaces a character.
func (g *generator) garble(text string) string {
	runes := []rune(text)
	at := g.IntN(len(runes) + 1)
	end := min(at+g.IntN(2), len(runes))
	return string(runes[:at]) + g.maybe(70, string(pick(g, []rune(`0019 -+.,:/"\{}[]eTa`)))) + string(runes[end:])
}

// quote returns text as an untyped literal, or as an untyped parameter.
func (g *generator) quote(text string) string {
	if g.takesParams && g.chance(50) {
		g.params = append(g.params, text)
		return fmt.Sprintf("$%d§", len(g.params)-1) // see numberParams
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}

// numberParams renumbers the marked parameters in sql from $1, and returns their values. This is needed
// because some parameters were generated for fragments that were later discarded.
func (g *generator) numberParams(sql string) (numbered string, params []string) {
	numbers := map[string]int{}
	numbered = g.markedParam.ReplaceAllStringFunc(sql, func(mark string) string {
		if numbers[mark] == 0 {
			at, _ := strconv.Atoi(strings.Trim(mark, "$§"))
			params = append(params, g.params[at])
			numbers[mark] = len(params)
		}
		return fmt.Sprint("$", numbers[mark])
	})
	return numbered, params
}

func (g *generator) literal(t *symbol, sc scope) string {
	text := g.text(t, sc)
	hasPoint := strings.Contains(text, ".")
	switch {
	case g.chance(3):
		return "(NULL::" + t.sqlType + ")"
	case g.plainNumber.MatchString(text) && (t.name == "int" && !hasPoint || t.name == "num" && hasPoint):
		return "(" + text + ")"
	}
	return "(" + g.quote(text) + "::" + t.sqlType + ")"
}

// expression returns a random expression of type t. Its evaluation cannot fail unless sc allows extreme or
// invalid literals.
func (g *generator) expression(t *symbol, sc scope) string {
	if sc.depth <= 0 || g.chance(25) {
		return g.leaf(t, sc)
	}
	if !sc.isFlat && g.subqueries > 0 && g.chance(12) {
		return g.subquery(t, sc)
	}

	forms := t.lists["form"]
	if g.chance(15) {
		forms = g.symbols["every"].lists["form"]
		if t.isComparable() && g.chance(40) {
			forms = g.symbols["ordered"].lists["form"]
		}
	}
	return "(" + g.expand(pick(g, forms), t, sc.below()) + ")"
}

func (g *generator) leaf(t *symbol, sc scope) string {
	columns := ofType(sc.columns, t)
	if columns == nil || g.chance(25) {
		columns = append(columns, ofType(sc.outer, t)...)
	}
	if columns != nil && g.chance(70) {
		return pick(g, columns).name
	}
	return g.literal(t, sc)
}

func ofType(all []column, t *symbol) (some []column) {
	for _, c := range all {
		if c.typ == t {
			some = append(some, c)
		}
	}
	return some
}

// key returns an expression of type t whose equal values also have the same text form.
func (g *generator) key(t *symbol, sc scope) string { return t.asKey(g.expression(t, sc)) }

func (s *symbol) asKey(expression string) string {
	return strings.ReplaceAll(s.lists["key"][0], "@", expression)
}

// aggregate returns a call of an aggregate, or of a window function if over is not empty.
func (g *generator) aggregate(sc scope, over string) column {
	sc.outer, sc.isFlat, sc.depth = nil, true, 1 // a call that reads only outer columns belongs to the outer query
	t := g.commonType()
	list := "total"
	if over == "" && g.chance(35) {
		list = "sorted"
	} else if over != "" && g.chance(50) {
		list = "window"
	}

	forms := slices.Concat(t.lists[list], t.lists[list], g.symbols["ordered"].lists[list])
	filter := ""
	if list != "window" && !sc.isGrouped && g.chance(20) {
		filter = " FILTER (WHERE " + g.condition(sc) + ")"
	}
	return column{"(" + strings.ReplaceAll(g.expand(strings.ReplaceAll(pick(g, forms), "@", "¤"), t, sc), "¤", filter+over) + ")", t}
}

// commonType returns a random comparable type, with a bias toward the types that most columns have.
func (g *generator) commonType() *symbol {
	if g.chance(60) {
		return g.symbols[g.oneOf("int", "int", "big", "big", "num", "num", "float", "text", "text", "date", "bool")]
	}
	return pick(g, g.comparable)
}

// condition returns a random SQL condition. Often the condition can be evaluated by a lookup in a key, an
// index or a hash table.
func (g *generator) condition(sc scope) string {
	if len(sc.columns) == 0 || g.chance(45) {
		return g.expression(g.symbols["bool"], sc)
	}

	c := pick(g, sc.columns)
	if ids := ofType(sc.columns, g.symbols["big"]); ids != nil && g.chance(40) {
		c = pick(g, ids)
	}
	if !c.typ.isComparable() {
		return c.name + " IS NOT NULL"
	}

	other := c.typ
	if kin := c.typ.lists["kin"]; kin != nil && g.chance(30) {
		other = g.symbols[pick(g, kin)]
	}
	sc.columns, sc.depth = nil, g.IntN(2)
	test := "(" + c.name + " " + g.expand(pick(g, g.symbols["search"].lists["form"]), other, sc) + ")"
	if g.chance(20) {
		return "(" + test + g.oneOf(" AND ", " OR ") + c.name + " " + g.expand("<compare> <T>", other, sc) + ")"
	}
	return test
}
