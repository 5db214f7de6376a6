package ods

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"unicode/utf8"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/format/xmledit"
	"aergo/format/zipedit"
	"aergo/internal/hint"
)

// Kind is the workbook.Kind of OpenDocument spreadsheets.
type Kind struct{}

// Name implements workbook.Kind.
func (Kind) Name() string { return "ods" }

// Suffixes implements workbook.Kind.
func (Kind) Suffixes() []string { return []string{".ods"} }

// mediaType is the content of the archive's first file, which is stored uncompressed so that it can be seen
// at the start of the archive.
const mediaType = "application/vnd.oasis.opendocument.spreadsheet"

// Begins implements workbook.Kind.
func (Kind) Begins(head []byte) bool {
	return strings.HasPrefix(string(head), "PK\x03\x04") && strings.Contains(string(head), "mimetype"+mediaType)
}

// Open implements workbook.Kind.
func (Kind) Open(in *io.SectionReader) (workbook.Book, error) { return openDocument(in) }

// document is an open spreadsheet.
type document struct {
	*zipedit.Archive
	sheets []workbook.Sheet
}

// Sheets implements workbook.Book.
func (b *document) Sheets() []workbook.Sheet { return b.sheets }

const (
	contentPart  = "content.xml"
	manifestPart = "META-INF/manifest.xml"
)

// openDocument finds the sheets.
func openDocument(in *io.SectionReader) (*document, error) {
	archive, err := zipedit.Open(in, in.Size(), damagedError)
	if err != nil {
		return nil, err
	}
	b := &document{Archive: archive}
	if bytes.Contains(b.Part(manifestPart), []byte("encryption-data")) {
		return nil, &format.Error{Err: format.NewError(format.ErrForeign, "spreadsheet is password-protected; save it without a password")}
	}
	if err := b.locateSheets(); err != nil {
		return nil, err
	}
	if len(b.sheets) == 0 {
		return nil, damagedError(errors.New("it has no sheets"))
	}
	return b, b.Err()
}

func damagedError(err error) error {
	return &format.Error{Err: hint.With(format.NewError(format.ErrFormat, "spreadsheet cannot be read: %v", err),
		"open the file in a spreadsheet program, save it as .ods, and try again; aergo import --format reads another format")}
}

// locateSheets lists the sheets. It leaves their rows until a sheet is read.
func (b *document) locateSheets() error {
	hidden := map[string]bool{} // styles of hidden sheets
	style, spaces := "", format.Expansion{FileBytes: b.Size()}
	return b.Tags(contentPart, rowLines.name(), func(t xmledit.Tag, open, inner []byte) (bool, error) {
		switch {
		case !utf8.Valid(open) || !utf8.Valid(inner):
			return false, damagedError(errors.New("its text is not in UTF-8"))
		case t.Is("style"):
			style = xmledit.Get(open, "name")
		case t.Is("table-properties"):
			hidden[style] = xmledit.Get(open, "display") == "false"
		case t.Is("table"):
			sheet := len(b.sheets)
			b.sheets = append(b.sheets, workbook.Sheet{
				Name: xmledit.Get(open, "name"), Hidden: hidden[xmledit.Get(open, "style-name")],
				Each:        func(fn workbook.Row) error { return b.readRows(sheet, workbook.LimitRows(b.Size(), fn)) },
				HiddenLines: func() ([]workbook.HiddenLines, error) { return b.hiddenLines(sheet) },
			})
		}
		return true, spaces.Add(0, countSpaces(open)+countSpaces(inner))
	})
}

// countSpaces returns the number of spaces that the elements <text:s text:c="N"/> in some XML stand for.
func countSpaces(text []byte) (spaces int64) {
	if !bytes.Contains(text, []byte("s ")) { // this test is much cheaper than parsing
		return 0
	}
	for t, ok := xmledit.Next(text, 0); ok; t, ok = xmledit.Next(text, t.To) {
		if t.Opens("s") {
			spaces += int64(min(repeats(&xmledit.Node{Raw: text[t.From:t.To]}, "c"), maxSpaces))
		}
	}
	return spaces
}

// eachLine streams the columns and rows of a sheet, until fn returns false. line has no children, and cells
// is the content of a row. Both are valid only during the call.
func (b *document) eachLine(sheet int, fn func(line *xmledit.Node, cells []byte) (more bool, err error)) error {
	current := -1
	return b.Tags(contentPart, rowLines.name(), func(t xmledit.Tag, open, inner []byte) (bool, error) {
		if t.Is("table") {
			current++
		}
		if current != sheet || !t.Is(rowLines.name()) && !t.Is(columnLines.name()) {
			return current <= sheet, nil
		}
		return fn(&xmledit.Node{Name: string(t.Name), Raw: open}, inner)
	})
}

// hiddenLines returns the hidden rows and columns of a sheet.
func (b *document) hiddenLines(sheet int) (all []workbook.HiddenLines, _ error) {
	last := map[bool]int{} // the number of the last row and of the last column
	err := b.eachLine(sheet, func(line *xmledit.Node, _ []byte) (bool, error) {
		isColumn := columnLines.matches(line)
		from := last[isColumn] + 1
		last[isColumn] += max(repeats(line, "number-rows-repeated"), repeats(line, "number-columns-repeated"))
		if how := line.Get("visibility"); how != "" && how != "visible" {
			all = append(all, workbook.HiddenLines{From: from, To: last[isColumn], AreColumns: isColumn, IsFiltered: how == "filter"})
		}
		return true, nil
	})
	return all, err
}
