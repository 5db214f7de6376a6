package form

import (
	"bytes"
	"encoding/json"
	"reflect"

	"aergo/format/datamerge"
	"aergo/format/formats"
	"aergo/format/linemerge"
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
	if !reflect.DeepEqual(a.Layout, base.Layout) && !reflect.DeepEqual(b.Layout, base.Layout) {
		if layout, ok := joinLayouts(base.Layout, a.Layout, b.Layout); ok {
			fields[LayoutField] = value.AppendText(nil, layout)
		}
	}
	for _, at := range joined.Gone {
		fields[fieldOf(at)] = nil
	}
	for at, text := range joined.Details {
		fields[fieldOf(at)] = value.AppendText(nil, text)
	}
	return fields
}

// joinLayouts returns the text of the layout with the columns that both sides have renamed. It fails if they
// differ in anything else.
func joinLayouts(base, a, b Layout) (text string, ok bool) {
	a.Fields, ok = workbook.JoinFields(base.Fields, a.Fields, b.Fields)
	b.Fields = a.Fields
	data, err := json.Marshal(a)
	return string(data), ok && err == nil && reflect.DeepEqual(a, b)
}

// JoinTemplates is like JoinWorkbooks for the templates of a document, which it merges by line.
func JoinTemplates(path string, base, a, b Form) map[string][]byte {
	for _, f := range []Form{base, a, b} {
		if f.Template == nil || f.Sheet != base.Sheet || bytes.IndexByte(f.Template, 0) >= 0 { // aergo 0.4 appended notes
			return nil
		}
	}
	v := linemerge.Versions{Base: base.Template, Ours: a.Template, Theirs: b.Template}
	merged := linemerge.Merge(v)
	if merged.Conflicts() > 0 {
		return nil
	}
	verdict, err := datamerge.Review(path, v, merged.Ours(), datamerge.Options{})
	if err != nil || verdict != datamerge.Sound {
		return nil
	}
	return map[string][]byte{TemplateField: value.AppendBytes(nil, merged.Ours())}
}
