package ods

import (
	"cmp"

	"aergo/format"
	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// Reorder implements workbook.Book.
func (b *document) Reorder(e *workbook.Edits, to map[int]int) error {
	p, err := b.newPatch(e)
	if err != nil {
		return err
	}
	p.PlanMove()
	p.findPattern()
	if err := p.checkMovable(to); err != nil {
		return err
	}

	for _, c := range formulasIn(p.sheets) {
		column, row := c.area.Left.N, c.area.Top.N
		// A column's common formula is adjusted as if copied to the new row, as a running total needs.
		isCopy := c.area.Sheet == p.SheetName && p.Move.Holds(row) && p.isPatterned(c.Node, column, row)
		updateAttribute(c.Node, "formula", func(text string) string {
			return formula.RewriteODF(text, func(r formula.Ref) string {
				if !isCopy {
					r = p.FollowRow(r, c.area.Sheet, to)
				} else if to[row] > 0 {
					r = r.Copied(0, to[row]-row)
				}
				return r.String()
			})
		})
	}
	for name := range p.root.All("named-range") {
		updateAttribute(name, "cell-range-address", func(text string) string {
			return formula.RewriteAddresses(text, func(r formula.Ref) string { return p.FollowRow(r, "", to).String() })
		})
	}

	p.Touched = formula.CellSet{}
	arriving := map[int]*xmledit.Node{}
	for old, row := range to {
		arriving[row] = p.rows[old]
		p.TouchRow(row)
	}
	rowLines.replace(p.sheet, func(number int, row *xmledit.Node) []*xmledit.Node {
		return []*xmledit.Node{cmp.Or(arriving[number], row)}
	})
	p.invalidateResults()
	return nil
}

// checkMovable refuses to move a row that a merged area or an array ties to other rows, or that has cells
// beside the table.
func (p *patch) checkMovable(to map[int]int) error {
	for row, r := range p.rows {
		for column, c := range cellsIn(r) {
			if to[row] > 0 && !p.Within(column) && !isBlank(c) {
				return format.NewError(format.ErrRefused, "its rows cannot be reordered, because %s is next to them", formula.Cell(column, row))
			}
			if rows := max(repeats(c, "number-rows-spanned"), repeats(c, matrixRows)); rows > 1 {
				if err := workbook.CheckMovable(spannedArea(column, row, 1, rows), to); err != nil {
					return err
				}
			}
		}
	}
	return nil
}
