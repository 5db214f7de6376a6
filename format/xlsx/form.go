package xlsx

import (
	"slices"
	"strconv"
	"strings"

	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/table/value"
)

// Strip implements workbook.Book.
func (b *document) Strip(tables []workbook.Placement) (workbook.Form, error) {
	d := b.newDigester(tables)
	d.addUnshared()
	for _, t := range d.tables {
		t.findPattern()
		t.maskLinks()
		t.dropValues(t.gap)
		t.dropFilters()
	}
	d.dropAllResults()
	d.dropCopies()
	form := d.digest()
	d.dropUnusedTexts()
	d.store()
	return form, b.Err()
}

// dropValues clears the table's cells. It saves in gap how each cell stored its value; see [workbook.Trait].
func (p *patch) dropValues(gap *workbook.Gap) {
	gap.Traits, gap.Numbers = workbook.Traits{}, map[int]bool{}
	for column, c := range p.Columns {
		if c.Type == value.TypeText && p.pattern.columns[column].hasNumbers {
			gap.Numbers[column] = true
		}
	}
	for _, number := range gap.Rows {
		r := p.tableGrid.row(number)
		for i := range r.cells {
			c := &r.cells[i]
			if _, isTable := p.Columns[c.column]; isTable && !c.isFormula() && !c.isBlank() {
				if t, ok := p.traitOf(c); ok {
					gap.Traits.Set(c.column, number, t)
				}
				*c = newCell(p.tableGrid.prefix, c.column, c.style())
				if c.style() == 0 {
					c.open = nil
				}
			}
		}
		r.cells = slices.DeleteFunc(r.cells, func(c cell) bool { return c.open == nil })
		p.tableGrid.pack(r)
	}
}

// dropAllResults removes the stored results of all formulas, except in the tables' header cells.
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

// dropFilters removes the filter criteria and sort state from the table's sheet, and unhides the filtered
// rows.
func (p *patch) dropFilters() {
	filtered := false
	for _, root := range append(p.book.nativeTables(p.tableGrid.sheet), p.tableGrid.root) {
		root.Remove(func(e *xmledit.Node, _ bool) bool {
			filtered = filtered || e.Name == "filterColumn"
			return e.Name == "filterColumn" || e.Name == "sortState"
		})
	}
	if !filtered {
		return
	}
	for _, r := range p.tableGrid.between(p.Header+1, p.Last) {
		r.open, p.tableGrid.changed = xmledit.Without(r.open, "hidden"), true
	}
	if e := p.tableGrid.root.Find("sheetPr"); e != nil {
		e.Raw = xmledit.Without(e.Raw, "filterMode")
	}
}

// dropUnusedTexts removes the shared strings that no cell refers to, and renumbers the rest.
func (s *gridSet) dropUnusedTexts() {
	b := s.book
	if b.File(textsPart) == nil {
		return
	}
	places := map[int]int{} // new index of each string, by its old index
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

	texts := make([][]byte, len(used))
	b.eachText(func(n int, open, inner []byte) {
		if at, ok := places[n]; ok {
			texts[at] = xmledit.AppendElement(nil, open, inner)
		}
	})
	all := b.Part(textsPart)
	if top, ok := xmledit.Next(all, 0); ok {
		open := xmledit.Without(all[top.From:top.To], "count", "uniqueCount")
		b.Put(textsPart, xmledit.AppendElement([]byte(xmlHead), open, texts...))
	}
}

// DropCopies implements workbook.Book.
func (b *document) DropCopies(keepsResult workbook.CellTest) {
	s := b.readGrids()
	s.dropResults(func(sheet string, column, row int) bool { return !keepsResult(sheet, column, row) }, keepsResult)
	s.dropCopies()
	s.dropUnusedTexts()
	s.store()
}

// dropCopies removes the cached values of charts, the preview image and the calculation chain.
func (s *gridSet) dropCopies() {
	b := s.book
	for _, name := range b.Names("xl/charts/chart") {
		b.Tree(name).Remove(isChartCache)
	}
	for _, name := range b.Names("docProps/thumbnail") {
		b.removePart(name)
	}
	b.removePart(chainPart)
}

func isChartCache(e *xmledit.Node, _ bool) bool {
	return slices.Contains([]string{"numCache", "strCache", "multiLvlStrCache", "dlblRangeCache"}, e.Name)
}
