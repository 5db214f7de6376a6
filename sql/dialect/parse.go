package dialect

import (
	"cmp"
	"strings"

	"aergo/sql/lexer"
)

// Statement is a query of a script.
type Statement struct {
	source string
	query  *query
	tokens int // number of tokens that were parsed
}

// Parse parses a script of queries separated by semicolons. It also returns all names that occur in the
// script, in lower case. Errors are of type *Error.
func Parse(source string) (script []*Statement, names map[string]bool, err error) {
	defer catch(&err)
	if len(source) > MaxScriptBytes {
		return nil, nil, ErrorAt(source, 0, helpSplitScript, "the script has more than %d MiB", MaxScriptBytes>>20).Because(TooComplex)
	}

	names = map[string]bool{}
	tokens := 0
	for at := 0; at < len(source); {
		o := lexer.SQLite.Outline(source, at)
		at = o.Next
		if o.Tokens == 0 {
			continue
		}

		p := newParser(source, lexer.Span{From: o.From, To: o.Next})
		tokens += len(p.Tokens)
		if tokens > lexer.MaxTokens {
			refuseSize(source, o.From, helpSplitScript, "the script has more than %d tokens", lexer.MaxTokens)
		}
		for _, t := range p.Tokens {
			if t.Kind == lexer.Word || t.Kind == lexer.Name {
				names[strings.ToLower(t.Unquoted())] = true
			}
		}
		script = append(script, p.parseStatement())
	}
	return script, names, nil
}

// parseStatement reads a statement up to its semicolon.
func (p *parser) parseStatement() *Statement {
	s := &Statement{source: p.Source, tokens: len(p.Tokens)}

	common := p.parseWith()
	if !p.Is("select", "values", "with") {
		p.fail("aergo's dialect has only queries, and %s begins none", p.describeNext())
	}
	s.query = p.parseQuery()
	s.query.common = append(common, s.query.common...)
	if !p.atEnd() {
		p.fail("%s is not expected here", p.describeNext())
	}
	return s
}

// parseTableName reads the name of a table, which may contain dots. The last part becomes the default alias,
// so acme.orders can be referred to as orders.
func (p *parser) parseTableName(s *source) {
	s.name = p.parseIdentifier()
	for p.Accept(".") {
		s.alias = new(p.parseIdentifier())
		s.name = nameToken(s.name.Unquoted()+"."+s.alias.Unquoted(), s.name.At)
	}
}

func nameToken(name string, at int) token {
	return token{Kind: lexer.Name, At: at, Text: lexer.Quote(name)}
}

// parseQuery reads a complete SELECT, including WITH, compound operators, ORDER BY and LIMIT.
func (p *parser) parseQuery() *query {
	p.enter()
	defer p.leave()

	q := &query{at: p.Next().At}
	q.common = p.parseWith()
	q.parts = []*selectCore{p.parseSelectCore()}
	for p.Is("union", "except", "intersect") {
		join := strings.ToUpper(p.Take().Text)
		if join == "UNION" && p.Accept("all") {
			join = "UNION ALL"
		}
		q.joins = append(q.joins, join)
		q.parts = append(q.parts, p.parseSelectCore())
	}

	q.order = p.parseOrderBy()
	if p.Accept("limit") {
		q.limit = append(q.limit, p.parseValue())
		if p.Accept("offset") {
			q.limit = append(q.limit, p.parseValue())
		} else if p.Accept(",") { // in LIMIT a, b the offset comes first
			q.limit = append([]*expr{p.parseValue()}, q.limit...)
		}
	}
	return q
}

// parseSubquery reads a query in brackets.
func (p *parser) parseSubquery() *query {
	p.expect("(")
	q := p.parseQuery()
	p.expect(")")
	return q
}

// atSubquery reports whether a query in brackets comes next.
func (p *parser) atSubquery() bool {
	return p.Has("(", "select") || p.Has("(", "values") || p.Has("(", "with")
}

// parseWith reads the queries that WITH names, if it comes next.
func (p *parser) parseWith() []*commonTable {
	if !p.Accept("with") {
		return nil
	}
	p.Accept("recursive") // ignored: every common table may be recursive
	return lexer.List(&p.Cursor, p.parseCommonTable)
}

func (p *parser) parseCommonTable() *commonTable {
	c := &commonTable{name: p.parseIdentifier()}
	if p.Is("(") {
		c.columns = p.parseNames()
	}
	p.expect("as")
	if p.Accept("not", "materialized") {
		c.hint = "NOT MATERIALIZED"
	} else if p.Accept("materialized") {
		c.hint = "MATERIALIZED"
	}
	c.query = p.parseSubquery()
	return c
}

