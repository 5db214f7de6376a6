package dialect

import (
	"cmp"
	"slices"
	"strings"

	"aergo/repo/sqlquery/advice"
)

// Statement is a statement of a script.
type Statement struct {
	source  string
	at      int // byte of the source
	verb    Verb
	explain string // words before it

	query      *query      // of a SELECT
	change     *change     // of an INSERT, UPDATE or DELETE
	definition *Definition // of a CREATE, ALTER or DROP
	view       string      // that the query is to become

	parameters map[string]*parameter // by name
}

// MaxScriptBytes bounds a script.
const MaxScriptBytes = 16 << 20

const (
	maxDepth = 200 // of brackets and queries inside each other
	maxChain = 900 // of operators, as in a OR b OR c
)

// Parse reads a script: statements with semicolons between them. It returns the names in it, too, in lower case. Errors
// are of type *Error.
func Parse(source string) ([]*Statement, map[string]bool, error) {
	if len(source) > MaxScriptBytes {
		return nil, nil, ErrorAt(source, 0, "run several scripts, or aergo import for rows in a file", "the script has more than %d MiB", MaxScriptBytes>>20)
	}
	tokens, err := lex(source)
	if err != nil {
		return nil, nil, err
	}
	names := map[string]bool{}
	for _, t := range tokens {
		if t.kind == tokenWord || t.kind == tokenName {
			names[strings.ToLower(t.name())] = true
		}
	}
	p := &parser{source: source, tokens: tokens, values: map[int]bool{}}
	var all []*Statement
	for p.fault == nil {
		for p.accept(";") || p.foreignKeys() {
		}
		if p.next().kind == tokenEnd {
			break
		}
		from := p.pos
		all = append(all, p.statement())
		p.checkParameters(tokens[from:p.pos])
	}
	if p.fault != nil {
		return nil, nil, p.fault
	}
	return all, names, nil
}

// foreignKeys passes over PRAGMA foreign_keys=OFF, with which SQLite begins what it writes for others. References hold all the same.
func (p *parser) foreignKeys() bool {
	if !p.is("pragma") || p.behind(1).word != "foreign_keys" || p.behind(2).word != "=" {
		return false
	}
	for p.next().kind != tokenEnd && !p.is(";") {
		p.pos++
	}
	return true
}

// statement reads a statement up to its semicolon.
func (p *parser) statement() *Statement {
	p.parameters = map[string]*parameter{}
	s := &Statement{source: p.source, at: p.next().at, parameters: p.parameters}
	if p.accept("explain") {
		s.explain = "EXPLAIN"
		if p.accept("query") {
			p.expect("plan")
			s.explain = "EXPLAIN QUERY PLAN"
		}
	}
	common := p.with()
	verb, known := verbOf(p.next().word)
	if !known || common != nil && verb != Select && !verb.ChangesRows() {
		p.refuse()
		return s
	}
	s.verb = p.particular(verb)
	if s.explain != "" && s.verb != Select && !s.verb.ChangesRows() || s.explain == "EXPLAIN QUERY PLAN" && s.verb != Select {
		p.fail("%s is not for %s", s.explain, s.verb)
	}
	switch s.verb {
	case Select:
		s.query = p.query()
		s.query.common = append(common, s.query.common...)
	case Insert:
		s.change = p.insert()
	case Update:
		s.change = p.update()
	case Delete:
		s.change = p.remove()
	case Create:
		s.definition = p.create()
	case Alter:
		s.definition = p.alter()
	case Drop:
		s.definition, s.change = p.drop()
	case CreateIndex:
		s.definition = p.createIndex()
	case DropIndex:
		s.definition = p.dropIndex()
	case CreateView:
		s.definition, s.query = p.createView()
	case DropView:
		s.definition = p.dropView()
	default:
		p.boundary()
	}
	if s.verb.ChangesRows() {
		s.change.common, s.change.returning = common, p.returning()
	}
	if p.next().kind != tokenEnd && !p.is(";") {
		chosen := s.verb != Select && p.is("order", "limit")
		if p.fail("%s is not expected here", p.shown()); chosen {
			p.fault.Help = advice.OnLimit
		}
	}
	return s
}

// refuse says what to do in place of a statement that there is not.
func (p *parser) refuse() {
	var help string
	switch p.next().word {
	case "savepoint", "release":
		help = "BEGIN, COMMIT and ROLLBACK are there, and aergo undo takes back a command"
	case "truncate":
		help = "DELETE FROM, without WHERE, deletes all rows"
	case "pragma", "attach", "detach", "vacuum", "analyze", "reindex", "show", "describe", "use":
		help = "SELECT * FROM aergo_tables and aergo_columns tell what there is"
	default:
		p.fail("a statement begins with SELECT, INSERT, UPDATE or DELETE, and not with %s", p.shown())
		return
	}
	p.fail("%s is not for aergo sql", strings.ToUpper(p.next().word))
	p.fault.Help = help
}

// query reads a SELECT with all that belongs to it.
func (p *parser) query() *query {
	q := &query{at: p.next().at}
	p.nest(func() {
		q.common = p.with()
		if !p.is("select", "values") {
			p.fail("SELECT is missing before %s", p.shown())
			return
		}
		q.parts = append(q.parts, p.part())
		for p.is("union", "except", "intersect") {
			join := strings.ToUpper(p.take().text)
			if join == "UNION" && p.accept("all") {
				join = "UNION ALL"
			}
			q.joins = append(q.joins, join)
			q.parts = append(q.parts, p.part())
		}
		q.order = p.ordering()
		if p.accept("limit") {
			q.limit = append(q.limit, p.expression(0))
			if p.accept("offset") {
				q.limit = append(q.limit, p.expression(0))
			} else if p.accept(",") { // the offset comes first
				q.limit = append([]*expr{p.expression(0)}, q.limit...)
			}
		}
	})
	return q
}

