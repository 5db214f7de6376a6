package dialect

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"aergo/sql/lexer"
	"aergo/table/decimal"
)

// ScanRequest is what one use of a table in a statement needs from it, besides its columns.
type ScanRequest struct {
	// Conditions hold for all rows that count. They compare values of the column's own kind. Without measures
	// the statement looks at the rows again, so that the table may give others too.
	Conditions []Condition
	// Measures ask for groups instead of rows: see summary.go. The first one is the number of rows.
	Measures []Measure
	// Keys are the encoded keys of the only rows that it wants, ascending; nil for all.
	Keys [][]byte
	// WordSearch are in all rows that count, which the statement looks at again.
	Words *WordSearch
}

// pushDown tells the catalogue what a resolved query wants of each of its tables.
func (r *resolver) pushDown(q *query) {
	alone := q
	if len(q.parts) > 1 {
		alone = nil
	}
	for _, p := range q.parts {
		r.pushDownCore(p, alone)
	}
}

// pushDownCore is pushDown for one SELECT. q is its query, if that has no other parts.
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
		conditions, decided := p.conditionsOn(s)
		words := p.wordsOn(s)
		if i == 0 && !r.isRandom && words == nil && r.summarize(p, q, s, conditions, decided) {
			continue
		}
		if conditions != nil || words != nil {
			t, err := r.catalogue.Narrow(s.table, ScanRequest{Conditions: conditions, Words: words})
			check(err)
			s.table = cmp.Or(t, s.table)
		}
	}
}

// conditionsOn returns the conditions that a WHERE puts on a table, and the expressions that they fully
// replace.
func (p *selectCore) conditionsOn(s *source) (all []Condition, decided []*expr) {
	for _, e := range conjuncts(p.where, nil) {
		conditions, ok := conditionsOf(s, e, nil)
		isPlain := ok && e.every(func(e *expr) bool { return e.does != opColumn || p.isUnambiguous(e) })
		if isPlain && !slices.ContainsFunc(conditions, func(c Condition) bool { return !c.isOfKind(s.column(c.Column).Kind) }) {
			all, decided = append(all, conditions...), append(decided, e)
		}
	}
	return all, decided
}

// conjuncts appends the operands of a chain of ANDs.
func conjuncts(e *expr, all []*expr) []*expr {
	switch {
	case e == nil:
		return all
	case e.does == opList && len(e.args) == 1:
		return conjuncts(e.args[0], all)
	case e.does == opInfix && e.word == "and":
		return conjuncts(e.args[1], conjuncts(e.args[0], all))
	}
	return append(all, e)
}

// every reports whether something holds for an expression and all its operands. It does not look into
// queries.
func (e *expr) every(holds func(*expr) bool) bool {
	return e == nil || holds(e) && !slices.ContainsFunc(e.args, func(a *expr) bool { return !a.every(holds) })
}

// column returns the column of a name, which the source has.
func (s *source) column(name string) Column {
	return s.columns[slices.IndexFunc(s.columns, func(c Column) bool { return c.Name == name })]
}

// isUnambiguous reports whether the name of a column can mean nothing but the one that it was resolved to.
func (p *selectCore) isUnambiguous(e *expr) bool {
	isQualified := len(e.names) > 1 && strings.EqualFold(e.names[0].Unquoted(), e.source.visibleName())
	return !slices.ContainsFunc(p.from, func(s *source) bool {
		return s != e.source && hasColumn(s.columns, e.as) && (!isQualified || strings.EqualFold(s.visibleName(), e.source.visibleName()))
	})
}

// isOfKind reports whether the value of a condition compares with values of a kind as they do with each
// other.
func (c Condition) isOfKind(k Kind) bool {
	if c.Kind == Text {
		return k == Text || k == Any || k.isDate()
	}
	_, isNumber := decimal.Parse([]byte(c.Value))
	return isNumber && (k == Integer || k.isExact())
}

// precomputeCount computes the result of a part that only counts the rows of a table, or of a range of its
// keys.
func (r *resolver) precomputeCount(p *selectCore) {
	p.count = ""
	if len(p.from) != 1 || p.from[0].table == nil || len(p.group) > 0 || p.having != nil || len(p.windows) > 0 {
		return
	}
	for _, i := range p.items {
		if i.star || i.value.does != opCall || i.value.word != "count" || !i.value.call.star ||
			i.value.call.filter != nil || i.value.call.over != nil {
			return
		}
	}
	conditions, ok := conditionsOf(p.from[0], p.where, nil)
	if !ok || slices.ContainsFunc(conditions, func(c Condition) bool { return c.Kind == Number }) {
		return
	}
	n, known, err := r.catalogue.Count(p.from[0].table, conditions)
	if check(err); known {
		p.count = strconv.FormatUint(n, 10)
	}
}

// conditionsOf takes an expression apart into conditions that all have to hold, and says whether it is made
// of such.
func conditionsOf(s *source, e *expr, all []Condition) ([]Condition, bool) {
	if e == nil {
		return all, true
	}
	ok := false
	switch {
	case e.does == opList && len(e.args) == 1:
		return conditionsOf(s, e.args[0], all)
	case e.does == opInfix && e.word == "and":
		if all, ok = conditionsOf(s, e.args[0], all); ok {
			all, ok = conditionsOf(s, e.args[1], all)
		}
	case e.does == opBetween && e.word == "between":
		if all, ok = appendCondition(s, e.args[0], ">=", e.args[1], all); ok {
			all, ok = appendCondition(s, e.args[0], "<=", e.args[2], all)
		}
	case e.does == opInfix:
		if all, ok = appendCondition(s, e.args[0], e.word, e.args[1], all); !ok {
			turned := strings.NewReplacer("<", ">", ">", "<").Replace(e.word)
			all, ok = appendCondition(s, e.args[1], turned, e.args[0], all)
		}
	}
	return all, ok
}

func appendCondition(s *source, column *expr, operator string, value *expr, all []Condition) ([]Condition, bool) {
	minus := ""
	if value.does == opPrefix && value.word == "-" {
		minus, value = "-", value.args[0]
	}
	isText := value.token.Kind == lexer.String
	if column.does != opColumn || column.source != s || value.does != opLiteral ||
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

// number returns the number that a literal is in decimal digits, and false if it is none.
func (e *expr) number() (decimal.Number, bool) {
	if e.token.Kind != lexer.Number {
		return decimal.Number{}, false
	}
	return decimal.ParseLenient([]byte(strings.ReplaceAll(e.token.Text, "_", "")))
}
