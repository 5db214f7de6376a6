package sqlquery

import (
	"math"
	"slices"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/ops/index"
	"aergo/sql/dialect"
)

// plan is a way to read a table. Every plan returns rows in key order unless another order is requested, so
// results do not depend on the plan.
type plan struct {
	table    *rowsTable
	revision int // the index of Filter's revision argument; -1 for none

	keyed   []term // equalities on the leading key parts, then bounds on the next part
	fixed   int    // the number of equalities in keyed
	filters []term // the terms that drop rows before SQLite sees them
	index   *index.Definition

	backwards bool
	groupBy   int // the text column by which rows are sorted; -1 for none

	fields      []columnar.Field
	positions   []int // the index in fields of each column; -1 if it is not read
	groupFields []int // the fields to group by, if the table returns groups
	measures    []columnar.Measure

	hashJoin // shared by the plan's searches
}

// term compares a column with a value.
type term struct {
	column   int
	operator columnar.Operator
	literal  operand // the value, if it is a literal in the statement
	argument int     // otherwise the index of Filter's argument; at first, the constraint's index
	isList   bool    // the value is the list of an IN
}

func (k term) isLiteral() bool { return k.literal.isLiteral }

var operators = map[sqlite3.IndexConstraintOp]columnar.Operator{
	sqlite3.INDEX_CONSTRAINT_EQ: columnar.Equal,
	sqlite3.INDEX_CONSTRAINT_LT: columnar.Less, sqlite3.INDEX_CONSTRAINT_LE: columnar.AtMost,
	sqlite3.INDEX_CONSTRAINT_GT: columnar.Greater, sqlite3.INDEX_CONSTRAINT_GE: columnar.AtLeast,
}

// BestIndex implements sqlite3.VTab.
func (t *rowsTable) BestIndex(info *sqlite3.IndexInfo) error {
	p := &plan{table: t, revision: -1, groupBy: -1}
	arguments := 0
	use := func(constraint int, omit bool) int {
		usage := &info.ConstraintUsage[constraint]
		if usage.ArgvIndex == 0 {
			arguments++
			*usage = sqlite3.IndexConstraintUsage{ArgvIndex: arguments, Omit: omit}
		}
		return usage.ArgvIndex - 1
	}
	for i, c := range info.Constraint {
		if c.Column != len(t.columns) || c.Op != sqlite3.INDEX_CONSTRAINT_EQ {
			continue
		}
		if !c.Usable {
			return sqlite3.CONSTRAINT // the table cannot be read until the revision is known
		}
		p.revision = use(i, true)
	}

	p.chooseKey(info)
	p.chooseFilters(info)
	for _, terms := range [][]term{p.keyed, p.filters} {
		for i, k := range terms {
			if k.isList {
				info.In(k.argument, 1)
			}
			if !k.isLiteral() {
				terms[i].argument = use(k.argument, false)
			}
		}
	}

	p.chooseOrder(info)
	p.chooseFields(info.ColumnsUsed)
	p.estimate(info)
	info.IdxNum = len(t.session.plans)
	t.session.plans = append(t.session.plans, p)
	return nil
}

// terms returns the table's comparisons with literals (t.literalTerms), followed by the usable constraints in
// info. A constraint is omitted if it duplicates one of these comparisons, or if the function accepts returns
// false for it.
func (t *rowsTable) terms(info *sqlite3.IndexInfo, accepts func(c *column, collation string, op columnar.Operator) bool) []term {
	all := slices.Clone(t.literalTerms)
	for i, c := range info.Constraint {
		op, known := operators[c.Op]
		isGiven := func(k term) bool { return k.column == c.Column && k.operator == op }
		if !c.Usable || !known || c.Column < len(t.measures) || c.Column >= len(t.columns) || slices.ContainsFunc(t.literalTerms, isGiven) {
			continue
		}
		if accepts(&t.columns[c.Column], info.Collation(i), op) {
			all = append(all, term{column: c.Column, operator: op, argument: i})
		}
	}
	return all
}

