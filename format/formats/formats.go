// Package formats is the registry of the file formats in which tables are read and written. It selects a
// format.Format by name, suffix or content, and dispatches edits to it. The caller opens the files.
package formats

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/document"
	"aergo/format/ods"
	"aergo/format/parquet"
	"aergo/format/pointer"
	"aergo/format/sqlite"
	"aergo/format/workbook"
	"aergo/format/xlsx"
	"aergo/internal/lists"
	"aergo/internal/textfile"
)

// all lists the formats. The default format comes first, and formats with a more specific signature precede
// the others.
var all = []format.Format{
	format.CSV{}, format.TSV{}, anyJSON{}, format.JSONLines{},
	workbook.Format{Kind: ods.Kind{}}, workbook.Format{Kind: xlsx.Kind{}}, parquet.Format{}, sqlite.Format{},
	document.Format{Syntax: document.YAML}, document.Format{Syntax: document.TOML},
}

// Names returns the names of all formats.
func Names() []string {
	return lists.Map(all, format.Format.Name)
}

// ByName returns the named format.
func ByName(name string) (format.Format, error) {
	for _, f := range all {
		if f.Name() == name {
			return f, nil
		}
	}
	return nil, format.NewError(format.ErrFormat, "unknown format %q", name)
}

// ByFileName returns the format for a file name's suffix, or nil if the suffix is unknown.
func ByFileName(name string) format.Format {
	name = strings.ToLower(name)
	return lists.First(all, func(f format.Format) bool {
		return slices.ContainsFunc(f.Suffixes(), func(s string) bool { return strings.HasSuffix(name, s) })
	})
}

// headBytes is the number of bytes from which a file's format is detected.
const headBytes = 96

// Read reads a table in the named format. If name is empty, the format is detected from the input.
func Read(name string, in io.Reader, opt format.Options) (*format.Table, error) {
	head, in, err := format.Peek(in, headBytes)
	if err != nil {
		return nil, err
	}
	if kind := detectUnsupported(string(head)); kind != "" {
		return nil, foreignError(kind)
	}
	if store := pointer.StoreOf(string(head)); store != "" {
		return nil, &format.Error{
			Line: 1, Err: format.NewError(format.ErrSyntax, "file is a %s pointer; run %s to fetch its content", store, store.FetchCommand()),
		}
	}
	shown, text := detectFormat(head), textfile.String(head)
	if name == "" && shown != nil {
		name = shown.Name()
	}
	if kind := detectMarkup(text); kind != "" && (name == "" || !HasForm(name)) {
		return nil, foreignError(kind)
	}
	if name == "" {
		name = cmp.Or(detectDocument(text), all[0].Name())
	}
	f, err := ByName(name)
	if err != nil {
		return nil, err
	}
	mayBeEmpty := IsSeparated(name) || IsDocumentFormat(name) && opt.Sheet != "" // TOML without rows is an empty file
	if !mayBeEmpty && len(head) < headBytes && strings.Trim(text, " \t\r\n") == "" {
		return nil, &format.Error{Line: 1, Err: format.NewError(format.ErrFormat, "input is empty, so it is not a table")}
	}
	if shown != nil && shown.Begins(head) && shown.Name() != name {
		return nil, &format.Error{Line: 1, Err: format.NewError(format.ErrFormat, "file is in %s format, not %s", shown.Name(), name)}
	}
	return f.Read(in, opt)
}

// detectUnsupported names the unsupported file type that head indicates, or returns "".
func detectUnsupported(head string) string {
	for _, known := range [][2]string{
		{"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "a workbook in the old XLS format"}, {"%PDF-", "a PDF"},
		{"\x1f\x8b", "compressed with gzip"}, {"BZh91AY&SY", "compressed with bzip2"}, {"\xfd7zXZ\x00", "compressed with xz"},
		{"\x28\xb5\x2f\xfd", "compressed with zstd"}, {"7z\xbc\xaf", "compressed with 7-Zip"},
	} {
		if strings.HasPrefix(head, known[0]) {
			return known[1]
		}
	}
	if strings.HasPrefix(head, "PK") && strings.Contains(head, "mimetypeapplication/vnd.oasis") && !(ods.Kind{}).Begins([]byte(head)) {
		return "an OpenDocument file without sheets"
	}
	return ""
}

// detectFormat returns the format that a file's first bytes indicate, or nil.
func detectFormat(head []byte) format.Format {
	for _, f := range all {
		if f.Begins(head) {
			return f
		}
	}
	const space = " \t\r\n"
	text := strings.TrimLeft(textfile.String(head), space)
	if strings.HasPrefix(text, "{") || strings.HasPrefix(text, "[") && strings.HasPrefix(strings.TrimLeft(text[1:], space), "{") {
		return format.JSON{}
	}
	return nil
}
