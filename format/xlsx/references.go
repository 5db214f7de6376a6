package xlsx

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/xmledit"
)

// formulaLocation is the location of a formula in a workbook.
type formulaLocation struct {
	sheet       string
	cell        *cell  // set for a formula in a cell
	column, row int    // of that cell; for a model, the first column of its table
	copiedTo    int    // equals row if the cell has its table column's formula; otherwise 0
	description string // set for a formula that is not in a cell
	isRule      bool   // it belongs to a conditional format, a validation or a sparkline
	isModel     bool   // a native table gives it to the new cells of a column
}

func (s formulaLocation) String() string {
	if s.description != "" {
		return s.description
	}
	return fmt.Sprintf("the formula in %s of sheet %q", formula.Cell(s.column, s.row), s.sheet)
}

// replaceFormulas replaces the formulas of cells, rules, native tables, defined names and charts with the
// result of fn.
func (s *gridSet) replaceFormulas(fn func(text string, at formulaLocation) string) {
	replace := func(root *xmledit.Node, at formulaLocation, names ...string) {
		for e := range root.All(names...) {
			e.SetText(fn(e.Text(), at))
		}
	}

	for _, g := range s.grids {
		for r, c := range g.calculatedCells() {
			if c.f == nil {
				continue
			}
			if text := fn(c.f.text, formulaLocation{sheet: g.name, cell: c, column: c.column, row: r.number}); text != c.f.text {
				c.f.text, g.changed = text, true
			}
		}

		replace(g.root, formulaLocation{sheet: g.name, description: fmt.Sprintf("a rule on sheet %q", g.name), isRule: true}, ruleTexts()...)
		for _, table := range s.book.nativeTables(g.sheet) {
			t := describeTable(table)
			replace(table, formulaLocation{sheet: g.name, description: "the totals of " + t.Name}, "totalsRowFormula")
			replace(table, formulaLocation{sheet: g.name, column: t.Area.Left.N, isModel: true}, "calculatedColumnFormula")
		}
	}

	for e := range s.book.Tree(bookPart).All("definedName") {
		e.SetText(fn(e.Text(), formulaLocation{description: "the name " + e.Get("name")}))
	}
	for _, name := range s.book.Names("xl/charts/chart") {
		replace(s.book.Tree(name), formulaLocation{description: "a chart"}, "f")
	}
}

// eachFormula is like replaceFormulas before the rows move. It skips deleted cells, and the formulas that
// count from a cell which may move: models, and the rules on the table's sheet.
func (p *patch) eachFormula(fn func(text string, at formulaLocation) string) {
	p.replaceFormulas(func(text string, at formulaLocation) string {
		isOnSheet := at.sheet == p.tableGrid.name
		// An array formula that spans several rows does not belong to any one row.
		inRow := isOnSheet && at.cell != nil && p.Move.Holds(at.row) && p.Move.Moves(at.column) && !at.cell.f.spansRows()
		if at.isModel || at.isRule && isOnSheet || inRow && p.Move.IsGone(at.row) {
			return text
		}

		if inRow && p.isPatterned(at.cell, at.row) {
			at.copiedTo = at.row
		}
		return fn(text, at)
	})
}

// ruleTexts returns the names of the elements that hold the formulas of conditional formats, validations and
// sparklines.
func ruleTexts() []string { return []string{"formula", "formula1", "formula2", "f"} }

// updateReferences adjusts every reference in the workbook to the rows that move. It does not move the rows
// themselves.
func (p *patch) updateReferences() {
	m := &p.Move
	p.eachFormula(func(text string, at formulaLocation) string {
		return formula.Rewrite(text, func(r formula.Ref) string { return m.Ref(r, at.sheet, at.copiedTo).String() })
	})
	for _, g := range p.grids {
		for link := range g.root.All("hyperlink") {
			if place := link.Get("location"); place != "" {
				link.Set("location", formula.Rewrite(place, func(r formula.Ref) string { return p.nearestRef(r, g.name).String() }))
			}
		}
	}
	p.updateSheet()
	p.moveNotes()
	p.movePivots()
	for _, anchor := range p.anchors() {
		column, row := anchorCell(anchor)
		if m.Moves(column) {
			shiftAnchor(anchor, 0, p.drawingShift(row)) // the drawing keeps its size
		}
	}
}

// drawingShift returns the number of rows by which a drawing moves if its top edge is in the given row.
func (p *patch) drawingShift(row int) int {
	if p.Move.IsGone(row) { // keep the drawing within the table's rows
		return min(p.Move.Row(row), max(p.Move.NewLast(), p.Header+1)) - row
	}
	return p.Move.Row(row) - row
}

// nearestRef returns the reference r adjusted for the rows that the patch moves. A reference to a deleted row
// points to the next row instead.
func (p *patch) nearestRef(r formula.Ref, on string) formula.Ref {
	r = p.Move.Ref(r, on, 0)
	if r.IsEmpty() {
		r.Bottom.N = r.Top.N
	}
	return r
}

// moveAreas adjusts a space-separated list of references for the move, dropping deleted ranges. It also
// returns the topmost row before and after the move.
func (p *patch) moveAreas(refs string, grows bool) (moved string, from, to int) {
	var all []string
	for text := range strings.FieldsSeq(refs) {
		r, ok := formula.Parse(text)
		if !ok {
			all = append(all, text)
			continue
		}
		if from == 0 || r.Top.N < from {
			from = r.Top.N
		}
		r = p.Move.Area(r, grows)
		if !r.IsEmpty() {
			all = append(all, r.String())
			if to == 0 || r.Top.N < to {
				to = r.Top.N
			}
		}
	}
	return strings.Join(all, " "), from, to
}

