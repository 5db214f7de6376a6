package xlsx

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/internal/lists"
)

// digester reads and writes the parts of a workbook other than the rows of its tables. It identifies styles
// and other objects by content rather than by their indexes in the file, which change every time a
// spreadsheet saves it.
type digester struct {
	*gridSet
	*workbook.Digester
	tables   []*placedTable
	claimed  map[*xmledit.Node]bool     // the elements that details hold
	linkMaps map[string]map[string]link // cache of linksByID
	codes    map[string]string          // the custom number formats, by ID
	lists    map[string][]*xmledit.Node // the fonts, fills, borders and named styles
	looks    []string                   // by style
	portable map[string]*workbook.Shape // cache of portableFormat, by look
	formats  map[int]string             // cache of formatText
	styles   map[string]int             // cache of styleFor
	touched  formula.CellSet            // the cells that SetDetails has changed
}

// placedTable is one of the tables in the workbook that a [digester] reads, with its position on its sheet.
type placedTable struct {
	*patch
	gap    *workbook.Gap
	extent *workbook.Extent
	usual  map[int]int // cache of usualStyle
}

func (b *document) newDigester(tables []workbook.Placement) *digester {
	d := &digester{
		gridSet: b.readGrids(), Digester: workbook.NewDigester(b.Sheets(), changedBySaving+defaults),
		claimed: map[*xmledit.Node]bool{}, linkMaps: map[string]map[string]link{},
		portable: map[string]*workbook.Shape{}, formats: map[int]string{}, styles: map[string]int{}, touched: formula.CellSet{},
	}
	d.readLooks()
	for _, t := range tables {
		p := d.newPatch(t.Edits)
		d.tables = append(d.tables, &placedTable{p, t.Gap, d.AddTable(t.Gap, &p.Patch), map[int]int{}})
	}
	return d
}

// tableIn returns the table on a sheet, or nil.
func (d *digester) tableIn(g *grid) *placedTable {
	return lists.First(d.tables, func(t *placedTable) bool { return t.tableGrid == g })
}

// digest returns the [workbook.Form] that describes a workbook whose table values have already been removed.
func (d *digester) digest() workbook.Form {
	for _, t := range d.tables {
		for _, r := range t.tableGrid.between(t.Last+1, workbook.MaxRows) {
			if slices.ContainsFunc(t.tableGrid.peek(r), func(c cell) bool { return t.Within(c.column) && !c.isBlank() }) {
				t.extent.Below = r.number
				break
			}
		}
	}

	for _, g := range d.grids {
		for r, c := range g.calculatedCells() {
			if c.f != nil && (c.f.isArray() || !d.IsFixed(g.name, r.number)) {
				d.AddRanges(g.name, c.column, r.number, c.f.text)
			}
		}
		for _, pivot := range d.book.linked(g.file, "pivotTable") {
			if area, ok := formula.Parse(pivot.Find("location").Get("ref")); ok {
				area.Sheet = g.name
				d.AddPivot(area)
			}
		}
		d.addUsualLooks(g)
		d.addOtherCells(g)
		d.addSettings(g)
		d.addDrawings(g)
		d.addLinks(g)
		d.addNotes(g)
		d.addRestOfSheet(g)
	}
	for _, t := range d.tables {
		d.addTableBody(t)
	}
	d.addNames()
	d.addRestOfBook()
	form := d.Form(d.book.Program())
	form.Foreign = d.book.Foreign()
	return form
}

// Program implements workbook.Book.
func (b *document) Program() string {
	about := b.Tree("docProps/app.xml")
	return strings.TrimSpace(about.Find("Application").Text() + " " + about.Find("AppVersion").Text())
}

