package workbook

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/xmledit"
)

// A Part describes a piece of a workbook's XML completely, without knowing what it means. Two pieces have the
// same description if they differ only in spelling, in the entries of [Ignored], or in how the rows of tables
// have moved their references.
//
// So nothing has to be known for its change to be seen. A file format only says which attributes and texts
// are references, and which stand for something else, such as the index of a style.
type Part struct {
	Sheet string
	// Top is the first row of the rule that is being read, from which its formulas count; otherwise 0.
	Top int

	digester *Digester
	syntax   Syntax
	text     []byte
	formulas []string
	rows     []int            // the row numbers that formulas omits
	cells    []place          // the first cell of each reference on its sheet
	places   map[uint64]place // as in Digester
}

// Syntax holds what a [Part] must know about the XML of a file format.
type Syntax interface {
	// Enter prepares p for the element e. It returns false to leave e out.
	Enter(p *Part, e *xmledit.Node) bool
	// Resolve returns the text that stands for an attribute of e, or for e's text if name is empty. It may
	// add to p instead, and return "".
	Resolve(p *Part, e *xmledit.Node, name, value string) string
}

// Ignored is a set of XML properties that mean nothing, written as words without prefixes:
//
//	selection           the element and its content
//	sheetPr?            the element, if nothing else is left in it
//	pane@topLeftCell    an attribute; without the element's name, of any element
//	row@hidden=0        an attribute that has its default value
type Ignored map[string]bool

// Attribute is an XML attribute without its prefix.
type Attribute struct{ Name, Value string }

