package ods

import (
	"errors"
	"maps"
	"slices"

	"aergo/format/formula"
	"aergo/format/numfmt"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/internal/lists"
	"aergo/table/value"
)

// patch applies the edits of a table. The rest of the spreadsheet is unchanged, except that references follow
// the rows.
type patch struct {
	workbook.Patch
	*contents
	sheet        *xmledit.Node // the sheet with the table
	rows         map[int]*xmledit.Node
	pattern      pattern
	arrays       []formulaCell // array formulas on the table's sheet
	numberStyles *styleSet     // set by formatCode
}

// contents is an editable copy of content.xml, the part of an ODS file that holds the sheets.
type contents struct {
	book       *document
	root, body *xmledit.Node
	sheets     []*xmledit.Node
}

func (b *document) readContents() (*contents, error) {
	top := b.Tree(contentPart).Find("document-content")
	if err := b.Err(); err != nil {
		return nil, err
	}
	body := top.Find("spreadsheet")
	if body == nil || top.Get("xmlns:office") == "" || top.Get("xmlns:table") == "" || top.Get("xmlns:text") == "" {
		return nil, damagedError(errors.New("its XML uses unsupported namespace prefixes"))
	}
	all := slices.DeleteFunc(body.Elements(), func(e *xmledit.Node) bool { return e.Name != "table" })
	return &contents{book: b, root: b.Tree(contentPart), body: body, sheets: all}, nil
}

// sheetNamed returns the named sheet, or nil if it does not exist.
func (c *contents) sheetNamed(name string) *xmledit.Node {
	return lists.First(c.sheets, func(sheet *xmledit.Node) bool { return sheet.Get("name") == name })
}

// Apply implements workbook.Book.
func (b *document) Apply(e *workbook.Edits) (notes []string, err error) {
	p, err := b.newPatch(e)
	if err != nil {
		return nil, err
	}
	p.PlanMove()
	for _, a := range p.arrays {
		if a.spansRows() {
			p.KeepArray(a.area)
		}
	}
	p.findPattern()
	p.chooseRetainedRows()
	if err := p.checkCapacity(); err != nil {
		return nil, err
	}

	if !p.Move.IsNone() {
		p.updateReferences()
		p.moveRows()
	}
	if len(formulasIn(p.sheets)) > 0 {
		p.Touched = formula.CellSet{}
	}
	p.SetCells(p.renameColumn, p.setRow)
	p.restoreTraits()
	p.invalidateResults()
	return append(p.Notes, p.Overruled...), nil
}

func (b *document) newPatch(e *workbook.Edits) (*patch, error) {
	c, err := b.readContents()
	if err != nil {
		return nil, err
	}
	p := &patch{Patch: workbook.NewPatch(e, b.sheets[e.Sheet].Name), contents: c}
	p.sheet = c.sheetNamed(p.SheetName)
	if p.sheet != nil {
		p.rows = rowLines.split(p.sheet, e.Header, e.Last+1)
	}
	if len(p.rows) <= e.Last-e.Header {
		return nil, damagedError(errors.New("its rows are not in the expected place"))
	}
	p.findArrays()

	// An empty table may be followed by a blank row that only holds the style for the first row to be added.
	// Treat the blank row as a deleted row of the table.
	if r := p.rows[e.Header+1]; e.Last == e.Header && r != nil && len(e.Added) > 0 &&
		!slices.ContainsFunc(r.Children, func(c *xmledit.Node) bool { return c.Name != "" && formulaOf(c) == "" && hasResult(c) }) {
		e.Last++
		e.Gone[e.Last] = true
	}
	return p, nil
}

func (p *patch) findArrays() {
	p.arrays = slices.DeleteFunc(formulasIn([]*xmledit.Node{p.sheet}), func(c formulaCell) bool { return c.Get(matrixRows) == "" })
}

func (p *patch) isFormula(c *xmledit.Node, column, row int) bool {
	return formulaOf(c) != "" || inArray(p.arrays, column, row)
}

