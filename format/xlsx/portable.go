package xlsx

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// This file describes formats and settings in the same way for all programs; see [workbook.PortableLook].

// portableFormat returns the portable look of the cell style that has a result of look.
func (d *digester) portableFormat(look string) *workbook.Shape {
	if d.portable[look] != nil || len(d.looks) == 0 {
		return d.portable[look]
	}
	style := max(slices.Index(d.looks, look), 0)
	xf := d.book.Tree(stylesPart).Find("cellXfs").Elements()[style]
	part := func(name string) *xmledit.Node { return at(d.lists[name], cmp.Or(xf.Get(name+"Id"), "0")) }
	font, fill, align := part("font"), part("fill").Find("patternFill"), xf.Child("alignment")

	words := []any{d.summarizeNumberFormat(xf), font.Child("name").Get("val"), rounded(font.Child("sz").Get("val"))}
	for _, name := range []string{"b", "i", "u", "strike"} {
		e := font.Child(name)
		words = append(words, e != nil && !slices.Contains([]string{"0", "false", "none"}, e.Get("val")))
	}
	words = append(words, cmp.Or(align.Get("horizontal"), "general"), cmp.Or(align.Get("vertical"), "bottom"), align.Int("indent"),
		align.Int("textRotation"), isTrue(align.Get("wrapText")), isTrue(cmp.Or(xf.Child("protection").Get("locked"), "1")))
	colors := d.measureColor(font.Child("color"))
	isFilled := fill.Get("patternType") == "solid"
	words = append(words, isFilled)
	if isFilled {
		colors = append(colors, d.measureColor(fill.Child("fgColor"))...)
	}
	for _, side := range []string{"left", "right", "top", "bottom"} {
		line := part("border").Child(side)
		kind := strings.TrimPrefix(line.Get("style"), "none")
		words = append(words, kind)
		if kind != "" {
			colors = append(colors, d.measureColor(line.Child("color"))...)
		}
	}
	d.portable[look] = workbook.PortableLook(fmt.Sprintln(words...), colors...)
	return d.portable[look]
}

// summarizeNumberFormat returns what the number format of a style shows of a positive number. Programs quote
// its texts differently, and spell out the built-in dates in their own language.
func (d *digester) summarizeNumberFormat(xf *xmledit.Node) string {
	id := xf.Int("numFmtId")
	code, _, _ := strings.Cut(strings.ToLower(cmp.Or(d.codes[xf.Get("numFmtId")], builtInFormat(id))), ";")
	if code == "" || strings.Contains(code, "general") || code == `"true"` {
		code = map[int]string{14: "ymd", 22: "ymdh", 49: "@"}[id]
	}
	code = regexp.MustCompile(`-[0-9a-f]+\]|\[\$|\[[a-z]+\]`).ReplaceAllString(code, "")
	var summary strings.Builder
	summary.WriteString(strconv.Itoa(strings.Count(code, "0")))
	for _, symbol := range []string{"#,#", "%", "e+", "@", "$", "€", "£", "¥", "y", "mmm", "d", "h", "s"} {
		if strings.Contains(code, symbol) {
			summary.WriteString(symbol)
		}
	}
	return summary.String()
}

// standardColors are the first colors of the default palette.
const standardColors = "000000 FFFFFF FF0000 00FF00 0000FF FFFF00 FF00FF 00FFFF 000000 FFFFFF FF0000 00FF00 0000FF FFFF00 FF00FF 00FFFF " +
	"800000 008000 000080 808000 800080 008080 C0C0C0 808080 9999FF 993366 FFFFCC CCFFFF 660066 FF8080 0066CC CCCCFF " +
	"000080 FF00FF FFFF00 00FFFF 800080 800000 008080 0000FF 00CCFF CCFFFF CCFFCC FFFF99 99CCFF FF99CC CC99FF FFCC99 " +
	"3366FF 33CCCC 99CC00 FFCC00 FF9900 FF6600 666699 969696 003366 339966 003300 333300 993300 993366 333399 333333"

// measureColor returns the red, green and blue of a color element. No color counts as black.
func (d *digester) measureColor(e *xmledit.Node) []int {
	hex := e.Get("rgb")
	if n, all := e.Int("indexed"), strings.Fields(standardColors); e.Get("indexed") != "" && n >= 0 && n < len(all) {
		hex = cmp.Or(at(d.book.Tree(stylesPart).Find("indexedColors").Elements(), e.Get("indexed")).Get("rgb"), all[n])
	}
	if themes := d.book.linked(bookPart, "theme"); e.Get("theme") != "" && len(themes) > 0 {
		n := e.Int("theme")
		if n < 4 { // styles count each light color before its dark one
			n ^= 1
		}
		color := at(themes[0].Find("clrScheme").Elements(), strconv.Itoa(n))
		hex = cmp.Or(color.Child("srgbClr").Get("val"), color.Child("sysClr").Get("lastClr"))
	}
	rgb, _ := strconv.ParseUint(hex, 16, 32)
	tint, _ := strconv.ParseFloat(e.Get("tint"), 64)
	return workbook.MeasureColor(tinted(uint32(rgb), tint))
}

