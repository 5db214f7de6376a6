package ods

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"path"
	"slices"
	"strings"

	"aergo/format/docversion"
	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/internal/lists"
)

// The rest of a spreadsheet is all that is neither a table's value nor a detail. It is described piece by
// piece; see [workbook.Part]. Only the two lists below are left out.

// changedBySaving lists what a program changes when it merely saves a spreadsheet; see [workbook.Ignored].
const changedBySaving = `
	generator creation-date date date-string time print-date printed-by editing-cycles editing-duration document-statistic
	font-face-decls marker filter sort soft-page-break @version @base-cell-address @notify-on-update-of-ranges @z-index
	@end-cell-address @end-x @end-y @caption-point-x @caption-point-y annotation@x annotation@y annotation@id
	@use-optimal-row-height @use-optimal-column-width data-pilot-table@buttons
	coordinate-region data-point@repeated data-point?`

// defaults lists what some programs write out, and others omit.
const defaults = `
	@break-before=auto @master-page-name=Default @writing-mode=lr-tb @visibility=visible @default-cell-style-name=Default
	@parent-style-name=Default
	table-properties@display style@family scripts? forms? named-expressions? meta? document-meta? style? table-properties?
	table-row-properties? table-column-properties? forms@automatic-focus=0 forms@apply-design-mode=0 database-ranges?`

