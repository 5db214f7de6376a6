package formats

import (
	"bytes"
	"io"

	"aergo/format"
	"aergo/format/document"
	"aergo/format/jsonedit"
	"aergo/format/workbook"
)

// editor is a format that can change rows and columns in a file while preserving the rest of the file.
type editor interface {
	Edit(file []byte, rows *format.Table, changes []format.Change, opt format.Options) (data []byte, notes []string, err error)
	Reshape(file []byte, rows *format.Table, s format.Shape, opt format.Options) ([]byte, error)
}

// formatAs returns the named format if it implements T.
func formatAs[T any](name string) (can T, ok bool) {
	f, _ := ByName(name)
	can, ok = f.(T)
	return can, ok
}

// delimitedEditor implements editor for formats with separators between cells.
type delimitedEditor struct{ format.Format }

func (delimitedEditor) Edit(file []byte, rows *format.Table, changes []format.Change, _ format.Options) ([]byte, []string, error) {
	data, err := format.EditCSV(file, rows, changes)
	return data, nil, err
}

func (delimitedEditor) Reshape(file []byte, rows *format.Table, s format.Shape, _ format.Options) ([]byte, error) {
	return format.ReshapeCSV(file, rows, s)
}

// jsonEditor implements editor for formats whose rows are JSON objects.
type jsonEditor struct{ format.Format }

func (j jsonEditor) Edit(file []byte, rows *format.Table, changes []format.Change, opt format.Options) ([]byte, []string, error) {
	if syntax := SyntaxOf(j.Name(), file, opt); syntax != nil {
		return editDocument(syntax, file, rows, changes, opt)
	}
	data, err := editInUTF8(file, opt, func(text []byte) ([]byte, error) { return jsonedit.Edit(text, rows, changes, opt) })
	return data, nil, err
}

func (j jsonEditor) Reshape(file []byte, rows *format.Table, s format.Shape, opt format.Options) ([]byte, error) {
	if syntax := SyntaxOf(j.Name(), file, opt); syntax != nil {
		return document.Reshape(syntax, file, s, opt)
	}
	return editInUTF8(file, opt, func(text []byte) ([]byte, error) { return jsonedit.Reshape(text, rows, s, opt) })
}

// editInUTF8 applies edit, which takes only UTF-8, to a file in any encoding.
func editInUTF8(file []byte, opt format.Options, edit func(text []byte) ([]byte, error)) ([]byte, error) {
	coding, err := format.CodingOf(file, opt.Encoding)
	if err != nil {
		return nil, err
	}
	if coding.Encoding == "" {
		return edit(file)
	}
	text, err := edit(coding.Decode(file))
	if err != nil {
		return nil, err
	}
	return coding.Encode(text), nil
}

// IsSeparated reports whether a format is text with separators between its cells, like CSV.
func IsSeparated(name string) bool {
	_, ok := formatAs[delimitedEditor](name)
	return ok
}

// IsJSON reports whether the rows of a format are JSON objects.
func IsJSON(name string) bool {
	_, ok := formatAs[jsonEditor](name)
	return ok
}

// CanEdit reports whether rows of a file in a format can be changed while the rest of it stays as it is.
func CanEdit(name string) bool {
	_, ok := formatAs[editor](name)
	return ok
}

func notEditableError(name string) error {
	return format.NewError(format.ErrRefused, "%s files cannot be edited in place", name)
}

// Edit returns a file with some rows changed, and notes for the user. Everything else stays as it is. rows is
// the sorted result of reading file with opt.
func Edit(
	name string, file []byte, rows *format.Table, changes []format.Change, opt format.Options,
) (data []byte, notes []string, err error) {
	if len(changes) == 0 {
		return file, nil, nil
	}
	e, ok := formatAs[editor](name)
	if !ok {
		return nil, nil, notEditableError(name)
	}
	return e.Edit(file, rows, changes, opt)
}

// Reshape is like Edit, but changes the file's columns.
func Reshape(name string, file []byte, rows *format.Table, s format.Shape, opt format.Options) ([]byte, error) {
	e, ok := formatAs[editor](name)
	if !ok {
		return nil, notEditableError(name)
	}
	if !IsJSON(name) && !IsDocumentFormat(name) {
		s = s.KeepingNumbers(rows)
	}
	return e.Reshape(file, rows, s, opt)
}

// NotesOf returns the messages that a writer has for the user. Call it after the writer's Close.
func NotesOf(w format.RowWriter) []string {
	if noting, ok := w.(interface{ Notes() []string }); ok {
		return noting.Notes()
	}
	return nil
}

// Heading holds the cells of a sheet's first rows, which include the column names.
type Heading = workbook.Heading

// Headings returns the first rows of each sheet of a workbook. It returns nil for other formats.
func Headings(name string, file []byte) ([]Heading, error) {
	w, ok := formatAs[workbook.Format](name)
	if !ok {
		return nil, nil
	}
	b, err := w.OpenBytes(file)
	if err != nil {
		return nil, err
	}
	return workbook.Headings(b.Sheets())
}

// LastLine returns the number of the last non-empty line of a file, or row of a sheet. It returns 0 for
// formats other than workbooks and separated text.
func LastLine(name, sheet string, file []byte) (int, error) {
	if w, ok := formatAs[workbook.Format](name); ok {
		b, err := w.OpenBytes(file)
		if err != nil {
			return 0, err
		}
		return workbook.LastRow(b.Sheets(), sheet)
	}
	if !IsSeparated(name) {
		return 0, nil
	}
	file = bytes.TrimRight(file, " \t\r\n\x00")
	if n := bytes.Count(file, []byte("\n")); n > 0 {
		return n + 1, nil
	}
	return bytes.Count(file, []byte("\r")) + 1, nil
}

// HasForm reports whether files of a format are workbooks.
func HasForm(name string) bool {
	_, ok := formatAs[workbook.Format](name)
	return ok
}

// Workbook returns the named workbook format.
func Workbook(name string) (workbook.Format, error) {
	f, ok := formatAs[workbook.Format](name)
	if !ok {
		return f, notEditableError(name)
	}
	return f, nil
}

// Fill returns a writer that builds a workbook from a table and a form, which is a workbook stripped of its
// table's values. Existing rows keep their positions, new rows follow them, and columns are added and removed
// to match the table.
func Fill(name string, out io.Writer, form []byte, t format.Output) (format.RowWriter, error) {
	f, ok := formatAs[workbook.Format](name)
	if !ok {
		return nil, notEditableError(name)
	}
	return f.Fill(out, form, t, nil)
}
