package ods

import (
	"fmt"
	"slices"
	"strings"

	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/internal/lists"
)

// addNote adds the note, which may be nil, on the cell at an address of the file.
func (d *digester) addNote(at workbook.Address, note *xmledit.Node) {
	if note == nil {
		return
	}
	text := strings.Join(lists.Map(slices.Collect(note.All("p")), allText), "\n")
	a, ok := d.NoteAddress(at.Sheet, at.Column, at.Row)
	if !ok {
		d.AddLook(at.Sheet, workbook.Notes, d.Position(at.Sheet, at.Column, at.Row), d.describe(note))
		d.AddNoteText(at.Sheet, at.Column, at.Row, text)
		return
	}

	own, o := note.Copy(), workbook.NewNote(text)
	own.Raw = xmledit.Without(own.Raw, "x", "y", "caption-point-x", "caption-point-y", "xml:id", "draw:id") // these count from A1
	o.Data, o.Look = d.exportXML(own), d.describe(own, "p", "@text-style-name", "@width", "@height")
	for p := range own.All("p") { // o has the words, and spans follow below
		rest := slices.DeleteFunc(slices.Collect(p.All()), func(e *xmledit.Node) bool { return e.Name == "span" })
		o.Look += d.describe(&xmledit.Node{Name: p.Name, Raw: p.Raw, Children: rest})
	}
	o.Across = []int{millimeters(own.Get("width")), millimeters(own.Get("height"))}
	for span := range own.All("span") { // saving wraps plain text in a span too
		if font := d.portableFormat(span.Get("style-name")); font.Look != d.portableFormat("").Look {
			o.Look += fmt.Sprint(allText(span), font.Look)
		}
	}
	d.AddObjects(workbook.Objects{a: &o})
}

// setNote replaces the note on a cell. It reports false if text is invalid.
func (d *digester) setNote(c *xmledit.Node, text string) bool {
	var notes []*xmledit.Node
	if text != "" {
		note := d.importXML(workbook.ParseObject(text).Data)
		if note == nil || note.Name != "annotation" {
			return false
		}
		notes = append(notes, note)
	}
	c.Children = append(notes, slices.DeleteFunc(c.Children, func(e *xmledit.Node) bool { return e.Name == "annotation" })...)
	return true
}
