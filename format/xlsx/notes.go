package xlsx

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// The text of a note is in one file, and its box is in a drawing in the legacy VML format. Excel needs both.
const (
	plainNotes = xmlHead + `<comments xmlns="` + mainSpace + `"><authors/><commentList/></comments>`
	plainBoxes = `<xml xmlns:v="urn:schemas-microsoft-com:vml" xmlns:o="urn:schemas-microsoft-com:office:office"` +
		` xmlns:x="urn:schemas-microsoft-com:office:excel"><o:shapelayout v:ext="edit"><o:idmap v:ext="edit" data="%d"/></o:shapelayout>` +
		`<v:shapetype id="_x0000_t202" coordsize="21600,21600" o:spt="202" path="m,l,21600r21600,l21600,xe"/></xml>`
	noteBox = `<v:shape xmlns:v="urn:schemas-microsoft-com:vml" xmlns:x="urn:schemas-microsoft-com:office:excel"` +
		` type="#_x0000_t202" style="position:absolute;width:200pt;height:75pt;visibility:hidden" fillcolor="%s"><v:textbox/>` +
		`<x:ClientData ObjectType="Note"><x:Anchor>1,15,0,2,4,15,5,2</x:Anchor><x:AutoFill>False</x:AutoFill>` +
		`<x:Row>0</x:Row><x:Column>0</x:Column></x:ClientData></v:shape>`
	// A drawing numbers its shapes within a block of shapesPerBlock IDs. Spreadsheets allocate blocks from 1
	// upward.
	shapesPerBlock, firstOwnBlock = 1024, 500
)

// noteData is the data of the [workbook.Object] for a note.
type noteData struct {
	Author string `json:"author,omitempty"`
	XML    string `json:"xml"`           // the element comment, without its cell and author
	Box    string `json:"box,omitempty"` // its shape, with the namespaces that it needs
}

// noteEditor reads and changes the notes of a sheet.
type noteEditor struct {
	*grid             // set by findBoxes
	number       int  // the sheet's number, from 1
	notes, boxes link // zero if the sheet has no such file
}

// editNotes returns an editor for the sheet in a file.
func (b *document) editNotes(file string) *noteEditor {
	n := &noteEditor{number: 1 + slices.IndexFunc(b.sheets, func(s sheet) bool { return s.file == file })}
	for _, l := range b.links(file) {
		if l.kind == "comments" {
			n.notes = l
		}
	}
	return n
}

// findBoxes sets the grid of the sheet, and finds the drawing with the boxes.
func (n *noteEditor) findBoxes(g *grid) {
	n.grid = g
	for _, l := range g.book.links(g.file) {
		if l.kind == "vmlDrawing" && l.id == g.root.Find("legacyDrawing").Get("id") {
			n.boxes = l
		}
	}
}

func placeOf(note *xmledit.Node) [2]int {
	at, _ := formula.Parse(note.Get("ref"))
	return [2]int{at.Left.N, at.Top.N}
}

// placeOfBox returns the column and row of the note that a shape shows, or zeros if it shows none.
func placeOfBox(shape *xmledit.Node) (place [2]int) {
	if shape.Name != "shape" || shape.Find("ClientData").Get("ObjectType") != "Note" {
		return place
	}
	return [2]int{intText(shape.Find("Column")) + 1, intText(shape.Find("Row")) + 1}
}