// with reads the queries that WITH names, if it stands next.
func (p *parser) with() []*common {
	if !p.accept("with") {
		return nil
	}
	p.accept("recursive") // every one may be
	var all []*common
	for more := true; more; more = p.accept(",") {
		all = append(all, p.common())
	}
	return all
}

func (p *parser) common() *common {
	c := &common{name: p.identifier()}
	if p.is("(") {
		c.columns = p.names()
	}
	p.expect("as")
	if p.is("not") && p.behind(1).word == "materialized" {
		p.pos++
		c.hint = "NOT "
	}
	if p.accept("materialized") {
		c.hint += "MATERIALIZED"
	}
	p.expect("(")
	c.query = p.query()
	p.expect(")")
	return c
}

// names reads names in brackets.
func (p *parser) names() []token {
	var names []token
	p.expect("(")
	for more := true; more; more = p.accept(",") {
		names = append(names, p.identifier())
	}
	p.expect(")")
	return names
}

// identifier reads a name.
func (p *parser) identifier() token {
	if !p.isName() {
		p.missName("a name")
		return token{kind: tokenWord, text: "missing"}
	}
	return p.take()
}

// part reads SELECT ... up to ORDER BY, or VALUES.
func (p *parser) part() *part {
	c := &part{}
	if p.accept("values") {
		for more := true; more; more = p.accept(",") {
			p.expect("(")
			c.values = append(c.values, p.expressions())
			p.expect(")")
		}
		return c
	}
	p.expect("select")
	if p.is("distinct", "all") {
		c.distinct = strings.ToUpper(p.take().text)
	}
	for more := true; more; more = p.accept(",") {
		c.items = append(c.items, p.item())
	}
	if p.accept("from") {
		c.from = p.sources()
	}
	if p.accept("where") {
		c.where = p.expression(0)
	}
	if p.acceptBy("group") {
		c.group = p.expressions()
	}
	if p.accept("having") {
		c.having = p.expression(0)
	}
	if p.accept("window") {
		for more := true; more; more = p.accept(",") {
			name := p.identifier()
			p.expect("as")
			w := p.window()
			w.name = &name
			c.windows = append(c.windows, w)
		}
	}
	return c
}

func (p *parser) item() *item {
	if p.accept("*") {
		return &item{star: true}
	}
	if p.behind(1).word == "." && p.behind(2).word == "*" {
		of := p.identifier()
		p.expect(".")
		p.expect("*")
		return &item{star: true, of: &of}
	}
	from := p.pos
	return &item{value: p.expression(0), text: p.textSince(from), alias: p.alias()}
}

// alias reads another name, with or without AS, if there is one.
func (p *parser) alias() *token {
	t := p.next()
	if p.is("as") && p.behind(1).word != "of" {
		p.pos++
		if t = p.next(); t.kind == tokenText { // which SQLite takes, too
			return new(p.take())
		}
		return new(p.identifier())
	}
	if t.kind == tokenName || t.kind == tokenText || t.kind == tokenWord && !isReserved(t.word) && t.word != "returning" {
		return new(p.take())
	}
	return nil
}

// sources reads what stands behind FROM.
func (p *parser) sources() []*source {
	all := []*source{p.origin("")}
	for {
		words := ""
		for p.isJoin() {
			words += strings.ToUpper(p.take().text) + " "
		}
		switch {
		case words == "" && p.accept(","):
			words = ","
		case p.accept("join"):
			words += "JOIN"
		case words != "":
			p.fail("JOIN is missing before %s", p.shown())
			return all
		default:
			return all
		}
		s := p.origin(words)
		if p.accept("on") {
			s.on = p.expression(0)
		} else if p.accept("using") {
			s.using = p.names()
		}
		all = append(all, s)
	}
}

// origin reads a table, a query or a join in brackets.
func (p *parser) origin(join string) *source {
	s := &source{join: join, name: p.next()}
	p.nest(func() {
		switch {
		case p.is("(") && slices.Contains([]string{"select", "values", "with"}, p.behind(1).word):
			p.pos++
			s.query = p.query()
			p.expect(")")
		case p.accept("("):
			s.inner = p.sources()
			p.expect(")")
			return
		default:
			p.tableName(s)
			if p.accept("(") {
				s.called = true
				if !p.is(")") {
					s.arguments = p.expressions()
				}
				p.expect(")")
			}
			p.asOf(s)
		}
		s.alias = cmp.Or(p.alias(), s.alias)
		p.asOf(s)
	})
	return s
}

// asOf reads AS OF and a revision, if they stand next.
func (p *parser) asOf(s *source) {
	if !p.is("as") || p.behind(1).word != "of" || s.revision != nil || s.query != nil {
		return
	}
	p.pos += 2
	if t := p.next(); (t.kind == tokenWord || t.kind == tokenName) && p.behind(1).word != "." && p.behind(1).word != "(" {
		name := t.name()
		// v1.2 comes as a word and a number, with nothing between them.
		for p.pos++; strings.HasPrefix(p.next().text, ".") && p.next().at == t.at+len(name); p.pos++ {
			name += p.next().text
		}
		s.revision = &expr{does: opLiteral, token: token{kind: tokenText, at: t.at, text: "'" + strings.ReplaceAll(name, "'", "''") + "'"}}
		return
	}
	s.revision = p.expression(levelCompare) // what is behind belongs to the join
}
