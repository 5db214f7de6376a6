package ods

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// MayHaveMarks implements workbook.Book.
func (b *document) MayHaveMarks() bool {
	return bytes.Contains(b.Part(contentPart), []byte(strings.TrimSpace(workbook.MarkPrefix)))
}

// SetMarks implements workbook.Book. A conflict mark is a separate paragraph in the cell's note.
func (b *document) SetMarks(sheet int, marks workbook.Marks) (changed bool) {
	doc, err := b.readContents()
	if err != nil {
		b.Fail(err)
		return false
	}
	own, old := doc.sheetNamed(b.sheets[sheet].Name), workbook.Marks{}
	if own == nil {
		return false
	}
	for row, r := range rowsIn(own) {
		for column, c := range cellsIn(r) {
			if text, ok := removeMark(c); ok {
				old[[2]int{column, row}] = text
			}
		}
	}

	last := 0
	for place := range marks {
		last = max(last, place[1])
	}
	rows := rowLines.split(own, 1, last)
	for place, text := range marks {
		if r := rows[place[1]]; r != nil {
			addMark(cellAt(r, place[0]), text)
		}
	}
	return !maps.Equal(old, marks)
}

// removeMark removes the line that marks a conflict from a cell's note, and returns the text of that line. It
// also removes the note if that line was its only content.
func removeMark(c *xmledit.Node) (text string, found bool) {
	note := c.Find("annotation")
	if note == nil {
		return "", false
	}
	note.Children = slices.DeleteFunc(note.Children, func(e *xmledit.Node) bool {
		line, isMark := strings.CutPrefix(allText(e), workbook.MarkPrefix)
		if isMark && isParagraph(e) {
			text, found = line, true
		}
		return isMark && isParagraph(e)
	})
	if found && note.Find("p") == nil {
		c.Children = slices.DeleteFunc(c.Children, func(e *xmledit.Node) bool { return e == note })
	}
	return text, found
}

// allText returns the text in an element and all its descendants.
func allText(e *xmledit.Node) (text string) {
	if e.Name == "" {
		return xmledit.Unescape(e.Raw)
	}
	for _, child := range e.Children {
		text += allText(child)
	}
	return text
}

func addMark(c *xmledit.Node, text string) {
	note := c.Find("annotation")
	if note == nil {
		note = &xmledit.Node{Name: "annotation", Raw: []byte("<office:annotation/>")}
		c.Children = slices.Insert(c.Children, 0, note)
	}
	line := &xmledit.Node{Name: "p", Raw: []byte("<text:p/>")}
	line.SetText(workbook.MarkPrefix + text)
	at := slices.IndexFunc(note.Children, isParagraph) // paragraphs follow the author and the date
	if at < 0 {
		at = len(note.Children)
	}
	note.Children = slices.Insert(note.Children, at, line)
}