// parseNames reads names in brackets.
func (p *parser) parseNames() []token { return parseBracketed(p, p.parseIdentifier) }

// parseIdentifier reads a name.
func (p *parser) parseIdentifier() token {
	if !p.isName() {
		p.failExpected("a name")
	}
	return p.Take()
}

// parseSelectCore reads SELECT ... up to ORDER BY, or VALUES.
func (p *parser) parseSelectCore() *selectCore {
	if p.Accept("values") {
		return &selectCore{values: lexer.List(&p.Cursor, func() []*expr { return parseBracketed(p, p.parseValue) })}
	}
	c := &selectCore{}
	p.expect("select")
	if p.Is("distinct", "all") {
		c.distinct = strings.ToUpper(p.Take().Text)
	}
	c.items = lexer.List(&p.Cursor, p.parseItem)

	if p.Accept("from") {
		c.from = p.parseSources()
	}
	c.where = p.parseClause("where")
	if p.Accept("group", "by") {
		c.group = p.parseExprList()
	}
	c.having = p.parseClause("having")
	for more := p.Accept("window"); more; more = p.Accept(",") {
		name := p.parseIdentifier()
		p.expect("as")
		w := p.parseWindow()
		w.name, c.windows = &name, append(c.windows, w)
	}
	return c
}

func (p *parser) parseItem() *item {
	at := p.Next().At
	if p.Accept("*") {
		return &item{star: true, at: at}
	}
	if p.Peek(1).Word == "." && p.Peek(2).Word == "*" {
		of := p.parseIdentifier()
		p.expect(".", "*")
		return &item{star: true, at: at, of: &of}
	}
	from := p.Pos
	return &item{value: p.parseValue(), text: p.Since(from), alias: p.parseAlias()}
}

// parseAlias reads an optional alias, with or without AS.
func (p *parser) parseAlias() *token {
	hasAs := !p.Has("as", "of") && p.Accept("as")
	switch {
	case p.Next().Kind == lexer.String: // SQLite accepts a string as an alias too
		return new(p.Take())
	case hasAs, isPlainName(p.Next()) && !p.Is("returning"):
		return new(p.parseIdentifier())
	}
	return nil
}

// parseSources reads the tables and joins after FROM.
func (p *parser) parseSources() []*source {
	all := []*source{p.parseSource("")}
	for {
		words := ""
		for p.isJoin() {
			words += strings.ToUpper(p.Take().Text) + " "
		}
		switch {
		case words == "" && p.Accept(","):
			words = ","
		case p.Accept("join"):
			words += "JOIN"
		case words != "":
			p.failExpected("JOIN")
		default:
			return all
		}
		s := p.parseSource(words)
		if p.Accept("on") {
			s.on = p.parseValue()
		} else if p.Accept("using") {
			s.using = p.parseNames()
		}
		all = append(all, s)
	}
}

// parseSource reads a table, a query or a join in brackets.
func (p *parser) parseSource(join string) *source {
	p.enter()
	defer p.leave()

	s := &source{join: join, name: p.Next()}
	switch {
	case p.atSubquery():
		s.query = p.parseSubquery()
	case p.Accept("("):
		s.inner = p.parseSources()
		p.expect(")")
		return s
	default:
		p.parseTableName(s)
		s.called = p.Is("(")
		if s.called && !p.Accept("(", ")") {
			s.arguments = parseBracketed(p, p.parseValue)
		}
		p.parseAsOf(s)
	}

	s.alias = cmp.Or(p.parseAlias(), s.alias)
	p.parseAsOf(s)
	return s
}

// parseAsOf reads AS OF and a revision, if they come next.
func (p *parser) parseAsOf(s *source) {
	if s.revision != nil || s.query != nil || !p.Accept("as", "of") {
		return
	}
	if t := p.Next(); (t.Kind == lexer.Word || t.Kind == lexer.Name) && p.Peek(1).Word != "." && p.Peek(1).Word != "(" {
		name := t.Unquoted()
		// The lexer splits v1.2 into a word and an adjacent number, so join them again.
		for p.Pos++; strings.HasPrefix(p.Next().Text, ".") && p.Next().At == t.At+len(name); p.Pos++ {
			name += p.Next().Text
		}
		s.revision = &expr{op: opLiteral, token: token{Kind: lexer.String, At: t.At, Text: lexer.Literal(name)}}
		return
	}
	s.revision = p.parseExpr(levelCompare) // operators of lower precedence belong to the join
}
