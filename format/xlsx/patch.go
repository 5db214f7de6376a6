package xlsx

import (
	"maps"
	"slices"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/internal/lists"
	"aergo/table/value"
)

// patch applies the edits of a table. The rest of the workbook changes only as far as it must follow the rows
// that move, as cell references do.
type patch struct {
	workbook.Patch
	*gridSet
	tableGrid    *grid // the sheet that holds the table
	pattern      pattern
	numberStyles map[int]bool // cache of showsNumbers
}

// gridSet holds all sheets of a workbook in editable form.
type gridSet struct {
	book  *document
	grids []*grid
	runs  map[int][]workbook.Run // see sharedRuns
}

func (b *document) readGrids() *gridSet {
	return &gridSet{book: b, grids: lists.Map(b.sheets, b.readGrid)}
}

// store puts the changed sheets into the workbook.
func (s *gridSet) store() {
	for _, g := range s.grids {
		g.store()
	}
}

// Apply implements workbook.Book.
func (b *document) Apply(e *workbook.Edits) (notes []string, err error) {
	p := b.readGrids().newPatch(e)
	if err := p.checkCapacity(); err != nil {
		return nil, err
	}
	p.planMove()
	p.findPattern()
	p.chooseRetainedRows()
	if p.Touched == nil && p.nativeTable().Find("calculatedColumnFormula") != nil {
		p.Touched = formula.CellSet{}
	}
	if err := p.CheckLength(p.lastUsed()); err != nil {
		return nil, err
	}

	if p.DropsStaleLinks {
		p.maskLinks()
	}
	if !p.Move.IsNone() {
		p.updateReferences()
		p.moveRows()
	}
	p.setCells()
	p.fitTables()
	p.restoreTraits()
	p.invalidateResults()
	if p.IsForm || p.DropsStaleLinks {
		p.rewriteLinks(p.Header+1, p.Move.NewLast(), workbook.UnmaskLink)
	}
	p.store()
	return append(p.Notes, p.Overruled...), nil
}

func (s *gridSet) newPatch(e *workbook.Edits) *patch {
	p := &patch{Patch: workbook.NewPatch(e, s.grids[e.Sheet].name), gridSet: s}
	for _, g := range s.grids {
		for range g.calculatedCells() {
			p.Touched = formula.CellSet{}
			break
		}
	}
	p.tableGrid = p.grids[e.Sheet]

	// A table without rows may have one blank row, which is the model for the formatting of new rows.
	if r := p.tableGrid.find(e.Header + 1); e.Last == e.Header && (r != nil || e.Own != nil) && len(e.Added) > 0 {
		isTyped := func(c cell) bool { return p.Within(c.column) && !c.isFormula() && !c.isBlank() }
		isTotals := e.Own != nil && e.Own.Totals && e.Own.Area.Bottom.N == e.Header+1
		if !isTotals && !slices.ContainsFunc(p.tableGrid.peek(r), isTyped) {
			e.Last++
			e.Gone[e.Last] = true
		}
	}
	return p
}

// lastUsed returns the number of the last non-blank row, or 0.
func (p *patch) lastUsed() int {
	for _, r := range slices.Backward(p.tableGrid.rows) {
		if slices.ContainsFunc(p.tableGrid.peek(r), func(c cell) bool { return !c.isBlank() }) {
			return r.number
		}
	}
	return 0
}

// checkCapacity returns an error if a new column would overwrite existing cells.
func (p *patch) checkCapacity() error {
	for column, name := range p.Renamed {
		if !p.IsNewColumn(column) {
			continue
		}
		for _, r := range p.tableGrid.between(p.Header, p.Last) {
			for _, c := range p.tableGrid.peek(r) {
				if read, _ := p.book.readCell(&c); c.column == column && (read.IsFormula || r.number > p.Header && read.Text != "") {
					return workbook.ColumnBlockedError(name, column, r.number)
				}
			}
		}
	}
	return nil
}

// planMove decides which rows are deleted, and whether whole rows move or only the table's cells.
func (p *patch) planMove() {
	p.PlanMove()
	if !p.Move.IsNone() {
		p.chooseMovingColumns()
	}
	for _, c := range p.tableGrid.calculatedCells() {
		if c.f != nil && c.f.spansRows() {
			p.KeepArray(c.f.area)
		}
	}
}

// chooseMovingColumns decides which columns shift when table rows are inserted or deleted (p.Move). If other
// cells lie beside the table, only the table's own columns shift.
func (p *patch) chooseMovingColumns() {
	used := map[int]bool{}
	for _, r := range p.tableGrid.between(p.Header+1, p.Last) {
		for _, c := range p.tableGrid.peek(r) {
			if !p.Within(c.column) && !c.isBlank() {
				used[c.column] = true
			}
		}
	}
	for ; p.Own == nil && used[p.Left-1]; p.Left-- {
		delete(used, p.Left-1)
	}
	for ; p.Own == nil && used[p.Right+1]; p.Right++ {
		delete(used, p.Right+1)
	}
	if len(used) > 0 {
		p.Move.Left, p.Move.Right = p.Left, p.Right
	}
}

