package ods

import (
	"fmt"
	"slices"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// pattern is what the rows of a table have in common, and what a new one gets.
type pattern struct {
	open    []byte // the tag of a row
	columns map[int]columnStyle
}

// columnStyle is what the cells of a column have in common.
type columnStyle struct {
	style, validation string
	like              *xmledit.Node // a cell as it was, which says what kind of numbers or dates they hold

	// The column's formula as it was before the move, the row that it stood in, and its shape.
	formula, shape string
	row            int
	isArray        bool
}

func shapeOf(text string, row int) string {
	return formula.RewriteODF(text, func(r formula.Ref) string { return r.Shape(row) })
}

// findPattern looks at the last rows of the table.
func (p *patch) findPattern() {
	var tags workbook.Votes[string]
	var sample []int
	for row := max(p.Header+1, p.Last-workbook.SampleRows+1); row <= p.Last; row++ {
		tags.Add(string(xmledit.Without(p.rows[row].Raw, "visibility", "xml:id")))
		if row == p.Last || slices.ContainsFunc(p.rows[row].Elements(), func(c *xmledit.Node) bool { return !isBlank(c) }) {
			sample = append(sample, row)
		}
	}
	tag, _ := tags.Most()
	p.pattern = pattern{open: []byte(tag), columns: map[int]columnStyle{}}
	for column := p.Left; column <= p.Right; column++ {
		p.pattern.columns[column] = p.commonStyle(column, sample)
	}
}

func (p *patch) commonStyle(column int, rows []int) (l columnStyle) {
	var styles, validations, shapes, kinds workbook.Votes[string]
	models, likes := map[string]columnStyle{}, map[string]*xmledit.Node{}
	for _, row := range rows {
		c := peekCell(p.rows[row], column)
		styles.Add(c.Get("style-name"))
		validations.Add(c.Get("content-validation-name"))
		if kind := c.Get("office:value-type"); kind != "" {
			kinds.Add(kind)
			likes[kind] = &xmledit.Node{Raw: c.Raw}
		}
		if text := formulaOf(c); times(c, matrixRows)*times(c, matrixColumns) == 1 && formula.Reads(formula.FromODF(text)) {
			shapes.Add(shapeOf(text, row))
			models[shapeOf(text, row)] = columnStyle{formula: text, shape: shapeOf(text, row), row: row, isArray: c.Get(matrixRows) != ""}
		}
	}

	if shape, ok := shapes.Common(len(rows)); ok && !p.Columns[column].Key {
		l = models[shape]
	}
	kind, _ := kinds.Most()
	l.like = likes[kind]
	l.style, _ = styles.Most()
	l.validation, _ = validations.Most()
	return l
}

// newRow returns a row that has the looks and formulas of the table, under its number after the move.
func (p *patch) newRow(number int) *xmledit.Node {
	r := p.own.New("table-row")
	if len(p.pattern.open) > 0 {
		r.Raw = p.pattern.open
	}
	for column := p.Left; column <= p.Right; column++ {
		c, l := cellAt(r, column), p.pattern.columns[column]
		text := formula.RewriteODF(l.formula, func(r formula.Ref) string { return p.Move.Carry(r, p.SheetName, l.row, number).String() })
		for _, a := range [][2]string{{"style-name", l.style}, {"content-validation-name", l.validation}, {"formula", text}} {
			if a[1] != "" {
				c.Set("table:"+a[0], a[1])
			}
		}
		if l.isArray {
			c.Set("table:"+matrixRows, "1")
			c.Set("table:"+matrixColumns, "1")
		}
		if text != "" {
			invalidateResult(c, workbook.Empty()) // nothing, unless the table has a value
		}
	}
	return r
}

func (p *patch) isPatterned(c *xmledit.Node, column, row int) bool {
	return formulaOf(c) != "" && shapeOf(formulaOf(c), row) == p.pattern.columns[column].shape
}

// chooseRetainedRows decides which of the rows that go stay as empty ones: a row without which a formula
// elsewhere would have nothing to read, one that has more than cells of the table, and a table's only row.
func (p *patch) chooseRetainedRows() {
	m := &p.Move
	if len(m.Gone) > 0 && m.NewLast() == m.Header {
		p.retainRow(m.Gone[0], "")
	}
	for _, row := range slices.Clone(m.Gone) {
		if why := p.extraContent(row); why != "" {
			p.retainRow(row, why)
		}
	}
	for before := 0; before != len(m.Gone); { // the formulas of a row that stays count as well
		before = len(m.Gone)
		p.eachReference(func(r, moved formula.Ref, where string) formula.Ref {
			if moved.IsEmpty() && m.IsGone(r.Top.N) {
				p.retainRow(r.Top.N, where+" refers to it")
			}
			return r
		})
	}
}

// extraContent says what a row has that is not to go with it.
func (p *patch) extraContent(row int) (why string) {
	for column, c := range cellsIn(p.rows[row]) {
		place := formula.Cell(column, row)
		switch {
		case slices.ContainsFunc(c.Elements(), func(e *xmledit.Node) bool { return !isParagraph(e) && e.Name != "annotation" }):
			return "it has a picture"
		case !p.Within(column) && !isBlank(c):
			return fmt.Sprintf("%s is next to the table", place)
		case times(c, "number-rows-spanned") > 1 ||
			c.Name == "covered-table-cell" && peekCell(p.rows[row], column-1).Get("number-columns-spanned") == "":
			return fmt.Sprintf("%s is merged with other cells", place)
		case times(c, matrixRows) == 1 && !p.isPatterned(c, column, row):
			formula.RewriteODF(formulaOf(c), func(r formula.Ref) string {
				if r.Sheet == "" && (r.Top.N == 0 || r.Top.N < r.Bottom.N) {
					why = fmt.Sprintf("%s has its own formula", place)
				}
				return ""
			})
		}
	}
	return why
}

// retainRow empties a row in place of taking it out. Without a reason it keeps the formulas of its columns,
// for the next row that comes.
func (p *patch) retainRow(row int, why string) {
	p.RetainRow(row, why)
	for column := p.Left; column <= p.Right; column++ {
		c := cellAt(p.rows[row], column)
		if p.isFormula(c, column, row) && !p.Columns[column].Key && (why == "" || !p.isPatterned(c, column, row)) {
			invalidateResult(c, workbook.Empty())
			continue
		}
		clearCell(c)
		c.Raw = xmledit.Without(c.Raw, "formula", matrixRows, matrixColumns)
	}
}
