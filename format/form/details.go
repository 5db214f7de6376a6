package form

import (
	"maps"

	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/table"
	"aergo/table/value"
)

// Details are the cells, formats and sizes of a workbook that have changed since Form.Workbook was stored.
// Each is a field of the form's row, named by its address, so that the merge of rows merges them: changes of
// Orders!C2 and Orders!C4 both arrive, and two changes of Orders!C2 are a conflict of that field.
type Details = workbook.Changes

// A row holds the details up to these bounds. Beyond them the whole workbook is stored again.
const (
	maxDetails     = 4000
	maxDetailBytes = 256 << 10
)

// FitsRow reports whether a row can hold the details.
func FitsRow(details Details) bool {
	size := 0
	for a, text := range details {
		name := fieldOf(a)
		if value.CheckName(name) != nil {
			return false
		}
		size += len(name) + len(text)
	}
	return len(details) <= maxDetails && size <= maxDetailBytes
}

func fieldOf(a workbook.Address) string { return value.JoinPath(a.String()) }

// IsDetail reports whether a field of a form's row holds a detail.
func IsDetail(field string) bool {
	_, ok := addressOf(field)
	return ok
}

func addressOf(field string) (workbook.Address, bool) {
	path := value.SplitPath(field)
	a, ok := workbook.ParseAddress(path[0])
	return a, ok && len(path) == 1
}

// DetailsIn returns the details that a row holds. whole is as for FromRow.
func DetailsIn(row []byte, whole func(enc []byte) ([]byte, error)) (Details, error) {
	details := Details{}
	for name, enc := range table.Fields(row) {
		a, ok := addressOf(string(name))
		if !ok {
			continue
		}
		enc, err := whole(enc)
		if err != nil {
			return nil, err
		}
		details[a] = ""
		if !workbook.IsNothing(enc) {
			details[a] = string(value.AppendPlain(nil, enc))
		}
	}
	return details, nil
}

// StoreDetails adds the fields to put that turn the details of a row from old into now.
func StoreDetails(put *table.Spec, old, now Details) {
	for _, a := range now.Addresses() {
		if text, had := old[a]; !had || text != now[a] {
			put.Fields = append(put.Fields, value.Field{Name: fieldOf(a), Enc: value.AppendText(nil, now[a])})
		}
	}
	gone := maps.Clone(old)
	maps.DeleteFunc(gone, func(a workbook.Address, _ string) bool {
		_, stays := now[a]
		return stays
	})
	for _, a := range gone.Addresses() {
		put.Unset = append(put.Unset, fieldOf(a))
	}
}

// Read returns the texts that a workbook has at the addresses of some details.
func (file File) Read(at Details) (Details, error) {
	book, err := file.workbook()
	texts := Details{}
	for a := range at {
		texts[a] = book.Details[a].Text
	}
	return texts, err
}

// Patch returns a workbook with some details changed and nothing else, and notes for the user.
func (file File) Patch(details Details) ([]byte, []string, error) {
	return formats.SetDetails(file.Format, file.Data, file.Rows, details, file.workbookOptions())
}
