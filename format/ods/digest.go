package ods

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"aergo/format"
	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/internal/lists"
)

// digester reads and writes the parts of a spreadsheet other than the rows of its tables. It identifies
// styles by their content, since their names change each time that LibreOffice saves the file.
type digester struct {
	*contents
	*workbook.Digester
	tables     []*placedTable
	styles     map[string]*xmledit.Node   // automatic styles, by name
	fonts      map[string]string          // families, by the names of their faces
	validated  map[string]formula.Ref     // the first cell of each validation, by its name
	looks      map[string]string          // cache of look
	portable   map[string]*workbook.Shape // cache of portableFormat
	lineStyles map[string]string          // cache of describeLine
	formats    map[string]string          // the results of formatText
	touched    formula.CellSet            // cells that SetDetails has changed
	budget     int                        // how many repeated cells may still become details
	repeated   format.Expansion           // their formulas
}

// placedTable is one of the tables in the spreadsheet that a [digester] reads, with its location.
type placedTable struct {
	*patch
	gap    *workbook.Gap
	extent *workbook.Extent
}

func (b *document) newDigester(tables []workbook.Placement) (*digester, error) {
	c, err := b.readContents()
	if err != nil {
		return nil, err
	}
	d := &digester{
		contents: c, Digester: workbook.NewDigester(b.sheets, changedBySaving+defaults), budget: maxRepeatedCells,
		looks: map[string]string{"": "", "Default": ""}, lineStyles: map[string]string{}, portable: map[string]*workbook.Shape{},
		styles: map[string]*xmledit.Node{}, formats: map[string]string{}, touched: formula.CellSet{},
		repeated: format.Expansion{FileBytes: b.Size()},
	}
	for _, e := range b.Peek(stylesPart).Find("styles").Elements() {
		if isNumberFormat(e) {
			d.styles[e.Get("name")] = e
		}
	}
	for _, e := range c.root.Find("automatic-styles").Elements() {
		d.styles[e.Get("name")] = e
	}
	d.fonts, d.validated = map[string]string{}, map[string]formula.Ref{}
	for _, e := range c.root.Find("font-face-decls").Elements() {
		d.fonts[e.Get("name")] = e.Get("font-family")
	}
	for _, t := range tables {
		p, err := b.newPatch(t.Edits)
		if err != nil {
			return nil, err
		}
		d.tables = append(d.tables, &placedTable{p, t.Gap, d.AddTable(t.Gap, &p.Patch)})
	}
	return d, nil
}

// tableIn returns the table on a sheet, or nil.
func (d *digester) tableIn(sheet *xmledit.Node) *placedTable {
	return lists.First(d.tables, func(t *placedTable) bool { return t.sheet == sheet })
}

// digest returns the [workbook.Form] that describes a spreadsheet whose tables' values have been removed.
func (d *digester) digest() workbook.Form {
	for _, t := range d.tables {
		for row, r := range rowsIn(t.sheet) {
			if row > t.Last && hasContent(r) {
				t.extent.Below = row
				break
			}
		}
	}
	for e := range d.body.Child("data-pilot-tables").All("data-pilot-table") {
		for _, area := range parseAddresses(e.Get(targetRange)) {
			d.AddPivot(area)
		}
	}
	for _, t := range d.tables {
		d.addTableBody(t)
	}
	for _, sheet := range d.sheets {
		d.addSheet(sheet)
		d.addDrawings(sheet)
		d.addNames(sheet)
		d.addRestOfSheet(sheet)
	}
	for _, c := range formulasIn(d.sheets) {
		if c.Get(matrixRows) != "" || !d.IsFixed(c.area.Sheet, c.area.Top.N) {
			d.AddRanges(c.area.Sheet, c.area.Left.N, c.area.Top.N, formula.FromODF(formulaOf(c.Node)))
		}
	}
	d.addNames(d.body)
	d.addRestOfBook()
	return d.Form(d.book.Program())
}

// Program implements workbook.Book.
func (b *document) Program() string { return b.Tree(metaPart).Find("generator").Text() }

// Foreign implements workbook.Book.
func (b *document) Foreign() []string { return nil }

// look returns the description of a cell style, or "" for the default. Its maps repeat the conditional
// formats.
func (d *digester) look(style string) string {
	if _, ok := d.looks[style]; !ok && d.styles[style] == nil {
		d.looks[style] = style
	} else if !ok {
		e := &xmledit.Node{Name: "style", Raw: xmledit.Without(d.styles[style].Raw, "style:name")}
		e.Children = slices.DeleteFunc(d.styles[style].Elements(), func(c *xmledit.Node) bool { return c.Name == "map" })
		d.looks[style] = d.describe(e)
	}
	return d.looks[style]
}

