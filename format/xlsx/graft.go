package xlsx

import (
	"slices"
	"strings"

	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// graft copies pieces of one workbook's file into the file that has the same role in another.
type graft struct {
	from, to         *document
	fromFile, toFile string
	copied           map[string]bool
}

// Graft implements workbook.Book.
func (b *document) Graft(from workbook.Book, fromSheet, toSheet, topic string) bool {
	donor, ok := from.(*document)
	if !ok {
		return false
	}
	if topic == workbook.TableOptions {
		topic = workbook.NativeTables
	}
	g := &graft{from: donor, to: b, copied: map[string]bool{}}
	if toSheet == "" {
		g.replace(topic, nil, nil, nil)
		g.fromFile, g.toFile = bookPart, bookPart
		g.replace(topic, donor.Tree(bookPart).Find("workbook"), b.Tree(bookPart).Find("workbook"), bookOrder())
		return true
	}

	var tops [2]*xmledit.Node
	for i, side := range []struct {
		book       *document
		name, file *string
	}{{donor, &fromSheet, &g.fromFile}, {b, &toSheet, &g.toFile}} {
		n := slices.IndexFunc(side.book.sheets, func(s sheet) bool { return s.name == *side.name })
		if n < 0 {
			return false
		}
		*side.file = side.book.sheets[n].file
		tops[i] = side.book.Tree(*side.file).Find("worksheet")
	}
	if tops[0] == nil || tops[1] == nil {
		return false
	}
	g.replace(topic, tops[0], tops[1], sheetOrder())
	return true
}

// replace gives the element to those children of from, and those links of its file, that belong to a topic.
func (g *graft) replace(topic string, from, to *xmledit.Node, order []string) {
	var gone []string
	for _, e := range to.Elements() {
		if topicOf(e.Name) == topic {
			gone = append(gone, linkIDs(&xmledit.Node{Children: []*xmledit.Node{e}})...)
			to.Children = slices.DeleteFunc(to.Children, func(c *xmledit.Node) bool { return c == e })
		}
	}
	for _, l := range g.to.links(g.toFile) {
		if topicOf(l.kind) == topic {
			gone = append(gone, l.id)
		}
	}
	g.to.removeLinks(g.toFile, gone...)

	for _, e := range from.Elements() {
		if topicOf(e.Name) != topic {
			continue
		}
		e = e.Copy()
		for _, name := range xmledit.AttributeNames(from.Raw) {
			if strings.HasPrefix(name, "xmlns") && to.Get(name) != from.Get(name) {
				e.Set(name, from.Get(name))
			}
		}
		eachLinkID(&xmledit.Node{Children: []*xmledit.Node{e}}, g.copyLink)
		to.Insert(e, order)
	}
	for _, l := range g.from.links(g.fromFile) {
		if topicOf(l.kind) == topic {
			g.copyLink(l.id)
		}
	}
}

// copyLink copies a link with its target, and returns its new ID.
func (g *graft) copyLink(id string) string {
	list := g.from.Tree(linksOf(g.fromFile)).Find("Relationships").Elements()
	for i, l := range g.from.links(g.fromFile) {
		if l.id == id && i < len(list) {
			g.copyFile(l)
			return g.to.addLink(g.toFile, "", list[i].Get("Type"), l.file, l.isExternal)
		}
	}
	return id
}

// copyFile copies a file under its own name, with all that it links to.
func (g *graft) copyFile(l link) {
	if l.isExternal || l.kind == "worksheet" || g.copied[l.file] {
		return
	}
	g.copied[l.file] = true
	g.to.Put(l.file, g.from.Part(l.file))
	g.to.Put(linksOf(l.file), g.from.Part(linksOf(l.file)))
	types, media := g.to.Tree(typesPart).Find("Types"), g.from.contentType(l.file)
	if types != nil && g.to.contentType(l.file) != media {
		types.Remove(func(e *xmledit.Node, _ bool) bool { return e.Get("PartName") == "/"+l.file })
		types.Add(types.New("Override", "PartName", "/"+l.file, "ContentType", media))
	}
	for _, next := range g.from.links(l.file) {
		g.copyFile(next)
	}
}
