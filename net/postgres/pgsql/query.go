package pgsql

import "slices"

// isQuery says whether a query begins at the next token.
func (p *parser) isQuery() bool {
	return p.is("select", "with") || p.is("values") && p.behind(1).word() == "("
}

// continuesQuery says whether the next token goes on with a query that has stood in brackets.
func (p *parser) continuesQuery() bool {
	return p.is("union", "intersect", "except", "order", "limit", "offset", "fetch")
}

func (p *parser) query() *Query {
	p.enter()
	defer p.leave()

	outer := len(p.common)
	q := p.queryWith(p.with())
	p.common = p.common[:outer]
	return q
}

// queryWith reads a query behind its WITH.
func (p *parser) queryWith(common []*Common) *Query {
	q := p.queryFrom(p.operand())
	if common == nil {
		return q
	}
	if q.With != nil {
		q = around(q)
	}
	q.With = common
	return q
}

// around returns SELECT * FROM (q), to which clauses can be added that q has itself.
func around(q *Query) *Query {
	return &Query{Select: &Select{Items: []Item{{Value: &Expr{Op: Star}}}, From: []*Source{{Query: q}}}}
}

// queryFrom reads the rest of a query that begins with an operand.
func (p *parser) queryFrom(first *Query) *Query {
	q := p.intersections(first)
	for n := 0; p.is("union", "except"); n++ {
		chain(n)
		q = p.setOperation(q)
		q.Right = p.intersections(p.operand())
	}

	if p.continuesQuery() && (q.Order != nil || q.Limit != nil || q.Offset != nil) {
		q = around(q)
	}
	if order := p.ordering(); order != nil {
		q.Order = order
	}
	p.limits(q)
	p.refuse("for", "update")
	p.refuse("for", "share")
	return q
}

func (p *parser) intersections(q *Query) *Query {
	for n := 0; p.is("intersect"); n++ {
		chain(n)
		q = p.setOperation(q)
		q.Right = p.operand()
	}
	return q
}

// setOperation reads the words between two queries.
func (p *parser) setOperation(left *Query) *Query {
	q := &Query{Set: p.take().text, Left: left}
	if q.All = p.accept("all"); !q.All {
		p.accept("distinct")
	}
	return q
}

// limits reads LIMIT, OFFSET and FETCH FIRST.
func (p *parser) limits(q *Query) {
	rows := func() bool { return p.accept("row") || p.accept("rows") }
	for {
		switch {
		case p.accept("limit", "all"):
		case q.Limit == nil && p.accept("limit"):
			q.Limit = p.expression(0)
		case q.Offset == nil && p.accept("offset"):
			q.Offset = p.expression(0)
			rows()
		case q.Limit == nil && (p.accept("fetch", "first") || p.accept("fetch", "next")):
			if q.Limit = (&Expr{Op: Number, Text: "1"}); !rows() {
				q.Limit = p.expression(0)
				rows()
			}
			p.refuse("with", "ties")
			p.expect("only")
		default:
			return
		}
	}
}

// with reads the queries that WITH names, if it stands next.
func (p *parser) with() []*Common {
	if !p.accept("with") {
		return nil
	}
	recursive := p.accept("recursive")

	var all []*Common
	for more := true; more; more = p.accept(",") {
		chain(len(p.common))
		c := &Common{Name: p.name(), Columns: p.names(), Recursive: recursive}
		p.expect("as")
		_ = p.accept("materialized") || p.accept("not", "materialized")
		p.expect("(")
		if p.is("insert", "update", "delete") {
			panic(Unsupported("changes inside WITH"))
		}
		if recursive {
			p.common = append(p.common, c.Name)
		}
		c.Query = p.query()
		p.expect(")")
		p.common, all = append(p.common, c.Name), append(all, c)
	}
	return all
}

// operand reads a SELECT up to ORDER BY, VALUES, TABLE, or a query in brackets.
func (p *parser) operand() *Query {
	switch {
	case p.accept("("):
		q := p.query()
		p.expect(")")
		return q
	case p.accept("values"):
		q := &Query{}
		for more := true; more; more = p.accept(",") {
			p.expect("(")
			q.Values = append(q.Values, p.expressions())
			p.expect(")")
		}
		return q
	case p.accept("table"):
		return &Query{Select: &Select{Items: []Item{{Value: &Expr{Op: Star}}}, From: []*Source{p.origin()}}}
	}
	p.expect("select")
	return &Query{Select: p.selection()}
}

// selection reads what stands behind SELECT.
func (p *parser) selection() *Select {
	s := &Select{}
	if p.accept("distinct", "on", "(") {
		s.DistinctOn = p.expressions()
		p.expect(")")
	} else if s.Distinct = p.accept("distinct"); !s.Distinct {
		p.accept("all")
	}
	s.Items = p.items()
	if p.is("into") {
		panic(Unsupported("SELECT INTO"))
	}

	if p.accept("from") {
		s.From = p.sources()
	}
	if p.accept("where") {
		s.Where = p.expression(0)
	}
	if p.accept("group", "by") {
		for more := true; more; more = p.accept(",") {
			p.refuse("grouping", "sets")
			p.refuse("rollup", "(")
			p.refuse("cube", "(")
			s.Group = append(s.Group, p.expression(0))
		}
	}
	if p.accept("having") {
		s.Having = p.expression(0)
	}
	for more := p.accept("window"); more; more = p.accept(",") {
		name := p.name()
		p.expect("as")
		w := p.window()
		w.Name, s.Windows = name, append(s.Windows, w)
	}
	return s
}

