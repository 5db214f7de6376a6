package form

import (
	"aergo/format/formats"
	"aergo/format/workbook"
)

// WithMarks returns a workbook in which some cells of the table are marked as conflicts, and no others.
func (file File) WithMarks(marks []workbook.Mark) ([]byte, error) {
	return formats.SetMarks(file.Format, file.Data, file.Rows, marks, file.workbookOptions())
}
