package aergosql

import (
	"strings"
	"sync"
	"sync/atomic"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/table/decimal"
)

// A query such as SELECT count(*), sum(n) FROM t costs the same steps for every row, as long as n holds
// small integers or NULL. Its result does not depend on the order of the rows either. So once it has read
// many rows, the scan only charges for each further row, and hands ranges of keys to other goroutines, which
// decode and add them up. If one meets another value, or the scan fails, the query starts over in sequence.
// That gives the exact refusal and steps.

const (
	// bulkAfterRows is the number of rows that a query adds by itself. It has paid for them, and so for
	// most of the work that is lost if it has to start over.
	bulkAfterRows = 4096
	// rangeRows is the number of rows that a goroutine gets at a time, and maxRanges the number of ranges
	// that are under way.
	rangeRows = 512
	maxRanges = 8
)

// countsRows stands for the column of count(*).
const countsRows = -1

// bulkAggregate computes the aggregates of a query's later rows in parallel.
type bulkAggregate struct {
	columns  []int // by aggregate
	rowSteps int
	rows     []lang.Row // not handed out yet
	ranges   [][]subtotal
	running  sync.WaitGroup
	turns    chan struct{} // has an element for each range that is under way
	isMixed  atomic.Bool   // a value is no small integer
}

// subtotal sums up the values of a column in a range of rows, except NULL.
type subtotal struct {
	rows            int64
	sum             decimal.Number
	least, greatest int64
}

// newBulkAggregate returns nil unless the rest of the query's rows can be added in any order. The query's
// table is the last scope, and g is its only group.
func (m *machine) newBulkAggregate(q selectRun, g *group) *bulkAggregate {
	// A table with a dot in its name may have a guard, which must not see a row beyond a refusal.
	if len(q.From) != 1 || len(q.Group)+len(q.where) > 0 || q.sortKeys != nil || strings.Contains(q.From[0].Table, ".") {
		return nil
	}
	b := &bulkAggregate{rowSteps: len(q.Aggregates)}
	for i, a := range q.Aggregates {
		column, steps, ok := m.plainArgument(a, &q.arguments[i])
		if !ok || !g.sums[i].isSmall() {
			return nil
		}
		b.columns, b.rowSteps = append(b.columns, column), b.rowSteps+steps
	}
	b.turns = make(chan struct{}, maxRanges)
	return b
}

// plainArgument returns the column of the last scope that is the whole argument of a, and the steps for
// reading a number from it.
func (m *machine) plainArgument(a *syntax.Aggregate, argument *routine) (column, steps int, ok bool) {
	if a.Arg == nil {
		return countsRows, 0, true
	}
	if a.Distinct || argument.to != argument.from+1 || m.code.instructions[argument.from].op != opColumn {
		return 0, 0, false
	}
	in := m.code.instructions[argument.from]
	s, column, err := m.findColumn(m.code.columns[in.b])
	return column, int(in.steps + argument.steps), err == nil && s == &m.scopes[len(m.scopes)-1]
}

// isSmall reports whether the state so far is made of small integers. No order of further ones can then make
// a sum too long, or change how an extreme value is spelled.
func (s *accumulator) isSmall() bool {
	_, isSumSmall := s.number.SmallInt()
	_, isBestSmall := s.best.AsSmallInt()
	return isSumSmall && (isBestSmall || s.best.Kind() == lang.Null)
}

// add takes a row, and reports whether the scan should go on.
func (b *bulkAggregate) add(row lang.Row) bool {
	b.rows = append(b.rows, row)
	if len(b.rows) == rangeRows {
		b.handOut()
	}
	return !b.isMixed.Load()
}

func (b *bulkAggregate) handOut() {
	rows, totals := b.rows, make([]subtotal, len(b.columns))
	b.rows, b.ranges = make([]lang.Row, 0, rangeRows), append(b.ranges, totals)
	b.turns <- struct{}{}
	b.running.Go(func() {
		defer func() { <-b.turns }()
		for i, column := range b.columns {
			if !totals[i].addColumn(rows, column) {
				b.isMixed.Store(true)
			}
		}
	})
}

// addColumn reports whether the column has only small integers and NULL.
func (t *subtotal) addColumn(rows []lang.Row, column int) bool {
	if column == countsRows {
		t.rows = int64(len(rows))
		return true
	}
	for _, row := range rows {
		v, err := row.Value(column)
		if err != nil {
			return false
		}
		if v.Kind() == lang.Null {
			continue
		}
		n, ok := v.AsSmallInt()
		if !ok {
			return false
		}
		if t.rows == 0 {
			t.least, t.greatest = n, n
		}
		t.rows, t.sum, t.least, t.greatest = t.rows+1, t.sum.Add(v.Number()), min(t.least, n), max(t.greatest, n)
	}
	return true
}

// finish waits for all ranges, and adds them to g. It reports whether that was possible.
func (b *bulkAggregate) finish(q *query, g *group) bool {
	b.handOut()
	b.running.Wait()
	if b.isMixed.Load() {
		return false
	}
	for _, totals := range b.ranges {
		for i, t := range totals {
			g.sums[i].addSubtotal(q.Aggregates[i].Name, t)
		}
	}
	return true
}

func (s *accumulator) addSubtotal(function string, t subtotal) {
	best, hasBest := s.best.AsSmallInt()
	switch {
	case t.rows == 0:
		return
	case function == "min" && (!hasBest || t.least < best):
		s.best = lang.OfInt(t.least)
	case function == "max" && (!hasBest || t.greatest > best):
		s.best = lang.OfInt(t.greatest)
	case function == "sum" || function == "avg":
		s.number = s.number.Add(t.sum)
	}
	s.rows += t.rows
}
