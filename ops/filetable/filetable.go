// Package filetable stores files as rows of a table. The key is the path, a column of type file refers to the
// content, and other columns hold metadata. Files therefore merge by path, and every operation on rows works
// for them.
//
// Any table with a single text key and a column of type file qualifies. Modification times and owners are not
// stored, so equal folders produce equal rows. Paths that would escape the destination folder are rejected.
package filetable

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/blobstore"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

var (
	// ErrPath says that a path cannot name a file.
	ErrPath = problem.New("filetable.path", "invalid file path")
	// ErrNoFile says that a table has no file with the given path.
	ErrNoFile = problem.New("filetable.no-file", "file not found")
)

// DefaultTable is the table of files unless another one is named.
const DefaultTable = "files"

// The columns of a new table of files.
const (
	pathColumn       = "path"
	contentColumn    = "content"
	typeColumn       = "type"
	executableColumn = "executable"
)

// maxPathBytes is the maximum length of a stored file's path. It leaves room for the table's name, which is
// part of the same key in the state.
const maxPathBytes = 1 << 10

// CheckPath fails with ErrPath unless p is a relative, slash-separated path without empty, "." or ".."
// elements. It also rejects control characters and paths longer than maxPathBytes.
func CheckPath(p string) error {
	switch {
	case len(p) > maxPathBytes:
		return fmt.Errorf("%w: %.60q... has more than %d bytes", ErrPath, p, maxPathBytes)
	case p == "." || !fs.ValidPath(p) || strings.ContainsFunc(p, unicode.IsControl):
		return fmt.Errorf("%w: %q", ErrPath, p)
	}
	return nil
}

// newSchema returns the schema of a new table of files.
func newSchema() *table.Schema {
	s := &table.Schema{Key: []string{pathColumn}}
	for i, c := range []table.Column{
		{Name: pathColumn, Type: value.TypeText}, {Name: contentColumn, Type: value.TypeFile}, {Name: typeColumn, Type: value.TypeText},
		{Name: executableColumn, Type: value.TypeBool},
	} {
		c.Position = uint64(i)
		s = s.With(c)
	}
	return s
}

// fileColumns holds the names of the columns that describe a table's files. A name is empty if the table
// lacks that column.
type fileColumns struct {
	content, mediaType, executable string
	storedContent                  string // the name under which rows store content, which a rename does not change
}

// findColumns returns the file columns of a schema. It fails with edit.ErrColumns if the table cannot store
// files.
func findColumns(name string, s *table.Schema) (fileColumns, error) {
	var out fileColumns
	if s == nil {
		s = newSchema()
	}
	for _, c := range s.Columns {
		switch {
		case slices.Contains(s.Key, c.Name):
		case c.Type == value.TypeFile && (out.content == "" || c.Name == contentColumn):
			out.content, out.storedContent = c.Name, c.Field()
		case c.Type == value.TypeText && c.Name == typeColumn:
			out.mediaType = c.Name
		case c.Type == value.TypeBool && c.Name == executableColumn:
			out.executable = c.Name
		}
	}
	isText := len(s.Key) == 1
	if c, ok := s.Column(strings.Join(s.Key, "")); ok && c.Type != value.TypeText && c.Type != value.TypeAny {
		isText = false
	}
	if out.content == "" || !isText {
		return out, hint.With(
			fmt.Errorf("table %s: %w: to store files, it needs a single text key and a column of type file", name, edit.ErrColumns),
			"choose another table, or a new name, with --table")
	}
	return out, nil
}

// File is a file of a table.
type File struct {
	Path       string
	SizeBytes  uint64
	Hash       object.Hash
	Type       string // media type; empty if it is not known
	Executable bool
	Here       bool // the content is available locally; set only if ListRequest.Here is true

	// The remaining fields are set for a private file, if ListRequest.Here is true.

	Readers  string // separated by commas
	Withheld bool   // the caller may not read the file, so Here is false
	Salt     string // hexadecimal, set if Here is true; needed to check a copy against Hash
}

// Ref returns the reference to the file's content.
func (f *File) Ref() object.FileRef { return object.FileRef{SizeBytes: f.SizeBytes, Hash: f.Hash} }

// decodeFile returns the file in a row, or false if the row has no file.
func (c fileColumns) decodeFile(row query.Row) (File, bool) {
	enc, _ := table.Lookup(row.Data, c.content)
	ref, ok := value.AsFile(enc)
	comps, err := rowkey.Decode(row.Tuple)
	if !ok || err != nil || len(comps) != 1 {
		return File{}, false
	}
	f := File{Path: comps[0].String(), SizeBytes: ref.SizeBytes, Hash: ref.Hash}
	if enc, ok := table.Lookup(row.Data, c.mediaType); ok && c.mediaType != "" {
		text, _ := value.AsText(enc)
		f.Type = string(text)
	}
	if enc, ok := table.Lookup(row.Data, c.executable); ok && c.executable != "" {
		f.Executable, _ = value.AsBool(enc)
	}
	return f, true
}

