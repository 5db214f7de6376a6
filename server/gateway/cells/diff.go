package cells

import (
	"context"
	"slices"
	"strings"

	"aergo/ops/display"
	"aergo/ops/query"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/table/hiddenkey"
	"aergo/table/keytext"
	"aergo/table/value"
)

// TableDiff is the diff of one table, laid out as a grid: a row for each changed row, and a column for each
// changed field.
type TableDiff struct {
	Table   string
	Columns []string
	Rows    []RowDiff
	Schema  []string // changes of its columns and rules, in words
	Wide    bool     // there are more columns than are shown
	// Notes describe changes to internal tables. If there are any, the other fields are empty.
	Notes []Note
}

// RowDiff describes, for display, how a row differs between two versions of its table.
type RowDiff struct {
	Key      string // formatted for display
	Name     string // see query.RowName
	HidesKey bool   // the table's file has no key, so Key means nothing to people
	Kind     repo.DifferenceKind
	Cells    []FieldDiff // one for each column
}

// FieldDiff holds the old and the new value of a field.
type FieldDiff struct {
	Name     string
	Old, New Cell
	Differs  bool
}

// Source provides the rows and the display formats at the later revision of a diff.
type Source struct {
	Formats *display.Revision
	Get     func(table, key string) (repo.Row, error)
}

// Diffs groups differences by table, and limits each table to the given number of columns. Internal tables
// come last. Diffs sorts list in place.
func (s Source) Diffs(ctx context.Context, list []repo.Difference, columns int) (tables []TableDiff, err error) {
	// Schema differences follow all row differences, so the entries of a table may not be adjacent.
	slices.SortStableFunc(list, func(a, b repo.Difference) int { return strings.Compare(a.Table, b.Table) })
	var notes []Note
	for len(list) > 0 {
		end := 1
		for end < len(list) && list[end].Table == list[0].Table {
			end++
		}
		var part []repo.Difference
		part, list = list[:end], list[end:]
		if display.IsInternal(part[0].Table) {
			notes = append(notes, notesOf(part)...)
			continue
		}

		formats, err := s.Formats.Table(ctx, part[0].Table)
		if err != nil {
			return nil, err
		}
		tables = append(tables, s.tableDiff(formats, part, columns))
	}
	if len(notes) > 0 {
		tables = append(tables, TableDiff{Notes: notes})
	}
	return tables, nil
}

// tableDiff lays out the differences of one table as a grid with at most maxColumns columns.
func (s Source) tableDiff(formats *display.Table, list []repo.Difference, maxColumns int) TableDiff {
	out := TableDiff{Table: list[0].Table}
	out.Columns, out.Wide = changedColumns(list, maxColumns)
	slices.SortStableFunc(out.Columns, formats.CompareColumns)

	for _, d := range list {
		if d.Schema {
			for _, f := range d.Fields {
				out.Schema = append(out.Schema, Line(display.DescribeSchemaField(f)))
			}
			continue
		}
		row := s.nameRow(formats, d)
		row.Cells = make([]FieldDiff, len(out.Columns))
		for _, f := range d.Fields {
			at := slices.Index(out.Columns, f.Name)
			if at >= 0 {
				row.Cells[at] = FieldDiffOf(formats.Column(f.Name).Format(rowkey.Append(nil, d.Key...)), f)
			}
		}
		out.Rows = append(out.Rows, row)
	}
	return out
}

func changedColumns(list []repo.Difference, limit int) (columns []string, isTruncated bool) {
	for _, d := range list {
		for _, f := range d.Fields {
			switch {
			case d.Schema || slices.Contains(columns, f.Name):
			case len(columns) == limit:
				return columns, true
			default:
				columns = append(columns, f.Name)
			}
		}
	}
	return columns, false
}

// nameRow returns a RowDiff with its key and name, but no cells. In a keyless table, a row without a name is
// labeled by its first cell, as in a sheet.
func (s Source) nameRow(formats *display.Table, d repo.Difference) RowDiff {
	row := RowDiff{Key: keytext.Format(d.Key), Kind: d.Kind}
	fields := display.FieldsOf(d, func(key string) (repo.Row, error) { return s.Get(d.Table, key) })
	row.Name = Line(query.RowName(fields, row.Key))
	if formats.Schema == nil || !hiddenkey.Is(formats.Schema.Key) || len(fields) == 0 {
		return row
	}

	if row.Name == "" {
		first := slices.MinFunc(fields, func(a, b value.Field) int { return formats.CompareColumns(a.Name, b.Name) })
		row.Name = Line(formats.Column(first.Name).Format(nil).Shown(first.Enc))
	}
	row.HidesKey = row.Name != ""
	return row
}

// FieldDiffOf formats the old and new values of a changed field. It shows all digits if rounding would hide
// the change.
func FieldDiffOf(format display.Format, f repo.FieldDifference) FieldDiff {
	texts := format.Contrast(f.Old, f.New)
	return FieldDiff{Name: f.Name, Old: formatted(format, f.Old, texts[0]), New: formatted(format, f.New, texts[1]), Differs: true}
}

// InFormat is like Of, but formats the value as its working file does.
func InFormat(format display.Format, enc []byte) Cell {
	return formatted(format, enc, format.Shown(enc))
}

func formatted(format display.Format, enc []byte, shown string) Cell {
	c := Of(enc)
	if c.Kind == "null" || c.Kind == "none" {
		return c
	}
	c.Text = Line(shown)
	exact := format.Exact(enc)
	if exact != shown {
		c.Exact = Line(exact)
	}
	return c
}
