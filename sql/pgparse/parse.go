package pgparse

import (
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

// ParseExpr reads one expression.
func ParseExpr(source string) (e *Expr, err error) {
	defer Catch(&err)

	p := newParser(source)
	e = p.value()
	p.finish()
	return e, nil
}

// parser reads tokens. At the first error it panics, for Catch.
type parser struct {
	lexer.Cursor
	depth    int
	common   []*CommonTable // names that WITH has given, and that hold here
	found    *Statement
	defining []*CommonTable // those whose queries are being read
	sourced  []*Source      // the tables that have been named without a schema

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
		panic(p.errorHere("%s is missing before %.40s", missing, t.Text))
	}
	panic(p.errorHere("%s is missing at the end", missing))
}

// errorHere returns a syntax error at the next token.
func (p *parser) errorHere(format string, args ...any) *Error {
	err := Errorf(CodeSyntax, format, args...)
	err.At = p.Next().At + 1
	return err
}

// refuse fails if the words come next, since they begin something that aergo cannot run.
func (p *parser) refuse(words ...string) {
	if p.Accept(words...) {
		panic(Unsupported("%s", strings.ToUpper(strings.TrimSuffix(strings.Join(words, " "), " ("))))
	}
}

func (p *parser) finish() {
	if t := p.Next(); t.Kind != lexer.End {
		panic(p.errorHere("%.40s is not expected here", t.Text))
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
	if p.Accept("explain") {
		st.Explains = true
		if p.Is("analyze", "analyse", "verbose") || p.Is("(") && p.Peek(1).Word != "select" {
			panic(Unsupported("options of EXPLAIN"))
		}
	}
	p.refuse("merge", "into")

	common := p.with()
	if p.isChange() {
		st.Change = p.change(common)
	} else {
		st.Query = p.queryWith(common)
	}
}
