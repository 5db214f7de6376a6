package dialect

import (
	"cmp"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"aergo/sql/lexer"
	"aergo/table/decimal"
)

// A grouped sum spends most of its time handing rows to SQLite. So the largest table of such a query
// returns one row for each set of rows that agree in the columns which the statement still uses, with their
// measures in hidden columns:
//
//	SELECT c.city, sum(o.amount) FROM orders o JOIN customers c ON c.id = o.customer
//	WHERE o.quantity > 5 GROUP BY 1
//
// gets one row per customer, and adds up their sums. SQLite still does the joins, the grouping and all
// else. Each such row is the first of its set, and they come in that order, so the answer is the same to
// the last digit.

// Measure is a value that a table works out for a group of its rows.
type Measure struct {
	Function string   // count, sum, min or max
	Of       *Formula // nil to count rows
	Kind     Kind     // Integer asks for one of 64 bits
}

// String returns the measure as a statement would say it.
func (m Measure) String() string {
	if m.Of == nil {
		return m.Function + "(*)"
	}
	if m.Of.Operator != "" {
		return m.Function + m.Of.String()
	}
	return m.Function + "(" + m.Of.String() + ")"
}

// MeasureColumn returns the name of the hidden column that has a measure, by its index.
func MeasureColumn(pos int) string { return "\x01" + strconv.Itoa(pos) }

// maxMeasures leaves room for a table's own columns among the 64 whose use SQLite reports.
const maxMeasures = 32

// Formula is a column, a number, or +, - or * of two formulas.
type Formula struct {
	Operator    string
	Left, Right *Formula
	Column      string
	Number      decimal.Number
}

func (f *Formula) String() string {
	switch {
	case f.Operator != "":
		return "(" + f.Left.String() + " " + f.Operator + " " + f.Right.String() + ")"
	case f.Column != "":
		return f.Column
	}
	return string(f.Number.Append(nil))
}

// scalars are functions that are known to be no aggregates. Any other one might see that rows are missing.
const scalars = " abs ceil ceiling char coalesce concat concat_ws date datetime exp floor format glob hex if ifnull iif instr " +
	"json_array json_object julianday length like ln log log10 log2 lower ltrim max min mod nullif pow power printf quote replace " +
	"round rtrim sign sqrt strftime substr substring time trim trunc typeof unixepoch upper "

// summarizer works out whether a part can use the groups of a table instead of its rows.
type summarizer struct {
	part  *selectCore
	table *source

	aggregates []*expr
	isBare     bool            // a result has a value of one row of its group, as of that with the least value
	named      map[string]bool // the columns of the table that the statement would still name
	measures   []Measure
}

// summarize makes a table of a part return groups, if the answer stays the same and the catalogue agrees.
// The table then applies the conditions itself, which replace the decided expressions.
func (r *resolver) summarize(p *selectCore, q *query, s *source, conditions []Condition, decided []*expr) bool {
	m := &summarizer{part: p, table: s, named: map[string]bool{}, measures: []Measure{{Function: "count", Kind: Integer}}}
	if !m.findAggregates(q) || !m.noteClauseColumns(decided) {
		return false
	}

	instead := map[*expr]func(*writer){}
	for _, e := range m.aggregates {
		var ok bool
		if instead[e], ok = m.rewrite(e); !ok {
			return false
		}
	}
	if !m.isWorthwhile(q) || slices.ContainsFunc(conditions, func(c Condition) bool { return s.column(c.Column).Odd }) {
		return false
	}

	t, err := r.catalogue.Narrow(s.table, ScanRequest{Conditions: conditions, Measures: m.measures})
	if check(err); t == nil {
		return false
	}
	s.table = t
	for e, write := range instead {
		e.instead = write
	}
	for _, e := range decided { // a row that an outer join makes up satisfies no condition
		e.instead = fixedText(m.hiddenColumn(0) + " IS NOT NULL")
	}
	return true
}

// findAggregates looks at all that the part says about groups, and says whether it has groups and all is
// understood.
func (m *summarizer) findAggregates(q *query) bool {
	p := m.part
	for i, it := range p.items {
		if it.star || !m.collectAggregates(it.value, p.groupsBy(i)) {
			return false
		}
	}
	if len(p.group)+len(m.aggregates) == 0 || len(p.windows) > 0 || !m.collectAggregates(p.having, false) {
		return false
	}
	return q == nil || !slices.ContainsFunc(q.order, func(t *term) bool { return !m.collectAggregates(t.value, false) })
}

// groupsBy reports whether a part groups by one of its results, whose equal values are written alike.
func (p *selectCore) groupsBy(pos int) bool {
	it := p.items[pos]
	return it.value.kind.hasCanonicalForm() && slices.ContainsFunc(p.group, func(e *expr) bool {
		if e.does == opLiteral {
			return e.parameter == nil && e.token.Text == strconv.Itoa(pos+1)
		}
		return e.does == opColumn && e.source == nil && it.alias != nil && strings.EqualFold(e.names[0].Unquoted(), it.alias.Unquoted())
	})
}

