package cells

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/ops/display"
	"aergo/ops/recalc"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/repo/words"
	"aergo/table"
	"aergo/table/keyguess"
	"aergo/table/keytext"
	"aergo/table/value"
)

// TableDiff is the diff of one table, laid out as a grid: each changed row with all its fields.
type TableDiff struct {
	Table   string
	Columns []string
	Rows    []RowDiff
	Schema  []string // changes of its columns and rules, in words
	Wide    bool     // more columns have changed than are shown
	// IsNew and IsGone say that the earlier or the later version has no table of this name to link to.
	IsNew, IsGone bool
	// Notes describe changes to internal tables. If there are any, the other fields are empty.
	Notes []Note
}

// RowTitle identifies a row for people.
type RowTitle struct {
	Key      string // formatted for display
	Name     string // see display.Table.RowName
	HidesKey bool   // the table's file has no key, so Key means nothing to people
}

// RowDiff describes, for display, how a row differs between two versions of its table.
type RowDiff struct {
	RowTitle
	Kind  repo.DifferenceKind
	Cells []FieldDiff // one for each column
}

// FieldDiff holds the old and the new value of a field. Unless it differs, only New is set.
type FieldDiff struct {
	Name     string
	Old, New Cell
	Differs  bool
	Words    []display.Passage // if set, shown instead of Old and New
}

// Source provides the rows and the display formats at the later revision of a diff.
type Source struct {
	Formats *display.Revision
	Get     func(table, key string) (repo.Row, error)
	Results func(table string) *recalc.Table
}

// Current returns a cell as it is shown for the present values of its row: if it holds the outdated result of
// a formula, it is replaced by the computed one, or else marked.
func (c Cell) Current(format display.Format, r recalc.Result) Cell {
	if r.State == recalc.Computed {
		c = InFormat(format, r.Value)
	}
	if c.Kind == "null" && r.State != "" {
		c = Of(nil)
	}
	c.Formula = r.State
	return c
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
			notes = appendNotes(notes, part)
			continue
		}

		formats, err := s.Formats.Table(ctx, part[0].Table)
		if err != nil {
			return nil, err
		}
		tables = append(tables, s.tableDiff(formats, part, columns))
	}
	if len(tables) > 0 { // bookkeeping accompanies edits, and would only distract from them
		notes = slices.DeleteFunc(notes, func(n Note) bool { return n.isRoutine })
	}
	if len(notes) > 0 {
		tables = append(tables, TableDiff{Notes: notes})
	}
	return tables, nil
}

// tableDiff lays out the differences of one table as a grid with at most maxColumns columns. Unchanged
// columns get the room that the changed ones leave.
func (s Source) tableDiff(formats *display.Table, list []repo.Difference, maxColumns int) TableDiff {
	out := TableDiff{Table: list[0].Table}
	out.Columns, out.Wide = changedColumns(list, maxColumns)

	var rows []wholeRow
	for _, d := range list {
		if d.Schema {
			out.Schema = append(out.Schema, describeSchema(d)...)
			continue
		}
		row := wholeRow{d, display.FieldsOf(d, func(key string) (repo.Row, error) { return s.Get(d.Table, key) })}
		named := RowDiff{RowTitle: TitleOf(formats, d.Key, row.fields), Kind: d.Kind}
		rows, out.Rows = append(rows, row), append(out.Rows, named)
		for _, f := range row.fields {
			isName := named.Name != "" && Of(f.Enc).Text == named.Name // the row's title shows it already
			if len(out.Columns) < maxColumns && !isName && !slices.Contains(out.Columns, f.Name) {
				out.Columns = append(out.Columns, f.Name)
			}
		}
	}

	slices.SortStableFunc(out.Columns, formats.CompareColumns)
	if len(out.Columns) > narrowColumns {
		edited := editedColumns(list)
		others := slices.DeleteFunc(slices.Clone(out.Columns), func(name string) bool { return edited[name] })
		out.Columns = append(slices.DeleteFunc(out.Columns, func(name string) bool { return !edited[name] }), others...)
	}
	var results *recalc.Table
	if len(rows) > 0 {
		results = s.Results(out.Table)
	}
	for i := range rows {
		out.Rows[i].Cells = rows[i].cells(formats, results, out.Columns)
	}
	return out
}

func describeSchema(d repo.Difference) (lines []string) {
	for _, f := range d.Fields {
		if f.Name != table.NoteField(keyguess.Note) && f.Name != table.NoteField(table.FileOrderNote) {
			lines = append(lines, Line(display.DescribeSchemaField(f)))
		}
	}
	return lines
}

