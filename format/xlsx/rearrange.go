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

// Rearrange implements workbook.Book.
func (b *document) Rearrange(r *workbook.Rearrangement) error {
	s := b.readGrids()
	deleted := formula.CellSet{}
	for _, g := range s.grids {
		change := r.Of(g.name)
		for i := 0; i < len(g.rows) && (change == nil || change.Moves()); i++ {
			for _, c := range g.peek(g.rows[i]) {
				if change.Deletes(c.column, g.rows[i].number) && !c.isBlank() {
					deleted.Add(g.name, c.column, g.rows[i].number)
				}
			}
		}
	}
	s.touchDependents(deleted)
	s.dropResults(deleted.Has, func(string, int, int) bool { return true }) // SetDetails follows, and knows the tables

	s.rewriteFormulas(r)
	for _, g := range s.grids {
		if change := r.Of(g.name); change != nil && change.Moves() {
			g.shiftCells(change)
			g.shiftColumns(change.Columns)
			g.shiftAreas(change)
			g.shiftDrawings(change)
		}
	}
	s.fitColumnNames()
	s.store()
	return b.arrangeSheets(r)
}

// rewriteFormulas adjusts all references in the workbook to the rearranged sheets, rows and columns.
func (s *gridSet) rewriteFormulas(r *workbook.Rearrangement) {
	b := s.book
	s.replaceFormulas(func(text string, at formulaLocation) string { return r.Formula(text, at.sheet) })
	for _, g := range s.grids {
		for link := range g.root.All("hyperlink") {
			if place := link.Get("location"); place != "" && link.Get("id") == "" {
				link.Set("location", r.Formula(place, g.name))
			}
		}
	}

	for _, name := range b.Names("xl/pivotCache/pivotCacheDefinition") {
		if e := b.Tree(name).Find("worksheetSource"); e.Get("sheet") != "" && e.Get("id") == "" {
			shiftArea(e, r.Of(e.Get("sheet")))
			e.Set("sheet", r.Name(e.Get("sheet")))
		}
	}
}

func (g *grid) shiftCells(s *workbook.SheetChange) {
	g.changed = true
	g.rows = slices.DeleteFunc(g.rows, func(r *row) bool { return s.Rows.Line(r.number) == 0 })
	for _, r := range g.rows {
		if !s.Columns.IsNone() {
			r.cells = slices.DeleteFunc(g.cells(r), func(c cell) bool { return s.Columns.Line(c.column) == 0 })
		}
		for i := range r.cells {
			c := &r.cells[i]
			c.column = s.Columns.Line(c.column)
			if c.f != nil && c.f.isArray() {
				c.f.area = s.Area(c.f.area)
				c.f.open = xmledit.Set(c.f.open, "ref", c.f.area.String())
			}
		}
		slices.SortFunc(r.cells, func(a, b cell) int { return a.column - b.column })
		r.number = s.Rows.Line(r.number)
	}
	slices.SortFunc(g.rows, func(a, b *row) int { return a.number - b.number })
}

func (g *grid) shiftColumns(s workbook.Shift) {
	if s.IsNone() || g.root.Find("cols") == nil {
		return
	}
	var cols []*xmledit.Node
	for _, col := range g.root.Find("cols").Elements() {
		first, last := max(col.Int("min"), 1), min(col.Int("max"), workbook.MaxColumns)
		for ; first <= last && first < s.Extent(); first++ {
			if to := s.Line(first); to > 0 {
				cols = append(cols, spanColumns(col, to, to))
			}
		}
		first, last = s.Span(first, last)
		if first <= last {
			cols = append(cols, spanColumns(col, first, last))
		}
	}
	g.setColumns(cols)
}

// shiftArea moves the ranges that an element applies to, and reports whether any cell remains. s may be nil.
func shiftArea(e *xmledit.Node, s *workbook.SheetChange) bool {
	var moved []string
	areas := areasOf(e)
	if len(areas) == 0 || s == nil {
		return true
	}
	for _, r := range areas {
		r = s.Area(r)
		if !r.IsEmpty() && (e.Name != "mergeCell" || r.Top != r.Bottom || r.Left != r.Right) {
			moved = append(moved, r.String())
		}
	}
	switch text := strings.Join(moved, " "); {
	case text == "":
		return false
	case e.Child("sqref") != nil:
		e.Child("sqref").SetText(text)
	case e.Get("ref") != "":
		e.Set("ref", text)
	default:
		e.Set("sqref", text)
	}
	return true
}

