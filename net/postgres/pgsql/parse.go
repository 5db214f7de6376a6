package pgsql

import (
	"slices"
	"strconv"
	"strings"
)

// Bounds of a statement.
const (
	MaxBytes   = 16 << 20
	maxDepth   = 200 // of brackets and queries in each other
	maxChain   = 900 // of operators, joins or unions in a row
	maxParams  = 65535
	maxColumns = 2000 // of a result, or to sort by
)

// Parse reads one statement. Its errors are of type *Error.
func Parse(source string) (st *Statement, err error) {
	defer Catch(&err)
	if len(source) > MaxBytes {
		return nil, Errorf(CodeLimit, "the statement has more than %d MiB", MaxBytes>>20)
	}

	p := newParser(source)
	p.statement()
	p.accept(";")
	p.finish()
	return p.found, nil
}

// IsMeant says whether a text has what only Postgres has, :: or the name of its catalog. If such a text cannot be
// read, the words of another parser about it would mislead.
func IsMeant(source string) bool {
	var ignored error // what cannot be cut into tokens may be anybody's
	defer Catch(&ignored)
	return slices.ContainsFunc(lex(source), func(t token) bool {
		return t.word() == "::" || t.word() == "pg_catalog" || t.word() == "information_schema"
	})
}

// parser reads tokens. It leaves with a panic that Catch takes.
type parser struct {
	source   string
	tokens   []token
	pos      int
	depth    int
	common   []string // names that WITH has given, and that hold here
	found    *Statement
	copiedTo int // the end of the last token that has become a piece
}

func newParser(source string) *parser {
	return &parser{source: source, tokens: lex(source), found: &Statement{}}
}

func (p *parser) next() token { return p.tokens[p.pos] }

// behind returns a token further on.
func (p *parser) behind(n int) token { return p.tokens[min(p.pos+n, len(p.tokens)-1)] }

func (p *parser) take() token {
	if p.next().kind == tokenEnd {
		p.fail("something")
	}
	p.pos++
	return p.tokens[p.pos-1]
}

// is says whether one of some words stands next.
func (p *parser) is(words ...string) bool { return slices.Contains(words, p.next().word()) }

// accept takes words if they all stand next, in their order.
func (p *parser) accept(words ...string) bool {
	for i, word := range words {
		if p.behind(i).word() != word {
			return false
		}
	}
	p.pos += len(words)
	return true
}

func (p *parser) expect(words ...string) {
	if !p.accept(words...) {
		p.fail(strings.ToUpper(strings.Join(words, " ")))
	}
}

// fail ends the reading, because something is missing before the next token.
func (p *parser) fail(missing string) {
	if t := p.next(); t.kind != tokenEnd {
		panic(Errorf(CodeSyntax, "%s is missing before %.40s", missing, p.source[t.at:t.end]))
	}
	panic(Errorf(CodeSyntax, "%s is missing at the end", missing))
}

// refuse ends the reading if words stand next that begin something which nothing here can run.
func (p *parser) refuse(words ...string) {
	if p.accept(words...) {
		panic(Unsupported("%s", strings.ToUpper(strings.TrimSuffix(strings.Join(words, " "), " ("))))
	}
}

func (p *parser) finish() {
	if t := p.next(); t.kind != tokenEnd {
		panic(Errorf(CodeSyntax, "%.40s is not expected here", p.source[t.at:t.end]))
	}
}

// enter goes one level deeper, and leave comes back.
func (p *parser) enter() {
	if p.depth++; p.depth > maxDepth {
		panic(Errorf(CodeLimit, "more than %d levels lie in each other", maxDepth))
	}
}

func (p *parser) leave() { p.depth-- }

// chain refuses the nth link of a row that is too long.
func chain(n int) {
	if n > maxChain {
		panic(Errorf(CodeLimit, "more than %d operations hang together", maxChain))
	}
}

// column refuses the nth of too many columns.
func column(n int) {
	if n >= maxColumns {
		panic(Errorf(CodeLimit, "a list has more than %d columns", maxColumns))
	}
}

func (p *parser) isName() bool {
	t := p.next()
	return t.kind == tokenName || t.kind == tokenWord && !isReserved(t.text)
}

func (p *parser) name() string {
	if !p.isName() {
		p.fail("a name")
	}
	return p.take().text
}

// label reads a name where any word is one.
func (p *parser) label() string {
	if p.next().kind == tokenWord {
		return p.take().text
	}
	return p.name()
}

// names reads names in brackets, if a bracket stands next.
func (p *parser) names() []string {
	if !p.accept("(") {
		return nil
	}
	var names []string
	for more := true; more; more = p.accept(",") {
		names = append(names, p.name())
	}
	p.expect(")")
	return names
}

func (p *parser) integer() int {
	n, err := strconv.Atoi(p.next().text)
	if err != nil || p.next().kind != tokenNumber {
		p.fail("a whole number")
	}
	p.pos++
	return n
}

// statement reads a statement up to its end.
func (p *parser) statement() {
	st := p.found
	st.With = p.with()
	if p.isQuery() || p.is("(", "table") {
		st.Query, st.With = p.queryWith(st.With), nil
		return
	}

	st.Verb = p.next().word()
	for p.next().kind != tokenEnd && !p.is(";") {
		p.piece()
	}
}

// piece reads the next piece of a statement that is no query, and what that piece announces.
func (p *parser) piece() {
	st := p.found
	add := func(piece Piece) { st.Pieces = append(st.Pieces, piece) }
	previous := p.tokens[max(p.pos-1, 0)].word()
	changes := st.Verb == "insert" || st.Verb == "update" || st.Verb == "delete"

	switch {
	case p.isQuery() && (changes && previous != "default" || previous == "as" || previous == "explain"):
		add(Piece{Query: p.query()})
		return
	case previous != "." && p.next().text == "public" && p.next().kind != tokenString && p.behind(1).word() == ".":
		p.pos += 2 // all tables are in this schema
		return
	case p.is("::") && p.tokens[max(p.pos-1, 0)].kind == tokenString: // DEFAULT 'new'::text
		p.pos++
		p.typeName()
		p.copiedTo = p.tokens[p.pos-1].end
		return
	}

	t := p.take()
	copied := Piece{Word: t.word(), Text: p.source[t.at:t.end], Glued: t.at == p.copiedTo}
	if p.copiedTo = t.end; t.kind == tokenString {
		copied.Text = Literal(t.text)
	}
	add(copied)

	switch word := t.word(); {
	case word == "explain" && p.is("insert", "update", "delete"):
		st.Verb = p.next().word()
	case !changes:
	case word == "=", word == "where":
		add(Piece{Expr: p.expression(0)})
	case word == "returning":
		add(Piece{Items: p.items()})
	case word == "from" && st.Verb == "update":
		add(Piece{From: p.sources()})
	case word == "using" && st.Verb == "delete":
		panic(Unsupported("DELETE with USING"))
	}
}
