package ods

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/internal/lists"
)

// drawing is the data of the [workbook.Object] that represents a chart, a picture or a shape. The object's
// first formula is the cell to which the drawing is anchored, or A1 if it is anchored to the page. The other
// formulas are the ranges that its chart reads.
type drawing struct {
	XML    string            `json:"xml"` // see exportXML
	OnPage bool              `json:"on_page,omitempty"`
	Chart  map[string]string `json:"chart,omitempty"` // the chart's files, by name
	Image  []byte            `json:"image,omitempty"`
	Suffix string            `json:"suffix,omitempty"` // file extension of the image
}

// chartFiles returns the names of the chart files that a drawing stores.
func chartFiles() []string { return []string{contentPart, "styles.xml", "meta.xml"} }

// eachDrawing calls fn for each drawing of a sheet, with its parent element and its anchor cell.
func eachDrawing(sheet *xmledit.Node, fn func(parent, e *xmledit.Node, column, row int)) {
	for _, e := range sheet.Child("shapes").Elements() {
		fn(sheet.Child("shapes"), e, 1, 1)
	}
	for row, r := range rowsIn(sheet) {
		for column, c := range cellsIn(r) {
			for _, e := range c.Elements() {
				if xmledit.Prefix(e.Raw) == "draw:" {
					fn(c, e, column, row)
				}
			}
		}
	}
}

// eachChartRange replaces the lists of addresses that a chart reads.
func eachChartRange(chart *xmledit.Node, fn func(addresses string) string) {
	for e := range chart.All() {
		for _, name := range xmledit.AttributeNames(e.Raw) {
			if strings.HasSuffix(name, "-address") {
				e.Set(name, fn(e.Get(name)))
			}
		}
	}
}

// parseAddresses returns the ranges in a list of addresses.
func parseAddresses(list string) (areas []formula.Ref) {
	formula.RewriteAddresses(list, func(r formula.Ref) string {
		areas = append(areas, r)
		return ""
	})
	return areas
}

// fromAddresses converts a list of addresses to Excel's notation. It returns false if the conversion loses
// information.
func fromAddresses(addresses string) (string, bool) {
	refs := lists.Map(parseAddresses(addresses), func(r formula.Ref) string { return formula.QuoteSheet(r.Sheet) + "!" + r.String() })
	return strings.Join(refs, ","), len(refs) > 0 && !strings.Contains(addresses, "local-table.")
}

// toAddresses is the reverse of fromAddresses.
func toAddresses(text string) string {
	var addresses []string
	for _, r := range formula.Refs(text) {
		sheet := formula.QuoteSheet(r.Sheet) + "."
		addresses = append(addresses, sheet+strings.Replace(r.String(), ":", ":"+sheet, 1))
	}
	return strings.Join(addresses, " ")
}

func (d *digester) addDrawings(sheet *xmledit.Node) {
	name, all := sheet.Get("name"), workbook.Objects{}
	eachDrawing(sheet, func(parent, e *xmledit.Node, column, row int) {
		at, cell := d.PlaceDrawing(name, column, row)
		o := workbook.Object{Formulas: []string{cell}}
		if d.describeDrawing(e, parent.Name == "shapes", &o) {
			measureToEnd(e, column, row, &o)
			all.Add(at, o)
			return
		}
		p := d.NewPart(name, d.newSyntax())
		p.AddFormula(cell)
		p.AddXML(e)
		d.AddPart(workbook.Pictures, p)
	})
	d.AddObjects(all)
}

// measureToEnd measures a drawing that is resized with its cells by the cell in which it ends. Its height
// follows from those of the rows, which LibreOffice works out anew.
func measureToEnd(e *xmledit.Node, column, row int, o *workbook.Object) {
	const line = 2 // saving may change a measure by one
	for _, end := range parseAddresses(e.Get("end-cell-address")) {
		o.Across = []int{millimeters(e.Get("svg:x")), line * (end.Left.N - column), millimeters(e.Get("end-x"))}
		o.Down = []int{millimeters(e.Get("svg:y")), line * (end.Top.N - row), millimeters(e.Get("end-y"))}
	}
}

