package display

import (
	"slices"

	"aergo/format/form"
	"aergo/ops/query"
	"aergo/table/value"
)

// DescribeForms returns d with the fields that hold a workbook's form replaced by readable descriptions.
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
		if ok && f.Name == form.WorkbookField { // the new description already states the change
			f.Old = nil
		}
		f.Name = form.FieldName(f.Name)
	}
	return d
}
