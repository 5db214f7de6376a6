package dialect

import (
	"slices"
	"strings"

	"aergo/sql/lexer"
)

// The columns that TargetRowsQuery returns for each assignment.
const (
	FoundCurrent = iota // the column's current value
	FoundNext           // the column's new value
	FoundAdded          // the increment; NULL unless it is independent of the row
	foundPerSet
)

// FoundSet returns an index into a row of TargetRowsQuery. set is the number of an assignment in the SET
// clause, and column selects one of its result columns, such as FoundNext.
func FoundSet(set, column int) int { return 1 + set*foundPerSet + column }

// TargetRowsQuery returns the query that finds the rows which an UPDATE or a DELETE changes. Its first column
// is the encoded key of a row; see FoundSet for the other columns.
func (s *Statement) TargetRowsQuery() *Statement {
	c := s.change
	p := &selectCore{items: []*item{keyOf(c.target)}, from: []*source{c.target}, where: c.where}
	a := incrementFinder{target: c.target, others: c.from}
	for _, set := range c.sets {
		p.items = append(p.items, a.items(set)...)
	}
	for i, from := range c.from {
		if i == 0 {
			from.join = ","
		}
		p.from = append(p.from, from)
	}
	return s.withQuery(&query{at: s.at, common: c.common, parts: []*selectCore{p}})
}

// InsertedRowsQuery returns the query for the rows that an INSERT writes. With ON CONFLICT DO UPDATE, each
// row has more columns: whether to update, and then the columns of TargetRowsQuery. The key is NULL if there
// is no existing row.
func (s *Statement) InsertedRowsQuery(columns, key []string) *Statement {
	c := s.change
	if c.conflict != ConflictUpdates {
		rows := *c.rows
		rows.common = slices.Concat(c.common, rows.common)
		return s.withQuery(&rows)
	}
	excluded := &commonTable{name: nameToken("excluded", s.at), query: c.rows}
	given, there := &source{name: excluded.name, isQualifiedOnly: true}, *c.target
	there.isMain = true
	p := &selectCore{from: []*source{given, &there}}
	for _, name := range columns {
		excluded.columns = append(excluded.columns, nameToken(name, s.at))
		p.items = append(p.items, &item{value: columnOf(given, name, s.at)})
	}
	there.join = "LEFT JOIN"
	for _, name := range key {
		same := s.combine("=", columnOf(&there, name, s.at), columnOf(given, name, s.at))
		if there.on != nil {
			same = s.combine("and", there.on, same)
		}
		there.on = same
	}
	where := c.where
	if where == nil {
		where = literal("TRUE", s.at)
	}
	p.items = append(p.items, &item{value: where}, keyOf(&there))
	a := incrementFinder{target: &there, others: p.from[:1]}
	for _, set := range c.sets {
		p.items = append(p.items, a.items(set)...)
	}
	return s.withQuery(&query{at: s.at, common: append(slices.Clone(c.common), excluded), parts: []*selectCore{p}})
}

func (s *Statement) withQuery(q *query) *Statement {
	return &Statement{source: s.source, at: s.at, query: q, parameters: s.parameters}
}

func (s *Statement) combine(word string, a, b *expr) *expr {
	return &expr{op: opInfix, word: word, token: token{Kind: lexer.Sign, At: s.at, Text: word, Word: word}, args: []*expr{a, b}}
}

func nameToken(name string, at int) token {
	return token{Kind: lexer.Name, At: at, Text: lexer.Quote(name)}
}

func literal(word string, at int) *expr {
	lower := strings.ToLower(word)
	return &expr{op: opLiteral, word: lower, token: token{Kind: lexer.Word, At: at, Text: word, Word: lower}}
}

func columnOf(s *source, name string, at int) *expr {
	return &expr{op: opColumn, token: nameToken(name, at), names: []token{nameToken(s.visibleName(), at), nameToken(name, at)}}
}

// keyOf returns a result column with the encoded key of the rows of s.
func keyOf(s *source) *item {
	return &item{value: &expr{op: opKey, token: s.name, keyOf: s}, alias: new(nameToken(KeyColumn, s.name.At))}
}

