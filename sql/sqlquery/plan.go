package sqlquery

import (
	"math"
	"slices"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
)

// plan is a way to read a table. Every plan returns rows in key order unless another order is requested, so
// results do not depend on the plan.
type plan struct {
	table    *rowsTable
	revision int // the index of Filter's revision argument; -1 for none

	keyed   []term // equalities on the leading key parts, then bounds on the next part
	fixed   int    // the number of equalities in keyed
	filters []term // the terms that drop rows before SQLite sees them

	backwards bool
	fields    []columnar.Field
	positions []int // the index in fields of each column; -1 if it is not read

	hashJoin // shared by the plan's searches
}

// term compares a column with a value.
type term struct {
	column   int
	operator columnar.Operator
	argument int  // the index of Filter's argument; at first, the constraint's index
	varies   bool // the value can differ from search to search
}

var operators = map[sqlite3.IndexConstraintOp]columnar.Operator{
	sqlite3.INDEX_CONSTRAINT_EQ: columnar.Equal,
	sqlite3.INDEX_CONSTRAINT_LT: columnar.Less, sqlite3.INDEX_CONSTRAINT_LE: columnar.AtMost,
	sqlite3.INDEX_CONSTRAINT_GT: columnar.Greater, sqlite3.INDEX_CONSTRAINT_GE: columnar.AtLeast,
}

// BestIndex implements sqlite3.VTab.
func (t *rowsTable) BestIndex(info *sqlite3.IndexInfo) error {
	p := &plan{table: t, revision: -1}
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
			terms[i].argument = use(k.argument, false)
		}
	}

	if t.isSorted(info.OrderBy, p.fixed) {
		info.OrderByConsumed, p.backwards = true, info.OrderBy[len(info.OrderBy)-1].Desc
	}
	p.chooseFields(info.ColumnsUsed)
	p.estimate(info)
	info.IdxNum = len(t.session.plans)
	t.session.plans = append(t.session.plans, p)
	return nil
}

// terms returns the usable constraints in info that the function accepts.
func (t *rowsTable) terms(info *sqlite3.IndexInfo, accepts func(c *column, collation string, op columnar.Operator) bool) (all []term) {
	for i, c := range info.Constraint {
		op, known := operators[c.Op]
		if c.Usable && known && c.Column >= 0 && c.Column < len(t.columns) && accepts(&t.columns[c.Column], info.Collation(i), op) {
			_, unknown := info.RHSValue(i)
			all = append(all, term{column: c.Column, operator: op, argument: i, varies: unknown != nil})
		}
	}
	return all
}

// chooseKey selects equalities on as many leading parts of the key as it can, and bounds on the next part.
func (p *plan) chooseKey(info *sqlite3.IndexInfo) {
	all := p.table.terms(info, (*column).findsBy)
	add := func(column int, is func(columnar.Operator) bool) bool {
		i := slices.IndexFunc(all, func(k term) bool { return k.column == column && is(k.operator) })
		if i >= 0 {
			p.keyed = append(p.keyed, all[i])
		}
		return i >= 0
	}
	for _, column := range p.table.keys {
		if !p.table.columns[column].isKeyed() {
			return
		}
		if !add(column, func(op columnar.Operator) bool { return op == columnar.Equal }) {
			add(column, columnar.Operator.IsLowerBound)
			add(column, func(op columnar.Operator) bool { return !op.IsLowerBound() })
			return
		}
		p.fixed++
	}
}

// isPoint reports whether the whole key is fixed.
func (p *plan) isPoint() bool { return p.fixed == len(p.table.keys) }

// chooseFilters selects the terms that a search by key does not handle, to be applied as filters to the rows.
func (p *plan) chooseFilters(info *sqlite3.IndexInfo) {
	if p.isPoint() || p.table.ref.revisionVaries {
		return
	}
	for _, k := range p.table.terms(info, (*column).comparesBy) {
		// SQLite would search once for each value of an IN, and does not report the collation of that. It
		// identifies IN only among its first 32 constraints.
		isList := k.argument < 32 && info.In(k.argument, -1)
		if !isList && !slices.Contains(p.keyed, k) {
			p.filters = append(p.filters, k)
		}
	}
}

// chooseFields works out which columns to read. used has a bit for each column that SQLite uses; the last
// bit covers all further ones.
func (p *plan) chooseFields(used uint64) {
	t := p.table
	p.positions = slices.Repeat([]int{-1}, len(t.columns))
	for n, c := range t.columns {
		if c.Key < 0 && used&(1<<min(n, 63)) != 0 {
			p.addField(n)
		}
	}
	for _, k := range p.filters {
		p.addField(k.column)
	}
}

// addField adds a column to the fields that the plan reads.
func (p *plan) addField(column int) {
	if p.positions[column] < 0 {
		p.positions[column] = len(p.fields)
		p.fields = append(p.fields, p.table.columns[column].read)
	}
}

// searchCost is the cost of starting a search, in rows read sequentially.
const searchCost = 10

// estimate reports to SQLite the cost of a search and the number of rows that it finds. SQLite uses them to
// choose the join order.
func (p *plan) estimate(info *sqlite3.IndexInfo) {
	rows := float64(max(p.table.count, 1))
	for _, k := range p.keyed {
		if k.operator == columnar.Equal {
			rows = math.Sqrt(rows)
		} else {
			rows /= 4
		}
	}
	if p.isPoint() {
		rows, info.IdxFlags = 1, sqlite3.INDEX_SCAN_UNIQUE
	}

	cost := rows
	if p.hashTerms() != nil {
		rows /= 2 // enough to beat a scan, but too little to reverse the join order
	}
	info.EstimatedCost, info.EstimatedRows = searchCost+cost, int64(rows)+1
}