// Attributes returns the sorted attributes of a tag of the named element, except for ignored and known ones.
func (ignored Ignored) Attributes(element string, tag []byte, known ...string) (all []Attribute) {
	for full, raw := range xmledit.Attributes(tag) {
		name := string(full[slices.Index(full, ':')+1:])
		if slices.Contains(known, name) || string(full) == "xmlns" || strings.HasPrefix(string(full), "xmlns:") {
			continue
		}
		a := Attribute{name, xmledit.Unescape(raw)}
		word := element + "@" + name
		withValue := word + "=" + normalizeValue(a.Value)
		if !ignored[word] && !ignored[word[len(element):]] && !ignored[withValue] && !ignored[withValue[len(element):]] {
			all = append(all, a)
		}
	}
	slices.SortStableFunc(all, func(a, b Attribute) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// String returns a in a form that is the same for all spellings of its value.
func (a Attribute) String() string { return a.Name + "=" + strconv.Quote(normalizeValue(a.Value)) }

func normalizeValue(text string) string {
	switch text {
	case "true":
		return "1"
	case "false":
		return "0"
	}
	if !strings.Contains(text, ".") {
		return text
	}
	if n, err := strconv.ParseFloat(text, 64); err == nil {
		return strconv.FormatFloat(n, 'g', 12, 64)
	}
	return text
}

// NewPart returns an empty description of something on a sheet, or in the workbook if sheet is empty.
func (d *Digester) NewPart(sheet string, s Syntax) *Part {
	return &Part{Sheet: sheet, digester: d, syntax: s, places: map[uint64]place{}}
}

// IsEmpty reports whether p has nothing but ignored properties.
func (p *Part) IsEmpty() bool { return len(p.text)+len(p.formulas) == 0 }

// String returns the description, except for its references.
func (p *Part) String() string { return string(p.text) }

// AddText adds a word to the description.
func (p *Part) AddText(text string) { p.text = strconv.AppendQuote(p.text, text) }

// Add adds another description.
func (p *Part) Add(other *Part) {
	p.text, p.formulas, p.rows = append(p.text, other.text...), append(p.formulas, other.formulas...), append(p.rows, other.rows...)
	p.cells = append(p.cells, other.cells...)
	maps.Copy(p.places, other.places)
}

// AddRow adds the number of a row, which counts only as long as the tables keep their rows.
func (p *Part) AddRow(row int) { p.rows = append(p.rows, row) }

// AddFormula adds a text with references.
func (p *Part) AddFormula(text string) {
	p.formulas = append(p.formulas, formula.Rewrite(text, func(r formula.Ref) string { return p.describeRef(r, p.Top) }))
}

// AddPlace says where an element applies, for messages only.
func (p *Part) AddPlace(r formula.Ref) {
	if at := (place{column: max(r.Left.N, 1), row: max(r.Top.N, 1)}); p.Sheet == "" {
		at.sheet = r.Sheet
		p.cells = append(p.cells, at)
	} else if r.Sheet == "" || r.Sheet == p.Sheet {
		p.cells = append(p.cells, at)
	}
}

// AddAreas adds the cells to which something applies. It does not matter how they are split in a table.
func (p *Part) AddAreas(areas ...formula.Ref) {
	var all []string
	for _, r := range areas {
		r.IsRange = true
		all = append(all, p.describeRef(r, 0))
	}
	slices.Sort(all)
	p.formulas = append(p.formulas, slices.Compact(all)...)
}

func (p *Part) describeRef(r formula.Ref, top int) string {
	if p.digester.TableOn(cmp.Or(r.Sheet, p.Sheet)) != nil && (r.IsRange || top > 0) {
		p.rows = append(p.rows, r.Top.N, r.Bottom.N)
	}
	p.AddPlace(r)
	return p.digester.Ref(r, p.Sheet, top)
}

// AddXML adds an element with all that it contains. e may be nil.
func (p *Part) AddXML(e *xmledit.Node) {
	ignored, top := p.digester.Ignored, p.Top
	if e == nil || ignored[e.Name] || !p.syntax.Enter(p, e) {
		return
	}
	start, formulas, cells := len(p.text), len(p.formulas), len(p.cells)
	p.text = append(append(p.text, '<'), e.Name...)
	empty := len(p.text)
	for _, a := range ignored.Attributes(e.Name, e.Raw) {
		a.Value = p.syntax.Resolve(p, e, a.Name, a.Value)
		if a.Value != "" {
			p.text = append(append(p.text, ' '), a.String()...)
		}
	}
	hasOwnCell := len(p.cells) > cells
	p.addChildren(e)
	if hasOwnCell || len(p.cells) == cells+1 { // an element with several cells leaves that to its children
		p.places[hashOf([]any{string(p.text[start:]), p.formulas[formulas:]})] = p.cells[cells]
	}
	p.Top = top
	if ignored[e.Name+"?"] && len(p.text) == empty && len(p.formulas) == formulas {
		p.text = p.text[:start]
		return
	}
	p.text = append(p.text, '>')
}

// addChildren adds the content of e. Children with references form a set, since sorting a table reorders its
// notes, and inserting a row splits its rules.
func (p *Part) addChildren(e *xmledit.Node) {
	type child struct{ text, formulas string }
	var placed []child
	for _, c := range e.Children {
		if c.Name == "" {
			if text := xmledit.Unescape(c.Raw); strings.TrimSpace(text) != "" || len(e.Children) == 1 && !strings.Contains(text, "\n") {
				p.text = xmledit.Escape(p.text, p.syntax.Resolve(p, e, "", text))
			}
			continue
		}
		start, formulas := len(p.text), len(p.formulas)
		p.AddXML(c)
		if len(p.formulas) > formulas {
			placed = append(placed, child{string(p.text[start:]), strings.Join(p.formulas[formulas:], ",")})
			p.text, p.formulas = p.text[:start], p.formulas[:formulas]
		}
	}
	slices.SortFunc(placed, func(a, b child) int { return cmp.Or(cmp.Compare(a.text, b.text), cmp.Compare(a.formulas, b.formulas)) })
	for _, c := range slices.Compact(placed) {
		p.text, p.formulas = append(p.text, c.text...), append(p.formulas, c.formulas)
	}
}

// AddPart records p under a topic, unless it is empty.
func (d *Digester) AddPart(topic string, p *Part) {
	if p.IsEmpty() {
		return
	}
	d.AddLook(p.Sheet, topic, p.String(), Formula(strings.Join(p.formulas, ",")))
	for sum, at := range p.places {
		d.addPlace(sheetTopic{p.Sheet, topic}, sum, at)
	}
	for _, row := range p.rows {
		d.exact[sheetTopic{p.Sheet, topic}] += hashOf(row)
	}
}

// AddRowLook records what a row has besides its cells and details, such as its group. look is "" if that is
// nothing. A table's row is compared with the same row of the other version, wherever that is.
func (d *Digester) AddRowLook(sheet string, row int, look string) {
	t := d.TableOn(sheet)
	if look != "" {
		d.addPlace(sheetTopic{sheet, RowLooks}, hashOf([]any{d.Position(sheet, 1, row), look}), place{column: 1, row: row})
	}
	switch {
	case look == "": // the usual case, which a missing entry stands for
	case d.IsFixed(sheet, row):
		d.AddLook(sheet, RowLooks, Formula(fmt.Sprintf("%d:%[1]d", row)), look)
	case t.Marks[row] != "":
		d.addLoose(sheet, RowLooks, t.Marks[row], hashOf(look))
	default:
		d.AddLooseLook(sheet, RowLooks, 0, row, look)
	}
}

// AddLooseLook records the look of an empty cell or row below a table's header. People type into these, so
// their places count only as long as the table keeps its rows. A look that the sheet did not have always
// counts.
func (d *Digester) AddLooseLook(sheet, topic string, column, row int, look string) {
	if look != "" {
		sum := hashOf(look)
		d.exact[sheetTopic{sheet, topic}] += hashOf([3]uint64{uint64(column), uint64(row), sum})
		d.addPlace(sheetTopic{sheet, topic}, hashOf([]any{column, row, sum}), place{column: max(column, 1), row: row})
		d.addLoose(sheet, topic, noMark+strconv.FormatUint(sum, 36), sum)
	}
}

func (d *Digester) addLoose(sheet, topic, name string, sum uint64) {
	at := sheetTopic{sheet, topic}
	if d.loose[at] == nil {
		d.loose[at] = map[string]uint64{}
	}
	d.loose[at][name] = sum
}

// AddUnshared records something that a form does not share, such as a filter's criteria. Only the saved file
// has it; see [Snapshot.Differences].
func (d *Digester) AddUnshared(topic string, parts ...any) { d.unshared[topic] += hashOf(parts) }

func hashOf[T any](v T) uint64 {
	h := fnv.New64a()
	fmt.Fprint(h, v)
	sum := h.Sum64() // hashes are added up, so all bits must depend on the last bytes too
	sum = (sum ^ sum>>32) * 0x9e3779b97f4a7c15
	return sum ^ sum>>29
}
