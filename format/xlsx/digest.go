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
	sheets "aergo/format/workbook"
	"aergo/format/xmledit"
)

// digester sums up what people have made of a workbook besides the rows of its table. It names things by what
// they are and not by their numbers in the file, which change each time that a spreadsheet saves it.
type digester struct {
	*patch
	*sheets.Digester
	looks   []sheets.Look  // by style
	usual   map[int]int    // the results of usualStyle
	formats map[int]string // the results of formatText
	styles  map[string]int // the results of styleFor
}

func (p *patch) newDigester(gap *sheets.Gap) *digester {
	return &digester{
		patch: p, Digester: sheets.NewDigester(gap, &p.Patch), looks: p.book.styleLooks(),
		usual: map[int]int{}, formats: map[int]string{}, styles: map[string]int{},
	}
}

// digest returns the digests of a workbook from which the table's values have been taken.
func (p *patch) digest(gap *sheets.Gap) sheets.Form {
	d := p.newDigester(gap)
	for _, r := range p.own.between(p.Last+1, sheets.MaxRows) {
		if slices.ContainsFunc(p.own.peek(r), func(c cell) bool { return p.Within(c.column) && !c.isBlank() }) {
			d.Below = r.number
			break
		}
	}

	for _, g := range p.grids {
		d.Gist("sheet", g.name, g.hidden)
		d.addOtherCells(g)
		d.addSheetSettings(g)
		d.addAttachments(g)
	}
	d.addTableBody()
	d.addLinks()
	for row, traits := range gap.Traits {
		for column, t := range traits {
			if t.Runs != nil {
				d.Look("runs", column, d.Marks[row], t.Runs)
			}
		}
	}
	for e := range p.book.Tree(bookPart).All("definedName") {
		if name := e.Get("name"); !strings.HasPrefix(name, "_xlnm") {
			d.Gist("name", name, d.formula(e.Text(), "", 0))
		} else if !strings.Contains(name, "_FilterDatabase") {
			d.Look(name, d.formula(e.Text(), "", 0))
		}
	}
	for _, name := range slices.Concat(p.book.Names("xl/media/"), p.book.Names("xl/vbaProject"), p.book.Names("xl/embeddings/")) {
		d.Look(p.book.File(name).CRC32)
	}
	for _, name := range p.book.Names("xl/charts/chart") {
		d.Look(d.chart(p.book.Tree(name)))
	}
	about := p.book.Tree("docProps/app.xml")
	return d.Form(strings.TrimSpace(about.Find("Application").Text() + " " + about.Find("AppVersion").Text()))
}

// styleLooks returns what each style looks like.
func (b *document) styleLooks() (all []sheets.Look) {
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
		look := sheets.Look{Numbers: cmp.Or(codes[xf.Get("numFmtId")], xf.Get("numFmtId")), Rest: visibleAttributes(xf)}
		for _, name := range slices.Sorted(maps.Keys(lists)) {
			if n := xf.Int(name + "Id"); n >= 0 && n < len(lists[name]) {
				look.Rest += visibleAttributes(lists[name][n])
			}
		}
		all = append(all, look)
	}
	return all
}

// visibleAttributes returns what can be seen of a font, a fill, a border or an alignment. A program writes
// more of them, and not the same each time.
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

// look returns what a cell looks like, empty for a plain one.
func (d *digester) look(c *cell) string {
	if c.style() <= 0 || c.style() >= len(d.looks) {
		return ""
	}
	return d.looks[c.style()].Beyond(d.looks[0], c.isFormula())
}

func (d *digester) formula(text, on string, row int) string {
	return sheets.NormalizeFormula(formula.Rewrite(text, func(r formula.Ref) string { return d.Ref(r, on, row) }))
}

// addOtherCells adds those that are not the table's.
func (d *digester) addOtherCells(g *grid) {
	for _, r := range g.rows {
		above := g != d.own || r.number <= d.Header
		if above && isTrue(xmledit.Get(r.open, "customHeight")) {
			height := xmledit.Get(r.open, "ht")
			d.Detail(sheets.Address{Sheet: g.name, Row: r.number, Aspect: sheets.RowSize}, height, fmt.Sprint(rounded(height)))
		}
		for _, c := range g.peek(r) {
			if !above && r.number <= d.Last && d.Within(c.column) {
				continue
			}
			read, _ := d.book.readCell(&c) // a cell that is damaged stays as it is
			text, place := sheets.CellInput(read, d.formula(read.Formula, g.name, 0)), d.Position(g.name, c.column, r.number)
			if runs := d.runsOf(&c); runs != nil {
				d.Look(g.name, c.column, place, runs)
			}
			if above {
				d.addCellDetails(g, &c, r.number, text)
			} else if text != "" {
				d.Gist(g.name, c.column, place, text)
				d.Look(g.name, c.column, place, d.look(&c))
			}
		}
	}
}