// addNotes adds the notes of a sheet as details.
func (d *digester) addNotes(g *grid) {
	n, boxes, all := d.book.editNotes(g.file), map[[2]int]*xmledit.Node{}, workbook.Objects{}
	n.findBoxes(g)
	drawing, authors := d.book.Tree(n.boxes.file).Find("xml"), d.book.Tree(n.notes.file).Find("authors").Elements()
	for _, shape := range drawing.Elements() {
		boxes[placeOfBox(shape)] = shape
	}
	for note := range d.book.Tree(n.notes.file).All("comment") {
		place, text := placeOf(note), richText(note.Append(nil))
		a, ok := d.NoteAddress(g.name, place[0], place[1])
		box := boxes[place]
		if !ok || place[0] == 0 || place[1] == 0 || all[a] != nil || box.Find("fill").Get("relid") != "" { // a picture is a file
			d.AddNoteText(g.name, place[0], place[1], text)
			continue
		}

		own := note.Copy()
		own.Raw = xmledit.Without(own.Raw, "ref", "authorId", "shapeId")
		own.Children = slices.DeleteFunc(own.Children, func(e *xmledit.Node) bool { return e.Name != "text" }) // the rest repeats the box
		o, data := workbook.NewNote(text), noteData{Author: at(authors, note.Get("authorId")).Text(), XML: portableXML(own)}
		o.Look = data.Author + d.describe(own)
		if box != nil {
			data.Box, o.Look, o.Across = withNamespaces(box, drawing), o.Look+d.describe(box), measureBox(box)
		}
		enc, _ := json.Marshal(data) // strings always marshal
		o.Data = string(enc)
		all.Add(a, o)
		d.claimed[note], d.claimed[box] = true, true
	}
	d.AddObjects(all)
}

// measureBox returns the width and the height of a note's box, which saving changes a little.
func measureBox(box *xmledit.Node) (size []int) {
	const step = 2
	for property := range strings.SplitSeq(box.Get("style"), ";") {
		if name, length, _ := strings.Cut(strings.TrimSpace(property), ":"); name == "width" || name == "height" {
			size = append(size, int(rounded(strings.TrimRight(length, "ptx")))/step)
		}
	}
	return size
}

// withNamespaces returns the XML of e with the namespaces that root declares.
func withNamespaces(e, root *xmledit.Node) string {
	e = e.Copy()
	for _, name := range xmledit.AttributeNames(root.Raw) {
		if strings.HasPrefix(name, "xmlns") && e.Get(name) == "" {
			e.Set(name, root.Get(name))
		}
	}
	return string(e.Append(nil))
}

// setNote replaces the note on a cell. It reports false if text is invalid.
func (d *digester) setNote(g *grid, a workbook.Address, text string) bool {
	var data noteData
	if text != "" && json.Unmarshal([]byte(workbook.ParseObject(text).Data), &data) != nil {
		return false
	}
	given, isNote := parsePortableXML(data.XML, "")
	shapes, err := xmledit.Parse([]byte(data.Box))
	if err != nil {
		return false
	}
	if text != "" && (!isNote || given.Child("comment") == nil) {
		return false
	}

	n, place := d.book.editNotes(g.file), [2]int{a.Column, a.Row}
	n.findBoxes(g)
	d.book.Tree(n.notes.file).Remove(func(e *xmledit.Node, _ bool) bool { return e.Name == "comment" && placeOf(e) == place })
	n.removeBoxes(map[[2]int]bool{place: true})
	if text == "" {
		n.removeEmptyParts()
		return true
	}

	list, author := n.ensureList(data.Author)
	if list == nil {
		return false
	}
	setPrefix(given, xmledit.Prefix(list.Raw))
	note, box := given.Child("comment"), shapes.Child("shape")
	note.Set("ref", formula.Cell(a.Column, a.Row).String())
	note.Set("authorId", author)
	list.Add(note)
	if box == nil || box.Find("Row") == nil || box.Find("Column") == nil {
		box = plainBox("#ffffe1")
	}
	n.addBox(box, a.Column, a.Row)
	return true
}

// ensureList returns the list of the sheet's notes, and the ID of an author. The list is nil if the file is
// damaged.
func (n *noteEditor) ensureList(author string) (list *xmledit.Node, id string) {
	b := n.book
	if b.Tree(n.notes.file) == nil {
		n.notes = n.addPart("xl/comments%d.xml", "comments", partKind+"comments+xml", plainNotes)
	}
	list, authors := b.Tree(n.notes.file).Find("commentList"), b.Tree(n.notes.file).Find("authors")
	if list == nil || authors == nil {
		b.Fail(damagedError(fmt.Errorf("%s has no list of notes", n.notes.file)))
		return nil, ""
	}
	i := slices.IndexFunc(authors.Elements(), func(e *xmledit.Node) bool { return e.Text() == author })
	if i < 0 {
		i = len(authors.Elements())
		authors.Add(authors.New("author"))
		authors.Elements()[i].SetText(author)
	}
	return list, strconv.Itoa(i)
}

