package form

import (
	"crypto/sha256"
	"encoding/hex"
	"io"

	"aergo/format"
	"aergo/format/document"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/table"
)

// The form of a YAML or TOML file, or of JSON with one object per id, is its template: see package document.

// syntax returns the syntax of a file that has a template, and nil for any other.
func (file File) syntax() document.Syntax {
	if file.Data == nil {
		return nil
	}
	return formats.SyntaxOf(file.Format, file.Data, file.documentOptions())
}

func (file File) documentOptions() format.Options {
	opt := file.Options
	if keyless.Is(opt.Key) {
		opt.Key = nil
	}
	return opt
}

func (f *Form) loadTemplate(file File) (err error) {
	f.Template, f.Sheet, err = document.Template(file.syntax(), file.Data, file.documentOptions())
	return err
}

// NewTemplateWriter is NewWriter for a form that has a template.
func (f *Form) NewTemplateWriter(formatName string, out io.Writer, t format.Output, schema *table.Schema) (format.RowWriter, error) {
	syntax := document.JSON
	if formats.IsDocumentFormat(formatName) {
		syntax = formats.SyntaxOf(formatName, nil, format.Options{})
	}
	t.Sheet = f.Sheet
	return keyless.Hide(t, func(t format.Output) (format.RowWriter, error) {
		return document.NewWriter(syntax, out, f.Template, t, f.renamedColumns(schema))
	})
}

// compareTemplates reports a change unless filling the template of a with the rows of b reproduces b.
func compareTemplates(a, b File) (d Difference) {
	if a.syntax() == b.syntax() && document.HasSameLayout(a.syntax(), a.Data, b.Data, a.documentOptions(), b.documentOptions()) {
		return d
	}
	d.Changed = true
	d.Before, d.After = digestTemplate(a), digestTemplate(b)
	return d
}

func digestTemplate(file File) string {
	var f Form
	if file.syntax() != nil {
		_ = f.loadTemplate(file) // the file has been read, so it parses
	}
	sum := sha256.Sum256(f.Template)
	return hex.EncodeToString(sum[:16])
}
