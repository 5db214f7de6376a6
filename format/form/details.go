package form

import (
	"maps"
	"strings"

	"aergo/branch/erasure"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/table"
	"aergo/table/value"
)

// Details are the cells, formats, sheets and charts of a workbook that have changed since it was stored. Each
// is a field of the form's row, named by its address, so that the merge of rows merges them: changes of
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

// DetailsIn returns the details that a row holds. An erased link is no link. whole is as for FromRow.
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
		text := string(value.AppendPlain(nil, enc))
		if !workbook.IsNothing(enc) && (a.Aspect == workbook.Content || !strings.HasPrefix(text, erasure.Text(""))) {
			details[a] = text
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

// FieldName returns the name of a field in a form's row as people read and type it.
func FieldName(field string) string {
	if a, ok := addressOf(field); ok {
		return a.String()
	}
	return field
}

// Locate returns the address that a field's detail has in the file, or "" if that is its name already.
func (f *Form) Locate(path, field string) string {
	a, isDetail := addressOf(field)
	kind, isWorkbook := formats.ByFileName(path).(workbook.Format)
	if !isDetail || !isWorkbook {
		return ""
	}
	m, _ := kind.ReadManifest(f.Workbook) // a damaged form has no sheets
	outline, _ := m.Outline.With(f.Details, m.TableSheets())
	if at, ok := outline.Locate(a); ok && at != a {
		return at.String()
	}
	return ""
}

// Describe returns the value of a field in a form's row as people read it, and false if that is the value
// itself.
func Describe(field string, enc []byte) (string, bool) {
	if data, ok := value.AsBytes(enc); ok && field == WorkbookField {
		words, err := workbook.DescribeForm(data)
		return words, err == nil
	}
	text, isText := value.AsText(enc)
	a, ok := addressOf(field)
	words := a.Describe(string(text))
	return words, ok && isText && words != string(text)
}
