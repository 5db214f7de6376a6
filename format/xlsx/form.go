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
func (b *document) Strip(tables []sheets.Placement) (sheets.Form, error) {
	d := b.newDigester(tables)
	for _, t := range d.tables {
		t.findPattern()
		t.maskLinks()
		t.dropValues(t.gap)
		t.dropFilters()
	}
	d.dropAllResults()
	d.dropCopies()
	form := d.digest()
	d.dropTexts()
	d.store()
	return form, b.Err()
}

// dropValues empties the table's cells, whose traits go into the gap.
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
}

// dropAllResults takes the results out of all formulas but those that name columns.
func (d *digester) dropAllResults() {
	for _, g := range d.grids {
		for r, c := range g.calculatedCells() {
			if !d.IsHeading(g.name, c.column, r.number) {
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
func (s *gridSet) dropTexts() {
	b := s.book
	if b.File(textsPart) == nil {
		return
	}
	places := map[int]int{} // of texts in the new list, by those in the old one
	var used []int
	for _, g := range s.grids {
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

// DropCopies implements workbook.Book.
func (b *document) DropCopies() {
	s := b.readGrids()
	s.dropCopies()
	s.dropTexts()
	s.store()
}

// dropCopies takes out what charts and the preview show.
func (s *gridSet) dropCopies() {
	b := s.book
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
