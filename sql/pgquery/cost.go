package pgquery

import (
	"math"
	"slices"
	"strings"

	"aergo/sql/pgtype"
)

// This file estimates the rows and the cost of a loop. There are no statistics, only the sizes and keys of
// tables.

// The unit of cost is reading one row sequentially.
const (
	searchCost     = 16
	foundRowCost   = 3
	indexedRowCost = 64
	hashedRowCost  = 3
	subqueryCost   = 40
	unknownRows    = 100 // the assumed size of a relation that is not a table
)

// estimate completes a, which has the tests of the loop s, given that the outer loops produce rowsBefore
// rows.
func (j *join) estimate(s *step, a *access, rowsBefore float64) {
	if s.frame == nil { // an outer join never removes rows, so it should come late
		a.rowsEach, a.cost = 1, rowsBefore*unknownRows
		return
	}
	a.Rows = unknownRows
	if s.table != nil {
		a.Access = s.table.Estimate(a.terms)
		a.isLookup = slices.ContainsFunc(a.Terms, func(i int) bool { return !a.args[i].isStable() })
	}
	if len(j.steps) == 1 && len(a.keys) == 0 { // there is nothing to choose
		return
	}
	all := sizeOf(s.frame)

	// own and joined are the shares of the rows that pass the tests on s alone, and the equalities with other
	// tables.
	own, joined, rest, largest, subqueries := 1.0, 1.0, 1.0, all, 0
	for _, x := range a.tests {
		isSearched := slices.ContainsFunc(a.Terms, func(i int) bool { return a.sources[i] == x })
		subqueries += x.subqueries
		switch at := slices.Index(a.keyTests, x); {
		case at >= 0:
			distinct := j.distinctValues(a.keys[at], a.probes[at])
			joined, largest = joined/distinct, max(largest, sizeOf(a.probes[at].uses[0]))
			if isSearched {
				a.Rows = min(a.Rows, max(all/distinct, 1))
			}
		case isSearched && !a.isLookup:
		case len(x.uses) == 1:
			own *= selectivity(x)
		default:
			rest *= selectivity(x)
		}
	}
	read := all // for a hash table
	if !a.isLookup {
		read = a.Rows
	}
	a.rowsEach = min(a.Rows, read*max(joined, 1/largest)) * own * rest // the columns of one key are not independent

	a.cost = rowsBefore * (searchCost + a.Rows*a.rowCost())
	if hashed := read*(2+own*hashedRowCost) + rowsBefore*(0.5+a.rowsEach); len(a.keys) > 0 && len(s.uses) == 0 && hashed < a.cost {
		a.cost, a.prefersHash = hashed, true
	}
	a.cost += rowsBefore * a.rowsEach * float64(subqueries) * subqueryCost
}

func (a *access) rowCost() float64 {
	switch {
	case len(a.Terms) == 0:
		return 1
	case a.Method == "key":
		return foundRowCost
	}
	return indexedRowCost
}

func sizeOf(f *frame) float64 {
	if f.table == nil {
		return unknownRows
	}
	return float64(max(must(f.table.Count()), 1))
}

func isSameColumn(a, b *expr) bool { return a.frame != nil && a.frame == b.frame && a.at == b.at }

func isWholeKey(x *expr) bool {
	return x.frame != nil && x.frame.table != nil && slices.Equal(x.frame.table.Key(), []int{x.at})
}

// distinctValues estimates how many values the two sides of an equality range over. If one is a table's key,
// or is equated with one, that is the size of this table.
func (j *join) distinctValues(a, b *expr) float64 {
	known := 0.0
	for _, x := range j.conditions {
		k := x.comparison
		if k == nil || k.operator != "=" {
			continue
		}
		sides := []*expr{k.left, k.right}
		if !slices.ContainsFunc(sides, func(side *expr) bool { return isSameColumn(side, a) || isSameColumn(side, b) }) {
			continue
		}
		for _, side := range sides {
			if isWholeKey(side) {
				known = max(known, sizeOf(side.frame))
			}
		}
	}
	if known > 0 {
		return known
	}
	return math.Pow(max(sizeOf(a.uses[0]), sizeOf(b.uses[0])), 0.75)
}

// selectivity guesses the share of rows that pass a condition.
func selectivity(x *expr) float64 {
	switch k := x.comparison; {
	case x.conjuncts != nil:
		share := 1.0
		for _, part := range x.conjuncts {
			share *= selectivity(part)
		}
		return share
	case x.disjuncts != nil:
		missed := 1.0
		for _, part := range x.disjuncts {
			missed *= 1 - selectivity(part)
		}
		return 1 - missed
	case x.subqueries > 0:
		return 0.75
	case x.operator == "=" && k.left.typ == pgtype.Bool:
		return 0.5
	case x.operator == "=", x.operator == "~~", x.operator == "~~*":
		return 0.1
	case x.operator == "<>", strings.HasPrefix(x.operator, "!~"):
		return 0.9
	case k != nil && k.operator == "in":
		return 0.2
	}
	return 0.4
}
