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

// Attributes that say how many times a row or a cell stands there.
const (
	rowsRepeated    = "table:number-rows-repeated"
	columnsRepeated = "table:number-columns-repeated"
)

func times(e *xmledit.Node, attribute string) int {
	return max(1, min(e.Int(attribute), workbook.MaxRows))
}

// copyOf returns an element that stands there n times, and shares nothing with e that may be changed.
func copyOf(e *xmledit.Node, attribute string, n int) *xmledit.Node {
	c := e.Copy()
	if c.Raw = xmledit.Without(c.Raw, attribute); n > 1 {
		c.Set(attribute, strconv.Itoa(n))
	}
	return c
}

// rowsIn gives the rows of a sheet with the numbers of their first ones. They may stand in groups.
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
					number += times(e, rowsRepeated)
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
	switch e.Name {
	case "table-header-rows", "table-row-group", "table-rows", "table-header-columns", "table-column-group", "table-columns":
		return true
	}
	return false
}

// cellsIn gives the cells of a row with the numbers of their first columns.
func cellsIn(row *xmledit.Node) iter.Seq2[int, *xmledit.Node] {
	return func(yield func(int, *xmledit.Node) bool) {
		column := 1
		for _, c := range row.Elements() {
			if column > workbook.MaxColumns || !yield(column, c) {
				return
			}
			column += times(c, columnsRepeated)
		}
	}
}

// peekCell returns the element that stands for a cell of a row, and perhaps for its neighbours; nil if there
// is none.
func peekCell(row *xmledit.Node, column int) *xmledit.Node {
	for first, c := range cellsIn(row) {
		if column < first+times(c, columnsRepeated) {
			return c
		}
	}
	return nil
}

// cellAt returns a cell of a row as an element of its own.
func cellAt(row *xmledit.Node, column int) *xmledit.Node {
	end := 1
	for first, c := range cellsIn(row) {
		n := times(c, columnsRepeated)
		if end = first + n; column >= end {
			continue
		}
		if n == 1 {
			return c
		}
		own := copyOf(c, columnsRepeated, 1)
		pieces := []*xmledit.Node{own}
		if column > first {
			pieces = slices.Insert(pieces, 0, copyOf(c, columnsRepeated, column-first))
		}
		if column+1 < end {
			pieces = append(pieces, copyOf(c, columnsRepeated, end-column-1))
		}
		at := slices.Index(row.Children, c)
		row.Children = slices.Replace(row.Children, at, at+1, pieces...)
		return own
	}
	row.Children = append(row.Children, copyOf(row.New("table-cell"), columnsRepeated, column-end+1))
	return cellAt(row, column)
}

// formulaOf returns the formula of a cell, empty if it has none or one that stands for a value.
func formulaOf(c *xmledit.Node) string {
	if text := c.Get("formula"); constantOf(text) == "" {
		return text
	}
	return ""
}

func constantOf(text string) string { return formula.Constant(strings.TrimPrefix(text, "of:=")) }

// isBlank reports whether a cell has looks at most.
func isBlank(c *xmledit.Node) bool { return c == nil || formulaOf(c) == "" && !hasResult(c) }

// formulaCell is a cell with a formula.
type formulaCell struct {
	*xmledit.Node
	area formula.Ref // that it calculates, with its sheet
}

func (c formulaCell) spansRows() bool { return c.area.Top.N < c.area.Bottom.N }

// formulasIn returns those of some sheets.
func formulasIn(all []*xmledit.Node) (formulas []formulaCell) {
	for _, sheet := range all {
		for row, r := range rowsIn(sheet) {
			for column, c := range cellsIn(r) {
				if formulaOf(c) != "" {
					area := spannedArea(column, row, times(c, matrixColumns), times(c, matrixRows))
					area.Sheet = sheet.Get("name")
					formulas = append(formulas, formulaCell{c, area})
				}
			}
		}
	}
	return formulas
}

// eachCalculated gives the cells of some sheets that formulas calculate, those of arrays among them.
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
