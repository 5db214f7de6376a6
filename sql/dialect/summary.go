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

// A grouped sum spends most of its time passing rows to SQLite. So the largest table of such a query
// pre-aggregates: it groups the rows that agree in the columns which SQLite still needs for the statement. It
// returns one row for each group, with the group's partial aggregates ([Measure]) in hidden columns. For
// example,
//
//	SELECT c.city, sum(o.amount) FROM orders o JOIN customers c ON c.id = o.customer
//	WHERE o.quantity > 5 GROUP BY 1
//
// gets one row of orders per customer, and adds up their sums. SQLite still does the joins, the final
// grouping and everything else. Each group is represented by its first row, and the groups come in the order
// of these rows, so the result is the same to the last digit.

// Measure is an aggregate that a table computes for a group of its rows.
type Measure struct {
	Function string   // count, sum, min or max
	Of       *Formula // nil to count rows
	Kind     Kind     // Integer requests a 64-bit result
}

// MeasureColumn returns the name of the hidden column that holds the partial aggregate ([Measure]) with index
// pos.
func MeasureColumn(pos int) string { return "\x01" + strconv.Itoa(pos) }

// maxMeasures limits the aggregates that a table computes itself, each in a hidden column. SQLite reports a
// query's use of only 64 columns, and the limit leaves room among these for the table's own columns.
const maxMeasures = 32

// Formula is a column, a number, or +, - or * of two formulas.
type Formula struct {
	Operator    string
	Left, Right *Formula
	Column      string
	Number      decimal.Number
}

// scalarFunctions lists the functions that are known not to be aggregates. Any other function might be an
// aggregate, and would give a wrong result if the table returned one pre-aggregated row for each group
// instead of all its rows.
const scalarFunctions = " abs ceil ceiling char coalesce concat concat_ws date datetime exp floor format glob hex if ifnull iif instr " +
	"json_array json_object julianday length like ln log log10 log2 lower ltrim max min mod nullif pow power printf quote replace " +
	"round rtrim sign sqrt strftime substr substring time trim trunc typeof unixepoch upper "

// summarizer determines whether a SELECT can use pre-aggregated groups of a table instead of its rows.
type summarizer struct {
	part  *selectCore
	table *source

	aggregates  []*expr
	isBare      bool            // a result is a bare column, taken from one row of its group
	usedColumns map[string]bool // the table's columns that the statement would still use
	measures    []Measure
}

