package findkey

import (
	"bytes"
	"fmt"

	"aergo/format"
	"aergo/format/document"
	"aergo/format/formats"
	"aergo/internal/hint"
)

// maxMembers is the number of distinct members beyond which their names are data, and make no useful columns.
const maxMembers = 2000

// findInDocument is Find for a JSON, YAML or TOML file that is refused only if its syntax is invalid. A file
// without a table is one row or, failing that, has no rows.
func findInDocument(formatName string, data []byte, opt format.Options, tableName string) (Result, error) {
	found, fault := findInSheet(formatName, data, opt, tableName)
	if fault == nil && found.columns <= maxMembers && !found.isLoneObject || len(bytes.TrimSpace(data)) == 0 {
		return found, fault
	}

	for _, sheet := range []string{document.OneRow, document.NoRows} {
		opt.Sheet = sheet
		whole, err := findInSheet(formatName, data, opt, tableName)
		if err != nil || whole.columns > maxMembers {
			continue
		}
		whole.Note = "the file has no table, so its members become the columns of one row"
		if sheet == document.NoRows {
			whole.Note = "the file has no table, so it is versioned as a whole"
		}
		if at, ok := fault.(*format.Error); ok && at.Line > 0 { //nolint:errorlint // readers return it unwrapped
			whole.Note += fmt.Sprintf(" (%v)", fault)
		}
		return whole, nil
	}
	return found, fault
}

// checkIDsAreInUTF8 refuses JSON with rows stored by id in another encoding. Only UTF-8 is read as such rows,
// so the file would be taken for a single row.
func checkIDsAreInUTF8(formatName string, data []byte, opt format.Options) error {
	coding, err := format.CodingOf(data, opt.Encoding)
	if err != nil {
		return err
	}
	opt.Cache = nil // it is for the file's own bytes
	if coding.Encoding == "" || formatName != "" && formatName != "json" || !document.HasIDs(coding.Decode(data), opt) {
		return nil
	}
	return hint.With(format.NewError(format.ErrSyntax, "JSON with rows stored by ID must be in UTF-8, not %s", coding.Encoding),
		"save the file as UTF-8")
}

// findByID returns the result for a document whose rows are stored by id.
func findByID(formatName string, data []byte, opt format.Options, at document.Location) (Result, error) {
	out := Result{Key: at.IDColumn, Sheet: at.Sheet, Named: true}
	if !opt.Lenient {
		return out, nil
	}
	opt.Key, opt.Sheet = []string{at.IDColumn}, at.Sheet
	t, err := formats.Read(formatName, bytes.NewReader(data), opt)
	if err == nil {
		out.columns = len(t.Columns())
	}
	return out, err
}
