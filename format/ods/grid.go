package ods

import (
	"iter"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// The attributes with the repeat count of a row or a cell.
const (
	rowsRepeated    = "table:number-rows-repeated"
	columnsRepeated = "table:number-columns-repeated"
)

func repeats(e *xmledit.Node, attribute string) int {
	return max(1, min(e.Int(attribute), workbook.MaxRows))
}

// copyOf returns an independent copy of e with the repeat count n.
func copyOf(e *xmledit.Node, attribute string, n int) *xmledit.Node {
	c := e.Copy()
	c.Raw = xmledit.Without(c.Raw, attribute)
	if n > 1 {
		c.Set(attribute, strconv.Itoa(n))
	}
	return c
}

// rowsIn returns an iterator over the row elements of a sheet, including rows in groups. It yields the number
// of each element's first row.
func rowsIn(sheet *xmledit.Node) iter.Seq2[int, *xmledit.Node] {
	return func(yield func(int, *xmledit.Node) bool) {
		number := 1
		var walk func(*xmledit.Node) bool
		walk = func(group *xmledit.Node) bool {
			for _, e := range group.Children {
				if e.Name == "table-row" {
					if number > workbook.MaxRows || !yield(number, e) {
						return false
					}
					number += repeats(e, rowsRepeated)
				} else if isGroup(e) && !walk(e) {
					return false
				}
			}
			return true
		}
		walk(sheet)
	}
}

func isGroup(e *xmledit.Node) bool {
	return slices.Contains([]string{
		"table-header-rows", "table-row-group", "table-rows", "table-header-columns", "table-column-group", "table-columns",
	}, e.Name)
}

// cellsIn returns an iterator over the cell elements of a row. It yields the number of each element's first
// column.
func cellsIn(row *xmledit.Node) iter.Seq2[int, *xmledit.Node] {
	return func(yield func(int, *xmledit.Node) bool) {
		column := 1
		for _, c := range row.Elements() {
			if column > workbook.MaxColumns || !yield(column, c) {
				return
			}
			column += repeats(c, columnsRepeated)
		}
	}
}

// peekCell returns the element that covers a column of a row, or nil if there is none. The element may be
// repeated for neighbouring cells too.
func peekCell(row *xmledit.Node, column int) *xmledit.Node {
	for first, c := range cellsIn(row) {
		if column < first+repeats(c, columnsRepeated) {
			return c
		}
	}
	return nil
}

// cellAt returns the element of a row's cell, creating it or splitting it from a repeated element if
// necessary.
func cellAt(row *xmledit.Node, column int) *xmledit.Node {
	if c := peekCell(row, column); c != nil && repeats(c, columnsRepeated) == 1 {
		return c
	}
	return cellLines.at(row, column)
}

// formulaOf returns the formula of a cell. It returns "" if the cell has no formula, or only a constant such
// as TRUE().
func formulaOf(c *xmledit.Node) string {
	if text := c.Get("formula"); constantOf(text) == "" {
		return text
	}
	return ""
}

func constantOf(text string) string { return formula.Constant(strings.TrimPrefix(text, "of:=")) }

// isBlank reports whether a cell has neither a value nor a formula.
func isBlank(c *xmledit.Node) bool { return c == nil || formulaOf(c) == "" && !hasResult(c) }

// hasContent reports whether a row has a cell that is not blank.
func hasContent(row *xmledit.Node) bool {
	return slices.ContainsFunc(row.Elements(), func(c *xmledit.Node) bool { return !isBlank(c) })
}

// formulaCell is a cell with a formula.
type formulaCell struct {
	*xmledit.Node
	area formula.Ref // the cells that the formula calculates, with their sheet
}

func (c formulaCell) spansRows() bool { return c.area.Top.N < c.area.Bottom.N }

// formulasIn returns the formula cells of the given sheets.
func formulasIn(all []*xmledit.Node) (formulas []formulaCell) {
	for _, sheet := range all {
		for row, r := range rowsIn(sheet) {
			for column, c := range cellsIn(r) {
				if formulaOf(c) != "" {
					area := spannedArea(column, row, repeats(c, matrixColumns), repeats(c, matrixRows))
					area.Sheet = sheet.Get("name")
					formulas = append(formulas, formulaCell{c, area})
				}
			}
		}
	}
	return formulas
}

// eachCalculated calls fn for each cell of the given sheets that a formula calculates, including the cells of
// arrays.
func eachCalculated(all []*xmledit.Node, fn func(sheet string, column, row int, c *xmledit.Node)) {
	for _, sheet := range all {
		name := sheet.Get("name")
		arrays := slices.DeleteFunc(formulasIn([]*xmledit.Node{sheet}), func(c formulaCell) bool {
			return c.area.Top == c.area.Bottom && c.area.Left == c.area.Right
		})
		for row, r := range rowsIn(sheet) {
			for column, c := range cellsIn(r) {
				if formulaOf(c) != "" || inArray(arrays, column, row) {
					fn(name, column, row, c)
				}
			}
		}
	}
}

func inArray(arrays []formulaCell, column, row int) bool {
	return slices.ContainsFunc(arrays, func(a formulaCell) bool { return a.area.HasColumn(column) && a.area.HasRow(row) })
}
