package xlsx

import (
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/table/value"
)

// A formula's cell stores the result from when a spreadsheet last saved the workbook. The result is removed
// when a cell that the formula reads changes; see invalidateResult.

// invalidateResults removes the results of the formulas that read changed cells (p.Touched), directly or
// indirectly.
func (p *patch) invalidateResults() {
	p.touchDependents(p.Touched)
	p.assumeResults()
	p.dropResults(p.Touched.Has, p.MayBeRead)
}

// touchDependents extends the set touched with the formula cells that read a cell in the set, directly or
// indirectly. Charts lose their cached values, except those from other workbooks.
func (s *gridSet) touchDependents(touched formula.CellSet) {
	all := s.dependents()
	if len(all) > 0 {
		s.book.forceRecalculation()
	}
	s.book.removePart(chainPart)
	touched.AddDependents(all)
	for _, name := range s.book.Names("xl/charts/chart") {
		for series := range s.book.Tree(name).All() {
			if f := series.Child("f"); f != nil && !strings.Contains(f.Text(), "[") {
				series.Remove(isChartCache)
			}
		}
	}
}

// dropResults removes the stored results of the formulas that are stale. Only a cell that is read into a
// table keeps its result as an assumed one. Elsewhere that would be a hidden copy of a replaced value.
func (s *gridSet) dropResults(isStale, isRead workbook.CellTest) {
	for _, g := range s.grids {
		for r, c := range g.calculatedCells() {
			v := s.book.content(c)
			isCopy := v.raw != "" && !isRead(g.name, c.column, r.number)
			if v.isAssumed && isCopy || !v.isAssumed && len(c.body) > 0 && isStale(g.name, c.column, r.number) {
				if isCopy {
					v = content{exists: isRead(g.name, 0, 0)} // a total without a result would fail an import of its sheet
				}
				c.invalidateResult(v)
				g.changed = true
				s.book.forceRecalculation()
			}
		}
	}
}

// dependents returns all formulas of the workbook.
func (s *gridSet) dependents() (all []*formula.Dependent) {
	names := s.namedAreas()
	for _, g := range s.grids {
		for r, c := range g.calculatedCells() {
			if c.f == nil {
				continue
			}
			d := &formula.Dependent{Area: formula.Cell(c.column, r.number)}
			if c.f.isArray() {
				d.Area = c.f.area
			}
			d.Area.Sheet = g.name
			formula.Scan(c.f.text, d.Read, func(n formula.Name) { d.ReadName(n, names) })
			if c.f.text == "" { // a data table, whose inputs are unknown
				d.ReadName(formula.Name{}, nil)
			}
			all = append(all, d)
		}
	}
	return all
}

// namedAreas returns the ranges of the workbook's native tables, and of the defined names that are simple
// absolute references, keyed by lower-case name.
func (s *gridSet) namedAreas() map[string]formula.Ref {
	names, seen := map[string]formula.Ref{}, map[string]bool{}
	for e := range s.book.Tree(bookPart).All("definedName") {
		name := strings.ToLower(e.Get("name"))
		var area formula.Ref
		rest := formula.Rewrite(e.Text(), func(r formula.Ref) string {
			area = r
			return ""
		})
		delete(names, name)
		if !seen[name] && strings.Index(rest, "!") == len(rest)-1 && area.Sheet != "" && area.Top.Fixed && area.Left.Fixed {
			names[name] = area
		}
		seen[name] = true // several sheets may define the same name
	}
	for _, g := range s.grids {
		for _, table := range s.book.nativeTables(g.sheet) {
			t := describeTable(table)
			t.Area.Sheet = g.name
			names[strings.ToLower(t.Name)] = t.Area
		}
	}
	return names
}

// assumeResults records the table's value in each formula cell that has no valid result, so that reading the
// cell yields that value. It adds a note for each formula whose inputs are unchanged but whose result differs
// from the table's value, because recalculation will not produce that value.
func (p *patch) assumeResults() {
	var kept workbook.FormulaNotes
	for _, w := range p.Wishes {
		c := p.tableGrid.cell(p.tableGrid.row(w.Row), w.Column, 0)
		read, _ := p.book.readCell(c) // a damaged result differs from the table's value
		v, stale := p.book.content(c), p.Touched.Has(p.tableGrid.name, w.Column, w.Row)
		valid := v.exists && !v.isAssumed && !stale
		if !stale {
			kept.Add(p.ColumnName(w.Column), formula.Cell(w.Column, w.Row), read, valid, w.Enc)
		}
		if !valid {
			c.invalidateResult(p.book.assumedResult(w.Enc, c.style()))
		}
	}
	p.Overruled = kept.Notes()
}

// assumedResult returns the result to store in a formula cell whose calculated result is missing or outdated,
// so that reading the cell yields the encoded value enc. style is the cell's style.
func (b *document) assumedResult(enc []byte, style int) content {
	switch plain := string(value.AppendPlain(nil, enc)); {
	case workbook.IsNothing(enc):
		return content{exists: true}
	case workbook.AsNumber(enc) != "":
		return content{kind: "n", raw: plain, exists: true}
	case value.KindOf(enc) == value.KindBool:
		return content{kind: "b", raw: plain, exists: true}
	case b.styleAt(style).moment != noMoment:
		if m, ok := workbook.AsMoment(enc); ok && m.Type != value.TypeTime {
			return content{kind: "d", raw: plain, exists: true}
		}
		fallthrough
	default:
		return content{kind: "inlineStr", raw: plain, exists: true}
	}
}

// forceRecalculation makes spreadsheets recalculate all formulas when they open the workbook.
func (b *document) forceRecalculation() {
	top := b.Tree(bookPart).Find("workbook")
	if top == nil {
		return
	}
	if settings := top.Ensure("calcPr", bookOrder()); !isTrue(settings.Get("fullCalcOnLoad")) {
		settings.Set("fullCalcOnLoad", "true") // "1" would match XlsxWriter; see zeroIsPlaceholder
	}
}
