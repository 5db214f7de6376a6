package xlsx

import (
	"fmt"
	"slices"

	"aergo/format/formula"
)

// chooseRetainedRows decides which deleted rows are cleared instead of removed. A row is retained if a
// formula elsewhere would lose its reference, if the row has its own formula over other rows, if it has a
// picture, or if the table would have no rows left.
func (p *patch) chooseRetainedRows() {
	m := &p.Move
	if len(m.Gone) == 0 {
		return
	}
	if m.NewLast() == m.Header {
		p.retainRow(m.Gone[0], "")
	}
	for _, row := range slices.Clone(m.Gone) {
		if why := p.describeOwnFormula(row); why != "" {
			p.retainRow(row, why)
		}
	}
	for _, anchor := range p.anchors() {
		top, bottom, column := anchorRow(anchor, "from"), anchorRow(anchor, "to"), intText(anchor.Find("from").Find("col"))+1
		if anchor.Find("pic") != nil && bottom <= top+1 && column >= p.Left-1 && column <= p.Right+1 && m.IsGone(top) {
			p.retainRow(top, "it has a picture")
		}
	}

	// Repeat, because the formulas in a retained row may refer to other deleted rows.
	for before := 0; before != len(m.Gone); {
		before = len(m.Gone)
		p.eachFormula(func(text string, at formulaLocation) string {
			for _, r := range formula.Refs(text) {
				if m.Concerns(r, at.sheet) && m.IsGone(r.Top.N) && m.Ref(r, at.sheet, at.copiedTo).IsEmpty() {
					p.retainRow(r.Top.N, at.String()+" refers to it")
				}
			}
			return text
		})
	}
}

// describeOwnFormula looks in a row for a formula that reads a range of rows and is not the common formula of
// its column. If there is such a formula, it returns a message that names the formula's cell, as the reason
// to clear the row instead of removing it. Otherwise it returns "".
func (p *patch) describeOwnFormula(number int) (why string) {
	for _, c := range p.tableGrid.peek(p.tableGrid.find(number)) {
		if c.f != nil && p.Move.Moves(c.column) && !c.f.spansRows() && !p.isPatterned(&c, number) && formula.ReadsRows(c.f.text) {
			why = fmt.Sprintf("%s has its own formula", formula.Cell(c.column, number))
		}
	}
	return why
}

func (p *patch) isPatterned(c *cell, row int) bool {
	return c.f != nil && formula.Shape(c.f.text, row) == p.pattern.columns[c.column].shape
}

// retainRow clears a row instead of removing it. The argument why is the reason for keeping the row. If why
// is empty, the row keeps the formulas of its columns, ready for the next row that is added.
func (p *patch) retainRow(number int, why string) {
	p.RetainRow(number, why)
	r := p.tableGrid.row(number)
	for i := range r.cells {
		switch c := &r.cells[i]; {
		case !p.Move.Moves(c.column):
		case c.isFormula() && !p.Columns[c.column].Key && (why == "" || !p.isPatterned(c, number)):
			c.invalidateResult(content{exists: true})
		default:
			*c = newCell(p.tableGrid.prefix, c.column, c.style())
		}
	}
}
