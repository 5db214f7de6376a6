package ods

import (
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// hiddenLines returns the hidden rows and columns of a sheet.
func (b *document) hiddenLines(sheet int) (all []workbook.HiddenLines, _ error) {
	last := map[bool]int{} // the number of the last row and of the last column
	err := b.eachLine(sheet, func(line *xmledit.Node, _ []byte) (bool, error) {
		isColumn := columnLines.matches(line)
		from := last[isColumn] + 1
		last[isColumn] += max(repeats(line, "number-rows-repeated"), repeats(line, "number-columns-repeated"))
		if how := line.Get("visibility"); how != "" && how != "visible" {
			all = append(all, workbook.HiddenLines{From: from, To: last[isColumn], AreColumns: isColumn, IsFiltered: how == "filter"})
		}
		return true, nil
	})
	return all, err
}
