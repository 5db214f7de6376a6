// Package differential generates typed SQL statements, runs them on aergo and on a real PostgreSQL, and
// compares the answers: rows, names and types of columns and parameters, command tags, and SQLSTATE codes.
//
// The generator avoids behavior that SQL leaves to the query plan. Rows are compared in order only if ORDER
// BY is total. Where DISTINCT or min picks one of several equal values, the values are first normalized, so
// that 1.0 never competes with 1.00. An expression that can fail appears only where every plan evaluates it.
package differential

import (
	_ "embed"
	"regexp"
	"strings"
)

//go:embed grammar.txt
var grammarText string

// symbol is a symbol of the grammar from which expressions are generated: an SQL type, or another part of an
// expression. grammar.txt explains the contents of symbol.lists.
type symbol struct {
	name    string
	sqlType string // empty if the symbol is not a type
	lists   map[string][]string
}

func (s *symbol) isComparable() bool { return s.lists["key"] != nil }

// grammar is the content of grammar.txt.
type grammar struct {
	symbols           map[string]*symbol
	types, comparable []*symbol

	placeholder, markedParam, plainNumber *regexp.Regexp
	blanks                                *strings.Replacer
}

func loadGrammar() *grammar {
	g := &grammar{
		symbols:     map[string]*symbol{},
		placeholder: regexp.MustCompile(`<([a-zA-Z]+)([=?~!]?)([0-9]?)>`),
		markedParam: regexp.MustCompile(`\$[0-9]+§`),
		plainNumber: regexp.MustCompile(`^-?[0-9]{1,9}(\.[0-9]+)?$`),
		blanks:      strings.NewReplacer("∅", "", "␣", " ", "␤", "\n"),
	}
	var current *symbol
	for line := range strings.Lines(grammarText) {
		word, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch rest = strings.TrimSpace(rest); word {
		case "", "#":
		case "==":
			name, sqlType, _ := strings.Cut(rest, " ")
			current = &symbol{name: name, sqlType: sqlType, lists: map[string][]string{}}
			g.symbols[name] = current
			if sqlType != "" {
				g.types = append(g.types, current)
			}
		default:
			current.lists[word] = append(current.lists[word], strings.Split(rest, " ; ")...)
		}
	}

	for _, t := range g.types {
		if t.isComparable() {
			g.comparable = append(g.comparable, t)
		}
	}
	return g
}