// describeDrawing fills in o with a description of the chart, picture or shape in the XML element e. It
// returns false for a form control, and for a drawing with any files other than one chart or image.
func (d *digester) describeDrawing(e *xmledit.Node, isOnPage bool, o *workbook.Object) (ok bool) {
	e = e.Copy()
	e.Remove(func(part *xmledit.Node, _ bool) bool { return part.Name == "image" && isPreview(part.Get("href")) })
	e.Raw = xmledit.Without(e.Raw, "end-cell-address", "end-x", "end-y", "xml:id", "draw:id", "z-index")
	data := drawing{OnPage: isOnPage}
	o.Words, o.Kind, o.Look = "shape", e.Name, d.describe(e, "@x", "@y", "@width", "@height")
	o.Across = []int{millimeters(e.Get("svg:x")), millimeters(e.Get("svg:width")), millimeters(e.Get("svg:height"))}
	o.Down = []int{millimeters(e.Get("svg:y"))}

	files := 0
	ok = e.Name != "control"
	for part := range e.All("object", "object-ole", "image") {
		file := strings.Trim(strings.TrimPrefix(part.Get("href"), "./"), "/")
		part.Raw, files = xmledit.Without(part.Raw, "href", "notify-on-update-of-ranges"), files+1
		switch {
		case part.Name == "image" && d.book.Has(file):
			data.Image, data.Suffix, o.Words = d.book.Part(file), path.Ext(file), "picture"
			o.Kind += fmt.Sprint(crc32.ChecksumIEEE(data.Image))
		case d.book.Tree(file+"/"+contentPart).Find("chart") != nil:
			ok = d.describeChart(file, &data, o) && ok
		default:
			ok = false
		}
	}
	data.XML = d.exportXML(e)
	text, _ := json.Marshal(data) // cannot fail for strings and bytes
	o.Data = string(text)
	return ok && files <= 1
}

func (d *digester) describeChart(folder string, data *drawing, o *workbook.Object) (ok bool) {
	chart := d.book.Tree(folder + "/" + contentPart).Copy()
	_, kind, _ := strings.Cut(chart.Find("chart").Find("chart").Get("class"), ":")
	o.Words = strings.TrimSpace(kind + " chart")
	if title := chart.Find("title").Find("p").Text(); title != "" {
		o.Words += fmt.Sprintf(" %.40q", title)
	}
	o.Kind += o.Words

	ok = true
	eachChartRange(chart, func(addresses string) string {
		text, isWhole := fromAddresses(addresses)
		o.Formulas, ok = append(o.Formulas, text), ok && isWhole
		return ""
	})
	data.Chart = map[string]string{}
	for _, name := range chartFiles() {
		if text := d.book.Part(folder + "/" + name); text != nil {
			data.Chart[name] = string(text)
		}
	}
	data.Chart[contentPart] = string(chart.Append(nil))
	return ok
}

// setDrawing replaces the drawings at an address.
func (d *digester) setDrawing(sheet *xmledit.Node, a workbook.Address, text string) bool {
	o, ok := d.ResolveObject(text, a.Sheet)
	var all []drawing
	for in := json.NewDecoder(strings.NewReader(o.Data)); ok && in.More(); {
		var data drawing
		ok = in.Decode(&data) == nil && d.isValidDrawing(&data)
		all = append(all, data)
	}
	if !ok {
		return false
	}

	eachDrawing(sheet, func(parent, e *xmledit.Node, column, row int) {
		if at, _ := d.PlaceDrawing(a.Sheet, column, row); at == a && d.describeDrawing(e, false, &workbook.Object{}) {
			parent.Remove(func(other *xmledit.Node, _ bool) bool { return other == e })
			d.removeFilesOf(e)
		}
	})
	for i := range all {
		at, ok := formula.Parse(o.TakeFormula())
		if !ok || at.Left.N == 0 || at.Top.N == 0 {
			at = formula.Cell(a.Column, a.Row)
		}
		e := d.importXML(all[i].XML)
		d.addFilesOf(e, &all[i], &o)
		if all[i].OnPage {
			sheet.Ensure("shapes", []string{"title", "desc", "table-source", "dde-source", "scenario", "forms", "shapes"}).Add(e)
		} else {
			cellOn(sheet, at.Left.N, at.Top.N).Insert(e, []string{"annotation", e.Name})
		}
	}
	sheet.Children = slices.DeleteFunc(sheet.Children, func(e *xmledit.Node) bool { return e.Name == "shapes" && len(e.Elements()) == 0 })
	return true
}