// wholeRow is the difference of a row, with all the row's fields.
type wholeRow struct {
	repo.Difference
	fields []value.Field
}

func (r *wholeRow) cells(formats *display.Table, results *recalc.Table, columns []string) []FieldDiff {
	out, tuple := make([]FieldDiff, len(columns)), rowkey.Append(nil, r.Key...)
	for i, name := range columns {
		format := formats.Column(name).Format(tuple)
		changed := slices.IndexFunc(r.Fields, func(f repo.FieldDifference) bool { return f.Name == name })
		kept := slices.IndexFunc(r.fields, func(f value.Field) bool { return f.Name == name })
		switch {
		case changed >= 0:
			out[i] = FieldDiffOf(format, r.Fields[changed])
		case kept >= 0 && value.KindOf(r.fields[kept].Enc) != value.KindNull:
			out[i] = FieldDiff{Name: name, New: InFormat(format, r.fields[kept].Enc)}
		default:
			out[i] = FieldDiff{Name: name, New: Of(nil)}
		}
		if changed < 0 && r.Kind != repo.Removed { // a changed cell shows what was committed
			out[i].New = out[i].New.Current(format, results.Result(tuple, name))
		}
	}
	return out
}

// narrowColumns is the number of columns that are in view without scrolling. In a wider table the edited
// columns come first.
const narrowColumns = 5

// editedColumns returns the columns that differ in rows which both versions have.
func editedColumns(list []repo.Difference) map[string]bool {
	edited := map[string]bool{}
	for _, d := range list {
		for _, f := range d.Fields {
			if !d.Schema && d.Kind == repo.Changed {
				edited[f.Name] = true
			}
		}
	}
	return edited
}

// changedColumns returns up to limit columns that differ. Added and removed rows get the room that edited
// rows leave.
func changedColumns(list []repo.Difference, limit int) (columns []string, isTruncated bool) {
	for _, isEdited := range [...]bool{true, false} {
		for _, d := range list {
			for _, f := range d.Fields {
				switch {
				case d.Schema || isEdited != (d.Kind == repo.Changed) || slices.Contains(columns, f.Name):
				case len(columns) == limit:
					return columns, true
				default:
					columns = append(columns, f.Name)
				}
			}
		}
	}
	return columns, false
}

// TitleOf returns the title of a row with the given fields.
func TitleOf(formats *display.Table, key []rowkey.Component, fields []value.Field) RowTitle {
	name := formats.RowName(key, fields)
	return RowTitle{Key: name.Key, Name: Line(name.Title), HidesKey: name.HidesKey}
}

// FormatsOf returns the formats of a table, or plain formats if they cannot be read. The zero Source has only
// plain formats.
func (s Source) FormatsOf(ctx context.Context, tableName string) *display.Table {
	if s.Formats != nil {
		if formats, err := s.Formats.Table(ctx, tableName); err == nil {
			return formats
		}
	}
	return &display.Table{}
}

// Title returns the title of a row. If the row does not exist, the fields name it.
func (s Source) Title(ctx context.Context, tableName string, key []rowkey.Component, fields []value.Field) RowTitle {
	if s.Get != nil && len(key) > 0 {
		if row, err := s.Get(tableName, keytext.Format(key)); err == nil {
			fields = row.Fields
		}
	}
	return TitleOf(s.FormatsOf(ctx, tableName), key, fields)
}

// FieldDiffOf formats the old and new values of a changed field. It shows all digits if rounding would hide
// the change.
func FieldDiffOf(format display.Format, f repo.FieldDifference) FieldDiff {
	texts := format.Contrast(f.Old, f.New)
	return FieldDiff{
		Name: f.Name, Old: formatted(format, f.Old, texts[0]), New: formatted(format, f.New, texts[1]), Differs: true,
		Words: Words(f.Old, f.New),
	}
}

// Words is like display.DiffWords, but its passages have no control characters.
func Words(before, after []byte) []display.Passage {
	clean := func(text string) string {
		return words.Clean(strings.NewReplacer("\r", "", "\n", " ↵ ").Replace(text))
	}
	all := display.DiffWords(before, after)
	for i, p := range all {
		all[i] = display.Passage{Kept: clean(p.Kept), Removed: clean(p.Removed), Added: clean(p.Added)}
	}
	return all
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
	if file, ok := value.AsFile(enc); ok {
		c.Text, c.Exact = fmt.Sprintf("file of %d bytes", file.SizeBytes), c.Text
		return c
	}
	c.Text = Line(shown)
	exact := format.Exact(enc)
	if exact != shown {
		c.Exact = Line(exact)
	}
	return c
}