// shiftAreas moves the settings, links, notes and tables of a sheet, and removes any whose cells have all
// been deleted.
func (g *grid) shiftAreas(s *workbook.SheetChange) {
	b := g.book
	for _, root := range slices.Concat(b.linked(g.file, "comments"), b.linked(g.file, "threadedComment"), []*xmledit.Node{g.root}) {
		root.Remove(func(e *xmledit.Node, emptied bool) bool {
			switch e.Name {
			case "selection", "worksheet", "comments", "commentList", "ThreadedComments":
				return false
			case "sparklineGroup":
				return e.Find("sparkline") == nil
			}
			return !shiftArea(e, s) || emptied
		})
	}
	for list, shift := range map[string]workbook.Shift{"rowBreaks": s.Rows, "colBreaks": s.Columns} {
		for e := range g.root.Find(list).All("brk") {
			e.Set("id", strconv.Itoa(shift.Nearest(e.Int("id")+1)-1))
		}
	}
	for _, pivot := range b.linked(g.file, "pivotTable") {
		shiftArea(pivot.Find("location"), s)
	}
	for _, table := range b.nativeTables(g.sheet) {
		shiftNativeTable(table, s)
	}
}

// shiftNativeTable adjusts an Excel table (a range formatted as a table) to the changed rows and columns of
// its sheet, and keeps one tableColumn element for each of its columns. fitColumnNames later names the new
// columns.
func shiftNativeTable(table *xmledit.Node, s *workbook.SheetChange) {
	old, list := describeTable(table).Area, table.Find("tableColumns")
	area := s.Area(old)
	if area.IsEmpty() || list == nil {
		return
	}
	area.Bottom.N = max(area.Bottom.N, area.Top.N+1)
	table.Set("ref", area.String())
	table.Remove(func(e *xmledit.Node, _ bool) bool {
		return !shiftArea(e, s) || !s.Columns.IsNone() && (e.Name == "filterColumn" || e.Name == "sortState")
	})

	byColumn, id := map[int]*xmledit.Node{}, 0
	for i, e := range list.Elements() {
		byColumn[s.Columns.Line(old.Left.N+i)], id = e, max(id, e.Int("id"))
	}
	list.Children = nil
	for column := area.Left.N; column <= area.Right.N; column++ {
		id++
		list.Add(cmp.Or(byColumn[column], list.New("tableColumn", "id", strconv.Itoa(id), "name", "Column"+strconv.Itoa(id))))
	}
}

// fitColumnNames makes the column names of native tables match their header cells. Otherwise Excel reports
// the workbook as damaged.
func (s *gridSet) fitColumnNames() {
	for _, g := range s.grids {
		for _, table := range s.book.nativeTables(g.sheet) {
			area, columns := describeTable(table).Area, table.Find("tableColumns").Elements()
			for _, c := range slices.Clone(g.peek(g.find(area.Top.N))) {
				read, _ := s.book.readCell(&c) // a damaged cell has no text
				i := c.column - area.Left.N
				isName := table.Get("headerRowCount") != "0" && i >= 0 && i < len(columns) && read.Text != ""
				if isName && unescape(columns[i].Get("name")) != read.Text {
					name := g.makeHeadingUnique(c.column, area.Top.N, read.Text, slices.Delete(slices.Clone(columns), i, i+1))
					columns[i].Set("name", columnName(name))
				}
			}
		}
	}
}

// shiftDrawings moves drawings and the boxes of notes with their first cells. They keep their sizes.
func (g *grid) shiftDrawings(s *workbook.SheetChange) {
	for _, anchor := range g.book.Tree(g.drawingFile()).Find("wsDr").Elements() {
		column, row := anchorCell(anchor)
		shiftAnchor(anchor, s.Columns.Nearest(column)-column, s.Rows.Nearest(row)-row)
	}
	g.moveNoteBoxes(func(column, row int) (_, _ int, isGone bool) {
		return s.Columns.Nearest(column), s.Rows.Nearest(row), s.Deletes(column, row)
	})
}
