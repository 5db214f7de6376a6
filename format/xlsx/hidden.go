package xlsx

import (
	"slices"
	"strconv"

	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// hiddenLines returns the rows and columns of a sheet that are hidden, or too small to read.
func (b *document) hiddenLines(s sheet) (all []workbook.HiddenLines, _ error) {
	isHidden := func(open []byte, size string) bool {
		const legible = 0.5 // in points, or in characters
		n, err := strconv.ParseFloat(xmledit.Get(open, size), 64)
		return isTrue(xmledit.Get(open, "hidden")) || err == nil && n < legible
	}
	number := 0
	err := b.Elements(s.file, "row", func(open, _ []byte) (_ bool, err error) {
		if number, err = rowNumber(open, number); isHidden(open, "ht") {
			all = append(all, workbook.HiddenLines{From: number, To: number})
		}
		return true, err
	})
	if err != nil {
		return nil, err
	}

	if len(all) > 0 { // the file does not say which of these rows a filter hides
		isFiltered := slices.ContainsFunc(b.nativeTables(s), func(table *xmledit.Node) bool { return table.Find("filterColumn") != nil })
		err := b.Elements(s.file, "filterColumn", func(_, _ []byte) (bool, error) {
			isFiltered = true
			return false, nil
		})
		if err != nil {
			return nil, err
		}
		for i := range all {
			all[i].IsFiltered = isFiltered
		}
	}

	err = b.Elements(s.file, "col", func(open, _ []byte) (bool, error) {
		from, _ := strconv.Atoi(xmledit.Get(open, "min")) // without numbers, it hides no column
		to, _ := strconv.Atoi(xmledit.Get(open, "max"))
		if isHidden(open, "width") {
			all = append(all, workbook.HiddenLines{From: from, To: to, AreColumns: true})
		}
		return true, nil
	})
	return all, err
}
