package syntax

import (
	"slices"
	"strings"
)

// ParseQuery parses text as a single query. The error is a *lang.Error.
func ParseQuery(text string, edition Edition) (*Query, error) {
	p, err := newParser(text, edition)
	if err != nil {
		return nil, err
	}
	q, err := p.parseQuery()
	if err == nil && p.current().kind != tokenEnd {
		err = p.expected("the end")
	}
	return q, err
}

// parseQuery parses a SELECT with its UNION, ORDER BY and LIMIT clauses.
func (p *parser) parseQuery() (*Query, error) {
	if p.formula != nil {
		return nil, p.errorAt(p.current().from, "refer to the value directly, as in ours.price; to merge lists, use union",
			"a rule can read only one row, so it cannot use SELECT")
	}
	first, err := p.parseSelect()
	if err != nil {
		return nil, err
	}
	for last := first; p.accept("UNION"); last = last.Union {
		last.All = p.accept("ALL")
		if last.Union, err = p.parseSelect(); err != nil {
			return nil, err
		}
	}
	return first, p.parseOrderAndLimit(first)
}

func (p *parser) parseSelect() (*Query, error) {
	q := &Query{At: p.current().from}
	p.depth++
	p.queries = append(p.queries, q)
	inside := p.aggregateDepth
	p.aggregateDepth = 0
	defer func() { p.depth, p.queries, p.aggregateDepth = p.depth-1, p.queries[:len(p.queries)-1], inside }()
	if p.depth > maxNested {
		return nil, p.errorAt(q.At, "", "the query is nested deeper than %d", maxNested)
	}
	if err := p.expect("SELECT"); err != nil {
		return nil, err
	}
	q.Distinct = p.accept("DISTINCT")
	for {
		it, err := p.parseItem()
		if err != nil {
			return nil, err
		}
		q.Items = append(q.Items, it)
		if !p.accept(",") {
			break
		}
	}
	if p.accept("FROM") {
		if err := p.parseSources(q); err != nil {
			return nil, err
		}
	}
	if p.accept("WHERE") {
		var err error
		if q.Where, err = p.parseConjuncts(); err != nil {
			return nil, err
		}
	}
	if p.accept("GROUP", "BY") {
		for {
			first := p.at
			x, err := p.parseExpr()
			if err != nil {
				return nil, err
			}
			q.Group = append(q.Group, Item{X: x, Text: p.itemText(first)})
			if !p.accept(",") {
				break
			}
		}
	}
	var err error
	if p.accept("HAVING") {
		if q.Having, err = p.parseExpr(); err != nil {
			return nil, err
		}
	}
	return q, p.checkGroups(q)
}

// sourceSince returns the source from the offset from to the end of the last consumed token, on one line.
func (p *parser) sourceSince(from int) string { return oneLine(p.source[from:p.tokens[p.at-1].to]) }

// itemText returns the text by which a select item is matched with GROUP BY. The item begins at the token
// with index first.
func (p *parser) itemText(first int) string {
	if p.edition < Third { // frozen with a fault: strings that differ only in repeated spaces match
		return p.sourceSince(p.tokens[first].from)
	}
	return p.joinTokens(first)
}

// checkGroups rejects a grouped query whose select list or HAVING uses a column that may differ within a
// group.
func (p *parser) checkGroups(q *Query) error {
	if len(q.Group)+len(q.Aggregates) == 0 {
		if q.Having != nil {
			return p.errorAt(q.At, "use WHERE instead", "HAVING needs GROUP BY or an aggregate")
		}
		return nil
	}
	for _, it := range q.Items {
		if it.X == nil {
			return p.errorAt(q.At, "name the columns that are in GROUP BY", "* cannot be used in a grouped query")
		}
		if c := q.ungroupedColumn(it); c != nil {
			return p.errorAt(c.At, "write "+c.Name+" after GROUP BY, or use an aggregate of it", "column %s may differ within a group",
				c.Name)
		}
	}
	if c := q.ungroupedColumn(Item{X: q.Having}); q.Having != nil && c != nil {
		return p.errorAt(c.At, "write "+c.Name+" after GROUP BY, or use an aggregate of it", "column %s may differ within a group", c.Name)
	}
	return nil
}

