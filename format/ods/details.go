package ods

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/table/value"
)

// SetDetails implements workbook.Book.
func (b *document) SetDetails(tables []workbook.Placement, changes workbook.Changes) (skipped []workbook.Address) {
	d, err := b.newDigester(tables)
	if err != nil {
		b.Fail(err)
		return nil
	}
	skipped = slices.DeleteFunc(changes.Addresses(), func(a workbook.Address) bool { return d.setDetail(a, changes[a]) })
	d.touchDependents(d.touched)
	d.dropResults(d.touched.Has, d.HasCell)
	return skipped
}

// setDetail sets the cell content, format or other property at address a to text (see [workbook.Detail]). It
// reports whether the address exists and the text is valid for it.
func (d *digester) setDetail(a workbook.Address, text string) (ok bool) {
	sheet := d.sheetNamed(a.Sheet)
	if a.Sheet == "" {
		sheet = d.body
	}
	if a.Row, ok = d.RowOf(a); !ok || sheet == nil {
		return false
	}

	switch a.Aspect {
	case workbook.Content:
		return !d.IsHeading(a.Sheet, a.Column, a.Row) && d.setContent(sheet, a, text)
	case workbook.CellFormat:
		return d.setFormat(sheet, a, text)
	case workbook.ColumnSize:
		return d.setWidth(sheet, a.Column, text)
	case workbook.RowSize:
		return d.setSize(rowLines.at(sheet, a.Row), text, "")
	case workbook.Link:
		if a.IsInTable() {
			text, ok = workbook.UnmaskLink(text, d.tableIn(sheet).valuesIn(a.Row))
		}
		return ok && d.setLink(cellOn(sheet, a.Column, a.Row), text)
	case workbook.Note:
		return d.setNote(cellOn(sheet, a.Column, a.Row), text)
	case workbook.Visibility:
		return d.setProperties(sheet, "table", "table:display", strconv.FormatBool(text == ""))
	case workbook.MergedCells:
		return d.setMerged(sheet, a, text)
	case workbook.NamedRange:
		return d.setName(sheet, a, text)
	case workbook.Drawing:
		return d.setDrawing(sheet, a, text)
	case workbook.ConditionalFormats:
		return d.setRuleRanges(a, text)
	default:
		return false
	}
}

// cellOn returns the element of a sheet's cell, creating it or splitting it from a repeated element if
// necessary.
func cellOn(sheet *xmledit.Node, column, row int) *xmledit.Node {
	columnLines.extend(sheet, column)
	return cellAt(rowLines.at(sheet, row), column)
}

// isMomentText reports whether a spreadsheet takes a text for a date, a time or a duration.
func isMomentText(text string) bool {
	return !strings.Contains(contentOf(value.AppendText(nil, text), true, "").attributes, `"string"`)
}

// contentText returns the text that a user would type to produce the cell.
func (d *digester) contentText(c *xmledit.Node, on string) string {
	if text := formulaOf(c); text != "" {
		return "=" + d.AnchorFormula(formula.FromODF(text), on)
	}
	if isBlank(c) {
		return ""
	}
	switch read := cellValue(c); {
	case read.Text == "" || read.IsMoment || read.IsError:
		return read.Text
	case !read.IsText:
		return strings.ToUpper(read.Text) // a number, TRUE or FALSE
	case isMomentText(read.Text):
		return "'" + read.Text
	default:
		return workbook.QuoteInput(read.Text)
	}
}

