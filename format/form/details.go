package form

import (
	"maps"
	"strings"

	"aergo/branch/erasure"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/lists"
	"aergo/table"
	"aergo/table/value"
)

// Details are the cells, formats, sheets and charts of a workbook that have changed since the workbook was
// stored. Each detail is a field, named by the detail's address, in the row that stores the form. Details
// therefore merge like any fields: changes to Orders!C2 and Orders!C4 are both kept, and two changes to
// Orders!C2 conflict.
type Details = workbook.Changes

// CompareDetails returns the details that are new or changed in now, and those of old that it lacks.
func CompareDetails(old, now Details) (newer, gone Details) {
	newer, gone = Details{}, maps.Clone(old)
	for a, text := range now {
		if was, ok := gone[a]; !ok || was != text {
			newer[a] = text
		}
		delete(gone, a)
	}
	return newer, gone
}

// Limits on the separately stored parts of a workbook ([workbook.Detail]), such as column widths, that one
// table row may hold. If the limits are exceeded, the whole workbook is stored again.
const (
	maxDetails     = 4000
	maxDetailBytes = 256 << 10
)

// FitsRow reports whether details can be stored as the fields of one table row: their field names must be
// valid, and their number and total size must be within the limits.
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

// IsDetail reports whether a field of the row that stores a file's form holds a [workbook.Detail], a
// separately merged part of a workbook such as one cell's format.
func IsDetail(field string) bool {
	_, ok := addressOf(field)
	return ok
}

func addressOf(field string) (workbook.Address, bool) {
	path := value.SplitPath(field)
	a, ok := workbook.ParseAddress(path[0])
	return a, ok && len(path) == 1
}

// DetailsIn returns the [Details] of a file's form that are stored in a row. A detail other than a cell's
// content, such as a hyperlink, counts as removed if its text has been erased. loadValue returns the content
// of an encoded value that may be a reference to a long value.
func DetailsIn(row []byte, loadValue func(enc []byte) ([]byte, error)) (Details, error) {
	details := Details{}
	for name, enc := range table.Fields(row) {
		a, ok := addressOf(string(name))
		if !ok {
			continue
		}
		enc, err := loadValue(enc)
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

// StoreDetails adds field changes to the operation put, which writes the row that stores a workbook's form.
// The changes replace the [Details] given by the argument old with the details given by next.
func StoreDetails(put *table.Spec, old, next Details) {
	newer, gone := CompareDetails(old, next)
	for _, a := range newer.Addresses() {
		put.Fields = append(put.Fields, value.Field{Name: fieldOf(a), Enc: value.AppendText(nil, newer[a])})
	}
	put.Unset = append(put.Unset, lists.Map(gone.Addresses(), fieldOf)...)
}

// FieldName returns the name that users see and type for a field of the row that stores a working file's
// form.
func FieldName(field string) string {
	if a, ok := addressOf(field); ok {
		return a.String()
	}
	return field
}

// Locate returns the current address, in the workbook, of the [workbook.Detail] (such as a cell's content or
// a column's width) that is stored in the named field. It returns "" if that address equals the field's name.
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

// Describe returns a readable description of enc, the value of a field in the row that stores a file's form.
// It returns false if the value is readable as it is.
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
