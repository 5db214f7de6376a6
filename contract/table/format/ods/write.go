package ods

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"aergo/contract/table/format"
	"aergo/contract/table/format/markup"
	"aergo/contract/table/format/parts"
	"aergo/contract/table/format/sheets"
)

const (
	office  = "urn:oasis:names:tc:opendocument:xmlns:"
	xmlHead = `<?xml version="1.0" encoding="UTF-8"?>` + "\n"
)

// NewWriter implements format.Format. It writes a new file, or one sheet of the one that was there. On a
// sheet that has the table already it changes the cells that differ, row by row as the keys say.
func (Format) NewWriter(out io.Writer, t format.Output) (format.RowWriter, error) {
	columns, name, err := sheets.Begin(t)
	if err != nil {
		return nil, err
	}
	values, err := format.NewValues(columns)
	if err != nil {
		return nil, err
	}
	w := &sheets.Writer{Archive: zip.NewWriter(out), Append: appendRow(columns)}

	var b *book
	if t.Before == nil || t.Before.Size() == 0 {
		b, err = newBook(w.Archive)
	} else {
		b, err = openBook(t.Before)
	}
	if err != nil {
		return nil, err
	}
	if at := slices.IndexFunc(b.sheets, func(s sheets.Sheet) bool { return strings.EqualFold(s.Name, name) }); at >= 0 {
		return sheets.NewUpdater(b.target(out), at, columns, values)
	}

	if w.Text, w.End, err = b.addSheet(name, columns); err != nil {
		return nil, err
	}
	if err := b.WriteParts(w.Archive); err != nil {
		return nil, err
	}
	if w.File, err = w.Archive.Create(contentPart); err != nil {
		return nil, err
	}
	return w, w.Names(columns, values)
}

// target returns the spreadsheet as one into which a whole table is written.
func (b *book) target(out io.Writer) sheets.Target {
	return sheets.Target{Sheets: b.sheets, Check: check, Write: func(e *sheets.Edits) ([]string, error) { return b.edit(out, e) }}
}

// newBook returns a spreadsheet without sheets, and begins its archive. The kind comes first, and not packed:
// by that others know the file.
func newBook(archive *zip.Writer) (*book, error) {
	first, err := archive.CreateHeader(&zip.FileHeader{Name: "mimetype", Method: zip.Store})
	if err == nil {
		_, err = io.WriteString(first, kind)
	}
	b := &book{Archive: parts.New(nil, damaged)}
	b.Put(manifestPart, []byte(xmlHead+`<manifest:manifest xmlns:manifest="`+office+`manifest:1.0" manifest:version="1.3">`+
		`<manifest:file-entry manifest:full-path="/" manifest:media-type="`+kind+`"/>`+
		`<manifest:file-entry manifest:full-path="`+contentPart+`" manifest:media-type="text/xml"/></manifest:manifest>`))
	b.Put(contentPart, []byte(xmlHead+`<office:document-content xmlns:office="`+office+`office:1.0" xmlns:table="`+office+`table:1.0" `+
		`xmlns:text="`+office+`text:1.0" office:version="1.3"><office:body><office:spreadsheet/></office:body></office:document-content>`))
	return b, err
}

// addSheet takes the contents out of the archive, and returns what stands above and below the rows of a new
// sheet there.
func (b *book) addSheet(name string, columns []format.Column) (above []byte, below string, err error) {
	root, body, err := b.body()
	if err != nil {
		return nil, "", err
	}
	const rows = "\x00" // which no XML has
	text := append(markup.Escape([]byte(`<table:table table:name="`), name), `">`...)
	for _, c := range columns {
		if !c.Type.IsDate() {
			text = append(text, "<table:table-column/>"...)
			continue
		}
		addDateStyles(root)
		text = fmt.Appendf(text, `<table:table-column table:style-name="aergo-wide-%d"/>`, sheets.Width(c.Type))
	}

	at := 0
	for i, e := range body.Children {
		if slices.Contains([]string{"table", "calculation-settings", "content-validations", "label-ranges", "tracked-changes"}, e.Name) {
			at = i + 1
		}
	}
	body.Children = slices.Insert(body.Children, at, &markup.Node{Raw: append(text, rows+"</table:table>"...)})
	above, rest, _ := bytes.Cut(root.Append(nil), []byte(rows))
	b.Put(contentPart, nil)
	return above, string(rest), nil
}

// body returns the contents, and the element that has the sheets.
func (b *book) body() (root, body *markup.Node, err error) {
	root = b.Tree(contentPart).Find("document-content")
	if err := b.Err(); err != nil {
		return nil, nil, err
	}
	for _, prefix := range []string{"office", "table", "text"} {
		if root.Get("xmlns:"+prefix) == "" || root.Find("spreadsheet") == nil {
			return nil, nil, damaged(errors.New("its XML does not have the usual names"))
		}
	}
	return b.Tree(contentPart), root.Find("spreadsheet"), nil
}

// appendRow returns what appends a row of a new sheet.
func appendRow(columns []format.Column) func(text []byte, _ int, tuple []byte, row [][]byte) ([]byte, error) {
	return func(text []byte, _ int, tuple []byte, row [][]byte) ([]byte, error) {
		text = append(text, "<table:table-row>"...)
		for i, enc := range row {
			if err := check(tuple, columns[i].Name, enc); err != nil {
				return text, err
			}
			v := contentOf(enc, tuple != nil && columns[i].Type.IsDate(), "float")
			open := "<table:table-cell" + v.attributes
			if v.moment.IsDate() {
				open += ` table:style-name="` + dateStyle(v.moment) + `"`
			}
			text = markup.AppendElement(text, []byte(open+">"), v.inner)
		}
		return append(text, "</table:table-row>"...), nil
	}
}
