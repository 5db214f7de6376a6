package xlsx

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/table/value"
)

// contentText returns the input that a person would type to produce c.
func (d *digester) contentText(g *grid, c *cell) string {
	read, _ := d.book.readCell(c) // a damaged cell counts as empty
	switch v := d.book.content(c); {
	case c.f != nil:
		return "=" + d.AnchorFormula(c.f.text, g.name)
	case read.IsEmpty:
		return ""
	case v.kind == "b":
		return strings.ToUpper(read.Text)
	case d.book.isNumber(c):
		plain, _ := workbook.Number(v.raw)
		return plain
	case read.IsError:
		return read.Text
	}
	return workbook.QuoteInput(read.Text)
}

// addCellDetails adds the content and the format of a cell that has a fixed address.
func (d *digester) addCellDetails(g *grid, c *cell, row int) {
	at := workbook.Address{Sheet: g.name, Column: c.column, Row: row}
	switch text := d.contentText(g, c); {
	case text == "" || text == "'":
	case d.IsHeading(g.name, c.column, row):
		d.AddGist(g.name, workbook.Columns, c.column, row, d.inputFact(g, c))
	case c.inArray || c.f != nil && c.f.isArray():
		d.AddGist(g.name, workbook.Arrays, d.Position(g.name, c.column, row), d.inputFact(g, c))
	case c.f != nil:
		d.AddFormula(at, c.f.text)
	default:
		d.AddDetail(at, text, text)
	}
	d.addFormat(at, c)
}

// addFormat records the format of c as a [workbook.Detail], a separately mergeable part of the workbook. The
// address at may name a cell, a row or a column.
func (d *digester) addFormat(at workbook.Address, c *cell) {
	if look := d.look(c); look != "" {
		at.Aspect = workbook.CellFormat
		d.AddDetail(at, d.formatText(c.style()), look)
		d.SetPortable(at, d.portableFormat(look))
	}
}

// addRowDetails adds the height and format of a row. On a filtered sheet, the row is not recorded as hidden.
func (d *digester) addRowDetails(g *grid, r *row, isFiltered bool) {
	at, height := workbook.Address{Sheet: g.name, Row: r.number, Aspect: workbook.RowSize}, ""
	if isTrue(xmledit.Get(r.open, "customHeight")) {
		height = xmledit.Get(r.open, "ht")
	}
	isHidden := isTrue(xmledit.Get(r.open, "hidden")) && !isFiltered
	d.addSize(at, height, isHidden)
	d.SetPortable(at, workbook.PortableSize(portableHeight(r), isHidden))
	if isTrue(xmledit.Get(r.open, "customFormat")) {
		d.addFormat(at, &cell{open: r.open})
	}
}

func (d *digester) addSize(at workbook.Address, size string, isHidden bool) {
	gist := strconv.Itoa(int(rounded(size)))
	if isHidden {
		size, gist = strings.TrimSpace(size+" "+workbook.Hidden), gist+workbook.Hidden
	}
	if size != "" {
		d.AddDetail(at, size, gist)
	}
}

// addFormatExceptions records the format of each table cell that differs from the most common format in its
// column, as a separately merged [workbook.Detail]. It returns the most common format of each column, which
// the caller hashes to detect changes.
func (d *digester) addFormatExceptions(t *placedTable, looks workbook.ColumnTraits) workbook.ColumnTraits {
	rest, most := workbook.ColumnTraits{}, map[int]string{}
	for column := range looks {
		most[column] = looks.MostCommon(column)
		rest.Add(column, most[column], "")
		d.SetUsual(workbook.Address{Sheet: t.SheetName, Column: column, Aspect: workbook.CellFormat}, d.portableFormat(most[column]))
	}
	if !slices.ContainsFunc(slices.Collect(maps.Values(looks)), func(all map[string][]string) bool { return len(all) > 1 }) {
		return rest
	}
	isStyled := map[int]bool{}
	for column := range most {
		isStyled[column] = t.tableGrid.columnStyle(column) != 0
	}

	for _, r := range t.tableGrid.between(t.Header+1, t.Last) {
		cells := t.tableGrid.peek(r)
		for column, usual := range most {
			c := newCell("", column, 0)
			if i, ok := slices.BinarySearchFunc(cells, column, func(c cell, n int) int { return c.column - n }); ok {
				c = cells[i]
			} else if isStyled[column] { // an omitted cell has the format of its column
				continue
			}
			at, ok := d.AddressOf(t.tableGrid.name, column, r.number, workbook.CellFormat)
			switch look := d.look(&c); {
			case !ok || look == usual: // no exception
			case look == "":
				d.AddDetail(at, d.formatText(0), workbook.Plain)
			default:
				d.AddDetail(at, d.formatText(c.style()), look)
			}
			d.SetPortable(at, d.portableFormat(d.look(&c)))
		}
	}
	return rest
}

