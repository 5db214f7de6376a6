package xlsx

import (
	"strings"

	"aergo/format/formula"
	sheets "aergo/format/workbook"
	"aergo/format/xmledit"
)

// linkTargets returns the relationships that hold the addresses of a sheet's links, by their ids.
func (g *grid) linkTargets() map[string]*xmledit.Node {
	targets := map[string]*xmledit.Node{}
	for e := range g.book.Tree(linksOf(g.file)).All("Relationship") {
		if strings.HasSuffix(e.Get("Type"), "/hyperlink") {
			targets[e.Get("Id")] = e
		}
	}
	return targets
}

// rewriteLinks passes the texts of each link in some rows of the table through fn, together with the values
// of its row. A link goes if fn returns false, and so do addresses that no link uses.
func (p *patch) rewriteLinks(first, last int, fn func(text string, values map[int]string) (string, bool)) {
	targets, used := p.own.linkTargets(), map[string]bool{}
	p.own.root.Remove(func(e *xmledit.Node, emptied bool) bool {
		if e.Name != "hyperlink" {
			return emptied && e.Name == "hyperlinks"
		}
		at, _ := formula.Parse(e.Get("ref"))
		if at.Top.N >= first && at.Top.N <= last && p.Within(at.Left.N) {
			values := p.valuesIn(at.Top.N)
			for attribute, owner := range map[string]*xmledit.Node{"Target": targets[e.Get("id")], "display": e, "tooltip": e} {
				text, ok := fn(owner.Get(attribute), values)
				if !ok {
					return true
				}
				if text != "" {
					owner.Set(attribute, text)
				}
			}
		}
		used[e.Get("id")] = true
		return false
	})
	p.book.Tree(linksOf(p.own.file)).Remove(func(e *xmledit.Node, _ bool) bool {
		return targets[e.Get("Id")] == e && !used[e.Get("Id")]
	})
}

// maskLinks takes the values of the table's rows out of their links.
func (p *patch) maskLinks() {
	p.rewriteLinks(p.Header+1, p.Last, func(text string, values map[int]string) (string, bool) {
		return sheets.MaskLink(text, values), true
	})
}

// valuesIn returns the texts of the table's cells in a row, by column.
func (p *patch) valuesIn(number int) map[int]string {
	values := map[int]string{}
	for _, c := range p.own.peek(p.own.find(number)) {
		if _, isTable := p.Columns[c.column]; isTable {
			read, _ := p.book.readCell(&c) // a damaged cell has no text
			values[c.column] = read.Text
		}
	}
	return values
}

// addLinks adds where the links of a sheet lead.
func (d *digester) addLinks(g *grid) {
	targets := g.linkTargets()
	for e := range g.root.All("hyperlink") {
		area, _ := formula.Parse(e.Get("ref"))
		text := targets[e.Get("id")].Get("Target")
		gist := strings.TrimSuffix(text, "/") // which some programs add
		if place := e.Get("location"); place != "" {
			text, gist = text+"#"+place, text+"#"+d.FormulaGist(place, g.name, 0)
		}
		if at, ok := d.AddressOf(g.name, area.Left.N, area.Top.N, sheets.Link); ok && !area.IsRange && at.Column > 0 {
			d.Detail(at, text, gist)
		} else {
			d.Look(g.name, sheets.Links, sheets.Formula(d.Ref(area, g.name, 0)), gist)
		}
	}
}

// setLink replaces the link of a cell. It returns false if text refers to a value that the row no longer has.
func (d *digester) setLink(g *grid, a sheets.Address, text string) (ok bool) {
	if a.Key != "" {
		if text, ok = sheets.UnmaskLink(text, d.tableIn(g).valuesIn(a.Row)); !ok {
			return false
		}
	}
	place := formula.Cell(a.Column, a.Row).String()
	g.removeLink(place)
	if text == "" {
		return true
	}

	list := g.element("hyperlinks")
	link := list.New("hyperlink", "ref", place)
	target, location, _ := strings.Cut(text, "#")
	if location != "" {
		link.Set("location", location)
	}
	if target != "" {
		link.Set("xmlns:r", linkSpace)
		link.Set("r:id", g.book.addLink(g.file, "", linkSpace+"/hyperlink", target, true))
	}
	list.Add(link)
	return true
}

// removeLink removes the link of a cell, and its address unless another link has that.
func (g *grid) removeLink(place string) {
	gone, used := map[string]bool{}, map[string]bool{}
	g.root.Remove(func(e *xmledit.Node, emptied bool) bool {
		if e.Name != "hyperlink" {
			return emptied && e.Name == "hyperlinks"
		}
		if e.Get("ref") == place {
			gone[e.Get("id")] = true
			return true
		}
		used[e.Get("id")] = true
		return false
	})
	if len(gone) > 0 {
		g.book.Tree(linksOf(g.file)).Remove(func(e *xmledit.Node, _ bool) bool {
			return e.Name == "Relationship" && gone[e.Get("Id")] && !used[e.Get("Id")]
		})
	}
}