func (d *digester) setContent(sheet *xmledit.Node, a workbook.Address, text string) bool {
	c, kind := cellOn(sheet, a.Column, a.Row), workbook.KindOfInput(text)
	enc := value.AppendText(nil, strings.TrimPrefix(text, "'"))
	if c.Get(matrixRows) != "" || d.book.Check(nil, "", enc) != nil {
		return false
	}
	if d.contentText(c, a.Sheet) == text { // unchanged, so keep its fonts and its result
		return true
	}

	written, link, old := "", linkOf(c), cellValue(c)
	switch kind {
	case workbook.FormulaInput, workbook.ErrorInput:
		resolved, ok := d.ResolveFormula(strings.TrimPrefix(text, "="), a.Sheet)
		if !ok {
			return false
		}
		enc, written = nil, formula.ToODF(resolved)
	case workbook.BoolInput, workbook.NumberInput:
		var err error
		if enc, err = value.ParseJSON([]byte(strings.ToLower(text))); err != nil {
			return false
		}
	case workbook.EmptyInput:
		enc = nil
	default:
	}

	c.Raw = xmledit.Without(c.Raw, "formula")
	setCellValue(c, enc, kind == workbook.TextInput, c)
	if kind == workbook.NumberInput && c.Get("office:value-type") == "string" { // the number has more than 15 digits
		c.Set("office:value-type", "float")
		c.Set("office:value", text)
	}
	if written != "" {
		d.declare("of")
		c.Set("table:formula", written)
	}
	if kind == workbook.FormulaInput {
		invalidateResult(c, old) // a table's cell must keep a value
	}
	d.touched.Add(a.Sheet, a.Column, a.Row)
	d.setLink(c, link)
	return true
}

// linkOf returns the target of the first link in a cell's text, or "".
func linkOf(c *xmledit.Node) string { return c.Child("p").Find("a").Get("href") }

// setLink makes the text of a cell a link. It returns false if there is no text.
func (c *contents) setLink(cell *xmledit.Node, target string) bool {
	p := cell.Child("p")
	if p == nil || linkOf(cell) == target {
		return linkOf(cell) == target
	}
	var children []*xmledit.Node
	for _, e := range p.Children {
		if e.Name == "a" {
			children = append(children, e.Children...)
		} else {
			children = append(children, e)
		}
	}
	p.Children = children
	if target != "" {
		c.declare("xlink")
		link := p.New("a", "xlink:href", target, "xlink:type", "simple")
		link.Children, p.Children = children, []*xmledit.Node{link}
	}
	return true
}

// valuesIn returns the texts of the table's cells in a row, by column.
func (p *patch) valuesIn(row int) map[int]string {
	values := map[int]string{}
	for column := range p.Columns {
		values[column] = cellValue(peekCell(p.rows[row], column)).Text
	}
	return values
}

// maskLinks returns the links of a row's cells, by column, with the row's values in them replaced by
// placeholders; see [workbook.MaskLink].
func (p *patch) maskLinks(row int) map[int]string {
	links := map[int]string{}
	for column := range p.Columns {
		if link := linkOf(peekCell(p.rows[row], column)); link != "" {
			links[column] = workbook.MaskLink(link, p.valuesIn(row))
		}
	}
	return links
}

// unmaskLink sets a cell's link to the address in the argument masked, after replacing the address's
// placeholders by the row's values. It removes the link if a placeholder stands for a value that the row no
// longer has.
func (p *patch) unmaskLink(column, row int, masked string) {
	link, _ := workbook.UnmaskLink(masked, p.valuesIn(row))
	p.setLink(cellAt(p.rows[row], column), link)
}

// restoreTraits restores the hyperlinks in a table's cells, and the texts that look like numbers, after the
// table's values have been written back into a [workbook.Form].
func (p *patch) restoreTraits() {
	for old, traits := range p.Traits {
		for column, t := range traits {
			if !p.Move.Holds(old) || p.Gone[old] || !p.Within(column) {
				continue
			}
			c := cellAt(p.rows[p.Move.Row(old)], column)
			if enc, isSet := p.Cells[old][column]; t.Text && isSet && formulaOf(c) == "" {
				setCellValue(c, enc, false, nil)
			}
			p.unmaskLink(column, p.Move.Row(old), t.Link)
		}
	}
}

// defaultWidth is the width of a column that has not been resized. LibreOffice writes it explicitly for the
// columns in use.
const defaultWidth = "2.258cm"

// millimeters converts a length such as 2.5cm to whole millimeters. It returns 0 for an invalid length.
func millimeters(length string) int {
	split := max(len(length)-2, 0)
	n, err := strconv.ParseFloat(length[:split], 64)
	if err != nil || !(n > 0 && n < math.MaxInt16) {
		return 0
	}
	return int(math.Round(n * map[string]float64{"mm": 1, "cm": 10, "in": 25.4, "pt": 25.4 / 72}[length[split:]]))
}

