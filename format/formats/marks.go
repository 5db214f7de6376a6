package formats

import (
	"aergo/format"
	"aergo/format/workbook"
)

// SetMarks returns a workbook whose table has exactly the given conflict marks, which are cell notes that
// point out merge conflicts. The other arguments are as for Edit.
func SetMarks(name string, file []byte, rows *format.Table, marks []workbook.Mark, opt format.Options) ([]byte, error) {
	f, ok := formatAs[workbook.Format](name)
	if !ok {
		return nil, notEditableError(name)
	}
	return f.SetMarks(file, rows, marks, opt)
}

// MayHaveMarks reports whether a file is a workbook that may have cells marked as merge conflicts.
func MayHaveMarks(name string, file []byte) bool {
	f, ok := formatAs[workbook.Format](name)
	return ok && f.MayHaveMarks(file)
}
