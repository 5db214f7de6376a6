package xlsx

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// digester reads and writes the parts of a workbook other than the rows of its tables. It identifies styles
// and other objects by content rather than by their indexes in the file, which change every time a
// spreadsheet saves it.
type digester struct {
	*gridSet
	*workbook.Digester
	tables  []*placedTable
	looks   []workbook.Look // by style
	formats map[int]string  // cache of formatText
	styles  map[string]int  // cache of styleFor
	touched formula.CellSet // the cells that SetDetails has changed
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
		gridSet: b.readGrids(), Digester: workbook.NewDigester(b.Sheets()), looks: b.styleLooks(),
		formats: map[int]string{}, styles: map[string]int{}, touched: formula.CellSet{},
	}
	for _, t := range tables {
		p := d.newPatch(t.Edits)
		d.tables = append(d.tables, &placedTable{p, t.Gap, d.AddTable(t.Gap, &p.Patch), map[int]int{}})
	}
	return d
}

// tableIn returns the table on a sheet, or nil.
func (d *digester) tableIn(g *grid) *placedTable {
	for _, t := range d.tables {
		if t.tableGrid == g {
			return t
		}
	}
	return nil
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
		d.addOtherCells(g)
		d.addSettings(g)
		d.addAttachments(g)
		d.addDrawings(g)
		d.addLinks(g)
	}
	for _, t := range d.tables {
		d.addTableBody(t)
	}
	d.addNames()
	for _, name := range slices.Concat(d.book.Names("xl/vbaProject"), d.book.Names("xl/embeddings/")) {
		d.AddLook("", workbook.Attachments, d.book.File(name).CRC32)
	}
	for _, name := range d.book.Names("xl/chartsheets/") {
		d.AddGist("", "chart sheets", len(d.book.Names("xl/chartsheets/")))
		for _, l := range d.book.links(name) {
			if l.kind == "drawing" {
				d.addDrawingFacts("", l.file, d.book.Tree(l.file))
			}
		}
	}
	about := d.book.Tree("docProps/app.xml")
	return d.Form(strings.TrimSpace(about.Find("Application").Text() + " " + about.Find("AppVersion").Text()))
}

// styleLooks returns the appearance of each cell style, by index.
func (b *document) styleLooks() (all []workbook.Look) {
	styles := b.Tree(stylesPart)
	codes := map[string]string{}
	for f := range styles.Find("numFmts").All("numFmt") {
		codes[f.Get("numFmtId")] = strings.ToLower(strings.ReplaceAll(f.Get("formatCode"), `\`, ""))
	}
	lists := map[string][]*xmledit.Node{}
	for _, name := range []string{"font", "fill", "border"} {
		lists[name] = styles.Find(name + "s").Elements()
	}
	for _, xf := range styles.Find("cellXfs").Elements() {
		look := workbook.Look{Numbers: cmp.Or(codes[xf.Get("numFmtId")], xf.Get("numFmtId")), Rest: visibleAttributes(xf)}
		for _, name := range slices.Sorted(maps.Keys(lists)) {
			if n := xf.Int(name + "Id"); n >= 0 && n < len(lists[name]) {
				look.Rest += visibleAttributes(lists[name][n])
			}
		}
		all = append(all, look)
	}
	return all
}

// visibleAttributes returns the attributes of a font, fill, border or alignment that affect its appearance.
// Programs write other attributes too, and not the same ones each time.
func visibleAttributes(style *xmledit.Node) (text string) {
	for e := range style.All() {
		if slices.Contains([]string{"charset", "family", "scheme", "protection"}, e.Name) {
			continue
		}
		if e.Name == "b" || e.Name == "i" || e.Name == "u" || e.Name == "strike" {
			text += e.Name
		}
		for _, name := range []string{
			"val", "rgb", "theme", "tint", "indexed", "patternType", "style", "horizontal", "vertical", "wrapText", "indent", "textRotation",
		} {
			if v := e.Get(name); !slices.Contains([]string{"", "general", "bottom", "false", "none"}, v) && (v != "0" || name == "theme") {
				text += fmt.Sprintf(" %s.%s=%s", e.Name, name, v)
			}
		}
	}
	return text
}

// look returns a description of the appearance of c, or "" if c has the default style.
func (d *digester) look(c *cell) string {
	if c.style() <= 0 || c.style() >= len(d.looks) {
		return ""
	}
	return d.looks[c.style()].DiffFrom(d.looks[0], c.isFormula())
}

// addOtherCells adds the rows and cells of a sheet that are outside the table's body.
func (d *digester) addOtherCells(g *grid) {
	t, isFiltered := d.tableIn(g), g.root.Find("filterColumn") != nil
	for _, r := range g.rows {
		isFixed := t == nil || r.number <= t.Header
		if isFixed {
			d.addRowDetails(g, r, isFiltered)
		}
		for _, c := range g.peek(r) {
			if !isFixed && r.number <= t.Last && t.Within(c.column) {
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
			}
		}
	}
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

// addAttachments adds the tables and notes of a sheet.
func (d *digester) addAttachments(g *grid) {
	for _, table := range d.book.nativeTables(g.sheet) {
		t := describeTable(table)
		d.AddLook(g.name, workbook.NativeTables, t.Name, workbook.Formula(d.Ref(t.Area, g.name, 0)), t.Area.Right.N-t.Area.Left.N, t.Totals,
			table.Find("tableStyleInfo").Get("name"))
	}
	for _, pivot := range d.book.linked(g.file, "pivotTable") {
		d.AddLook(g.name, workbook.PivotTables, pivot.Find("pivotTableDefinition").Get("name"))
	}
	for _, list := range d.book.linked(g.file, "comments") {
		for note := range list.All("comment") {
			at, _ := formula.Parse(note.Get("ref"))
			d.AddLook(g.name, workbook.Notes, d.Position(g.name, at.Left.N, at.Top.N), richText(note.Append(nil)))
		}
	}
}
