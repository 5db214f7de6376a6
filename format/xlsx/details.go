package xlsx

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	sheets "aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/table/value"
)

const (
	// sizedColumns is how many columns of a sheet have their widths as details. Programs often state
	// one width for all 16,384.
	sizedColumns = 256
	hiddenWord   = "hidden"
)

// contentText returns what a person would type to get a cell. As in a spreadsheet, an apostrophe marks a text
// that would be taken for something else.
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
		plain, _ := sheets.Number(v.raw)
		return plain
	case !read.IsError && kindOfText(read.Text) != "text":
		return "'" + read.Text
	}
	return read.Text
}

// kindOfText returns what contentText has made a text of.
func kindOfText(text string) string {
	_, err := sheets.Number(text)
	switch {
	case text == "":
		return "empty"
	case text[0] == '\'':
		return "quoted"
	case text[0] == '=' && len(text) > 1:
		return "formula"
	case text == "TRUE" || text == "FALSE":
		return "bool"
	case slices.Contains([]string{"#N/A", "#NULL!", "#DIV/0!", "#VALUE!", "#REF!", "#NAME?", "#NUM!"}, text):
		return "error"
	case err == nil && strings.Trim(text, "0123456789.-+eE") == "":
		return "number"
	}
	return "text"
}

// addCellDetails adds the content and the format of a cell that has a fixed address.
func (d *digester) addCellDetails(g *grid, c *cell, row int, gist string) {
	at := sheets.Address{Sheet: g.name, Column: c.column, Row: row}
	isName := g == d.own && row == d.Header && d.Within(c.column)
	switch {
	case gist == "":
	case isName || c.inArray || c.f != nil && c.f.isArray():
		d.Gist(g.name, c.column, row, gist)
	case c.f != nil:
		d.Detail(at, d.contentText(g, c), gist)
	default:
		text := d.contentText(g, c)
		d.Detail(at, text, text)
	}
	if look := d.look(c); look != "" {
		at.Aspect = sheets.CellFormat
		d.Detail(at, d.formatText(c.style()), look)
	}
}

// addFormatExceptions adds as details the formats of the table's cells that differ from most of their
// column. It returns the looks that are left for the digest.
func (d *digester) addFormatExceptions(looks sheets.ColumnTraits) sheets.ColumnTraits {
	rest, most := sheets.ColumnTraits{}, map[int]string{}
	for column := range looks {
		most[column] = looks.Most(column)
		rest.Add(column, most[column], "")
	}
	if !slices.ContainsFunc(slices.Collect(maps.Values(looks)), func(all map[string][]string) bool { return len(all) > 1 }) {
		return rest
	}

	for _, r := range d.own.between(d.Header+1, d.Last) {
		for _, c := range d.own.peek(r) {
			at, ok := d.AddressOf(d.own.name, c.column, r.number, sheets.CellFormat)
			if look := d.look(&c); ok && look != "" && look != most[c.column] {
				d.Detail(at, d.formatText(c.style()), look)
			}
		}
	}
	return rest
}

// usualStyle returns the style that most of the table's cells in a column have.
func (d *digester) usualStyle(column int) int {
	if style, ok := d.usual[column]; ok {
		return style
	}
	var votes sheets.Votes[int]
	for _, r := range d.own.between(d.Header+1, d.Last) {
		cells, style := d.own.peek(r), 0
		if i := slices.IndexFunc(cells, func(c cell) bool { return c.column == column }); i >= 0 {
			style = cells[i].style()
		}
		votes.Add(style)
	}
	style, n := votes.Most()
	if 2*n <= d.Last-d.Header {
		style = 0
	}
	d.usual[column] = style
	return style
}

// addWidths adds the widths that an element col states.
func (d *digester) addWidths(g *grid, col *xmledit.Node) {
	text, gist := col.Get("width"), strconv.Itoa(int(rounded(col.Get("width"))))
	if isTrue(col.Get("hidden")) {
		text, gist = strings.TrimSpace(text+" "+hiddenWord), gist+hiddenWord
	}
	for column := max(col.Int("min"), 1); column <= min(col.Int("max"), sizedColumns) && text != ""; column++ {
		d.Detail(sheets.Address{Sheet: g.name, Column: column, Aspect: sheets.ColumnSize}, text, gist)
	}
}

