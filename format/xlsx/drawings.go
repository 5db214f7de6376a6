package xlsx

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"path"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// A drawing is a chart, a picture or a shape that an anchor attaches to a cell. In its workbook.Object, the
// data is a drawingPart in JSON, and the formulas are the anchor cell followed by the references of its
// charts. The anchor's corners are stored relative to that cell.

const drawingSpace = "http://schemas.openxmlformats.org/drawingml/2006/spreadsheetDrawing"

// drawingPart is an anchor, the XML element that attaches a picture or chart to cells, or a file of the
// workbook that an anchor refers to.
type drawingPart struct {
	XML    string `json:"xml,omitempty"`
	Data   []byte `json:"data,omitempty"` // the bytes of a picture
	URL    string `json:"url,omitempty"`
	Suffix string `json:"suffix,omitempty"`
	Media  string `json:"media,omitempty"`

	ID    string        `json:"id,omitempty"` // ID of the relationship that leads to this part
	Type  string        `json:"type,omitempty"`
	Links []drawingPart `json:"links,omitempty"`
}

// maxPartDepth is the maximum length of a chain of links from a drawing's anchor element to a file in the
// workbook.
const maxPartDepth = 3

// partPattern returns the name pattern for a kind of file inside the workbook's archive, such as a chart or
// an image. It returns "" if a separately stored drawing may not contain that kind of file.
func partPattern(kind string) string {
	return map[string]string{
		"chart": "xl/charts/chart#", "chartStyle": "xl/charts/style#", "chartColorStyle": "xl/charts/colors#", "image": "xl/media/image#",
		"chartUserShapes": "xl/drawings/drawing#", "themeOverride": "xl/theme/themeOverride#",
	}[kind]
}

// drawingFile returns the file with the drawings of a sheet, or "".
func (g *grid) drawingFile() string {
	for _, l := range g.book.links(g.file) {
		if l.kind == "drawing" && g.book.Tree(l.file).Find("wsDr") != nil {
			return l.file
		}
	}
	return ""
}

// eachLinkID replaces each relationship ID in anchor, the XML element that places a drawing on a sheet, with
// the result of fn.
func eachLinkID(anchor *xmledit.Node, fn func(id string) string) {
	for e := range anchor.All() {
		for _, name := range xmledit.AttributeNames(e.Raw) {
			prefix, local, _ := strings.Cut(name, ":")
			if prefix != "xmlns" && slices.Contains([]string{"id", "embed", "link"}, local) && e.Get(name) != "" {
				e.Set(name, fn(e.Get(name)))
			}
		}
	}
}

// linkIDs returns the relationship IDs in anchor.
func linkIDs(anchor *xmledit.Node) (ids []string) {
	eachLinkID(anchor, func(id string) string {
		ids = append(ids, id)
		return id
	})
	return ids
}

// shiftAnchor moves a drawing by the given numbers of columns and rows. anchor is the XML element that holds
// the positions of the drawing's corners.
func shiftAnchor(anchor *xmledit.Node, columns, rows int) {
	for corner := range anchor.All("from", "to") {
		for name, by := range map[string]int{"col": columns, "row": rows} {
			if e := corner.Child(name); e != nil {
				e.SetText(strconv.Itoa(max(intText(e)+by, 0)))
			}
		}
	}
}

// anchorCell returns the cell in which a drawing begins.
func anchorCell(anchor *xmledit.Node) (column, row int) {
	return min(max(intText(anchor.Find("from").Find("col"))+1, 1), workbook.MaxColumns),
		min(max(anchorRow(anchor, "from"), 1), workbook.MaxRows)
}

func (d *digester) addDrawings(g *grid) {
	file, all := g.drawingFile(), workbook.Objects{}
	for _, anchor := range d.book.Tree(file).Find("wsDr").Elements() {
		if a, o, ok := d.describeDrawing(g, file, anchor); ok {
			all.Add(a, o)
		} else {
			p := d.NewPart(g.name, d.newSyntax(file))
			p.AddXML(anchor)
			d.AddPart(workbook.Pictures, p)
		}
	}
	d.AddObjects(all)
}