// tinted moves the lightness of a color towards white or, for a negative tint, towards black. Its hue and
// saturation stay.
func tinted(rgb uint32, tint float64) (out uint32) {
	channels := []float64{float64(rgb >> 16 & 255), float64(rgb >> 8 & 255), float64(rgb & 255)}
	light := (slices.Max(channels) + slices.Min(channels)) / 2
	next := light*(1-math.Abs(tint)) + 255*max(tint, 0)
	room := func(light float64) float64 { return min(light, 255-light) }
	for _, c := range channels {
		out = out<<8 | uint32(min(max(math.Round(next+(c-light)*room(next)/max(room(light), 0.1)), 0), 255))
	}
	return out
}

func portableSize(size string, isHidden bool) *workbook.Shape {
	n, _ := strconv.ParseFloat(size, 64) // no size counts as 0
	return workbook.PortableSize(n, isHidden)
}

// portableHeight returns the height that a row was given, or 0 if that is about one line of text. openpyxl
// marks every height as given.
func portableHeight(r *row) float64 {
	const least, most = 12, 18
	if height := rounded(xmledit.Get(r.open, "ht")); isTrue(xmledit.Get(r.open, "customHeight")) && (height < least || height > most) {
		return height
	}
	return 0
}

// addUsualLooks records the portable looks of the cells, rows and columns of a sheet that have no detail.
func (d *digester) addUsualLooks(g *grid) {
	usual := func(aspect workbook.Aspect, look *workbook.Shape) {
		d.SetUsual(workbook.Address{Sheet: g.name, Aspect: aspect}, look)
	}
	sizes := g.root.Find("sheetFormatPr")
	var rows []byte
	for _, r := range g.rows {
		level, isHidden := rounded(xmledit.Get(r.open, "outlineLevel")), isTrue(xmledit.Get(r.open, "hidden"))
		if height := portableHeight(r); height > 0 || level > 0 || isHidden {
			rows = fmt.Appendln(rows, math.Round(height), level, isHidden)
		}
	}
	const padding = ".7" // a column has that much room besides its digits
	usual(workbook.CellFormat, d.portableFormat(""))
	usual(workbook.RowSize, workbook.PortableSize(0, false))
	usual(workbook.RowState, workbook.PortableLook(string(rows)))
	usual(workbook.ColumnSize, portableSize(cmp.Or(sizes.Get("defaultColWidth"), cmp.Or(sizes.Get("baseColWidth"), "8")+padding), false))
}

// addPortableSettings gives the settings of a whole sheet their portable looks.
func (d *digester) addPortableSettings(g *grid) {
	top := g.root.Find("worksheet")
	view, page := top.Child("sheetViews").Child("sheetView"), top.Child("pageSetup")
	pane := view.Child("pane")
	var margins []int
	for _, m := range [][2]string{{"left", "0.7"}, {"right", "0.7"}, {"top", "0.75"}, {"bottom", "0.75"}} {
		inches, _ := strconv.ParseFloat(cmp.Or(top.Child("pageMargins").Get(m[0]), m[1]), 64)
		margins = append(margins, int(math.Round(20*inches)))
	}
	codes, texts := regexp.MustCompile(`&("[^"]*"|K\w{6}|\d+|[LCR])|\s`), top.Child("headerFooter")
	words := func(parts ...any) string { return fmt.Sprintln(parts...) }

	for aspect, look := range map[workbook.Aspect]*workbook.Shape{
		workbook.View: workbook.PortableLook(words(pane.Int("xSplit"), pane.Int("ySplit"), isTrue(cmp.Or(view.Get("showGridLines"), "1")))),
		workbook.PageSetup: workbook.PortableLook(words(page.Get("orientation") == "landscape", cmp.Or(page.Int("scale"), 100),
			codes.ReplaceAllString(texts.Child("oddHeader").Text()+texts.Child("oddFooter").Text(), "")), margins...),
		workbook.Filter:     workbook.PortableLook(top.Child("autoFilter").Get("ref")),
		workbook.Protection: workbook.PortableLook(words(isTrue(top.Child("sheetProtection").Get("sheet")))),
		workbook.TabColor:   workbook.PortableLook("", d.measureColor(top.Child("sheetPr").Child("tabColor"))...),
	} {
		a := workbook.Address{Sheet: g.name, Aspect: aspect}
		d.SetPortable(a, look)
		d.SetUsual(a, look)
	}
}

// Foreign implements workbook.Book. It names all kinds of links but those that every program keeps or makes.
func (b *document) Foreign() (all []string) {
	const common = `worksheet chartsheet styles theme themeOverride sharedStrings calcChain printerSettings sheetMetadata
		hyperlink table comments vmlDrawing drawing image chart chartStyle
		chartColorStyle chartUserShapes pivotTable pivotCacheDefinition pivotCacheRecords externalLink externalLinkPath
		volatileDependencies person customXml customXmlProps customProperty slicerCache timelineCache .`
	names := map[string]string{
		"slicer": "slicers", "timeline": "timelines", "threadedComment": "threaded comments", "vbaProject": "macros", "ctrlProp": "controls",
		"connections": "queries", "queryTable": "queries", "powerPivotData": "data model", "chartEx": "newer charts",
	}
	reached := map[string]bool{}
	b.markReachable(bookPart, reached)
	for file := range reached {
		for _, l := range b.links(file) {
			if !slices.Contains(strings.Fields(common), l.kind) {
				all = append(all, cmp.Or(names[l.kind], "parts of the kind "+l.kind))
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
