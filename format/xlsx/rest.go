package xlsx

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"

	"aergo/format/docversion"
	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// The rest of a workbook is all that is neither a table's value nor a detail. It is described piece by piece
// (see [workbook.Part]): each element of a sheet or of the workbook, with the files that it links to. Only
// the two lists below are left out.

// changedBySaving lists what a program changes when it merely saves a workbook; see [workbook.Ignored].
const changedBySaving = `
	selection pivotSelection @tabSelected @topLeftCell @activePane @workbookViewId @zoomScale @zoomScaleNormal
	@zoomScalePageLayoutView @zoomScaleSheetLayoutView @activeTab @firstSheet @tabRatio @xWindow @yWindow @windowWidth @windowHeight
	@filterMode filterColumn sortState mruColors indexedColors

	fileVersion revisionPtr absPath @calcId @fullCalcOnLoad @calcCompleted @concurrentCalc @defaultThemeVersion @appName
	created modified lastModifiedBy lastPrinted revision TotalTime Application AppVersion HeadingPairs TitlesOfParts HLinks

	dimension numCache strCache multiLvlStrCache dlblRangeCache sheetDataSet @refreshedBy @refreshedDate @refreshedVersion
	@updatedVersion @recordCount sharedItems rowItems colItems @ca @aca @bestFit @thickBot @thickTop
	hyperlink@display @dyDescent @knownFonts @dirty @err @smtClean

	@count @uid @Ignorable @Requires @space @spans @pid @shapeId @spid shape@id shapelayout shapetype cNvPr@id table@id tableColumn@id
	axId crossAx uniqueId creationId pageSetup@id cfRule@id cacheField@name fill@color2 fill@type
	@applyNumberFormat @applyFont @applyFill @applyBorder @applyAlignment @applyProtection`

// defaults lists what some programs write out, and others omit.
const defaults = `
	@hidden=0 @collapsed=0 @outlineLevel=0 @customFormat=0 @customHeight=0 @phonetic=0 @ph=0 @function=0 @vbProcedure=0
	@outlineLevelRow=0 @outlineLevelCol=0 @fitToPage=0 @summaryBelow=1 @summaryRight=1 @quotePrefix=0 @pivotButton=0
	@locked=1 @date1904=0 sheet@state=visible
	sheetPr? pageSetUpPr? outlinePr? sheetViews? sheetView? mergeCells? dataValidations? hyperlinks? tableParts? extLst? colors?
	AlternateContent? Choice? Fallback? bookViews? workbookView? workbookPr? workbookProtection? calcPr? definedNames?
	protection? alignment? tableStyles? Properties? coreProperties? authors? commentList? comments? legacyDrawing? xml?`

// isRegenerated reports whether the target of a link is a cache, or is described elsewhere.
func isRegenerated(l link) bool {
	return slices.Contains([]string{stylesPart, textsPart, chainPart}, l.file) || slices.Contains([]string{
		"pivotCacheRecords", "volatileDependencies", "printerSettings", "thumbnail", "officeDocument", "worksheet",
	}, l.kind)
}

// topicOf returns the words for an element of a sheet or workbook, or for a kind of link.
func topicOf(name string) string {
	switch name {
	case "comments", "threadedComment", "legacyDrawing", "person":
		return workbook.Notes
	case "pivotTable", "pivotCaches":
		return workbook.PivotTables
	case "tableParts":
		return workbook.NativeTables
	case "hyperlinks":
		return workbook.Links
	case "vbaProject", "oleObjects":
		return workbook.Attachments
	case "connections", "customXml":
		return "queries or custom data"
	case "core-properties", "extended-properties", "custom-properties":
		return workbook.DocumentProperties
	case "bookViews":
		return workbook.Windows
	case "rowBreaks", "colBreaks":
		return workbook.PageBreaks
	}
	return cmp.Or(map[string]string{
		"mergeCells": "merged cells", "conditionalFormatting": "conditional formats", "dataValidations": "validations",
		"autoFilter": workbook.Filters, "sheetPr": workbook.Properties, "workbookPr": workbook.Properties, "theme": workbook.Theme,
		"calcPr": workbook.CalculationOptions, "externalReferences": "links to workbooks", "extLst": workbook.Extensions,
	}[name], name+" settings")
}