// usualStyle returns the style of the table's cells in a column that have no detail; see addFormatExceptions.
func (d *digester) usualStyle(t *placedTable, column int) int {
	if style, ok := t.usual[column]; ok {
		return style
	}
	looks, styles := workbook.ColumnTraits{}, map[string]int{}
	for _, r := range t.tableGrid.between(t.Header+1, t.Last) {
		cells, look := t.tableGrid.peek(r), ""
		if i := slices.IndexFunc(cells, func(c cell) bool { return c.column == column }); i >= 0 {
			look = d.look(&cells[i])
			styles[look] = cells[i].style()
		}
		looks.Add(column, look, "")
	}
	t.usual[column] = styles[looks.MostCommon(column)]
	return t.usual[column]
}

// addColumns adds the widths and formats of the columns that a col element covers.
func (d *digester) addColumns(g *grid, col *xmledit.Node) {
	styled := newCell("", 0, col.Int("style"))
	for column := max(col.Int("min"), 1); column <= min(col.Int("max"), workbook.SizedColumns); column++ {
		at := workbook.Address{Sheet: g.name, Column: column, Aspect: workbook.ColumnSize}
		d.addSize(at, col.Get("width"), isTrue(col.Get("hidden")))
		d.SetPortable(at, portableSize(col.Get("width"), isTrue(col.Get("hidden"))))
		d.addFormat(at, &styled)
		name := workbook.Formula(formula.ColumnName(column) + ":" + formula.ColumnName(column))
		d.addOtherAttributes(g.name, workbook.ColumnLooks, name, col.Name, col.Raw, "min", "max", "width", "customWidth", "style", "hidden")
	}
	if col.Int("max") > workbook.SizedColumns {
		d.AddLook(g.name, workbook.ColumnLooks, rounded(col.Get("width")), d.look(&styled),
			d.Ignored.Attributes(col.Name, col.Raw, "min", "max", "width", "customWidth", "style"))
	}
}

// SetDetails implements workbook.Book.
func (b *document) SetDetails(tables []workbook.Placement, changes workbook.Changes) (skipped []workbook.Address) {
	d := b.newDigester(tables)
	skipped = slices.DeleteFunc(changes.Addresses(), func(a workbook.Address) bool { return d.setDetail(a, changes[a]) })

	if len(d.touched) > 0 {
		d.fitColumnNames()
		d.touchDependents(d.touched)
	}
	d.dropResults(d.touched.Has, d.HasCell)
	d.store()
	b.fitActiveSheet()
	return skipped
}

// setDetail sets the part of the workbook at the address a, such as a cell's content or format or a column's
// width, to text. It reports false if the workbook has no such address, or if text is not valid there.
func (d *digester) setDetail(a workbook.Address, text string) (ok bool) {
	if a.Aspect == workbook.NamedRange {
		return d.setName(a, text)
	}
	i := slices.IndexFunc(d.grids, func(g *grid) bool { return g.name == a.Sheet })
	if a.Row, ok = d.RowOf(a); !ok || i < 0 || d.grids[i].root.Find("worksheet") == nil {
		return false
	}

	switch g := d.grids[i]; a.Aspect {
	case workbook.Content:
		return !d.IsHeading(g.name, a.Column, a.Row) && d.setContent(g, a, text)
	case workbook.CellFormat:
		return d.setFormat(g, a, text)
	case workbook.ColumnSize:
		return a.Column > 0 && g.setWidth(a.Column, text)
	case workbook.RowSize:
		return g.setHeight(a.Row, text)
	case workbook.Link:
		return d.setLink(g, a, text)
	case workbook.Note:
		return d.setNote(g, a, text)
	case workbook.Visibility:
		return d.book.setVisibility(g.name, text)
	case workbook.Drawing:
		return d.setDrawing(g, a, text)
	default:
		return d.setSetting(g, a, text)
	}
}

