package syntax

import (
	"fmt"
	"slices"
	"strings"

	"aergo/contract/lang"
)

// Edition is an edition of the language.
type Edition int

// The editions of the language. Row conditions and formulas always use the first.
const (
	First Edition = 1 + iota
	Second
	Third // a revision of Second; blocks store it under Second's number
)

// parser reads a source by recursive descent: a method for each rule of the grammar.
type parser struct {
	source       string
	edition      Edition
	tokens       []token
	at           int
	depth        int
	lastPosition Position // the most recent result of position

	inScope        []string   // variable names by slot; empty once out of scope
	variables      []Variable // the first mention of each variable
	queries        []*Query   // the enclosing queries, innermost last
	aggregateDepth int        // number of enclosing aggregates
	formula        *Vocabulary
}

// reserved lists the keywords that must be quoted to name a table, a column or a variable.
const reserved = ` all and as asc between by call case cast check create delete desc distinct else end exists false for from function group having if in inner insert into is join let like limit loop not null offset on or order outer primary references require return select set then true union unique update values when where `

func isReserved(t token) bool {
	return t.kind == tokenWord && strings.Contains(reserved, " "+strings.ToLower(t.text)+" ")
}

// atReserved reports whether t, the current token, cannot be a name. LEFT and CROSS are reserved only where
// they begin a join.
func (p *parser) atReserved(t token) bool {
	return isReserved(t) || (t.is("LEFT") || t.is("CROSS")) && (p.peek(1).is("JOIN") || p.peek(1).is("OUTER"))
}

func newParser(source string, edition Edition) (*parser, error) {
	tokens, err := lex(source, 0, edition)
	return &parser{source: source, edition: edition, tokens: tokens}, err
}

func (p *parser) errorAt(at int, help, format string, args ...any) *lang.Error {
	return lang.ErrorAt(p.source, at, help, format, args...)
}

// position returns the position of the current token. Calls must follow source order, because lines are
// counted incrementally.
func (p *parser) position() Position {
	at := p.current().from
	p.lastPosition = Position{Offset: at, Line: max(p.lastPosition.Line, 1) + strings.Count(p.source[p.lastPosition.Offset:at], "\n")}
	return p.lastPosition
}

func (p *parser) current() token { return p.tokens[p.at] }

// peek returns the token n places after the current one.
func (p *parser) peek(n int) token { return p.tokens[min(p.at+n, len(p.tokens)-1)] }

func (p *parser) advance() {
	if p.current().kind != tokenEnd {
		p.at++
	}
}

// accept consumes the given sequence of keywords or symbols if it comes next, and reports whether it did.
func (p *parser) accept(words ...string) bool {
	for i, w := range words {
		if !p.peek(i).is(w) {
			return false
		}
	}
	p.at += len(words)
	return true
}

// acceptSecondEdition is like accept, for keywords that the first edition lacks.
func (p *parser) acceptSecondEdition(words ...string) bool {
	return p.edition >= Second && p.accept(words...)
}

func (p *parser) expect(word string) error {
	if p.accept(word) {
		return nil
	}
	return p.expected("%s", word)
}

// expected returns a syntax error for the current token. format describes the token that was expected.
func (p *parser) expected(format string, args ...any) *lang.Error {
	t := p.current()
	if t.kind == tokenEnd {
		return p.errorAt(t.from, "", "the source ends where "+format+" is wanted", args...)
	}
	wanted := fmt.Sprintf(format, args...)
	return p.errorAt(t.from, p.adviceOn(wanted), "%.40q stands where %s is wanted", p.source[t.from:t.to], wanted)
}

// parseName parses an identifier. what describes it in errors, as in "a table".
func (p *parser) parseName(what string) (string, error) {
	t := p.current()
	// From the second edition on, LEFT is accepted as a name here even before JOIN.
	if t.kind != tokenQuoted && t.kind != tokenWord || isReserved(t) || p.edition == First && p.atReserved(t) || t.text == "" {
		err := p.expected("%s", what)
		if isReserved(t) && what != "an expression" {
			err.Help = `this is a reserved word in SQL; choose another name, or quote it, as in "` + t.text + "\""
		}
		if t.is("IF") && p.peek(1).is("NOT") {
			err.Help = "remove IF NOT EXISTS: aergo contract set keeps the rows of an existing table"
		}
		return "", err
	}
	p.at++
	return t.text, nil
}

// parseNames parses a parenthesized list of distinct column names.
func (p *parser) parseNames() ([]string, error) {
	if err := p.expect("("); err != nil {
		return nil, err
	}
	var out []string
	for {
		n, err := p.parseName("a column")
		if err != nil {
			return nil, err
		}
		if slices.Contains(out, n) {
			return nil, p.errorAt(p.tokens[p.at-1].from, "", "%s is listed twice", n)
		}
		out = append(out, n)
		if !p.accept(",") {
			return out, p.expect(")")
		}
	}
}
