package xlsx

import (
	"errors"
	"testing"

	"github.com/xuri/excelize/v2"

	"aergo/format"
	"aergo/internal/test/must"
)

func reordered(t *testing.T, file []byte, order ...int) ([]byte, error) {
	t.Helper()
	tab, _, err := sortedRows(file, byID())
	must.Do(t, err)
	return workbooks.Reorder(file, tab, order, byID())
}

func TestReorderMovesRowsAndUpdatesFormulas(t *testing.T) {
	s := sample{
		rows:  "id|n|sum\n1|5@2|=SUM(B$2:B2)>5\n2|6|=SUM(B$2:B3)>11\n3|7|=SUM(B$2:B4)>18",
		other: "=sales!B2>5|=SUM(sales!B2:B4)>18",
	}
	file, err := reordered(t, s.file(t), 2, 0, 1)
	must.Do(t, err)
	expect(t, file, 1, "=sales!B3~5|=SUM(sales!B2:B4)~18")
	expect(t, file, 0, "id|n|sum\n3|7|=SUM(B$2:B2)~18\n1|5@2|=SUM(B$2:B3)~5\n2|6|=SUM(B$2:B4)~11")
}

func TestReorderMovesLinksAndNotes(t *testing.T) {
	file, err := reordered(t, partsBook(t, func(f *excelize.File) error {
		return f.AddComment("sales", excelize.Comment{Cell: "B2", Text: "check"})
	}), 2, 0, 1)
	must.Do(t, err)
	f := openExcelize(t, file)
	expectLinks(t, f, map[string]string{"C2": "https://example.org/17", "C3": "mailto:ada@example.org", "C4": ""})
	if notes, err := f.GetComments("sales"); err != nil || len(notes) != 1 || notes[0].Cell != "B3" {
		t.Errorf("notes %+v: %v", notes, err)
	}

	merged := partsBook(t, func(f *excelize.File) error { return f.MergeCell("sales", "C3", "C4") })
	if _, err := reordered(t, merged, 2, 0, 1); !errors.Is(err, format.ErrRefused) {
		t.Errorf("rows with merged cells: %v", err)
	}
}
