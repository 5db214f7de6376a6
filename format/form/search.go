package form

import (
	"slices"

	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/table/value"
)

// Search looks for the values of one table row in the fields that store a workbook's form. A form normally
// holds no values of its tables. There are two exceptions: a hyperlink may still contain a former value of
// its row, and the form may hold a sheet's cells from before the sheet became a table.
type Search struct {
	kind   workbook.Format
	sheet  string // the ID of the table's sheet
	key    string
	values []string
}

// NewSearch returns a search for values of the row of tableName whose encoded key is tuple. It returns nil if
// the workbook does not contain that table. main names the workbook's main table.
func NewSearch(path string, current *Form, main, tableName string, tuple []byte, values []string) *Search {
	named := formats.ByFileName(path)
	kind, isWorkbook := named.(workbook.Format)
	if !isWorkbook || current.Workbook == nil {
		return nil
	}
	m, err := kind.ReadManifest(current.Workbook)
	i := slices.IndexFunc(m.Tables, func(t workbook.TableSheet) bool { return t.Table == tableName })
	if err != nil || i < 0 && main != tableName {
		return nil
	}
	key, _ := workbook.KeyName(tuple) // a damaged key has no links
	return &Search{kind: kind, sheet: m.Outline.SheetID(m.TableSheets()[i+1]), key: key, values: values}
}

// IsRowLink reports whether the named field of a stored form holds a hyperlink of a cell in the row that s
// searches for.
func (s *Search) IsRowLink(field string) bool {
	a, ok := addressOf(field)
	return ok && a.Aspect == workbook.Link && a.Sheet == s.sheet && a.Key == s.key
}

// Matches reports whether a field contains one of the searched values. enc must be the field's full value.
func (s *Search) Matches(field string, enc []byte) bool {
	if data, ok := value.AsBytes(enc); ok && field == WorkbookField {
		return s.kind.HasPlainCell(data, s.sheet, s.values)
	}
	text, _ := value.AsText(enc)
	a, ok := addressOf(field)
	switch {
	case !ok || a.Sheet != s.sheet || a.IsInTable() && a.Key != s.key:
		return false
	case a.Aspect == workbook.Link:
		return workbook.LinkHasValue(string(text), s.values)
	default:
		return a.Aspect == workbook.Content &&
			slices.ContainsFunc(s.values, func(v string) bool { return string(text) == v || string(text) == workbook.QuoteInput(v) })
	}
}