func (d *digester) setFormat(g *grid, a workbook.Address, text string) bool {
	style, ok := d.styleFor(text)
	if text == "" && a.IsInTable() {
		style = d.usualStyle(d.tableIn(g), a.Column)
	}
	switch {
	case !ok:
	case a.Row == 0:
		g.editColumn(a.Column, func(col *xmledit.Node) { col.Set("style", strconv.Itoa(style)) })
	case a.Column == 0:
		r := g.row(a.Row)
		r.open = xmledit.Set(xmledit.Set(r.open, "s", strconv.Itoa(style)), "customFormat", strconv.FormatBool(style > 0))
	default:
		c := g.cell(g.row(a.Row), a.Column, 0)
		c.open = xmledit.Set(c.open, "s", strconv.Itoa(style))
	}
	return ok
}

func (d *digester) setContent(g *grid, a workbook.Address, text string) bool {
	c := g.cell(g.row(a.Row), a.Column, 0)
	if c.inArray || c.f != nil && c.f.isArray() || d.book.Check(nil, "", value.AppendText(nil, text)) != nil {
		return false
	}
	if d.contentText(g, c) == text { // unchanged: keep the cell's fonts and result
		return true
	}

	switch workbook.KindOfInput(text) {
	case workbook.EmptyInput:
		*c = newCell(g.prefix, c.column, c.style())
	case workbook.FormulaInput:
		resolved, ok := d.ResolveFormula(text[1:], g.name)
		if !ok {
			return false
		}
		old := d.book.content(c)
		old.exists = true
		*c = newCell(g.prefix, c.column, c.style())
		c.invalidateResult(old) // a table's cell must keep a value
		c.f = &cellFormula{open: []byte("<" + g.prefix + "f>"), text: resolved, area: formula.Cell(a.Column, a.Row)}
	case workbook.BoolInput:
		c.setRaw("b", boolText(strings.ToLower(text)))
	case workbook.ErrorInput:
		c.setRaw("e", text)
	case workbook.NumberInput:
		c.setRaw("n", text)
	default:
		text = strings.TrimPrefix(text, "'")
		*c = newCell(g.prefix, c.column, c.style())
		c.setRuns(text, []workbook.Run{{Bytes: len(text)}})
	}
	d.touched.Add(g.name, a.Column, a.Row)
	g.extendDimension(a.Column, a.Row)
	return true
}

// extendDimension extends the sheet's declared dimension to include a cell. Some programs read nothing
// outside it.
func (g *grid) extendDimension(column, row int) {
	size := g.root.Find("dimension")
	if area, ok := formula.Parse(size.Get("ref")); ok {
		area.Left.N, area.Right.N = min(area.Left.N, column), max(area.Right.N, column)
		area.Top.N, area.Bottom.N = min(area.Top.N, row), max(area.Bottom.N, row)
		size.Set("ref", area.String())
	}
}

// parseSize reads the text of a width or a height.
func parseSize(text string) (size string, isHidden, ok bool) {
	size, isHidden = strings.CutSuffix(text, workbook.Hidden)
	size = strings.TrimSpace(size)
	return size, isHidden, size == "" || workbook.KindOfInput(size) == workbook.NumberInput && size[0] != '-'
}

