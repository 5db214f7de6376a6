package ods

import (
	"errors"
	"maps"
	"slices"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// patch carries out the edits of a table. All else of the spreadsheet stays as it is, or follows the rows.
type patch struct {
	workbook.Patch
	*contents
	own     *xmledit.Node // that has the table
	rows    map[int]*xmledit.Node
	pattern pattern
	arrays  []formulaCell // of the table's sheet
}

// contents is an editable copy of content.xml, the part of an ODS file that holds the sheets.
type contents struct {
	book       *document
	root, body *xmledit.Node
	all        []*xmledit.Node // the sheets
}

func (b *document) readContents() (*contents, error) {
	root, body, err := b.body()
	all := slices.DeleteFunc(body.Elements(), func(e *xmledit.Node) bool { return e.Name != "table" })
	return &contents{book: b, root: root, body: body, all: all}, err
}

// sheetNamed returns nil if there is no such sheet.
func (c *contents) sheetNamed(name string) *xmledit.Node {
	for _, sheet := range c.all {
		if sheet.Get("name") == name {
			return sheet
		}
	}
	return nil
}

// Apply implements workbook.Book.
func (b *document) Apply(e *workbook.Edits) (notes []string, err error) {
	p, err := b.newPatch(e)
	if err != nil {
		return nil, err
	}
	p.PlanMove()
	p.findPattern()
	p.chooseRetainedRows()
	if err := p.checkCapacity(); err != nil {
		return nil, err
	}

	if !p.Move.IsNone() {
		p.updateReferences()
		p.moveRows()
	}
	if len(formulasIn(p.all)) > 0 {
		p.Touched = formula.CellSet{}
	}
	p.SetCells(p.renameColumn, p.setRow)
	p.restoreLinks()
	p.invalidateResults()
	return p.Notes, nil
}

func (b *document) newPatch(e *workbook.Edits) (*patch, error) {
	c, err := b.readContents()
	if err != nil {
		return nil, err
	}
	p := &patch{Patch: workbook.NewPatch(e, b.sheets[e.Sheet].Name), contents: c}
	if p.own = c.sheetNamed(p.SheetName); p.own != nil {
		p.rows = rowLines.split(p.own, e.Header, e.Last+1)
	}
	if len(p.rows) <= e.Last-e.Header {
		return nil, damagedError(errors.New("its rows are not in the expected place"))
	}
	p.findArrays()

	// A table without rows may have an empty one, which says what the next is to look like.
	if r := p.rows[e.Header+1]; e.Last == e.Header && r != nil && len(e.Added) > 0 &&
		!slices.ContainsFunc(r.Children, func(c *xmledit.Node) bool { return c.Name != "" && formulaOf(c) == "" && hasResult(c) }) {
		e.Last++
		e.Gone[e.Last] = true
	}
	return p, nil
}

func (p *patch) findArrays() {
	p.arrays = slices.DeleteFunc(formulasIn([]*xmledit.Node{p.own}), func(c formulaCell) bool { return c.Get(matrixRows) == "" })
}

func (p *patch) isFormula(c *xmledit.Node, column, row int) bool {
	return formulaOf(c) != "" || inArray(p.arrays, column, row)
}

// checkCapacity refuses more rows than a sheet holds, and a new column where something stands already.
func (p *patch) checkCapacity() error {
	end := p.Last
	for number, r := range rowsIn(p.own) {
		if number > end && slices.ContainsFunc(r.Elements(), func(c *xmledit.Node) bool { return !isBlank(c) }) {
			end = number + times(r, rowsRepeated) - 1
		}
	}
	if err := p.CheckLength(end); err != nil {
		return err
	}
	for column, name := range p.Renamed {
		for row := p.Header + 1; row <= p.Last && (column > len(p.Names) || p.Names[column-1] == ""); row++ {
			if !isBlank(peekCell(p.rows[row], column)) {
				return workbook.ColumnBlockedError(name, column, row)
			}
		}
	}
	return nil
}

// moveRows takes out the rows that go, and makes the new ones.
func (p *patch) moveRows() {
	m := &p.Move
	p.moveArrays()

	var fresh []*xmledit.Node
	for i := range m.Added {
		fresh = append(fresh, p.newRow(m.NewLast()-m.Added+1+i))
	}
	rowLines.replace(p.own, func(number int, row *xmledit.Node) (rows []*xmledit.Node) {
		// Empty rows up to the sheet's end are one element.
		if n := times(row, rowsRepeated); number > m.Last && m.Row(number)+n-1 > workbook.MaxRows {
			if m.Row(number) > workbook.MaxRows {
				return nil
			}
			row = copyOf(row, rowsRepeated, workbook.MaxRows-m.Row(number)+1)
		}
		if !m.IsGone(number) {
			rows = append(rows, row)
		}
		if row == p.rows[m.Last] {
			rows = append(rows, fresh...)
		}
		return rows
	})
	p.rows = rowLines.split(p.own, p.Header, m.NewLast())
	p.findArrays()
}

// renameColumn writes the name of a column above it. A new one is formatted like its neighbour.
func (p *patch) renameColumn(column int) {
	c, style := cellAt(p.rows[p.Header], column), peekCell(p.rows[p.Header], column-1).Get("style-name")
	if isBlank(c) && style != "" {
		c.Set("table:style-name", style)
	}
	p.setCell(p.Header, column, p.Heading(column))
}

func (p *patch) setRow(number int, values workbook.Values) {
	links := p.maskLinks(number)
	for _, column := range slices.Sorted(maps.Keys(values)) {
		p.setCell(number, column, values[column])
	}
	for column, link := range links {
		p.unmaskLink(column, number, link)
	}
}

// setCell gives a cell its value. No formula is overwritten.
func (p *patch) setCell(row, column int, enc []byte) {
	c := cellAt(p.rows[row], column)
	if p.isFormula(c, column, row) {
		p.Wishes = append(p.Wishes, workbook.PendingValue{Column: column, Row: row, Enc: enc})
		return
	}
	like, dates := c, false
	if isBlank(c) && row > p.Header {
		like = p.pattern.columns[column].like
	}
	if kind := like.Get("office:value-type"); row > p.Header {
		enc, dates = p.FormatValue(column, enc)
		dates = dates || kind == "date" || kind == "time"
	}
	if t := setCellValue(c, enc, dates, like); t.IsDate() {
		p.showDate(c, column, t)
	}
	p.Touched.Add(p.SheetName, column, row)
}

// invalidateResults takes out the results of formulas that read cells which are touched, and of those that
// read these. Formulas without a valid result are read as the table's values; where a valid one differs from
// the table, that is named.
func (p *patch) invalidateResults() {
	p.touchDependents(p.Touched)

	var kept workbook.FormulaNotes
	for _, w := range p.Wishes {
		c, stale := cellAt(p.rows[w.Row], w.Column), p.Touched.Has(p.SheetName, w.Column, w.Row)
		if !stale {
			kept.Add(p.ColumnName(w.Column), formula.Cell(w.Column, w.Row), cellValue(c), hasResult(c), w.Enc)
		}
		if stale || !hasResult(c) {
			invalidateResult(c, cellWith(w.Enc))
		}
	}
	p.Notes = append(p.Notes, kept.Notes()...)
	p.dropResults(p.Touched)
}

// touchDependents adds the formulas that read touched cells, directly or not.
func (c *contents) touchDependents(touched formula.CellSet) {
	var all []*formula.Dependent
	for _, f := range formulasIn(c.all) {
		d := &formula.Dependent{Area: f.area}
		formula.Scan(formula.FromODF(formulaOf(f.Node)), d.Read, func(n formula.Name) { d.ReadName(n, nil) })
		all = append(all, d)
	}
	touched.AddDependents(all)
}

// dropResults takes out the results of the touched formulas.
func (c *contents) dropResults(touched formula.CellSet) {
	eachCalculated(c.all, func(sheet string, column, row int, cell *xmledit.Node) {
		if touched.Has(sheet, column, row) && hasResult(cell) {
			invalidateResult(cell, cellValue(cell))
		}
	})
}