// editFor returns the edit that stores f in its row.
func (c fileColumns) editFor(f *File) (rowEdit, error) {
	fields := []value.Field{{Name: c.content, Enc: value.AppendFile(nil, f.Ref())}}
	if c.mediaType != "" && f.Type != "" {
		fields = append(fields, value.Field{Name: c.mediaType, Enc: value.AppendText(nil, f.Type)})
	}
	if c.executable != "" {
		fields = append(fields, value.Field{Name: c.executable, Enc: value.AppendBool(nil, f.Executable)})
	}
	slices.SortFunc(fields, func(a, b value.Field) int { return cmp.Compare(a.Name, b.Name) })
	data, err := table.AppendRow(nil, fields)
	return rowEdit{tuple: tupleOf(f.Path), data: data}, err
}

func tupleOf(path string) []byte { return rowkey.Append(nil, rowkey.Text(path)) }

// MediaType returns the media type for a path's extension, or "". It uses a fixed list, so all machines
// agree.
func MediaType(p string) string { return mediaTypes[strings.ToLower(path.Ext(p))] }

var mediaTypes = map[string]string{
	".avif": "image/avif", ".bmp": "image/bmp", ".gif": "image/gif",
	".ico": "image/vnd.microsoft.icon", ".jpeg": "image/jpeg", ".jpg": "image/jpeg",
	".png": "image/png", ".svg": "image/svg+xml", ".tif": "image/tiff", ".tiff": "image/tiff", ".webp": "image/webp",
	".aac": "audio/aac", ".flac": "audio/flac", ".mp3": "audio/mpeg", ".oga": "audio/ogg", ".ogg": "audio/ogg", ".wav": "audio/wav",
	".mov": "video/quicktime", ".mp4": "video/mp4", ".mpeg": "video/mpeg", ".webm": "video/webm",
	".css": "text/css", ".csv": "text/csv", ".htm": "text/html", ".html": "text/html",
	".js": "text/javascript", ".md": "text/markdown", ".txt": "text/plain",
	".json": "application/json", ".pdf": "application/pdf", ".xml": "application/xml", ".gz": "application/gzip", ".tar": "application/x-tar",
	".zip": "application/zip", ".parquet": "application/vnd.apache.parquet", ".sqlite": "application/vnd.sqlite3",
	".docx": "application/vnd.openxmlformats-officedocument.wordprocessingml.document",
	".xlsx": "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
	".pptx": "application/vnd.openxmlformats-officedocument.presentationml.presentation",
}

// API lists the operations of this package.
type API interface {
	PutFiles(ctx context.Context, in io.Reader, req PutRequest) (ChangeResult, error)
	StoreFile(ctx context.Context, in io.Reader) (object.FileRef, error)
	RemoveFiles(ctx context.Context, req Selection) (ChangeResult, error)
	CopyFiles(ctx context.Context, req CopyRequest) (ChangeResult, error)
	ListFiles(ctx context.Context, req ListRequest, fn func(File) error) error
	ReadFile(ctx context.Context, req ReadRequest, fn func(part []byte) error) error
	Volumes(ctx context.Context) ([]blobstore.Volume, error)
	AddVolume(ctx context.Context, location string) error
	RemoveVolume(ctx context.Context, location string) error
	RepairVolumes(ctx context.Context, location string) (objects uint64, err error)
}

// Verbs implements API for one repository.
type Verbs struct{ in *plumbing.Repository }

// Of returns a [Verbs] that runs this package's operations on r.
func Of(r *plumbing.Repository) Verbs { return Verbs{r} }

// ListFiles calls List on the repository.
func (v Verbs) ListFiles(ctx context.Context, req ListRequest, fn func(File) error) error {
	return List(ctx, v.in, req, fn)
}

// Volumes describes the locations where contents are stored. A write in progress may have reached only some
// of them, so if one seems incomplete they are listed again under the lock.
func (v Verbs) Volumes(ctx context.Context) ([]blobstore.Volume, error) {
	all, err := blobstore.List(ctx, v.in)
	if err != nil || !slices.ContainsFunc(all, func(at blobstore.Volume) bool { return at.Lacking > 0 }) {
		return all, err
	}
	unlock, lockErr := v.in.Acquire(ctx)
	if lockErr != nil { // a caller who may only read gets the visible volumes
		return all, nil
	}
	defer unlock()
	return blobstore.List(ctx, v.in)
}

// AddVolume calls blobstore.Add on the repository.
func (v Verbs) AddVolume(ctx context.Context, location string) error {
	return blobstore.Add(ctx, v.in, location)
}

// RemoveVolume calls blobstore.Remove on the repository.
func (v Verbs) RemoveVolume(ctx context.Context, location string) error {
	return blobstore.Remove(ctx, v.in, location)
}

// RepairVolumes calls blobstore.Repair on the repository.
func (v Verbs) RepairVolumes(ctx context.Context, location string) (objects uint64, err error) {
	return blobstore.Repair(ctx, v.in, location)
}
