package filetext

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/frame"
	"aergo/ops/importer"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// FormatOf returns the format of a working file from its path, or "" if the format is not supported.
func FormatOf(name string) string {
	if strings.EqualFold(path.Ext(name), ".txt") {
		return "csv"
	}
	if f := formats.ByFileName(name); f != nil && formats.CanEdit(f.Name()) {
		return f.Name()
	}
	return ""
}

// A Name identifies a working file through renames.
type Name struct {
	First  string // its first path
	Table  string // the ID of its table
	Format string
}

func (n Name) isWorkbook() bool { return formats.HasForm(n.Format) }

// A File is a working file as the repository describes it.
type File struct {
	Name
	Path string
	Row  []byte // in the table of tracked files
}

// ListFiles returns the working files that show a table at a revision.
func ListFiles(ctx context.Context, r importer.Reader, rev string) (files []File, _ error) {
	err := r.Rows(ctx, query.TrackedFilesTable, rev, func(row query.Row) error {
		enc, _ := table.Lookup(row.Data, query.TrackedTableField)
		comps, err := key.Decode(row.Tuple)
		if id, _ := value.AsText(enc); err == nil && len(comps) == 1 && len(id) > 0 {
			at := comps[0].String()
			files = append(files, File{Name{importer.LayoutPath(at, row.Data), string(id), FormatOf(at)}, at, slices.Clone(row.Data)})
		}
		return err
	})
	return files, importer.IgnoreAbsentTable(err)
}

// At returns the file as a revision describes it. It fails with ErrNoText if the file is not tracked there.
func (n Name) At(ctx context.Context, r importer.Reader, rev string) (File, error) {
	files, err := ListFiles(ctx, r, rev)
	if err != nil {
		return File{}, err
	}
	at := slices.IndexFunc(files, func(f File) bool { return f.Name == n })
	if at < 0 {
		return File{}, ErrNoText
	}
	return files[at], nil
}

// ReadForm returns the form in a row of the table of tracked files.
func ReadForm(ctx context.Context, r query.ValueReader, row []byte) (form.Form, error) {
	return form.FromRow(row, func(enc []byte) ([]byte, error) { return r.ReadValue(ctx, enc) })
}

// HasIDs reports whether a file holds its rows in a mapping, whose names are their keys.
func (f File) HasIDs(ctx context.Context, r query.ValueReader) (bool, error) {
	shared, err := ReadForm(ctx, r, f.Row)
	if err != nil {
		return false, cmp.Or(ctx.Err(), ErrNoText)
	}
	return shared.HasIDs(f.Format), nil
}

// ReadFrame returns the content around a file's rows, which such a row has too.
func ReadFrame(ctx context.Context, r query.ValueReader, row []byte, formatName string) (frame.Frame, error) {
	var title []string
	if f, err := ReadForm(ctx, r, row); err == nil { // writing the file reports a damaged form
		title = f.Title(formatName)
	}
	return frame.FromRow(row, title, func(enc []byte) ([]byte, error) { return r.ReadValue(ctx, enc) })
}

// AmendedMark separates the hash of a stored form from that of its amendments; see DigestForm.
const AmendedMark = "+"

// DigestForm returns a hash of the form in a row of the table of tracked files.
func DigestForm(row []byte) string {
	layout, _ := table.Lookup(row, form.LayoutField)
	workbook, _ := table.Lookup(row, form.WorkbookField)
	template, _ := table.Lookup(row, form.TemplateField)
	sum := sha256.Sum256(slices.Concat(layout, workbook, template))
	digest := hex.EncodeToString(sum[:16])

	amendments := JoinFields(row, form.IsAmendment)
	if amendments == nil {
		return digest
	}
	sum = sha256.Sum256(amendments)
	return digest + AmendedMark + hex.EncodeToString(sum[:])
}

// DigestWithDetails identifies a stored form, which has the digest shared, together with the changes of its
// details.
func DigestWithDetails(shared string, details form.Details) string {
	if len(details) == 0 {
		return shared
	}
	text, _ := json.Marshal(details) // cannot fail for plain data
	sum := sha256.Sum256(append(text, shared...))
	return hex.EncodeToString(sum[:])
}

// WithoutAmendments returns the digest that a form has without its amendments.
func WithoutAmendments(digest string) string {
	stored, _, _ := strings.Cut(digest, AmendedMark)
	return stored
}

// HasAmendments reports whether a row of the table of tracked files has amendments of its form.
func HasAmendments(row []byte) bool { return JoinFields(row, form.IsAmendment) != nil }

// JoinFields returns the names and values of some fields of a row, for a hash. It is nil if there are none.
func JoinFields(row []byte, isWanted func(field string) bool) (all []byte) {
	for field, enc := range table.Fields(row) {
		if isWanted(string(field)) {
			all = append(append(all, field...), enc...)
		}
	}
	return all
}

// ColumnsIn returns a schema whose columns have the names that they have in the file.
func ColumnsIn(file importer.File, schema *table.Schema) *table.Schema {
	out, inFile := schema.Copy(), file.Names.Reversed()
	for i := range out.Columns {
		if name := inFile[out.Columns[i].Name]; name != "" {
			out.Columns[i].Rename(name)
		}
	}
	return out
}
