package display

import (
	"slices"

	"aergo/format/form"
	"aergo/ops/query"
	"aergo/table/value"
)

// DescribeForms returns a difference with the parts of a workbook's form in words.
func DescribeForms(d query.Difference) query.Difference {
	if d.Table != query.TrackedFilesTable {
		return d
	}
	d.Fields = slices.Clone(d.Fields)
	for i := range d.Fields {
		f := &d.Fields[i]
		if words, ok := form.Describe(f.Name, f.Old); ok {
			f.Old = value.AppendText(nil, words)
		}
		words, ok := form.Describe(f.Name, f.New)
		if ok {
			f.New = value.AppendText(nil, words)
		}
		if ok && f.Name == form.WorkbookField { // whose words say how it differs
			f.Old = nil
		}
		f.Name = form.FieldName(f.Name)
	}
	return d
}
