package filetext

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/format/workbook"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/ops/query"
	"aergo/table"
)

// ErrPath is wrapped when a file cannot be tracked, mostly because of its location.
var ErrPath = problem.New("files.path", "cannot track this file")

// PatchRows returns a version of a file with the columns and rows that its tables have now. Every row is
// compared, so a version cannot show a value that its table lacks.
func PatchRows(ctx context.Context, r Tables, name Name, view View, data []byte) (*Draft, error) {
	d := &Draft{Outline: view.Outline}
	sheets := lists.Map(view.Tables, func(s TableView) string { return s.Reading.Sheet })
	for i, s := range view.Tables {
		part, changes, err := patchTable(ctx, r, name, s, sheets, data)
		if i > 0 && (errors.Is(err, query.ErrNoTable) || errors.Is(err, importer.ErrKey) || !name.isWorkbook()) {
			continue
		}
		if err != nil {
			return nil, err
		}
		d.Parts, d.Patched, data = append(d.Parts, part), append(d.Patched, changes...), part.File.Data
	}
	return d, d.Replace(data)
}

// readTable reads one table of a saved version as it is. It also returns the table's hidden keys.
func readTable(ctx context.Context, r Tables, name Name, s TableView, data []byte) (*Part, *keyless.Snapshot, error) {
	shown, err := r.Open(ctx, s.Table)
	if err != nil {
		return nil, nil, err
	}
	known, err := shown.Known(ctx, "")
	if err != nil {
		return nil, nil, err
	}
	part := &Part{View: &importer.View{Columns: s.Columns, Reading: s.Reading}, Shown: shown}
	part.Reading.Format, part.Reading.Known = name.Format, known.WithOrder(s.Keys)
	part.File, err = part.ReadCopy(ctx, shown, data)
	return part, known, err
}

func patchTable(ctx context.Context, r Tables, name Name, s TableView, sheets []string, data []byte) (*Part, change.List, error) {
	part, known, err := readTable(ctx, r, name, s, data)
	if err != nil {
		return nil, nil, err
	}
	shown, file := part.Shown, part.File
	if unknown := file.UnknownTo(shown.Schema); len(unknown) > 0 {
		return nil, nil, fmt.Errorf("its column %s is not in table %s", unknown[0], s.Table)
	}
	columns, err := withoutHiddenColumns(ctx, r, s.Columns, shown, file)
	if err != nil {
		return nil, nil, err
	}
	if file, err = WithTableColumns(columns, shown, file, OwnColumns{KeepsMembers: true}); err != nil {
		return nil, nil, err
	}
	changes, err := shown.Beyond(ctx, file, importer.TableChanges{})
	if err != nil {
		return nil, nil, err
	}

	file.TableSheets, file.Reading.Known = sheets, known // the patched file has other rows
	part.Columns, part.Reading, part.File = change.NamesIn(shown.Schema), file.Reading, file
	if len(changes) > 0 {
		if data, _, err = EditRows(file, changes, name.RowOrder(ctx, r, s.Table, true)); err != nil {
			return nil, nil, err
		}
		if part.File, err = part.ReadOwn(shown, data); err != nil {
			return nil, nil, err
		}
	}
	part.Reading.Known = part.File.Snapshot()
	return part, changes, nil
}

// RowOrder returns the shared order of the rows in one of a workbook's tables. If that order cannot be read,
// new rows are appended. isAdopted is as in [importer.Adoption].
func (n Name) RowOrder(ctx context.Context, r importer.Reader, tableID string, isAdopted bool) workbook.Order {
	return func(tuples [][]byte) []int {
		l, err := importer.ReadLayout(ctx, r, tableID, n.First)
		if err != nil {
			return nil
		}
		order, _ := l.Order(ctx, tuples, isAdopted) // arranging the file reports the error
		return order
	}
}

