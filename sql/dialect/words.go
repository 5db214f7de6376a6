package dialect

import (
	"slices"
	"strings"
)

// WordSearch asks for rows that have the words of a pattern in some columns.
type WordSearch struct {
	Columns []string
	Pattern string
}

// isSearch reports whether an expression looks for words. Its last argument is the pattern, and the others
// are the texts.
func (e *expr) isSearch() bool {
	return e.does == opCall && (e.word == "matches" || e.word == "match_rank") && len(e.args) > 1
}

// expandSearchColumns replaces a table's name in a search by all its columns that can hold texts.
func (e *expr) expandSearchColumns(sc *scope) {
	first := e.args[0]
	if len(e.args) != 2 || first.does != opColumn || len(first.names) != 1 {
		return
	}
	at := slices.IndexFunc(sc.sources, func(s *source) bool { return strings.EqualFold(s.visibleName(), first.names[0].Unquoted()) })
	if sc.resolveColumn(first); at < 0 || first.source != nil {
		return
	}

	texts := []*expr{literal("NULL", first.token.At)} // for a table that has none
	for _, c := range sc.sources[at].columns {
		if c.Kind.HasWords() {
			texts = append(texts, columnOf(sc.sources[at], c.Name, first.token.At))
		}
	}
	e.args = append(texts[min(1, len(texts)-1):], e.args[1])
}

// HasWords reports whether columns of a kind are included when a whole table is searched.
func (k Kind) HasWords() bool { return k == Text || k == Any || k == JSON }

// wordsOn returns what a WHERE wants all rows of a table to match, nil if nothing.
func (p *selectCore) wordsOn(s *source) *WordSearch {
	for _, e := range conjuncts(p.where, nil) {
		if !e.isSearch() || e.word != "matches" {
			continue
		}
		texts, pattern := e.args[:len(e.args)-1], e.args[len(e.args)-1]
		isOther := func(a *expr) bool { return a.does != opColumn || a.source != s || !a.kind.HasWords() }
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