// isCursor reports whether a setting says where the cursor or the window was, or which printer was chosen.
func isCursor(name string) bool {
	return slices.ContainsFunc(strings.Fields("Cursor Position Active Visible Printer ViewId HorizontalScrollbar FormulaBar CodeName"),
		func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// topicOf returns the words for an element of a sheet or a spreadsheet, or for a file.
func topicOf(name string) string {
	if strings.HasPrefix(name, "Basic/") || strings.HasPrefix(name, "Scripts/") {
		return workbook.Attachments
	}
	return cmp.Or(map[string]string{
		"content-validations": "validations", "conditional-formats": "conditional formats", "database-ranges": workbook.Filters,
		"data-pilot-tables": workbook.PivotTables, stylesPart: workbook.PageStyles, metaPart: workbook.DocumentProperties,
		"calculation-settings": workbook.CalculationOptions, "forms": "controls",
	}[name], name+" settings")
}

const metaPart, settingsPart = "meta.xml", "settings.xml"

// syntax implements workbook.Syntax.
type syntax struct {
	*digester
	styles  map[string]*xmledit.Node // the automatic styles of the file that is being read
	skipped []string                 // names of elements, or of attributes after an @, that the caller describes
	depth   int                      // of the styles and files that have led here
	top     int                      // the depth of the file that is being read
}

func (d *digester) newSyntax(skipped ...string) *syntax {
	return &syntax{digester: d, styles: d.styles, skipped: skipped}
}

// describe returns the description of some XML.
func (d *digester) describe(e *xmledit.Node, skipped ...string) string {
	p := d.NewPart("", d.newSyntax(skipped...))
	p.AddXML(e)
	return p.String()
}

// Enter implements workbook.Syntax.
func (s *syntax) Enter(_ *workbook.Part, e *xmledit.Node) bool {
	isStamp := e.Name == "user-defined" && docversion.IsStamp(e.Get("name"))
	isUnused := s.depth == s.top && s.styles[e.Get("name")] == e && s.top > 0 // a file's styles are described where they are used
	isSorted := e.Name == "database-range" && strings.HasPrefix(e.Get("name"), "__Anonymous") && e.Get("display-filter-buttons") != "true"
	return !isStamp && !isUnused && !isSorted && !slices.Contains(s.skipped, e.Name)
}

// maxDepth bounds the work for styles and files that refer to each other.
const maxDepth = 6

// Resolve implements workbook.Syntax.
func (s *syntax) Resolve(p *workbook.Part, e *xmledit.Node, name, value string) string {
	switch {
	case name == "":
		return value
	case e.Name == "content-validation" && name == "name": // cells refer to it by that name
		if cell, ok := s.validated[value]; ok {
			p.AddPlace(cell)
		}
		return value
	case slices.Contains(s.skipped, "@"+name), name == "name" && s.styles[value] == e: // described elsewhere, or renamed by saving
	case (strings.HasSuffix(name, "style-name") || name == "page-layout-name") && s.styles[value] != nil && s.depth < maxDepth:
		s.depth++
		p.AddXML(s.styles[value])
		s.depth--
	case strings.HasPrefix(name, "font-name"): // saving numbers the variants of a font anew
		return cmp.Or(s.fonts[value], value)
	case e.Name == "data-pilot-table" && name == "target-range-address": // it grows with its values
		corner, _, _ := strings.Cut(value, ":")
		return addAddresses(p, corner)
	case strings.HasSuffix(name, "-address") || strings.HasSuffix(name, "-addresses") || name == "print-ranges":
		return addAddresses(p, value)
	case name == "condition" || name == "value" && e.Name == "condition":
		return formula.RewriteODF(value, func(r formula.Ref) string { // its rows count from a base cell that moves
			p.AddRow(r.Top.N)
			return formula.ColumnName(r.Left.N)
		})
	case name == "href" && s.depth < maxDepth && s.addFiles(p, path.Clean(value)): // added
	default:
		return value
	}
	return ""
}

// addAddresses adds a list of addresses to p. It returns the list if it is none.
func addAddresses(p *workbook.Part, list string) string {
	areas := parseAddresses(list)
	if len(areas) == 0 {
		return list
	}
	for _, r := range areas {
		r.IsRange = true
		p.AddFormula(formula.QuoteSheet(cmp.Or(r.Sheet, p.Sheet)) + "!" + r.String())
	}
	return ""
}

// addFiles adds a file or the files of a folder, and reports whether there are any.
func (s *syntax) addFiles(p *workbook.Part, name string) bool {
	names := s.book.Names(name + "/")
	if s.book.Has(name) {
		names = append(names, name)
	}
	for _, file := range names {
		inner := &syntax{digester: s.digester, styles: map[string]*xmledit.Node{}, depth: s.depth + 1, top: s.depth + 1}
		root, part := s.book.Peek(file), s.NewPart(p.Sheet, inner)
		for _, e := range root.Find("automatic-styles").Elements() {
			inner.styles[e.Get("name")] = e
		}
		for _, e := range root.Find("styles").Elements() {
			if isNumberFormat(e) {
				inner.styles[e.Get("name")] = e
			}
		}
		if file == metaPart {
			inner.skipped = []string{"creator"} // who has saved it last
		}
		if top := root.Elements(); len(top) == 1 {
			part.AddXML(top[0])
		} else {
			part.AddText(fmt.Sprint(crc32.ChecksumIEEE(s.book.Part(file))))
		}
		p.Add(part)
	}
	return len(names) > 0
}

// isNumberFormat reports whether a style is a number format, which saving renames like an automatic style.
func isNumberFormat(e *xmledit.Node) bool { return xmledit.Prefix(e.Raw) == "number:" }

// addElements adds the children of a sheet or of the spreadsheet that are not described elsewhere.
func (d *digester) addElements(sheet string, parent *xmledit.Node) {
	known := strings.Fields("body spreadsheet automatic-styles table table-row table-column shapes named-expressions")
	for _, e := range parent.Elements() {
		if !slices.Contains(known, e.Name) && !isGroup(e) {
			p := d.NewPart(sheet, d.newSyntax())
			p.AddXML(e)
			d.AddPart(topicOf(e.Name), p)
		}
	}
}

// addRestOfSheet adds all that a sheet has besides its rows, columns and details.
func (d *digester) addRestOfSheet(sheet *xmledit.Node) {
	name := sheet.Get("name")
	p := d.NewPart(name, d.newSyntax())
	p.AddXML(&xmledit.Node{Name: "style", Raw: xmledit.Without(sheet.Raw, "table:name")})
	d.AddPart(workbook.Properties, p)
	d.addElements(name, sheet)
}

// addRestOfBook adds all that belongs to no sheet.
func (d *digester) addRestOfBook() {
	d.addElements("", d.root.Find("document-content"))
	d.addElements("", d.body)
	if others := d.Ignored.Attributes(d.body.Name, d.body.Raw); len(others) > 0 {
		d.AddLook("", workbook.Properties, others)
	}
	d.addSettings()

	linked := map[string]bool{}
	for e := range d.root.All("object", "object-ole", "image") {
		linked[path.Clean(e.Get("href"))] = true
	}
	known := []string{contentPart, manifestPart, settingsPart, workbook.GapPart, "mimetype", "manifest.rdf"}
	for _, name := range d.book.Names("") {
		if !slices.Contains(known, name) && !isPreview(name) && !linked[name] && !linked[path.Dir(name)] && len(d.book.Part(name)) > 0 {
			s := d.newSyntax()
			p := d.NewPart("", s)
			s.addFiles(p, name)
			d.AddPart(topicOf(name), p)
		}
	}
}

// addSettings adds the frozen rows and columns of each sheet. The other settings are not shared.
func (d *digester) addSettings() {
	root, seen := d.book.Peek(settingsPart), map[string]bool{}
	for entry := range root.All("config-item-map-entry") {
		for _, e := range entry.Elements() {
			if name := e.Get("name"); strings.Contains(name, "Split") && !isCursor(name) && e.Text() != "0" {
				d.AddLook(entry.Get("name"), "frozen rows or columns", name, e.Text())
			}
		}
	}
	for e := range root.All("config-item") {
		if setting := e.Get("name") + "=" + e.Text(); !isCursor(setting) && !seen[setting] {
			seen[setting] = true
			d.AddUnshared(workbook.Views, setting)
		}
	}
}

// addUnshared records the filters' criteria and the fonts within the tables' texts, before Strip removes
// them.
func (d *digester) addUnshared() {
	for e := range d.root.Find("database-ranges").All("filter-condition") {
		d.AddUnshared(workbook.Criteria, d.describe(e))
	}
	for _, t := range d.tables {
		for _, row := range t.gap.Rows {
			for _, c := range t.rows[row].Elements() {
				for span := range c.Child("p").All("span") {
					d.AddUnshared(workbook.Fonts, t.extent.Marks[row], d.describe(span))
				}
			}
		}
	}
}

// groupsOf returns a description of the groups that each row and column of a sheet is in.
func (d *digester) groupsOf(sheet *xmledit.Node) map[*xmledit.Node]string {
	all := map[*xmledit.Node]string{}
	var walk func(group *xmledit.Node, about string)
	walk = func(group *xmledit.Node, about string) {
		for _, e := range group.Elements() {
			if isGroup(e) {
				walk(e, about+fmt.Sprint(e.Name, d.Ignored.Attributes(e.Name, e.Raw)))
			} else if about != "" {
				all[e] = about
			}
		}
	}
	walk(sheet, "")
	return all
}

// describeLine returns what a row or a column has besides its cells. With hasDetails, it leaves out the size
// and the format, which details hold.
func (d *digester) describeLine(line *xmledit.Node, hasDetails bool) string {
	known := []string{"style-name", "number-rows-repeated", "number-columns-repeated"}
	if hasDetails {
		known = append(known, "visibility")
	}
	if line.Name == "table-column" {
		known = append(known, "default-cell-style-name")
	}
	style := line.Get("style-name")
	if _, ok := d.lineStyles[style]; !ok {
		d.lineStyles[style] = d.describe(d.styles[style], "@row-height", "@column-width")
	}
	text := d.lineStyles[style]
	if others := d.Ignored.Attributes(line.Name, line.Raw, known...); len(others) > 0 {
		text += fmt.Sprint(others)
	}
	if !hasDetails {
		text += d.sizeOf(line)
	}
	return text
}

// describeCell returns what a cell has besides its content, its format, its note and its drawings.
func (d *digester) describeCell(c *xmledit.Node, isFixed bool) (text string) {
	known := []string{
		"style-name", "number-columns-repeated", "formula", "value-type", "value", "date-value", "time-value", "boolean-value",
		"string-value", "currency", "number-matrix-rows-spanned", "number-matrix-columns-spanned",
	}
	if isFixed {
		known = append(known, "number-rows-spanned", "number-columns-spanned")
	}
	if others := d.Ignored.Attributes(c.Name, c.Raw, known...); len(others) > 0 {
		text = fmt.Sprint(others)
	}
	for _, e := range c.Children {
		if e.Name != "" && !isParagraph(e) && e.Name != "annotation" && xmledit.Prefix(e.Raw) != "draw:" {
			text += d.describe(e)
		}
	}
	return text
}

// Graft implements workbook.Book.
func (b *document) Graft(from workbook.Book, fromSheet, toSheet, topic string) bool {
	donor, ok := from.(*document)
	if !ok {
		return false
	}
	given, errGiven := donor.readContents()
	own, errOwn := b.readContents()
	if cmp.Or(errGiven, errOwn) != nil {
		return false
	}
	source, target := given.body, own.body
	if toSheet == "" {
		for _, name := range []string{stylesPart, metaPart} {
			if topicOf(name) == topic && donor.Has(name) && b.Has(name) {
				b.Put(name, donor.Part(name))
			}
		}
	} else {
		source, target = given.sheetNamed(fromSheet), own.sheetNamed(toSheet)
	}
	if source == nil || target == nil {
		return false
	}

	order := lists.Map(source.Elements(), func(e *xmledit.Node) string { return e.Name }) // the donor shows where they belong
	target.Children = slices.DeleteFunc(target.Children, func(e *xmledit.Node) bool { return e.Name != "" && topicOf(e.Name) == topic })
	for _, e := range source.Elements() {
		if topicOf(e.Name) == topic {
			target.Insert(e.Copy(), order)
		}
	}
	top := own.root.Find("document-content")
	for name, value := range xmledit.Attributes(given.root.Find("document-content").Raw) {
		if strings.HasPrefix(string(name), "xmlns:") && top.Get(string(name)) == "" {
			top.Set(string(name), string(value))
		}
	}
	return true
}
