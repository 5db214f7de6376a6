package xlsx

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/table/value"
)

// runsOf returns the pieces of a cell's text if they have fonts of their own.
func (s *gridSet) runsOf(c *cell) []workbook.Run {
	switch kind := string(xmledit.Raw(c.open, "t")); {
	case c.isFormula():
	case kind == "inlineStr" && bytes.Contains(c.body, []byte("rPr")):
		_, inner, _, _ := cutElement(c.body, "is")
		return parseRuns(inner)
	case kind == "s" && len(s.sharedRuns()) > 0:
		n, _ := strconv.Atoi(strings.TrimSpace(s.book.content(c).raw))
		return s.sharedRuns()[n]
	}
	return nil
}

// sharedRuns returns the pieces of text that have a font of their own ([workbook.Run]), for each of the
// workbook's shared strings that has such pieces, by the string's index.
func (s *gridSet) sharedRuns() map[int][]workbook.Run {
	if s.runs != nil {
		return s.runs
	}
	s.runs = map[int][]workbook.Run{}
	s.book.eachText(func(n int, _, inner []byte) {
		if runs := parseRuns(inner); runs != nil {
			s.runs[n] = runs
		}
	})
	return s.runs
}

func parseRuns(inner []byte) (runs []workbook.Run) {
	if !bytes.Contains(inner, []byte("rPr")) {
		return nil
	}
	root, _ := xmledit.Parse(inner) // a damaged text has no runs
	for _, e := range root.Elements() {
		if e.Name == "r" || e.Name == "t" {
			runs = append(runs, workbook.Run{Bytes: len(richText(e.Append(nil))), Font: portableXML(e.Find("rPr"))})
		}
	}
	return runs
}

// traitOf returns how a table's cell stores its value. It returns false if aergo would write the value the
// same way by default.
func (p *patch) traitOf(c *cell) (t workbook.Trait, ok bool) {
	read, _ := p.book.readCell(c) // reading the table has already validated c
	typ := p.Columns[c.column].Type
	switch {
	case read.IsEmpty || read.IsMoment:
	case read.IsError:
		t.Error = read.Text
	case read.IsText:
		_, hasTextDates := p.TextDates[c.column]
		t.Text = typ != value.TypeText && !hasTextDates ||
			workbook.IsPlainNumber(read.Text) && (p.pattern.columns[c.column].hasNumbers || p.showsNumbers(c))
		t.Runs = p.runsOf(c)
		if t.Runs != nil {
			t.Check = workbook.Checksum(read.Text)
		}
	case p.book.content(c).kind == "b":
		t.Bool = typ != value.TypeBool
	default:
		t.Number = !typ.IsNumber()
	}
	t.Constant = c.isConstant
	return t, t.Constant || t.Number || t.Bool || t.Text || t.Error != "" || t.Runs != nil
}

// restoreTraits is called when a table's values are filled back into a [workbook.Form]. It makes each cell
// store its value the way that the cell in the original workbook did; see [workbook.Trait].
func (p *patch) restoreTraits() {
	for _, number := range slices.Sorted(maps.Keys(p.Traits)) {
		if !p.Move.Holds(number) || p.Gone[number] {
			continue
		}
		r := p.tableGrid.row(p.Move.Row(number))
		for column, t := range p.Traits[number] {
			if enc, isSet := p.Cells[number][column]; isSet && p.Within(column) {
				p.restoreTrait(p.tableGrid.cell(r, column, 0), t, enc)
			}
		}
		p.tableGrid.pack(r)
	}
}

