package dialect

import (
	"slices"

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