// readLooks describes each cell style.
func (d *digester) readLooks() {
	styles := d.book.Tree(stylesPart)
	d.codes, d.lists = map[string]string{}, map[string][]*xmledit.Node{}
	for f := range styles.Find("numFmts").All("numFmt") {
		d.codes[f.Get("numFmtId")] = strings.ReplaceAll(f.Get("formatCode"), `\`, "")
	}
	for _, name := range append(styleLists(), "cellStyle") {
		d.lists[name] = styles.Find(name + "s").Elements()
	}
	d.looks = lists.Map(styles.Find("cellXfs").Elements(), func(xf *xmledit.Node) string { return d.describeStyle(xf) + d.styleName(xf) })
}

// describeStyle returns the description of an xf element, with the font, fill and border that it refers to.
func (d *digester) describeStyle(xf *xmledit.Node) string {
	if xf == nil {
		return ""
	}
	id := cmp.Or(xf.Get("numFmtId"), "0")
	text := cmp.Or(d.codes[id], id) + d.describe(&xmledit.Node{
		Name: xf.Name, Raw: xmledit.Without(xf.Raw, "numFmtId", "fontId", "fillId", "borderId", "xfId"), Children: xf.Children,
	})
	parts := []string{text}
	for _, name := range styleLists() {
		parts = append(parts, d.describe(at(d.lists[name], cmp.Or(xf.Get(name+"Id"), "0"))))
	}
	return strings.Join(parts, "")
}

// styleName returns the named style on which a cell's style is based, or "" for the default.
func (d *digester) styleName(xf *xmledit.Node) string {
	isBase := func(e *xmledit.Node) bool { return xf.Int("xfId") != 0 && e.Int("xfId") == xf.Int("xfId") }
	return lists.First(d.lists["cellStyle"], isBase).Get("name")
}

// look returns a description of the appearance of c, or "" if c has the default style.
func (d *digester) look(c *cell) string {
	if c.style() <= 0 || c.style() >= len(d.looks) || d.looks[c.style()] == d.looks[0] {
		return ""
	}
	return d.looks[c.style()]
}

// addOtherCells adds the rows and cells of a sheet that are outside the table's body.
func (d *digester) addOtherCells(g *grid) {
	t, isFiltered := d.tableIn(g), g.root.Find("filterColumn") != nil
	for _, r := range g.rows {
		isFixed := t == nil || r.number <= t.Header
		if isFixed {
			d.addRowDetails(g, r, isFiltered)
		}
		cells := g.peek(r)
		look := d.describeRow(r, cells, isFixed, isFiltered)
		if !isFixed && isTrue(xmledit.Get(r.open, "customFormat")) {
			if at, _ := d.AddressOf(g.name, 0, r.number, workbook.CellFormat); at.Key != "" {
				d.addFormat(at, &cell{open: r.open})
			} else {
				look += d.look(&cell{open: r.open})
			}
		}
		d.AddRowLook(g.name, r.number, look)
		for _, c := range cells {
			if !isFixed && r.number <= t.Last && t.Within(c.column) || d.IsInPivot(g.name, c.column, r.number) {
				continue
			}
			if runs := d.runsOf(&c); runs != nil {
				d.AddLook(g.name, workbook.Fonts, d.Position(g.name, c.column, r.number), runs)
			}
			if isFixed {
				d.addCellDetails(g, &c, r.number)
			} else if input := d.inputFact(g, &c); input != "" {
				d.AddGist(g.name, workbook.CellsAround, d.Position(g.name, c.column, r.number), input)
				d.AddLook(g.name, workbook.CellsAround, d.Position(g.name, c.column, r.number), d.look(&c))
			} else {
				d.AddLooseLook(g.name, workbook.CellsAround, c.column, r.number, d.look(&c))
			}
		}
	}
}

// describeRow returns what a row and its cells have besides their contents, formats and details.
func (d *digester) describeRow(r *row, cells []cell, isFixed, isFiltered bool) (text string) {
	known := []string{"r", "s", "ht", "customHeight", "customFormat"}
	if isFixed || isFiltered {
		known = append(known, "hidden")
	}
	if others := d.Ignored.Attributes("row", r.open, known...); len(others) > 0 {
		text = fmt.Sprint(others)
	}
	if !isFixed && isTrue(xmledit.Get(r.open, "customHeight")) {
		text += fmt.Sprint(" height ", rounded(xmledit.Get(r.open, "ht")))
	}
	for _, c := range cells {
		others := d.Ignored.Attributes("c", c.open, "r", "s", "t", "vm")
		if c.f != nil {
			others = append(others, d.Ignored.Attributes("f", c.f.open, "t", "ref", "si")...)
		}
		if len(others) > 0 {
			text += fmt.Sprint(c.column, others)
		}
	}
	return text
}

// inputFact returns the value or formula that a user has entered in c, in the form in which
// [workbook.Digester.AddGist] records it for comparing versions of the workbook.
func (d *digester) inputFact(g *grid, c *cell) any {
	read, _ := d.book.readCell(c) // a damaged cell is not an error here
	return workbook.CellInput(read, d.FormulaGist(read.Formula, g.name, 0))
}

func rounded(number string) float64 {
	n, _ := strconv.ParseFloat(number, 64)
	return math.Round(n)
}

// addTableBody records the formatting and formulas of a table's columns.
func (d *digester) addTableBody(t *placedTable) {
	formulas, looks, name := workbook.ColumnTraits{}, workbook.ColumnTraits{}, t.SheetName
	for _, r := range t.tableGrid.between(t.Header+1, t.Last) {
		mark, cells := t.extent.Marks[r.number], t.tableGrid.peek(r)
		for column := t.Left; column <= t.Right && mark != ""; column++ {
			text, look := "", ""
			if i, ok := slices.BinarySearchFunc(cells, column, func(c cell, n int) int { return c.column - n }); ok {
				if f := cells[i].f; f != nil && f.spansRows() {
					d.AddGist(name, workbook.Arrays, column, workbook.Formula(d.FormulaGist(f.text, name, 0)))
				} else if f != nil {
					text = d.FormulaGist(f.text, name, r.number)
				}
				look = d.look(&cells[i])
			}
			formulas.Add(column, text, mark)
			looks.Add(column, look, mark)
		}
	}
	d.Columns(name, formulas, d.addFormatExceptions(t, looks))

	for row, traits := range t.gap.Traits {
		for column, trait := range traits {
			if trait.Runs != nil {
				d.AddLook(name, workbook.Fonts, column, t.extent.Marks[row], trait.Runs)
			}
		}
	}
}
