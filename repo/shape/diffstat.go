package shape

import (
	"maps"
	"slices"

	"aergo/ops/display"
	"aergo/repo"
)

// DiffStat counts the rows of a table that differ.
type DiffStat struct {
	Table   string `json:"table"`
	Added   uint64 `json:"added"`
	Removed uint64 `json:"removed"`
	Changed uint64 `json:"changed"`
	// Columns counts the changed rows by column.
	Columns map[string]uint64 `json:"columns,omitempty"`
	// SchemaChanges describes how the columns, key or rules of an existing table have changed.
	SchemaChanges []string `json:"schema_changes,omitempty"`
	Schema        bool     `json:"-"` // there are such changes, or the table is new
}

// DiffCounter counts differences by table.
type DiffCounter map[string]*DiffStat

// Add counts d. It never fails, and has a result only to serve as the callback of a diff.
func (c DiffCounter) Add(d repo.Difference) error {
	stat := c[d.Table]
	if stat == nil {
		stat = &DiffStat{Table: d.Table, Columns: map[string]uint64{}}
		c[d.Table] = stat
	}

	switch {
	case d.Schema && d.Kind == repo.Changed:
		stat.Schema = true
		for _, f := range d.Fields {
			stat.SchemaChanges = append(stat.SchemaChanges, display.DescribeSchemaField(f))
		}
	case d.Schema:
		stat.Schema = true
	case d.OnlyLinksLines(): // no line of the file differs
	case d.Kind == repo.Added:
		stat.Added++
	case d.Kind == repo.Removed:
		stat.Removed++
	default:
		stat.Changed++
		for _, f := range d.Fields {
			stat.Columns[f.Name]++
		}
	}
	return nil
}

// Sorted returns the counts in the order of the tables' names.
func (c DiffCounter) Sorted() (out []DiffStat) {
	for _, name := range slices.Sorted(maps.Keys(c)) {
		out = append(out, *c[name])
	}
	return out
}
