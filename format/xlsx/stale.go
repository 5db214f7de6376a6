package xlsx

import (
	"strings"

	"aergo/format/formula"
	sheets "aergo/format/workbook"
	"aergo/table/value"
)

// A formula's cell holds what it came to when a spreadsheet last saved the workbook. That is taken out where
// a cell has changed which the formula reads: see invalidateResult.

// invalidateResults takes out the results of formulas that read cells which are touched, and of those that
// read these.
func (p *patch) invalidateResults() {
	p.touchDependents(p.Touched)
	p.assumeResults()
	p.dropResults(p.Touched)
}

// touchDependents adds the formulas that read touched cells, directly or not.
func (s *gridSet) touchDependents(touched formula.CellSet) {
	all := s.dependents()
	if len(all) > 0 {
		s.book.forceRecalculation()
	}
	s.book.removePart(chainPart)
	touched.AddDependents(all)
}

// dropResults takes out the results of the touched formulas.
func (s *gridSet) dropResults(touched formula.CellSet) {
	for _, g := range s.grids {
		for r, c := range g.calculatedCells() {
			if v := s.book.content(c); touched.Has(g.name, c.column, r.number) && !v.remembered && len(c.body) > 0 {
				c.invalidateResult(v)
				g.changed = true
			}
		}
	}
}

// dependents returns all formulas of the workbook.
func (s *gridSet) dependents() (all []*formula.Dependent) {
	names := s.names()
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
			if c.f.text == "" { // a data table, which does not say what it reads
				d.ReadName(formula.Name{}, nil)
			}
			all = append(all, d)
		}
	}
	return all
}

// names returns the cells of the workbook's own tables, and of the names that plainly stand for some, by
// their names in small letters.
func (s *gridSet) names() map[string]formula.Ref {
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
		seen[name] = true // sheets may have names of their own that are alike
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

// assumeResults has formulas without a valid result read as the table's values. It names those that are not
// changed by what they read: there the table has a value that the formula will not come to.
func (p *patch) assumeResults() {
	var kept sheets.FormulaNotes
	for _, w := range p.Wishes {
		c := p.own.cell(p.own.row(w.Row), w.Column, 0)
		read, _ := p.book.readCell(c) // a result that is damaged is not the table's
		v, stale := p.book.content(c), p.Touched.Has(p.own.name, w.Column, w.Row)
		valid := v.there && !v.remembered && !stale
		if !stale {
			kept.Add(p.ColumnName(w.Column), formula.Cell(w.Column, w.Row), read, valid, w.Enc)
		}
		if !valid {
			c.invalidateResult(p.book.assumedResult(w.Enc, c.style()))
		}
	}
	p.Notes = append(p.Notes, kept.Notes()...)
}

// assumedResult returns how a formula's cell of a style is read as a value.
func (b *document) assumedResult(enc []byte, style int) content {
	switch plain := string(value.AppendPlain(nil, enc)); {
	case sheets.IsNothing(enc):
		return content{there: true}
	case sheets.AsNumber(enc) != "":
		return content{kind: "n", raw: plain, there: true}
	case value.KindOf(enc) == value.KindBool:
		return content{kind: "b", raw: plain, there: true}
	case b.styleAt(style).moment != noMoment:
		if m, ok := sheets.AsMoment(enc); ok && m.Type != value.TypeTime {
			return content{kind: "d", raw: plain, there: true}
		}
		fallthrough
	default:
		return content{kind: "inlineStr", raw: plain, there: true}
	}
}

// forceRecalculation has spreadsheets calculate all formulas when they open the workbook.
func (b *document) forceRecalculation() {
	top := b.Tree(bookPart).Find("workbook")
	if top == nil {
		return
	}
	if settings := top.Ensure("calcPr", bookOrder()); !isTrue(settings.Get("fullCalcOnLoad")) {
		settings.Set("fullCalcOnLoad", "true") // not 1, with which a result of 0 may be none: see zeroIsNone
	}
}
