package importer

import (
	"context"
	"maps"
	"testing"

	"aergo/format"
	"aergo/internal/test/must"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/importer/change"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// hiddenRow is a conflictReader for a table with a single conflict: the row pen is deleted, and another
// person has edited it to have the given cells.
type hiddenRow struct {
	schema *table.Schema
	cells  map[string]string
}

func (h hiddenRow) Schema(context.Context, string, string) (*table.Schema, error) {
	return h.schema, nil
}

func (h hiddenRow) OpenCells(_ context.Context, _ explain.OpenCellsRequest, fn func(exchange.OpenCell) error) error {
	edited := exchange.Version{Known: true, Exists: true}
	for name, text := range h.cells {
		edited.Fields = append(edited.Fields, value.Field{Name: name, Enc: value.AppendText(nil, text)})
	}
	return fn(exchange.OpenCell{Key: []key.Component{key.Text("pen")}, Others: []exchange.Claim{{Version: edited}}})
}

// addedPen returns the change that adds the row pen. An empty note is left out.
func addedPen(name, note string) change.List {
	c := format.Change{Tuple: key.Append(nil, key.Text("pen")), Added: true}
	c.Fields = []format.FieldChange{{Name: "name", After: value.AppendText(nil, name)}}
	if note != "" {
		c.Fields = append(c.Fields, format.FieldChange{Name: "note", After: value.AppendText(nil, note)})
	}
	return change.List{c}
}

// The row was deleted as Pen, blue, and a colleague has renamed it to Biro. The file brings it back.
func TestMergeHiddenRows(t *testing.T) {
	type cells = map[string]string
	schema := &table.Schema{Key: []string{"id"}, Columns: []table.Column{{Name: "id"}, {Name: "name"}, {Name: "note"}}}
	for name, c := range map[string]struct {
		inFile   change.List
		want     cells
		disputes int
	}{
		"another cell":    {addedPen("Pen", "red"), cells{"name": "Biro", "note": "red"}, 0},
		"the same cell":   {addedPen("Quill", "blue"), cells{"name": "Quill", "note": "blue"}, 1},
		"an emptied cell": {addedPen("Pen", ""), cells{"name": "Biro", "note": ""}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			e := &Edits{
				Table: &Table{Name: "stock", Schema: schema, conflicts: hiddenRow{schema, cells{"name": "Biro", "note": "blue"}}},
				File:  File{Names: change.Names{"name": "name", "note": "note"}},
			}
			m := change.MergeResult{ForTable: c.inFile}
			must.Do(t, e.mergeHiddenRows(t.Context(), &m, addedPen("Pen", "blue").Inverse(), change.Counters{}))

			got := cells{}
			for _, f := range m.ForTable[0].Fields {
				got[f.Name] = change.PlainText(f.After)
			}
			if !maps.Equal(got, c.want) || len(m.Disputed) != c.disputes {
				t.Errorf("the table gets %v, with the disputes %v; want %v, with %d", got, m.Disputed, c.want, c.disputes)
			}
		})
	}
}

func TestKeptRows(t *testing.T) {
	added, deleted := addedPen("Pen", "blue"), addedPen("Pen", "blue").Inverse()
	edited := deleted.Then(addedPen("Pen", "red"))
	for name, c := range map[string]struct {
		edits  Edits
		theirs change.List
		want   int
	}{
		"edited here, deleted there": {Edits{Changes: edited}, deleted, 1},
		"deleted on both sides":      {Edits{Changes: deleted}, deleted, 0},
		"deleted earlier":            {Edits{Changes: added, Deleted: deleted}, nil, 1},
		"deleted, and restored":      {Edits{Changes: added, Deleted: deleted}, added, 0},
	} {
		if kept := c.edits.KeptRows(c.theirs); len(kept) != c.want {
			t.Errorf("%s: %d rows are kept, want %d", name, len(kept), c.want)
		}
	}
}
