package dialect

import (
	"slices"
	"strings"

	"aergo/sql/lexer"
)

// WordSearch selects the rows that contain the words of Pattern in Columns.
type WordSearch struct {
	Columns []string
	Pattern string
}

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
		if c.Kind.HasWords() {
			texts = append(texts, columnOf(sc.sources[at], c.Name, first.token.At))
		}
	}
	e.args = append(texts[min(1, len(texts)-1):], e.args[1])
}

// HasWords reports whether columns of a kind are included when a whole table is searched.
func (k Kind) HasWords() bool { return k == Text || k == Any || k == JSON }

// wordsOn returns the full-text search that a row of s must match to satisfy the WHERE clause, or nil if
// there is none.
func (p *selectCore) wordsOn(s *source) *WordSearch {
	for _, e := range conjuncts(p.where, nil) {
		if !e.isSearch() || e.word != "matches" {
			continue
		}
		texts, pattern := e.args[:len(e.args)-1], e.args[len(e.args)-1]
		isOther := func(a *expr) bool { return a.op != opColumn || a.source != s || !a.kind.HasWords() }
		if pattern.isString() && !slices.ContainsFunc(texts, isOther) {
			want := &WordSearch{Pattern: pattern.token.Unquoted()}
			for _, a := range texts {
				want.Columns = append(want.Columns, a.as)
			}
			return want
		}
	}
	return nil
}

func columnOf(s *source, name string, at int) *expr {
	return &expr{op: opColumn, token: nameToken(name, at), names: []token{nameToken(s.visibleName(), at), nameToken(name, at)}}
}