// hasCanonicalForm reports whether equal values of a kind are always written the same way. 1.10 and 1.1 are
// not.
func (k Kind) hasCanonicalForm() bool {
	return k.isNative() || k == Text || k.isDate() && !k.isCollated()
}

// collectAggregates finds the aggregates in an expression about groups.
func (m *summarizer) collectAggregates(e *expr, isGrouped bool) bool {
	switch {
	case e == nil:
		return true
	case e.query != nil && slices.ContainsFunc(m.part.from, func(s *source) bool { return s.isSeenInside }):
		return false // an aggregate in there may be one of this part
	case e.does == opCall && (e.call.over != nil || e.call.order != nil):
		return false
	case e.isAggregate():
		m.aggregates = append(m.aggregates, e)
		return true
	case e.does == opCall && !strings.Contains(scalars, " "+e.word+" "):
		return false
	case e.does == opColumn && e.source != nil:
		m.isBare = m.isBare || !isGrouped && !slices.ContainsFunc(m.part.group, func(by *expr) bool {
			return by.does == opColumn && by.source == e.source && by.as == e.as && by.kind.hasCanonicalForm()
		})
		return m.noteColumns(e)
	}
	return !slices.ContainsFunc(e.args, func(a *expr) bool { return !m.collectAggregates(a, isGrouped) })
}

func (e *expr) isAggregate() bool {
	if e.does != opCall {
		return false
	}
	if e.word == "count" && e.call.star {
		return true
	}
	return len(e.args) == 1 && slices.Contains([]string{"count", "sum", "total", "avg", "min", "max"}, e.word)
}

// noteColumns notes the columns of the table in an expression, and says whether they are without exceptions.
func (m *summarizer) noteColumns(e *expr) bool {
	return e.every(func(e *expr) bool {
		if e.does != opColumn || e.source != m.table {
			return true
		}
		m.named[e.as] = true
		return !e.odd
	})
}

// noteClauseColumns notes the columns that choose, join and group rows, and says whether groups can stand for
// rows there.
func (m *summarizer) noteClauseColumns(decided []*expr) bool {
	all := slices.DeleteFunc(conjuncts(m.part.where, nil), func(e *expr) bool { return slices.Contains(decided, e) })
	for _, s := range m.part.from {
		if strings.Contains(s.join, "RIGHT") || strings.Contains(s.join, "FULL") {
			return false
		}
		if s != m.table && strings.EqualFold(s.visibleName(), m.table.visibleName()) {
			return false
		}
		all = append(append(all, s.on, s.revision), s.arguments...)
	}
	return !slices.ContainsFunc(append(all, m.part.group...), func(e *expr) bool { return !m.noteColumns(e) })
}

// isWorthwhile reports whether grouping is worth it: there may be fewer groups than rows, and all rows would
// be read anyway.
func (m *summarizer) isWorthwhile(q *query) bool {
	key := m.table.table.Key
	isNamed := func(column string) bool { return m.named[column] }
	switch {
	case len(m.measures) > maxMeasures || !slices.ContainsFunc(key, func(column string) bool { return !isNamed(column) }):
		return false
	case isNamed(key[0]) && (q == nil || q.limit != nil):
		return false
	}
	// SQLite finds the least and the greatest key at once.
	isExtreme := func(e *expr) bool { return e.word == "min" || e.word == "max" }
	return len(m.part.group) > 0 || len(m.aggregates) > 1 || !isExtreme(m.aggregates[0]) || len(m.measures) > 1
}

// rewrite returns a function that writes an aggregate over groups. It returns nil if the aggregate stays as
// it is, and false if it cannot be computed from groups.
func (m *summarizer) rewrite(e *expr) (write func(*writer), ok bool) {
	isOwn := func(a *expr) bool {
		return a.query == nil && !a.isAggregate() && (a.does != opColumn || slices.Contains(m.part.from, a.source))
	}
	if !e.call.filter.every(isOwn) || !m.noteColumns(e.call.filter) {
		return nil, false
	}
	if e.call.star {
		return m.rewriteTotal(e, nil, fixedText(m.weight())), !e.call.distinct
	}

	of := e.args[0]
	if !of.every(isOwn) {
		return nil, false
	}
	if e.call.distinct {
		return nil, m.noteColumns(of)
	}
	if e.word == "min" || e.word == "max" {
		return m.rewriteMinMax(e)
	}

	if f := m.formula(of, e.word == "count"); f != nil && !of.every(func(a *expr) bool { return a.does != opColumn }) {
		var sum, count string
		if e.word != "count" {
			sum = m.measure(Measure{Function: "sum", Of: f, Kind: e.kind})
		}
		if e.word == "count" || e.word == "avg" {
			count = m.measure(Measure{Function: "count", Of: f, Kind: Integer})
		}
		return m.rewriteTotal(e, fixedText(sum), fixedText(count)), true
	}

	// Decimals would make nearly as many groups as rows.
	hasFewValues := of.every(func(a *expr) bool {
		return a.does != opColumn || a.source != m.table || m.table.column(a.as).Kind != Number
	})
	return m.rewriteWeighted(e), hasFewValues && m.noteColumns(of)
}

