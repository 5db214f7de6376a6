package xlsx

import (
	"archive/zip"
	"cmp"
	"errors"
	"io"
	"strings"

	"aergo/format"
	"aergo/format/formula"
	sheets "aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/format/zipedit"
)

// book is an open workbook.
type book struct {
	*zipedit.Archive
	sheets []sheet
	is1904 bool
	// zeroIsNone says that the program which wrote it has put 0 where it did not know the result of a
	// formula.
	zeroIsNone bool
	texts      []string
	styles     []style
	made       map[styleWish]int // styles that have been added
	padded     map[int]string    // by column, from 0: a number as the sheet shows it, with zeros in front
}

// sheet is one of a workbook's.
type sheet struct {
	name, file string
	hidden     bool
}

// openBook reads all of a workbook but its sheets.
func openBook(in *io.SectionReader) (*book, error) {
	z, err := zip.NewReader(in, in.Size())
	if err != nil {
		return nil, damaged(err)
	}
	b := &book{Archive: zipedit.New(z.File, damaged), padded: map[int]string{}}
	if b.File(bookPart) == nil {
		what := "an archive without a workbook"
		if b.File("xl/workbook.bin") != nil {
			what = "a binary workbook (XLSB), which is not read"
		}
		return nil, &format.Error{Err: format.Because(format.ErrForeign, "file is %s", what)}
	}

	top := b.Tree(bookPart)
	b.is1904 = isTrue(top.Find("workbookPr").Get("date1904"))
	// That is how XlsxWriter signs. See calculate.
	b.zeroIsNone = top.Find("calcPr").Get("fullCalcOnLoad") == "1" && top.Find("calcPr").Get("calcId") == "124519"
	links := b.links(bookPart)
	for s := range top.Find("sheets").All("sheet") {
		for _, l := range links {
			if l.id != "" && l.id == s.Get("id") && strings.Contains(l.file, "worksheets/") {
				state := s.Get("state")
				b.sheets = append(b.sheets, sheet{s.Get("name"), l.file, state != "" && state != "visible"})
			}
		}
	}
	if len(b.sheets) == 0 {
		b.Fail(damaged(errors.New("it has no sheet")))
	}

	b.readStyles()
	b.readTexts()
	return b, b.Err()
}

func isTrue(attribute string) bool { return attribute == "1" || attribute == "true" }

func damaged(err error) error {
	return &format.Error{Err: format.Because(format.ErrFormat, "workbook cannot be read: %v", err)}
}

// readTexts reads the texts that cells refer to.
func (b *book) readTexts() {
	if b.File(textsPart) == nil {
		return
	}
	if b.File(textsPart).UncompressedSize64 > zipedit.MaxBytes {
		b.Fail(format.Because(format.ErrLimit, "texts of the workbook are above the limit of %d bytes", zipedit.MaxBytes))
		return
	}
	b.Fail(b.Elements(textsPart, "si", func(_, inner []byte) (bool, error) {
		b.texts = append(b.texts, richText(inner))
		return true, nil
	}))
}

// ownTables returns the elements that describe the spreadsheet's own tables on a sheet.
func (b *book) ownTables(s sheet) (tables []*xmledit.Node) {
	for _, part := range b.linked(s.file, "table") {
		if area, ok := formula.Parse(part.Find("table").Get("ref")); ok && area.Left.N > 0 && area.Top.N > 0 {
			tables = append(tables, part.Find("table"))
		}
	}
	return tables
}

// describe returns what one of ownTables says.
func describe(table *xmledit.Node) sheets.Table {
	area, _ := formula.Parse(table.Get("ref"))
	name := cmp.Or(table.Get("displayName"), table.Get("name"))
	return sheets.Table{Name: name, Area: area, Totals: table.Int("totalsRowCount") > 0}
}

// Sheets implements workbook.Book.
func (b *book) Sheets() []sheets.Sheet {
	all := make([]sheets.Sheet, len(b.sheets))
	for i, s := range b.sheets {
		all[i] = sheets.Sheet{
			Name: s.name, Hidden: s.hidden,
			Each:  func(fn sheets.Row) error { return b.rows(s, fn) },
			Notes: func() ([]string, error) { return b.notesOnZeros(s) },
		}
		for _, t := range b.ownTables(s) {
			all[i].Tables = append(all[i].Tables, describe(t))
		}
	}
	return all
}
