package xlsx

import (
	"errors"
	"path"
	"strings"

	"aergo/format/xmledit"
)

const (
	bookPart   = "xl/workbook.xml"
	stylesPart = "xl/styles.xml"
	textsPart  = "xl/sharedStrings.xml"
	chainPart  = "xl/calcChain.xml" // lists the cells with formulas; Excel makes it anew, and minds a wrong one
	linksPart  = "xl/_rels/workbook.xml.rels"
	typesPart  = "[Content_Types].xml"
)

// link leads from a file of the workbook to another.
type link struct {
	id, kind string // kind is the last word of its type
	file     string
}

func linksOf(name string) string { return path.Join(path.Dir(name), "_rels", path.Base(name)+".rels") }

// links returns the files that a file leads to.
func (b *document) links(name string) (all []link) {
	for r := range b.Tree(linksOf(name)).All("Relationship") {
		target, absolute := strings.CutPrefix(r.Get("Target"), "/")
		if !absolute {
			target = path.Join(path.Dir(name), target)
		}
		all = append(all, link{r.Get("Id"), path.Base(r.Get("Type")), target})
	}
	return all
}

// linked returns the files of a kind that a file leads to.
func (b *document) linked(name, kind string) (trees []*xmledit.Node) {
	for _, l := range b.links(name) {
		if l.kind == kind && b.Tree(l.file) != nil {
			trees = append(trees, b.Tree(l.file))
		}
	}
	return trees
}

// registerPart names a new file of the folder xl in the workbook's lists, and returns the id of the link to
// it.
func (b *document) registerPart(name, kind string) (id string) {
	types, links := b.Tree(typesPart).Find("Types"), b.Tree(linksPart).Find("Relationships")
	if types == nil || links == nil {
		b.Fail(damagedError(errors.New("a list of its files is missing")))
		return ""
	}
	id = "rId-" + strings.TrimSuffix(path.Base(name), ".xml")
	types.Add(types.New("Override", "PartName", "/"+name, "ContentType", partKind+kind+"+xml"))
	links.Add(links.New("Relationship", "Id", id, "Type", linkSpace+"/"+kind, "Target", strings.TrimPrefix(name, "xl/")))
	return id
}

// removePart takes a file out of the workbook, and out of its lists.
func (b *document) removePart(name string) {
	if b.File(name) == nil {
		return
	}
	b.Put(name, nil)
	for _, list := range []string{typesPart, linksPart, "_rels/.rels"} {
		b.Tree(list).Remove(func(e *xmledit.Node, _ bool) bool {
			return path.Base(e.Get("PartName")+e.Get("Target")) == path.Base(name)
		})
	}
}