// updateSheet adjusts the rules, merged cells, links, filters and page breaks of the table's sheet, and
// removes any whose cells have all been deleted.
func (p *patch) updateSheet() {
	p.tableGrid.root.Remove(func(e *xmledit.Node, emptied bool) bool {
		switch e.Name {
		case "conditionalFormatting", "dataValidation", "sparkline", "ignoredError", "protectedRange":
			return !p.updateRule(e)
		case "mergeCell", "hyperlink":
			moved, _, _ := p.moveAreas(e.Get("ref"), false)
			e.Set("ref", moved)
			r, _ := formula.Parse(moved)
			return moved == "" || e.Name == "mergeCell" && r.Top == r.Bottom && r.Left == r.Right
		case "autoFilter", "sortState", "sortCondition", "dimension":
			p.fitArea(e)
		case "rowBreaks":
			for brk := range e.All("brk") {
				if p.Move.Left == 0 {
					brk.Set("id", strconv.Itoa(p.Move.Row(brk.Int("id")+1)-1))
				}
			}
		case "sparklineGroup":
			return e.Find("sparkline") == nil
		}
		return emptied && e.Name != "worksheet"
	})
}

// updateRule moves a conditional format, a validation or a similar rule, and reports whether any of its cells
// remain. A rule's formulas are relative to its first cell.
func (p *patch) updateRule(e *xmledit.Node) bool {
	list := e.Find("sqref")
	moved, from, to := p.moveAreas(e.Get("sqref")+list.Text(), e.Name != "sparkline")
	if list != nil {
		list.SetText(moved)
	} else {
		e.Set("sqref", moved)
	}
	for f := range e.All(ruleTexts()...) {
		f.SetText(formula.Rewrite(f.Text(), func(r formula.Ref) string {
			if e.Name == "sparkline" { // a sparkline's range is not relative to its cell
				return p.nearestRef(r, p.tableGrid.name).String()
			}
			r = p.Move.Carry(r, p.tableGrid.name, from, to)
			if r.IsEmpty() && r.Top.N > 0 {
				r.Bottom.N = r.Top.N
			}
			return r.String()
		}))
	}
	return moved != ""
}

// fitArea moves the range of a filter or a similar element. A range that begins in the header row is extended
// to all rows of the table.
func (p *patch) fitArea(e *xmledit.Node) {
	r, ok := formula.Parse(e.Get("ref"))
	if !ok || r.Top.N == 0 {
		return
	}
	isTable := r.Top.N == p.Header && r.Left.N <= p.Right && r.Right.N >= p.Left
	r = p.Move.Area(r, true)
	if isTable || e.Name == "dimension" {
		r.Bottom.N = max(r.Bottom.N, p.Move.NewLast())
	}
	r.Bottom.N = max(r.Bottom.N, r.Top.N)
	e.Set("ref", r.String())
}

// moveNotes moves the notes on cells, and removes the notes of deleted rows.
func (p *patch) moveNotes() {
	b, m := p.book, &p.Move
	for _, list := range slices.Concat(b.linked(p.tableGrid.file, "comments"), b.linked(p.tableGrid.file, "threadedComment")) {
		list.Remove(func(e *xmledit.Node, _ bool) bool {
			if e.Name != "comment" && e.Name != "threadedComment" {
				return false
			}
			moved, _, _ := p.moveAreas(e.Get("ref"), false)
			e.Set("ref", moved)
			return moved == ""
		})
	}
	p.tableGrid.moveNoteBoxes(func(column, row int) (_, _ int, isGone bool) {
		if !m.Moves(column) {
			return column, row, false
		}
		return column, m.Row(row), m.IsGone(row)
	})
}

// movePivots moves the pivot tables of the sheet, and the ranges that pivot tables read.
func (p *patch) movePivots() {
	for _, pivot := range p.book.linked(p.tableGrid.file, "pivotTable") {
		e := pivot.Find("location")
		if r, ok := formula.Parse(e.Get("ref")); ok {
			e.Set("ref", p.nearestRef(r, p.tableGrid.name).String())
		}
	}
	for _, name := range p.book.Names("xl/pivotCache/pivotCacheDefinition") {
		if e := p.book.Tree(name).Find("worksheetSource"); strings.EqualFold(e.Get("sheet"), p.tableGrid.name) && e.Get("id") == "" {
			p.fitArea(e)
		}
	}
}

// anchors returns the elements that attach pictures and charts to the cells of the table's sheet.
func (p *patch) anchors() (all []*xmledit.Node) {
	for _, drawing := range p.book.linked(p.tableGrid.file, "drawing") {
		all = slices.AppendSeq(all, drawing.All("oneCellAnchor", "twoCellAnchor"))
	}
	return all
}

// anchorRow returns the row, counted from 1, of an anchor's corner, which is "from" or "to".
func anchorRow(anchor *xmledit.Node, corner string) int {
	return intText(anchor.Find(corner).Find("row")) + 1
}

// intText returns the text of e as an integer, or 0 if it is not an integer.
func intText(e *xmledit.Node) int {
	n, _ := strconv.Atoi(strings.TrimSpace(e.Text()))
	return n
}
