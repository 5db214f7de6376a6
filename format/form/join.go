package form

import (
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/table/value"
)

// JoinWorkbooks merges the workbooks of two forms of the file at path. It returns the fields that the merged
// row must get, with nil for those to remove, or no fields if the workbooks conflict.
func JoinWorkbooks(path string, base, a, b Form) map[string][]byte {
	kind, isWorkbook := formats.ByFileName(path).(workbook.Format)
	if !isWorkbook {
		return nil
	}
	stored := func(f Form) workbook.Stored { return workbook.Stored{Form: f.Workbook, Details: f.Details} }
	joined := kind.JoinForms(stored(base), stored(a), stored(b))
	if joined == nil || !FitsRow(joined.Details) {
		return nil
	}
	fields := map[string][]byte{WorkbookField: value.AppendBytes(nil, joined.Form)}
	for _, at := range joined.Gone {
		fields[fieldOf(at)] = nil
	}
	for at, text := range joined.Details {
		fields[fieldOf(at)] = value.AppendText(nil, text)
	}
	return fields
}
