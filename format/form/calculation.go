package form

import (
	"aergo/format/formats"
	"aergo/format/workbook"
)

// IsWorkbook reports whether the file is a workbook.
func (file File) IsWorkbook() bool { return formats.HasForm(file.Format) }

// Calculations returns the columns of a workbook's table that have formulas. It returns nil for other files.
func (file File) Calculations() ([]workbook.Calculation, error) {
	if kind, err := formats.Workbook(file.Format); err == nil {
		return kind.Calculations(file.Data, file.Rows, file.WorkbookOptions())
	}
	return nil, nil
}

// Uncalculated returns the columns that a workbook has, and its rows lack for want of results.
func (file File) Uncalculated() ([]string, error) {
	if kind, err := formats.Workbook(file.Format); err == nil {
		return kind.Uncalculated(file.Data, file.Rows, file.WorkbookOptions())
	}
	return nil, nil
}
