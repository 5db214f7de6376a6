package dialect

import (
	"slices"
	"strconv"
	"strings"

	"aergo/internal/lists"
	"aergo/table/decimal"
	"aergo/table/value"
)

// SQLite holds a truth value as 1 or 0 and bytes as a blob, while users see true, false and hexadecimal
// digits. A text never equals an integer or a blob there, so paid <> 'true' would hold for every row. Where a
// text meets such a value, it is therefore converted. A text that spells no such value stays as it is, since
// it may be an exception.

// Conversion is the name of an SQL function that converts an operand. It returns other values unchanged.
type Conversion string

// The conversions.
const (
	ToNative  Conversion = "text_to_native" // the text of a truth value or a number to SQLite's number
	ToBytes   Conversion = "text_to_bytes"  // hexadecimal digits to a blob
	TruthText Conversion = "truth_to_text"  // 1 and 0 to true and false
)

// ParseTruth reads a truth value in any of the spellings that Postgres accepts.
func ParseTruth(text string) (truth, ok bool) {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "t", "tr", "tru", "true", "y", "ye", "yes", "on", "1":
		return true, true
	case "f", "fa", "fal", "fals", "false", "n", "no", "of", "off", "0":
		return false, true
	}
	return false, false
}

func (e *expr) mayBeText() bool {
	return e.kind == Text || e.kind == Any || e.kind == JSON || e.kind == Unknown
}

func (e *expr) isTruth() bool {
	return e.kind == Bool || e.op == opCast && strings.HasPrefix(e.word, "bool")
}

// isQuotedTruth reports whether e is 'true' or 'false'.
func (e *expr) isQuotedTruth() bool { return e.isString() && value.IsBool([]byte(e.token.Unquoted())) }

// convertOperands converts the operands of e that SQLite would misread.
func (e *expr) convertOperands() {
	switch e.op {
	case opPrefix:
		if e.word == "not" {
			convertConditions(e.args...)
		}
	case opInfix:
		first, _, _ := strings.Cut(e.word, " ")
		switch level := levelOf(first); {
		case level == levelAnd || level == levelOr:
			convertConditions(e.args...)
		case e.readsText() || strings.HasSuffix(e.word, "regexp"):
			convertToTexts(e.args...)
		case level == levelEqual || level == levelCompare:
			convertCompared(nil, e.args...)
		}
	case opBetween, opIn:
		convertCompared(e.query, e.args...)
	case opCase:
		when, results := splitBranches(e.args[1:])
		if e.args[0] == nil {
			convertConditions(when...)
		} else {
			convertCompared(nil, append(when, e.args[0])...)
		}
		convertAlternatives(results...)
	case opCast:
		if e.args[0].kind == Bool && kindOfCast(e.word) == Text {
			convertToTexts(e.args[0])
		}
	case opCall:
		e.convertArguments()
	}
}

func (e *expr) convertArguments() {
	switch e.word {
	case "nullif": // the first argument is the result, so it stays as it is
		if len(e.args) == 2 && (e.args[0].kind == Text || e.args[0].kind == Any) {
			convertToTexts(e.args[1])
		} else if len(e.args) == 2 {
			convertCompared(nil, new(*e.args[0]), e.args[1])
		}
	case "coalesce", "ifnull", "min", "max", "lag", "lead":
		convertAlternatives(e.args...)
	case "iif", "if":
		when, results := splitBranches(e.args)
		convertConditions(when...)
		convertAlternatives(results...)
	case "lower", "upper", "trim", "ltrim", "rtrim", "replace", "instr", "length", "like", "glob", "regexp_like",
		"concat", "concat_ws", "group_concat", "string_agg":
		convertToTexts(e.args...)
	case "substr", "substring":
		convertToTexts(e.args[:min(1, len(e.args))]...)
	}
}

// splitBranches splits pairs of a condition and a result, which a last result may follow.
func splitBranches(all []*expr) (when, results []*expr) {
	for i, e := range all {
		switch {
		case e == nil:
		case i%2 == 0 && i < len(all)-1:
			when = append(when, e)
		default:
			results = append(results, e)
		}
	}
	return when, results
}

// convertConditions makes the text 'true' count as true. A column of type any holds truth values as texts.
func convertConditions(all ...*expr) {
	for _, e := range all {
		if e != nil && e.mayBeText() {
			e.conversion = ToNative
		}
	}
}

func convertToTexts(all ...*expr) {
	for _, e := range all {
		if e.kind == Bool {
			e.conversion, e.kind = TruthText, Text
		}
	}
}

// convertAlternatives gives one kind to the possible results of an expression, such as coalesce(paid,
// 'false'), if some are truth values and others are texts.
func convertAlternatives(all ...*expr) {
	if !slices.ContainsFunc(all, (*expr).isTruth) {
		return
	}
	if slices.ContainsFunc(all, func(e *expr) bool { return e.kind == Any || e.kind == Text && !e.isQuotedTruth() }) {
		kind := Text
		if slices.ContainsFunc(all, func(e *expr) bool { return e.kind == Any }) {
			kind = Any
		}
		for _, e := range all {
			if e.kind == Bool {
				e.conversion, e.kind = TruthText, kind
			}
		}
		return
	}
	for _, e := range all {
		if e.isQuotedTruth() {
			e.conversion, e.kind = ToNative, Bool
		}
	}
}

