package form

import (
	"aergo/format/formats"
	"aergo/format/workbook"
)

// WithMarks returns the workbook with exactly the given cells of its table marked as conflicts.
func (file File) WithMarks(marks []workbook.Mark) ([]byte, error) {
	kind, err := formats.Workbook(file.Format)
	if err != nil {
		return nil, err
	}
	return kind.SetMarks(file.Data, file.Rows, marks, file.WorkbookOptions())
}
