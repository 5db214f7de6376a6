package pgparse

import (
	"slices"

	"aergo/sql/lexer"
)

// isQuery reports whether a query begins at the next token.
func (p *parser) isQuery() bool {
	return p.Is("select", "with", "table") || p.Is("values") && p.Peek(1).Word == "("
}

func (p *parser) query() *Query {
	p.enter()
	defer p.leave()

	outer, start := len(p.common), p.Pos
	q := p.queryWith(p.with())
	q.tokens = p.Tokens[start:p.Pos]
	p.common = p.common[:outer]
	return q
}

// subquery reads a query in brackets.
func (p *parser) subquery() *Query { return enclosed(p, p.query) }

// queryWith reads a query after its WITH.
func (p *parser) queryWith(common []*CommonTable) *Query {
	q := p.queryFrom(p.operand())
	if common == nil {
		return q
	}
	if q.With != nil {
		panic(p.errorHere("multiple WITH clauses not allowed"))
	}
	q.With = common
	return q
}

// queryFrom reads the rest of a query that begins with an operand.
func (p *parser) queryFrom(first *Query) *Query {
	first.tokens = nil // more clauses may be added, so its tokens no longer identify it
	q := p.intersections(first)
	for n := 0; p.Is("union", "except"); n++ {
		p.checkChain(n)
		q = p.setOperation(q)
		q.Right = p.intersections(p.operand())
	}

	// Clauses after a query in brackets are added to that query, so (SELECT a FROM t LIMIT 2) ORDER BY a
	// sorts before it limits.
	if q.Order != nil && p.Is("order") {
		panic(p.errorHere("multiple ORDER BY clauses not allowed"))
	}
	if order := p.ordering(); order != nil {
		q.Order = order
	}
	p.limits(q)
	for p.Is("for") {
		p.lock(q)
	}
	p.limits(q)
	return q
}

// lock reads FOR UPDATE or one of its variants.
func (p *parser) lock(q *Query) {
	p.expect("for")
	if p.Accept("read", "only") {
		return
	}
	lock := &Lock{Strength: p.lockStrength()}
	if earlier := p.result.Lock; earlier != nil { // a statement locks all its rows alike
		lock.Strength = max(lock.Strength, earlier.Strength)
	}
	if q.Lock != nil {
		panic(Unsupported("several locking clauses in a query"))
	}
	if p.Accept("of") {
		lock.Tables = lexer.List(&p.Cursor, p.name)
	}
	lock.NoWait = p.Accept("nowait")
	lock.SkipsLocked = !lock.NoWait && p.Accept("skip", "locked")
	q.Lock, p.result.Lock = lock, lock
}

func (p *parser) lockStrength() Strength {
	switch {
	case p.Accept("key", "share"):
		return ForKeyShare
	case p.Accept("share"):
		return ForShare
	case p.Accept("no", "key", "update"):
		return ForNoKeyUpdate
	}
	p.expect("update")
	return ForUpdate
}

func (p *parser) intersections(q *Query) *Query {
	for n := 0; p.Is("intersect"); n++ {
		p.checkChain(n)
		q = p.setOperation(q)
		q.Right = p.operand()
	}
	return q
}

// setOperation reads UNION, INTERSECT or EXCEPT, with an optional ALL or DISTINCT.
func (p *parser) setOperation(left *Query) *Query {
	q := &Query{Set: p.text(), Left: left}
	q.All = !p.Accept("distinct") && p.Accept("all")
	return q
}

// limits reads LIMIT, OFFSET and FETCH FIRST.
func (p *parser) limits(q *Query) {
	rows := func() bool { return p.Accept("row") || p.Accept("rows") }
	for {
		switch {
		case q.Limit == nil && p.Accept("limit", "all"):
			q.Limit = &Expr{Op: Null}
		case q.Limit == nil && p.Accept("limit"):
			q.Limit = p.value()
		case q.Offset == nil && p.Accept("offset"):
			q.Offset = p.value()
			rows()
		case q.Limit == nil && (p.Accept("fetch", "first") || p.Accept("fetch", "next")):
			q.Limit = &Expr{Op: Number, Text: "1"}
			if !rows() {
				q.Limit = p.value()
				rows()
			}
			q.WithTies = p.Accept("with", "ties")
			if !q.WithTies {
				p.expect("only")
			}
		default:
			return
		}
	}
}

