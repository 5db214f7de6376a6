package ods

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"slices"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/format/zipedit"
)

const (
	office  = "urn:oasis:names:tc:opendocument:xmlns:"
	xmlHead = `<?xml version="1.0" encoding="UTF-8"?>` + "\n"
)

// SheetName implements workbook.Kind.
func (Kind) SheetName(name string) string { return name }

// New implements workbook.Kind.
func (Kind) New() workbook.Book {
	b := &document{Archive: zipedit.New(nil, damagedError)}
	b.Put(manifestPart, []byte(xmlHead+`<manifest:manifest xmlns:manifest="`+office+`manifest:1.0" manifest:version="1.3">`+
		`<manifest:file-entry manifest:full-path="/" manifest:media-type="`+mediaType+`"/>`+
		`<manifest:file-entry manifest:full-path="`+contentPart+`" manifest:media-type="text/xml"/></manifest:manifest>`))
	b.Put(contentPart, []byte(xmlHead+`<office:document-content xmlns:office="`+office+`office:1.0" xmlns:table="`+office+`table:1.0" `+
		`xmlns:text="`+office+`text:1.0" office:version="1.3"><office:body><office:spreadsheet/></office:body></office:document-content>`))
	return b
}

// AddSheet implements workbook.Book. All sheets share one file, so w receives the XML before and after the
// new rows.
func (b *document) AddSheet(w *workbook.Writer, name string, columns []format.Column) (file string, err error) {
	doc, err := b.readContents()
	if err == nil && b.File(contentPart) == nil {
		err = writeMediaType(w.Archive)
	}
	if err != nil {
		return "", err
	}

	const rows = "\x00" // a placeholder that cannot occur in XML
	text := append(xmledit.Escape([]byte(`<table:table table:name="`), name), `">`...)
	for _, c := range columns {
		if !c.Type.IsDate() {
			text = append(text, "<table:table-column/>"...)
			continue
		}
		addDateStyles(doc.root)
		text = fmt.Appendf(text, `<table:table-column table:style-name="aergo-wide-%d"/>`, workbook.Width(c.Type))
	}

	doc.body.Children = slices.Insert(doc.body.Children, endOfSheets(doc.body), &xmledit.Node{Raw: append(text, rows+"</table:table>"...)})
	above, rest, _ := bytes.Cut(doc.root.Append(nil), []byte(rows))
	b.Put(contentPart, nil)
	w.Text, w.End, w.Append = above, string(rest), b.appendRow(columns)
	return contentPart, nil
}

// endOfSheets returns the index among the spreadsheet's children at which a new sheet belongs.
func endOfSheets(body *xmledit.Node) (at int) {
	for i, e := range body.Children {
		if slices.Contains([]string{"table", "calculation-settings", "content-validations", "label-ranges", "tracked-changes"}, e.Name) {
			at = i + 1
		}
	}
	return at
}

func writeMediaType(archive *zip.Writer) error {
	first, err := archive.CreateHeader(&zip.FileHeader{Name: "mimetype", Method: zip.Store})
	if err == nil {
		_, err = io.WriteString(first, mediaType)
	}
	return err
}

// appendRow returns a function that appends the XML of a row of a new sheet.
func (b *document) appendRow(columns []format.Column) func(text []byte, _ int, tuple []byte, row [][]byte) ([]byte, error) {
	return func(text []byte, _ int, tuple []byte, row [][]byte) ([]byte, error) {
		text = append(text, "<table:table-row>"...)
		for i, enc := range row {
			if err := b.Check(tuple, columns[i].Name, enc); err != nil {
				return text, err
			}
			v := contentOf(enc, tuple != nil && columns[i].Type.IsDate(), "float")
			open := "<table:table-cell" + v.attributes
			if v.moment.IsDate() {
				open += ` table:style-name="` + dateStyle(v.moment) + `"`
			}
			text = xmledit.AppendElement(text, []byte(open+">"), v.inner)
		}
		return append(text, "</table:table-row>"...), nil
	}
}
