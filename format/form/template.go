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
	"aergo/table/hiddenkey"
)

// For a YAML or TOML file, and for JSON with one object per id, the form is stored as a template into which
// the table's rows are filled. See package document.

// syntax returns the syntax, such as YAML or TOML, of a file whose form is stored as a template with
// placeholders for its values. It returns nil for any other file.
func (file File) syntax() document.Syntax {
	if file.Data == nil {
		return nil
	}
	return formats.SyntaxOf(file.Format, file.Data, file.documentOptions())
}

func (file File) documentOptions() format.Options {
	opt := file.Options
	if hiddenkey.Is(opt.Key) {
		opt.Key = nil
	}
	return opt
}

func (f *Form) loadTemplate(file File) (err error) {
	f.Template, f.Sheet, err = document.Template(file.syntax(), file.Data, file.documentOptions())
	return err
}

func templateSyntax(formatName string) document.Syntax {
	if formats.IsDocumentFormat(formatName) {
		return formats.SyntaxOf(formatName, nil, format.Options{})
	}
	return document.JSON
}

// HasIDs reports whether the form is a template that holds its rows in a mapping.
func (f *Form) HasIDs(formatName string) bool {
	if f.Template == nil {
		return false
	}
	return document.TemplateHasIDs(templateSyntax(formatName), f.Template, f.Sheet)
}

// NewTemplateWriter is like NewWriter, for a form that is stored as a template: a copy of the file with
// placeholders instead of the table's values.
func (f *Form) NewTemplateWriter(formatName string, out io.Writer, t format.Output, schema *table.Schema) (format.RowWriter, error) {
	t.Sheet = f.Sheet
	return keyless.Hide(t, func(t format.Output) (format.RowWriter, error) {
		return document.NewWriter(templateSyntax(formatName), out, f.Template, t, f.renamedColumns(schema))
	})
}

// compareTemplates compares two versions of a file, apart from their tables' values. It reports no change
// only if putting the rows of b into the file a gives exactly the file b.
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