func rounded(number string) float64 {
	n, _ := strconv.ParseFloat(number, 64)
	return math.Round(n)
}

// addTableBody adds the looks and formulas of the table's columns.
func (d *digester) addTableBody() {
	formulas, looks := sheets.ColumnTraits{}, sheets.ColumnTraits{}
	for _, r := range d.own.between(d.Header+1, d.Last) {
		mark, cells := d.Marks[r.number], d.own.peek(r)
		for column := d.Left; column <= d.Right && mark != ""; column++ {
			text, look := "", ""
			if i, ok := slices.BinarySearchFunc(cells, column, func(c cell, n int) int { return c.column - n }); ok {
				if f := cells[i].f; f != nil && f.spansRows() {
					d.Gist("array", column, d.formula(f.text, d.own.name, 0))
				} else if f != nil {
					text = d.formula(f.text, d.own.name, r.number)
				}
				look = d.look(&cells[i])
			}
			formulas.Add(column, text, mark)
			looks.Add(column, look, mark)
		}
	}
	d.Columns(formulas, d.addFormatExceptions(looks))
}

// addSheetSettings adds what stands around the rows of a sheet.
func (d *digester) addSheetSettings(g *grid) {
	areas := func(refs string) (named []string, top int) {
		for text := range strings.FieldsSeq(refs) {
			r, _ := formula.Parse(text)
			if r.IsRange = true; top == 0 || r.Top.N < top {
				top = r.Top.N
			}
			named = append(named, d.Area(r, g.name))
		}
		slices.Sort(named)
		return slices.Compact(named), top
	}
	for e := range g.root.All() {
		switch e.Name {
		case "col":
			d.addWidths(g, e)
		case "pane":
			d.Look(g.name, "pane", e.Get("xSplit"), e.Get("ySplit"))
		case "mergeCell", "autoFilter":
			named, _ := areas(e.Get("ref"))
			d.Look(g.name, e.Name, named)
		case "conditionalFormatting", "dataValidation", "sparkline":
			named, top := areas(e.Get("sqref") + e.Find("sqref").Text())
			rule := []any{g.name, e.Name, named, e.Get("type"), e.Get("operator"), e.Get("prompt"), e.Get("error")}
			for part := range e.All() {
				rule = append(rule, part.Name, part.Get("type"), part.Get("operator"), part.Get("rgb"), d.ruleLook(part))
				if slices.Contains(ruleTexts(), part.Name) {
					rule = append(rule, d.formula(part.Text(), g.name, top))
				}
			}
			d.Look(rule...)
		case "tabColor", "sheetProtection", "oddHeader", "oddFooter":
			d.Look(g.name, string(e.Append(nil)))
		case "pageSetup":
			d.Look(g.name, e.Get("orientation"), e.Get("paperSize"), e.Get("scale"))
		}
	}
}

// ruleLook returns what a conditional format makes cells look like.
func (d *digester) ruleLook(rule *xmledit.Node) string {
	if rule.Get("dxfId") == "" {
		return ""
	}
	looks := d.book.Tree(stylesPart).Find("dxfs").Elements()
	if n := rule.Int("dxfId"); n >= 0 && n < len(looks) {
		return visibleAttributes(looks[n])
	}
	return ""
}

// addAttachments adds the tables, notes and drawings of a sheet.
func (d *digester) addAttachments(g *grid) {
	for _, table := range d.book.nativeTables(g.sheet) {
		t := describeTable(table)
		d.Look(g.name, t.Name, d.Area(t.Area, g.name), t.Totals, table.Find("tableStyleInfo").Get("name"))
	}
	for _, list := range d.book.linked(g.file, "comments") {
		for note := range list.All("comment") {
			at, _ := formula.Parse(note.Get("ref"))
			d.Look(g.name, d.Area(at, g.name)+richText(note.Append(nil)))
		}
	}
	for _, drawing := range d.book.linked(g.file, "drawing") {
		for i, anchor := range drawing.Find("wsDr").Elements() {
			row := anchorRow(anchor, "from")
			if g == d.own {
				row = min(row, d.Header+1)
			}
			d.Look(g.name, i, number(anchor.Find("from").Find("col")), row, richText(anchor.Append(nil)))
		}
	}
}

// chart returns the kinds of a chart, what it reads, and its titles.
func (d *digester) chart(root *xmledit.Node) (text string) {
	for e := range root.All() {
		switch {
		case e.Name == "f":
			text += d.formula(e.Text(), "", 0)
		case e.Name == "t":
			text += e.Text()
		case strings.HasSuffix(e.Name, "Chart"):
			text += e.Name
		}
	}
	return text
}