// prefixTerms returns the equality terms for the longest possible prefix of columns, followed by the terms
// that bound the next column. fixed is the number of equality terms.
func prefixTerms(all []term, columns []int) (found []term, fixed int) {
	add := func(column int, is func(columnar.Operator) bool) bool {
		i := slices.IndexFunc(all, func(k term) bool { return k.column == column && is(k.operator) })
		if i >= 0 {
			found = append(found, all[i])
		}
		return i >= 0
	}
	for _, column := range columns {
		if !add(column, func(op columnar.Operator) bool { return op == columnar.Equal }) {
			add(column, columnar.Operator.IsLowerBound)
			add(column, func(op columnar.Operator) bool { return !op.IsLowerBound() })
			break
		}
		fixed++
	}
	return found, fixed
}

func (p *plan) chooseKey(info *sqlite3.IndexInfo) {
	t := p.table
	parts := t.keys
	if i := slices.IndexFunc(parts, func(n int) bool { return !t.columns[n].isKeyed() }); i >= 0 {
		parts = parts[:i]
	}
	p.keyed, p.fixed = prefixTerms(t.terms(info, (*column).findsBy), parts)
}

// isPoint reports whether the whole key is fixed.
func (p *plan) isPoint() bool { return p.fixed == len(p.table.keys) }

// chooseFilters selects the terms that a search by key does not handle, to be applied as filters to the rows.
// It also selects an index, if an index handles more terms than the key.
func (p *plan) chooseFilters(info *sqlite3.IndexInfo) {
	t := p.table
	var all []term
	for _, k := range t.terms(info, (*column).comparesBy) {
		// SQLite identifies IN lists only among its first 32 constraints. In a join, SQLite would pass the
		// whole list again for each row.
		k.isList = !k.isLiteral() && k.argument < 32 && info.In(k.argument, -1)
		isKeyed := slices.ContainsFunc(p.keyed, k.isSame)
		if k.isLiteral() || !p.isPoint() && !t.ref.revisionVaries &&
			(!k.isList || !isKeyed && !p.hasVaryingKey() && !t.session.query.MixesKinds) {
			all = append(all, k)
		}
	}

	indexed := p.chooseIndex(all)
	for _, k := range all {
		isNeeded := k.isLiteral() && t.measures != nil || slices.ContainsFunc(indexed, k.isSame)
		if isNeeded || !p.isPoint() && !slices.ContainsFunc(p.keyed, k.isSame) {
			p.filters = append(p.filters, k)
		}
	}
}

func (k term) isSame(other term) bool {
	return k.column == other.column && k.operator == other.operator && k.argument == other.argument && k.isLiteral() == other.isLiteral()
}

// hasVaryingKey reports whether the range of keys can differ from search to search.
func (p *plan) hasVaryingKey() bool {
	return slices.ContainsFunc(p.keyed, func(k term) bool { return !k.isLiteral() })
}

// chooseIndex selects the index that can look up the most search conditions (terms), provided that it can
// look up more of them than the table's key can. It returns the conditions that the index looks up.
func (p *plan) chooseIndex(all []term) (indexed []term) {
	if p.isPoint() {
		return nil
	}
	score := func(terms []term, fixed int) int { return 2*fixed + min(len(terms)-fixed, 1) }
	best := score(p.keyed, p.fixed)
	for i := range p.table.indexes {
		d := &p.table.indexes[i]
		terms, fixed := prefixTerms(all, p.table.columnIndexes(d.Columns))
		w := score(terms, fixed)
		if d.Origin == index.Unique && fixed == len(d.Columns) {
			w = math.MaxInt
		}
		if w > best {
			p.index, indexed, best = d, terms, w
		}
	}
	return indexed
}

func (p *plan) chooseOrder(info *sqlite3.IndexInfo) {
	switch t := p.table; {
	case t.isSorted(info.OrderBy, p.fixed):
		info.OrderByConsumed, p.backwards = true, info.OrderBy[len(info.OrderBy)-1].Desc
	case t.canGroup(info, p.fixed):
		info.OrderByConsumed, p.groupBy = true, info.OrderBy[0].Column
	}
}

