package ods

import (
	"fmt"
	"slices"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// pattern holds the formatting and formulas that a table's rows share, and that a new row gets.
type pattern struct {
	open    []byte // start tag of a row
	columns map[int]columnStyle
}

// columnStyle holds the formatting and formula that a column's cells share.
type columnStyle struct {
	style, validation string
	like              *xmledit.Node // an existing cell, as a model for the value type of numbers and dates

	// formula is the column's formula before rows are inserted or deleted, and row is the row that it was
	// taken from. shape is a text that is equal for all copies of the formula down the column.
	formula, shape string
	row            int
	isArray        bool
}

func shapeOf(text string, row int) string {
	return formula.RewriteODF(text, func(r formula.Ref) string { return r.Shape(row) })
}

// findPattern sets p.pattern, the formatting and formulas that a new row gets, from the last rows of the
// table.
func (p *patch) findPattern() {
	var tags workbook.Votes[string]
	var sample []int
	for row := max(p.Header+1, p.Last-workbook.SampleRows+1); row <= p.Last; row++ {
		tags.Add(string(xmledit.Without(p.rows[row].Raw, "visibility", "xml:id")))
		if hasContent(p.rows[row]) || row == p.Last || p.IsForm { // the rows of a form are blank but for their formulas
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
		if text := formulaOf(c); repeats(c, matrixRows)*repeats(c, matrixColumns) == 1 && formula.Reads(formula.FromODF(text)) {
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

// newRow returns a row with the table's formatting and formulas. number is the row's number on the sheet once
// the table's rows have been inserted and deleted (p.Move).
func (p *patch) newRow(number int) *xmledit.Node {
	r := p.sheet.New("table-row")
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
			invalidateResult(c, workbook.Empty()) // reads as empty, unless the table sets a value
		}
	}
	return r
}

func (p *patch) isPatterned(c *xmledit.Node, column, row int) bool {
	return formulaOf(c) != "" && shapeOf(formulaOf(c), row) == p.pattern.columns[column].shape
}

// chooseRetainedRows decides which deleted rows are kept as empty rows. A row is kept if deleting it would
// leave a reference elsewhere without any cell, if it has content besides the table's cells, or if it is the
// table's last remaining row.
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
	for before := 0; before != len(m.Gone); { // a retained row's formulas may retain further rows
		before = len(m.Gone)
		p.eachReference(func(r, moved formula.Ref, where string) formula.Ref {
			if moved.IsEmpty() && m.IsGone(r.Top.N) {
				p.retainRow(r.Top.N, where+" refers to it")
			}
			return r
		})
	}
}

// extraContent returns the reason why a row must not be deleted from the sheet, such as a picture in the row
// or a cell beside the table. It returns "" if the row has no such content.
func (p *patch) extraContent(row int) (why string) {
	for column, c := range cellsIn(p.rows[row]) {
		place := formula.Cell(column, row)
		switch {
		case slices.ContainsFunc(c.Elements(), func(e *xmledit.Node) bool { return !isParagraph(e) && e.Name != "annotation" }):
			return "it has a picture"
		case !p.Within(column) && !isBlank(c):
			return fmt.Sprintf("%s is next to the table", place)
		case repeats(c, "number-rows-spanned") > 1 ||
			c.Name == "covered-table-cell" && peekCell(p.rows[row], column-1).Get("number-columns-spanned") == "":
			return fmt.Sprintf("%s is merged with other cells", place)
		case repeats(c, matrixRows) == 1 && !p.isPatterned(c, column, row) && formula.ReadsRows(formula.FromODF(formulaOf(c))):
			why = fmt.Sprintf("%s has its own formula", place)
		}
	}
	return why
}

// retainRow empties a row instead of removing it. The argument why is the reason to report to the user. If
// there is no reason, the row keeps its columns' formulas for the next row that is added.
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
