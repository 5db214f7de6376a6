package formats

import (
	"bytes"
	"io"

	"aergo/format"
	"aergo/format/document"
)

// IsDocumentFormat reports whether all files of a format are read by package document, as YAML and TOML files
// are.
func IsDocumentFormat(name string) bool {
	_, ok := formatAs[document.Format](name)
	return ok
}

// MayBeDocument reports whether files of the named format may be structured documents, such as YAML or JSON,
// for which SyntaxOf returns a syntax.
func MayBeDocument(name string) bool { return IsDocumentFormat(name) || name == format.JSON{}.Name() }

// SyntaxOf returns the syntax of a file that package document reads, and nil for any other file.
func SyntaxOf(name string, file []byte, opt format.Options) document.Syntax {
	if d, ok := formatAs[document.Format](name); ok {
		return d.Syntax
	}
	if (name == "" || name == format.JSON{}.Name()) && document.HasIDs(file, opt) {
		return document.JSON
	}
	return nil
}

// anyJSON is the format of JSON files whose rows are in a list, or are stored by id.
type anyJSON struct{ format.JSON }

// Read implements format.Format. It reads the whole file into memory only if the file may store its rows as
// the members of one JSON object, each named by the row's id.
func (j anyJSON) Read(in io.Reader, opt format.Options) (*format.Table, error) {
	sample, in, err := format.Peek(in, document.SampleBytes)
	if err != nil {
		return nil, err
	}
	if !document.MayHaveIDs(sample, opt) {
		return j.JSON.Read(in, opt)
	}
	file, err := io.ReadAll(in)
	if err != nil {
		return nil, err
	}
	if document.HasIDs(file, opt) {
		return document.Read(document.JSON, file, opt)
	}
	return j.JSON.Read(bytes.NewReader(file), opt)
}