// moveRows removes the deleted rows, renumbers the others, and creates the new rows.
func (p *patch) moveRows() {
	g, m := p.tableGrid, &p.Move
	p.moveArrays()

	from, _ := g.search(m.Header + 1)
	below := slices.Clone(g.rows[from:])
	g.rows, g.changed = g.rows[:from], true
	if m.Left > 0 {
		below = p.splitOffTableCells(below)
	}
	var moved []*row
	for _, r := range below {
		if !m.IsGone(r.number) && m.Row(r.number) <= workbook.MaxRows {
			r.number = m.Row(r.number)
			moved = append(moved, r)
		}
	}
	for i := range m.Added {
		moved = append(moved, p.newRow(m.NewRow(i)))
	}
	p.mergeRows(moved)
}

// splitOffTableCells splits each of rows in two. The cells beside the table go back into the grid, and the
// table's cells are returned as new rows.
func (p *patch) splitOffTableCells(rows []*row) (inside []*row) {
	for _, r := range rows {
		part := p.tableGrid.newRow(r.number)
		part.cells = slices.DeleteFunc(slices.Clone(p.tableGrid.cells(r)), func(c cell) bool { return !p.Within(c.column) })
		r.cells = slices.DeleteFunc(r.cells, func(c cell) bool { return p.Within(c.column) })
		p.tableGrid.rows, inside = append(p.tableGrid.rows, r), append(inside, part)
	}
	return inside
}

// mergeRows inserts rows into the grid, merging the cells of rows that have the same number.
func (p *patch) mergeRows(rows []*row) {
	g := p.tableGrid
	all := append(g.rows, rows...)
	slices.SortStableFunc(all, func(a, b *row) int { return a.number - b.number })
	g.rows = all[:0]
	for _, r := range all {
		if n := len(g.rows); n > 0 && g.rows[n-1].number == r.number {
			last := g.rows[n-1]
			last.cells = append(g.cells(last), g.cells(r)...)
			slices.SortStableFunc(last.cells, func(a, b cell) int { return a.column - b.column })
		} else {
			g.rows = append(g.rows, r)
		}
	}
}

// moveArrays updates the areas of array formulas. If the first row of an array is deleted, its formula moves
// to the next row.
func (p *patch) moveArrays() {
	m := &p.Move
	for r, c := range p.tableGrid.calculatedCells() {
		if c.f == nil || !c.f.isArray() || !m.Concerns(c.f.area, m.Sheet) {
			continue
		}
		old := c.f.area
		area := m.Area(old, old.Top.N < old.Bottom.N)
		if old.Top.N < old.Bottom.N && old.Bottom.N == m.Last {
			p.pattern.arrays = append(p.pattern.arrays, area)
		}
		if m.IsGone(r.number) && !area.IsEmpty() {
			p.pattern.movedArrayCells = append(p.pattern.movedArrayCells, *c)
		}
		c.f.area, c.f.open = area, xmledit.Set(c.f.open, "ref", area.String())
	}
}

// setCells writes the changed values. It must be called after the rows have moved.
func (p *patch) setCells() {
	for _, heir := range p.pattern.movedArrayCells {
		c := p.tableGrid.cell(p.tableGrid.row(heir.f.area.Top.N), heir.column, heir.style())
		v := p.book.content(c)
		c.open, c.f, c.inArray = heir.open, heir.f, false
		c.invalidateResult(v)
	}
	p.SetCells(p.renameColumn, p.setRow)
}

// setRow writes values to the cells of a row. It never overwrites a formula.
func (p *patch) setRow(number int, values workbook.Values) {
	r := p.tableGrid.row(number)
	for _, column := range slices.Sorted(maps.Keys(values)) {
		has := slices.ContainsFunc(r.cells, func(c cell) bool { return c.column == column })
		text, isText := value.AsText(values[column])
		if p.IsForm && !has && (workbook.IsNothing(values[column]) || isText && len(text) == 0) {
			continue
		}
		style := p.pattern.columns[column].style
		if p.IsForm && p.Renamed[column] == "" { // the form already has the formats of its old columns
			style = 0
		}
		c := p.tableGrid.cell(r, column, style)
		if c.isFormula() {
			p.Wishes = append(p.Wishes, workbook.PendingValue{Column: column, Row: number, Enc: values[column]})
			continue
		}
		enc, dates := p.FormatValue(column, values[column])
		text, isText = value.AsText(enc)
		if isText && p.Columns[column].Type == value.TypeText && p.fitsAsNumber(c, string(text)) && p.isForNumbers(c) {
			c.setRaw("n", string(text))
		} else {
			p.book.setCellValue(c, enc, dates)
		}
		p.Touched.Add(p.tableGrid.name, column, number)
	}
	p.tableGrid.pack(r)
}

// renameColumn writes the header cell of a column. A new header cell gets the style of its left neighbor.
func (p *patch) renameColumn(column int) {
	p.tableGrid.extendDimension(column, p.Header)
	r := p.tableGrid.row(p.HeadingRow(column))
	style := 0
	if i := slices.IndexFunc(r.cells, func(c cell) bool { return c.column == column-1 }); i >= 0 {
		style = r.cells[i].style()
	}
	if c := p.tableGrid.cell(r, column, style); c.isFormula() {
		p.Wishes = append(p.Wishes, workbook.PendingValue{Column: column, Row: r.number, Enc: p.Heading(column)})
	} else {
		p.book.setCellValue(c, p.Heading(column), false)
	}
}