// ungroupedColumn returns the first column in the expression it.X that is neither inside an aggregate nor
// listed in GROUP BY, or nil.
func (q *Query) ungroupedColumn(it Item) (found *Column) {
	if slices.ContainsFunc(q.Group, func(g Item) bool { return g.Text == it.Text && it.Text != "" }) {
		return nil
	}
	var walk func(Expr)
	walk = func(x Expr) {
		switch x := x.(type) {
		case *Aggregate:
			return
		case *Column:
			grouped := slices.ContainsFunc(q.Group, func(g Item) bool {
				c, ok := g.X.(*Column)
				return ok && c.Name == x.Name && (c.Table == x.Table || c.Table == "" || x.Table == "")
			})
			if !grouped && found == nil {
				found = x
			}
		}
		x.Parts(walk)
	}
	if it.X != nil {
		walk(it.X)
	}
	return found
}

// parseOrderAndLimit parses the optional ORDER BY, LIMIT and OFFSET clauses.
func (p *parser) parseOrderAndLimit(q *Query) (err error) {
	p.queries = append(p.queries, q)
	defer func() { p.queries = p.queries[:len(p.queries)-1] }()
	if p.accept("ORDER", "BY") {
		for {
			x, err := p.parseExpr()
			if err != nil {
				return err
			}
			o := Ordering{X: x, Item: q.itemOf(x), Descending: p.accept("DESC")}
			if !o.Descending {
				p.accept("ASC")
			}
			c := q.ungroupedColumn(Item{X: x})
			switch grouped := len(q.Group)+len(q.Aggregates) > 0; {
			case o.Item >= 0:
			case q.Union != nil:
				return p.errorAt(q.At, "name a column of the result", "a UNION can be sorted only by its result columns")
			case grouped && c != nil:
				return p.errorAt(c.At, "", "column %s may differ within a group", c.Name)
			}
			q.Order = append(q.Order, o)
			if !p.accept(",") {
				break
			}
		}
	}
	if p.accept("LIMIT") {
		if q.Limit, err = p.parseExpr(); err != nil {
			return err
		}
	}
	if p.accept("OFFSET") {
		q.Offset, err = p.parseExpr()
	}
	return err
}

// itemOf returns the index of the select item that the ORDER BY term x refers to, by name or by 1-based
// number. It returns -1 if x is an independent expression.
func (q *Query) itemOf(x Expr) int {
	switch x := x.(type) {
	case *Literal:
		if n, ok := x.Value.Int(1, len(q.Items)); ok && !slices.ContainsFunc(q.Items, func(it Item) bool { return it.X == nil }) {
			return n - 1
		}
	case *Column:
		if x.Table == "" && !slices.ContainsFunc(q.Items, func(it Item) bool { return it.X == nil }) {
			return slices.IndexFunc(q.Items, func(it Item) bool { return it.Name == x.Name })
		}
	}
	return -1
}

func (p *parser) parseItem() (Item, error) {
	if p.accept("*") {
		return Item{}, nil
	}
	if t := p.current(); (t.kind == tokenWord || t.kind == tokenQuoted) && p.peek(1).is(".") && p.peek(2).is("*") {
		p.at += 3
		return Item{Star: t.text}, nil
	}
	first, from := p.at, p.current().from
	x, err := p.parseExpr()
	if err != nil {
		return Item{}, err
	}
	it := Item{X: x, Text: p.itemText(first), Name: p.sourceSince(from)}
	if c, ok := x.(*Column); ok {
		it.Name = c.Name
	}
	named, err := p.atAlias()
	if named {
		it.Name, err = p.parseName("a name")
	}
	return it, err
}

