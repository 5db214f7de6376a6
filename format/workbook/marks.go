package workbook

import "aergo/format"

// A cell in conflict is marked by a line at the beginning of its note, which spreadsheets display and
// preserve. MarkPrefix distinguishes this line from the user's own text. The line belongs to neither the
// table nor the form.

// MarkPrefix begins the line that aergo adds to a cell's note to mark a conflict.
const MarkPrefix = "Conflict in aergo: "

// Marks maps a column and a row to the text of the cell's conflict mark, without MarkPrefix.
type Marks map[[2]int]string

// Mark is a note that is shown in a workbook to report a conflict in a table's cell.
type Mark struct {
	Row    int    // index in the table's rows
	Column string // empty for the whole row, which is marked in its first cell
	Text   string // one line
}

// SetMarks returns the workbook with exactly the given conflict marks on its table. If nothing changes, it
// returns file itself. The other arguments are as for Edit.
func (f Format) SetMarks(file []byte, rows *format.Table, marks []Mark, opt format.Options) ([]byte, error) {
	b, e, err := f.openTable(file, rows, opt)
	if err != nil {
		return file, err
	}
	places, columns := Marks{}, e.columnsByName()
	first, _ := e.span()
	for _, m := range marks {
		column := first
		if m.Column != "" {
			column = columns[m.Column]
		}
		if column > 0 {
			places[[2]int{column, rows.Line(m.Row)}] = m.Text
		}
	}
	if !b.SetMarks(e.Sheet, places) {
		return file, b.Err()
	}

	return b.Bytes()
}

// MayHaveMarks reports whether a workbook may have cell notes that report conflicts (see [Mark]). It does not
// read the cells.
func (f Format) MayHaveMarks(file []byte) bool {
	b, err := f.OpenBytes(file)
	return err == nil && b.MayHaveMarks()
}

// clearMarks removes the conflict markers (see [Mark]) from the cells of all sheets.
func clearMarks(b Book) {
	if b.MayHaveMarks() {
		for sheet := range b.Sheets() {
			b.SetMarks(sheet, nil)
		}
	}
}
