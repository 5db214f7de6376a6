package rule

import (
	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/internal/lists"
)

// A Reference is a foreign key value in a row: the rule that declares the foreign key, and the row that the
// value refers to.
type Reference struct {
	Rule *Rule
	Row  []byte // state key of the row that is referred to
}

// References returns the rows that a row refers to by foreign keys, each with its rule, given the row's
// encoded key and fields.
func (s *Set) References(tuple, fields []byte) ([]Reference, error) {
	row := &relation.Row{Table: s.Table, Tuple: tuple, Data: fields}
	entries, err := s.entriesOf(row, func(r *Rule) bool { return r.Kind == lang.RuleReferences })
	out := lists.Map(entries.refers, func(e ruleEntry) Reference { return Reference{Rule: e.rule, Row: e.row} })
	return out, err
}

// UniqueEntries returns the state keys by which a row holds its unique values. Two rows that have one in
// common cannot both be there.
func (s *Set) UniqueEntries(tuple, fields []byte) ([][]byte, error) {
	row := &relation.Row{Table: s.Table, Tuple: tuple, Data: fields}
	entries, err := s.entriesOf(row, func(r *Rule) bool { return r.Kind == lang.RuleUnique })
	out := lists.Map(entries.unique, func(e ruleEntry) []byte { return e.key })
	return out, err
}
