package form

import (
	"aergo/format/formats"
	"aergo/format/workbook"
)

// IsWorkbook reports whether the file is a workbook.
func (file File) IsWorkbook() bool { return formats.HasForm(file.Format) }

// Calculations returns the columns of a workbook's table that have formulas. It returns nil for other files.
func (file File) Calculations() ([]workbook.Calculation, error) {
	if !file.IsWorkbook() {
		return nil, nil
	}
	return formats.Calculations(file.Format, file.Data, file.Rows, file.workbookOptions())
}
