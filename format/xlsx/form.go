package xlsx

import (
	"slices"
	"strconv"
	"strings"

	sheets "aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/table/value"
)

// Strip implements workbook.Book.
func (b *document) Strip(e *sheets.Edits, gap *sheets.Gap) (sheets.Form, error) {
	p := b.newPatch(e)
	p.findPattern()
	p.rewriteLinks(p.Header+1, p.Last, func(text string, values map[int]string) (string, bool) {
		return sheets.MaskLink(text, values), true
	})
	p.dropValues(gap)
	p.dropFilters()
	form := p.digest(gap)
	p.dropTexts()
	p.dropCopies()
	for _, g := range p.grids {
		g.store()
	}
	return form, nil
}

// dropValues empties the table's cells, whose traits go into the gap, and takes the results out of all
// formulas but those that name columns.
func (p *patch) dropValues(gap *sheets.Gap) {
	gap.Traits, gap.Numbers = sheets.Traits{}, map[int]bool{}
	for column, c := range p.Columns {
		if c.Type == value.TypeText && p.pattern.column(column).hasNumbers {
			gap.Numbers[column] = true
		}
	}
	for _, number := range gap.Rows {
		r := p.own.row(number)
		for i := range r.cells {
			c := &r.cells[i]
			if _, isTable := p.Columns[c.column]; isTable && !c.isFormula() && !c.isBlank() {
				if t, ok := p.traitOf(c); ok {
					gap.Traits.Set(c.column, number, t)
				}
				*c = newCell(p.own.prefix, c.column, c.style())
				if c.style() == 0 {
					c.open = nil
				}
			}
		}
		r.cells = slices.DeleteFunc(r.cells, func(c cell) bool { return c.open == nil })
		p.own.pack(r)
	}
	for _, g := range p.grids {
		for r, c := range g.calculatedCells() {
			if g != p.own || r.number != p.Header || !p.Within(c.column) {
				c.invalidateResult(content{})
				g.changed = true
			}
		}
	}
}

// dropFilters has the filters of the table's sheet show all rows.
func (p *patch) dropFilters() {
	filtered := false
	for _, root := range append(p.book.nativeTables(p.own.sheet), p.own.root) {
		root.Remove(func(e *xmledit.Node, _ bool) bool {
			filtered = filtered || e.Name == "filterColumn"
			return e.Name == "filterColumn" || e.Name == "sortState"
		})
	}
	if !filtered {
		return
	}
	for _, r := range p.own.between(p.Header+1, p.Last) {
		r.open, p.own.changed = xmledit.Without(r.open, "hidden"), true
	}
	if e := p.own.root.Find("sheetPr"); e != nil {
		e.Raw = xmledit.Without(e.Raw, "filterMode")
	}
}

// dropTexts leaves the workbook the texts that cells still refer to.
func (p *patch) dropTexts() {
	b := p.book
	if b.File(textsPart) == nil {
		return
	}
	places := map[int]int{} // of texts in the new list, by those in the old one
	var used []int
	for _, g := range p.grids {
		for _, r := range g.rows {
			if !slices.ContainsFunc(g.peek(r), func(c cell) bool { return b.content(&c).kind == "s" }) {
				continue
			}
			for i := range g.cells(r) {
				c := &r.cells[i]
				old, err := strconv.Atoi(strings.TrimSpace(b.content(c).raw))
				if b.content(c).kind != "s" || err != nil {
					continue
				}
				if _, ok := places[old]; !ok {
					places[old], used = len(used), append(used, old)
				}
				c.body = []byte("<" + g.prefix + "v>" + strconv.Itoa(places[old]) + "</" + g.prefix + "v>")
			}
			g.pack(r)
			g.changed = true
		}
	}

	texts, n := make([][]byte, len(used)), 0
	b.Fail(b.Elements(textsPart, "si", func(open, inner []byte) (bool, error) {
		if at, ok := places[n]; ok {
			texts[at] = xmledit.AppendElement(nil, open, inner)
		}
		n++
		return true, nil
	}))
	all := b.Part(textsPart)
	if top, ok := xmledit.Next(all, 0); ok {
		open := xmledit.Without(all[top.From:top.To], "count", "uniqueCount")
		b.Put(textsPart, xmledit.AppendElement([]byte(xmlHead), open, texts...))
	}
}

// dropCopies takes out what charts and the preview show.
func (p *patch) dropCopies() {
	b := p.book
	for _, name := range b.Names("xl/charts/chart") {
		b.Tree(name).Remove(func(e *xmledit.Node, _ bool) bool {
			return slices.Contains([]string{"numCache", "strCache", "multiLvlStrCache", "dlblRangeCache"}, e.Name)
		})
	}
	for _, name := range b.Names("docProps/thumbnail") {
		b.removePart(name)
	}
	b.removePart(chainPart)
}