// restoreTrait makes the cell c store its value, enc, in the way that t describes, for example as a number or
// as formatted text. It ignores t if t does not suit the value.
func (p *patch) restoreTrait(c *cell, t workbook.Trait, enc []byte) {
	text := string(value.AppendPlain(nil, enc))
	switch {
	case c.isFormula():
	case workbook.IsNothing(enc) || text == "":
		if strings.HasPrefix(t.Error, "#") {
			c.setRaw("e", t.Error)
		}
	case t.Number && p.fitsAsNumber(c, text):
		c.setRaw("n", text)
	case t.Bool && (text == "true" || text == "false"):
		c.setRaw("b", boolText(text))
	case t.Runs != nil && t.Check == workbook.Checksum(text):
		c.setRuns(text, t.Runs)
	case t.Text:
		c.setRuns(text, []workbook.Run{{Bytes: len(text)}})
	}
	c.isConstant = t.Constant && !c.isFormula()
}

// showsNumbers applies [workbook.ShowsNumbers] to the format of c.
func (p *patch) showsNumbers(c *cell) bool {
	if p.numberStyles == nil {
		p.numberStyles = map[int]bool{}
		for style, code := range p.book.formatCodes() {
			p.numberStyles[style] = workbook.ShowsNumbers(code)
		}
	}
	return p.numberStyles[c.style()]
}

// isForNumbers reports whether c, in a column of texts, should hold a number as a number.
func (p *patch) isForNumbers(c *cell) bool {
	if p.book.isNumber(c) {
		return true
	}
	read, _ := p.book.readCell(c) // a damaged cell has no text
	return (p.showsNumbers(c) || p.pattern.columns[c.column].hasNumbers) && !workbook.IsPlainNumber(read.Text)
}

// fitsAsNumber reports whether text, if stored in c as a number, would be read back unchanged.
func (p *patch) fitsAsNumber(c *cell, text string) bool {
	return workbook.IsPlainNumber(text) && p.book.styleAt(c.style()).moment == noMoment
}

// isNumber reports whether c holds a number that is not the result of a formula.
func (b *document) isNumber(c *cell) bool {
	v := b.content(c)
	return !c.isFormula() && v.exists && (v.kind == "" || v.kind == "n")
}

// hasNumbers reports whether most of the column's values that look like numbers are stored as numbers.
func (p *patch) hasNumbers(column int, cells []rowCell) bool {
	lead := 0
	for _, c := range cells {
		if read, _ := p.book.readCell(&c.cell); !read.IsText && p.book.isNumber(&c.cell) {
			lead++
		} else if read.IsText && workbook.IsPlainNumber(read.Text) {
			lead--
		}
	}
	return lead > 0 || p.Numbers[column]
}

// setRaw sets the value of c to raw. kind is the cell's XLSX type attribute, such as "n" for a number, and
// must not be a text type. The cell keeps its style.
func (c *cell) setRaw(kind, raw string) {
	prefix := xmledit.Prefix(c.open)
	*c = newCell(prefix, c.column, c.style())
	if kind != "n" {
		c.open = xmledit.Set(c.open, "t", kind)
	}
	c.body = xmledit.AppendElement(nil, []byte("<"+prefix+"v>"), xmledit.Escape(nil, raw))
}

// setRuns sets the value of c to text in several fonts. runs gives the length and font of each consecutive
// piece of text. It does nothing if these pieces do not match text.
func (c *cell) setRuns(text string, runs []workbook.Run) {
	prefix := xmledit.Prefix(c.open)
	var inner []byte
	for _, run := range runs {
		font, ok := parsePortableXML(run.Font, prefix)
		if !ok || run.Bytes < 0 || run.Bytes > len(text) || !utf8.ValidString(text[:run.Bytes]) {
			return
		}
		piece := xmledit.AppendElement(nil, []byte("<"+prefix+`t xml:space="preserve">`), appendText(nil, text[:run.Bytes]))
		if len(runs) > 1 || run.Font != "" {
			piece = xmledit.AppendElement(nil, []byte("<"+prefix+"r>"), font.Append(nil), piece)
		}
		inner = append(inner, piece...)
		text = text[run.Bytes:]
	}
	if text == "" {
		c.open = xmledit.Set(c.open, "t", "inlineStr")
		c.body = xmledit.AppendElement(nil, []byte("<"+prefix+"is>"), inner)
	}
}