// describeDrawing returns the address and object for the drawing at anchor. It returns false if the drawing
// needs unsupported kinds of files, as a slicer or a control does.
func (d *digester) describeDrawing(g *grid, file string, anchor *xmledit.Node) (workbook.Address, workbook.Object, bool) {
	column, row := anchorCell(anchor)
	a, cell := d.PlaceDrawing(g.name, column, row)
	o := workbook.Object{Formulas: []string{cell}}

	anchor = anchor.Copy()
	shiftAnchor(anchor, 1-column, 1-row)
	root := d.book.Tree(file).Find("wsDr")
	for _, name := range xmledit.AttributeNames(root.Raw) {
		if strings.HasPrefix(name, "xmlns") {
			anchor.Set(name, root.Get(name))
		}
	}
	part, ok := d.readPart(file, anchor, &o, 0)
	for corner := range anchor.All("from", "to") {
		const line, pixel = 2, 9525 // offsets are in EMU
		o.Across = append(o.Across, line*intText(corner.Child("col")), intText(corner.Child("colOff"))/pixel)
		o.Down = append(o.Down, line*intText(corner.Child("row")), intText(corner.Child("rowOff"))/pixel)
	}
	data, _ := json.Marshal(part) // strings and bytes always marshal
	o.Data = string(data)
	if o.Words == "" {
		o.Words = strings.TrimSpace("shape " + quoteTitle(anchor))
	}
	return a, o, ok && strings.HasSuffix(anchor.Name, "Anchor") && anchor.Find("AlternateContent") == nil
}

func quoteTitle(e *xmledit.Node) string {
	if text := richText(e.Append(nil)); text != "" {
		return fmt.Sprintf("%.40q", text)
	}
	return ""
}

// readPart converts root, an XML element of the named file, to a [drawingPart] that includes the files that
// the element links to. It adds the drawing's description, formulas and appearance to o, and modifies root.
// ok is false if a linked file is not supported.
func (d *digester) readPart(file string, root *xmledit.Node, o *workbook.Object, depth int) (part drawingPart, ok bool) {
	var axes []string
	for e := range root.All() {
		switch {
		case e.Name == "axId" || e.Name == "crossAx": // some programs pick random numbers each time
			if !slices.Contains(axes, e.Get("val")) {
				axes = append(axes, e.Get("val"))
			}
			e.Set("val", strconv.Itoa(slices.Index(axes, e.Get("val"))+1))
		case e.Name == "f":
			o.Formulas, e.Children = append(o.Formulas, e.Text()), nil
		case e.Name == "t":
			o.Kind += e.Text()
		case e.Name == "cNvPr":
			e.Set("id", "0")
		case strings.HasSuffix(e.Name, "Chart"):
			o.Kind += e.Name
			o.Words = strings.TrimSpace(strings.TrimSuffix(e.Name, "Chart") + " chart " + quoteTitle(root.Find("chart").Child("title")))
		}
	}

	links := d.book.Tree(linksOf(file)).Find("Relationships").Elements()
	used := linkIDs(root)
	ok = true
	for i, l := range d.book.links(file) {
		if depth == 0 && !slices.Contains(used, l.id) || i >= len(links) {
			continue
		}
		linked, isKnown := d.readLinkedPart(l, o, depth+1)
		linked.ID, linked.Type = l.id, links[i].Get("Type")
		part.Links, ok = append(part.Links, linked), ok && isKnown
	}
	part.XML = string(root.Append(nil))
	look := root.Copy()
	eachLinkID(look, func(string) string { return "link" })
	for e := range look.All("xfrm") {
		if depth == 0 { // it repeats the corners of the anchor
			e.Children = nil
		}
	}
	o.Look += d.describe(look, "from", "to")
	return part, ok
}

func (d *digester) readLinkedPart(l link, o *workbook.Object, depth int) (part drawingPart, ok bool) {
	switch {
	case l.isExternal:
		o.Look += l.file
		return drawingPart{URL: l.file}, l.kind == "hyperlink"
	case partPattern(l.kind) == "" || depth > maxPartDepth || !d.book.Has(l.file):
		return part, false
	case l.kind == "image":
		part, ok = drawingPart{Data: d.book.Part(l.file)}, true
		o.Kind += fmt.Sprint(crc32.ChecksumIEEE(part.Data))
		o.Words = "picture"
	default:
		part, ok = d.readPart(l.file, d.book.Tree(l.file).Copy(), o, depth)
	}
	part.Suffix, part.Media = path.Ext(l.file), d.book.contentType(l.file)
	return part, ok
}

