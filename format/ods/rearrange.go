package ods

import (
	"cmp"
	"slices"
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// Rearrange implements workbook.Book.
func (b *document) Rearrange(r *workbook.Rearrangement) error {
	c, err := b.readContents()
	if err != nil {
		return err
	}
	deleted := formula.CellSet{}
	for _, sheet := range b.sheets {
		change := r.Of(sheet.Name)
		if change != nil && !change.Moves() {
			continue
		}
		err := sheet.Each(func(row int, cells []workbook.Cell) (bool, error) {
			for i := range cells {
				if change.Deletes(i+1, row) {
					deleted.Add(sheet.Name, i+1, row)
				}
			}
			return true, nil
		})
		if err != nil {
			return err
		}
	}
	c.touchDependents(deleted)
	c.dropResults(deleted.Has, func(string, int, int) bool { return true }) // SetDetails follows, and knows the tables

	for _, chart := range b.charts() {
		rewriteReferences(chart, r, "")
	}
	for _, e := range c.body.Elements() {
		rewriteReferences(e, r, e.Get("name"))
	}
	for _, sheet := range c.sheets {
		if change := r.Of(sheet.Get("name")); change != nil && change.Moves() {
			shiftSheet(sheet, change)
		}
	}
	c.arrangeSheets(r)
	return nil
}

// rewriteReferences updates the references in an element to follow rearranged sheets, rows and columns. on
// names the sheet that contains the element.
func rewriteReferences(root *xmledit.Node, r *workbook.Rearrangement, on string) {
	follow := func(ref formula.Ref) string { return r.Ref(ref, on) }
	rewrite := func(e *xmledit.Node, _ bool) (isGone bool) {
		for _, name := range xmledit.AttributeNames(e.Raw) {
			_, local, _ := strings.Cut(name, ":")
			switch text := e.Get(name); {
			case local == "formula" || local == "expression" || local == "condition" || local == "value" && e.Name == "condition":
				e.Set(name, formula.RenameODFSheets(formula.RewriteODF(text, follow), r.Name))
			case strings.HasSuffix(local, "-address") || strings.HasSuffix(local, "-ranges"):
				moved := formula.RewriteAddresses(text, follow)
				isGone = isGone || moved == "" && text != "" && local == "target-range-address"
				e.Set(name, formula.RenameAddressSheets(cmp.Or(moved, text), r.Name))
			}
		}
		return isGone
	}
	if root.Name != "" {
		rewrite(root, false)
	}
	root.Remove(rewrite)
}

// shiftSheet inserts, deletes and moves the rows and columns of a sheet. Merged cells grow and shrink.
func shiftSheet(sheet *xmledit.Node, s *workbook.SheetChange) {
	var merged []formula.Ref
	for row, r := range rowsIn(sheet) {
		for column, c := range cellsIn(r) {
			if area := mergedArea(c, column, row); isMergeable(area) {
				merged = append(merged, area)
			}
		}
	}
	for _, area := range merged {
		merge(sheet, area, false)
	}

	columnLines.shift(sheet, s.Columns)
	for _, r := range rowsIn(sheet) {
		cellLines.shift(r, s.Columns)
	}
	rowLines.shift(sheet, s.Rows)

	for _, area := range merged {
		if isMergeable(s.Area(area)) {
			merge(sheet, s.Area(area), true)
		}
	}
}

// arrangeSheets adds, removes, renames and orders sheets.
func (c *contents) arrangeSheets(r *workbook.Rearrangement) {
	var after []*xmledit.Node
	for _, s := range r.Sheets {
		sheet := c.sheetNamed(s.Old)
		if s.Old == "" || sheet == nil {
			sheet = c.sheets[0].New("table")
			sheet.Children = []*xmledit.Node{columnLines.blank(sheet, 1), rowLines.blank(sheet, 1)}
		}
		after = append(after, sheet)
	}
	for i, sheet := range after {
		sheet.Set("table:name", r.Sheets[i].Name)
	}

	at := slices.Index(c.body.Children, c.sheets[0])
	c.body.Children = slices.DeleteFunc(c.body.Children, func(e *xmledit.Node) bool { return e.Name == "table" })
	c.body.Children = slices.Insert(c.body.Children, at, after...)
	for _, sheet := range c.sheets {
		if !slices.Contains(after, sheet) {
			c.removeFilesOf(sheet)
		}
	}
}
