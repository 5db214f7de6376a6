package xlsx

import (
	"fmt"
	"slices"
	"strings"

	"aergo/contract/table/format/formula"
	"aergo/contract/table/format/sheets"
	"aergo/contract/value"
)

// A formula's cell holds what it came to when a spreadsheet last saved the workbook. That is taken out where a
// cell has changed which the formula reads: see remember.

// touched are cells whose values are others than before: by sheet, in small letters, and column, their rows.
type touched map[string]map[int]map[int]bool

func (t touched) add(sheet string, column, row int) {
	if t == nil {
		return
	}
	sheet = strings.ToLower(sheet)
	if t[sheet] == nil {
		t[sheet] = map[int]map[int]bool{}
	}
	if t[sheet][column] == nil {
		t[sheet][column] = map[int]bool{}
	}
	t[sheet][column][row] = true
}

// meets says whether one of the cells lies in an area.
func (t touched) meets(a formula.Ref) bool {
	for column, rows := range t[strings.ToLower(a.Sheet)] {
		if !a.HasColumn(column) {
			continue
		}
		if a.Top.N > 0 && a.Bottom.N-a.Top.N < len(rows) {
			for row := a.Top.N; row <= a.Bottom.N; row++ {
				if rows[row] {
					return true
				}
			}
			continue
		}
		for row := range rows {
			if a.HasRow(row) {
				return true
			}
		}
	}
	return false
}

// dependent is a formula with what it reads.
type dependent struct {
	grid     *grid
	area     formula.Ref // that it calculates
	isArray  bool
	reads    []formula.Ref
	anything bool // what it reads is not known
}

// maxPasses is how often formulas that read each other are gone through before all count as stale.
const maxPasses = 50

// forget takes out the results of formulas that read cells which are touched, and of those that read these.
func (p *patch) forget() {
	all := p.dependents()
	if len(all) > 0 {
		p.book.calculate()
	}
	for pass, before := 0, 0; len(p.touched) > 0 && before != len(all); pass++ {
		before = len(all)
		all = slices.DeleteFunc(all, func(d *dependent) bool {
			if pass < maxPasses && !d.anything && !slices.ContainsFunc(d.reads, p.touched.meets) {
				return false
			}
			p.touchArea(d)
			return true
		})
	}

	p.grant()
	for _, g := range p.grids {
		stale := p.touched[strings.ToLower(g.name)]
		for r, c := range g.calculated() {
			if v := p.book.content(c); stale[c.column][r.number] && !v.remembered && len(c.body) > 0 {
				c.remember(v)
				g.changed = true
			}
		}
	}
}

// touchArea marks the cells that a formula calculates.
func (p *patch) touchArea(d *dependent) {
	p.touched.add(d.grid.name, d.area.Left.N, d.area.Top.N)
	for _, r := range d.grid.between(d.area.Top.N, d.area.Bottom.N) {
		for i := 0; i < len(r.cells) && d.isArray; i++ {
			if d.area.HasColumn(r.cells[i].column) {
				p.touched.add(d.grid.name, r.cells[i].column, r.number)
			}
		}
	}
}

// dependents returns all formulas of the workbook.
func (p *patch) dependents() (all []*dependent) {
	names := p.names()
	for _, g := range p.grids {
		for r, c := range g.calculated() {
			if c.f == nil {
				continue
			}
			d := &dependent{grid: g, area: formula.Cell(c.column, r.number), isArray: c.f.isArray(), anything: c.f.text == ""}
			if d.isArray {
				d.area = c.f.area
			}
			formula.Scan(c.f.text, func(r formula.Ref) string {
				if r.Sheet == "" {
					r.Sheet = g.name
				}
				d.reads = append(d.reads, r)
				return ""
			}, func(n formula.Name) { d.readName(n, names) })
			all = append(all, d)
		}
	}
	return all
}

// readName notes what a word of the formula reads.
func (d *dependent) readName(n formula.Name, names map[string]formula.Ref) {
	word := strings.ToLower(n.Text)
	area, known := names[word]
	switch {
	case n.IsCall:
		d.anything = d.anything || word == "offset" || word == "indirect" || word == "row"
	case word == "true" || word == "false":
	case !known:
		d.anything = true
	case strings.Contains(n.Parts, "[#This Row]"):
		area.Top, area.Bottom = d.area.Top, d.area.Bottom
		d.reads = append(d.reads, area)
	default:
		d.reads = append(d.reads, area)
	}
}

// names returns the cells of the workbook's own tables, and of the names that plainly stand for some, by their
// names in small letters.
func (p *patch) names() map[string]formula.Ref {
	names, seen := map[string]formula.Ref{}, map[string]bool{}
	for e := range p.book.tree(bookPart).All("definedName") {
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
	for _, g := range p.grids {
		for _, table := range p.book.ownTables(g.sheet) {
			t := describe(table)
			t.Area.Sheet = g.name
			names[strings.ToLower(t.Name)] = t.Area
		}
	}
	return names
}

// wish is a value that the table has for a cell with a formula.
type wish struct {
	column, row int
	enc         []byte
}

// grant has formulas without a valid result read as the table's values. It names those that are not changed by
// what they read: there the table has a value that the formula will not come to.
func (p *patch) grant() {
	stale := p.touched[strings.ToLower(p.own.name)]
	var kept sheets.Kept
	for _, w := range p.wishes {
		c := p.own.cell(p.own.row(w.row), w.column, 0)
		read, err := p.book.read(c)
		v := p.book.content(c)
		valid := v.there && !v.remembered && !stale[w.column][w.row]
		if !stale[w.column][w.row] && !read.NoResult && (err != nil || !read.Holds(w.enc)) {
			note := fmt.Sprintf("%s keeps its formula", formula.Cell(w.column, w.row))
			if valid {
				note += fmt.Sprintf(", whose result is %q", read.Text)
			}
			kept.Add(p.ColumnName(w.column), fmt.Sprintf("%s; the table has %q", note, value.AppendPlain(nil, w.enc)))
		}
		if !valid {
			c.remember(p.book.remembered(w.enc, c.style()))
		}
	}
	p.notes = append(p.notes, kept.Notes()...)
}

// remembered returns how a formula's cell of a style is read as a value.
func (b *book) remembered(enc []byte, style int) content {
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

// calculate has spreadsheets calculate all formulas when they open the workbook, and in an order of their own.
func (b *book) calculate() {
	top := b.tree(bookPart).Find("workbook")
	settings := top.Find("calcPr")
	if settings == nil && top != nil {
		at := 0
		for i, e := range top.Children {
			if slices.Contains([]string{"sheets", "functionGroups", "externalReferences", "definedNames"}, e.Name) {
				at = i + 1
			}
		}
		settings = top.New("calcPr")
		top.Children = slices.Insert(top.Children, at, settings)
	}
	if settings != nil && !isTrue(settings.Get("fullCalcOnLoad")) {
		settings.Set("fullCalcOnLoad", "true") // not 1, with which a result of 0 may be none: see zeroIsNone
	}
	b.leaveOut("xl/calcChain.xml")
}
