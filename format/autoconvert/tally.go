package autoconvert

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// Kind pairs a column with a [Conversion]. It stands for the texts in that column that a spreadsheet may
// convert in that way.
type Kind struct {
	Column     string
	Conversion Conversion
}

// Count summarizes the changes to the cells of one [Kind], that is, the cells in one column that a
// spreadsheet may convert in the same way.
type Count struct {
	Touched       int    // cells that were changed or removed
	Same          int    // changed cells that the conversion explains
	Before, After string // the first change that the conversion explains

	layouts map[string]int // number of sampled dates that each layout explains
}

// Tally counts the changed cells of a file that may be due to a spreadsheet's conversions.
type Tally map[Kind]*Count

// sampleDates is the number of dates from which a column's date format is inferred.
const sampleDates = 100

// Observe counts a changed cell. after is empty if the cell was removed.
func (t Tally) Observe(column, before, after string) {
	for _, m := range Conversions(before) {
		c := t[Kind{column, m}]
		if c == nil {
			c = &Count{layouts: map[string]int{}}
			t[Kind{column, m}] = c
		}
		c.Touched++
		if !m.IsSame(before, after) {
			continue
		}
		c.Same++
		if c.Same == 1 {
			c.Before, c.After = before, after
		}
		if m == Date && c.Same <= sampleDates {
			for _, layout := range layoutsOf(before, after) {
				c.layouts[layout]++
			}
		}
	}
}

// Kinds returns each [Kind], a pair of a column and a spreadsheet's automatic conversion, for which the
// conversion accounts for at least one changed cell. The result is sorted by column.
func (t Tally) Kinds() []Kind {
	kinds := slices.DeleteFunc(slices.Collect(maps.Keys(t)), func(k Kind) bool { return t[k].Same == 0 })
	slices.SortFunc(kinds, func(a, b Kind) int {
		return cmp.Or(strings.Compare(a.Column, b.Column), cmp.Compare(a.Conversion, b.Conversion))
	})
	return kinds
}

// Layout returns the date format in which most of the changed dates are written, or "" if no format has a
// majority.
func (c *Count) Layout() string {
	best, most := "", min(c.Touched, sampleDates)/2
	for _, layout := range append(slices.Clone(Dates), inDays) {
		if c.layouts[layout] > most {
			best, most = layout, c.layouts[layout]
		}
	}
	return best
}

// layoutsOf returns the date layouts that turn date into text when it is formatted.
func layoutsOf(date, text string) []string {
	if text == "" || IsDate(text) {
		return nil
	}
	return slices.DeleteFunc(append(slices.Clone(Dates), inDays), func(layout string) bool { return Format(layout, date) != text })
}
