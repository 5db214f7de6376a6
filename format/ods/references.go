package ods

import (
	"fmt"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/xmledit"
)

// charts returns the content trees of the spreadsheet's charts.
func (b *document) charts() (all []*xmledit.Node) {
	for _, name := range b.Names("") {
		if strings.HasSuffix(name, "/"+contentPart) && b.Tree(name).Find("chart") != nil {
			all = append(all, b.Tree(name))
		}
	}
	return all
}

// updateAttribute replaces an attribute's value with the result of fn, if the element has the attribute.
func updateAttribute(e *xmledit.Node, attribute string, fn func(string) string) {
	if text := e.Get(attribute); text != "" {
		e.Set(attribute, fn(text))
	}
}

// eachReference replaces each reference to the table's sheet with the result of fn. It visits the formulas of
// cells that are not deleted, the named ranges and the charts. fn also receives the reference as it would be
// after the move, and a description of its location.
func (p *patch) eachReference(fn func(r, moved formula.Ref, where string) formula.Ref) {
	m := &p.Move
	following := func(on string, copiedTo int, where string) func(formula.Ref) string {
		return func(r formula.Ref) string {
			if !m.Concerns(r, on) {
				return r.String()
			}
			return fn(r, m.Ref(r, on, copiedTo), where).String()
		}
	}

	for _, c := range formulasIn(p.sheets) {
		column, row, copiedTo := c.area.Left.N, c.area.Top.N, 0
		inRow := c.area.Sheet == p.SheetName && m.Holds(row) && !c.spansRows()
		if inRow && m.IsGone(row) {
			continue
		}
		if inRow && p.isPatterned(c.Node, column, row) {
			copiedTo = row
		}
		where := fmt.Sprintf("the formula in %s of sheet %q", formula.Cell(column, row), c.area.Sheet)
		updateAttribute(c.Node, "formula", func(text string) string { return formula.RewriteODF(text, following(c.area.Sheet, copiedTo, where)) })
	}
	for e := range p.root.All("named-range", "named-expression") {
		follow := following("", 0, "the name "+e.Get("name"))
		updateAttribute(e, "cell-range-address", func(text string) string { return formula.RewriteAddresses(text, follow) })
		updateAttribute(e, "expression", func(text string) string { return formula.RewriteODF(text, follow) })
	}
	for _, chart := range p.book.charts() {
		for e := range chart.All() {
			for _, name := range []string{"cell-range-address", "values-cell-range-address", "label-cell-address"} {
				updateAttribute(e, name, func(text string) string { return formula.RewriteAddresses(text, following("", 0, "a chart")) })
			}
		}
	}
}

// updateReferences updates everything in the spreadsheet that refers to rows that move. It does not move the
// rows themselves.
func (p *patch) updateReferences() {
	m := &p.Move
	p.eachReference(func(_, moved formula.Ref, _ string) formula.Ref { return moved })

	areas := func(text string) string {
		return formula.RewriteAddresses(text, func(r formula.Ref) string { return m.Area(r, true).String() })
	}
	p.root.Remove(func(e *xmledit.Node, emptied bool) bool {
		if e.Name == "table-cell" || e.Name == "table-row" || isParagraph(e) {
			return false
		}
		for _, name := range []string{"print-ranges", "notify-on-update-of-ranges"} {
			updateAttribute(e, name, areas)
		}
		switch e.Name {
		case "source-cell-range":
			updateAttribute(e, "cell-range-address", areas)
		case "conditional-format", "database-range", "data-pilot-table":
			before := e.Get("target-range-address")
			updateAttribute(e, "target-range-address", areas)
			return before != "" && e.Get("target-range-address") == ""
		case "condition", "content-validation", "map":
			p.updateRule(e)
		}
		return emptied && e.Name == "conditional-formats"
	})

	// A drawing is stored inside the cell in which it begins, and an attribute holds the address of the cell
	// in which it ends. Move that address along with the drawing's row.
	for row, r := range rowsIn(p.sheet) {
		for e := range r.All() {
			updateAttribute(e, "end-cell-address", func(text string) string {
				return formula.RewriteAddresses(text, func(end formula.Ref) string {
					end.Top.N = max(1, end.Top.N+m.Row(row)-row)
					end.Bottom = end.Top
					return end.String()
				})
			})
		}
	}
}

// updateRule updates the references in the formula of a conditional format or a validation. The formula is
// relative to the rule's base cell, so only its absolute references move.
func (p *patch) updateRule(e *xmledit.Node) {
	on := ""
	for _, r := range parseAddresses(e.Get("base-cell-address")) {
		on = r.Sheet
	}
	for _, name := range []string{"condition", "value"} {
		updateAttribute(e, name, func(text string) string {
			return formula.RewriteODF(text, func(r formula.Ref) string {
				r = p.Move.Carry(r, on, 0, 0)
				if r.IsEmpty() {
					r.Bottom.N = r.Top.N
				}
				return r.String()
			})
		})
	}
}

// moveArrays resizes the array formulas. If an array's first row is deleted, its formula moves to the next
// remaining row.
func (p *patch) moveArrays() {
	m := &p.Move
	for _, a := range p.arrays {
		area, c := m.Area(a.area, a.spansRows()), a.Node
		if !a.spansRows() || area.IsEmpty() {
			continue
		}
		heir := a.area.Top.N
		for m.IsGone(heir) {
			heir++
		}
		if heir != a.area.Top.N {
			if heir > m.Last { // only new rows remain, and they get plain values
				continue
			}
			c = cellAt(p.rows[heir], a.area.Left.N)
			c.Set("table:formula", formulaOf(a.Node))
			c.Set("table:"+matrixColumns, a.Get(matrixColumns))
		}
		c.Set("table:"+matrixRows, strconv.Itoa(area.Bottom.N-area.Top.N+1))
	}
}
