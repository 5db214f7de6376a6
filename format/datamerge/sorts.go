package datamerge

import (
	"cmp"
	"slices"
	"strings"
)

// Two orders of a table may contradict each other although nobody has placed a row by hand. A sort gives the
// same order whatever was moved before it, so it can be applied last. And a row that has only followed its
// edited value through a sorted table has no place of its own to defend. Only two orders that were both made
// by hand are a conflict.

// motive is the reason for a side's order. The greater one prevails.
type motive int

const (
	keepsSort motive = iota // the table was sorted, and rows have moved with their values
	byHand
	sortsAnew
)

// arrangement explains a side's order.
type arrangement struct {
	motive
	column  int
	compare func(a, b string) int
	falls   int // the rows that are out of order
}

// minSorted is the number of rows from which their order by a column is no chance.
const minSorted = 8

// settleOrder returns the prevailing order of the common rows, given the arrangements of ours and theirs.
func (p *plan) settleOrder(common [3][]*slot, o, t arrangement) []*slot {
	winner, chosen := ours, o
	if cmp.Or(int(t.motive-o.motive), o.falls-t.falls) > 0 {
		winner, chosen = theirs, t
	}
	if chosen.motive == byHand || chosen.falls > 0 {
		return common[winner]
	}
	merged := func(x *slot) string {
		value, _ := pick([3]string{p.cell(x, base, chosen.column), p.cell(x, ours, chosen.column), p.cell(x, theirs, chosen.column)})
		return value
	}
	return slices.SortedStableFunc(slices.Values(common[winner]), func(a, b *slot) int { return chosen.compare(merged(a), merged(b)) })
}

func (p *plan) cell(x *slot, s side, column int) string {
	if cells := p.items[s][x.at[s]].items; column < len(cells) {
		return cells[column].value
	}
	return ""
}

func (p *plan) explainOrder(common [3][]*slot, s side) arrangement {
	best := arrangement{motive: byHand}
	if !p.isTable || len(common[s]) < minSorted {
		return best
	}
	for column := range p.items[s][common[s][0].at[s]].items {
		for _, compare := range collations() {
			rises, falls := p.countSteps(common[s], s, column, compare)
			if rises < minSorted/2 || 9*falls > rises {
				continue
			}
			_, before := p.countSteps(common[base], base, column, compare)
			unedited := slices.DeleteFunc(slices.Clone(common[s]), func(x *slot) bool { return p.cell(x, s, column) != p.cell(x, base, column) })
			switch {
			case falls <= before && slices.IsSortedFunc(unedited, func(a, b *slot) int { return a.at[base] - b.at[base] }):
				return arrangement{keepsSort, column, compare, falls}
			case 2*falls < before && (best.motive == byHand || falls < best.falls):
				best = arrangement{sortsAnew, column, compare, falls}
			}
		}
	}
	return best
}

// countSteps counts the neighbouring rows of a version between which a column rises, and falls.
func (p *plan) countSteps(rows []*slot, s side, column int, compare func(a, b string) int) (rises, falls int) {
	for i := 1; i < len(rows); i++ {
		step := compare(p.cell(rows[i-1], s, column), p.cell(rows[i], s, column))
		rises, falls = rises+oneIf(step < 0), falls+oneIf(step > 0)
	}
	return rises, falls
}

// collations returns the usual ways to sort a column, upwards and downwards.
func collations() (all []func(a, b string) int) {
	numbersFirst := func(a, b string) int {
		return cmp.Or(oneIf(isNumber(b))-oneIf(isNumber(a)), compareNumbers(a, b))
	}
	for _, compare := range []func(a, b string) int{strings.Compare, compareFolded, numbersFirst} {
		all = append(all, compare, func(a, b string) int { return compare(b, a) })
	}
	return all
}
