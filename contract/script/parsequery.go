package script

import (
	"slices"
	"strings"
)

// query takes a SELECT with what UNION adds to it.
func (p *parser) query() (*query, error) {
	if p.formula != nil {
		return nil, errorAt(p.source, p.now().from, "write the value itself, as ours.price; the word union merges lists", "a rule looks at one row, and has no SELECT")
	}
	first, err := p.selection()
	if err != nil {
		return nil, err
	}
	for last := first; p.accept("UNION"); last = last.union {
		last.all = p.accept("ALL")
		if last.union, err = p.selection(); err != nil {
			return nil, err
		}
	}
	return first, p.ordered(first)
}

func (p *parser) selection() (*query, error) {
	q := &query{at: p.now().from}
	p.depth++
	p.queries = append(p.queries, q)
	inside := p.inside
	p.inside = 0
	defer func() { p.depth, p.queries, p.inside = p.depth-1, p.queries[:len(p.queries)-1], inside }()
	if p.depth > maxNested {
		return nil, errorAt(p.source, q.at, "", "the query is nested deeper than %d", maxNested)
	}
	if err := p.expect("SELECT"); err != nil {
		return nil, err
	}
	q.distinct = p.accept("DISTINCT")
	for {
		it, err := p.item()
		if err != nil {
			return nil, err
		}
		q.items = append(q.items, it)
		if !p.accept(",") {
			break
		}
	}
	if p.accept("FROM") {
		if err := p.sources(q); err != nil {
			return nil, err
		}
	}
	if p.accept("WHERE") {
		var err error
		if q.where, err = p.conditions(); err != nil {
			return nil, err
		}
	}
	if p.accept("GROUP", "BY") {
		for {
			from := p.now().from
			x, err := p.expression()
			if err != nil {
				return nil, err
			}
			q.group = append(q.group, item{x: x, text: p.since(from)})
			if !p.accept(",") {
				break
			}
		}
	}
	var err error
	if p.accept("HAVING") {
		if q.having, err = p.expression(); err != nil {
			return nil, err
		}
	}
	return q, p.checkGroups(q)
}

// since returns the source from a place on to the present token.
func (p *parser) since(from int) string { return oneLine(p.source[from:p.tokens[p.at-1].to]) }

// checkGroups refuses columns in the answer to groups that may differ within a group.
func (p *parser) checkGroups(q *query) error {
	if len(q.group)+len(q.aggregates) == 0 {
		if q.having != nil {
			return errorAt(p.source, q.at, "write it into WHERE", "HAVING is for groups")
		}
		return nil
	}
	for _, it := range q.items {
		if it.x == nil {
			return errorAt(p.source, q.at, "name the columns that are in GROUP BY", "* stands in an answer to groups")
		}
		if c := q.loose(it); c != nil {
			return errorAt(p.source, c.at, "write "+c.name+" behind GROUP BY, or an aggregate around it", "column %s may differ within a group", c.name)
		}
	}
	if c := q.loose(item{x: q.having}); q.having != nil && c != nil {
		return errorAt(p.source, c.at, "write "+c.name+" behind GROUP BY, or an aggregate around it", "column %s may differ within a group", c.name)
	}
	return nil
}

// loose returns a column outside aggregates that no group has one value for, nil for none.
func (q *query) loose(it item) (found *columnRef) {
	if slices.ContainsFunc(q.group, func(g item) bool { return g.text == it.text && it.text != "" }) {
		return nil
	}
	var walk func(expr)
	walk = func(x expr) {
		switch x := x.(type) {
		case *aggregate:
			return
		case *columnRef:
			grouped := slices.ContainsFunc(q.group, func(g item) bool {
				c, ok := g.x.(*columnRef)
				return ok && c.name == x.name && (c.table == x.table || c.table == "" || x.table == "")
			})
			if !grouped && found == nil {
				found = x
			}
		}
		x.parts(walk)
	}
	if it.x != nil {
		walk(it.x)
	}
	return found
}

// ordered takes how the rows of a query are sorted and cut.
func (p *parser) ordered(q *query) (err error) {
	p.queries = append(p.queries, q)
	defer func() { p.queries = p.queries[:len(p.queries)-1] }()
	if p.accept("ORDER", "BY") {
		for {
			x, err := p.expression()
			if err != nil {
				return err
			}
			o := ordering{x: x, item: q.itemOf(x), descending: p.accept("DESC")}
			if !o.descending {
				p.accept("ASC")
			}
			c := q.loose(item{x: x})
			switch grouped := len(q.group)+len(q.aggregates) > 0; {
			case o.item >= 0:
			case q.union != nil:
				return errorAt(p.source, q.at, "name a column of the answer", "what UNION joins is sorted by the columns of its answer")
			case grouped && c != nil:
				return errorAt(p.source, c.at, "", "column %s may differ within a group", c.name)
			}
			q.order = append(q.order, o)
			if !p.accept(",") {
				break
			}
		}
	}
	if p.accept("LIMIT") {
		if q.limit, err = p.expression(); err != nil {
			return err
		}
	}
	if p.accept("OFFSET") {
		q.offset, err = p.expression()
	}
	return err
}

