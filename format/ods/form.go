package ods

import (
	"slices"
	"strings"

	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/table/value"
)

// Strip implements workbook.Book.
func (b *document) Strip(tables []workbook.Placement) (workbook.Form, error) {
	d, err := b.newDigester(tables)
	if err != nil {
		return workbook.Form{}, err
	}
	d.addUnshared()
	for _, t := range d.tables {
		t.dropValues()
	}
	eachCalculated(d.sheets, func(sheet string, column, row int, c *xmledit.Node) {
		if !d.IsHeading(sheet, column, row) {
			clearCell(c)
		}
	})
	d.dropCopies()
	return d.digest(), b.Err()
}

// dropValues empties the table's cells. It saves their links in the table's [workbook.Gap], with placeholders
// instead of the rows' values.
func (t *placedTable) dropValues() {
	t.gap.Traits = workbook.Traits{}
	for _, row := range t.gap.Rows {
		r := t.rows[row]
		for column, link := range t.maskLinks(row) {
			t.gap.Traits.Set(column, row, workbook.Trait{Link: link})
		}
		for column := range t.Columns {
			c := cellAt(r, column)
			if trait := t.gap.Traits[row][column]; t.Columns[column].Type == value.TypeText && formulaOf(c) == "" && isNumberAsText(c) {
				trait.Text = true
				t.gap.Traits.Set(column, row, trait)
			}
			clearCell(c)
		}
		if r.Get("visibility") == "filter" {
			r.Raw = xmledit.Without(r.Raw, "visibility")
		}
	}
}

// DropCopies implements workbook.Book.
func (b *document) DropCopies(keepsResult workbook.CellTest) {
	c, err := b.readContents()
	b.Fail(err)
	if err == nil {
		c.dropResults(func(sheet string, column, row int) bool { return !keepsResult(sheet, column, row) }, keepsResult)
		c.dropCopies()
	}
}

// dropCopies removes the copies of cell values in filters, charts and previews.
func (c *contents) dropCopies() {
	c.root.Find("database-ranges").Remove(func(e *xmledit.Node, _ bool) bool { return e.Name == "filter" || e.Name == "sort" })
	c.dropPreviews()
}

// dropPreviews removes the cached values of charts, and the pictures of the charts and of the workbook.
func (c *contents) dropPreviews() {
	b := c.book
	for _, chart := range b.charts() {
		if series := chart.Find("series"); !strings.HasPrefix(series.Get("values-cell-range-address"), "local-table.") {
			chart.Remove(func(e *xmledit.Node, _ bool) bool { return e.Name == "table" })
		}
	}

	for _, name := range slices.DeleteFunc(b.Names(""), func(name string) bool { return !isPreview(name) }) {
		b.Put(name, nil)
	}
	for _, root := range []*xmledit.Node{c.root, b.Tree(manifestPart)} {
		root.Remove(func(e *xmledit.Node, _ bool) bool {
			return e.Name == "image" && isPreview(e.Get("href")) || e.Name == "file-entry" && isPreview(e.Get("full-path"))
		})
	}
}

// isPreview reports whether a file is a picture of the workbook, or of one of its charts.
func isPreview(name string) bool {
	name = strings.TrimPrefix(name, "./")
	return strings.HasPrefix(name, "Thumbnails/") || strings.HasPrefix(name, "ObjectReplacements/")
}
