package ods

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// An XML element refers to ODF's automatic styles by names that mean nothing in another file. So when an
// element is stored separately, as a [workbook.Detail], it includes copies of its styles, named s0, s1 and so
// on. When these styles are added to a file, their names are derived from the detail's hash, so that each
// style is added only once.

// namespaceOf returns the conventional namespace for a prefix, or "".
func namespaceOf(prefix string) string {
	switch prefix {
	case "office", "table", "text", "style", "chart":
		return office + prefix + ":1.0"
	case "loext":
		return "urn:org:documentfoundation:names:experimental:office:xmlns:loext:1.0"
	}
	return map[string]string{
		"number": office + "datastyle:1.0", "draw": office + "drawing:1.0", "of": office + "of:1.2",
		"fo": office + "xsl-fo-compatible:1.0", "svg": office + "svg-compatible:1.0", "xlink": "http://www.w3.org/1999/xlink",
		"dc": "http://purl.org/dc/elements/1.1/", "meta": office + "meta:1.0",
		"css3t": "http://www.w3.org/TR/css3-text/", "tableooo": "http://openoffice.org/2009/table", "drawooo": "http://openoffice.org/2010/draw",
	}[prefix]
}

// declare declares a namespace prefix in content.xml if necessary, and reports whether the prefix can be
// used.
func (c *contents) declare(prefix string) bool {
	top := c.root.Find("document-content")
	if top.Get("xmlns:"+prefix) == "" && namespaceOf(prefix) != "" {
		top.Set("xmlns:"+prefix, namespaceOf(prefix))
	}
	return top.Get("xmlns:"+prefix) != "" || prefix == "xml" || prefix == "xmlns"
}

// eachStyleName replaces each style name that is defined or referred to below root with the result of fn for
// that name.
func eachStyleName(root *xmledit.Node, fn func(name string) string) {
	for e := range root.All() {
		for _, attribute := range xmledit.AttributeNames(e.Raw) {
			if strings.HasSuffix(attribute, "style-name") || attribute == "style:name" {
				e.Set(attribute, fn(e.Get(attribute)))
			}
		}
	}
}

// exportXML returns the XML text of e, followed by the XML of the ODF automatic styles that e refers to.
func (d *digester) exportXML(e *xmledit.Node) string {
	var text []byte
	var names []string
	for queue := []*xmledit.Node{e}; len(queue) > 0; queue = queue[1:] {
		root := &xmledit.Node{Children: []*xmledit.Node{queue[0].Copy()}}
		eachStyleName(root, func(name string) string {
			if d.styles[name] == nil {
				return name
			}
			if !slices.Contains(names, name) {
				names = append(names, name)
				if d.styles[name] != e {
					queue = append(queue, d.styles[name])
				}
			}
			return "s" + strconv.Itoa(slices.Index(names, name))
		})
		text = root.Append(text)
	}
	return string(text)
}

// importXML is the reverse of exportXML. It returns nil if text is not XML that can be inserted into
// content.xml.
func (d *digester) importXML(text string) *xmledit.Node {
	root, err := xmledit.Parse([]byte(text))
	if err != nil || len(root.Elements()) == 0 {
		return nil
	}
	for e := range root.All() {
		for _, name := range append(xmledit.AttributeNames(e.Raw), xmledit.Prefix(e.Raw)) {
			if prefix, _, ok := strings.Cut(name, ":"); ok && !d.declare(prefix) {
				return nil
			}
		}
	}

	styles := slices.DeleteFunc(root.Elements(), func(e *xmledit.Node) bool { return e.Get("style:name") == "" })
	names, sum := map[string]string{}, sha256.Sum256([]byte(text))
	for _, e := range styles {
		names[e.Get("style:name")] = fmt.Sprintf("aergo-%x-%s", sum[:6], e.Get("style:name"))
	}
	eachStyleName(root, func(name string) string { return cmp.Or(names[name], name) })
	for _, e := range slices.Backward(styles) { // add each style after the styles that it refers to
		if name := e.Get("style:name"); d.styles[name] == nil {
			d.styles[name] = e
			automaticStyles(d.root).Add(e)
		}
	}
	return root.Elements()[0]
}

