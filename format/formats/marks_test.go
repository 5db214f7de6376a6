package formats

import (
	"bytes"
	"strings"
	"testing"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/internal/test/must"
)

func TestConflictMarksAreAddedAndRemoved(t *testing.T) {
	opt := format.Options{Key: []string{"id"}}
	for _, name := range []string{"xlsx", "ods"} {
		f, _ := formatAs[workbook.Format](name)
		rows, err := f.Read(bytes.NewReader(items(name)), opt)
		must.Do(t, err)
		must.Do(t, rows.Sort())
		set := func(file []byte, marks ...workbook.Mark) []byte {
			kind, _ := Workbook(name)
			file, err := kind.SetMarks(file, rows, marks, opt)
			must.Do(t, err)
			return file
		}
		text := func(file []byte) string {
			b, err := f.OpenBytes(file)
			must.Do(t, err)
			return string(b.Part("xl/comments1.xml")) + string(b.Part("xl/worksheets/sheet1.xml")) + string(b.Part("content.xml"))
		}

		price, row := workbook.Mark{Row: 1, Column: "price", Text: `"<3" & _x0041_`}, workbook.Mark{Text: "deleted"}
		marked := set(items(name), price, row)
		if !MayHaveMarks(name, marked) || strings.Count(text(marked), workbook.MarkPrefix) != 2 {
			t.Errorf("%s: want two marks in %s", name, text(marked))
		}
		if !bytes.Equal(set(marked, row, price), marked) {
			t.Errorf("%s: the same marks have changed the file", name)
		}
		if one := set(marked, price); strings.Count(text(one), workbook.MarkPrefix) != 1 {
			t.Errorf("%s: want one mark in %s", name, text(one))
		}
		if none := set(marked); MayHaveMarks(name, none) || strings.Contains(text(none), "legacyDrawing") {
			t.Errorf("%s: a mark is left in %s", name, text(none))
		}
	}
}