func (g *grid) setHeight(number int, text string) bool {
	height, isHidden, ok := parseSize(text)
	if !ok {
		return false
	}
	r := g.row(number)
	r.open = xmledit.Without(r.open, "ht", "customHeight", "hidden")
	if height != "" {
		r.open = xmledit.Set(xmledit.Set(r.open, "ht", height), "customHeight", "1")
	}
	if isHidden {
		r.open = xmledit.Set(r.open, "hidden", "1")
	}
	return true
}

func (g *grid) setWidth(column int, text string) bool {
	width, isHidden, ok := parseSize(text)
	if !ok {
		return false
	}
	g.editColumn(column, func(col *xmledit.Node) {
		col.Raw = xmledit.Without(col.Raw, "width", "customWidth", "bestFit", "hidden")
		if width != "" {
			col.Set("width", width)
			col.Set("customWidth", "1")
		}
		if isHidden {
			col.Set("hidden", "1")
		}
	})
	return true
}

// spanColumns returns a copy of a col element that covers the columns from first to last.
func spanColumns(col *xmledit.Node, first, last int) *xmledit.Node {
	col = col.Copy()
	col.Set("min", strconv.Itoa(first))
	col.Set("max", strconv.Itoa(last))
	return col
}

// editColumn calls edit on a col element for the given column alone, splitting a wider element so that
// neighboring columns are unchanged.
func (g *grid) editColumn(column int, edit func(col *xmledit.Node)) {
	list := g.element("cols")
	own := list.New("col")
	var cols []*xmledit.Node
	for _, col := range list.Elements() {
		first, last := col.Int("min"), col.Int("max")
		if first < column {
			cols = append(cols, spanColumns(col, first, min(last, column-1)))
		}
		if last > column {
			cols = append(cols, spanColumns(col, max(first, column+1), last))
		}
		if first <= column && column <= last {
			own = col
		}
	}

	own = spanColumns(own, column, column)
	edit(own)
	if own.Get("width")+own.Get("hidden") != "" || own.Int("style")+own.Int("outlineLevel") > 0 {
		cols = append(cols, own)
	}
	g.setColumns(cols)
}

// setColumns replaces the col elements of the sheet.
func (g *grid) setColumns(cols []*xmledit.Node) {
	slices.SortFunc(cols, func(a, b *xmledit.Node) int { return a.Int("min") - b.Int("min") })
	g.element("cols").Children = cols
	if len(cols) == 0 { // Excel refuses an empty list
		g.root.Remove(func(e *xmledit.Node, _ bool) bool { return e.Name == "cols" })
	}
}

// styleLists returns the names of the style elements that a cell style refers to by index.
func styleLists() []string { return []string{"font", "fill", "border"} }

// formatText describes a style independently of its indexes in this workbook, by concatenating the elements
// that it refers to: <numFmt formatCode="0.0"/><font><b/></font><fill>...
func (d *digester) formatText(style int) string {
	if text, ok := d.formats[style]; ok {
		return text
	}
	styles := d.book.Tree(stylesPart)
	xf := styles.Find("cellXfs").Elements()[style]
	numbers := xf.New("numFmt", "numFmtId", cmp.Or(xf.Get("numFmtId"), "0"))
	for f := range styles.Find("numFmts").All("numFmt") {
		if f.Get("numFmtId") == xf.Get("numFmtId") {
			numbers = xf.New("numFmt", "formatCode", f.Get("formatCode"))
		}
	}

	parts := []string{portableXML(numbers)}
	for _, name := range styleLists() {
		if all, n := styles.Find(name+"s").Elements(), xf.Int(name+"Id"); n >= 0 && n < len(all) {
			parts = append(parts, portableXML(all[n]))
		}
	}
	text := strings.Join(parts, "") + portableXML(xf.Find("alignment")) + portableXML(xf.Find("protection"))
	if others := d.Ignored.Attributes(xf.Name, xf.Raw, "numFmtId", "fontId", "fillId", "borderId", "xfId"); len(others) > 0 {
		e := xf.New("xf")
		for _, a := range others {
			e.Set(a.Name, a.Value)
		}
		text += portableXML(e)
	}
	if name := d.styleName(xf); name != "" {
		text += portableXML(xf.New("cellStyle", "name", name))
	}
	d.formats[style] = text
	return text
}

