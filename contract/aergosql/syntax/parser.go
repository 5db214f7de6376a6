package syntax

import (
	"fmt"
	"slices"
	"strings"

	"aergo/contract/lang"
)

// Edition is an edition of the language.
type Edition int

// The editions. Conditions on rows and formulas are always of the first.
const (
	First Edition = 1 + iota
	Second
	Third // a revision of the second, so blocks know it by that number
)

// parser reads a source by recursive descent: a method for each rule of the grammar.
type parser struct {
	isTable bool // the source is the definition of one table, and no program
	source  string
	edition Edition
	tokens  []token
	at      int
	depth   int
	last    Position // the latest that was asked for

	inSight   []string   // names of the function's variables by slot, empty once they are out of sight
	variables []Variable // where each of them is named first
	queries   []*Query   // that the parser is in
	inside    int        // aggregates that it is in
	formula   *Vocabulary
}

// reserved are the keywords that name neither a table, a column nor a variable, unless they stand in quotes.
const reserved = ` all and as asc between by call case cast check create delete desc distinct else end exists false for from function group having if in inner insert into is join let like limit loop not null offset on or order outer primary references require return select set then true union unique update values when where `

func isReserved(t token) bool {
	return t.kind == tokenWord && strings.Contains(reserved, " "+strings.ToLower(t.text)+" ")
}

// atReserved reports whether the present token names nothing: LEFT does, unless it begins a join, and so does
// CROSS.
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

// position returns where the present token begins. It is asked in the order of the source.
func (p *parser) position() Position {
	at := p.current().from
	p.last = Position{Offset: at, Line: max(p.last.Line, 1) + strings.Count(p.source[p.last.Offset:at], "\n")}
	return p.last
}

func (p *parser) current() token { return p.tokens[p.at] }

// peek returns a token behind the present one.
func (p *parser) peek(n int) token { return p.tokens[min(p.at+n, len(p.tokens)-1)] }

func (p *parser) advance() {
	if p.current().kind != tokenEnd {
		p.at++
	}
}

// accept takes the words, if they stand here one after another.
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

// expected returns the error that the current token is not the one that format describes.
func (p *parser) expected(format string, args ...any) *lang.Error {
	t := p.current()
	if t.kind == tokenEnd {
		return p.errorAt(t.from, "", "the source ends where "+format+" is wanted", args...)
	}
	wanted := fmt.Sprintf(format, args...)
	return p.errorAt(t.from, p.adviceOn(wanted), "%.40q stands where %s is wanted", p.source[t.from:t.to], wanted)
}

// parseName parses a name of what.
func (p *parser) parseName(what string) (string, error) {
	t := p.current()
	// A name is wanted, so LEFT is one even before JOIN.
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

// parseNames parses names of columns in brackets.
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