// SetDetails implements workbook.DetailEditor.
func (b *document) SetDetails(e *sheets.Edits, gap *sheets.Gap, changes sheets.Changes) (skipped []sheets.Address) {
	p := b.newPatch(e)
	p.Touched = formula.CellSet{}
	d := p.newDigester(gap)
	for _, a := range changes.Addresses() {
		i := slices.IndexFunc(p.grids, func(g *grid) bool { return g.name == a.Sheet })
		row, ok := d.RowOf(a)
		at := a
		at.Row = row
		if i < 0 || !ok || !d.setDetail(p.grids[i], at, changes[a]) {
			skipped = append(skipped, a)
		}
	}

	if len(p.Touched) > 0 {
		p.invalidateResults()
	}
	for _, g := range p.grids {
		g.store()
	}
	return skipped
}

// setDetail reports whether the text is one that the address can have.
func (d *digester) setDetail(g *grid, a sheets.Address, text string) bool {
	switch a.Aspect {
	case sheets.ColumnSize:
		return g.setWidth(a.Column, text)
	case sheets.RowSize:
		return g.setHeight(a.Row, text)
	case sheets.Link:
		return d.setLink(g, a, text)
	case sheets.CellFormat:
		style, ok := d.styleFor(text)
		if text == "" && a.Key != "" {
			style = d.usualStyle(a.Column)
		}
		if ok {
			c := g.cell(g.row(a.Row), a.Column, 0)
			c.open = xmledit.Set(c.open, "s", strconv.Itoa(style))
		}
		return ok
	default:
		isName := g == d.own && a.Row == d.Header && d.Within(a.Column)
		return !isName && d.setContent(g, a, text)
	}
}

func (d *digester) setContent(g *grid, a sheets.Address, text string) bool {
	c := g.cell(g.row(a.Row), a.Column, 0)
	if c.inArray || c.f != nil && c.f.isArray() || d.book.Check(nil, "", value.AppendText(nil, text)) != nil {
		return false
	}
	if d.contentText(g, c) == text { // it keeps its fonts and its result
		return true
	}

	switch kindOfText(text) {
	case "empty":
		*c = newCell(g.prefix, c.column, c.style())
	case "formula":
		resolved, ok := d.ResolveFormula(text[1:])
		if !ok {
			return false
		}
		*c = newCell(g.prefix, c.column, c.style())
		c.f = &cellFormula{open: []byte("<" + g.prefix + "f>"), text: resolved, area: formula.Cell(a.Column, a.Row)}
	case "bool":
		c.setRaw("b", boolText(strings.ToLower(text)))
	case "error":
		c.setRaw("e", text)
	case "number":
		c.setRaw("n", text)
	default:
		text = strings.TrimPrefix(text, "'")
		*c = newCell(g.prefix, c.column, c.style())
		c.setRuns(text, []sheets.Run{{Bytes: len(text)}})
	}
	d.Touched.Add(g.name, a.Column, a.Row)
	g.extendDimension(a.Column, a.Row)
	return true
}

// extendDimension makes the area that a sheet states include a cell. Some programs read no further.
func (g *grid) extendDimension(column, row int) {
	size := g.root.Find("dimension")
	if area, ok := formula.Parse(size.Get("ref")); ok {
		area.Left.N, area.Right.N = min(area.Left.N, column), max(area.Right.N, column)
		area.Top.N, area.Bottom.N = min(area.Top.N, row), max(area.Bottom.N, row)
		size.Set("ref", area.String())
	}
}

func isSize(text string) bool {
	return text == "" || kindOfText(text) == "number" && text[0] != '-'
}

func (g *grid) setHeight(number int, text string) bool {
	if !isSize(text) {
		return false
	}
	r := g.row(number)
	r.open = xmledit.Without(r.open, "ht", "customHeight")
	if text != "" {
		r.open = xmledit.Set(xmledit.Set(r.open, "ht", text), "customHeight", "1")
	}
	return true
}

