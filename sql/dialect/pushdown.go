package dialect

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"aergo/sql/lexer"
	"aergo/table/decimal"
)

// ScanRequest describes the rows that one use of a table in a statement needs.
type ScanRequest struct {
	// Conditions are true for all rows that the statement needs. Each compares a column with a value of the
	// column's own kind. If the field Measures is empty, the statement checks the rows again, so the table
	// may return other rows too.
	Conditions []Condition
	// Measures, if not empty, lists aggregates for the table to compute, so that it returns groups instead of
	// rows; see summary.go. The first aggregate is the number of rows.
	Measures []Measure
	// Words, if not nil, is a full-text search that every row needed by the statement matches. The statement
	// itself checks the returned rows against the search again.
	Words *WordSearch
}

// pushDown passes the conditions and aggregates of a resolved query to the catalogue, for each of its tables.
func (r *resolver) pushDown(q *query) {
	alone := q
	if len(q.parts) > 1 {
		alone = nil
	}
	for _, p := range q.parts {
		r.pushDownCore(p, alone)
	}
}

// pushDownCore implements pushDown for one SELECT. q is the enclosing query, or nil if that is a compound
// query.
func (r *resolver) pushDownCore(p *selectCore, q *query) {
	if p.count != "" || slices.ContainsFunc(p.from, func(s *source) bool { return s.inner != nil }) {
		return
	}

	var tables []*source
	for _, s := range p.from {
		if s.table != nil && s.table.Key != nil && !s.table.Takes {
			tables = append(tables, s)
		}
	}
	slices.SortStableFunc(tables, func(a, b *source) int { return cmp.Compare(b.table.Rows, a.table.Rows) })

	for i, s := range tables {
		conditions, replaced := p.conditionsOn(s)
		words := p.wordsOn(s)
		if i == 0 && !r.isRandom && words == nil && r.summarize(p, q, s, conditions, replaced) {
			continue
		}
		if conditions != nil || words != nil {
			t, err := r.catalogue.Narrow(s.table, ScanRequest{Conditions: conditions, Words: words})
			check(err)
			s.table = cmp.Or(t, s.table)
		}
	}
}

// conditionsOn returns the conditions that the WHERE clause puts on the table s. It also returns the terms of
// the clause that these conditions express completely.
func (p *selectCore) conditionsOn(s *source) (all []Condition, replaced []*expr) {
	for _, e := range conjuncts(p.where, nil) {
		conditions, ok := conditionsOf(s, e, nil)
		isPlain := ok && e.every(func(e *expr) bool { return e.op != opColumn || p.isUnambiguous(e) })
		if isPlain && !slices.ContainsFunc(conditions, func(c Condition) bool { return !c.isOfKind(s.column(c.Column).Kind) }) {
			all, replaced = append(all, conditions...), append(replaced, e)
		}
	}
	return all, replaced
}

// conjuncts appends the operands of a chain of ANDs.
func conjuncts(e *expr, all []*expr) []*expr {
	switch {
	case e == nil:
		return all
	case e.op == opList && len(e.args) == 1:
		return conjuncts(e.args[0], all)
	case e.op == opInfix && e.word == "and":
		return conjuncts(e.args[1], conjuncts(e.args[0], all))
	}
	return append(all, e)
}

// every reports whether holds is true for e and all its operands, recursively. It does not descend into
// queries.
func (e *expr) every(holds func(*expr) bool) bool {
	return e == nil || holds(e) && !slices.ContainsFunc(e.args, func(a *expr) bool { return !a.every(holds) })
}

// column returns the column with the given name, which must exist in s.
func (s *source) column(name string) Column {
	return s.columns[slices.IndexFunc(s.columns, func(c Column) bool { return c.Name == name })]
}

// isUnambiguous reports whether the column reference e can only mean the column that it was resolved to.
func (p *selectCore) isUnambiguous(e *expr) bool {
	isQualified := len(e.names) > 1 && strings.EqualFold(e.names[0].Unquoted(), e.source.visibleName())
	return !slices.ContainsFunc(p.from, func(s *source) bool {
		return s != e.source && hasColumn(s.columns, e.as) && (!isQualified || strings.EqualFold(s.visibleName(), e.source.visibleName()))
	})
}

// isOfKind reports whether comparing the condition's value with a column of kind k follows the same rules as
// comparing two values of that column.
func (c Condition) isOfKind(k Kind) bool {
	if c.Kind == Text {
		return k == Text || k == Any || k.isDate()
	}
	_, isNumber := decimal.Parse([]byte(c.Value))
	return isNumber && (k == Integer || k.isExact())
}

// precomputeCount computes the result of a SELECT that only counts the rows of a table, or the rows in a
// range of its keys.
func (r *resolver) precomputeCount(p *selectCore) {
	p.count = ""
	if len(p.from) != 1 || p.from[0].table == nil || len(p.group) > 0 || p.having != nil || len(p.windows) > 0 {
		return
	}
	for _, i := range p.items {
		if i.star || i.value.op != opCall || i.value.word != "count" || !i.value.call.star ||
			i.value.call.filter != nil || i.value.call.over != nil {
			return
		}
	}
	var conditions []Condition
	for _, e := range conjuncts(p.where, nil) {
		var ok bool
		if conditions, ok = conditionsOf(p.from[0], e, conditions); !ok {
			return
		}
	}
	if slices.ContainsFunc(conditions, func(c Condition) bool { return c.Kind == Number }) {
		return
	}
	n, known, err := r.catalogue.Count(p.from[0].table, conditions)
	check(err)
	if known {
		p.count = strconv.FormatUint(n, 10)
	}
}

// conditionsOf converts e, one of the operands of a chain of ANDs, to conditions on s, and appends them to
// all. It reports whether that is possible.
func conditionsOf(s *source, e *expr, all []Condition) ([]Condition, bool) {
	ok := false
	switch {
	case e.op == opBetween && e.word == "between":
		if all, ok = appendCondition(s, e.args[0], ">=", e.args[1], all); ok {
			all, ok = appendCondition(s, e.args[0], "<=", e.args[2], all)
		}
	case e.op == opInfix:
		if all, ok = appendCondition(s, e.args[0], e.word, e.args[1], all); !ok {
			turned := strings.NewReplacer("<", ">", ">", "<").Replace(e.word)
			all, ok = appendCondition(s, e.args[1], turned, e.args[0], all)
		}
	}
	return all, ok
}

func appendCondition(s *source, column *expr, operator string, value *expr, all []Condition) ([]Condition, bool) {
	minus := ""
	if value.op == opPrefix && value.word == "-" {
		minus, value = "-", value.args[0]
	}
	isText := value.token.Kind == lexer.String
	if column.op != opColumn || column.source != s || value.op != opLiteral || column.conversion != "" || value.conversion != "" ||
		!isText && value.token.Kind != lexer.Number || isText && minus != "" {
		return all, false
	}
	switch operator {
	case "==":
		operator = "="
	case "=", "<", "<=", ">", ">=":
	default:
		return all, false
	}

	c := Condition{Column: column.as, Operator: operator, Value: minus + value.token.Unquoted(), Kind: value.kind}
	if isText {
		c.Kind = Text
	} else if n, ok := value.number(); ok && value.kind == Number {
		c.Value = minus + string(n.Append(nil))
	}
	return append(all, c), true
}

// number returns the value of a decimal number literal, and false if e is not such a literal.
func (e *expr) number() (decimal.Number, bool) {
	if e.token.Kind != lexer.Number {
		return decimal.Number{}, false
	}
	return decimal.ParseLenient([]byte(strings.ReplaceAll(e.token.Text, "_", "")))
}