// syntax implements workbook.Syntax.
type syntax struct {
	*digester
	file    string          // the file that is being read
	open    []string        // the files that have led to it
	used    map[string]bool // the IDs of its links that an element has referred to
	authors []*xmledit.Node // if it has notes
	skipped []string        // names of elements that the caller describes
}

func (d *digester) newSyntax(file string, skipped ...string) *syntax {
	return &syntax{digester: d, file: file, used: map[string]bool{}, skipped: skipped}
}

// describe returns the description of some XML without links.
func (d *digester) describe(e *xmledit.Node, skipped ...string) string {
	p := d.NewPart("", d.newSyntax("", skipped...))
	p.AddXML(e)
	return p.String()
}

// Enter implements workbook.Syntax.
func (s *syntax) Enter(p *workbook.Part, e *xmledit.Node) bool {
	if s.claimed[e] || slices.Contains(s.skipped, e.Name) || e.Name == "property" && docversion.IsStamp(e.Get("name")) {
		return false
	}
	switch e.Name {
	case "authors":
		s.authors = e.Elements()
		return false
	case "conditionalFormatting", "dataValidation", "sparkline":
		if areas := areasOf(e); len(areas) > 0 && s.TableOn(p.Sheet) != nil {
			p.Top = slices.MinFunc(areas, func(a, b formula.Ref) int { return a.Top.N - b.Top.N }).Top.N
		}
	case "id": // it ties a rule to its newer half, and LibreOffice invents it anew
		return xmledit.Prefix(e.Raw) != "x14:"
	case "item": // of a pivot table's field, which a refresh adds unless it is hidden or renamed
		return len(s.Ignored.Attributes(e.Name, e.Raw, "x"))+len(e.Elements()) > 0
	case "ClientData":
		if e.Find("Row") != nil {
			p.AddFormula(formula.Cell(intText(e.Find("Column"))+1, intText(e.Find("Row"))+1).String())
		}
	case "rowBreaks":
		for brk := range e.All("brk") {
			p.AddAreas(formula.Cell(1, brk.Int("id")+1))
		}
	}
	return true
}

// Resolve implements workbook.Syntax.
func (s *syntax) Resolve(p *workbook.Part, e *xmledit.Node, name, value string) string {
	if name == "" {
		return s.resolveText(p, e, value)
	}
	switch {
	case name == "ref" && (e.Name == "comment" || e.Name == "threadedComment" || e.Name == "hyperlink"),
		e.Name == "hyperlink" && name == "location":
		p.AddFormula(value)
	case e.Name == "location" && name == "ref": // a pivot table grows with its values
		corner, _, _ := strings.Cut(value, ":")
		p.AddFormula(corner)
	case e.Name == "worksheetSource" && name == "sheet" && e.Get("ref") != "": // see the next case
	case e.Name == "worksheetSource" && name == "ref":
		p.AddFormula(formula.QuoteSheet(e.Get("sheet")) + "!" + value)
	case (name == "ref" || name == "sqref") && len(areasOf(e)) > 0:
		p.AddAreas(areasOf(e)...)
	case e.Name == "brk" && name == "id" && e.Int("max") < workbook.MaxColumns: // a row's break, which Enter has added
	case e.Name == "shape" && name == "style":
		return withoutPosition(value)
	case name == "defaultRowHeight" && !isTrue(e.Get("customHeight")): // it follows from the fonts
	case name == "authorId":
		return at(s.authors, value).Text()
	case strings.HasSuffix(strings.ToLower(name), "dxfid"):
		p.AddText(name)
		p.AddXML(at(s.book.Tree(stylesPart).Find("dxfs").Elements(), value))
	case name == "numFmtId":
		return cmp.Or(s.codes[value], value)
	case slices.Contains([]string{"id", "embed", "link", "pict", "relid", "dm", "lo", "qs", "cs"}, name) && s.addLinkedFile(p, value): // added
	default:
		return value
	}
	return ""
}

func (s *syntax) resolveText(p *workbook.Part, e *xmledit.Node, text string) string {
	switch {
	case e.Name == "sqref":
		p.AddAreas(areasOf(&xmledit.Node{Children: []*xmledit.Node{e}})...)
	case slices.Contains(ruleTexts(), e.Name) || strings.HasSuffix(e.Name, "Formula"):
		p.AddFormula(text)
	case slices.Contains([]string{"Row", "Column", "Anchor"}, e.Name): // a note's box, which follows its cell
	case e.Name == "row" || e.Name == "rowOff":
		p.AddRow(intText(e))
	default:
		return text
	}
	return ""
}