// checkCapacity refuses more rows than a sheet can hold, and a new column whose cells are not empty.
func (p *patch) checkCapacity() error {
	end := p.Last
	for number, r := range rowsIn(p.sheet) {
		if number > end && hasContent(r) {
			end = number + repeats(r, rowsRepeated) - 1
		}
	}
	if err := p.CheckLength(end); err != nil {
		return err
	}
	for column, name := range p.Renamed {
		for row := p.Header + 1; row <= p.Last && p.IsNewColumn(column); row++ {
			if !isBlank(peekCell(p.rows[row], column)) {
				return workbook.ColumnBlockedError(name, column, row)
			}
		}
	}
	return nil
}

// moveRows removes the deleted rows and creates the added rows.
func (p *patch) moveRows() {
	m := &p.Move
	p.moveArrays()

	merged := p.splitMerges()

	rowLines.replace(p.sheet, func(number int, row *xmledit.Node) (rows []*xmledit.Node) {
		// The empty rows up to the end of the sheet are one element, which must not grow past the row limit.
		if n := repeats(row, rowsRepeated); number > m.Last && m.Row(number)+n-1 > workbook.MaxRows {
			if m.Row(number) > workbook.MaxRows {
				return nil
			}
			row = copyOf(row, rowsRepeated, workbook.MaxRows-m.Row(number)+1)
		}
		if !m.IsGone(number) {
			rows = append(rows, row)
		}
		return append(rows, lists.Map(m.AddedAfter(number), p.newRow)...)
	})
	for _, area := range merged {
		merge(p.sheet, m.Area(area, false), true)
	}
	p.rows = rowLines.split(p.sheet, p.Header, m.NewLast())
	p.findArrays()
}

// splitMerges returns the merged areas into which a row is inserted.
func (p *patch) splitMerges() (areas []formula.Ref) {
	for row := p.Header; row < p.Last && len(p.Move.After) > 0; row++ {
		for column, c := range cellsIn(p.rows[row]) {
			if area := mergedArea(c, column, row); p.Move.Splits(area) && isMergeable(area) {
				areas = append(areas, area)
			}
		}
	}
	return areas
}

// renameColumn writes a column's name into the header. A new column's header is formatted like its left
// neighbour.
func (p *patch) renameColumn(column int) {
	row := p.HeadingRow(column)
	maps.Copy(p.rows, rowLines.split(p.sheet, row, row))
	c, style := cellAt(p.rows[row], column), peekCell(p.rows[row], column-1).Get("style-name")
	if isBlank(c) && style != "" {
		c.Set("table:style-name", style)
	}
	p.setCell(row, column, p.Heading(column))
}

func (p *patch) setRow(number int, values workbook.Values) {
	links := p.maskLinks(number)
	for _, column := range slices.Sorted(maps.Keys(values)) {
		p.setCell(number, column, values[column])
	}
	for column, link := range links {
		p.unmaskLink(column, number, link)
	}
}

// setCell writes the encoded value enc to a cell, unless the cell has a formula.
func (p *patch) setCell(row, column int, enc []byte) {
	c := cellAt(p.rows[row], column)
	if p.isFormula(c, column, row) {
		p.Wishes = append(p.Wishes, workbook.PendingValue{Column: column, Row: row, Enc: enc})
		return
	}
	like, dates := c, false
	if isBlank(c) && row > p.Header {
		like = p.pattern.columns[column].like
	}
	if kind := like.Get("office:value-type"); row > p.Header {
		enc, dates = p.FormatValue(column, enc)
		dates = dates || kind == "date" || kind == "time" || p.isDuration(c, column, enc)
	}
	if number, ok := p.asNumber(c, column, row, enc); ok {
		enc = number
	}
	if t := setCellValue(c, enc, dates, like); t.IsDate() {
		p.showDate(c, column, t)
	}
	p.Touched.Add(p.SheetName, column, row)
}

