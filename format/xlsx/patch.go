package xlsx

import (
	"maps"
	"slices"

	"aergo/format/formula"
	sheets "aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/table/value"
)

// patch carries out the edits of a table. All else of the workbook stays as it is, or follows the rows.
type patch struct {
	sheets.Patch
	*gridSet
	own     *grid // that has the table
	pattern pattern
}

// gridSet is all sheets of a workbook, which may be changed.
type gridSet struct {
	book  *document
	grids []*grid
	runs  map[int][]sheets.Run // see sharedRuns
}

func (b *document) readGrids() *gridSet {
	s := &gridSet{book: b}
	for _, sheet := range b.sheets {
		s.grids = append(s.grids, b.readGrid(sheet))
	}
	return s
}

// store puts the changed sheets into the workbook.
func (s *gridSet) store() {
	for _, g := range s.grids {
		g.store()
	}
}

// Apply implements workbook.Book.
func (b *document) Apply(e *sheets.Edits) (notes []string, err error) {
	p := b.readGrids().newPatch(e)
	if err := p.checkCapacity(); err != nil {
		return nil, err
	}
	p.planMove()
	p.findPattern()
	if p.chooseRetainedRows(); p.Touched == nil && p.nativeTable().Find("calculatedColumnFormula") != nil {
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
		p.rewriteLinks(p.Header+1, p.Move.NewLast(), sheets.UnmaskLink)
	}
	p.store()
	return p.Notes, nil
}

func (s *gridSet) newPatch(e *sheets.Edits) *patch {
	p := &patch{Patch: sheets.NewPatch(e, s.grids[e.Sheet].name), gridSet: s}
	for _, g := range s.grids {
		for range g.calculatedCells() {
			p.Touched = formula.CellSet{}
			break
		}
	}
	p.own = p.grids[e.Sheet]

	// A table without rows may have an empty one, which says what the next is to look like.
	if r := p.own.find(e.Header + 1); e.Last == e.Header && (r != nil || e.Own != nil) && len(e.Added) > 0 {
		isTyped := func(c cell) bool { return p.Within(c.column) && !c.isFormula() && !c.isBlank() }
		isTotals := e.Own != nil && e.Own.Totals && e.Own.Area.Bottom.N == e.Header+1
		if !isTotals && !slices.ContainsFunc(p.own.peek(r), isTyped) {
			e.Last++
			e.Gone[e.Last] = true
		}
	}
	return p
}

// lastUsed returns the last row with anything on it.
func (p *patch) lastUsed() int {
	for _, r := range slices.Backward(p.own.rows) {
		if slices.ContainsFunc(p.own.peek(r), func(c cell) bool { return !c.isBlank() }) {
			return r.number
		}
	}
	return 0
}

// checkCapacity refuses a new column where something stands already.
func (p *patch) checkCapacity() error {
	for column, name := range p.Renamed {
		if column <= len(p.Names) && p.Names[column-1] != "" {
			continue
		}
		for _, r := range p.own.between(p.Header, p.Last) {
			for _, c := range p.own.peek(r) {
				if read, _ := p.book.readCell(&c); c.column == column && (read.IsFormula || r.number > p.Header && read.Text != "") {
					return sheets.ColumnBlockedError(name, column, r.number)
				}
			}
		}
	}
	return nil
}

// planMove decides which rows go, and whether whole rows move or the table's cells alone.
func (p *patch) planMove() {
	p.PlanMove()
	if !p.Move.IsNone() {
		p.chooseMovingColumns()
	}
}