// withoutPosition returns the style of a note's box without its size, and what follows from its cell.
func withoutPosition(style string) string {
	properties := strings.Split(strings.Join(strings.Fields(style), ""), ";")
	return strings.Join(slices.DeleteFunc(properties, func(text string) bool {
		name, _, _ := strings.Cut(text, ":")
		return slices.Contains([]string{"", "margin-left", "margin-top", "z-index", "width", "height"}, name)
	}), ";")
}

// at returns the element of a list whose index is given as a text, or nil.
func at(list []*xmledit.Node, index string) *xmledit.Node {
	if n, err := strconv.Atoi(index); err == nil && n >= 0 && n < len(list) {
		return list[n]
	}
	return nil
}

// addLinkedFile adds the target of the link with an ID, and reports whether there is such a link.
func (s *syntax) addLinkedFile(p *workbook.Part, id string) bool {
	l, ok := s.linksByID(s.file)[id]
	if ok {
		s.used[id] = true
		s.addFile(p, l)
	}
	return ok
}

func (d *digester) linksByID(file string) map[string]link {
	if d.linkMaps[file] == nil {
		d.linkMaps[file] = map[string]link{}
		for _, l := range d.book.links(file) {
			d.linkMaps[file][l.id] = l
		}
	}
	return d.linkMaps[file]
}

// addFile adds the target of a link, with all that it links to.
func (s *syntax) addFile(p *workbook.Part, l link) {
	switch {
	case l.isExternal:
		p.AddText(l.file)
		return
	case isRegenerated(l) || slices.Contains(s.open, l.file):
		return
	}
	inner := s.newSyntax(l.file, s.skipped...)
	inner.open = append(slices.Clone(s.open), s.file)
	file := s.NewPart(p.Sheet, inner)
	if top := s.book.Peek(l.file).Elements(); len(top) == 1 {
		file.AddXML(top[0])
	} else {
		file.AddText(fmt.Sprint(crc32.ChecksumIEEE(s.book.Part(l.file))))
	}
	for _, next := range inner.unusedLinks() {
		if len(inner.open) < maxLinkDepth {
			inner.addFile(file, next)
		}
	}
	p.Add(file)
}

// maxLinkDepth bounds the work for files that all link to each other.
const maxLinkDepth = 5

// unusedLinks returns the links of the file that no element has referred to.
func (s *syntax) unusedLinks() []link {
	all := slices.DeleteFunc(s.book.links(s.file), func(l link) bool { return s.used[l.id] || l.kind == "hyperlink" })
	slices.SortStableFunc(all, func(a, b link) int { return strings.Compare(a.kind, b.kind) })
	return all
}

// addElements adds the attributes of top, each of its children, and the links that none of these refers to.
func (s *syntax) addElements(sheet string, top *xmledit.Node, skipped ...string) {
	if top != nil {
		s.addOtherAttributes(sheet, workbook.Properties, "", top.Name, top.Raw)
	}
	for _, e := range top.Elements() {
		if !slices.Contains(skipped, e.Name) {
			p := s.NewPart(sheet, s)
			p.AddXML(e)
			s.AddPart(topicOf(e.Name), p)
		}
	}
	for _, l := range s.unusedLinks() {
		p := s.NewPart(sheet, s)
		if l.kind != "." { // a link without a type means nothing
			s.addFile(p, l)
		}
		s.AddPart(topicOf(l.kind), p)
	}
}

// addOtherAttributes records the attributes of a tag that no detail holds. place says where the tag is.
func (d *digester) addOtherAttributes(sheet, topic string, place workbook.Formula, element string, tag []byte, known ...string) {
	if others := d.Ignored.Attributes(element, tag, known...); len(others) > 0 {
		d.AddLook(sheet, topic, place, others)
	}
}

// addRestOfSheet adds all that a sheet has besides its rows, columns and details.
func (d *digester) addRestOfSheet(g *grid) {
	s, top := d.newSyntax(g.file), g.root.Find("worksheet")
	for _, l := range d.book.links(g.file) {
		s.used[l.id] = l.file == g.drawingFile()
	}
	for _, table := range d.book.nativeTables(g.sheet) {
		d.addTableOptions(g, table)
	}
	s.addElements(g.name, top, "sheetData", "cols", "drawing")
}