// removeBoxes removes the boxes of the notes at some places.
func (n *noteEditor) removeBoxes(places map[[2]int]bool) {
	n.book.Tree(n.boxes.file).Remove(func(e *xmledit.Node, _ bool) bool { return places[placeOfBox(e)] })
}

// plainBox returns a box for the note on A1.
func plainBox(color string) *xmledit.Node {
	root, _ := xmledit.Parse(fmt.Appendf(nil, noteBox, color)) // noteBox is well-formed
	return root.Find("shape")
}

// addBox adds the shape in which a spreadsheet displays a note, and moves it to the note's cell.
func (n *noteEditor) addBox(box *xmledit.Node, column, row int) {
	b, block := n.book, firstOwnBlock+n.number
	if n.boxes.file == "" {
		const kind = "application/vnd.openxmlformats-officedocument.vmlDrawing"
		n.boxes = n.addPart("xl/drawings/vmlDrawing%d.vml", "vmlDrawing", kind, fmt.Sprintf(plainBoxes, block))
		top := n.root.Find("worksheet")
		top.Insert(top.New("legacyDrawing", "xmlns:r", linkSpace, "r:id", n.boxes.id), sheetOrder())
	}
	drawing, id := b.Tree(n.boxes.file).Find("xml"), 0
	if drawing == nil { // it is not valid XML
		return
	}
	for shape := range drawing.All("shape") {
		used, _ := strconv.Atoi(strings.TrimPrefix(cmp.Or(shape.Get("spid"), shape.Get("id")), "_x0000_s")) // any other ID counts as 0
		id = max(id, used)
	}

	box.Raw = xmledit.Without(box.Raw, "spid")
	box.Set("id", "_x0000_s"+strconv.Itoa(cmp.Or(id, block*shapesPerBlock)+1))
	moveNoteBox(box, column, row)
	drawing.Add(box)
}

// addPart adds a file and links the sheet to it. pattern is the file's name, with %d for a number.
func (n *noteEditor) addPart(pattern, kind, contentType, text string) link {
	b, l := n.book, link{id: "rId-" + kind, kind: kind}
	for i := n.number; l.file == "" || b.Part(l.file) != nil; i++ {
		l.file = fmt.Sprintf(pattern, i)
	}
	b.Put(l.file, []byte(text))
	if b.Tree(linksOf(n.file)) == nil {
		b.Put(linksOf(n.file), []byte(xmlHead+`<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships"/>`))
	}
	types, links := b.Tree(typesPart).Find("Types"), b.Tree(linksOf(n.file)).Find("Relationships")
	if types == nil || links == nil {
		b.Fail(damagedError(fmt.Errorf("%s has no list of its files", n.file)))
		return l
	}
	target := "/" + l.file
	if path.Dir(n.file) == "xl/worksheets" {
		target = ".." + strings.TrimPrefix(l.file, "xl")
	}
	types.Add(types.New("Override", "PartName", "/"+l.file, "ContentType", contentType))
	links.Add(links.New("Relationship", "Id", l.id, "Type", linkSpace+"/"+kind, "Target", target))
	return l
}

// removeEmptyParts removes the workbook's file with a sheet's notes, and the file with the boxes in which the
// notes are drawn, if they have become empty.
func (n *noteEditor) removeEmptyParts() {
	b := n.book
	for content, l := range map[string]link{"comment": n.notes, "shape": n.boxes} {
		if b.Tree(l.file) == nil || b.Tree(l.file).Find(content) != nil { // keep a drawing that is not valid XML
			continue
		}
		b.Put(l.file, nil)
		b.Tree(typesPart).Remove(func(e *xmledit.Node, _ bool) bool { return e.Get("PartName") == "/"+l.file })
		b.Tree(linksOf(n.file)).Remove(func(e *xmledit.Node, _ bool) bool { return e.Get("Id") == l.id })
		n.root.Remove(func(e *xmledit.Node, _ bool) bool { return e.Name == "legacyDrawing" && e.Get("id") == l.id })
	}
}