// rewriteMinMax is like rewrite, for min and max, to which it does not matter how often a value comes.
func (m *summarizer) rewriteMinMax(e *expr) (write func(*writer), ok bool) {
	of := e.args[0]
	isOrdered := of.kind == Integer || of.kind == Number || of.kind == Text || of.kind.isDate()
	f := m.formula(of, true)
	if m.isBare || f == nil || of.does != opColumn || !isOrdered || slices.Contains(m.table.table.Key, of.as) {
		return nil, m.noteColumns(of)
	}
	column := m.measure(Measure{Function: e.word, Of: f, Kind: of.kind})
	if of.kind.isExact() {
		column += " COLLATE exact"
	} else if of.kind.isCollated() {
		column += " COLLATE " + DateCollation
	}
	return func(w *writer) { w.writeAggregate(e, e.word, fixedText(column)) }, true
}

// formula returns the formula of an expression, nil if it is none. If anyKind, a column need not be one of
// numbers.
func (m *summarizer) formula(e *expr, anyKind bool) *Formula {
	switch {
	case e.does == opList && len(e.args) == 1:
		return m.formula(e.args[0], anyKind)
	case e.does == opColumn:
		if e.source == m.table && !e.odd && m.part.isUnambiguous(e) && (anyKind || e.kind == Integer || e.kind == Number) {
			return &Formula{Column: e.as}
		}
	case e.does == opLiteral:
		if n, ok := e.number(); ok {
			return &Formula{Number: n}
		}
	case e.does == opPrefix && e.word == "-":
		if right := m.formula(e.args[0], false); right != nil {
			return &Formula{Operator: "-", Left: &Formula{}, Right: right}
		}
	case e.does == opInfix && (e.word == "+" || e.word == "-" || e.word == "*"):
		if left, right := m.formula(e.args[0], false), m.formula(e.args[1], false); left != nil && right != nil {
			return &Formula{Operator: e.word, Left: left, Right: right}
		}
	}
	return nil
}

// measure returns the hidden column of a measure, which may be a new one.
func (m *summarizer) measure(wanted Measure) string {
	pos := slices.IndexFunc(m.measures, func(had Measure) bool { return reflect.DeepEqual(had, wanted) })
	if pos < 0 {
		pos, m.measures = len(m.measures), append(m.measures, wanted)
	}
	return m.hiddenColumn(pos)
}

func (m *summarizer) hiddenColumn(pos int) string {
	return lexer.Quote(m.table.visibleName()) + "." + lexer.Quote(MeasureColumn(pos))
}

// weight is how many rows a row stands for. One that an outer join makes up stands for itself.
func (m *summarizer) weight() string { return "coalesce ( " + m.hiddenColumn(0) + " , 1 )" }

// rewriteWeighted returns a function that writes a sum, an average or a count of values that SQLite computes
// once per group.
func (m *summarizer) rewriteWeighted(e *expr) func(*writer) {
	sum := func(w *writer) {
		if e.kind == Integer {
			w.put("int_mul (")
		} else {
			w.put("num_mul (")
		}
		w.writeExpr(e.args[0])
		w.put(",", m.weight(), ")")
	}
	count := func(w *writer) {
		w.put("iif ( (")
		w.writeExpr(e.args[0])
		w.put(") IS NULL , 0 ,", m.weight(), ")")
	}
	return m.rewriteTotal(e, sum, count)
}

// rewriteTotal returns a function that writes a sum, an average or a count from the sums and counts of
// groups.
func (m *summarizer) rewriteTotal(e *expr, sum, count func(*writer)) func(*writer) {
	return func(w *writer) {
		switch e.word {
		case "count":
			w.put("coalesce (")
			w.writeAggregate(e, "sum", count)
			w.put(", 0 )")
		case "avg":
			w.put("num_div (")
			w.writeAggregate(e, "num_sum", sum)
			w.put(",")
			w.writeAggregate(e, "sum", count)
			w.put(")")
		default:
			w.writeAggregate(e, cmp.Or(e.as, e.word), sum)
		}
	}
}

// fixedText returns a function that writes a fixed text.
func fixedText(text string) func(*writer) { return func(w *writer) { w.put(text) } }

// writeAggregate writes a call instead of another one, with its FILTER.
func (w *writer) writeAggregate(e *expr, function string, argument func(*writer)) {
	w.writeToken(e.token, function+" (")
	argument(w)
	w.put(")")
	w.writeFilter(e.call.filter)
}
