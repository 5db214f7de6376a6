package ods

import (
	"fmt"
	"strings"

	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/table/value"
)

// addDateStyles adds the cell and column styles for ISO 8601 dates to content.xml, unless they exist.
func addDateStyles(root *xmledit.Node) {
	top := root.Find("document-content")
	for s := range top.Find("automatic-styles").All("style") {
		if s.Get("name") == dateStyle(value.TypeDate) {
			return
		}
	}
	top.Set("xmlns:style", office+"style:1.0")
	top.Set("xmlns:number", office+"datastyle:1.0")

	layout := strings.NewReplacer(
		"Y", `<number:year number:style="long"/>`, "M", `<number:month number:style="long"/>`, "D", `<number:day number:style="long"/>`,
		"h", `<number:hours number:style="long"/>`, "m", `<number:minutes number:style="long"/>`, "s", `<number:seconds number:style="long"/>`,
		"-", "<number:text>-</number:text>", ":", "<number:text>:</number:text>", " ", "<number:text> </number:text>",
	)
	var text []byte
	for _, s := range []struct {
		t            value.Type
		kind, layout string
	}{{value.TypeDate, "date", "Y-M-D"}, {value.TypeTime, "time", "h:m:s"}, {value.TypeTimestamp, "date", "Y-M-D h:m:s"}} {
		text = fmt.Appendf(text, `<number:%s-style style:name="%s-format">%s</number:%[1]s-style>`+
			`<style:style style:name="%[2]s" style:family="table-cell" style:data-style-name="%[2]s-format"/>`,
			s.kind, dateStyle(s.t), layout.Replace(s.layout))
	}
	for _, width := range []int{workbook.Width(value.TypeDate), workbook.Width(value.TypeTimestamp)} {
		text = fmt.Appendf(text, `<style:style style:name="aergo-wide-%d" style:family="table-column">`+
			`<style:table-column-properties style:column-width="%dmm"/></style:style>`, width, 2*width)
	}
	styles, _ := xmledit.Parse(text) // cannot fail: text is well-formed
	list := automaticStyles(root)
	list.Children = append(list.Children, styles.Children...)
}

// automaticStyles returns the automatic-styles element of content.xml, creating it if necessary.
func automaticStyles(root *xmledit.Node) *xmledit.Node {
	return root.Find("document-content").Ensure("automatic-styles", []string{"scripts", "font-face-decls", "automatic-styles"})
}

func dateStyle(t value.Type) string { return "aergo-" + t.String() }

// styleOf returns the name of a cell's style, or of its column's default style if the cell has none.
func styleOf(sheet, c *xmledit.Node, column int) string {
	if name := c.Get("style-name"); name != "" {
		return name
	}
	for e := range sheet.All("table-column", "table-row") {
		column -= repeats(e, columnsRepeated)
		if column <= 0 || e.Name == "table-row" {
			return e.Get("default-cell-style-name")
		}
	}
	return ""
}

// showDate gives a cell without a number format an ISO 8601 date format, and keeps the rest of its style.
func (p *patch) showDate(c *xmledit.Node, column int, t value.Type) {
	find := func(name string) *xmledit.Node {
		for e := range p.root.Find("automatic-styles", "body").All("style") {
			if e.Get("name") == name {
				return e
			}
		}
		return nil
	}
	name, wanted := styleOf(p.sheet, c, column), dateStyle(t)
	if name != "" && name != "Default" {
		// A style that is not defined here, or that has a parent, may already have a number format.
		old := find(name)
		if old == nil || old.Get("data-style-name") != "" || strings.TrimPrefix(old.Get("parent-style-name"), "Default") != "" {
			return
		}
		wanted += "-" + name
		if find(wanted) == nil {
			made := old.Copy()
			made.Set("style:name", wanted)
			made.Set("style:data-style-name", dateStyle(t)+"-format")
			addDateStyles(p.root)
			p.root.Find("automatic-styles").Add(made)
		}
	}
	addDateStyles(p.root)
	c.Set("table:style-name", wanted)
}
