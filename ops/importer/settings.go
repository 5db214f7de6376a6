package importer

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"unicode/utf8"

	"aergo/format"
	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/format/locale"
	"aergo/ops/edit"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

const (
	csvName   = "csv"
	jsonName  = "json"
	linesName = "jsonl"
)

// ReadSettings holds the settings for reading a file that the file itself does not show. The zero value
// detects everything (see format.Options).
type ReadSettings struct {
	Format    string `json:"format,omitempty"` // csv if empty
	Sheet     string `json:"sheet,omitempty"`
	Encoding  string `json:"encoding,omitempty"`
	Delimiter string `json:"delimiter,omitempty"`
	Decimal   string `json:"decimal,omitempty"`
	HeaderRow int    `json:"header_row,omitempty"`
	LastRow   int    `json:"-"`
	// Order says whether the day or the month comes first in the current version of the file: dmy or mdy.
	Order string `json:"-"`
	// Layouts holds, by column, the date format that the file used most recently.
	Layouts map[string]locale.Layout `json:"layouts,omitempty"`
	// Dates holds the formats to which a spreadsheet program has automatically converted dates and codes in
	// text columns: see autoconvert.Plain.
	Dates map[string]string `json:"dates,omitempty"`
	// Below counts the lines below the table. Unlike LastRow it stays right when rows are added.
	Below int `json:"below,omitempty"`
	// StatedBelow, if not nil, is what the user says that Below is in the file's next version.
	StatedBelow *int `json:"-"`
	// Known holds the rows of the file's earlier version, if the file has no key column. Rows get their keys
	// by being matched against it.
	Known *keyless.Snapshot `json:"-"`
	// KeySeed, if not empty, makes the keys of the other rows the same in every clone.
	KeySeed string `json:"-"`

	once      *Request // the import that reads the file; nil for a working file
	loose     []string // columns that do not fit their types; listed once: infer the type; listed twice: read as text
	formerKey string   // the file's name for Table.formerKey

	isStored        bool // see Stored
	takesStrayBytes bool // the stored version has some, so the next one may too
}

// IsText reports whether the file is CSV or TSV.
func (r *ReadSettings) IsText() bool { return r.Format == "" || formats.IsSeparated(r.Format) }

// Request returns an import request that reads the file with the settings in r.
func (r *ReadSettings) Request() Request {
	req := Request{
		Format: r.Format, Sheet: r.Sheet, Encoding: r.Encoding, Delimiter: r.Delimiter, Decimal: r.Decimal,
		HeaderRow: r.HeaderRow, LastRow: r.LastRow, Guarded: true, Lenient: true,
	}
	if r.once != nil {
		req = *r.once
	}
	req.Dates = r.Order
	return req
}

// Renamed returns a copy of r in which the settings for single columns use the columns' new names. names maps
// old names to new names.
func (r ReadSettings) Renamed(names map[string]string) ReadSettings {
	r.Dates, r.Layouts = renameKeys(r.Dates, names), renameKeys(r.Layouts, names)
	return r
}

// renameKeys returns a copy of a map that is keyed by column name, with the renames in names applied. The
// result is never nil.
func renameKeys[T any](of map[string]T, names map[string]string) map[string]T {
	out := make(map[string]T, len(of))
	for name, v := range of {
		out[cmp.Or(names[name], name)] = v
	}
	return out
}

// options returns the options for parsing a file. stated is the schema of the file's table, or nil if the
// table has no schema. Columns with a declared type keep it. The types of the other columns are inferred,
// starting from their current types.
func (req *Request) options(stated *table.Schema) (opt format.Options, err error) {
	opt = format.Options{
		Key: req.Key, Null: req.Null, Trim: req.Trim, Types: map[string]value.Type{}, Found: map[string]value.Type{},
		Encoding: req.Encoding, HeaderRow: req.HeaderRow, LastRow: req.LastRow, Sheet: req.Sheet, Typed: true,
	}
	opt.Guarded, opt.Lenient, opt.RefusesHidden = req.Guarded, req.Lenient, req.RefusesHidden

	var ok bool
	if opt.DateOrder, ok = locale.ParseOrder(req.Dates); !ok {
		return opt, format.NewError(format.ErrDateOrder, "%q is not a date order: expected dmy or mdy", req.Dates)
	}
	if opt.Delimiter, err = format.ParseCharacter("delimiter", req.Delimiter, ""); err == nil {
		opt.Decimal, err = format.ParseCharacter("decimal mark", req.Decimal, ".,")
	}
	if err != nil {
		return opt, err
	}

	if stated != nil {
		opt.AnyCase, opt.HasColumns = true, !stated.IsOpen()
		showsTypes := formats.IsJSON(req.Format) || formats.IsDocumentFormat(req.Format)
		for _, c := range stated.Columns {
			// The text of a CSV cell does not reveal that its value is a list or bytes, so such a type cannot
			// be inferred from the file.
			keepsType := showsTypes || c.Type != value.TypeList && c.Type != value.TypeBytes && c.Type != value.TypeAny
			if c.Found && keepsType {
				opt.Found[c.Name] = c.Type
			} else if !c.Open {
				opt.Types[c.Name] = c.Type
			}
		}
		if len(req.Key) == 0 {
			opt.Key = stated.Key
		} else if err := CheckKey(req.Table, stated, req.Key); err != nil {
			return opt, err
		}
	}

	for name, t := range req.Types {
		before, ok := opt.Types[name]
		if found, is := opt.Found[name]; is && found.Join(t) != t {
			before, ok = found, true
		}
		if ok && before != t {
			return opt, fmt.Errorf("table %s: %w: column %q has type %s", req.Table, edit.ErrColumns, name, before)
		}
		opt.Types[name] = t
	}
	return opt, nil
}

