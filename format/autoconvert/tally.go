package autoconvert

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// Kind identifies the texts of one column that are subject to one conversion.
type Kind struct {
	Column     string
	Conversion Conversion
}

// Count is what has become of the texts of a kind.
type Count struct {
	Touched       int    // have changed, or are gone
	Same          int    // changed cells that the conversion explains
	Before, After string // the first of these

	layouts map[string]int // how many of the first dates each one explains
}

// Tally counts the changed cells of a file that may be due to a spreadsheet's conversions.
type Tally map[Kind]*Count

// someDates is how many dates show how a column writes them.
const someDates = 100

// Observe counts a cell that has changed. after is empty if it is gone.
func (t Tally) Observe(column, before, after string) {
	for _, m := range Conversions(before) {
		c := t[Kind{column, m}]
		if c == nil {
			c = &Count{layouts: map[string]int{}}
			t[Kind{column, m}] = c
		}
		if c.Touched++; !m.IsSame(before, after) {
			continue
		}
		if c.Same++; c.Same == 1 {
			c.Before, c.After = before, after
		}
		if m == Date && c.Same <= someDates {
			for _, layout := range layoutsOf(before, after) {
				c.layouts[layout]++
			}
		}
	}
}

// Kinds returns the kinds of which a cell is only written in another way, by column.
func (t Tally) Kinds() []Kind {
	kinds := slices.DeleteFunc(slices.Collect(maps.Keys(t)), func(k Kind) bool { return t[k].Same == 0 })
	slices.SortFunc(kinds, func(a, b Kind) int {
		return cmp.Or(strings.Compare(a.Column, b.Column), cmp.Compare(a.Conversion, b.Conversion))
	})
	return kinds
}

// Layout returns the layout that most of the changed dates are in; empty if there is none.
func (c *Count) Layout() string {
	best, most := "", min(c.Touched, someDates)/2
	for _, layout := range append(slices.Clone(Dates), inDays) {
		if c.layouts[layout] > most {
			best, most = layout, c.layouts[layout]
		}
	}
	return best
}

// layoutsOf returns the layouts in which a date is a text.
func layoutsOf(date, text string) []string {
	if text == "" || IsDate(text) {
		return nil
	}
	return slices.DeleteFunc(append(slices.Clone(Dates), inDays), func(layout string) bool { return Format(layout, date) != text })
}
