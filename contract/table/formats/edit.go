package formats

import (
	"bytes"

	"aergo/contract/table/format"
	"aergo/contract/table/format/jsonedit"
	"aergo/contract/table/format/xlsx"
)

// CanEdit says whether rows of a file in a format can be changed while the rest of it stays as it is.
func CanEdit(name string) bool {
	switch name {
	case "csv", "tsv", "json", "jsonl", "xlsx":
		return true
	}
	return false
}

// Edit returns a file with some rows changed. All else stays as it is. rows is what Read has made of file with the
// options, sorted.
func Edit(name string, file []byte, rows *format.Table, changes []format.Change, opt format.Options) ([]byte, error) {
	if len(changes) == 0 {
		return file, nil
	}
	switch name {
	case "csv", "tsv":
		return format.EditCSV(file, rows, changes)
	case "json", "jsonl":
		return jsonedit.Edit(file, rows, changes, opt)
	case "xlsx":
		return xlsx.Edit(file, rows, changes, opt)
	}
	return nil, format.Because(format.ErrRefused, "files of format %s are written as a whole", name)
}

// Reshape returns a file with other columns. Else it is as Edit.
func Reshape(name string, file []byte, rows *format.Table, s format.Shape, opt format.Options) ([]byte, error) {
	switch name {
	case "csv", "tsv":
		return format.ReshapeCSV(file, rows, s)
	case "json", "jsonl":
		return jsonedit.Reshape(file, rows, s, opt)
	case "xlsx":
		return xlsx.Reshape(file, rows, s, opt)
	}
	return nil, format.Because(format.ErrRefused, "files of format %s are written as a whole", name)
}

// Heading is what the first rows of a table have, its columns' names among them.
type Heading = xlsx.Heading

// Headings returns what stands in the first rows of a file's tables, if it may have several; else nothing.
func Headings(name string, file []byte) ([]Heading, error) {
	if name == "xlsx" {
		return xlsx.Headings(file)
	}
	return nil, nil
}

// LastLine returns the number of the last line, or row of a sheet, that has anything on it: 0 where a format has none.
func LastLine(name, sheet string, file []byte) (int, error) {
	switch name {
	case "xlsx":
		return xlsx.LastRow(file, sheet)
	case "csv", "tsv":
		file = bytes.TrimRight(file, " \t\r\n\x00")
		if n := bytes.Count(file, []byte("\n")); n > 0 {
			return n + 1, nil
		}
		return bytes.Count(file, []byte("\r")) + 1, nil
	}
	return 0, nil
}

// EditNoting is Edit, and returns as well what people should know of how the file was written.
func EditNoting(name string, file []byte, rows *format.Table, changes []format.Change, opt format.Options) (data []byte, notes []string, err error) {
	data, err = Edit(name, file, rows, changes, opt)
	return data, nil, err
}

// NotesOf returns what people should know of how a writer, which is closed, has written its file.
func NotesOf(w format.RowWriter) []string {
	if noting, ok := w.(interface{ Notes() []string }); ok {
		return noting.Notes()
	}
	return nil
}
