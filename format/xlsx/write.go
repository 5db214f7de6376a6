package xlsx

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/format/zipedit"
	"aergo/table/value"
)

const maxNameRunes = 31 // maximum length of a sheet name

// SheetName implements workbook.Kind.
func (Kind) SheetName(name string) string { return fmt.Sprintf("%.*s", maxNameRunes, name) }

const (
	xmlHead   = `<?xml version="1.0" encoding="UTF-8" standalone="yes"?>` + "\n"
	partKind  = "application/vnd.openxmlformats-officedocument.spreadsheetml."
	mainSpace = "http://schemas.openxmlformats.org/spreadsheetml/2006/main"
	linkSpace = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
	packSpace = "http://schemas.openxmlformats.org/package/2006/"
)

// New implements workbook.Kind.
func (Kind) New() workbook.Book {
	b := &document{Archive: zipedit.New(nil, damagedError)}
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

// registerSheet adds a sheet to the workbook's lists, and returns the name of its file.
func (b *document) registerSheet(name string) (file string, err error) {
	if !workbook.IsSheetName(name) {
		return "", format.NewError(format.ErrSheet, "%q is not a valid sheet name; choose another with --sheet", name)
	}
	for n := len(b.sheets) + 1; file == "" || b.Has(file); n++ {
		file = fmt.Sprintf("xl/worksheets/sheet%d.xml", n)
	}
	list := b.Tree(bookPart).Find("sheets")
	if list == nil {
		return "", damagedError(errors.New("it has no list of sheets"))
	}
	id := 1
	for s := range list.All("sheet") {
		id = max(id, s.Int("sheetId")+1)
	}
	link := b.registerPart(file, "worksheet")
	list.Add(list.New("sheet", "xmlns:r", linkSpace, "name", escape(name), "sheetId", strconv.Itoa(id), "r:id", link))
	return file, nil
}

// AddSheet implements workbook.Book.
func (b *document) AddSheet(w *workbook.Writer, name string, columns []format.Column) (file string, err error) {
	if file, err = b.registerSheet(name); err != nil {
		return "", err
	}

	w.Text = []byte(xmlHead + `<worksheet xmlns="` + mainSpace + `">` + b.prepareDates(columns) + `<sheetData>`)
	w.End = "</sheetData></worksheet>"
	w.Append = func(text []byte, number int, tuple []byte, row [][]byte) ([]byte, error) {
		text = fmt.Appendf(text, `<row r="%d">`, number)
		for i, enc := range row {
			if workbook.IsNothing(enc) {
				continue
			}
			if err := b.Check(tuple, columns[i].Name, enc); err != nil {
				return text, err
			}
			c := cell{column: i + 1, open: []byte("<c/>")}
			b.setCellValue(&c, enc, tuple != nil && columns[i].Type.IsDate())
			text = c.appendTo(text, number)
		}
		return append(text, "</row>"...), nil
	}
	return file, nil
}

// prepareDates adds the styles that dates need, which are written before the rows. It returns the widths of
// their columns: a spreadsheet shows ### for a date that does not fit.
func (b *document) prepareDates(columns []format.Column) (widths string) {
	for i, c := range columns {
		if !c.Type.IsDate() {
			continue
		}
		for _, t := range []value.Type{value.TypeDate, value.TypeTime, value.TypeTimestamp} {
			b.styleWith(0, formatOf(workbook.Moment{Type: t}))
			b.styleWith(0, formatOf(workbook.Moment{Type: t, At: time.UnixMilli(1)}))
		}
		widths += fmt.Sprintf(`<col min="%d" max="%[1]d" width="%d" customWidth="1"/>`, i+1, workbook.Width(c.Type))
	}
	if widths == "" {
		return ""
	}
	return "<cols>" + widths + "</cols>"
}
