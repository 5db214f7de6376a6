package dialect

import (
	"slices"
	"strings"

	"aergo/sql/lexer"
)

// isSearch reports whether e is a full-text search. Its last argument is the pattern, and the others are the
// texts.
func (e *expr) isSearch() bool {
	return e.op == opCall && (e.word == "matches" || e.word == "match_rank") && len(e.args) > 1
}

// expandSearchColumns rewrites a call of the full-text search function whose first argument is a table's
// name. It replaces that name with all of the table's columns that can hold texts.
func (e *expr) expandSearchColumns(sc *scope) {
	first := e.args[0]
	if len(e.args) != 2 || first.op != opColumn || len(first.names) != 1 {
		return
	}
	at := slices.IndexFunc(sc.sources, func(s *source) bool { return strings.EqualFold(s.visibleName(), first.names[0].Unquoted()) })
	sc.resolveColumn(first)
	if at < 0 || first.source != nil {
		return
	}

	null := token{Kind: lexer.Word, At: first.token.At, Text: "NULL", Word: "null"}
	texts := []*expr{{op: opLiteral, word: "null", token: null}} // used only if the table has no text column
	for _, c := range sc.sources[at].columns {
		if c.Kind == Text || c.Kind == Any || c.Kind == JSON {
			texts = append(texts, columnOf(sc.sources[at], c.Name, first.token.At))
		}
	}
	e.args = append(texts[min(1, len(texts)-1):], e.args[1])
}

func columnOf(s *source, name string, at int) *expr {
	return &expr{op: opColumn, token: nameToken(name, at), names: []token{nameToken(s.visibleName(), at), nameToken(name, at)}}
}
