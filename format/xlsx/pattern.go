package xlsx

import (
	"slices"
	"strconv"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// pattern holds the formatting and formulas that the rows of a table have in common, which new rows inherit.
type pattern struct {
	open            []byte // the start tag of a row
	columns         map[int]columnStyle
	arrays          []formula.Ref // arrays that grow with the table, as of after the move
	movedArrayCells []cell        // formula cells of arrays whose first row is deleted
}

// columnStyle holds the style and formula that the cells of a column have in common.
type columnStyle struct {
	style      int
	hasNumbers bool // a text that looks like a number is written as one

	// model is a sample cell that has the column's formula, as the cell was before any rows were inserted or
	// deleted. row is the row of that cell, and shape is the result of [formula.Shape] for the formula.
	model cell
	row   int
	shape string
}

// findPattern infers p.pattern, the formats and formulas that new rows get, from the last rows of the table.
func (p *patch) findPattern() {
	var tags workbook.Votes[string]
	cells, rows := map[int][]rowCell{}, 0
	for _, r := range p.tableGrid.between(max(p.Header+1, p.Last-workbook.SampleRows+1), p.Last) {
		tags.Add(string(xmledit.Without(r.open, "r", "spans", "hidden", "collapsed", "thickBot", "thickTop")))
		all := p.tableGrid.peek(r)
		for _, c := range all {
			cells[c.column] = append(cells[c.column], rowCell{c, r.number})
		}
		if slices.ContainsFunc(all, func(c cell) bool { return !c.isBlank() }) {
			rows++
		}
	}
	if p.IsForm { // its rows are blank but for their formulas
		rows = min(p.Last-p.Header, workbook.SampleRows)
	}

	tag, _ := tags.Most()
	p.pattern = pattern{open: []byte(tag), columns: map[int]columnStyle{}}
	for column := p.Left; column <= p.Right; column++ {
		l := p.commonStyle(column, cells[column])
		l.hasNumbers = p.hasNumbers(column, cells[column])
		if !p.Columns[column].Key {
			p.findFormula(&l, column, cells[column], rows)
		}
		p.pattern.columns[column] = l
	}
}

// rowCell is a cell with its row.
type rowCell struct {
	cell
	row int
}

// commonStyle returns the most common style among a column's cells. If the cells show no common style, it
// returns the style of the whole column.
func (p *patch) commonStyle(column int, cells []rowCell) columnStyle {
	var styles workbook.Votes[int]
	for _, c := range cells {
		styles.Add(c.style())
	}
	style, n := styles.Most()
	if n > 1 || n == 1 && (len(cells) == p.Last-p.Header || p.book.styleAt(style).moment != noMoment) {
		return columnStyle{style: style}
	}
	return columnStyle{style: p.tableGrid.columnStyle(column)}
}

// columnStyle returns the style of a whole column, which its omitted cells have.
func (g *grid) columnStyle(column int) (style int) {
	for col := range g.root.Find("cols").All("col") {
		if col.Int("min") <= column && column <= col.Int("max") {
			style = col.Int("style")
		}
	}
	return style
}

// findFormula stores the column's formula in l. That is the formula of which most of the column's cells are
// copies. Failing that, it is the formula that the sheet's Excel table defines for the column.
func (p *patch) findFormula(l *columnStyle, column int, cells []rowCell, rows int) {
	var shapes workbook.Votes[string]
	models := map[string]rowCell{}
	for _, c := range cells {
		if f := c.f; f != nil && (!f.isArray() || f.area.Top == f.area.Bottom && f.area.Left == f.area.Right) && formula.Reads(f.text) {
			shape := formula.Shape(f.text, c.row)
			shapes.Add(shape)
			models[shape] = c
		}
	}
	if shape, ok := shapes.Common(rows); ok {
		f := *models[shape].f
		l.model, l.row, l.shape = cell{open: models[shape].open, f: &f}, models[shape].row, shape
		return
	}

	table := p.nativeTable()
	if table == nil {
		return
	}
	columns := slices.Collect(table.All("tableColumn"))
	if i := column - p.Own.Area.Left.N; i >= 0 && i < len(columns) {
		if given := columns[i].Find("calculatedColumnFormula"); given.Text() != "" {
			f := &cellFormula{open: []byte("<" + p.tableGrid.prefix + "f>"), text: given.Text()}
			if isTrue(given.Get("array")) {
				f.open, f.kind = xmledit.Set(f.open, "t", "array"), "array"
			}
			l.model, l.row, l.shape = cell{open: []byte("<" + p.tableGrid.prefix + `c r="">`), f: f}, p.Header+1, formula.Shape(f.text, p.Header+1)
		}
	}
}

// newRow returns a new row with the table's formatting and formulas. number is the row's number once the
// patch has moved the sheet's rows.
func (p *patch) newRow(number int) *row {
	r := p.tableGrid.newRow(number)
	if len(p.pattern.open) > 0 && p.Move.Left == 0 {
		r.open = p.pattern.open
	}
	for column := p.Left; column <= p.Right; column++ {
		l := p.pattern.columns[column]
		c := newCell(p.tableGrid.prefix, column, l.style)
		c.inArray = slices.ContainsFunc(p.pattern.arrays, func(a formula.Ref) bool { return a.HasColumn(column) })
		if model := l.model.f; model != nil && !c.inArray {
			c.open = xmledit.Set(l.model.open, "s", strconv.Itoa(l.style))
			c.f = &cellFormula{open: model.open, kind: model.kind, area: formula.Cell(column, number)}
			c.f.text = formula.Rewrite(model.text, func(r formula.Ref) string { return p.Move.Carry(r, p.tableGrid.name, l.row, number).String() })
			if c.f.isArray() {
				c.f.open = xmledit.Set(c.f.open, "ref", c.f.area.String())
			}
		}
		if c.isFormula() {
			c.invalidateResult(content{exists: true}) // reads as empty unless the table has a value
		}
		if c.isFormula() || l.style != 0 {
			r.cells = append(r.cells, c)
		}
	}
	p.tableGrid.pack(r)
	return r
}