// isValidDrawing reports whether a drawing, which may come from another user, is safe to write.
func (d *digester) isValidDrawing(data *drawing) bool {
	for name, text := range data.Chart {
		if _, err := xmledit.Parse([]byte(text)); err != nil || !slices.Contains(chartFiles(), name) {
			return false
		}
	}
	e := d.importXML(data.XML)
	return e != nil && xmledit.Prefix(e.Raw) == "draw:" && !strings.ContainsAny(data.Suffix, `/\`)
}

// addFilesOf writes the chart or the image of a drawing.
func (d *digester) addFilesOf(e *xmledit.Node, data *drawing, o *workbook.Object) {
	part := e.Find("object", "image")
	if part == nil {
		return
	}
	d.declare("xlink")
	if part.Name == "image" {
		name := fmt.Sprintf("Pictures/%08x%s", crc32.ChecksumIEEE(data.Image), data.Suffix)
		d.addFile(name, part.Get("mime-type"), append([]byte{}, data.Image...))
		part.Set("xlink:href", name)
		return
	}

	folder := ""
	for n := 1; folder == "" || d.book.Has(folder+"/"+contentPart); n++ {
		folder = "Object " + strconv.Itoa(n)
	}
	var ranges []string
	for _, name := range slices.Sorted(maps.Keys(data.Chart)) {
		root, _ := xmledit.Parse([]byte(data.Chart[name]))
		eachChartRange(root, func(string) string {
			ranges = append(ranges, toAddresses(o.TakeFormula()))
			return ranges[len(ranges)-1]
		})
		d.addFile(folder+"/"+name, "text/xml", root.Append([]byte{}))
	}
	d.addFile(folder+"/", "application/vnd.oasis.opendocument.chart", nil)
	part.Set("xlink:href", "./"+folder)
	part.Set("draw:notify-on-update-of-ranges", strings.Join(ranges, " "))
}

// addFile writes a file, and names it in the manifest. data is nil for a folder.
func (c *contents) addFile(name, media string, data []byte) {
	if data != nil {
		c.book.Put(name, data)
	}
	if list := c.book.Tree(manifestPart).Find("manifest"); list != nil {
		list.Remove(func(e *xmledit.Node, _ bool) bool { return e.Get("full-path") == name })
		list.Add(list.New("file-entry", "manifest:full-path", name, "manifest:media-type", media))
	}
}

// removeFilesOf removes the chart and image files that a deleted XML element refers to from the archive,
// unless another element refers to them too.
func (c *contents) removeFilesOf(gone *xmledit.Node) {
	used := map[string]bool{}
	for e := range c.root.All("object", "image") {
		used[path.Clean(e.Get("href"))] = true
	}
	for e := range gone.All("object", "image") {
		file := path.Clean(e.Get("href"))
		if used[file] || !strings.HasPrefix(file, "Object") && !strings.HasPrefix(file, "Pictures/") {
			continue
		}
		for _, name := range append(c.book.Names(file+"/"), file) {
			c.book.Put(name, nil)
		}
		c.book.Tree(manifestPart).Remove(func(e *xmledit.Node, _ bool) bool {
			return strings.HasPrefix(e.Get("full-path")+"/", file+"/")
		})
	}
}
