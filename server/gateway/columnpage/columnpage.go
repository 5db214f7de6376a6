// Package columnpage chooses which columns of a wide table a page shows. It does not look at rows.
package columnpage

import (
	"strconv"

	"aergo/format"
)

// Part says which columns a page shows, besides those of the key.
type Part struct {
	First, Last, All int    // counted from 1
	Before, After    string // where the parts before and after begin; empty for the beginning, and if none comes after
}

// PartOf returns the key columns and as many others as fit within most. from is how many of the others to
// skip; if it is not a number, none are skipped. The part is nil if all columns are shown.
func PartOf(columns []format.Column, from string, most int) ([]format.Column, *Part) {
	skip, _ := strconv.Atoi(from)
	all := 0
	for _, c := range columns {
		if !c.Key {
			all++
		}
	}
	perPage := max(1, most-(len(columns)-all))
	if skip = max(0, min(skip, all-1)); skip == 0 && all <= perPage {
		return columns, nil
	}
	p := &Part{First: skip + 1, Last: min(skip+perPage, all), All: all}
	if skip > perPage {
		p.Before = strconv.Itoa(skip - perPage)
	}
	if p.Last < all {
		p.After = strconv.Itoa(p.Last)
	}
	var shown []format.Column
	at := 0
	for _, c := range columns {
		if !c.Key {
			at++
		}
		if c.Key || at >= p.First && at <= p.Last {
			shown = append(shown, c)
		}
	}
	return shown, p
}
