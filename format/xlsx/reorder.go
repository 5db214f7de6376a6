package xlsx

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// Reorder implements workbook.Book.
func (b *document) Reorder(e *workbook.Edits, to map[int]int) error {
	p := b.readGrids().newPatch(e)
	p.PlanMove()
	p.chooseMovingColumns()
	p.findPattern()
	if err := p.checkMovable(to); err != nil {
		return err
	}

	// The formula of a column is copied to the new row, so that a running total still reads the row above.
	p.eachFormula(func(text string, at formulaLocation) string {
		if at.copiedTo > 0 {
			return formula.Copy(text, 0, cmp.Or(to[at.copiedTo], at.copiedTo)-at.copiedTo)
		}
		return formula.Rewrite(text, func(r formula.Ref) string { return p.FollowRow(r, at.sheet, to).String() })
	})
	p.reorderAttachments(to)
	p.reorderRows(to)

	for _, row := range to {
		p.TouchRow(row)
	}
	p.invalidateResults()
	p.store()
	return nil
}

func (p *patch) checkMovable(to map[int]int) error {
	var areas []formula.Ref
	for _, c := range p.tableGrid.calculatedCells() {
		if c.f != nil && c.f.spansRows() {
			areas = append(areas, c.f.area)
		}
	}
	for e := range p.tableGrid.root.All("mergeCell") {
		area, _ := formula.Parse(e.Get("ref"))
		areas = append(areas, area)
	}
	for _, area := range areas {
		if err := workbook.CheckMovable(area, to); err != nil && p.Move.Moves(area.Left.N) {
			return err
		}
	}
	return nil
}

func (p *patch) reorderRows(to map[int]int) {
	g := p.tableGrid
	var moved []*row
	g.rows = slices.DeleteFunc(g.rows, func(r *row) bool {
		if to[r.number] > 0 {
			moved = append(moved, r)
		}
		return to[r.number] > 0
	})
	if p.Move.Left > 0 {
		moved = p.splitOffTableCells(moved)
	}
	for _, r := range moved {
		for i := range r.cells {
			if f := r.cells[i].f; f != nil && f.isArray() {
				f.area = f.area.Copied(0, to[r.number]-r.number)
				f.open = xmledit.Set(f.open, "ref", f.area.String())
			}
		}
		r.number = to[r.number]
	}
	p.mergeRows(moved)
	g.changed = true
}

// reorderAttachments moves the links, merged cells, notes and pictures of the rows.
func (p *patch) reorderAttachments(to map[int]int) {
	b, file := p.book, p.tableGrid.file
	for _, root := range slices.Concat(b.linked(file, "comments"), b.linked(file, "threadedComment"), []*xmledit.Node{p.tableGrid.root}) {
		for e := range root.All("hyperlink", "mergeCell", "comment", "threadedComment") {
			if area, ok := formula.Parse(e.Get("ref")); ok {
				e.Set("ref", p.FollowRow(area, p.SheetName, to).String())
			}
		}
	}

	follow := func(column, row int) int { return p.FollowRow(formula.Cell(column, row), p.SheetName, to).Top.N }
	p.tableGrid.moveNoteBoxes(func(column, row int) (_, _ int, isGone bool) { return column, follow(column, row), false })
	for _, anchor := range p.anchors() {
		column, row := anchorCell(anchor)
		if anchor.Find("pic") != nil && anchorRow(anchor, "to") <= row+1 { // a picture within a single row
			shiftAnchor(anchor, 0, follow(column, row)-row)
		}
	}
}

// moveNoteBoxes moves each box of a note or a control to the cell that fn returns for its own, or removes it.
func (g *grid) moveNoteBoxes(fn func(column, row int) (toColumn, toRow int, isGone bool)) {
	for _, drawing := range g.book.linked(g.file, "vmlDrawing") {
		drawing.Remove(func(e *xmledit.Node, _ bool) bool {
			if e.Name != "shape" || e.Find("Row") == nil || e.Find("Column") == nil {
				return false
			}
			column, row, isGone := fn(intText(e.Find("Column"))+1, intText(e.Find("Row"))+1)
			moveNoteBox(e, column, row)
			return isGone
		})
	}
}

// moveNoteBox moves the box of a note to a cell. Its anchor has a column and a row for each of two corners,
// and an offset after each of these.
func moveNoteBox(shape *xmledit.Node, column, row int) {
	columns, rows := column-1-intText(shape.Find("Column")), row-1-intText(shape.Find("Row"))
	shape.Find("Column").SetText(strconv.Itoa(column - 1))
	shape.Find("Row").SetText(strconv.Itoa(row - 1))

	box := strings.Split(shape.Find("Anchor").Text(), ",")
	if len(box) != 8 || columns == 0 && rows == 0 {
		return
	}
	for i, by := range []int{columns, rows, columns, rows} {
		n, _ := strconv.Atoi(strings.TrimSpace(box[2*i]))
		box[2*i] = " " + strconv.Itoa(max(n+by, 0))
	}
	shape.Find("Anchor").SetText(strings.TrimSpace(strings.Join(box, ",")))
}
