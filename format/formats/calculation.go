package formats

import (
	"aergo/format"
	"aergo/format/workbook"
)

// Calculations returns the columns of a file's table that have formulas. Only workbooks have any. The
// arguments are as for Edit.
func Calculations(name string, file []byte, rows *format.Table, opt format.Options) ([]workbook.Calculation, error) {
	f, ok := formatAs[workbook.Format](name)
	if !ok {
		return nil, nil
	}
	return f.Calculations(file, rows, opt)
}
