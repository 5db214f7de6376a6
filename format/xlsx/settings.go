package xlsx

import (
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// The settings of a sheet are the XML elements before and after its rows. Each setting is represented as a
// [workbook.Object], whose Data is the element's XML, with two changes. Cell ranges and formulas are taken
// out of the XML and listed separately, in document order. A conditional format contains its style instead of
// the style's index.

// sheetOrder lists the children of a sheet in the order that Excel demands.
func sheetOrder() []string {
	return strings.Fields(`sheetPr dimension sheetViews sheetFormatPr cols sheetData sheetCalcPr sheetProtection protectedRanges
		scenarios autoFilter sortState dataConsolidate customSheetViews mergeCells phoneticPr conditionalFormatting dataValidations
		hyperlinks printOptions pageMargins pageSetup headerFooter rowBreaks colBreaks customProperties cellWatches ignoredErrors
		smartTags drawing legacyDrawing legacyDrawingHF drawingHF picture oleObjects controls webPublishItems tableParts extLst`)
}

// element returns the named child of the worksheet element, creating it if necessary.
func (g *grid) element(name string) *xmledit.Node {
	return g.root.Find("worksheet").Ensure(name, sheetOrder())
}

// settingKind describes the XML elements that hold one aspect of a sheet.
type settingKind struct {
	aspect   workbook.Aspect
	parent   string // a child of the sheet, or empty for the sheet itself
	names    []string
	words    string
	isInCell bool // each element is addressed by its first cell
}

func settingKinds() []settingKind {
	return []settingKind{
		{workbook.MergedCells, "mergeCells", []string{"mergeCell"}, "merged", true},
		{workbook.ConditionalFormats, "", []string{"conditionalFormatting"}, "conditional format", true},
		{workbook.Validations, "dataValidations", []string{"dataValidation"}, "validation", true},
		{workbook.Filter, "", []string{"autoFilter"}, "filter", false},
		{workbook.View, "", []string{"sheetViews", "sheetFormatPr"}, "view", false},
		{workbook.PageSetup, "", []string{"printOptions", "pageMargins", "pageSetup", "headerFooter"}, "page setup", false},
		{workbook.TabColor, "sheetPr", []string{"tabColor"}, "color", false},
		{workbook.Protection, "", []string{"sheetProtection"}, "protected", false},
	}
}

// elementsIn returns the XML elements of the sheet g that hold settings of kind k.
func (k *settingKind) elementsIn(g *grid) []*xmledit.Node {
	parent := g.root.Find("worksheet")
	if k.parent != "" {
		parent = parent.Child(k.parent)
	}
	return slices.DeleteFunc(parent.Elements(), func(e *xmledit.Node) bool { return !slices.Contains(k.names, e.Name) })
}

// areasOf returns the cells that an element applies to.
func areasOf(e *xmledit.Node) (areas []formula.Ref) {
	for text := range strings.FieldsSeq(e.Get("ref") + e.Get("sqref") + e.Child("sqref").Text()) {
		if r, ok := formula.Parse(text); ok {
			areas = append(areas, r)
		}
	}
	return areas
}

// settingAddress returns the address under which a sheet's setting, such as a filter or a conditional format,
// is stored, given its XML element e. It returns false if the setting has no fixed address because it moves
// with a table's rows.
func (d *digester) settingAddress(g *grid, k *settingKind, e *xmledit.Node) (workbook.Address, bool) {
	a, areas := workbook.Address{Sheet: g.name, Aspect: k.aspect}, areasOf(e)
	if k.isInCell && len(areas) > 0 {
		a.Column, a.Row = max(areas[0].Left.N, 1), max(areas[0].Top.N, 1)
	}
	moves := slices.ContainsFunc(areas, func(r formula.Ref) bool {
		return !d.IsFixed(g.name, r.Bottom.N) || d.tableIn(g) != nil && (r.Top.N == 0 || k.aspect == workbook.Filter)
	})
	return a, !moves && (!k.isInCell || len(areas) > 0) && d.isPortable(e)
}

// isPortable reports whether [portableXML] keeps all that e means, since it has nothing from other
// namespaces.
func (d *digester) isPortable(e *xmledit.Node) bool {
	for part := range (&xmledit.Node{Children: []*xmledit.Node{e}}).All() {
		isForeign := func(a workbook.Attribute) bool { return !slices.Contains(xmledit.AttributeNames(part.Raw), a.Name) }
		if part.Name == "extLst" || xmledit.Prefix(part.Raw) != xmledit.Prefix(e.Raw) ||
			slices.ContainsFunc(d.Ignored.Attributes(part.Name, part.Raw), isForeign) {
			return false
		}
	}
	return true
}

// addSettings adds the settings of a sheet: column sizes, rules, merged cells, views and so on.
func (d *digester) addSettings(g *grid) {
	for col := range g.root.Find("cols").All("col") {
		d.addColumns(g, col)
	}

	all := workbook.Objects{}
	for _, k := range settingKinds() {
		for _, e := range k.elementsIn(g) {
			if a, ok := d.settingAddress(g, &k, e); ok {
				all.Add(a, d.describeSetting(&k, e))
				d.claimed[e] = true
			}
		}
	}
	for a, o := range all {
		if a.Column == 0 {
			o.Words, _, _ = strings.Cut(o.Words, ",")
		}
		if o.Look == "" { // it has only what is ignored
			delete(all, a)
		}
	}
	d.AddObjects(all)
	d.addPortableSettings(g)
}

// ruleFormat returns the dxf element with the formatting that a conditional format applies, or nil.
func (d *digester) ruleFormat(rule *xmledit.Node) *xmledit.Node {
	looks := d.book.Tree(stylesPart).Find("dxfs").Elements()
	if n := rule.Int("dxfId"); rule.Get("dxfId") != "" && n >= 0 && n < len(looks) {
		return looks[n]
	}
	return nil
}

// areaAttribute returns the name of the attribute that holds a setting's ranges, or "".
func areaAttribute(e *xmledit.Node) string {
	switch e.Name {
	case "mergeCell", "autoFilter":
		return "ref"
	case "conditionalFormatting", "dataValidation":
		return "sqref"
	}
	return ""
}

func (d *digester) describeSetting(k *settingKind, e *xmledit.Node) workbook.Object {
	o := workbook.Object{Words: k.words, Kind: e.Get("type") + e.Find("cfRule").Get("type") + e.Find("cfRule").Get("operator")}
	e = e.Copy()
	e.Remove(func(part *xmledit.Node, _ bool) bool { // selections and filter criteria are not settings
		return slices.Contains([]string{"selection", "filterColumn", "sortState"}, part.Name)
	})
	if name := areaAttribute(e); name != "" {
		o.Formulas = append(o.Formulas, e.Get(name))
		e.Raw = xmledit.Without(e.Raw, name)
	}
	for part := range e.All() {
		part.Raw = xmledit.Without(part.Raw, "tabSelected")
		resetScrolling(part)
		if slices.Contains(ruleTexts(), part.Name) {
			o.Formulas, part.Children = append(o.Formulas, part.Text()), nil
		}
		if look := d.ruleFormat(part); look != nil {
			part.Raw, part.Children = xmledit.Without(part.Raw, "dxfId"), append(part.Children, look.Copy())
		}
	}
	o.Data, o.Look = portableXML(e), d.describe(e)
	return o
}

// resetScrolling scrolls a view to the top, so that two people who make the same change have the same text.
func resetScrolling(e *xmledit.Node) {
	switch {
	case e.Name == "sheetView":
		e.Raw = xmledit.Without(e.Raw, "topLeftCell")
	case e.Name == "pane" && strings.HasPrefix(e.Get("state"), "frozen"):
		e.Set("topLeftCell", formula.Cell(e.Int("xSplit")+1, e.Int("ySplit")+1).String())
	}
}

// setSetting replaces the sheet's settings at address a, such as a data validation or the page setup, with
// the settings that are encoded in text. It reports false if text is invalid.
func (d *digester) setSetting(g *grid, a workbook.Address, text string) bool {
	kinds := settingKinds()
	i := slices.IndexFunc(kinds, func(k settingKind) bool { return k.aspect == a.Aspect })
	o, isResolved := d.ResolveObject(text, g.name)
	root, isParsed := parsePortableXML(o.Data, g.prefix)
	if i < 0 || !isResolved || !isParsed {
		return false
	}
	k := &kinds[i]
	for _, e := range root.Elements() {
		if !slices.Contains(k.names, e.Name) || !d.restoreSetting(e, &o) {
			return false
		}
	}

	old := slices.DeleteFunc(k.elementsIn(g), func(e *xmledit.Node) bool {
		at, ok := d.settingAddress(g, k, e)
		return !ok || at != a
	})
	g.root.Remove(func(e *xmledit.Node, emptied bool) bool {
		return slices.Contains(old, e) || emptied && k.isInCell && e.Name == k.parent
	})
	for _, e := range root.Elements() {
		switch {
		case k.parent == "":
			g.root.Find("worksheet").Insert(e, sheetOrder())
		case k.isInCell:
			g.element(k.parent).Add(e)
		default:
			g.element(k.parent).Insert(e, k.names)
		}
	}
	return true
}

// restoreSetting is the inverse of describeSetting. It reports false if a range is missing or invalid.
func (d *digester) restoreSetting(e *xmledit.Node, o *workbook.Object) bool {
	if name := areaAttribute(e); name != "" {
		e.Set(name, strings.Join(strings.Fields(strings.ReplaceAll(o.TakeFormula(), formula.Invalid, "")), " "))
		if n := len(areasOf(e)); n == 0 || n != len(strings.Fields(e.Get(name))) {
			return false
		}
	}
	for f := range e.All(ruleTexts()...) {
		f.SetText(o.TakeFormula())
	}
	for rule := range e.All("cfRule") {
		look := rule.Child("dxf")
		if look == nil {
			continue
		}
		styles := d.book.styleSheet()
		if styles == nil {
			return false
		}
		rule.Remove(func(part *xmledit.Node, _ bool) bool { return part == look })
		setPrefix(&xmledit.Node{Children: []*xmledit.Node{look}}, xmledit.Prefix(styles.Raw))
		order := strings.Fields("numFmts fonts fills borders cellStyleXfs cellXfs cellStyles dxfs")
		rule.Set("dxfId", strconv.Itoa(findOrAdd(styles.Ensure("dxfs", order), look)))
	}
	return true
}