// options returns the options for parsing a file whose earlier version is known. The schema may be nil.
func (r *ReadSettings) options(schema *table.Schema) (format.Options, error) {
	req, empty := r.Request(), "" // an empty cell is null in a column of any type
	opt, err := req.options(schema)
	opt.Null, opt.AnyCase = cmp.Or(opt.Null, &empty), r.once != nil // in a working file, a change of case is a rename
	opt.Digits, opt.Layouts = r.codeWidths(opt.Key), r.Layouts
	for _, name := range r.loose {
		if t, stated := opt.Types[name]; stated && t.HasExceptions() {
			delete(opt.Types, name)
			opt.Found[name] = t
		} else {
			opt.Types[name] = value.TypeText
		}
	}
	return opt, err
}

// readBytes reads a file that is in memory.
func (r ReadSettings) readBytes(data []byte, opt format.Options) (f File, err error) {
	r = r.Renamed(nil)
	r.Format, r.Order = cmp.Or(r.Format, csvName), ""
	if r.Below > 0 {
		last, err := formats.LastLine(r.Format, r.Sheet, data)
		if err != nil {
			return f, err
		}
		opt.LastRow = max(last-r.Below, 1)
	}
	r.chooseEncoding(data, &opt)

	var rows *format.Table
	if r.Format == linesName && isBlank(data) && !isKeyless(opt) { // an empty JSONL file is a table without rows
		rows, err = format.ReadJSON(bytes.NewReader(data), opt)
	} else {
		rows, opt, err = readRows(r.Format, bytes.NewBuffer(data), opt)
	}
	if err != nil {
		return f, err
	}
	if err := checkRowSizes(rows); err != nil {
		return f, err
	}
	dialect := rows.Dialect()
	maps.Copy(r.Layouts, dialect.Layouts())
	return r.buildFile(data, rows, opt)
}

// chooseEncoding sets the encoding for one version of a file. r keeps that of the last version that was not
// Unicode, in which the user may save the file again.
func (r *ReadSettings) chooseEncoding(data []byte, opt *format.Options) {
	switch {
	case formats.HasForm(r.Format): // a workbook is no text
	case r.isStored && (r.once == nil || opt.Encoding == "") && (r.IsText() || formats.IsJSON(r.Format)):
		opt.Encoding, r.takesStrayBytes = format.StoredEncoding(data, opt.Encoding)
		r.Encoding = cmp.Or(opt.Encoding, r.Encoding)
	case r.once == nil:
		opt.Encoding = format.VersionEncoding(data, opt.Encoding)
	}
	r.isStored = false
	opt.TakesStrayBytes = r.takesStrayBytes && opt.Encoding == "" && !utf8.Valid(data)
}

// Stored returns the settings for reading a version that aergo has stored; see format.StoredEncoding.
func (r ReadSettings) Stored() ReadSettings {
	r.isStored = true
	return r
}

// buildFile returns a [File] for the rows that were read from data, sorted by key. If the file has no key
// column, it first assigns keys to the rows.
func (r ReadSettings) buildFile(data []byte, rows *format.Table, opt format.Options) (f File, err error) {
	f = File{File: form.File{Format: r.Format, Data: data, Rows: rows, Options: opt}, Reading: r, Names: map[string]string{}}
	f.keys = sync.OnceValue(func() *keyMatcher { return newKeyMatcher(rows) })
	f.tuples = sync.OnceValue(func() [][]byte { return tuplesOf(rows) })
	for _, c := range rows.Columns() {
		if !c.Key {
			f.Names[c.Name] = c.Name
		}
	}
	if isKeyless(opt) {
		by := keyless.Matching{Extent: r.once == nil || keyless.Extent(r.once.DeleteMissing), FormerKey: r.formerKey, Seed: r.KeySeed}
		if f.snapshot, err = keyless.Identify(rows, r.Known, by); err != nil {
			return f, err
		}
	}
	return f, rows.Sort()
}

// readRows parses one file, and also returns the options to use when editing it.
func readRows(formatName string, in io.Reader, opt format.Options) (*format.Table, format.Options, error) {
	if !isKeyless(opt) {
		rows, err := formats.Read(formatName, in, opt)
		return rows, opt, err
	}
	data, err := readAll(in)
	if err != nil {
		return nil, opt, err
	}
	return keyless.Read(formatName, data, opt)
}

// readAll is io.ReadAll, but does not copy a file that is in a buffer already. The result is only read.
func readAll(in io.Reader) ([]byte, error) {
	if buffer, ok := in.(*bytes.Buffer); ok && buffer.Len() > 0 {
		return slices.Clip(buffer.Next(buffer.Len())), nil
	}
	return io.ReadAll(in)
}

func isKeyless(opt format.Options) bool { return hiddenkey.Is(opt.Key) || opt.Heads != nil }

func isBlank(data []byte) bool { return len(bytes.TrimSpace(data)) == 0 }
