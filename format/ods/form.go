package ods

import (
	"slices"
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// Strip implements workbook.Book.
func (b *document) Strip(e *workbook.Edits, gap *workbook.Gap) (workbook.Form, error) {
	p, err := b.newPatch(e)
	if err != nil {
		return workbook.Form{}, err
	}
	p.dropValues(gap)
	p.dropCopies()
	return p.digest(gap), nil
}

// dropValues empties the table's cells, and takes the results out of all formulas.
func (p *patch) dropValues(gap *workbook.Gap) {
	for _, row := range gap.Rows {
		for column := range p.Columns {
			clearCell(cellAt(p.rows[row], column))
		}
		if p.rows[row].Get("visibility") == "filter" {
			p.rows[row].Raw = xmledit.Without(p.rows[row].Raw, "visibility")
		}
	}
	eachCalculated(p.all, func(sheet string, column, row int, c *xmledit.Node) {
		if sheet != p.SheetName || row != p.Header || !p.Within(column) { // the names of columns stay
			clearCell(c)
		}
	})
}

// dropCopies takes out what filters, charts and previews show.
func (p *patch) dropCopies() {
	b := p.book
	p.root.Find("database-ranges").Remove(func(e *xmledit.Node, _ bool) bool { return e.Name == "filter" || e.Name == "sort" })
	for _, chart := range b.charts() {
		if series := chart.Find("series"); !strings.HasPrefix(series.Get("values-cell-range-address"), "local-table.") {
			chart.Remove(func(e *xmledit.Node, _ bool) bool { return e.Name == "table" })
		}
	}

	isPreview := func(name string) bool {
		name = strings.TrimPrefix(name, "./")
		return strings.HasPrefix(name, "Thumbnails/") || strings.HasPrefix(name, "ObjectReplacements/")
	}
	for _, name := range slices.DeleteFunc(b.Names(""), func(name string) bool { return !isPreview(name) }) {
		b.Put(name, nil)
	}
	for _, root := range []*xmledit.Node{p.root, b.Tree(manifestPart)} {
		root.Remove(func(e *xmledit.Node, _ bool) bool {
			return e.Name == "image" && isPreview(e.Get("href")) || e.Name == "file-entry" && isPreview(e.Get("full-path"))
		})
	}
}

// digester sums up what people have made of a spreadsheet besides the rows of its table. It names styles by
// what they are, since their names change each time that LibreOffice saves the file.
type digester struct {
	*patch
	*workbook.Digester
	looks map[string]workbook.Look
}

// digest returns the digests of a spreadsheet from which the table's values have been taken.
func (p *patch) digest(gap *workbook.Gap) workbook.Form {
	d := &digester{patch: p, Digester: workbook.NewDigester(gap, &p.Patch), looks: looksOf(p.root)}
	for row, r := range rowsIn(p.own) {
		if row > p.Last && slices.ContainsFunc(r.Elements(), func(c *xmledit.Node) bool { return !isBlank(c) }) {
			d.Below = row
			break
		}
	}
	for _, sheet := range p.all {
		d.sheet(sheet)
	}

	areas := func(text string) string {
		return formula.RewriteAddresses(text, func(r formula.Ref) string { return d.Area(r, "") })
	}
	for _, root := range append(p.book.charts(), p.root) {
		for e := range root.All("named-range", "named-expression", "database-range", "conditional-format", "content-validation", "series") {
			about := areas(e.Get("cell-range-address") + e.Get("target-range-address") + e.Get("values-cell-range-address"))
			if strings.HasPrefix(e.Name, "named") {
				d.Gist(e.Get("name"), about, d.formula(e.Get("expression"), "", 0))
				continue
			}
			for _, part := range append(e.Elements(), e) { // whose formulas change with the first cell that they apply to
				rule := formula.RewriteODF(part.Get("condition")+part.Get("value"), func(r formula.Ref) string { return formula.ColumnName(r.Left.N) })
				d.Look(e.Name, about, part.Name, part.Get("apply-style-name"), part.Get("class"), rule)
			}
		}
	}
	for _, name := range slices.Concat(p.book.Names("Pictures/"), p.book.Names("Basic/")) {
		d.Look(p.book.File(name).CRC32)
	}
	return d.Form(p.book.Tree("meta.xml").Find("generator").Text())
}

// looksOf returns what the styles that the contents define look like, by their names.
func looksOf(root *xmledit.Node) map[string]workbook.Look {
	looks := map[string]workbook.Look{"Default": {}}
	for _, e := range root.Find("automatic-styles").Elements() { // number formats come before the styles that have them
		look := workbook.Look{Numbers: looks[e.Get("data-style-name")].Rest, Rest: strings.TrimPrefix(e.Get("parent-style-name"), "Default")}
		for _, part := range e.Elements() {
			if part.Name != "map" {
				look.Rest += string(part.Append(nil))
			}
		}
		looks[e.Get("name")] = look
	}
	return looks
}

func (d *digester) look(style string, isFormula bool) string {
	if look, ok := d.looks[style]; ok {
		return look.Beyond(workbook.Look{}, isFormula)
	}
	return style
}

func (d *digester) formula(text, on string, row int) string {
	return workbook.NormalizeFormula(formula.Rewrite(formula.FromODF(text), func(r formula.Ref) string { return d.Ref(r, on, row) }))
}

// digestColumns is how many columns of a sheet have their widths in the digest.
const digestColumns = 256

// sheet adds the columns and cells of one.
func (d *digester) sheet(sheet *xmledit.Node) {
	name := sheet.Get("name")
	d.Gist("sheet", name)
	d.Look(name, d.look(sheet.Get("style-name"), false))
	var styles []string // of the cells that name none, by column from 0
	for e := range sheet.All("table-column") {
		for range min(times(e, columnsRepeated), digestColumns-len(styles)) {
			styles = append(styles, e.Get("default-cell-style-name"))
			d.Look(name, len(styles), d.look(e.Get("style-name"), false), e.Get("visibility"))
		}
	}
	lookAt := func(c *xmledit.Node, column int) string {
		style := c.Get("style-name")
		if style == "" && column <= len(styles) {
			style = styles[column-1]
		}
		return d.look(style, formulaOf(c) != "")
	}

	formulas, looks := workbook.ColumnTraits{}, workbook.ColumnTraits{}
	for row, r := range rowsIn(sheet) {
		inTable := sheet == d.own && row > d.Header && row <= d.Last
		for column := d.Left; column <= d.Right && inTable && d.Marks[row] != ""; column++ {
			c := peekCell(r, column)
			if times(c, matrixRows) > 1 {
				d.Gist("array", column, d.formula(formulaOf(c), name, 0))
			} else {
				formulas.Add(column, d.formula(formulaOf(c), name, row), d.Marks[row])
			}
			looks.Add(column, lookAt(c, column), d.Marks[row])
		}
		for column, c := range cellsIn(r) {
			place := d.Position(name, column, row)
			for e := range c.All("annotation", "frame") {
				d.Look(name, column, d.Position(name, d.Left, row), e.Name, e.Find("p").Text())
			}
			if !isBlank(c) && (!inTable || !d.Within(column)) {
				d.Gist(name, column, times(c, columnsRepeated), place, workbook.CellInput(cellValue(c), d.formula(formulaOf(c), name, 0)))
				d.Look(name, column, place, lookAt(c, column), c.Get("number-columns-spanned"))
			}
		}
	}
	d.Columns(formulas, looks)
}