// chooseMovingColumns limits the move to the table's columns if something stands beside it.
func (p *patch) chooseMovingColumns() {
	used := map[int]bool{}
	for _, r := range p.own.between(p.Header+1, p.Last) {
		for _, c := range p.own.peek(r) {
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

// moveRows takes out the rows that go, moves the others, and makes the new ones.
func (p *patch) moveRows() {
	g, m := p.own, &p.Move
	first := m.NewLast() - m.Added + 1
	p.moveArrays()

	from, _ := g.search(m.Header + 1)
	below := slices.Clone(g.rows[from:])
	g.rows, g.changed = g.rows[:from], true
	if m.Left > 0 {
		below = p.splitOffTableCells(below)
	}
	var moved []*row
	for _, r := range below {
		if !m.IsGone(r.number) && m.Row(r.number) <= sheets.MaxRows {
			r.number = m.Row(r.number)
			moved = append(moved, r)
		}
	}
	for i := range m.Added {
		moved = append(moved, p.newRow(first+i))
	}
	p.mergeRows(moved)
}

// splitOffTableCells leaves in the grid what stands beside the table in some rows, and returns rows of the
// rest.
func (p *patch) splitOffTableCells(rows []*row) (inside []*row) {
	for _, r := range rows {
		part := p.own.newRow(r.number)
		part.cells = slices.DeleteFunc(slices.Clone(p.own.cells(r)), func(c cell) bool { return !p.Within(c.column) })
		r.cells = slices.DeleteFunc(r.cells, func(c cell) bool { return p.Within(c.column) })
		p.own.rows, inside = append(p.own.rows, r), append(inside, part)
	}
	return inside
}

// mergeRows puts rows into the grid, and their cells into the rows of the same numbers that it has.
func (p *patch) mergeRows(rows []*row) {
	g := p.own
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

// moveArrays gives arrays their new areas. The formula of one whose first row goes moves to the next.
func (p *patch) moveArrays() {
	m := &p.Move
	for r, c := range p.own.calculatedCells() {
		if c.f == nil || !c.f.isArray() || !m.Concerns(c.f.area, m.Sheet) {
			continue
		}
		old := c.f.area
		area := m.Area(old, old.Top.N < old.Bottom.N)
		if old.Top.N < old.Bottom.N && old.Bottom.N == m.Last {
			p.pattern.arrays = append(p.pattern.arrays, area)
		}
		if m.IsGone(r.number) && !area.IsEmpty() {
			p.pattern.heirs = append(p.pattern.heirs, *c)
		}
		c.f.area, c.f.open = area, xmledit.Set(c.f.open, "ref", area.String())
	}
}

// setCells writes the values, in the rows as they are after the move.
func (p *patch) setCells() {
	for _, heir := range p.pattern.heirs {
		c := p.own.cell(p.own.row(heir.f.area.Top.N), heir.column, heir.style())
		v := p.book.content(c)
		c.open, c.f, c.inArray = heir.open, heir.f, false
		c.invalidateResult(v)
	}
	p.SetCells(p.renameColumn, p.setRow)
}

// setRow gives cells of a row their values. No formula is overwritten.
func (p *patch) setRow(number int, values sheets.Values) {
	r := p.own.row(number)
	for _, column := range slices.Sorted(maps.Keys(values)) {
		has := slices.ContainsFunc(r.cells, func(c cell) bool { return c.column == column })
		text, isText := value.AsText(values[column])
		if p.IsForm && !has && (sheets.IsNothing(values[column]) || isText && len(text) == 0) {
			continue
		}
		style := p.pattern.column(column).style
		if p.IsForm && p.Renamed[column] == "" { // the form has every format of its own columns
			style = 0
		}
		c := p.own.cell(r, column, style)
		if c.isFormula() {
			p.Wishes = append(p.Wishes, sheets.PendingValue{Column: column, Row: number, Enc: values[column]})
			continue
		}
		enc, dates := p.FormatValue(column, values[column])
		text, isText = value.AsText(enc)
		asNumber := p.book.isNumber(c) || c.isBlank() && p.pattern.column(column).hasNumbers
		if isText && asNumber && p.Columns[column].Type == value.TypeText && p.fitsAsNumber(c, string(text)) {
			c.setRaw("n", string(text))
		} else {
			p.book.setCellValue(c, enc, dates)
		}
		p.Touched.Add(p.own.name, column, number)
	}
	p.own.pack(r)
}

// renameColumn writes the name of a column above it. A new one looks like its neighbour.
func (p *patch) renameColumn(column int) {
	// Some programs read no further than the sheet says that it reaches.
	size := p.own.root.Find("dimension")
	if area, ok := formula.Parse(size.Get("ref")); ok && area.Right.N < column {
		area.Right.N = column
		size.Set("ref", area.String())
	}

	r := p.own.row(p.Header)
	style := 0
	for _, c := range r.cells {
		if c.column == column-1 {
			style = c.style()
		}
	}
	if c := p.own.cell(r, column, style); c.isFormula() {
		p.Wishes = append(p.Wishes, sheets.PendingValue{Column: column, Row: p.Header, Enc: p.Heading(column)})
	} else {
		p.book.setCellValue(c, p.Heading(column), false)
	}
}
