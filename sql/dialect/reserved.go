package dialect

import (
	"slices"
	"strings"

	"aergo/sql/lexer"
)

// isName reports whether the next token can be a name in a position that requires a name. As in SQLite, LEFT
// and the other join keywords are allowed, so a table may have a column "left".
func (p *parser) isName() bool { return isPlainName(p.Next()) || p.isJoin() }

// isPlainName reports whether a token is a name wherever it appears.
func isPlainName(t token) bool {
	return t.Kind == lexer.Name || t.Kind == lexer.Word && !isReserved(t.Word)
}

func (p *parser) isJoin() bool {
	return p.Is("natural", "left", "right", "full", "inner", "outer", "cross")
}

// failExpectedName reports a syntax error at a position where a name or an expression is missing. If a
// keyword stands there, the error assumes that the keyword was meant as a name, unless the following token
// shows that it begins a clause.
func (p *parser) failExpectedName(what string) {
	after := p.Peek(1)
	begins := after.Word == "by" || p.Is("from", "where") && isPlainName(after)
	if isReserved(p.Next().Word) && !begins {
		p.refuseKeyword()
	}
	p.failExpected(what)
}

// refuseKeyword fails at a keyword that is used as a name.
func (p *parser) refuseKeyword() {
	p.refuse(KeywordHelp(p.describeNext()), "%s is a keyword", strings.ToUpper(p.describeNext()))
}

// KeywordHelp returns advice on how to use a keyword as a name.
func KeywordHelp(word string) string {
	return "to use it as a name, put it in double quotes: " + lexer.Quote(word)
}

// isReserved reports whether a word has to be quoted to be a name.
func isReserved(word string) bool {
	return slices.Contains(reserved[:], word)
}

var reserved = [...]string{
	"all", "and", "as", "between", "case", "cast", "collate", "cross", "distinct",
	"else", "escape", "except", "exists", "from", "full", "glob", "group",
	"having", "in", "inner", "intersect", "is", "isnull", "join", "left", "like",
	"limit", "match", "natural", "not", "notnull", "null", "on", "or", "order",
	"outer", "regexp", "right", "select", "then", "union", "using", "values", "when", "where", "window", "with",
}
