package formats

import (
	"aergo/format"
	"aergo/format/workbook"
)

// SetDetails is like Edit, but changes cells, formats and sizes outside a workbook's table.
func SetDetails(name string, file []byte, rows *format.Table, changes workbook.Changes, opt format.Options) ([]byte, []string, error) {
	f, ok := formatAs[workbook.Format](name)
	if !ok {
		return nil, nil, notEditableError(name)
	}
	return f.SetDetails(file, rows, changes, opt)
}