// with reads the queries that WITH names, if it comes next.
func (p *parser) with() []*CommonTable {
	if !p.Accept("with") {
		return nil
	}
	recursive, before := p.Accept("recursive"), len(p.unqualified)

	var all []*CommonTable
	for more := true; more; more = p.Accept(",") {
		p.checkChain(len(p.common))
		c := &CommonTable{Name: p.name(), Columns: p.names()}
		if slices.ContainsFunc(all, func(other *CommonTable) bool { return other.Name == c.Name }) {
			panic(Errorf("42712", "WITH query name %q specified more than once", c.Name))
		}
		p.expect("as")
		c.IsMaterialized = p.Accept("materialized")
		p.Accept("not", "materialized")
		p.expect("(")
		if recursive {
			if slices.ContainsFunc(p.unqualified[before:], func(s *Source) bool { return s.Name == c.Name }) {
				panic(Unsupported("naming the query %q of WITH RECURSIVE before its definition", c.Name))
			}
			p.common = append(p.common, c)
		}
		p.defining = append(p.defining, c)
		if p.isChange() {
			c.Change = p.change(nil)
		} else {
			c.Query = p.query()
		}
		p.defining = p.defining[:len(p.defining)-1]
		p.expect(")")
		p.refuseIfNext("search")
		p.refuseIfNext("cycle")
		p.common, all = append(p.common, c), append(all, c)
	}
	return all
}

// operand reads one operand of a set operation: a SELECT without its ORDER BY and later clauses, a VALUES
// list, a TABLE command, or a query in brackets.
func (p *parser) operand() *Query {
	switch {
	case p.Is("("):
		return p.subquery()
	case p.Accept("values"):
		return &Query{Values: lexer.List(&p.Cursor, func() []*Expr { return enclosed(p, p.expressions) })}
	case p.Accept("table"):
		return &Query{Select: &Select{Items: []Item{{Value: &Expr{Op: Star}}}, From: []*Source{p.fromItem()}}}
	}
	p.expect("select")
	return &Query{Select: p.selection()}
}

// selection reads the clauses after SELECT, up to ORDER BY.
func (p *parser) selection() *Select {
	s := &Select{}
	if p.Accept("distinct", "on", "(") {
		s.DistinctOn = p.expressions()
		p.expect(")")
	} else if s.Distinct = p.Accept("distinct"); !s.Distinct {
		p.Accept("all")
	}
	if !p.Is("from", "where", ")", ";", "union") && p.Next().Kind != lexer.End {
		s.Items = p.items()
	}
	if p.Is("into") {
		panic(Unsupported("SELECT INTO"))
	}

	if p.Accept("from") {
		s.From = p.sources()
	}
	s.Where = p.clause("where")
	if p.Accept("group", "by") {
		s.Group = p.groupBy()
	}
	s.Having = p.clause("having")
	for more := p.Accept("window"); more; more = p.Accept(",") {
		name := p.name()
		p.expect("as")
		w := p.window()
		w.Name, s.Windows = name, append(s.Windows, w)
	}
	return s
}

func (p *parser) items() []Item {
	var all []Item
	for more := true; more; more = p.Accept(",") {
		checkColumnCount(len(all))
		if p.Accept("*") {
			all = append(all, Item{Value: &Expr{Op: Star}})
			continue
		}
		item := Item{Value: p.value()}
		if p.Accept("as") || p.isName() {
			item.Alias = p.label()
		}
		all = append(all, item)
	}
	return all
}

// ordering reads ORDER BY, if it comes next.
func (p *parser) ordering() []Term {
	var all []Term
	for more := p.Accept("order", "by"); more; more = p.Accept(",") {
		checkColumnCount(len(all))
		t := Term{Value: p.value()}
		t.Descending = !p.Accept("asc") && p.Accept("desc")
		if p.Is("using") {
			panic(Unsupported("ORDER BY with USING"))
		}
		t.NullsFirst = p.Accept("nulls", "first") || !p.Accept("nulls", "last") && t.Descending
		all = append(all, t)
	}
	return all
}

// window reads the definition of a window, in brackets.
func (p *parser) window() *Window {
	w := &Window{}
	p.expect("(")
	if p.isName() && !p.Is("partition", "rows", "range", "groups") {
		w.Base = p.name()
	}
	if p.Accept("partition", "by") {
		w.Partition = p.expressions()
	}
	w.Order = p.ordering()
	if p.Is("rows", "range", "groups") {
		w.Frame = p.frame()
	}
	p.expect(")")
	return w
}

func (p *parser) frame() *Frame {
	f := &Frame{Unit: p.text(), End: Bound{Kind: CurrentRow}}
	hasEnd := p.Accept("between")
	f.Start = p.bound()
	if hasEnd {
		p.expect("and")
		f.End = p.bound()
	}

	switch {
	case p.Accept("exclude", "current", "row"):
		f.Exclusion = "current"
	case p.Accept("exclude", "group"):
		f.Exclusion = "group"
	case p.Accept("exclude", "ties"):
		f.Exclusion = "ties"
	default:
		p.Accept("exclude", "no", "others")
	}
	return f
}