// formulaGist returns a cell's formula with references that do not change when table rows are added or
// deleted (see [workbook.Digester.FormulaGist]), or "" if the cell has no formula.
func (d *digester) formulaGist(c *xmledit.Node, on string, row int) string {
	return d.FormulaGist(formula.FromODF(formulaOf(c)), on, row)
}

// addTableBody records the formulas, formatting and links of a table's cells. A cell that is formatted
// differently from most of its column gets its own [workbook.Detail].
func (d *digester) addTableBody(t *placedTable) {
	formulas, looks, usual, name := workbook.ColumnTraits{}, workbook.ColumnTraits{}, workbook.ColumnTraits{}, t.SheetName
	for column := t.Left; column <= t.Right; column++ {
		styles, inherited := map[int]string{}, styleOf(t.sheet, nil, column)
		for _, row := range t.gap.Rows {
			c := peekCell(t.rows[row], column)
			if repeats(c, matrixRows) > 1 {
				d.AddGist(name, workbook.Arrays, column, workbook.Formula(d.formulaGist(c, name, 0)))
			} else {
				formulas.Add(column, d.formulaGist(c, name, row), t.extent.Marks[row])
			}
			styles[row] = cmp.Or(c.Get("style-name"), inherited)
			looks.Add(column, d.look(styles[row]), t.extent.Marks[row])
		}

		most := looks.MostCommon(column)
		usual.Add(column, most, "")
		for row, style := range styles {
			at, ok := d.AddressOf(name, column, row, workbook.CellFormat)
			if look := d.look(style); look == most {
				d.SetUsual(workbook.Address{Sheet: name, Column: column, Aspect: workbook.CellFormat}, d.portableFormat(style))
			} else if ok {
				d.AddDetail(at, d.formatText(cmp.Or(style, "Default")), cmp.Or(look, workbook.Plain))
				d.SetPortable(at, d.portableFormat(style))
			}
			if link := t.gap.Traits[row][column].Link; ok && link != "" {
				at.Aspect = workbook.Link
				d.AddDetail(at, link, link)
			}
		}
	}
	d.Columns(name, formulas, usual)
}

// maxStyledRows is the largest repeat count of an empty row for which the row's size and format are still
// recorded as workbook details. The limit is needed because LibreOffice writes one repeated row up to the end
// of the sheet.
const maxStyledRows = 1000

// addSheet adds a sheet's columns, its rows, and the cells outside its table.
func (d *digester) addSheet(sheet *xmledit.Node) {
	name, t := sheet.Get("name"), d.tableIn(sheet)
	usual, groups := d.usualWidth(sheet), d.groupsOf(sheet)
	if millimeters(usual) != millimeters(defaultWidth) {
		d.AddDetail(workbook.Address{Sheet: name, Aspect: workbook.ColumnSize}, usual, strconv.Itoa(millimeters(usual)))
	}
	d.SetUsual(workbook.Address{Sheet: name, Aspect: workbook.CellFormat}, d.portableFormat(""))
	d.SetUsual(workbook.Address{Sheet: name, Aspect: workbook.ColumnSize}, workbook.PortableSize(float64(millimeters(usual)), false))
	var inherited []string // default cell style of each column, from 0
	for e := range sheet.All("table-column") {
		for range min(repeats(e, columnsRepeated), workbook.SizedColumns-len(inherited)) {
			inherited = append(inherited, e.Get("default-cell-style-name"))
			at := workbook.Address{Sheet: name, Column: len(inherited), Aspect: workbook.ColumnSize}
			d.addSize(at, e, usual)
			d.addFormat(at, e.Get("default-cell-style-name"))
			if look := groups[e] + d.describeLine(e, true); look != "" {
				letters := formula.ColumnName(at.Column)
				d.AddLook(name, workbook.ColumnLooks, workbook.Formula(letters+":"+letters), look)
			}
		}
	}

	arrays := slices.DeleteFunc(formulasIn([]*xmledit.Node{sheet}), func(c formulaCell) bool { return c.Get(matrixRows) == "" })
	for first, r := range rowsIn(sheet) {
		n := repeats(r, rowsRepeated)
		if n > maxStyledRows && !hasContent(r) {
			continue
		}
		for row := first; row < min(first+n, workbook.MaxRows+1) && (row == first || d.budget > 0); row++ {
			if d.IsFixed(name, row) {
				d.addSize(workbook.Address{Sheet: name, Row: row, Aspect: workbook.RowSize}, r, "")
			}
			d.AddRowLook(name, row, groups[r]+d.describeRow(r, d.IsFixed(name, row)))
			d.findValidated(name, row, r)
			d.eachCell(r, row > first, func(column int, c *xmledit.Node) {
				at, style := workbook.Address{Sheet: name, Column: column, Row: row}, c.Get("style-name")
				if style == "" && column <= len(inherited) && !isBlank(c) {
					style = inherited[column-1]
				}
				d.addNote(at, c.Child("annotation"))
				if (t == nil || row <= t.Header || row > t.Last || !t.Within(column)) && !d.IsInPivot(name, column, row) {
					d.addCell(at, c, style, inArray(arrays, column, row))
				}
			})
		}
	}
}

