package document

import (
	"bytes"
	"io"
	"slices"

	"aergo/format"
	"aergo/format/jsonscan"
	"aergo/internal/textfile"
	"aergo/table/value"
)

// Format is the format of YAML or of TOML files.
type Format struct{ Syntax Syntax }

// Name implements format.Format.
func (f Format) Name() string {
	if f.Syntax == TOML {
		return "toml"
	}
	return "yaml"
}

// Suffixes implements format.Format.
func (f Format) Suffixes() []string {
	if f.Syntax == TOML {
		return []string{".toml", "cargo.lock", "poetry.lock", "uv.lock"}
	}
	return []string{".yaml", ".yml"}
}

// Begins implements format.Format.
func (Format) Begins([]byte) bool { return false }

// Read implements format.Format.
func (f Format) Read(in io.Reader, opt format.Options) (*format.Table, error) {
	text, err := io.ReadAll(in)
	if err != nil {
		return nil, err
	}
	return Read(f.Syntax, text, opt)
}

// NewWriter implements format.Format. A new file is a list of rows, which in TOML is named after the table.
func (f Format) NewWriter(out io.Writer, t format.Output) (format.RowWriter, error) {
	if f.Syntax == YAML {
		t.Sheet = RootSheet
		return NewWriter(YAML, out, []byte("[]\n"), t, nil)
	}
	if t.Sheet == "" {
		t.Sheet = value.JoinPath(t.Table)
	}
	return NewWriter(TOML, out, nil, t, nil)
}

// Read reads the table of a document.
func Read(syntax Syntax, text []byte, opt format.Options) (*format.Table, error) {
	f, err := open(syntax, text, opt)
	if err != nil {
		return nil, err
	}
	return f.read(opt)
}

// Location describes where a document stores its rows.
type Location struct {
	Sheet    string
	IDColumn string // column for the rows' IDs; empty if the rows are list items
}

// Locate finds the rows of a document.
func Locate(syntax Syntax, text []byte, opt format.Options) (Location, error) {
	if len(bytes.TrimSpace(text)) == 0 && opt.Sheet == "" {
		return Location{}, errorAt(text, 0, format.ErrSyntax, "input is empty, so it is not a table")
	}
	f, err := open(syntax, text, opt)
	if err != nil {
		return Location{}, err
	}
	at := Location{Sheet: f.sheet()}
	if f.hasIDs() {
		at.IDColumn = f.key[0]
	}
	return at, nil
}

// SampleBytes is how much of a file MayHaveIDs needs.
const SampleBytes = 64 << 10

// MayHaveIDs reports, from the beginning of a JSON file, whether it is worth reading the whole file for
// HasIDs. That is so if the file is a single object in which a nested object comes before any array of
// objects.
func MayHaveIDs(sample []byte, opt format.Options) bool {
	if IsWhole(opt.Sheet) {
		return true
	}
	text := bytes.TrimLeft(textfile.Decode(sample[:min(len(sample), SampleBytes)], nil), " \t\r\n")
	var outer jsonscan.Brackets
	if !bytes.HasPrefix(text, []byte("{")) {
		return false
	}
	if end, isClosed := outer.Scan(text); isClosed && len(bytes.TrimSpace(text[min(end, len(text)):])) > 0 {
		return false
	}
	inner := bytes.IndexByte(text[1:], '{')
	return inner < 0 || opt.Sheet != "" || !bytes.HasSuffix(bytes.TrimSpace(text[:inner+1]), []byte("["))
}

// HasIDs reports whether a JSON file stores its rows as the members of an object, each named by the row's id.
// A root object that has a member named like a key column is itself a row, not a collection of rows.
func HasIDs(text []byte, opt format.Options) bool {
	if !MayHaveIDs(text, opt) {
		return false
	}
	if IsWhole(opt.Sheet) {
		return true
	}
	isSheet := func(a jsonscan.Array) bool { return a.Path == opt.Sheet }
	if opt.Sheet != "" && slices.ContainsFunc(jsonscan.FindArrays(text, func([]byte) bool { return true }), isSheet) {
		return false
	}
	s, err := parseWith(opt.Cache, JSON, text)
	if err != nil {
		return opt.Sheet == RootSheet // only documents use RootSheet, so let Read report the error
	}
	f := &file{source: s}
	if f.locate(opt) != nil || !f.hasIDs() {
		return false
	}
	isRow := slices.ContainsFunc(opt.Key, func(name string) bool { return memberAt(s.root, value.SplitPath(name)) != nil })
	if opt.Sheet != "" {
		return true
	}
	// The entries of a mapping may look like rows only because they share a member name with the table's
	// columns. If the file also has an array of objects that contain the key column, that array is more
	// likely to be the rows, as in {"all": {"towns": {"type": ..., "rows": [{"id": ...
	isEnvelope := !isTable(f.rows, format.Options{}) && hasRowList(s.root, opt)
	return len(f.rows.entries) > 0 && !isRow && !isEnvelope && s.root.member("fields") == nil
}

// hasRowList reports whether a list of rows is among the members below n.
func hasRowList(n *node, opt format.Options) bool {
	if n.kind == list {
		return isTable(n, opt)
	}
	return slices.ContainsFunc(n.entries, func(e *entry) bool { return hasRowList(e.value, opt) })
}