// styleFor returns the index of the style that text, a result of formatText, describes. It adds the style if
// the workbook lacks it.
func (d *digester) styleFor(text string) (style int, ok bool) {
	if style, ok := d.styles[text]; ok || text == "" {
		return style, true
	}
	b, sheet := d.book, d.book.styleSheet()
	xfs := sheet.Find("cellXfs")
	if xfs == nil {
		return 0, false
	}
	parts, ok := parsePortableXML(text, xmledit.Prefix(xfs.Raw))
	if !ok || parts.Find("numFmt") == nil {
		return 0, false
	}

	id := parts.Find("numFmt").Int("numFmtId")
	if code := parts.Find("numFmt").Get("formatCode"); code != "" {
		id = formatID(sheet, code)
	}
	xf := xfs.New("xf", "numFmtId", strconv.Itoa(id), "applyNumberFormat", "1")
	for _, e := range parts.Elements() {
		applies := "apply" + strings.ToUpper(e.Name[:1]) + e.Name[1:]
		if list := sheet.Find(e.Name + "s"); list != nil && slices.Contains(styleLists(), e.Name) {
			xf.Set(e.Name+"Id", strconv.Itoa(findOrAdd(list, e)))
			xf.Set(applies, "1")
		} else if e.Name == "alignment" || e.Name == "protection" {
			xf.Add(e)
			xf.Set(applies, "1")
		}
	}
	for name, raw := range xmledit.Attributes(cmp.Or(parts.Child("xf"), xfs.New("xf")).Raw) {
		if xf.Get(string(name)) == "" {
			xf.Set(string(name), xmledit.Unescape(raw))
		}
	}
	for _, e := range d.lists["cellStyle"] {
		if e.Get("name") == parts.Child("cellStyle").Get("name") {
			xf.Set("xfId", e.Get("xfId"))
		}
	}
	style = findOrAdd(xfs, xf)
	b.readStyles()
	d.styles[text] = style
	return style, true
}

// styleSheet returns the workbook's styleSheet element, creating it if necessary.
func (b *document) styleSheet() *xmledit.Node {
	if b.Tree(stylesPart) == nil {
		b.Put(stylesPart, []byte(plainStyles))
		b.registerPart(stylesPart, "styles")
	}
	return b.Tree(stylesPart).Find("styleSheet")
}

// findOrAdd returns the index of e in list, appending e if the list has no equal element.
func findOrAdd(list, e *xmledit.Node) int {
	all, text := list.Elements(), e.Append(nil)
	if n := slices.IndexFunc(all, func(other *xmledit.Node) bool { return bytes.Equal(other.Append(nil), text) }); n >= 0 {
		return n
	}
	list.Add(e)
	return len(all)
}

// portableXML returns the XML of e without the namespace prefixes of its workbook.
func portableXML(e *xmledit.Node) string {
	if e == nil {
		return ""
	}
	root := &xmledit.Node{Children: []*xmledit.Node{e.Copy()}}
	setPrefix(root, "")
	return string(root.Append(nil))
}

// parsePortableXML is the reverse of portableXML: it parses text, and gives its tags the namespace prefix
// that the target workbook uses.
func parsePortableXML(text, prefix string) (*xmledit.Node, bool) {
	root, err := xmledit.Parse([]byte(text))
	setPrefix(root, prefix)
	return root, err == nil
}

func setPrefix(root *xmledit.Node, prefix string) {
	root.Remove(func(e *xmledit.Node, _ bool) bool { return e.Name == "extLst" }) // its namespaces are declared elsewhere
	for e := range root.All() {
		e.Raw = slices.Concat([]byte("<"+prefix), e.Raw[1+len(xmledit.Prefix(e.Raw)):])
		for _, name := range xmledit.AttributeNames(e.Raw) {
			if strings.Contains(name, ":") && name != "xml:space" {
				e.Raw = xmledit.Without(e.Raw, name)
			}
		}
	}
}
