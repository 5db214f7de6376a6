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
	"aergo/internal/hint"
)

// Kind is a file format of workbooks.
type Kind interface {
	// Name, Suffixes and Begins are as in format.Format.
	Name() string
	Suffixes() []string
	Begins(head []byte) bool
	// Open opens a workbook, which keeps reading from in.
	Open(in *io.SectionReader) (Book, error)
	// SplitRows finds the rows of a workbook without parsing their cells. known is another version, or zero.
	SplitRows(file []byte, known SplitBook) (SplitBook, error)
	// New returns a workbook without sheets.
	New() Book
	// SheetName shortens name to a valid sheet name.
	SheetName(name string) string
}

// Book is an open workbook. It can be changed, but can be written out only once.
type Book interface {
	// These methods access the files in the workbook's archive; see zipedit.Archive.
	AllNames() []string
	Part(name string) []byte
	Put(name string, text []byte)
	Write(out io.Writer) error
	Bytes() ([]byte, error)
	WriteParts(w *zip.Writer) error
	Err() error

	// Sheets returns the sheets as they were when the workbook was opened.
	Sheets() []Sheet
	// NumberFormats calls fn once for each of rows, which must be ascending, with the number format codes of
	// the given columns. See package numfmt.
	NumberFormats(sheet int, rows, columns []int, fn func(codes []string))
	// NumberFormatOf extracts the code of the number format from detail, the text of a [Detail] that
	// describes a cell's formatting (CellFormat).
	NumberFormatOf(detail string) string
	// DefinedNames maps each defined name, in lower case, to its formulas. A name can have several, because
	// each sheet may define it differently.
	DefinedNames() map[string][]string
	// Lists returns the drop-down lists of each sheet.
	Lists() ([][]List, error)
	// MayHaveMarks is a quick test for notes that report conflicts (see [Mark]). If it returns false, no
	// sheet has such a note.
	MayHaveMarks() bool
	// SetMarks replaces the conflict marks (see [Mark]) on a sheet, and reports whether that has changed
	// anything.
	SetMarks(sheet int, marks Marks) (changed bool)
	// Check returns an error if no cell can hold the value enc. tuple and column identify the cell in the
	// error.
	Check(tuple []byte, column string, enc []byte) error
	// Apply carries out edits, and returns notes for the user.
	Apply(e *Edits) (notes []string, err error)
	// Reorder permutes the rows of the table. to maps old row numbers to new ones.
	Reorder(e *Edits, to map[int]int) error
	// Strip removes the tables' values and all copies of them, and returns a [Form] that describes the rest
	// of the workbook.
	Strip(tables []Placement) (Form, error)
	// Program returns the application that last saved the workbook.
	Program() string
	// Foreign names the kinds of parts in the workbook that not all programs know, such as slicers.
	Foreign() []string
	// Graft replaces the XML of a topic by that of another workbook of the same kind. The sheets are empty
	// for a topic of the whole workbook. The caller must check the result.
	Graft(from Book, fromSheet, toSheet, topic string) (ok bool)
	// DropCopies removes the copies of values that no cell shows: unused strings and previews. It also
	// removes the results of the formulas for which keepsResult is false.
	DropCopies(keepsResult CellTest)
	// SetDetails applies the changes, and returns the addresses of the changes that it could not apply.
	SetDetails(tables []Placement, changes Changes) (skipped []Address)
	// Rearrange adds, removes, renames and moves sheets, rows and columns. All references follow them.
	Rearrange(r *Rearrangement) error
	// AddSheet adds a sheet and sets up w to write its rows. It returns the name of the file in the archive
	// that is to hold the rows.
	AddSheet(w *Writer, name string, columns []format.Column) (file string, err error)
}

// Format reads, writes and edits the workbooks of one kind. It is a format.Format.
type Format struct {
	Kind
	Order Order // places the new rows of Edit and Fill; if nil, they go below the others
	// TableSheets names the sheets that hold tables, for Edit. If it is nil, any sheet may hold one.
	TableSheets []string
}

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

// NewWriter implements format.Format. It writes a new workbook, or one sheet of the existing workbook
// t.Before. If that sheet exists, rows are matched by key and only the cells that differ are changed.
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
		u := &updater{book: b, out: out, columns: columns, values: values, id: keyText, unmatched: map[string]oldRow{}}
		if err := u.readSheet(at); err != nil {
			return nil, err
		}
		u.isLossless = !t.Lossy
		return u, nil
	}
	w := &Writer{Archive: zip.NewWriter(out), values: values}
	return w, w.begin(b, name, columns)
}

// columnsOf returns the columns of t and a decoder for its rows. It fails if a sheet cannot hold that many
// columns.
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

// Edit returns a workbook with some rows of its table changed. It also returns messages for the user about
// cells that hold a formula but have a different value in the table. Formulas, other sheets and formatting
// stay. The workbook gets a new version (see package docversion). rows is the sorted result of reading file
// with opt.
func (f Format) Edit(file []byte, rows *format.Table, changes []format.Change, opt format.Options) ([]byte, []string, error) {
	b, e, err := f.openTable(file, rows, opt)
	if err == nil {
		e.DropsStaleLinks, e.tableSheets = true, f.TableSheets
		err = e.addRowChanges(b, rows, changes, f.Order)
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

// write applies the edits to the workbook b, and writes b to out.
func (e *Edits) write(b Book, out io.Writer) (notes []string, err error) {
	if len(e.Cells)+len(e.Gone)+len(e.Added)+len(e.Renamed) > 0 {
		if notes, err = b.Apply(e); err != nil {
			return nil, err
		}
	}
	if e.isLossless && len(e.Overruled) > 0 {
		return nil, hint.With(format.NewError(format.ErrRefused, "column %s", e.Overruled[0]),
			"remove the formula, export to another sheet with --sheet NAME, or add --lossy to keep its result")
	}
	return notes, b.Write(out)
}

// DeclaredHeader returns the names in the header row of the largest native table on a sheet, or on the first
// sheet if the name is empty. It returns nil if there is none, or the file cannot be read.
func (f Format) DeclaredHeader(file []byte, sheet string) (names []string) {
	b, err := f.OpenBytes(file)
	if err != nil {
		return nil
	}
	i := slices.IndexFunc(b.Sheets(), func(s Sheet) bool { return s.Name == sheet || sheet == "" && !s.Hidden })
	if i < 0 {
		return nil
	}
	row := b.Sheets()[i].declaredHeader()
	_ = b.Sheets()[i].Each(func(n int, cells []Cell) (bool, error) { // reading the table reports an error
		if n == row {
			names = format.ColumnNames(trimmedTexts(cells))
		}
		return n < row, nil
	})
	return names
}
