package pgparse

import (
	"slices"
	"strconv"
	"strings"

	"aergo/sql/lexer"
)

// Bounds of a statement.
const (
	MaxBytes   = 16 << 20
	maxDepth   = 200  // of brackets and queries in each other
	maxChain   = 900  // of operators, joins or unions in a row
	maxHeight  = 5000 // of the tree, in which a chain can hold further chains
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
	p.Accept(";")
	p.finish()
	return p.found, nil
}

// LooksLikePostgres reports whether a text contains something that only Postgres has: :: or the name of its
// catalog. If such a text cannot be parsed, another parser's error would mislead.
func LooksLikePostgres(source string) bool {
	var ignored error // what cannot be cut into tokens may be anybody's
	defer Catch(&ignored)
	return slices.ContainsFunc(lex(source).Tokens, func(t lexer.Token) bool {
		return t.Word == "::" || t.Word == "pg_catalog" || t.Word == "information_schema"
	})
}

// parser reads tokens. At the first error it panics, for Catch.
type parser struct {
	lexer.Cursor
	depth    int
	common   []string // names that WITH has given, and that hold here
	found    *Statement
	copiedTo int // the end of the last token that has become a piece

	// height is at least that of the tallest tree made at this depth. A chain is read in a loop, but makes a
	// tree as tall as it is long, which other packages walk by recursion.
	height       int
	outerHeights []int
}

func newParser(source string) *parser {
	return &parser{Cursor: lex(source), found: &Statement{}}
}

// take is Take where the statement must not end.
func (p *parser) take() lexer.Token {
	if p.Next().Kind == lexer.End {
		p.fail("something")
	}
	return p.Take()
}

// text takes a token, and returns its meaning.
func (p *parser) text() string { return tokenValue(p.take()) }

func (p *parser) expect(words ...string) {
	if !p.Accept(words...) {
		p.fail(strings.ToUpper(strings.Join(words, " ")))
	}
}

// fail fails because something is missing before the next token.
func (p *parser) fail(missing string) {
	if t := p.Next(); t.Kind != lexer.End {
		panic(Errorf(CodeSyntax, "%s is missing before %.40s", missing, t.Text))
	}
	panic(Errorf(CodeSyntax, "%s is missing at the end", missing))
}

// refuse fails if the words come next, since they begin something that aergo cannot run.
func (p *parser) refuse(words ...string) {
	if p.Accept(words...) {
		panic(Unsupported("%s", strings.ToUpper(strings.TrimSuffix(strings.Join(words, " "), " ("))))
	}
}

func (p *parser) finish() {
	if t := p.Next(); t.Kind != lexer.End {
		panic(Errorf(CodeSyntax, "%.40s is not expected here", t.Text))
	}
}

// enter goes one level deeper, and leave comes back.
func (p *parser) enter() {
	p.outerHeights = append(p.outerHeights, p.height)
	p.height = 0
	if p.depth++; p.depth > maxDepth {
		panic(Errorf(CodeLimit, "more than %d levels are nested", maxDepth))
	}
}

func (p *parser) leave() {
	p.depth--
	p.height = max(p.outerHeights[p.depth], p.height+1)
	p.outerHeights = p.outerHeights[:p.depth]
}

// checkChain refuses the nth link of a chain that is too long.
func (p *parser) checkChain(n int) {
	p.height++
	if n > maxChain || p.height > maxHeight {
		panic(Errorf(CodeLimit, "more than %d operations are chained", maxChain))
	}
}

// checkColumnCount refuses the nth of too many columns.
func checkColumnCount(n int) {
	if n >= maxColumns {
		panic(Errorf(CodeLimit, "a list has more than %d columns", maxColumns))
	}
}

func (p *parser) isName() bool {
	t := p.Next()
	return t.Kind == lexer.Name || t.Kind == lexer.Word && !isReserved(t.Word)
}

func (p *parser) name() string {
	if !p.isName() {
		p.fail("a name")
	}
	return p.text()
}

// label reads a name where any word is one.
func (p *parser) label() string {
	if p.Next().Kind == lexer.Word {
		return p.text()
	}
	return p.name()
}

// names reads names in brackets, if a bracket comes next.
func (p *parser) names() []string {
	if !p.Accept("(") {
		return nil
	}
	names := lexer.List(&p.Cursor, p.name)
	p.expect(")")
	return names
}

func (p *parser) integer() int {
	n, err := strconv.Atoi(p.Next().Text)
	if err != nil || p.Next().Kind != lexer.Number {
		p.fail("a whole number")
	}
	p.Pos++
	return n
}

// statement reads a statement up to its end.
func (p *parser) statement() {
	st := p.found
	st.With = p.with()
	if p.isQuery() || p.Is("(", "table") {
		st.Query, st.With = p.queryWith(st.With), nil
		return
	}

	st.Verb = p.Next().Word
	for p.Next().Kind != lexer.End && !p.Is(";") {
		p.piece()
	}
}

// piece reads the next piece of a statement that is not a query, and what that piece announces.
func (p *parser) piece() {
	st := p.found
	add := func(piece Piece) { st.Pieces = append(st.Pieces, piece) }
	previous := p.Peek(-1).Word
	changes := st.Verb == "insert" || st.Verb == "update" || st.Verb == "delete"

	switch {
	case p.isQuery() && (changes && previous != "default" || previous == "as" || previous == "explain"):
		add(Piece{Query: p.query()})
		return
	case previous != "." && tokenValue(p.Next()) == "public" && p.Next().Kind != lexer.String && p.Peek(1).Word == ".":
		p.Pos += 2 // all tables are in this schema
		return
	case p.Is("::") && p.Peek(-1).Kind == lexer.String: // DEFAULT 'new'::text
		p.Pos++
		p.typeName()
		p.copiedTo = p.Peek(-1).After()
		return
	}

	t := p.take()
	copied := Piece{Word: t.Word, Text: t.Text, Glued: t.At == p.copiedTo}
	if p.copiedTo = t.After(); t.Kind == lexer.String {
		copied.Text = lexer.Literal(t.Unquoted())
	}
	add(copied)

	switch word := t.Word; {
	case word == "explain" && p.Is("insert", "update", "delete"):
		st.Verb = p.Next().Word
	case !changes:
	case word == "=", word == "where":
		add(Piece{Expr: p.value()})
	case word == "returning":
		add(Piece{Items: p.items()})
	case word == "from" && st.Verb == "update":
		add(Piece{From: p.sources()})
	case word == "using" && st.Verb == "delete":
		panic(Unsupported("DELETE with USING"))
	}
}