// sizeOf returns the size of a row or a column, or "" if it is sized automatically.
func (d *digester) sizeOf(line *xmledit.Node) string {
	properties := d.styles[line.Get("style-name")].Find(line.Name + "-properties")
	if properties.Get("use-optimal-row-height") == "true" {
		return ""
	}
	return cmp.Or(properties.Get("style:column-width"), properties.Get("style:row-height"))
}

// usualWidth returns the width of the columns beyond workbook.SizedColumns, which is the sheet's default.
func (d *digester) usualWidth(sheet *xmledit.Node) string {
	end := 0
	for e := range sheet.All(columnLines.name()) {
		end += repeats(e, columnsRepeated)
		if end > workbook.SizedColumns {
			return cmp.Or(d.sizeOf(e), defaultWidth)
		}
	}
	return defaultWidth
}

// setWidth sets the width of a column. If column is 0, it sets the width of all columns that have the sheet's
// default width.
func (d *digester) setWidth(sheet *xmledit.Node, column int, text string) (ok bool) {
	usual := d.usualWidth(sheet)
	if column > 0 {
		return d.setSize(columnLines.at(sheet, column), text, usual)
	}
	columnLines.extend(sheet, workbook.SizedColumns+1)
	for e := range sheet.All(columnLines.name()) {
		if size := d.sizeOf(e); (size == "" || millimeters(size) == millimeters(usual)) && e.Get("visibility") == "" {
			ok = d.setSize(e, text, defaultWidth)
		}
	}
	return ok
}

// addSize adds the size of a row or a column, unless it is the usual one.
func (d *digester) addSize(at workbook.Address, line *xmledit.Node, usual string) {
	size := d.sizeOf(line)
	if millimeters(size) == millimeters(usual) {
		size = ""
	}
	gist, portable := strconv.Itoa(millimeters(size)), workbook.PortableSize(float64(millimeters(size)), line.Get("visibility") == "collapse")
	if line.Get("visibility") == "collapse" {
		size, gist = strings.TrimSpace(size+" "+workbook.Hidden), gist+workbook.Hidden
	}
	if size != "" {
		d.AddDetail(at, size, gist)
		d.SetPortable(at, portable)
	}
}

func (d *digester) setSize(line *xmledit.Node, text, usual string) bool {
	size, isHidden := strings.CutSuffix(text, workbook.Hidden)
	size = strings.TrimSpace(size)
	if size != "" && millimeters(size) == 0 {
		return false
	}
	line.Raw = xmledit.Without(line.Raw, "visibility")
	if isHidden {
		line.Set("table:visibility", "collapse")
	}
	if line.Name == columnLines.name() {
		return d.setProperties(line, line.Name, "style:column-width", cmp.Or(size, usual))
	}
	return d.setProperties(line, line.Name, "style:row-height", cmp.Or(size, "4.5mm"),
		"style:use-optimal-row-height", strconv.FormatBool(size == ""))
}

// The attributes of the first cell in a merged area, and the element name of the other cells.
const (
	spannedRows    = "table:number-rows-spanned"
	spannedColumns = "table:number-columns-spanned"
	coveredCell    = "covered-table-cell"
)

func mergedArea(c *xmledit.Node, column, row int) formula.Ref {
	return spannedArea(column, row, repeats(c, spannedColumns), repeats(c, spannedRows))
}

// merge merges the cells of an area, or unmerges them if isMerged is false.
func merge(sheet *xmledit.Node, area formula.Ref, isMerged bool) {
	rowLines.extend(sheet, area.Bottom.N)
	columnLines.extend(sheet, area.Right.N)
	for row, r := range rowLines.split(sheet, area.Top.N, area.Bottom.N) {
		cellLines.extend(r, area.Right.N)
		for column, c := range cellLines.split(r, area.Left.N, area.Right.N) {
			name := cellLines.name()
			c.Raw = xmledit.Without(c.Raw, spannedRows, spannedColumns)
			if isMerged && row == area.Top.N && column == area.Left.N {
				c.Set(spannedRows, strconv.Itoa(area.Bottom.N-row+1))
				c.Set(spannedColumns, strconv.Itoa(area.Right.N-column+1))
			} else if isMerged {
				name = coveredCell
			}
			c.Raw, c.Name = []byte(strings.Replace(string(c.Raw), c.Name, name, 1)), name
		}
	}
}

