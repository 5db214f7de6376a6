package workbook

import (
	"slices"
	"strings"

	"aergo/format/formula"
)

// Object is the text of a detail that nobody would type, such as a chart. It has a line of words for people,
// a line for each formula or area in it, and the rest as the kind of workbook stores it:
//
//	bar chart "Sales"
//	=Stock!$C$2:$C${last}
//	{"xml":"<xdr:twoCellAnchor>...
//
// The formulas stand apart so that they can follow rows, columns and sheets like those of cells.
type Object struct {
	Words    string
	Formulas []string
	Data     string // does not begin with =
	Look     string // stands for Data in the gist, and is no part of the text
}

// String returns the text of the detail.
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

// AddObjects adds objects as details.
func (d *Digester) AddObjects(all Objects) {
	for a, o := range all {
		gist := Object{Data: o.Look}
		for i, f := range o.Formulas {
			gist.Formulas = append(gist.Formulas, d.FormulaGist(f, a.Sheet, 0))
			o.Formulas[i] = d.AnchorFormula(f, a.Sheet)
		}
		d.Detail(a, o.String(), gist.String())
	}
}

// PlaceDrawing returns the address of a drawing that begins in a cell, and the formula for that cell. On the
// rows of a table the formula is a range, whose gist does not change as the drawing moves with them.
func (d *Digester) PlaceDrawing(sheet string, column, row int) (Address, string) {
	a, _ := d.AddressOf(sheet, column, row, Drawing)
	at := formula.Cell(column, row)
	t := d.TableOn(sheet)
	at.IsRange = t != nil && row > t.Header
	return a, at.String()
}

// ResolveObject is ParseObject with the formulas as ResolveFormula returns them.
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

// IsObject reports whether the texts of an aspect are objects.
func (a Aspect) IsObject() bool {
	return slices.Contains([]Aspect{Drawing, MergedCells, ConditionalFormats, Validations, Filter, View, PageSetup, TabColor, Protection}, a)
}

// Join adds another object that has the same address.
func (o *Object) Join(other Object) {
	o.Words = strings.TrimPrefix(o.Words+", "+other.Words, ", ")
	o.Formulas = append(o.Formulas, other.Formulas...)
	o.Data += other.Data
	o.Look += other.Look
}

// Objects are those of one sheet, by their addresses.
type Objects map[Address]*Object

// Add adds an object to those at an address.
func (all Objects) Add(a Address, o Object) {
	if all[a] == nil {
		all[a] = &Object{}
	}
	all[a].Join(o)
}
