package xlsx

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/contract/table/format"
	"aergo/contract/table/format/parts"
	"aergo/contract/table/format/sheets"
	"aergo/contract/value"
)

const maxNameRunes = 31 // of a sheet

// NewWriter implements format.Format. It writes a new workbook, or one sheet of the one that was there. On a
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
	if runes := []rune(name); len(runes) > maxNameRunes {
		name = string(runes[:maxNameRunes])
	}

	b := newBook()
	if t.Before != nil && t.Before.Size() > 0 {
		if b, err = openBook(t.Before); err != nil {
			return nil, err
		}
	}
	if at := slices.IndexFunc(b.sheets, func(s sheet) bool { return strings.EqualFold(s.name, name) }); at >= 0 {
		return sheets.NewUpdater(b.target(out), at, columns, values)
	}
	return b.newSheetWriter(out, name, columns, values)
}

// target returns the workbook as one into which a whole table is written.
func (b *book) target(out io.Writer) sheets.Target {
	return sheets.Target{Sheets: b.tables(), Check: check, Write: func(e *sheets.Edits) ([]string, error) { return b.edit(out, e) }}
}

const (
	xmlHead   = `<?xml version="1.0" encoding="UTF-8" standalone="yes"?>` + "\n"
	partKind  = "application/vnd.openxmlformats-officedocument.spreadsheetml."
	mainSpace = "http://schemas.openxmlformats.org/spreadsheetml/2006/main"
	linkSpace = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
	packSpace = "http://schemas.openxmlformats.org/package/2006/"
)

// newBook returns a workbook without sheets.
func newBook() *book {
	b := &book{Archive: parts.New(nil, damaged)}
	for name, text := range map[string]string{
		typesPart: `<Types xmlns="` + packSpace + `content-types">` +
			`<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>` +
			`<Default Extension="xml" ContentType="application/xml"/>` +
			`<Override PartName="/xl/workbook.xml" ContentType="` + partKind + `sheet.main+xml"/></Types>`,
		"_rels/.rels": `<Relationships xmlns="` + packSpace + `relationships">` +
			`<Relationship Id="rId1" Type="` + linkSpace + `/officeDocument" Target="xl/workbook.xml"/></Relationships>`,
		bookPart:  `<workbook xmlns="` + mainSpace + `"><sheets/></workbook>`,
		linksPart: `<Relationships xmlns="` + packSpace + `relationships"/>`,
	} {
		b.Put(name, []byte(xmlHead+text))
	}
	return b
}

// addSheet gives a workbook a sheet, whose file it names.
func (b *book) addSheet(name string) (file string, err error) {
	if name == "" || strings.ContainsAny(name, `:\/?*[]`) || strings.HasPrefix(name, "'") || strings.HasSuffix(name, "'") {
		return "", format.Because(format.ErrSheet, "no sheet can be called %q: name another with --sheet", name)
	}
	for n := len(b.sheets) + 1; file == "" || b.File(file) != nil; n++ {
		file = fmt.Sprintf("xl/worksheets/sheet%d.xml", n)
	}
	list := b.Tree(bookPart).Find("sheets")
	if list == nil {
		return "", damaged(errors.New("it has no list of sheets"))
	}
	id := 1
	for s := range list.All("sheet") {
		id = max(id, s.Int("sheetId")+1)
	}
	link := b.enter(file, "worksheet")
	list.Add(list.New("sheet", "xmlns:r", linkSpace, "name", escape(name), "sheetId", strconv.Itoa(id), "r:id", link))
	return file, nil
}

// newSheetWriter writes a new sheet behind the other files of its workbook.
func (b *book) newSheetWriter(out io.Writer, name string, columns []format.Column, values *format.Values) (format.RowWriter, error) {
	file, err := b.addSheet(name)
	if err != nil {
		return nil, err
	}
	w := &sheets.Writer{
		Archive: zip.NewWriter(out),
		Text:    []byte(xmlHead + `<worksheet xmlns="` + mainSpace + `">` + b.prepareDates(columns) + `<sheetData>`),
		End:     "</sheetData></worksheet>",
		Append: func(text []byte, number int, tuple []byte, row [][]byte) ([]byte, error) {
			text = fmt.Appendf(text, `<row r="%d">`, number)
			for i, enc := range row {
				if sheets.IsNothing(enc) {
					continue
				}
				if err := check(tuple, columns[i].Name, enc); err != nil {
					return text, err
				}
				c := cell{column: i + 1, open: []byte("<c/>")}
				b.put(&c, enc, tuple != nil && columns[i].Type.IsDate())
				text = c.appendTo(text, number)
			}
			return append(text, "</row>"...), nil
		},
	}
	if err := b.WriteParts(w.Archive); err != nil {
		return nil, err
	}
	if w.File, err = w.Archive.Create(file); err != nil {
		return nil, err
	}
	return w, w.Names(columns, values)
}

// prepareDates adds the styles that dates need, which are written before the rows. It returns the widths of
// their columns: a spreadsheet shows ### for a date that does not fit.
func (b *book) prepareDates(columns []format.Column) (widths string) {
	for i, c := range columns {
		if !c.Type.IsDate() {
			continue
		}
		for _, t := range []value.Type{value.TypeDate, value.TypeTime, value.TypeTimestamp} {
			b.styleWith(0, formatOf(sheets.Moment{Type: t}))
			b.styleWith(0, formatOf(sheets.Moment{Type: t, At: time.UnixMilli(1)}))
		}
		widths += fmt.Sprintf(`<col min="%d" max="%[1]d" width="%d" customWidth="1"/>`, i+1, sheets.Width(c.Type))
	}
	if widths == "" {
		return ""
	}
	return "<cols>" + widths + "</cols>"
}