// atAlias reports whether an alias follows. It consumes the keyword AS, if present.
func (p *parser) atAlias() (bool, error) {
	t := p.current()
	if p.accept("AS") {
		return true, nil
	}
	if t.kind != tokenWord {
		return t.kind == tokenQuoted, nil
	}
	if help := adviceForKeyword(t); help != "" {
		return false, p.errorAt(t.from, help+`; for a name, write AS "`+t.text+`"`, "%s is not supported here", strings.ToUpper(t.text))
	}
	return !p.atReserved(t), nil
}

// adviceForKeyword suggests a replacement for an SQL keyword that AERGOSQL does not support, and returns ""
// for other words. Parsing such a keyword as an alias would silently give other results than SQL.
func adviceForKeyword(t token) string {
	switch strings.ToLower(t.text) {
	case "right":
		return "write the tables the other way round: b LEFT JOIN a ON ..."
	case "full":
		return "write a LEFT JOIN b, then UNION ALL and the rows of b for which NOT EXISTS finds none in a"
	case "natural", "using":
		return "write JOIN ... ON, with the columns that are equal"
	case "except":
		return "write NOT EXISTS (SELECT ...) in WHERE"
	case "intersect":
		return "write EXISTS (SELECT ...) in WHERE"
	case "over", "window", "qualify":
		return "use a subquery to read other rows"
	case "filter":
		return "write CASE WHEN ... THEN ... END inside the parentheses"
	case "collate", "escape", "ilike", "glob", "regexp", "similar":
		return "write lower(a) = lower(b), LIKE, substr or instr"
	case "fetch", "top":
		return "write LIMIT"
	case "isnull", "notnull":
		return "write IS NULL, or IS NOT NULL"
	case "lateral", "tablesample", "straight_join", "returning", "div", "mod", "xor":
		return "rewrite the query without it"
	}
	return ""
}

func (p *parser) parseSources(q *Query) error {
	for {
		s, err := p.parseTableRef(q.From)
		if err != nil {
			return err
		}
		q.From = append(q.From, s)
		for {
			left := p.accept("LEFT", "OUTER", "JOIN") || p.accept("LEFT", "JOIN")
			cross := p.accept("CROSS", "JOIN")
			if !left && !cross && !p.accept("INNER", "JOIN") && !p.accept("JOIN") {
				break
			}
			s, err := p.parseTableRef(q.From)
			if err != nil {
				return err
			}
			s.Left = left
			if !cross {
				if err := p.expect("ON"); err != nil {
					return err
				}
				if s.On, err = p.parseConjuncts(); err != nil {
					return err
				}
			}
			q.From = append(q.From, s)
		}
		if !p.accept(",") {
			return nil
		}
	}
}

// parseTableRef parses a table name and its optional alias.
func (p *parser) parseTableRef(others []Source) (Source, error) {
	s := Source{At: p.current().from}
	var err error
	if s.Table, s.Alias, err = p.parseTableName(); err != nil {
		return s, err
	}
	named, err := p.atAlias()
	if named {
		s.Alias, err = p.parseName("a name")
	}
	if err != nil {
		return s, err
	}
	if slices.ContainsFunc(others, func(o Source) bool { return o.Alias == s.Alias }) {
		return s, p.errorAt(s.At, "write "+s.Table+" AS another name", "two tables have the name %s", s.Alias)
	}
	return s, nil
}

// parseConjuncts parses a condition and splits it at its top-level ANDs.
func (p *parser) parseConjuncts() ([]Expr, error) {
	x, err := p.parseExpr()
	if err != nil {
		return nil, err
	}
	return conjuncts(x, nil), nil
}

func conjuncts(x Expr, to []Expr) []Expr {
	if b, ok := x.(*Binary); ok && b.Op == "AND" {
		return conjuncts(b.Y, conjuncts(b.X, to))
	}
	return append(to, x)
}
