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
	book    *document
	root    *xmledit.Node
	all     []*xmledit.Node // the sheets
	own     *xmledit.Node   // that has the table
	rows    map[int]*xmledit.Node
	pattern pattern
	arrays  []formulaCell // of the table's sheet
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
	p.invalidateResults()
	return p.Notes, nil
}

func (b *document) newPatch(e *workbook.Edits) (*patch, error) {
	root, body, err := b.body()
	if err != nil {
		return nil, err
	}
	p := &patch{Patch: workbook.NewPatch(e, b.sheets[e.Sheet].Name), book: b, root: root}
	p.all = slices.DeleteFunc(body.Elements(), func(e *xmledit.Node) bool { return e.Name != "table" })
	if at := slices.IndexFunc(p.all, func(s *xmledit.Node) bool { return s.Get("name") == p.SheetName }); at >= 0 {
		p.own, p.rows = p.all[at], splitRows(p.all[at], e.Header, e.Last+1)
	}
	if len(p.rows) <= e.Last-e.Header {
		return nil, damagedError(errors.New("its rows are not where they belong"))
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
	replaceRows(p.own, func(number int, row *xmledit.Node) (rows []*xmledit.Node) {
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
	p.rows = splitRows(p.own, p.Header, m.NewLast())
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
	for _, column := range slices.Sorted(maps.Keys(values)) {
		p.setCell(number, column, values[column])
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
	var all []*formula.Dependent
	for _, c := range formulasIn(p.all) {
		d := &formula.Dependent{Area: c.area}
		formula.Scan(formula.FromODF(formulaOf(c.Node)), d.Read, func(n formula.Name) { d.ReadName(n, nil) })
		all = append(all, d)
	}
	p.Touched.AddDependents(all)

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
	eachCalculated(p.all, func(sheet string, column, row int, c *xmledit.Node) {
		if p.Touched.Has(sheet, column, row) && hasResult(c) {
			invalidateResult(c, cellValue(c))
		}
	})
}