// withoutHiddenColumns returns columns without those that have values, and that a version lacks, so that
// WithTableColumns adds them. In a workbook, such a column may be one of formulas without results.
func withoutHiddenColumns(ctx context.Context, r Tables, columns change.Names, t *importer.Table, f importer.File) (change.Names, error) {
	has := f.Names.Reversed()
	lacking := slices.DeleteFunc(slices.Clone(t.Schema.Columns), func(c table.Column) bool {
		return has[c.Name] != "" || columns[c.Field()] == "" || slices.Contains(t.Schema.Key, c.Name)
	})
	if len(lacking) == 0 || f.IsWorkbook() {
		return columns, nil
	}
	columns = columns.Clone()
	return columns, r.Rows(ctx, t.Name, "", func(row query.Row) error {
		for _, c := range lacking {
			if enc, ok := table.Lookup(row.Data, c.Name); ok && !format.IsEmpty(enc) {
				delete(columns, c.Field())
			}
		}
		return nil
	})
}

// EditRows returns the file with some rows changed, and notes for the user. Except for CSV, it reads the
// result back to check that no other rows have changed.
func EditRows(c importer.File, all change.List, order workbook.Order) (data []byte, notes []string, err error) {
	all = c.AsWritten(all)
	data, notes, err = c.Edit(all, order)
	if err != nil || len(all) == 0 || c.Reading.IsText() {
		return data, notes, err
	}
	now, err := c.Reread(data)
	if err != nil {
		return nil, nil, err
	}
	done, err := importer.Between(c, now)
	// If the file has no key column, a row in which most cells have changed is read as one removed row and
	// one added row.
	if err == nil && len(done) > len(all) && (!c.HidesKey() || len(done) > 2*len(all)) {
		err = hint.With(fmt.Errorf("%w: its rows cannot be updated individually", ErrPath),
			"save the data as CSV, and track that file instead: aergo add FILE --table TABLE")
	}
	return data, notes, err
}

// OwnColumns is what a user has done to the columns of a file.
type OwnColumns struct {
	Renamed []importer.ColumnRename
	Lacking []string
	// Misses, unless nil, reports whether the user has never had a column.
	Misses func(column string) bool
	// KeepsMembers is set for an author's bytes. A new column then gives the rows of JSON no null members.
	KeepsMembers bool
}

// WithTableColumns returns a version of the file in which columns are renamed, added and dropped to match the
// table's current columns. Columns that the user has left out stay out, and columns that the user has renamed
// keep their names. columns are those that the file has been given so far.
func WithTableColumns(columns change.Names, t *importer.Table, c importer.File, own OwnColumns) (importer.File, error) {
	schema := t.Schema
	shape, has := format.Shape{Names: map[string]string{}, Drop: DroppedIn(c)}, c.Names.Reversed()
	for i, name := range schema.Key {
		has[name] = c.Rows.Columns()[i].Name
	}
	now := importer.View{Columns: change.NamesIn(schema)}
	for _, column := range schema.Columns {
		switch old := has[column.Name]; {
		case old == "" && (columns[column.Field()] == "" || own.Misses != nil && own.Misses(column.Name)):
			shape.Add = append(shape.Add, column.Name)
		case slices.Contains(own.Renamed, importer.ColumnRename{From: column.Name, To: old}):
			now.Columns[column.Field()] = old
		case old != "" && old != column.Name:
			shape.Names[old] = column.Name
		}
	}
	if own.KeepsMembers && formats.IsJSON(c.Format) {
		shape.Add = nil
	}
	if shape.IsNone() {
		return c.WithRoomFor(schema, own.Lacking), nil
	}

	data, err := formats.Reshape(c.Reading.Format, c.Data, c.Rows, shape, c.Options)
	if err != nil {
		return c, err
	}
	now.Reading = c.Reading.Renamed(shape.Names)
	if c, err = now.ReadOwn(t, data); err != nil {
		return c, err
	}
	return c.WithRoomFor(schema, own.Lacking), nil
}

// DroppedIn returns the columns of a file that its table has dropped.
func DroppedIn(file importer.File) (names []string) {
	for _, k := range file.Rows.Columns() {
		if !k.Key && file.Names[k.Name] == "" {
			names = append(names, k.Name)
		}
	}
	return names
}