// isMergeable reports whether area can become a merged cell: it must have several cells, but few enough that
// an XML element can be created for each.
func isMergeable(area formula.Ref) bool {
	cells := (area.Right.N - area.Left.N + 1) * (area.Bottom.N - area.Top.N + 1)
	return !area.IsEmpty() && area.Left.N > 0 && area.Top.N > 0 && cells > 1 && cells <= maxRepeatedCells
}

func (d *digester) setMerged(sheet *xmledit.Node, a workbook.Address, text string) bool {
	o, _ := d.ResolveObject(text, a.Sheet)
	area, ok := formula.Parse(o.TakeFormula())
	if text != "" && (!ok || !isMergeable(area)) {
		return false
	}
	if old := mergedArea(cellOn(sheet, a.Column, a.Row), a.Column, a.Row); isMergeable(old) {
		merge(sheet, old, false)
	}
	if text != "" {
		merge(sheet, area, true)
	}
	return true
}

// addNames adds the named ranges of a sheet, or of the whole spreadsheet.
func (d *digester) addNames(scope *xmledit.Node) {
	on := scope.Get("name")
	for _, e := range scope.Child("named-expressions").Elements() {
		written := cmp.Or(e.Get("expression"), "=["+e.Get("cell-range-address")+"]")
		text := formula.FromODF(written)
		if !formula.IsPortableODF(written) {
			d.AddGist(on, "named ranges", e.Get("name"), written)
			continue
		}
		at := workbook.Address{Sheet: on, Key: e.Get("name"), Aspect: workbook.NamedRange}
		d.AddFormula(at, text)
		if others := d.Ignored.Attributes(e.Name, e.Raw, "name", "expression", "cell-range-address"); len(others) > 0 {
			d.AddLook(on, "options of named ranges", at.Key, others)
		}
	}
}

func (d *digester) setName(scope *xmledit.Node, a workbook.Address, text string) bool {
	resolved, ok := d.ResolveFormula(strings.TrimPrefix(text, "="), a.Sheet)
	if !ok {
		return false
	}
	list := scope.Child("named-expressions")
	if list == nil {
		list = d.sheets[0].New("named-expressions")
		at := len(scope.Children)
		if scope == d.body {
			at = endOfSheets(scope)
		}
		scope.Children = slices.Insert(scope.Children, at, list)
	}
	list.Remove(func(e *xmledit.Node, _ bool) bool { return e.Get("name") == a.Key })
	d.touched.Add(a.Sheet, 0, 0) // any touched cell makes all formulas with names stale
	if text == "" {
		return true
	}

	written, base := formula.ToODF(resolved), "$"+formula.QuoteSheet(d.sheets[0].Get("name"))+".$A$1"
	if address, ok := strings.CutPrefix(written, "of:=["); ok && strings.Index(address, "]") == len(address)-1 {
		list.Add(list.New("named-range", "table:name", a.Key, "table:base-cell-address", base,
			"table:cell-range-address", strings.TrimSuffix(address, "]")))
		return true
	}
	d.declare("of")
	list.Add(list.New("named-expression", "table:name", a.Key, "table:base-cell-address", base, "table:expression", written))
	return true
}

// DefinedNames implements workbook.Book.
func (b *document) DefinedNames() map[string][]string {
	names := map[string][]string{}
	for e := range b.Tree(contentPart).All("named-range", "named-expression") {
		name, text := strings.ToLower(e.Get("name")), e.Get("expression")
		if e.Name == "named-range" {
			text = "=[" + e.Get("cell-range-address") + "]"
		}
		names[name] = append(names[name], formula.FromODF(text))
	}
	return names
}