// convertCompared converts values that are compared with each other, and with the rows of q unless that is
// nil. Rows are compared field by field.
func convertCompared(q *query, all ...*expr) {
	rows := lists.Map(all, (*expr).fields)
	if q != nil {
		rows = append(rows, q.fields())
	}
	if slices.ContainsFunc(rows, func(row []*expr) bool { return len(row) != len(rows[0]) }) {
		return // SQLite reports that
	}

	column := make([]*expr, len(rows))
	for i := range rows[0] {
		for j, row := range rows {
			column[j] = row[i]
		}
		convertFields(column)
		if len(rows[0]) > 1 { // resolveOperation sees only the whole rows
			makeComparable(column...)
		}
	}
}

// fields returns the fields of a row value, or else e alone.
func (e *expr) fields() []*expr {
	switch {
	case e.op == opList && len(e.args) > 1:
		return e.args
	case e.op == opQuery && len(e.query.columns) > 1:
		return e.query.fields()
	case e.op == opList:
		if inner := e.args[0].fields(); len(inner) > 1 {
			return inner
		}
	}
	return []*expr{e}
}

// fields sets q.outputs to an expression for each result column, and returns them.
func (q *query) fields() []*expr {
	q.outputs = nil
	for i, c := range q.columns {
		q.outputs = append(q.outputs, &expr{op: opColumn, kind: c.Kind, names: []token{nameToken("c"+strconv.Itoa(i), q.at)}})
	}
	return q.outputs
}

func convertFields(all []*expr) {
	has := func(is func(*expr) bool) bool { return slices.ContainsFunc(all, is) }
	switch {
	case !has((*expr).mayBeText):
	case has((*expr).isTruth):
		// An exception such as 'yes' must still equal its own text.
		mayNameException := has(func(e *expr) bool { return e.isString() && !e.isQuotedTruth() })
		for _, e := range all {
			if e.mayBeText() || e.kind == Number || e.odd && mayNameException {
				e.conversion, e.kind = ToNative, Bool
			}
		}
	case has(func(e *expr) bool { return e.kind == Bytes }):
		for _, e := range all {
			if e.kind == Text || e.kind == Any {
				e.conversion, e.kind = ToBytes, Bytes
			}
		}
	case has((*expr).isComputedNumber) && !has(func(e *expr) bool { return e.kind.isExact() || e.mayBeText() && !e.isString() }):
		for _, e := range all {
			if !e.isString() {
				continue
			}
			if _, ok := decimal.Parse([]byte(e.token.Unquoted())); ok || e.isQuotedTruth() {
				e.conversion = ToNative
			}
		}
	}
}

// isComputedNumber reports whether e is one of SQLite's numbers, but not a table's column, for which SQLite
// converts texts itself.
func (e *expr) isComputedNumber() bool {
	return (e.kind == Integer || e.kind == Float) && (e.source == nil || e.source.table == nil)
}

// writeConverted writes a subquery with the conversions of its columns.
func (w *writer) writeConverted(q *query) {
	if !slices.ContainsFunc(q.outputs, func(e *expr) bool { return e.conversion != "" || e.wrap != nil }) {
		w.writeQuery(q)
		return
	}

	const name = "\"\x01converted\""
	columns := lists.Map(q.outputs, func(e *expr) token { return e.names[0] })
	w.put("WITH", name)
	w.writeNames(columns)
	w.put("AS (")
	w.writeQuery(q)
	w.put(") SELECT")
	w.writeList(q.outputs)
	w.put("FROM", name)
}

// convertParts converts a column in all parts of a compound query, if it has both truth values and texts.
// results holds the columns of each part.
func (r *resolver) convertParts(q *query, column int, results [][]Column) {
	has := func(kinds ...Kind) bool {
		return slices.ContainsFunc(results, func(all []Column) bool { return column < len(all) && slices.Contains(kinds, all[column].Kind) })
	}
	if !has(Bool) || !has(Text, Any) {
		return
	}

	var all []*expr
	for _, p := range q.parts {
		values := p.valuesOf(column)
		if values == nil && !slices.ContainsFunc(q.joins, func(word string) bool { return !strings.HasPrefix(word, "UNION") }) {
			return // a union loses no rows
		}
		if values == nil {
			r.refuse(token{At: q.at}, "name the same number of columns in each part, without *",
				"column %d has both truth values and texts", column+1)
		}
		all = append(all, values...)
	}
	convertAlternatives(all...)
	q.columns[column].Kind = kindOf(all...)
}

// checkJoinColumns refuses USING and NATURAL for columns that need a conversion, which only ON can have.
func (r *resolver) checkJoinColumns(s *source, earlier []*source) {
	differ := func(a, b Kind) bool { return (a == Bool || a == Bytes) && (b == Text || b == Any) }
	for _, c := range s.columns {
		isNamed := func(t token) bool { return strings.EqualFold(t.Unquoted(), c.Name) }
		if !strings.HasPrefix(s.join, "NATURAL") && !slices.ContainsFunc(s.using, isNamed) {
			continue
		}
		clashes := func(o Column) bool {
			return strings.EqualFold(o.Name, c.Name) && (differ(c.Kind, o.Kind) || differ(o.Kind, c.Kind))
		}
		if slices.ContainsFunc(earlier, func(other *source) bool { return slices.ContainsFunc(other.columns, clashes) }) {
			r.refuse(s.name, "compare the columns with JOIN ... ON", "the joined columns named %s have different types", c.Name)
		}
	}
}

// kindOfCast returns the kind of a CAST to the given type.
func kindOfCast(typeName string) Kind {
	probe := &expr{op: opCast, word: typeName, args: []*expr{{kind: Integer}}}
	new(resolver).resolveCast(probe)
	return probe.kind
}
