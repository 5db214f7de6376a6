package ods

import (
	"archive/zip"
	"bufio"
	"encoding/xml"
	"errors"
	"io"
	"strings"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/format/zipedit"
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
func (Kind) Open(in *io.SectionReader) (workbook.Book, error) { return openBook(in) }

// book is an open spreadsheet.
type book struct {
	*zipedit.Archive
	content *zip.File // nil in a new spreadsheet
	sheets  []workbook.Sheet
}

// Sheets implements workbook.Book.
func (b *book) Sheets() []workbook.Sheet { return b.sheets }

const (
	contentPart  = "content.xml"
	manifestPart = "META-INF/manifest.xml"
)

// openBook finds the sheets.
func openBook(in *io.SectionReader) (*book, error) {
	z, err := zip.NewReader(in, in.Size())
	if err != nil {
		return nil, damaged(err)
	}
	b := &book{Archive: zipedit.New(z.File, damaged)}
	for _, f := range z.File {
		switch f.Name {
		case contentPart:
			b.content = f
		case manifestPart:
			if err := checkOpen(f); err != nil {
				return nil, err
			}
		}
	}
	if b.content == nil {
		return nil, damaged(errors.New(contentPart + " is missing"))
	}
	if err := b.find(); err != nil {
		return nil, err
	}
	if len(b.sheets) == 0 {
		return nil, damaged(errors.New("it has no sheet"))
	}
	return b, nil
}

// maxManifestBytes bounds what is read of the list of files.
const maxManifestBytes = 1 << 20

// checkOpen refuses a spreadsheet that needs a password.
func checkOpen(manifest *zip.File) error {
	r, err := manifest.Open()
	if err != nil {
		return damaged(err)
	}
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, maxManifestBytes))
	if err != nil {
		return damaged(err)
	}
	if strings.Contains(string(text), "encryption-data") {
		return &format.Error{Err: format.Because(format.ErrForeign, "spreadsheet needs a password: save it without one")}
	}
	return nil
}

func damaged(err error) error {
	return &format.Error{Err: format.Because(format.ErrFormat, "spreadsheet cannot be read: %v", err)}
}

// find notes where the sheets begin. It looks at few tags, and leaves the rest to whoever reads a sheet.
func (b *book) find() error {
	r, err := b.content.Open()
	if err != nil {
		return damaged(err)
	}
	defer r.Close()
	hidden := map[string]bool{} // styles of sheets that are not shown
	style := ""
	in := tags{in: bufio.NewReaderSize(r, readBytes)}
	for {
		tag, at, err := in.next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return damaged(err)
		}
		switch tag.Name.Local {
		case "style":
			style = attribute(tag, "name")
		case "table-properties":
			hidden[style] = attribute(tag, "display") == "false"
		case "table":
			each := func(fn workbook.Row) error { return b.rows(at, fn) }
			b.sheets = append(b.sheets, workbook.Sheet{Name: attribute(tag, "name"), Hidden: hidden[attribute(tag, "style-name")], Each: each})
		}
	}
}

// rows calls fn for the rows that have cells of the sheet that begins at a place, until it wants no more.
func (b *book) rows(at int64, fn workbook.Row) error {
	r, err := b.content.Open()
	if err != nil {
		return damaged(err)
	}
	defer r.Close()
	if _, err := io.CopyN(io.Discard, r, at); err != nil {
		return damaged(err)
	}
	d := xml.NewDecoder(r)
	if _, err := d.Token(); err != nil { // the sheet's own tag
		return damaged(err)
	}
	return rowsOf(d, fn)
}

// attribute returns the value of an attribute, empty if there is none.
func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}
