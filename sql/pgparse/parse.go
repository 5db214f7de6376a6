package pgparse

import (
	"fmt"
	"iter"
	"strconv"
	"strings"

	"aergo/sql/lexer"
)

// Limits of a statement.
const (
	MaxBytes   = 16 << 20
	maxDepth   = 200  // nesting of brackets and queries
	maxChain   = 900  // chained operators, joins or unions
	maxHeight  = 5000 // height of the tree, including nested chains
	maxBetween = 10   // nesting of BETWEEN
	maxParams  = 65535
	maxColumns = 2000 // columns in a result or an ORDER BY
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
	return p.result, nil
}

// ParseBatches is like Parse, but yields a separate INSERT for each batch of the rows of a long one (see
// lexer.Outline), so that a tree with all rows is never in memory.
func ParseBatches(source string, batches []lexer.Span) iter.Seq2[*Statement, error] {
	return func(yield func(*Statement, error) bool) {
		if batches == nil {
			yield(Parse(source))
			return
		}
		head, tail := source[:batches[0].From], source[batches[len(batches)-1].To:]
		for _, batch := range batches {
			if !yield(Parse(head + source[batch.From:batch.To] + tail)) {
				return
			}
		}
	}
}

// ParseExpr reads one expression.
func ParseExpr(source string) (*Expr, error) { return parseWhole(source, (*parser).value) }

// parseWhole calls read, which must consume all of source.
func parseWhole[T any](source string, read func(*parser) T) (result T, err error) {
	defer Catch(&err)

	p := newParser(source)
	result = read(p)
	p.finish()
	return result, nil
}

// parser reads tokens. At the first error it panics with an *Error; see Catch.
type parser struct {
	lexer.Cursor
	common      []*CommonTable // the common tables that are in scope
	result      *Statement
	defining    []*CommonTable // the common tables whose queries are being read
	unqualified []*Source      // the tables that were named without a schema

	// height is an upper bound on the height of the trees built at the current nesting depth. A chain of
	// operations, such as a + b + c, is read in a loop, but builds a tree as tall as the chain is long, and
	// other packages walk that tree recursively.
	height       int
	outerHeights []int
}

func newParser(source string) *parser {
	return &parser{Cursor: lex(source), result: &Statement{}}
}

// take is like Take, but fails at the end of the statement.
func (p *parser) take() lexer.Token {
	if p.Next().Kind == lexer.End {
		p.fail("something")
	}
	return p.Take()
}

// text consumes a token, and returns its value; see tokenValue.
func (p *parser) text() string { return tokenValue(p.take()) }

func (p *parser) expect(words ...string) {
	if !p.Accept(words...) {
		p.fail(strings.ToUpper(strings.Join(words, " ")))
	}
}

// enclosed calls read between an opening and a closing bracket.
func enclosed[T any](p *parser, read func() T) T {
	p.expect("(")
	inner := read()
	p.expect(")")
	return inner
}

// fail panics with a syntax error. The argument missing describes the text that was expected before the next
// token.
func (p *parser) fail(missing string) {
	t := p.Next()
	if t.Kind == lexer.End {
		panic(p.errorHere("%s is missing at the end", missing))
	}
	err := p.errorHere("%s is missing before %.40s", missing, t.Text)
	switch {
	case t.Word == "?":
		err.Help = "write a parameter as $1"
	case t.Kind == lexer.Word && !p.isName() && (missing == "a name" || missing == "an expression"):
		err.Help = fmt.Sprintf("%s is a keyword; to use it as a name, put it in double quotes: %q", strings.ToUpper(t.Word), t.Text)
	}
	panic(err)
}

// errorHere returns a syntax error at the next token.
func (p *parser) errorHere(format string, args ...any) *Error {
	err := Errorf(CodeSyntax, format, args...)
	err.At = p.Next().At + 1
	return err
}

// refuseIfNext fails if the given words come next, since they begin a feature that aergo does not support.
func (p *parser) refuseIfNext(words ...string) {
	if p.Accept(words...) {
		panic(Unsupported("%s", strings.ToUpper(strings.TrimSuffix(strings.Join(words, " "), " ("))))
	}
}

func (p *parser) finish() {
	if t := p.Next(); t.Kind != lexer.End {
		panic(p.errorHere("%.40s is not expected here", t.Text))
	}
}

// enter increases the nesting depth, and fails if it exceeds maxDepth. leave decreases it.
func (p *parser) enter() {
	p.outerHeights = append(p.outerHeights, p.height)
	p.height = 0
	if len(p.outerHeights) > maxDepth {
		panic(Errorf(CodeLimit, "more than %d levels are nested", maxDepth))
	}
}

func (p *parser) leave() {
	depth := len(p.outerHeights) - 1
	p.height = max(p.outerHeights[depth], p.height+1)
	p.outerHeights = p.outerHeights[:depth]
}

// checkChain counts the nth operation of a chain such as a + b + c, and fails if the chain is too long or the
// tree too tall.
func (p *parser) checkChain(n int) {
	p.height++
	if n > maxChain || p.height > maxHeight {
		panic(Errorf(CodeLimit, "more than %d operations are chained", maxChain))
	}
}

// checkColumnCount fails if the column with index n exceeds maxColumns.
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

// label reads a name in a position where reserved words are allowed too.
func (p *parser) label() string {
	if p.Next().Kind == lexer.Word {
		return p.text()
	}
	return p.name()
}

// dotted reads the names that follow first, each after a dot, and returns all of them.
func (p *parser) dotted(first string) []string {
	names := []string{first}
	for p.Accept(".") {
		names = append(names, p.label())
	}
	return names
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
	st := p.result
	if p.Accept("explain") {
		st.Explains = true
		if p.Is("analyze", "analyse", "verbose") || p.Is("(") && p.Peek(1).Word != "select" {
			panic(Unsupported("options of EXPLAIN"))
		}
	}
	p.refuseIfNext("merge", "into")

	common := p.with()
	if p.isChange() {
		st.Change = p.change(common)
	} else {
		st.Query = p.queryWith(common)
	}
}
