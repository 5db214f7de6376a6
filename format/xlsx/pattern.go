package xlsx

import (
	"slices"
	"strconv"

	"aergo/format/formula"
	sheets "aergo/format/workbook"
	"aergo/format/xmledit"
)

// pattern is what the rows of a table have in common, and what a new one gets.
type pattern struct {
	open    []byte // the tag of a row
	columns map[int]columnStyle
	arrays  []formula.Ref // that grow with the rows, as they are after the move
	heirs   []cell        // with the formulas of arrays whose first rows go
}

// columnStyle is what the cells of a column have in common.
type columnStyle struct {
	style      int
	hasNumbers bool // a text that looks like a number is written as one

	// A cell with the column's formula as it was before the move, the row that it stood in, and its shape.
	model cell
	row   int
	shape string
}

func (p *pattern) column(n int) columnStyle { return p.columns[n] }

// findPattern looks at the last rows of the table.
func (p *patch) findPattern() {
	var tags sheets.Votes[string]
	cells, rows := map[int][]rowCell{}, 0
	for _, r := range p.own.between(max(p.Header+1, p.Last-sheets.SampleRows+1), p.Last) {
		tags.Add(string(xmledit.Without(r.open, "r", "spans", "hidden", "collapsed", "thickBot", "thickTop")))
		all := p.own.peek(r)
		for _, c := range all {
			cells[c.column] = append(cells[c.column], rowCell{c, r.number})
		}
		if slices.ContainsFunc(all, func(c cell) bool { return !c.isBlank() }) {
			rows++
		}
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

// commonStyle returns the looks that most cells of a column have, or those of the whole column if there is no
// cell.
func (p *patch) commonStyle(column int, cells []rowCell) columnStyle {
	var styles sheets.Votes[int]
	for _, c := range cells {
		styles.Add(c.style())
	}
	var l columnStyle
	var n int
	if l.style, n = styles.Most(); n > 1 || n == 1 && len(cells) == p.Last-p.Header {
		return l
	}
	if n == 1 && p.book.styleAt(l.style).moment != noMoment {
		return l
	}
	l.style = 0
	for col := range p.own.root.Find("cols").All("col") {
		if col.Int("min") <= column && column <= col.Int("max") {
			l.style = col.Int("style")
		}
	}
	return l
}

// findFormula finds the formula of a column: the one that most of its cells have copies of, or else that
// which the spreadsheet's own table gives it.
func (p *patch) findFormula(l *columnStyle, column int, cells []rowCell, rows int) {
	var shapes sheets.Votes[string]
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
			f := &cellFormula{open: []byte("<" + p.own.prefix + "f>"), text: given.Text()}
			if isTrue(given.Get("array")) {
				f.open, f.kind = xmledit.Set(f.open, "t", "array"), "array"
			}
			l.model, l.row, l.shape = cell{open: []byte("<" + p.own.prefix + `c r="">`), f: f}, p.Header+1, formula.Shape(f.text, p.Header+1)
		}
	}
}

// newRow returns a row that has the looks and formulas of the table, under its number after the move.
func (p *patch) newRow(number int) *row {
	r := p.own.newRow(number)
	if len(p.pattern.open) > 0 && p.Move.Left == 0 {
		r.open = p.pattern.open
	}
	for column := p.Left; column <= p.Right; column++ {
		l := p.pattern.column(column)
		c := newCell(p.own.prefix, column, l.style)
		c.inArray = slices.ContainsFunc(p.pattern.arrays, func(a formula.Ref) bool { return a.HasColumn(column) })
		if model := l.model.f; model != nil && !c.inArray {
			c.open = xmledit.Set(l.model.open, "s", strconv.Itoa(l.style))
			c.f = &cellFormula{open: model.open, kind: model.kind, area: formula.Cell(column, number)}
			c.f.text = formula.Rewrite(model.text, func(r formula.Ref) string { return p.Move.Carry(r, p.own.name, l.row, number).String() })
			if c.f.isArray() {
				c.f.open = xmledit.Set(c.f.open, "ref", c.f.area.String())
			}
		}
		if c.isFormula() {
			c.invalidateResult(content{there: true}) // nothing, unless the table has a value
		}
		if c.isFormula() || l.style != 0 {
			r.cells = append(r.cells, c)
		}
	}
	p.own.pack(r)
	return r
}
