package dialect

import "slices"

// isName says whether the next token is a name, where one has to stand. As in SQLite, LEFT and the other words of
// joins are: stock has a column "left".
func (p *parser) isName() bool {
	t := p.next()
	isJoin := p.is("natural", "left", "right", "full", "inner", "outer", "cross")
	if after := p.behind(1).word; isJoin && after != "join" && after != "outer" && after != "(" {
		return true
	}
	return t.kind == tokenName || t.kind == tokenWord && !isReserved(t.word)
}

// isReserved says whether a word can be no name unless it stands in quotes.
func isReserved(word string) bool {
	return slices.Contains(reserved[:], word)
}

var reserved = [...]string{
	"all", "and", "as", "between", "case", "cast", "collate", "cross", "distinct", "else", "escape", "except", "exists", "from", "full", "glob", "group",
	"having", "in", "inner", "intersect", "is", "isnull", "join", "left", "like", "limit", "match", "natural", "not", "notnull", "null", "on", "or", "order",
	"outer", "regexp", "right", "select", "then", "union", "using", "values", "when", "where", "window", "with",
}
