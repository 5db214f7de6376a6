package workbook

import "aergo/format/formula"

// List is a drop-down list that a workbook offers in some cells of a sheet.
type List struct {
	Areas    []formula.Ref // the cells that offer it
	Values   []string      // if the list states them
	Source   string        // otherwise the formula that names their cells, in Excel's syntax
	IsStrict bool          // a spreadsheet refuses other values
}
