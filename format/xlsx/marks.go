package xlsx

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// markAuthor is the author of a note that has only a conflict mark.
const markAuthor = "aergo"

// MayHaveMarks implements workbook.Book.
func (b *document) MayHaveMarks() bool {
	return slices.ContainsFunc(b.sheets, func(s sheet) bool {
		return slices.ContainsFunc(b.links(s.file), func(l link) bool {
			return l.kind == "comments" && bytes.Contains(b.Part(l.file), []byte(strings.TrimSpace(workbook.MarkPrefix)))
		})
	})
}

// SetMarks implements workbook.Book.
func (b *document) SetMarks(sheet int, marks workbook.Marks) (changed bool) {
	n := b.editNotes(b.sheets[sheet].file)
	old, emptied := workbook.Marks{}, map[[2]int]bool{}
	b.Tree(n.notes.file).Remove(func(e *xmledit.Node, _ bool) bool {
		if e.Name != "comment" {
			return false
		}
		text, rest, found := removeMark(e)
		if found {
			old[placeOf(e)], emptied[placeOf(e)] = text, strings.TrimSpace(rest) == ""
		}
		return found && emptied[placeOf(e)]
	})
	if len(old)+len(marks) == 0 {
		return false
	}

	n.findBoxes(b.readGrid(b.sheets[sheet]))
	n.removeBoxes(emptied)
	byRow := func(a, b [2]int) int { return cmp.Or(a[1]-b[1], a[0]-b[0]) }
	if len(marks) > 0 && b.Err() == nil {
		n.addMarks(slices.SortedFunc(maps.Keys(marks), byRow), marks)
	}
	n.removeEmptyParts()
	n.store()
	return !maps.Equal(old, marks)
}

// removeMark removes the line of a conflict mark from a note, and returns the mark's text and the note's
// remaining text. A spreadsheet may have split the line across several runs.
func removeMark(note *xmledit.Node) (text, rest string, found bool) {
	var runs strings.Builder
	for run := range note.All("t") {
		runs.WriteString(run.Text())
	}
	all := runs.String()
	before, after, found := strings.Cut(all, workbook.MarkPrefix)
	if !found || before != "" && !strings.HasSuffix(before, "\n") {
		return "", all, false
	}
	text, after, _ = strings.Cut(after, "\n")

	from, to := len(before), len(all)-len(after)
	note.Remove(func(e *xmledit.Node, emptied bool) bool {
		if e.Name != "t" {
			return e.Name == "r" && e.Find("t") == nil
		}
		part := e.Text()
		kept := part[:min(max(from, 0), len(part))] + part[min(max(to, 0), len(part)):]
		from, to = from-len(part), to-len(part)
		e.SetText(kept)
		return kept == "" && part != ""
	})
	return unescape(strings.TrimSuffix(text, "\r")), before + after, true
}

func (n *noteEditor) addMarks(places [][2]int, marks workbook.Marks) {
	list, author := n.ensureList(markAuthor)
	if list == nil {
		return
	}

	texts := map[[2]int]*xmledit.Node{}
	for _, note := range list.Elements() {
		texts[placeOf(note)] = note.Find("text")
	}
	for _, place := range places {
		line, text := workbook.MarkPrefix+escape(marks[place])+"\n", texts[place]
		if text == nil {
			note := list.New("comment", "ref", formula.Cell(place[0], place[1]).String(), "authorId", author)
			line, text = strings.TrimSuffix(line, "\n"), list.New("text")
			note.Add(text)
			list.Add(note)
			n.addBox(plainBox("#ffc7ce"), place[0], place[1])
		}
		prependText(text, line)
	}
}

// prependText inserts line at the beginning of a note's text, in the same font.
func prependText(text *xmledit.Node, line string) {
	first := text.Find("t")
	if first == nil {
		first = text.New("t")
		text.Add(first)
	}
	first.Set("xml:space", "preserve")
	first.SetText(line + first.Text())
}