// chooseFields works out which columns to read. used has a bit for each column that SQLite uses; the last
// bit covers all further ones.
func (p *plan) chooseFields(used uint64) {
	t := p.table
	p.positions = slices.Repeat([]int{-1}, len(t.columns))
	for n := len(t.measures); n < len(t.columns); n++ {
		c := &t.columns[n]
		switch isUsed := used&(1<<min(n, 63)) != 0 && (n < 63 || t.session.query.MayName(c.Name)); {
		case isUsed && t.measures != nil:
			p.groupFields = append(p.groupFields, p.addField(n))
		case isUsed && c.Key < 0:
			p.addField(n)
		}
	}
	for _, k := range p.filters {
		p.addField(k.column)
	}
	for _, m := range t.measures {
		p.measures = append(p.measures, p.measureOf(m))
	}
}

// addField adds a column to the fields that the plan reads, and returns its index in p.fields.
func (p *plan) addField(column int) int {
	if p.positions[column] < 0 {
		p.positions[column] = len(p.fields)
		p.fields = append(p.fields, p.table.columns[column].read)
	}
	return p.positions[column]
}

var functions = map[string]columnar.Function{"count": columnar.Count, "sum": columnar.Sum, "min": columnar.Min, "max": columnar.Max}

func (p *plan) measureOf(m dialect.Measure) columnar.Measure {
	if m.Of == nil {
		return columnar.Measure{Function: columnar.Rows}
	}
	return columnar.Measure{Function: functions[m.Function], Of: p.formulaOf(m.Of)}
}

func (p *plan) formulaOf(f *dialect.Formula) *columnar.Formula {
	switch {
	case f.Operator != "":
		return &columnar.Formula{Operator: f.Operator[0], Left: p.formulaOf(f.Left), Right: p.formulaOf(f.Right)}
	case f.Column != "":
		return &columnar.Formula{Column: p.addField(p.table.columnIndex(f.Column))}
	}
	return &columnar.Formula{Column: -1, Number: f.Number}
}

// The costs that are reported to SQLite, in rows read sequentially.
const (
	searchCost     = 10
	indexedRowCost = 16
)

// estimate reports to SQLite the cost of a search and the number of rows that it finds. SQLite uses them to
// choose the join order.
func (p *plan) estimate(info *sqlite3.IndexInfo) {
	t := p.table
	rows := estimateRows(float64(max(t.count, 1)), p.keyed)
	if p.isPoint() {
		rows, info.IdxFlags = 1, sqlite3.INDEX_SCAN_UNIQUE
	}

	cost := rows
	switch {
	case t.candidateKeys != nil && !p.isPoint():
		rows = math.Sqrt(rows)
		cost = rows
	case p.index != nil:
		rows = min(rows, p.indexedRows())
		cost = min(cost/2, rows*indexedRowCost)
	case p.hashTerms() != nil:
		rows /= 2 // enough to beat a scan, but too little to reverse the join order
	case slices.ContainsFunc(p.filters, term.isLiteral) && t.session.hasIndexes():
		rows /= 4 // read this table first, and join the others by index
	}
	info.EstimatedCost, info.EstimatedRows = searchCost+cost, int64(rows)+1
}

// estimateRows guesses how many rows satisfy all search conditions in terms, out of the given number of rows.
func estimateRows(rows float64, terms []term) float64 {
	for _, k := range terms {
		if k.operator == columnar.Equal {
			rows = math.Sqrt(rows)
		} else {
			rows /= 4
		}
	}
	return rows
}

// indexedRows estimates the number of rows that a search of the index finds.
func (p *plan) indexedRows() float64 {
	t := p.table
	terms, fixed := prefixTerms(p.filters, t.columnIndexes(p.index.Columns))
	if p.index.Origin == index.Unique && fixed == len(p.index.Columns) {
		return 1
	}

	// In a join, estimate that each row of the next smaller table matches an equal share of this table's
	// rows.
	smaller := uint64(0)
	for _, other := range t.session.tables {
		if other.count < t.count {
			smaller = max(smaller, other.count)
		}
	}
	if fixed > 0 && !terms[0].isLiteral() && !terms[0].isList && smaller > 0 {
		return estimateRows(float64(t.count)/float64(smaller), terms[1:])
	}
	return estimateRows(float64(t.count), terms)
}

// hasIndexes reports whether a table that the script has named has an index.
func (s *Session) hasIndexes() bool {
	for _, t := range s.tables {
		if t.indexes != nil {
			return true
		}
	}
	return false
}