func (p *parser) items() []Item {
	var all []Item
	for more := true; more; more = p.accept(",") {
		if column(len(all)); p.accept("*") {
			all = append(all, Item{Value: &Expr{Op: Star}})
			continue
		}
		item := Item{Value: p.expression(0)}
		if p.accept("as") || p.isName() {
			item.Alias = p.label()
		}
		all = append(all, item)
	}
	return all
}

// ordering reads ORDER BY, if it stands next.
func (p *parser) ordering() []Term {
	var all []Term
	for more := p.accept("order", "by"); more; more = p.accept(",") {
		column(len(all))
		t := Term{Value: p.expression(0)}
		if t.Descending = p.accept("desc"); !t.Descending {
			p.accept("asc")
		}
		t.NullsFirst = p.accept("nulls", "first") || !p.accept("nulls", "last") && t.Descending
		all = append(all, t)
	}
	return all
}

// window reads what a window is, in brackets.
func (p *parser) window() *Window {
	w := &Window{}
	p.expect("(")
	if p.isName() && !p.is("partition", "rows", "range", "groups") {
		w.Base = p.name()
	}
	if p.accept("partition", "by") {
		w.Partition = p.expressions()
	}
	w.Order = p.ordering()

	for n := 0; !p.accept(")"); n++ {
		chain(n)
		t := p.take()
		if t.kind != tokenWord && t.kind != tokenNumber {
			panic(Unsupported("a frame of a window that is not made of plain numbers"))
		}
		w.Frame += " " + t.text
	}
	return w
}

// sources reads what stands behind FROM.
func (p *parser) sources() []*Source {
	var all []*Source
	for more := true; more; more = p.accept(",") {
		chain(len(all))
		all = append(all, p.joins())
	}
	return all
}

func (p *parser) joins() *Source {
	p.enter()
	defer p.leave()

	s := p.origin()
	for n := 0; p.is("natural", "cross", "inner", "left", "right", "full", "join"); n++ {
		chain(n)
		s = &Source{Join: "inner", Left: s, Natural: p.accept("natural")}
		isCross := p.accept("cross")
		if p.is("left", "right", "full") {
			s.Join = p.take().text
			p.accept("outer")
		} else {
			p.accept("inner")
		}
		p.expect("join")

		if isCross || s.Natural {
			s.Right = p.origin()
			continue
		}
		if s.Right = p.joins(); p.accept("using") { // a JOIN b JOIN c ON ... ON ...
			s.Using = p.names()
		} else {
			p.expect("on")
			s.On = p.expression(0)
		}
	}
	return s
}

// origin reads a table, a call, a query or a join in brackets, with its alias.
func (p *parser) origin() *Source {
	s := &Source{Lateral: p.accept("lateral")}
	p.refuse("rows", "from")
	p.accept("only")

	if p.accept("(") {
		if p.isQuery() {
			s.Query = p.query()
		} else if inner := p.joins(); inner.Query != nil && inner.Alias == "" {
			s.Query = p.queryFrom(inner.Query)
		} else {
			s = inner
		}
		p.expect(")")
	} else {
		p.named(s)
	}

	p.asOf(s)
	if p.accept("as") || p.isName() {
		s.Alias, s.Columns = p.name(), p.names()
	}
	p.asOf(s)
	p.refuse("tablesample")
	return s
}

// named reads a table or a call.
func (p *parser) named(s *Source) {
	if isNiladic(p.next().word()) {
		s.Call = p.primary()
		return
	}
	for s.Name = p.name(); p.accept("."); { // a database before the schema can only be this one
		s.Schema, s.Name = s.Name, p.label()
	}

	if p.is("(") {
		s.Call = p.call(s.Name)
		s.Ordinality = p.accept("with", "ordinality")
	} else if s.IsCommon = s.Schema == "" && slices.Contains(p.common, s.Name); !s.IsCommon {
		p.found.Tables = append(p.found.Tables, s)
	}
}

// asOf reads AS OF and a revision, if they stand next. A plain name is a revision, not a column.
func (p *parser) asOf(s *Source) {
	if s.Revision != nil || s.Name == "" || !p.accept("as", "of") {
		return
	}
	if t, after := p.next(), p.behind(1).word(); t.kind == tokenWord && after != "." && after != "(" {
		s.Revision = &Expr{Op: String, Text: p.source[p.take().at:t.end]}
	} else if t.kind == tokenName && after != "." {
		s.Revision = &Expr{Op: String, Text: p.take().text}
	} else {
		s.Revision = p.expression(levelLike)
	}
}
