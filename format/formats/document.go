package formats

import (
	"bytes"
	"io"

	"aergo/format"
	"aergo/format/document"
)

// documentEditor implements editor for YAML and TOML.
type documentEditor struct{ document.Format }

func (d documentEditor) Edit(file []byte, rows *format.Table, changes []format.Change, opt format.Options) ([]byte, []string, error) {
	return editDocument(d.Syntax, file, rows, changes, opt)
}

func (d documentEditor) Reshape(file []byte, _ *format.Table, s format.Shape, opt format.Options) ([]byte, error) {
	return document.Reshape(d.Syntax, file, s, opt)
}

func editDocument(
	syntax document.Syntax, file []byte, rows *format.Table, changes []format.Change, opt format.Options,
) (data []byte, notes []string, err error) {
	data, err = document.Edit(syntax, file, rows, changes, opt)
	return data, nil, err
}

// IsDocumentFormat reports whether all files of a format are read by package document, as YAML and TOML files
// are.
func IsDocumentFormat(name string) bool {
	_, ok := formatAs[documentEditor](name)
	return ok
}

// MayBeDocument reports whether files of the named format may be structured documents, such as YAML or JSON,
// for which SyntaxOf returns a syntax.
func MayBeDocument(name string) bool { return IsDocumentFormat(name) || name == format.JSON{}.Name() }

// SyntaxOf returns the syntax of a file that package document reads, and nil for any other file.
func SyntaxOf(name string, file []byte, opt format.Options) document.Syntax {
	if d, ok := formatAs[documentEditor](name); ok {
		return d.Syntax
	}
	if (name == "" || name == format.JSON{}.Name()) && document.HasIDs(file, opt) {
		return document.JSON
	}
	return nil
}

// Read implements format.Format. It reads the whole file into memory only if the file may store its rows as
// the members of one JSON object, each named by the row's id.
func (j jsonEditor) Read(in io.Reader, opt format.Options) (*format.Table, error) {
	sample, in, err := format.Peek(in, document.SampleBytes)
	if err != nil {
		return nil, err
	}
	if j.Name() != (format.JSON{}).Name() || !document.MayHaveIDs(sample, opt) {
		return j.Format.Read(in, opt)
	}
	file, err := io.ReadAll(in)
	if err != nil {
		return nil, err
	}
	if document.HasIDs(file, opt) {
		return document.Read(document.JSON, file, opt)
	}
	return j.Format.Read(bytes.NewReader(file), opt)
}
