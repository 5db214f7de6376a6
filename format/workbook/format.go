package workbook

import (
	"archive/zip"
	"bytes"
	"cmp"
	"io"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/docversion"
)

// Kind is a file format of workbooks.
type Kind interface {
	// Name, Suffixes and Begins are those of format.Format.
	Name() string
	Suffixes() []string
	Begins(head []byte) bool
	// Open opens a workbook, which keeps reading from in.
	Open(in *io.SectionReader) (Book, error)
	// New returns a workbook without sheets.
	New() Book
	// SheetName shortens a name to what a sheet may have.
	SheetName(name string) string
}

// Book is an open workbook. It can be changed and written once.
type Book interface {
	// These give access to its files: see zipedit.Archive.
	Part(name string) []byte
	Put(name string, text []byte)
	Write(out io.Writer) error
	WriteParts(w *zip.Writer) error
	Err() error

	// Sheets returns the sheets as they were when the workbook was opened.
	Sheets() []Sheet
	// NumberFormats calls fn for each of some ascending rows of a sheet, with the codes of the number formats
	// in some columns. See package numfmt.
	NumberFormats(sheet int, rows, columns []int, fn func(codes []string))
	// NumberFormatOf returns the code of the number format in a detail of the aspect CellFormat.
	NumberFormatOf(detail string) string
	// Check refuses a value that no cell can hold. The key and the column are for the error.
	Check(tuple []byte, column string, enc []byte) error
	// Apply carries out edits, and returns notes for the user.
	Apply(e *Edits) (notes []string, err error)
	// Reorder moves rows of the table to the places of others. to maps their old numbers to their new ones.
	Reorder(e *Edits, to map[int]int) error
	// Strip removes the tables' values and all copies of them, and returns the digests of the rest.
	Strip(tables []Placement) (Form, error)
	// DropCopies removes the copies of values that no cell shows: texts out of use, and previews.
	DropCopies()
	// SetDetails changes details, and returns the addresses that the workbook has no place for.
	SetDetails(tables []Placement, changes Changes) (skipped []Address)
	// Rearrange adds, removes, renames and moves sheets, rows and columns. All references follow them.
	Rearrange(r *Rearrangement) error
	// AddSheet adds a sheet, sets up w to write its rows, and returns the file that they belong in.
	AddSheet(w *Writer, name string, columns []format.Column) (file string, err error)
}

// Format reads, writes and edits the workbooks of one kind. It is a format.Format.
type Format struct{ Kind }

// Read implements format.Format.
func (f Format) Read(in io.Reader, opt format.Options) (*format.Table, error) {
	file, err := format.OpenRandomAccess(in)
	if err != nil {
		return nil, err
	}
	b, err := f.Open(file)
	if err != nil {
		return nil, err
	}
	return Read(b.Sheets(), opt)
}

// NewWriter implements format.Format. It writes a new workbook, or one sheet of t.Before. If that sheet
// exists, rows are matched by key and only the cells that differ are changed.
func (f Format) NewWriter(out io.Writer, t format.Output) (format.RowWriter, error) {
	columns, values, err := columnsOf(t)
	if err != nil {
		return nil, err
	}
	b := f.New()
	if t.Before != nil && t.Before.Size() > 0 {
		if b, err = f.Open(t.Before); err != nil {
			return nil, err
		}
	}

	name := f.SheetName(cmp.Or(t.Sheet, t.Table))
	at := slices.IndexFunc(b.Sheets(), func(s Sheet) bool { return strings.EqualFold(s.Name, name) })
	if at >= 0 {
		u := &updater{book: b, out: out, columns: columns, values: values, id: keyText, old: map[string]oldRow{}}
		return u, u.readSheet(at)
	}
	w := &Writer{Archive: zip.NewWriter(out), values: values}
	return w, w.begin(b, name, columns)
}

// columnsOf returns the columns of a table that is to be written, if a sheet can hold them.
func columnsOf(t format.Output) ([]format.Column, *format.Values, error) {
	columns, err := t.Columns()
	if err != nil {
		return nil, nil, err
	}
	if len(columns) > MaxColumns {
		return nil, nil, format.NewError(format.ErrRefused, "%d columns exceed a sheet's limit of %d", len(columns), MaxColumns)
	}
	values, err := format.NewValues(columns)
	return columns, values, err
}

// OpenBytes opens a workbook that is in memory.
func (f Format) OpenBytes(file []byte) (Book, error) {
	return f.Open(io.NewSectionReader(bytes.NewReader(file), 0, int64(len(file))))
}

// Edit returns a workbook with some rows of its table changed, and notes on formulas whose cells have other
// values in the table. Formulas, other sheets and formatting stay. New rows go below the others, and the
// workbook gets a new version (see package docversion). rows is the sorted result of reading file with opt.
func (f Format) Edit(file []byte, rows *format.Table, changes []format.Change, opt format.Options) ([]byte, []string, error) {
	b, e, err := f.openTable(file, rows, opt)
	if err == nil {
		e.DropsStaleLinks = true
		err = e.addRowChanges(b, rows, changes)
	}
	if err != nil {
		return nil, nil, err
	}

	var out bytes.Buffer
	notes, err := e.write(b, &out)
	if err != nil {
		return nil, nil, err
	}
	data, err := docversion.Renew(out.Bytes())
	return data, notes, err
}

// Reshape is like Edit, but changes the table's columns.
func (f Format) Reshape(file []byte, rows *format.Table, s format.Shape, opt format.Options) ([]byte, error) {
	b, e, err := f.openTable(file, rows, opt)
	if err == nil {
		err = e.addColumnChanges(b.Sheets()[e.Sheet], s)
	}
	if err != nil {
		return nil, err
	}

	var out bytes.Buffer
	_, err = e.write(b, &out)
	return out.Bytes(), err
}

// openTable opens a workbook, and finds the table on its sheet.
func (f Format) openTable(file []byte, rows *format.Table, opt format.Options) (Book, *Edits, error) {
	b, err := f.OpenBytes(file)
	if err != nil {
		return nil, nil, err
	}
	e, err := Find(b.Sheets(), rows, opt)
	return b, e, err
}

// write writes a workbook with the edits carried out.
func (e *Edits) write(b Book, out io.Writer) (notes []string, err error) {
	if len(e.Cells)+len(e.Gone)+len(e.Added)+len(e.Renamed) > 0 {
		if notes, err = b.Apply(e); err != nil {
			return nil, err
		}
	}
	return notes, b.Write(out)
}
