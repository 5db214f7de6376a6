package workbook

import (
	"slices"
	"strings"

	"aergo/format/formula"
)

// Object is the stored text for a part of a workbook that cannot be typed into a cell, such as a chart. It
// consists of a readable description, a line for each formula or cell range, and the remaining data as the
// file format stores it:
//
//	bar chart "Sales"
//	=Stock!$C$2:$C${last}
//	{"xml":"<xdr:twoCellAnchor>...
//
// The formulas are separate so that their references can be adjusted, like the references in cells, when
// rows, columns or sheets move.
type Object struct {
	Words    string
	Formulas []string
	Data     string // does not begin with =

	// These are omitted from the text.
	Kind string // tells it from other objects, in the same way for all programs
	Look string // describes Data completely; see [Part]
	// Across and Down are its horizontal and vertical measures, in units so small that saving may change them
	// by one. Down counts only as long as the tables keep their rows.
	Across, Down []int
}

// Shape is what the gist of an [Object] leaves out. It is comparable only between files from one program.
type Shape struct {
	Look         uint64
	Anchor       string // the cell in which a drawing on a table's sheet begins
	Across, Down []int
}

// equals reports whether two objects look the same. Either may be nil.
func (s *Shape) equals(other *Shape, hasSameRows bool) bool {
	if s == nil || other == nil {
		return s == other
	}
	isNear := func(a, b int) bool { return a-b <= 1 && b-a <= 1 }
	return s.Look == other.Look && slices.EqualFunc(s.Across, other.Across, isNear) &&
		(!hasSameRows || s.Anchor == other.Anchor && slices.EqualFunc(s.Down, other.Down, isNear))
}

// String returns o in the text form that [Object] describes.
func (o Object) String() string {
	var out strings.Builder
	out.WriteString(strings.ReplaceAll(o.Words, "\n", " ") + "\n")
	for _, f := range o.Formulas {
		out.WriteString("=" + strings.ReplaceAll(f, "\n", " ") + "\n")
	}
	return out.String() + o.Data
}

// ParseObject is the reverse of Object.String.
func ParseObject(text string) (o Object) {
	o.Words, o.Data, _ = strings.Cut(text, "\n")
	for strings.HasPrefix(o.Data, "=") {
		var line string
		line, o.Data, _ = strings.Cut(o.Data, "\n")
		o.Formulas = append(o.Formulas, line[1:])
	}
	return o
}

// AddObjects records each [Object], such as a chart, as a [Detail] of the workbook at the object's address.
func (d *Digester) AddObjects(all Objects) {
	for a, o := range all {
		gist, anchor := Object{Data: o.Kind}, ""
		for i, f := range o.Formulas {
			gist.Formulas = append(gist.Formulas, d.FormulaGist(f, a.Sheet, 0))
			if spans := d.spansOf(f, a.Sheet, 0); a.Aspect == Drawing && len(spans) > 0 && spans[0].Top < spans[0].Bottom { // not its anchor
				d.ranges.Details[a] = append(d.ranges.Details[a], spans...)
			}
			if i == 0 && a.Aspect == Drawing && d.TableOn(a.Sheet) != nil {
				anchor = f
			}
			o.Formulas[i] = d.AnchorFormula(f, a.Sheet)
		}
		if d.TableOn(a.Sheet) == nil {
			o.Across, o.Down = slices.Concat(o.Across, o.Down), nil
		}
		d.details[a] = Detail{Text: o.String(), Gist: gist.String(), Shape: &Shape{hashOf(o.Look), anchor, o.Across, o.Down}}
	}
}

// PlaceDrawing returns the address of a drawing that is anchored at a cell, and a formula that refers to the
// cell. If the cell is below a table's header, the formula refers to it as a range of one cell. The formula's
// normalized form, from [Digester.FormulaGist], then stays the same when the drawing moves with the table's
// rows.
func (d *Digester) PlaceDrawing(sheet string, column, row int) (Address, string) {
	a, _ := d.AddressOf(sheet, column, row, Drawing)
	at := formula.Cell(column, row)
	t := d.TableOn(sheet)
	at.IsRange = t != nil && row > t.Header
	return a, at.String()
}

// ResolveObject is like ParseObject, but also applies ResolveFormula to each formula. It returns false if a
// row to which one of the formulas is tied has been deleted.
func (d *Digester) ResolveObject(text, on string) (o Object, ok bool) {
	o = ParseObject(text)
	for i, f := range o.Formulas {
		if o.Formulas[i], ok = d.ResolveFormula(f, on); !ok {
			return o, false
		}
	}
	return o, true
}

// TakeFormula removes the first formula of an object and returns it, or "" if there is none left.
func (o *Object) TakeFormula() (text string) {
	if len(o.Formulas) > 0 {
		text, o.Formulas = o.Formulas[0], o.Formulas[1:]
	}
	return text
}

// IsObject reports whether the values of the property a, such as a drawing or a filter, are stored as text in
// the format of an [Object].
func (a Aspect) IsObject() bool {
	return slices.Contains([]Aspect{
		Drawing, Note, MergedCells, ConditionalFormats, Validations, Filter, View, PageSetup, TabColor, Protection,
	}, a)
}

// Join appends to o another object that has the same address.
func (o *Object) Join(other Object) {
	o.Words = strings.TrimPrefix(o.Words+", "+other.Words, ", ")
	o.Formulas = append(o.Formulas, other.Formulas...)
	o.Data += other.Data
	o.Kind, o.Look = o.Kind+other.Kind, o.Look+other.Look
	o.Across, o.Down = append(o.Across, other.Across...), append(o.Down, other.Down...)
}

// Objects maps addresses on one sheet to the [Object] values, such as charts, that are stored there.
type Objects map[Address]*Object

// Add adds o at address a, joining it with any object that is already there.
func (all Objects) Add(a Address, o Object) {
	if all[a] == nil {
		all[a] = &Object{}
	}
	all[a].Join(o)
}
