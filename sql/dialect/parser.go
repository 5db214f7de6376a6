package dialect

import (
	"strings"

	"aergo/sql/lexer"
)

type token = lexer.Token

// parser reads tokens. At the first error it panics with a bailout.
type parser struct {
	lexer.Cursor
	depth int
}

// newParser scans a part of a source, and fails on any invalid token.
func newParser(source string, part lexer.Span) *parser {
	cursor, ok := lexer.SQLite.Cursor(source, part)
	if !ok {
		refuseSize(source, part.From, helpSplitStatement, "the statement has more than %d tokens", lexer.MaxTokens)
	}

	p := &parser{Cursor: cursor}
	for i, t := range p.Tokens {
		switch {
		case t.Kind == lexer.Parameter:
			p.refuseAt(t, helpPostgres, "aergo's dialect takes no parameters")
		case t.Kind == lexer.OpenComment:
			p.refuseAt(t, "close it with */", "the comment is not closed")
		case t.Kind == lexer.OpenQuote:
			p.refuseAt(t, "put text in 'single quotes', and write '' for a quote inside it", "the closing quote is missing")
		case t.Kind == lexer.Stray:
			p.refuseAt(t, helpPostgres, "unexpected %q", t.Text[0])
		case t.Kind == lexer.String && (p.Peek(i+1).Word == "." || p.Peek(i-1).Word == "."):
			p.Tokens[i].Kind = lexer.Name // as in SQLite: 'accounts'.* and accounts.'id' can mean nothing else
		}
	}
	return p
}

// expect consumes the given words, and fails if they do not come next.
func (p *parser) expect(words ...string) {
	for _, word := range words {
		if !p.Accept(word) {
			p.failExpected(strings.ToUpper(word))
		}
	}
}

// failExpected fails with an error saying that expected is missing before the next token.
func (p *parser) failExpected(expected string) {
	p.fail("%s is missing before %s", expected, p.describeNext())
}

// fail fails at the next token.
func (p *parser) fail(format string, args ...any) {
	p.refuseAt(p.Next(), helpPostgres, format, args...)
}

// refuseComplexity is like fail, for a statement that exceeds a limit of the parser.
func (p *parser) refuseComplexity(format string, limit int) {
	check(ErrorAt(p.Source, p.Next().At, "", format, limit).Because(TooComplex))
}

func (p *parser) refuseAt(t token, help, format string, args ...any) {
	panic(bailout{ErrorAt(p.Source, t.At, help, format, args...)})
}

// describeNext returns the text of the next token, for use in an error message.
func (p *parser) describeNext() string {
	if t := p.Next(); t.Kind != lexer.End {
		return t.Text
	}
	return "the end"
}

// enter increases the nesting depth, and fails if it exceeds maxDepth. leave decreases it.
func (p *parser) enter() {
	p.depth++
	if p.depth > maxDepth {
		p.refuseComplexity("more than %d levels are nested here", maxDepth)
	}
}

func (p *parser) leave() { p.depth-- }

// atEnd reports whether the statement ends here.
func (p *parser) atEnd() bool { return p.Next().Kind == lexer.End || p.Is(";") }

// parseBracketed reads a list in brackets.
func parseBracketed[T any](p *parser, item func() T) []T {
	p.expect("(")
	all := lexer.List(&p.Cursor, item)
	p.expect(")")
	return all
}
