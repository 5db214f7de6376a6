package cells

import (
	"slices"
	"strings"

	"aergo/repo"
	"aergo/table/keytext"
)

// TableDiff is what differs in a table: rows, with the fields that differ as columns.
type TableDiff struct {
	Table   string
	Columns []string
	Rows    []RowDiff
	Schema  []FieldDiff // of the table's schema
	Wide    bool        // there are more columns than are shown
}

// RowDiff is a row that differs.
type RowDiff struct {
	Key   string // as people write it
	Kind  repo.DifferenceKind
	Cells []FieldDiff // one for each column
}

// FieldDiff is a field before and after.
type FieldDiff struct {
	Name     string
	Old, New Cell
	Differs  bool
}

// Diffs lays differences out by table, with at most so many columns each. It reorders the list.
func Diffs(list []repo.Difference, columns int) (tables []TableDiff) {
	// Schemas come after all rows, so that a table may come twice.
	slices.SortStableFunc(list, func(a, b repo.Difference) int { return strings.Compare(a.Table, b.Table) })
	for len(list) > 0 {
		end := 1
		for end < len(list) && list[end].Table == list[0].Table {
			end++
		}
		tables = append(tables, tableDiffOf(list[:end], columns))
		list = list[end:]
	}
	return tables
}

// tableDiffOf lays differences of one table out as rows and at most so many columns.
func tableDiffOf(list []repo.Difference, columns int) TableDiff {
	out := TableDiff{Table: list[0].Table}
	place := map[string]int{}
	for _, d := range list {
		for _, f := range d.Fields {
			if _, known := place[f.Name]; known || d.Schema {
				continue
			}
			if len(out.Columns) == columns {
				out.Wide = true
				continue
			}
			place[f.Name] = len(out.Columns)
			out.Columns = append(out.Columns, f.Name)
		}
	}
	for _, d := range list {
		if d.Schema {
			for _, f := range d.Fields {
				out.Schema = append(out.Schema, FieldDiff{Name: f.Name, Old: Of(f.Old), New: Of(f.New), Differs: true})
			}
			continue
		}
		row := RowDiff{Key: keytext.Format(d.Key), Kind: d.Kind, Cells: make([]FieldDiff, len(out.Columns))}
		for _, f := range d.Fields {
			if at, ok := place[f.Name]; ok {
				row.Cells[at] = FieldDiff{Name: f.Name, Old: Of(f.Old), New: Of(f.New), Differs: true}
			}
		}
		out.Rows = append(out.Rows, row)
	}
	return out
}