// formatCode returns the code of a cell's number format.
func (p *patch) formatCode(c *xmledit.Node, column int) string {
	if p.numberStyles == nil {
		p.numberStyles = newStyleSet(p.book.Tree(stylesPart).Find("styles"), p.root.Find("automatic-styles"))
	}
	return p.numberStyles.codeOf(styleOf(p.sheet, c, column))
}

// isDuration reports whether a value is a duration, and its cell has a format for durations.
func (p *patch) isDuration(c *xmledit.Node, column int, enc []byte) bool {
	text, _ := value.AsText(enc)
	_, ok := numfmt.ParseDuration(string(text))
	return ok && numfmt.Parse(p.formatCode(c, column)).IsDuration()
}

// asNumber returns a value of a column of texts as a number, if it is one and its cell is meant for numbers.
func (p *patch) asNumber(c *xmledit.Node, column, row int, enc []byte) (number []byte, ok bool) {
	text, isText := value.AsText(enc)
	if !isText || row <= p.Header || p.Columns[column].Type != value.TypeText || !workbook.IsPlainNumber(string(text)) {
		return nil, false
	}
	kind := c.Get("office:value-type")
	showsNumbers := workbook.ShowsNumbers(p.formatCode(c, column)) && !isNumberAsText(c)
	if !showsNumbers && kind != "float" && kind != "percentage" && kind != "currency" {
		return nil, false
	}
	number, err := value.ParsePlain(nil, value.TypeAny, text)
	return number, err == nil
}

// isNumberAsText reports whether a cell has a text that looks like a number.
func isNumberAsText(c *xmledit.Node) bool {
	return c.Get("office:value-type") == "string" && workbook.IsPlainNumber(cellValue(c).Text)
}

// invalidateResults removes the results of the formulas that depend on changed cells (p.Touched), directly or
// indirectly. A formula's cell without a valid result is then read as the value that the table has for that
// cell. If a valid result differs from the table's value, invalidateResults adds a note for the user.
func (p *patch) invalidateResults() {
	p.touchDependents(p.Touched)

	var kept workbook.FormulaNotes
	for _, w := range p.Wishes {
		c, stale := cellAt(p.rows[w.Row], w.Column), p.Touched.Has(p.SheetName, w.Column, w.Row)
		if !stale {
			kept.Add(p.ColumnName(w.Column), formula.Cell(w.Column, w.Row), cellValue(c), hasResult(c), w.Enc)
		}
		if stale || !hasResult(c) {
			invalidateResult(c, cellWith(w.Enc))
		}
	}
	p.Overruled = kept.Notes()
	p.dropResults(p.Touched.Has, p.MayBeRead)
}

// touchDependents extends the set touched with the formula cells that depend on a cell in the set, directly
// or indirectly. Charts lose their cached values.
func (c *contents) touchDependents(touched formula.CellSet) {
	var all []*formula.Dependent
	for _, f := range formulasIn(c.sheets) {
		d := &formula.Dependent{Area: f.area}
		formula.Scan(formula.FromODF(formulaOf(f.Node)), d.Read, func(n formula.Name) { d.ReadName(n, nil) })
		all = append(all, d)
	}
	touched.AddDependents(all)
	c.dropPreviews()
}

// dropResults removes the stored results of the formulas that are stale. Only a cell that is read into a
// table keeps its result as an assumed one. Elsewhere that would be a hidden copy of a replaced value.
func (c *contents) dropResults(isStale, isRead workbook.CellTest) {
	eachCalculated(c.sheets, func(sheet string, column, row int, cell *xmledit.Node) {
		if hasResult(cell) && isStale(sheet, column, row) {
			invalidateResult(cell, cellValue(cell))
		}
		if !hasResult(cell) && !isRead(sheet, column, row) && cellValue(cell).Text != "" {
			blank := workbook.Empty()
			blank.NoResult = !isRead(sheet, 0, 0) // a total without a result would fail an import of its sheet
			invalidateResult(cell, blank)
		}
	})
}