// setWidth splits the element col that covers a column, so that its neighbours stay as they are.
func (g *grid) setWidth(column int, text string) bool {
	width, isHidden := strings.CutSuffix(text, hiddenWord)
	width = strings.TrimSpace(width)
	top := g.root.Find("worksheet")
	if !isSize(width) || !slices.Contains(top.Elements(), g.data) {
		return false
	}
	list := top.Find("cols")
	if list == nil {
		list = top.New("cols")
		top.Children = slices.Insert(top.Children, slices.Index(top.Children, g.data), list)
	}

	span := func(col *xmledit.Node, first, last int) *xmledit.Node {
		col = col.Copy()
		col.Set("min", strconv.Itoa(first))
		col.Set("max", strconv.Itoa(last))
		return col
	}
	own := list.New("col")
	var cols []*xmledit.Node
	for _, col := range list.Elements() {
		first, last := col.Int("min"), col.Int("max")
		if first < column {
			cols = append(cols, span(col, first, min(last, column-1)))
		}
		if last > column {
			cols = append(cols, span(col, max(first, column+1), last))
		}
		if first <= column && column <= last {
			own = col
		}
	}

	own = span(own, column, column)
	own.Raw = xmledit.Without(own.Raw, "width", "customWidth", "bestFit", "hidden")
	if width != "" {
		own.Set("width", width)
		own.Set("customWidth", "1")
	}
	if isHidden {
		own.Set("hidden", "1")
	}
	if text != "" || own.Int("style")+own.Int("outlineLevel") > 0 {
		cols = append(cols, own)
	}
	slices.SortFunc(cols, func(a, b *xmledit.Node) int { return a.Int("min") - b.Int("min") })
	if list.Children = cols; len(cols) == 0 { // Excel refuses an empty list
		top.Children = slices.DeleteFunc(top.Children, func(e *xmledit.Node) bool { return e == list })
	}
	return true
}

// styleLists are the lists of a workbook's styles that a cell's style refers to by number.
func styleLists() []string { return []string{"font", "fill", "border"} }

// formatText describes a style without the numbers that it has in this workbook, as the elements that it
// refers to: <numFmt formatCode="0.0"/><font><b/></font><fill>...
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
	d.formats[style] = text
	return text
}

// styleFor returns the style that formatText has described, and adds it if the workbook lacks it.
func (d *digester) styleFor(text string) (style int, ok bool) {
	if style, ok := d.styles[text]; ok || text == "" {
		return style, true
	}
	b := d.book
	if b.Tree(stylesPart) == nil {
		b.Put(stylesPart, []byte(plainStyles))
		b.registerPart(stylesPart, "styles")
	}
	sheet := b.Tree(stylesPart).Find("styleSheet")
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
	style = findOrAdd(xfs, xf)
	b.styles = nil
	b.readStyles()
	d.styles[text] = style
	return style, true
}

// findOrAdd returns the number of an element in a list, to which it adds the element if necessary.
func findOrAdd(list, e *xmledit.Node) int {
	all, text := list.Elements(), e.Append(nil)
	if n := slices.IndexFunc(all, func(other *xmledit.Node) bool { return bytes.Equal(other.Append(nil), text) }); n >= 0 {
		return n
	}
	list.Add(e)
	return len(all)
}

// portableXML returns an element without the prefixes that its workbook gives to tags.
func portableXML(e *xmledit.Node) string {
	if e == nil {
		return ""
	}
	root := &xmledit.Node{Children: []*xmledit.Node{e.Copy()}}
	setPrefix(root, "")
	return string(root.Append(nil))
}

// parsePortableXML is the reverse of portableXML, for a file whose tags have a prefix.
func parsePortableXML(text, prefix string) (*xmledit.Node, bool) {
	root, err := xmledit.Parse([]byte(text))
	setPrefix(root, prefix)
	return root, err == nil
}

func setPrefix(root *xmledit.Node, prefix string) {
	root.Remove(func(e *xmledit.Node, _ bool) bool { return e.Name == "extLst" }) // whose namespaces are declared elsewhere
	for e := range root.All() {
		e.Raw = slices.Concat([]byte("<"+prefix), e.Raw[1+len(xmledit.Prefix(e.Raw)):])
	}
}
