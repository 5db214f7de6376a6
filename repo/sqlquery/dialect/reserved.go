package dialect

import (
	"slices"
	"strings"
)

// isName says whether the next token is a name, where one has to stand. As in SQLite, LEFT and the other words of
// joins are: stock has a column "left".
func (p *parser) isName() bool {
	t := p.next()
	return t.kind == tokenName || t.kind == tokenWord && !isReserved(t.word) || p.isJoin()
}

func (p *parser) isJoin() bool {
	return p.is("natural", "left", "right", "full", "inner", "outer", "cross")
}

// missName fails where a name or an expression is missing. A keyword there was probably meant as one, unless its clause follows.
func (p *parser) missName(what string) {
	after := p.behind(1)
	begins := after.word == "by" || p.is("from", "where") && (after.kind == tokenName || after.kind == tokenWord && !isReserved(after.word))
	if _, isType := kindOfType(after.word); isReserved(p.next().word) && (!begins || isType) {
		p.refuseKeyword()
	}
	p.fail("%s is missing before %s", what, p.shown())
}

// refuseKeyword fails at a keyword that stands where a name does.
func (p *parser) refuseKeyword() {
	if word := p.next().text; p.fault == nil {
		p.fail("%s is a keyword", strings.ToUpper(word))
		p.fault.Help = KeywordHelp(word)
	}
}

// KeywordHelp says how a keyword becomes a name.
func KeywordHelp(word string) string { return "as a name it stands in double quotes: " + quote(word) }

// isReserved says whether a word can be no name unless it stands in quotes.
func isReserved(word string) bool {
	return slices.Contains(reserved[:], word)
}

var reserved = [...]string{
	"all", "and", "as", "between", "case", "cast", "collate", "cross", "distinct", "else", "escape", "except", "exists", "from", "full", "glob", "group",
	"having", "in", "inner", "intersect", "is", "isnull", "join", "left", "like", "limit", "match", "natural", "not", "notnull", "null", "on", "or", "order",
	"outer", "regexp", "right", "select", "then", "union", "using", "values", "when", "where", "window", "with",
}