func (p *parser) bound() Bound {
	switch {
	case p.Accept("unbounded", "preceding"):
		return Bound{Kind: UnboundedPreceding}
	case p.Accept("unbounded", "following"):
		return Bound{Kind: UnboundedFollowing}
	case p.Accept("current", "row"):
		return Bound{Kind: CurrentRow}
	}
	b := Bound{Kind: Preceding, Offset: p.value()}
	if !p.Accept("preceding") {
		p.expect("following")
		b.Kind = Following
	}
	return b
}

// sources reads the tables and joins after FROM.
func (p *parser) sources() []*Source {
	var all []*Source
	for more := true; more; more = p.Accept(",") {
		p.checkChain(len(all))
		all = append(all, p.joins())
	}
	return all
}

func (p *parser) joins() *Source {
	p.enter()
	defer p.leave()

	s := p.fromItem()
	for n := 0; p.Is("natural", "cross", "inner", "left", "right", "full", "join"); n++ {
		p.checkChain(n)
		s = &Source{Join: "inner", Left: s, Natural: p.Accept("natural")}
		isCross := p.Accept("cross")
		if p.Is("left", "right", "full") {
			s.Join = p.text()
			p.Accept("outer")
		} else {
			p.Accept("inner")
		}
		p.expect("join")

		if isCross || s.Natural {
			s.Right = p.fromItem()
			continue
		}
		s.Right = p.joins()
		if p.Accept("using") { // a JOIN b JOIN c ON ... ON ...
			s.Using = p.names()
			if s.Using == nil {
				p.fail("(")
			}
			if p.Is("as") {
				panic(Unsupported("an alias after USING"))
			}
		} else {
			p.expect("on")
			s.On = p.value()
		}
	}
	return s
}

// fromItem reads a table, a call, a query or a join in brackets, with its alias.
func (p *parser) fromItem() *Source {
	s := &Source{Lateral: p.Accept("lateral")}
	p.refuseIfNext("rows", "from")
	p.Accept("only")
	s.At = p.Next().At + 1

	if p.Accept("(") {
		if p.isQuery() {
			s.Query = p.query()
		} else if inner := p.joins(); inner.Query != nil && inner.Alias == "" {
			s.Query = p.queryFrom(inner.Query)
		} else {
			s = inner
		}
		p.expect(")")
	} else {
		p.tableOrCall(s)
	}

	p.asOf(s)
	if p.Accept("as") || p.isName() {
		s.Alias = p.name()
		if s.Call != nil && p.Is("(") && p.Peek(2).Word != "," && p.Peek(2).Word != ")" {
			panic(Unsupported("column definitions after a function"))
		}
		s.Columns = p.names()
	}
	p.asOf(s)
	p.refuseIfNext("tablesample")
	return s
}

// tableOrCall reads a table or a call.
func (p *parser) tableOrCall(s *Source) {
	if isNiladic(p.Next().Word) {
		s.Call = p.primary()
		s.Name = s.Call.Text
		return
	}
	for s.Name = p.name(); p.Accept("."); {
		s.Database, s.Schema, s.Name = s.Schema, s.Name, p.label()
	}

	if p.Is("(") {
		s.Call = p.call(s.Name)
		s.Ordinality = p.Accept("with", "ordinality")
		return
	}
	defer func() {
		if s.Common == nil {
			p.result.Tables = append(p.result.Tables, s)
		}
	}()
	if s.Schema != "" {
		return
	}
	p.unqualified = append(p.unqualified, s)
	for _, c := range slices.Backward(p.common) {
		if c.Name != s.Name {
			continue
		}
		s.Common = c
		if slices.Contains(p.defining, c) {
			c.OwnUses++
		} else {
			c.Uses++
		}
		return
	}
}

// asOf reads AS OF and a revision, if they come next. A plain name is a revision, not a column.
func (p *parser) asOf(s *Source) {
	if s.Revision != nil || s.Name == "" || !p.Accept("as", "of") {
		return
	}
	if t, after := p.Next(), p.Peek(1).Word; t.Kind == lexer.Word && after != "." && after != "(" {
		s.Revision = &Expr{Op: String, Text: p.take().Text}
	} else if t.Kind == lexer.Name && after != "." {
		s.Revision = &Expr{Op: String, Text: p.text()}
	} else {
		s.Revision = p.expression(levelLike)
	}
}
