package dialect

import (
	"cmp"
	"strings"

	"aergo/sql/lexer"
)

// Statement is a statement of a script.
type Statement struct {
	source  string
	at      int // offset in the source
	verb    Verb
	explain string // EXPLAIN or EXPLAIN QUERY PLAN, if present

	query      *query      // for a SELECT or CREATE VIEW
	change     *change     // for an INSERT, UPDATE or DELETE
	definition *Definition // for a CREATE, ALTER or DROP
	view       string      // the name of the view that query defines

	parameters map[string]*parameter // by name
	tokens     int                   // number of tokens that were parsed
	batches    []lexer.Span          // the rows of a long INSERT after the first batch

	isUnloaded    bool // the tree was dropped; see Load
	numberedAfter int  // if unloaded: the highest parameter number in earlier statements
}

// skipForeignKeysPragma skips PRAGMA foreign_keys=OFF, with which SQLite begins its dumps. References are
// enforced regardless.
func (p *parser) skipForeignKeysPragma() bool {
	if !p.Accept("pragma", "foreign_keys", "=") {
		return false
	}
	for !p.atEnd() {
		p.Pos++
	}
	return true
}

// parseStatement reads a statement up to its semicolon.
func (p *parser) parseStatement() *Statement {
	s := &Statement{source: p.Source, at: p.Next().At, parameters: p.parameters, tokens: len(p.Tokens), batches: p.batches}
	if p.Accept("explain") {
		s.explain = "EXPLAIN"
		if p.Accept("query") {
			p.expect("plan")
			s.explain = "EXPLAIN QUERY PLAN"
		}
	}

	common := p.parseWith()
	first := p.Next()
	switch {
	case p.Is("select", "values", "with"):
		s.query = p.parseQuery()
		s.query.common = append(common, s.query.common...)
	case p.Is("insert", "replace"):
		s.verb, s.change = Insert, p.parseInsert()
	case p.Accept("update"):
		s.verb, s.change = Update, p.parseUpdate()
	case p.Accept("delete"):
		s.verb, s.change = Delete, p.parseDelete()
	case common != nil:
		p.refuseStatement()
	default:
		p.parseDefinitionOrControl(s)
	}
	if s.verb.ChangesRows() {
		s.change.common, s.change.returning = common, p.parseReturning()
	}

	switch {
	case s.explain != "" && s.verb != Select && !s.verb.ChangesRows(), s.explain == "EXPLAIN QUERY PLAN" && s.verb != Select:
		p.refuseAt(first, "", "%s does not work with %s", s.explain, s.verb)
	case s.verb != Select && p.Is("order", "limit"):
		p.refuse(AdviceForLimit, "%s is not expected here", p.describeNext())
	case !p.atEnd():
		p.fail("%s is not expected here", p.describeNext())
	}
	return s
}

// parseDefinitionOrControl reads a statement that defines something, or that begins or ends a transaction.
func (p *parser) parseDefinitionOrControl(s *Statement) {
	switch {
	case p.Has("create", "index"), p.Has("create", "unique"):
		s.verb, s.definition = CreateIndex, p.parseCreateIndex()
	case p.Has("create", "view"), p.Has("create", "or") && p.Peek(3).Word == "view":
		s.verb = CreateView
		s.definition, s.query = p.parseCreateView()
	case p.Accept("create"):
		s.verb, s.definition = Create, p.parseCreateTable()
	case p.Accept("alter"):
		s.verb, s.definition = Alter, p.parseAlterTable()
	case p.Accept("drop", "index"):
		s.verb, s.definition = DropIndex, p.parseDropIndex()
	case p.Accept("drop", "view"):
		s.verb, s.definition = DropView, &Definition{Tolerant: p.parseIfExists(), Table: p.parseIdentifier().Unquoted()}
	case p.Accept("drop"):
		s.verb = Drop
		s.definition, s.change = p.parseDropTable()
	case p.Is("begin", "start"):
		s.verb = p.parseTransactionControl(Begin)
	case p.Is("commit", "end"):
		s.verb = p.parseTransactionControl(Commit)
	case p.Is("rollback"):
		s.verb = p.parseTransactionControl(Rollback)
	default:
		p.refuseStatement()
	}
}

// refuseStatement fails at an unsupported statement, and suggests an alternative.
func (p *parser) refuseStatement() {
	var help string
	switch p.Next().Word {
	case "savepoint", "release":
		help = "use BEGIN, COMMIT and ROLLBACK; aergo undo reverses a whole command"
	case "truncate":
		help = "DELETE FROM, without WHERE, deletes all rows"
	case "pragma", "attach", "detach", "vacuum", "analyze", "reindex", "show", "describe", "use":
		help = "SELECT * FROM aergo_tables and aergo_columns list the tables and columns"
	default:
		p.fail("a statement must begin with SELECT, INSERT, UPDATE or DELETE, not %s", p.describeNext())
	}
	p.refuse(help, "aergo sql does not support %s", strings.ToUpper(p.Next().Word))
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
		p.failExpectedName("a name")
	}
	return p.Take()
}

// parseSelectCore reads SELECT ... up to ORDER BY, or VALUES.
func (p *parser) parseSelectCore() *selectCore {
	if p.Accept("values") {
		return p.parseValuesRows()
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
	if p.acceptBy("group") {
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

// parseValuesRows reads the rows after VALUES.
func (p *parser) parseValuesRows() *selectCore {
	return &selectCore{values: lexer.List(&p.Cursor, func() []*expr { return parseBracketed(p, p.parseValue) })}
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
