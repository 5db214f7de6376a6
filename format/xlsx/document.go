package xlsx

import (
	"cmp"
	"errors"
	"io"
	"strings"

	"aergo/format"
	"aergo/format/formula"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/format/zipedit"
	"aergo/internal/hint"
	"aergo/internal/lists"
)

// document is an open workbook.
type document struct {
	*zipedit.Archive
	sheets []sheet
	is1904 bool
	// zeroIsPlaceholder is set if the program that wrote the workbook stores 0 as the result of a formula
	// that it has not calculated.
	zeroIsPlaceholder bool
	texts             []string // the shared strings, which cells refer to by index
	styles            []style
	addedStyles       map[styleVariant]int // index of each added style
	padded            map[int]string       // an example of a number shown with leading zeros, by column from 0
}

// sheet is an entry in the workbook's list of sheets.
type sheet struct {
	name, file string
	hidden     bool
}

// openDocument reads a workbook except for the contents of its sheets. Reading a cell needs the shared texts.
func openDocument(in *io.SectionReader, needsTexts bool) (*document, error) {
	archive, err := zipedit.Open(in, in.Size(), damagedError)
	if err != nil {
		return nil, err
	}
	b := &document{Archive: archive, padded: map[int]string{}}
	if b.File(bookPart) == nil {
		what := "an archive without a workbook"
		if b.File("xl/workbook.bin") != nil {
			what = "a binary workbook (XLSB), which aergo cannot read"
		}
		return nil, &format.Error{Err: format.NewError(format.ErrForeign, "file is %s", what)}
	}

	top := b.Tree(bookPart)
	b.is1904 = isTrue(top.Find("workbookPr").Get("date1904"))
	// These two attribute values identify a file written by the XlsxWriter library. See forceRecalculation.
	b.zeroIsPlaceholder = top.Find("calcPr").Get("fullCalcOnLoad") == "1" && top.Find("calcPr").Get("calcId") == "124519"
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
		b.Fail(damagedError(errors.New("it has no sheets")))
	}

	b.readStyles()
	if needsTexts {
		b.eachText(func(_ int, _, inner []byte) { b.texts = append(b.texts, richText(inner)) })
	}
	return b, b.Err()
}

func isTrue(attribute string) bool { return attribute == "1" || attribute == "true" }

func damagedError(err error) error {
	return &format.Error{Err: hint.With(format.NewError(format.ErrFormat, "workbook cannot be read: %v", err),
		"open the file in a spreadsheet program, save it as .xlsx, and try again; aergo import --format reads another format")}
}

// eachText calls fn with the index, the start tag and the content of each shared string.
func (b *document) eachText(fn func(n int, open, inner []byte)) {
	if b.File(textsPart) == nil {
		return
	}
	n := 0
	b.Fail(b.Elements(textsPart, "si", func(open, inner []byte) (bool, error) {
		fn(n, open, inner)
		n++
		return true, nil
	}))
}

// nativeTables returns the table elements of the native Excel tables on a sheet.
func (b *document) nativeTables(s sheet) (tables []*xmledit.Node) {
	for _, part := range b.linked(s.file, "table") {
		if area, ok := formula.Parse(part.Find("table").Get("ref")); ok && area.Left.N > 0 && area.Top.N > 0 {
			tables = append(tables, part.Find("table"))
		}
	}
	return tables
}

// describeTable converts an element from nativeTables to a workbook.Table.
func describeTable(table *xmledit.Node) workbook.Table {
	area, _ := formula.Parse(table.Get("ref"))
	name := cmp.Or(table.Get("displayName"), table.Get("name"))
	return workbook.Table{Name: name, Area: area, NoHeader: table.Get("headerRowCount") == "0", Totals: table.Int("totalsRowCount") > 0}
}

// Sheets implements workbook.Book.
func (b *document) Sheets() []workbook.Sheet {
	all := make([]workbook.Sheet, len(b.sheets))
	for i, s := range b.sheets {
		all[i] = workbook.Sheet{
			Name: s.name, Hidden: s.hidden,
			Each:  func(fn workbook.Row) error { return b.rows(s, workbook.LimitRows(b.Size(), fn)) },
			Notes: func() ([]string, error) { return b.notesOnZeros(s) },

			HiddenLines: func() ([]workbook.HiddenLines, error) { return b.hiddenLines(s) },
		}
		all[i].Tables = lists.Map(b.nativeTables(s), describeTable)
	}
	return all
}