// newStyle returns an empty style of the given family.
func newStyle(family string) *xmledit.Node {
	return &xmledit.Node{Name: "style", Raw: []byte(`<style:style style:name="s0" style:family="` + family + `"/>`)}
}

// formatText serializes the named cell style as the text of a [workbook.Detail].
func (d *digester) formatText(name string) string {
	if _, ok := d.formats[name]; !ok {
		style := d.styles[name]
		if style == nil { // a common style, which users see in the list of styles
			style = newStyle("table-cell")
			style.Set("style:parent-style-name", name)
		}
		d.formats[name] = d.exportXML(style)
	}
	return d.formats[name]
}

func (d *digester) addFormat(at workbook.Address, style string) {
	if look := d.look(style); look != "" {
		at.Aspect = workbook.CellFormat
		d.AddDetail(at, d.formatText(style), look)
		d.SetPortable(at, d.portableFormat(style))
	}
}

// portableFormat describes a cell style in the same way for all programs; see [workbook.PortableLook].
func (d *digester) portableFormat(name string) *workbook.Shape {
	if d.portable[name] != nil {
		return d.portable[name]
	}
	var words []string
	for _, property := range strings.Fields("background-color color font-weight font-style text-underline-style text-align wrap-option") {
		var values strings.Builder
		for _, e := range d.styles[name].Elements() {
			values.WriteString(e.Get(property))
		}
		text := strings.ToLower(values.String())
		if !slices.Contains([]string{"", "none", "normal", "transparent", "no-wrap"}, text) && property+text != "color#000000" {
			words = append(words, property+text)
		}
	}
	d.portable[name] = workbook.PortableLook(strings.Join(words, " "))
	return d.portable[name]
}

func (d *digester) setFormat(sheet *xmledit.Node, a workbook.Address, text string) bool {
	name := "Default"
	if text != "" {
		name = d.importXML(text).Get("style:name")
	} else if a.IsInTable() {
		name = d.usualStyle(d.tableIn(sheet), a.Column)
	}
	switch {
	case name == "" || a.Column == 0:
		return false
	case a.Row > 0:
		cellOn(sheet, a.Column, a.Row).Set("table:style-name", name)
		return true
	}

	old := cmp.Or(styleOf(sheet, nil, a.Column), "Default")
	for row, r := range rowsIn(sheet) { // non-empty cells keep their style, which is a separate detail
		if c := peekCell(r, a.Column); !isBlank(c) && c.Get("style-name") == "" && d.IsFixed(a.Sheet, row) {
			cellAt(r, a.Column).Set("table:style-name", old)
		}
	}
	columnLines.at(sheet, a.Column).Set("table:default-cell-style-name", name)
	return true
}

// usualStyle returns the style of the table's cells in a column that have no detail; see addTableBody.
func (d *digester) usualStyle(t *placedTable, column int) string {
	looks, styles := workbook.ColumnTraits{}, map[string]string{}
	for _, row := range t.gap.Rows {
		style := styleOf(t.sheet, peekCell(t.rows[row], column), column)
		looks.Add(column, d.look(style), "")
		styles[d.look(style)] = style
	}
	return cmp.Or(styles[looks.MostCommon(column)], "Default")
}

// setProperties gives a sheet, a row or a column a copy of its style with some attributes changed. attributes
// alternates names and values.
func (d *digester) setProperties(e *xmledit.Node, family string, attributes ...string) bool {
	style := d.styles[e.Get("style-name")].Copy()
	if style == nil {
		style = newStyle(family)
	}
	style.Set("style:name", "s0")
	properties := style.Ensure(family+"-properties", nil)
	for i := 0; i < len(attributes); i += 2 {
		properties.Set(attributes[i], attributes[i+1])
	}
	style = d.importXML(string(style.Append(nil)))
	if style != nil {
		e.Set("table:style-name", style.Get("style:name"))
	}
	return style != nil
}
