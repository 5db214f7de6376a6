package formats

import (
	"aergo/format"
	"aergo/format/document"
	"aergo/format/jsonedit"
	"aergo/format/spelling"
)

// Reorder returns a file with its rows rearranged. order[i] is the index in rows of the row that is to be at
// position i in the file. The other arguments are as for Edit.
func Reorder(name string, file []byte, rows *format.Table, order []int, opt format.Options) ([]byte, error) {
	switch syntax := SyntaxOf(name, file, opt); {
	case IsSeparated(name):
		return format.ReorderCSV(file, rows, order)
	case syntax != nil && CanEdit(name):
		return document.Reorder(syntax, file, rows, order, opt)
	case IsJSON(name):
		return editInUTF8(file, opt, func(text []byte) ([]byte, error) { return jsonedit.Reorder(text, rows, order, opt) })
	}

	w, err := Workbook(name)
	if err != nil {
		return nil, err
	}
	return w.Reorder(file, rows, order, opt)
}

// NewDocument parses a file so that package spelling can record how its values are written. It returns nil
// for a format that does not support this.
func NewDocument(name string, file []byte, rows *format.Table, opt format.Options, names spelling.Names) (spelling.Document, error) {
	if IsSeparated(name) {
		return format.NewCSVDocument(file, rows, names)
	}
	if !IsJSON(name) {
		return nil, nil
	}

	coding, err := format.CodingOf(file, opt.Encoding)
	if err != nil {
		return nil, err
	}
	if coding.Encoding != "" || SyntaxOf(name, file, opt) != nil { // the style of JSON has no encoding
		return nil, nil
	}
	return jsonedit.NewDocument(file, rows, opt, names)
}

// HasStyle reports whether NewDocument may work for a format.
func HasStyle(name string) bool { return IsSeparated(name) || IsJSON(name) }
