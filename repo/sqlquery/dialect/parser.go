package dialect

import (
	"slices"
	"strings"

	"aergo/repo/sqlquery/advice"
)

// parser reads tokens. After a fault it reads nothing more.
type parser struct {
	source string
	tokens []token
	pos    int
	depth  int
	fault  *Error

	parameters map[string]*parameter // of the statement, by name
	values     map[int]bool          // bytes of the source at which parameters were read
}

func (p *parser) next() token { return p.tokens[p.pos] }

// behind returns a token further on.
func (p *parser) behind(n int) token { return p.tokens[min(p.pos+n, len(p.tokens)-1)] }

func (p *parser) take() token {
	t := p.next()
	if t.kind != tokenEnd {
		p.pos++
	}
	return t
}

func (p *parser) is(words ...string) bool {
	return p.next().word != "" && slices.Contains(words, p.next().word)
}

// accept takes a word if it stands next.
func (p *parser) accept(word string) bool {
	if p.is(word) {
		p.pos++
		return true
	}
	return false
}

// expect takes a word that has to stand next.
func (p *parser) expect(word string) {
	if !p.accept(word) {
		p.fail("%s is missing before %s", strings.ToUpper(word), p.shown())
	}
}

// fail ends the reading at the next token.
func (p *parser) fail(format string, args ...any) {
	if p.fault == nil {
		p.fault = ErrorAt(p.source, p.next().at, advice.OnWord(p.next().word), format, args...)
	}
	p.pos = len(p.tokens) - 1
}

func (p *parser) shown() string {
	if t := p.next(); t.kind != tokenEnd {
		return t.text
	}
	return "the end"
}

// nest runs fn one level deeper.
func (p *parser) nest(fn func()) {
	if p.depth++; p.depth > maxDepth {
		p.fail("more than %d levels lie in each other here", maxDepth)
	} else {
		fn()
	}
	p.depth--
}

// acceptBy takes ORDER BY or GROUP BY if it stands next. Without BY the word was meant as a name, unless a name follows.
func (p *parser) acceptBy(word string) bool {
	if after := p.behind(1); p.is(word) && (after.kind == tokenSign || after.kind == tokenEnd || isReserved(after.word)) {
		p.refuseKeyword()
	}
	if !p.accept(word) {
		return false
	}
	p.expect("by")
	return true
}

// textSince returns the source of the tokens that were taken since a position.
func (p *parser) textSince(from int) string {
	if p.pos <= from {
		return ""
	}
	last := p.tokens[p.pos-1]
	return p.source[p.tokens[from].at : last.at+len(last.text)]
}