// findValidated records the cells of a row that are the first with their validations.
func (d *digester) findValidated(sheet string, row int, r *xmledit.Node) {
	for column, c := range cellsIn(r) {
		name := c.Get("content-validation-name")
		if _, isKnown := d.validated[name]; name != "" && !isKnown {
			cell := formula.Cell(column, row)
			cell.Sheet = sheet
			d.validated[name] = cell
		}
	}
}

// describeRow returns what a row and its cells have besides their contents, formats and details.
func (d *digester) describeRow(r *xmledit.Node, isFixed bool) string {
	text, left := d.describeLine(r, isFixed), ""
	for column, c := range cellsIn(r) {
		if look := d.describeCell(c, isFixed); look != left { // it does not matter how cells are repeated
			text, left = text+fmt.Sprint(column, look), look
		}
	}
	return text
}

// eachCell calls fn for each column of a row that has a content, a format or a note.
func (d *digester) eachCell(r *xmledit.Node, isRepeated bool, fn func(column int, c *xmledit.Node)) {
	for first, c := range cellsIn(r) {
		last := min(first+repeats(c, columnsRepeated)-1, workbook.MaxColumns)
		if isBlank(c) && len(c.Children) == 0 {
			if d.look(c.Get("style-name")) == "" && mergedArea(c, first, 1) == formula.Cell(first, 1) {
				continue
			}
			last = min(last, workbook.SizedColumns)
		}
		for column := first; column <= last && (column == first || d.budget > 0); column++ {
			if column > first || isRepeated {
				d.budget--
				if err := d.repeated.AddFormula(c.Get("formula")); err != nil {
					d.book.Fail(err)
					return
				}
			}
			fn(column, c)
		}
	}
}

// addCell records a cell that lies outside the tables. If the cell keeps its position when tables gain or
// lose rows, it is stored as [workbook.Detail] values, which can be merged. Otherwise it is only hashed, so
// that a change is detected.
func (d *digester) addCell(at workbook.Address, c *xmledit.Node, style string, isArray bool) {
	name, place := at.Sheet, d.Position(at.Sheet, at.Column, at.Row)
	if !d.IsFixed(name, at.Row) {
		if !isBlank(c) {
			d.AddGist(name, workbook.CellsAround, place, workbook.CellInput(cellValue(c), d.formulaGist(c, name, 0)))
			d.AddLook(name, workbook.CellsAround, place, d.look(style), c.Get(spannedColumns), linkOf(c))
		} else {
			d.AddLooseLook(name, workbook.CellsAround, at.Column, at.Row, d.look(style))
		}
		return
	}

	switch text := d.contentText(c, name); {
	case text == "":
	case d.IsHeading(name, at.Column, at.Row):
		d.AddGist(name, workbook.Columns, at.Column, at.Row, text)
	case isArray:
		d.AddGist(name, workbook.Arrays, place, workbook.Formula(d.formulaGist(c, name, 0)))
	case formulaOf(c) != "" && !formula.IsPortableODF(formulaOf(c)):
		d.AddGist(name, "formulas across sheets or files", place, formulaOf(c))
	case formulaOf(c) != "":
		d.AddFormula(at, formula.FromODF(formulaOf(c)))
	default:
		d.AddDetail(at, text, text)
	}
	d.addFormat(at, style)
	for _, p := range c.Elements() {
		for span := range p.All("span") {
			if isParagraph(p) {
				d.AddLook(name, workbook.Fonts, place, span.Text(), d.look(span.Get("style-name")))
			}
		}
	}

	if link := linkOf(c); link != "" {
		at.Aspect = workbook.Link
		d.AddDetail(at, link, link)
	}
	if area := mergedArea(c, at.Column, at.Row); area != formula.Cell(at.Column, at.Row) {
		at.Aspect = workbook.MergedCells
		d.AddObjects(workbook.Objects{at: {Words: "merged", Formulas: []string{area.String()}}})
	}
}
