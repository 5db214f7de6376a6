package xlsx

import (
	"fmt"
	"slices"

	"aergo/format/formula"
)

// chooseRetainedRows decides which of the rows that go stay as empty ones: a row without which a formula
// elsewhere would have nothing to read, one with a formula of its own over other rows, one with a picture,
// and a table's only row.
func (p *patch) chooseRetainedRows() {
	m := &p.Move
	if len(m.Gone) == 0 {
		return
	}
	if m.NewLast() == m.Header {
		p.retainRow(m.Gone[0], "")
	}
	for _, row := range slices.Clone(m.Gone) {
		if why := p.ownFormula(row); why != "" {
			p.retainRow(row, why)
		}
	}
	for _, anchor := range p.anchors() {
		top, bottom, column := anchorRow(anchor, "from"), anchorRow(anchor, "to"), number(anchor.Find("from").Find("col"))+1
		if anchor.Find("pic") != nil && bottom <= top+1 && column >= p.Left-1 && column <= p.Right+1 && m.IsGone(top) {
			p.retainRow(top, "it has a picture")
		}
	}

	// The formulas of a row that stays count as well.
	for before := 0; before != len(m.Gone); {
		before = len(m.Gone)
		p.eachFormula(func(text string, at formulaLocation) string {
			formula.Rewrite(text, func(r formula.Ref) string {
				if m.Concerns(r, at.sheet) && m.IsGone(r.Top.N) && m.Ref(r, at.sheet, at.copiedTo).IsEmpty() {
					p.retainRow(r.Top.N, at.String()+" refers to it")
				}
				return ""
			})
			return text
		})
	}
}

// ownFormula names a formula in a row that reads a range of other rows, and is not that of its column.
func (p *patch) ownFormula(number int) (why string) {
	for _, c := range p.own.peek(p.own.find(number)) {
		if c.f == nil || !p.Move.Moves(c.column) || c.f.spansRows() || p.isPatterned(&c, number) {
			continue
		}
		formula.Rewrite(c.f.text, func(r formula.Ref) string {
			if r.Sheet == "" && (r.Top.N == 0 || r.Top.N < r.Bottom.N) {
				why = fmt.Sprintf("%s has its own formula", formula.Cell(c.column, number))
			}
			return ""
		})
	}
	return why
}

func (p *patch) isPatterned(c *cell, row int) bool {
	return c.f != nil && formula.Shape(c.f.text, row) == p.pattern.column(c.column).shape
}

// retainRow empties a row in place of taking it out. Without a reason it keeps the formulas of its columns,
// for the next row that comes.
func (p *patch) retainRow(number int, why string) {
	p.RetainRow(number, why)
	r := p.own.row(number)
	for i := range r.cells {
		switch c := &r.cells[i]; {
		case !p.Move.Moves(c.column):
		case c.isFormula() && !p.Columns[c.column].Key && (why == "" || !p.isPatterned(c, number)):
			c.invalidateResult(content{there: true})
		default:
			*c = newCell(p.own.prefix, c.column, c.style())
		}
	}
}
