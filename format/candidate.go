package format

import (
	"cmp"
	"slices"
	"strings"

	"aergo/table/value"
)

// Candidate is a member of a JSON, YAML or TOML file that may hold its rows.
type Candidate struct {
	Path    string
	Columns []string // those of its first row
	Bytes   int
}

// ChooseRows returns the index of the candidate that holds the table. Without Lenient there must be only one.
// Otherwise it prefers the table's known columns, then data to a description of data, and then the largest.
func (opt *Options) ChooseRows(all []Candidate) (int, error) {
	if len(all) > 1 && !opt.Lenient {
		return 0, NewError(ErrSheet, "the rows could be in %q or in %q", all[0].Path, all[1].Path)
	}
	describesData := func(name string) bool {
		words := []string{"schema", "fields", "columns", "meta", "metadata", "definitions", "defs", "header", "headers"}
		return slices.Contains(words, strings.ToLower(strings.TrimLeft(name, "$_")))
	}
	rank := func(c Candidate) (n int) {
		for _, name := range c.Columns {
			if opt.isKnown(name) {
				n += 2
			}
		}
		if slices.ContainsFunc(value.SplitPath(c.Path), describesData) {
			n--
		}
		return n
	}

	best := 0
	for i, c := range all {
		if cmp.Or(rank(c)-rank(all[best]), c.Bytes-all[best].Bytes) > 0 {
			best = i
		}
	}
	return best, nil
}