// itemOf returns the place of the item that ORDER BY names, or counts from 1, and -1 for an expression of its own.
func (q *query) itemOf(x expr) int {
	switch x := x.(type) {
	case *literal:
		if n, ok := x.value.Int(1, len(q.items)); ok && !slices.ContainsFunc(q.items, func(it item) bool { return it.x == nil }) {
			return n - 1
		}
	case *columnRef:
		if x.table == "" && !slices.ContainsFunc(q.items, func(it item) bool { return it.x == nil }) {
			return slices.IndexFunc(q.items, func(it item) bool { return it.name == x.name })
		}
	}
	return -1
}

func (p *parser) item() (item, error) {
	if p.accept("*") {
		return item{}, nil
	}
	if t := p.now(); (t.kind == tokenWord || t.kind == tokenQuoted) && p.soon(1).is(".") && p.soon(2).is("*") {
		p.at += 3
		return item{star: t.text}, nil
	}
	from := p.now().from
	x, err := p.expression()
	if err != nil {
		return item{}, err
	}
	it := item{x: x, text: p.since(from), name: p.since(from)}
	if c, ok := x.(*columnRef); ok {
		it.name = c.name
	}
	named, err := p.alias()
	if named {
		it.name, err = p.name("a name")
	}
	return it, err
}

// alias says whether a name follows for what stands before it.
func (p *parser) alias() (bool, error) {
	t := p.now()
	if p.accept("AS") {
		return true, nil
	}
	if t.kind != tokenWord {
		return t.kind == tokenQuoted, nil
	}
	if help := instead(t); help != "" {
		return false, errorAt(p.source, t.from, help+`; for a name, write AS "`+t.text+`"`, "there is no %s here", strings.ToUpper(t.text))
	}
	return !p.reserved(t), nil
}

// instead returns what to write in place of a word that SQL knows and AERGOSQL does not: to take it for a name would give
// other answers than SQL does. It is empty for all others.
func instead(t token) string {
	switch strings.ToLower(t.text) {
	case "right":
		return "write the tables the other way round: b LEFT JOIN a ON ..."
	case "full":
		return "write a LEFT JOIN b, then UNION ALL and the rows of b for which NOT EXISTS finds none in a"
	case "natural", "using":
		return "write JOIN ... ON, with the columns that are equal"
	case "except":
		return "write NOT EXISTS (SELECT ...) behind WHERE"
	case "intersect":
		return "write EXISTS (SELECT ...) behind WHERE"
	case "over", "window", "qualify":
		return "write a query in brackets for what is asked of other rows"
	case "filter":
		return "write CASE WHEN ... THEN ... END inside the brackets"
	case "collate", "escape", "ilike", "glob", "regexp", "similar":
		return "write lower(a) = lower(b), LIKE, substr or instr"
	case "fetch", "top":
		return "write LIMIT"
	case "isnull", "notnull":
		return "write IS NULL, or IS NOT NULL"
	case "lateral", "tablesample", "straight_join", "returning", "div", "mod", "xor":
		return "write it by other words"
	}
	return ""
}

func (p *parser) sources(q *query) error {
	for {
		s, err := p.table(q.from)
		if err != nil {
			return err
		}
		q.from = append(q.from, s)
		for {
			left := p.accept("LEFT", "OUTER", "JOIN") || p.accept("LEFT", "JOIN")
			cross := p.accept("CROSS", "JOIN")
			if !left && !cross && !p.accept("INNER", "JOIN") && !p.accept("JOIN") {
				break
			}
			s, err := p.table(q.from)
			if err != nil {
				return err
			}
			if s.left = left; cross {
				q.from = append(q.from, s)
				continue
			}
			if err := p.expect("ON"); err != nil {
				return err
			}
			if s.on, err = p.conditions(); err != nil {
				return err
			}
			q.from = append(q.from, s)
		}
		if !p.accept(",") {
			return nil
		}
	}
}

// table takes the name of a table, and what a query calls it.
func (p *parser) table(others []source) (source, error) {
	s := source{at: p.now().from}
	var err error
	if s.table, err = p.name("a table"); err != nil {
		return s, err
	}
	s.alias = s.table
	named, err := p.alias()
	if named {
		s.alias, err = p.name("a name")
	}
	if err != nil {
		return s, err
	}
	if slices.ContainsFunc(others, func(o source) bool { return o.alias == s.alias }) {
		return s, errorAt(p.source, s.at, "write "+s.table+" AS another name", "two tables are called %s", s.alias)
	}
	return s, nil
}

// conditions takes a condition, as the parts that AND joins.
func (p *parser) conditions() ([]expr, error) {
	x, err := p.expression()
	if err != nil {
		return nil, err
	}
	return conjuncts(x, nil), nil
}

func conjuncts(x expr, to []expr) []expr {
	if b, ok := x.(*binary); ok && b.op == "AND" {
		return conjuncts(b.y, conjuncts(b.x, to))
	}
	return append(to, x)
}