// isValid reports whether this piece of a picture or chart, which was received from another user, is safe to
// write into a workbook.
func (part *drawingPart) isValid(depth int) bool {
	root, err := xmledit.Parse([]byte(part.XML))
	switch kind := path.Base(part.Type); {
	case err != nil || depth > maxPartDepth:
		return false
	case depth == 0:
		if len(root.Elements()) != 1 || !strings.HasSuffix(root.Elements()[0].Name, "Anchor") {
			return false
		}
	case part.URL != "":
		return kind == "hyperlink"
	case partPattern(kind) == "" || !strings.HasPrefix(part.Suffix, ".") || strings.ContainsAny(part.Suffix[1:], `./\`):
		return false
	}
	return !slices.ContainsFunc(part.Links, func(l drawingPart) bool { return !l.isValid(depth + 1) })
}

// setDrawing replaces the drawings at address a with the drawings in text. It reports false if text is
// invalid.
func (d *digester) setDrawing(g *grid, a workbook.Address, text string) bool {
	o, ok := d.ResolveObject(text, g.name)
	var parts []drawingPart
	for in := json.NewDecoder(strings.NewReader(o.Data)); ok && in.More(); {
		var part drawingPart
		ok = in.Decode(&part) == nil && part.isValid(0)
		parts = append(parts, part)
	}
	if !ok {
		return false
	}

	d.removeDrawings(g, a)
	for i := range parts {
		file := g.ensureDrawingFile()
		at, ok := formula.Parse(o.TakeFormula())
		if !ok || at.Left.N == 0 || at.Top.N == 0 {
			at = formula.Cell(a.Column, a.Row)
		}
		anchor, list := d.writePart(file, &parts[i], &o, true).Elements()[0], d.book.Tree(file).Find("wsDr")
		shiftAnchor(anchor, at.Left.N-1, at.Top.N-1)
		id := 1
		for e := range list.All("cNvPr") {
			id = max(id, e.Int("id"))
		}
		for e := range anchor.All("cNvPr") {
			id++
			e.Set("id", strconv.Itoa(id))
		}
		list.Add(anchor)
	}
	return true
}

func (d *digester) removeDrawings(g *grid, a workbook.Address) {
	file := g.drawingFile()
	list := d.book.Tree(file).Find("wsDr")
	var gone, used []string
	for _, anchor := range list.Elements() {
		column, row := anchorCell(anchor)
		at, _ := d.PlaceDrawing(g.name, column, row)
		ids := &used
		if at == a {
			if _, _, ok := d.describeDrawing(g, file, anchor); ok {
				ids, list.Children = &gone, slices.DeleteFunc(list.Children, func(e *xmledit.Node) bool { return e == anchor })
			}
		}
		*ids = append(*ids, linkIDs(anchor)...)
	}
	d.book.removeLinks(file, slices.DeleteFunc(gone, func(id string) bool { return slices.Contains(used, id) })...)
}

func (g *grid) ensureDrawingFile() string {
	if file := g.drawingFile(); file != "" {
		return file
	}
	file := g.book.addPart("xl/drawings/drawing#.xml", "application/vnd.openxmlformats-officedocument.drawing+xml",
		[]byte(xmlHead+`<xdr:wsDr xmlns:xdr="`+drawingSpace+`"/>`))
	e := g.element("drawing")
	e.Set("xmlns:r", linkSpace)
	e.Set("r:id", g.book.addLink(g.file, "", linkSpace+"/drawing", file, false))
	return file
}

// writePart is the reverse of readPart: it converts part, which must be valid, back to XML. If part is an
// anchor, the element that places a drawing on a sheet, its links get new IDs, because it shares its file
// with other anchors.
func (d *digester) writePart(file string, part *drawingPart, o *workbook.Object, isAnchor bool) *xmledit.Node {
	root, _ := xmledit.Parse([]byte(part.XML))
	for f := range root.All("f") {
		f.SetText(o.TakeFormula())
	}

	ids := map[string]string{}
	for i := range part.Links {
		l := &part.Links[i]
		target, id := l.URL, l.ID
		if l.URL == "" {
			target = d.book.addPart(partPattern(path.Base(l.Type))+l.Suffix, l.Media, append([]byte{}, l.Data...))
		}
		if l.URL == "" && l.XML != "" {
			d.book.Put(target, d.writePart(target, l, o, false).Append(nil))
		}
		if isAnchor {
			id = ""
		}
		ids[l.ID] = d.book.addLink(file, id, l.Type, target, l.URL != "")
	}
	eachLinkID(root, func(id string) string { return ids[id] })
	return root
}
