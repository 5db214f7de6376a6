package formats

import "aergo/format/workbook"

// MayHaveMarks reports whether a file is a workbook that may have cells marked as merge conflicts.
func MayHaveMarks(name string, file []byte) bool {
	f, ok := formatAs[workbook.Format](name)
	return ok && f.MayHaveMarks(file)
}