// addTableOptions adds what stays the same when a native table gets a column.
func (d *digester) addTableOptions(g *grid, table *xmledit.Node) {
	options := table.Copy()
	options.Raw = xmledit.Without(options.Raw, "ref")
	d.AddLook(g.name, workbook.TableOptions, d.describe(options, "tableColumns", "autoFilter"), table.Child("autoFilter") == nil)
	for e := range table.All("tableColumn") {
		if e.Get("totalsRowFunction")+e.Get("totalsRowLabel") != "" {
			d.AddLook(g.name, workbook.TableOptions, e.Get("totalsRowFunction"), e.Get("totalsRowLabel"))
		}
	}
}

// addRestOfBook adds all that belongs to no worksheet.
func (d *digester) addRestOfBook() {
	s := d.newSyntax(bookPart)
	for _, e := range d.book.sheetEntries() {
		name := e.Get("name")
		if !slices.ContainsFunc(d.grids, func(g *grid) bool { return g.name == name }) {
			p := d.NewPart("", s)
			p.AddXML(&xmledit.Node{Name: e.Name, Raw: xmledit.Without(e.Raw, "sheetId")})
			d.AddPart("chart sheets", p)
		} else if e.Get("state") != workbook.Hidden {
			d.addOtherAttributes(name, "visibility", "", e.Name, e.Raw, "name", "id", "sheetId")
		}
	}
	s.addElements("", d.book.Tree(bookPart).Find("workbook"), "sheets", "definedNames")
	d.newSyntax("").addElements("", nil)
	d.addStyles()

	reached := map[string]bool{typesPart: true, workbook.GapPart: true}
	d.book.markReachable("", reached)
	d.book.markReachable(bookPart, reached)
	for _, name := range d.book.Names("") {
		// Some programs leave the files of removed charts behind, which nothing shows.
		if !reached[name] && !strings.HasPrefix(name, "xl/") && !strings.HasPrefix(name, "[trash]") && d.book.Part(name) != nil {
			p := d.NewPart("", s)
			s.addFile(p, link{file: name})
			d.AddPart(workbook.LooseFiles, p)
		}
	}
}

// addStyles adds the default and the named styles, and the other lists of the style sheet. The formats of
// cells and rules are described where they are used, since saving drops the unused ones.
func (d *digester) addStyles() {
	const topic = workbook.Styles
	sheet := d.book.Tree(stylesPart).Find("styleSheet")
	if len(d.looks) > 0 {
		d.AddLook("", topic, workbook.Named("Normal"), d.looks[0])
	}
	named := sheet.Child("cellStyleXfs").Elements()
	for _, e := range sheet.Child("cellStyles").Elements() {
		if strings.HasPrefix(e.Get("name"), workbook.PivotStyles) {
			continue
		}
		look := d.describeStyle(at(named, e.Get("xfId")))
		d.AddLook("", topic, workbook.Named(e.Get("name")), d.Ignored.Attributes(e.Name, e.Raw, "xfId"), look)
	}
	for e := range sheet.All() { // LibreOffice also lists in the palette each color that a cell gets
		if color := at(sheet.Find("indexedColors").Elements(), e.Get("indexed")); color != nil {
			d.AddLook("", topic, workbook.Named("color "+e.Get("indexed")), color.Get("rgb"))
		}
	}
	used := strings.Fields("numFmts fonts fills borders cellStyleXfs cellXfs cellStyles dxfs")
	for _, e := range sheet.Elements() {
		if text := d.describe(e, used...); text != "" {
			d.AddLook("", topic, text)
		}
	}
}

// addUnshared records the filters' criteria and the zoom, before Strip removes them.
func (d *digester) addUnshared() {
	for _, g := range d.grids {
		for _, root := range append(d.book.nativeTables(g.sheet), g.root) {
			for e := range root.All("filterColumn") {
				criteria := xmledit.Node{Name: "criteria", Raw: xmledit.Without(e.Raw, "ref"), Children: e.Children}
				d.AddUnshared(workbook.Criteria, d.describe(&criteria))
			}
		}
		for e := range g.root.All("sheetView") {
			if zoom := e.Int("zoomScale"); zoom != 0 && zoom != 100 {
				d.AddUnshared(workbook.Views, zoom)
			}
		}
	}
}
