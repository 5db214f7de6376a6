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
	content *zip.File // nil in a new spreadsheet
	sheets  []workbook.Sheet
}

// Sheets implements workbook.Book.
func (b *document) Sheets() []workbook.Sheet { return b.sheets }

const (
	contentPart  = "content.xml"
	manifestPart = "META-INF/manifest.xml"
)

// openDocument finds the sheets.
func openDocument(in *io.SectionReader) (*document, error) {
	z, err := zip.NewReader(in, in.Size())
	if err != nil {
		return nil, damagedError(err)
	}
	b := &document{Archive: zipedit.New(z.File, damagedError)}
	for _, f := range z.File {
		switch f.Name {
		case contentPart:
			b.content = f
		case manifestPart:
			if err := checkUnencrypted(f); err != nil {
				return nil, err
			}
		}
	}
	if b.content == nil {
		return nil, damagedError(errors.New(contentPart + " is missing"))
	}
	if err := b.locateSheets(); err != nil {
		return nil, err
	}
	if len(b.sheets) == 0 {
		return nil, damagedError(errors.New("it has no sheets"))
	}
	return b, nil
}

// maxManifestBytes limits how much of the manifest is read.
const maxManifestBytes = 1 << 20

// checkUnencrypted refuses a spreadsheet that needs a password.
func checkUnencrypted(manifest *zip.File) error {
	r, err := manifest.Open()
	if err != nil {
		return damagedError(err)
	}
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, maxManifestBytes))
	if err != nil {
		return damagedError(err)
	}
	if strings.Contains(string(text), "encryption-data") {
		return &format.Error{Err: format.NewError(format.ErrForeign, "spreadsheet is password-protected; save it without a password")}
	}
	return nil
}

func damagedError(err error) error {
	return &format.Error{Err: hint.With(format.NewError(format.ErrFormat, "spreadsheet cannot be read: %v", err),
		"open the file in a spreadsheet program, save it as .ods, and try again; aergo import --format reads another format")}
}

// locateSheets records the offset of each sheet. It parses only a few tags, and leaves the rest until a sheet
// is read.
func (b *document) locateSheets() error {
	r, err := b.content.Open()
	if err != nil {
		return damagedError(err)
	}
	defer r.Close()
	hidden := map[string]bool{} // styles of hidden sheets
	style := ""
	in := tagScanner{in: bufio.NewReaderSize(r, readBytes)}
	for {
		tag, at, err := in.next("table", "style", "table-properties")
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return damagedError(err)
		}
		switch tag.Name.Local {
		case "style":
			style = attribute(tag, "name")
		case "table-properties":
			hidden[style] = attribute(tag, "display") == "false"
		case "table":
			b.sheets = append(b.sheets, workbook.Sheet{
				Name: attribute(tag, "name"), Hidden: hidden[attribute(tag, "style-name")],
				Each:        func(fn workbook.Row) error { return b.rows(at, fn) },
				HiddenLines: func() ([]workbook.HiddenLines, error) { return b.hiddenLines(at) },
			})
		}
	}
}

// rows calls fn for each non-empty row of the sheet at the given offset, until fn returns false.
func (b *document) rows(at int64, fn workbook.Row) error {
	r, err := b.content.Open()
	if err != nil {
		return damagedError(err)
	}
	defer r.Close()
	if _, err := io.CopyN(io.Discard, r, at); err != nil {
		return damagedError(err)
	}
	d := xml.NewDecoder(r)
	if _, err := d.Token(); err != nil { // the sheet's own tag
		return damagedError(err)
	}
	return readRows(d, fn)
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
