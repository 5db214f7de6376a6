package formats

import (
	"bytes"

	"aergo/format"
	"aergo/format/document"
	"aergo/format/jsonedit"
	"aergo/format/workbook"
)

// formatAs returns the named format if it implements T.
func formatAs[T any](name string) (can T, ok bool) {
	f, _ := ByName(name)
	can, ok = f.(T)
	return can, ok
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
func IsSeparated(name string) bool { return name == format.CSV{}.Name() || name == format.TSV{}.Name() }

// IsJSON reports whether the rows of a format are JSON objects.
func IsJSON(name string) bool {
	return name == format.JSON{}.Name() || name == format.JSONLines{}.Name()
}

// CanEdit reports whether rows of a file in a format can be changed and moved while the rest of it stays as
// it is.
func CanEdit(name string) bool {
	return IsSeparated(name) || IsJSON(name) || IsDocumentFormat(name) || HasForm(name)
}

// Edit returns a file with some rows changed, and notes for the user. Everything else stays as it is. rows is
// the sorted result of reading file with opt.
func Edit(
	name string, file []byte, rows *format.Table, changes []format.Change, opt format.Options,
) (data []byte, notes []string, err error) {
	if len(changes) == 0 {
		return file, nil, nil
	}
	switch syntax := SyntaxOf(name, file, opt); {
	case IsSeparated(name):
		data, err = format.EditCSV(file, rows, changes)
	case syntax != nil && CanEdit(name):
		data, err = document.Edit(syntax, file, rows, changes, opt)
	case IsJSON(name):
		data, err = editInUTF8(file, opt, func(text []byte) ([]byte, error) { return jsonedit.Edit(text, rows, changes, opt) })
	default:
		w, err := Workbook(name)
		if err != nil {
			return nil, nil, err
		}
		return w.Edit(file, rows, changes, opt)
	}
	return data, nil, err
}

// Reshape is like Edit, but changes the file's columns.
func Reshape(name string, file []byte, rows *format.Table, s format.Shape, opt format.Options) ([]byte, error) {
	switch syntax := SyntaxOf(name, file, opt); {
	case IsSeparated(name):
		return format.ReshapeCSV(file, rows, s.KeepingNumbers(rows))
	case syntax != nil && CanEdit(name):
		return document.Reshape(syntax, file, s, opt)
	case IsJSON(name):
		return editInUTF8(file, opt, func(text []byte) ([]byte, error) { return jsonedit.Reshape(text, rows, s, opt) })
	}

	w, err := Workbook(name)
	if err != nil {
		return nil, err
	}
	return w.Reshape(file, rows, s.KeepingNumbers(rows), opt)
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
		return f, format.NewError(format.ErrRefused, "%s files cannot be edited in place", name)
	}
	return f, nil
}
