package xlsx

import (
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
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

// rewriteLinks replaces the texts of each link in the table's rows from first to last with the result of fn,
// which also receives the values of the link's row. If fn returns false, the text is removed, and with an
// address the whole link. Targets that no link uses are removed too.
func (p *patch) rewriteLinks(first, last int, fn func(text string, values map[int]string) (string, bool)) {
	targets, used := p.tableGrid.linkTargets(), map[string]bool{}
	p.tableGrid.root.Remove(func(e *xmledit.Node, emptied bool) bool {
		if e.Name != "hyperlink" {
			return emptied && e.Name == "hyperlinks"
		}
		at, _ := formula.Parse(e.Get("ref"))
		if at.Top.N >= first && at.Top.N <= last && p.Within(at.Left.N) {
			values := p.valuesIn(at.Top.N)
			for attribute, owner := range map[string]*xmledit.Node{"Target": targets[e.Get("id")], "display": e, "tooltip": e} {
				switch text, ok := fn(owner.Get(attribute), values); {
				case !ok && owner != e:
					return true
				case !ok:
					e.Raw = xmledit.Without(e.Raw, attribute)
				case text != "":
					owner.Set(attribute, text)
				}
			}
		}
		used[e.Get("id")] = true
		return false
	})
	p.book.Tree(linksOf(p.tableGrid.file)).Remove(func(e *xmledit.Node, _ bool) bool {
		return targets[e.Get("Id")] == e && !used[e.Get("Id")]
	})
}

// maskLinks rewrites the hyperlinks in the table's rows, replacing each of the row's values that a link
// contains with a placeholder.
func (p *patch) maskLinks() {
	p.rewriteLinks(p.Header+1, p.Last, func(text string, values map[int]string) (string, bool) {
		return workbook.MaskLink(text, values), true
	})
}

// valuesIn returns the texts of the table's cells in a row, by column.
func (p *patch) valuesIn(number int) map[int]string {
	values := map[int]string{}
	for _, c := range p.tableGrid.peek(p.tableGrid.find(number)) {
		if _, isTable := p.Columns[c.column]; isTable {
			read, _ := p.book.readCell(&c) // a damaged cell has no text
			values[c.column] = read.Text
		}
	}
	return values
}

// addLinks adds the targets of a sheet's hyperlinks to the description of the workbook that d collects.
func (d *digester) addLinks(g *grid) {
	targets := g.linkTargets()
	for e := range g.root.All("hyperlink") {
		area, _ := formula.Parse(e.Get("ref"))
		text := targets[e.Get("id")].Get("Target")
		gist := strings.TrimSuffix(text, "/") // some programs add a trailing slash
		if place := e.Get("location"); place != "" {
			text, gist = text+"#"+place, text+"#"+d.FormulaGist(place, g.name, 0)
		}
		if at, ok := d.AddressOf(g.name, area.Left.N, area.Top.N, workbook.Link); ok && !area.IsRange && at.Column > 0 {
			d.AddDetail(at, text, gist)
			d.claimed[e] = len(d.Ignored.Attributes(e.Name, e.Raw, "ref", "id", "location")) == 0
		}
	}
}

// setLink replaces the hyperlink of a cell. text may have placeholders for values of the cell's row, and
// setLink returns false if the row no longer has such a value.
func (d *digester) setLink(g *grid, a workbook.Address, text string) (ok bool) {
	if a.Key != "" {
		if text, ok = workbook.UnmaskLink(text, d.tableIn(g).valuesIn(a.Row)); !ok {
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

// removeLink removes the link of a cell, and its target unless another link uses it.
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