// incrementFinder extracts the amount that an assignment adds to its column: 5 for n = n + 5. Unlike new
// values, increments from two branches can be merged.
type incrementFinder struct {
	target *source
	others []*source // sources that do not depend on the changed row
}

// items returns the three result columns that TargetRowsQuery selects for one assignment of an UPDATE: the
// old value, the new value, and the amount added, which is NULL unless the assignment is an increment.
func (a incrementFinder) items(set assignment) []*item {
	at := set.column.token.At
	added, ok := a.remainder(set.value, set.column.text)
	if !ok || added == nil {
		added = literal("NULL", at)
	}
	next := &expr{op: opKept, token: set.value.token, args: []*expr{set.value, columnOf(a.target, set.column.text, at)}}
	return []*item{{value: columnOf(a.target, set.column.text, at)}, {value: next}, {value: added.clone()}}
}

// remainder takes a sum e that has column as a term, and returns the sum of the other terms, or nil if there
// are none. It returns false if e is not such a sum, or if the other terms depend on the row or on a query.
func (a incrementFinder) remainder(e *expr, column string) (*expr, bool) {
	switch {
	case e.op == opList && len(e.args) == 1, e.call != nil && len(e.args) > 0 && (e.word == "coalesce" || e.word == "ifnull"):
		return a.remainder(e.args[0], column)
	case e.op == opColumn:
		return nil, a.isColumn(e, column)
	case e.op != opInfix || e.word != "+" && e.word != "-":
		return nil, false
	}
	left, right := e.args[0], e.args[1]
	if rest, ok := a.remainder(left, column); ok && a.isIndependent(right) {
		switch {
		case rest != nil:
			return &expr{op: opInfix, word: e.word, token: e.token, args: []*expr{rest, right}}, true
		case e.word == "-":
			return &expr{op: opPrefix, word: "-", token: e.token, args: []*expr{right}}, true
		}
		return right, true
	}
	if rest, ok := a.remainder(right, column); ok && e.word == "+" && a.isIndependent(left) {
		if rest == nil {
			return left, true
		}
		return &expr{op: opInfix, word: "+", token: e.token, args: []*expr{left, rest}}, true
	}
	return nil, false
}

// ReadsOwnColumn reports whether the assignment i of a statement mentions the column that it sets.
func (s *Statement) ReadsOwnColumn(i int) bool {
	return mentions(s.change.sets[i].value, s.change.sets[i].column.text)
}

func mentions(e *expr, column string) bool {
	if e == nil || e.op != opColumn {
		return e != nil && slices.ContainsFunc(e.args, func(arg *expr) bool { return mentions(arg, column) })
	}
	parts := e.nameParts()
	return len(parts) > 0 && strings.EqualFold(parts[len(parts)-1], column) && !strings.EqualFold(parts[0], "excluded")
}

// isColumn reports whether an expression is a column of the row that is changed.
func (a incrementFinder) isColumn(e *expr, column string) bool {
	written := strings.Join(e.nameParts(), ".")
	return strings.EqualFold(written, column) || strings.EqualFold(written, a.target.visibleName()+"."+column)
}

// isIndependent reports whether an expression does not depend on the row that is changed.
func (a incrementFinder) isIndependent(e *expr) bool {
	if e == nil {
		return true
	}
	if e.query != nil || e.call != nil {
		return false // a function may give another value each time
	}
	if e.op == opColumn {
		return len(e.names) > 1 && slices.ContainsFunc(a.others, func(s *source) bool {
			return strings.EqualFold(s.visibleName(), e.names[0].Unquoted())
		})
	}
	return !slices.ContainsFunc(e.args, func(arg *expr) bool { return !a.isIndependent(arg) })
}

// clone returns a deep copy, so that each copy can be resolved in its own place. The expression must
// contain no queries or calls.
func (e *expr) clone() *expr {
	out := *e
	out.args = slices.Clone(e.args)
	for i, a := range out.args {
		if a != nil {
			out.args[i] = a.clone()
		}
	}
	return &out
}