// summarize makes the table s of a SELECT return pre-aggregated groups instead of rows, and reports whether
// it did so. It does so only if the result stays the same and the catalogue supports it. The table then
// applies the given conditions itself, and SQLite does not evaluate the WHERE expressions in replaced.
func (r *resolver) summarize(p *selectCore, q *query, s *source, conditions []Condition, replaced []*expr) bool {
	m := &summarizer{part: p, table: s, usedColumns: map[string]bool{}, measures: []Measure{{Function: "count", Kind: Integer}}}
	if !m.findAggregates(q) || !m.noteClauseColumns(replaced) {
		return false
	}
	// Beside min or max, SQLite takes a bare column from the last row if all values are NULL.
	if m.isBare && slices.ContainsFunc(m.aggregates, (*expr).isExtreme) {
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
	check(err)
	if t == nil {
		return false
	}
	s.table = t
	for e, write := range instead {
		e.override = write
	}
	for _, e := range replaced { // a row of NULLs from an outer join satisfies no condition
		e.override = fixedText(m.hiddenColumn(0) + " IS NOT NULL")
	}
	return true
}

// findAggregates collects the aggregates in the results, HAVING and ORDER BY. It reports whether the SELECT
// is an aggregate query whose expressions are all supported.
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

// groupsBy reports whether GROUP BY names result column pos by its number or alias. It returns false if equal
// values of that column can be written differently, like 1.10 and 1.1.
func (p *selectCore) groupsBy(pos int) bool {
	it := p.items[pos]
	return it.value.kind.hasCanonicalForm() && slices.ContainsFunc(p.group, func(e *expr) bool {
		if e.op == opLiteral {
			return e.token.Text == strconv.Itoa(pos+1)
		}
		return e.op == opColumn && e.source == nil && it.alias != nil && strings.EqualFold(e.names[0].Unquoted(), it.alias.Unquoted())
	})
}

// hasCanonicalForm reports whether equal values of a kind are always written the same way. 1.10 and 1.1 are
// not.
func (k Kind) hasCanonicalForm() bool {
	return k.isNative() || k == Text || k.isDate() && !k.isCollated()
}

// collectAggregates collects the aggregates in an expression that is evaluated per group. It returns false if
// the expression is not supported.
func (m *summarizer) collectAggregates(e *expr, isGrouped bool) bool {
	switch {
	case e == nil:
		return true
	case e.query != nil && slices.ContainsFunc(m.part.from, func(s *source) bool { return s.isCorrelated }):
		return false // an aggregate in the subquery may belong to this SELECT
	case e.op == opCall && (e.call.over != nil || e.call.order != nil):
		return false
	case e.isAggregate():
		m.aggregates = append(m.aggregates, e)
		return true
	case e.op == opCall && !strings.Contains(scalarFunctions, " "+e.word+" "):
		return false
	case e.op == opColumn && e.source != nil:
		m.isBare = m.isBare || !isGrouped && !slices.ContainsFunc(m.part.group, func(by *expr) bool {
			return by.op == opColumn && by.source == e.source && by.as == e.as && by.kind.hasCanonicalForm()
		})
		return m.noteColumns(e)
	}
	return !slices.ContainsFunc(e.args, func(a *expr) bool { return !m.collectAggregates(a, isGrouped) })
}

func (e *expr) isAggregate() bool {
	if e.op != opCall {
		return false
	}
	if e.word == "count" && e.call.star {
		return true
	}
	return len(e.args) == 1 && slices.Contains([]string{"count", "sum", "total", "avg", "min", "max"}, e.word)
}

func (e *expr) isExtreme() bool { return e.word == "min" || e.word == "max" }

// noteColumns records the table's columns that e uses, and reports whether they are all free of exceptions
// (values that do not fit their column's type).
func (m *summarizer) noteColumns(e *expr) bool {
	return e.every(func(e *expr) bool {
		if e.op != opColumn || e.source != m.table {
			return true
		}
		m.usedColumns[e.as] = true
		return !e.odd
	})
}

// noteClauseColumns records the columns that the WHERE, JOIN and GROUP BY clauses use. It reports whether
// these clauses can be evaluated on precomputed groups of the table's rows instead of on the individual rows.
func (m *summarizer) noteClauseColumns(replaced []*expr) bool {
	all := slices.DeleteFunc(conjuncts(m.part.where, nil), func(e *expr) bool { return slices.Contains(replaced, e) })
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
	isNamed := func(column string) bool { return m.usedColumns[column] }
	switch {
	case len(m.measures) > maxMeasures || !slices.ContainsFunc(key, func(column string) bool { return !isNamed(column) }):
		return false
	case isNamed(key[0]) && (q == nil || q.limit != nil):
		return false
	}
	// Do not summarize a query that asks only for the minimum or maximum key, since SQLite finds that without
	// a scan.
	return len(m.part.group) > 0 || len(m.aggregates) > 1 || !m.aggregates[0].isExtreme() || len(m.measures) > 1
}

// rewrite returns a function that writes the SQL for the aggregate e in terms of pre-aggregated groups of
// rows. The function is nil if e needs no rewriting. ok is false if e cannot be computed from such groups.
func (m *summarizer) rewrite(e *expr) (write func(*writer), ok bool) {
	isOwn := func(a *expr) bool {
		return a.query == nil && !a.isAggregate() && (a.op != opColumn || slices.Contains(m.part.from, a.source))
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
	if e.isExtreme() {
		return m.rewriteMinMax(e)
	}

	if f := m.formula(of, e.word == "count"); f != nil && !of.every(func(a *expr) bool { return a.op != opColumn }) {
		var sum, count string
		if e.word != "count" {
			sum = m.measure(Measure{Function: "sum", Of: f, Kind: e.kind})
		}
		if e.word == "count" || e.word == "avg" {
			count = m.measure(Measure{Function: "count", Of: f, Kind: Integer})
		}
		return m.rewriteTotal(e, fixedText(sum), fixedText(count)), true
	}

	// Grouping by a decimal column would make nearly as many groups as there are rows.
	hasFewValues := of.every(func(a *expr) bool {
		return a.op != opColumn || a.source != m.table || m.table.column(a.as).Kind != Number
	})
	return m.rewriteWeighted(e), hasFewValues && m.noteColumns(of)
}

// rewriteMinMax does the work of [summarizer.rewrite] for the aggregates min and max, whose results do not
// depend on how often a value occurs.
func (m *summarizer) rewriteMinMax(e *expr) (write func(*writer), ok bool) {
	of := e.args[0]
	isOrdered := of.kind == Integer || of.kind == Number || of.kind == Text || of.kind.isDate()
	f := m.formula(of, true)
	if f == nil || of.op != opColumn || !isOrdered || slices.Contains(m.table.table.Key, of.as) {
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

// formula converts e to a Formula, or returns nil if that is not possible. If anyKind is set, a plain column
// need not be numeric.
func (m *summarizer) formula(e *expr, anyKind bool) *Formula {
	switch {
	case e.op == opList && len(e.args) == 1:
		return m.formula(e.args[0], anyKind)
	case e.op == opColumn:
		if e.source == m.table && !e.odd && m.part.isUnambiguous(e) && (anyKind || e.kind == Integer || e.kind == Number) {
			return &Formula{Column: e.as}
		}
	case e.op == opLiteral:
		if n, ok := e.number(); ok {
			return &Formula{Number: n}
		}
	case e.op == opPrefix && e.word == "-":
		if right := m.formula(e.args[0], false); right != nil {
			return &Formula{Operator: "-", Left: &Formula{}, Right: right}
		}
	case e.op == opInfix && (e.word == "+" || e.word == "-" || e.word == "*"):
		if left, right := m.formula(e.args[0], false), m.formula(e.args[1], false); left != nil && right != nil {
			return &Formula{Operator: e.word, Left: left, Right: right}
		}
	}
	return nil
}

// measure returns the name of the hidden column that holds the aggregate wanted. It adds the aggregate to
// m.measures if it is new.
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

// weight returns the SQL for the number of rows that a group represents. A row of NULLs from an outer join
// has weight 1.
func (m *summarizer) weight() string { return "coalesce ( " + m.hiddenColumn(0) + " , 1 )" }

// rewriteWeighted returns a function that writes the SQL for a sum, an average or a count over pre-aggregated
// rows. SQLite computes the aggregate's argument only once for each group of rows, so the SQL weights the
// value by the group's number of rows.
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

// rewriteTotal returns a function that writes the SQL for a sum, an average or a count in terms of the sums
// and counts of pre-aggregated groups of rows.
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

// writeAggregate writes a call of function in place of the aggregate e, and keeps the FILTER of e.
func (w *writer) writeAggregate(e *expr, function string, argument func(*writer)) {
	w.writeToken(e.token, function+" (")
	argument(w)
	w.put(")")
	w.writeFilter(e.call.filter)
}
