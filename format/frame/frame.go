// Package frame holds the content of a text file other than its rows: the lines above and below a CSV table,
// and the members around the rows of a JSON file.
//
// A frame is stored as fields of the file's row in the table of tracked files. It therefore appears in diffs
// and merges like any row: member by member, and line by line within a list of lines. Two different values
// for one field are a conflict. How a frame is written belongs to the file's spelling (package spelling).
package frame

import (
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"aergo/internal/lists"
	"aergo/table"
	"aergo/table/value"
)

// The names of the fields in which a [Frame] stores the text around a file's rows.
const (
	// Title and Footer are lists of the lines that are not blank. The cells of a line are joined by tabs,
	// whatever separator the file has.
	Title  = "title"
	Footer = "footer"
	// Envelope is the prefix of the fields that store the members of a JSON file other than its rows, as in
	// envelope.meta.version. If these members cannot be stored as separate fields, a single field named
	// Envelope holds all the text around the rows.
	Envelope = "envelope"
	// RowsPath is the field that says which member of a JSON file holds the rows.
	RowsPath = "rows_in"
)

// Frame holds the text that surrounds the rows of a file, as a map from field names to encoded values.
type Frame map[string][]byte

// IsField reports whether the named field, in a file's row of the table of tracked files, stores a part of
// the file's frame: the content around its rows, such as a title or footer.
func IsField(name string) bool {
	return name == Title || name == Footer || name == RowsPath || name == Envelope || strings.HasPrefix(name, Envelope+".")
}

// FromRow returns the frame stored in a row. loadValue returns the full content of a field's value, which may
// be stored outside the row if it is long. title is the default for a row without the field Title.
func FromRow(row []byte, title []string, loadValue func(enc []byte) ([]byte, error)) (f Frame, err error) {
	f = Frame{}
	f.SetLines(Title, title)
	for name, enc := range table.Fields(row) {
		if !IsField(string(name)) {
			continue
		}
		if f[string(name)], err = loadValue(enc); err != nil {
			return nil, err
		}
	}
	f.SetLines(Title, f.Lines(Title))
	f.SetLines(Footer, f.Lines(Footer))
	return f, nil
}

// Store extends the operation put with the field changes that turn the previous frame, old, into f. Lists of
// lines are emptied rather than removed, so that they still merge by line.
func (f Frame) Store(put *table.Spec, old Frame) {
	for _, name := range Changed(old, f) {
		switch enc := f[name]; {
		case enc != nil:
			put.Fields = append(put.Fields, value.Field{Name: name, Enc: enc})
		case name == Title, name == Footer:
			put.Fields = append(put.Fields, value.Field{Name: name, Enc: value.AppendList(nil)})
		default:
			put.Unset = append(put.Unset, name)
		}
	}
}

// Lines returns the lines in a field. The field normally holds a list, but a single text is accepted too,
// since a person who resolves a conflict may have stored one.
func (f Frame) Lines(field string) (lines []string) {
	elements := [][]byte{f[field]}
	if !value.Absent(f[field]) && value.KindOf(f[field]) == value.KindList {
		elements = slices.Collect(value.Elements(f[field]))
	}
	for _, enc := range elements {
		if value.Absent(enc) || value.KindOf(enc) == value.KindNull {
			continue
		}
		if line := string(value.AppendPlain(nil, enc)); strings.TrimSpace(line) != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// SetLines stores lines in a field.
func (f Frame) SetLines(field string, lines []string) {
	elements := lists.Map(lines, func(line string) []byte { return value.AppendText(nil, line) })
	f[field] = value.AppendList(nil, elements...)
	if len(lines) == 0 {
		delete(f, field)
	}
}

// WithLettersOf returns f, with the lines of own in place of those that differ only by lacking their letters
// beyond ASCII. Releases up to 0.7 stored the title "Größe" of a file in Windows-1252 as "Gr\ufffde".
func (f Frame) WithLettersOf(own Frame) Frame {
	f = maps.Clone(f)
	for _, field := range []string{Title, Footer} {
		lines, ownLines := f.Lines(field), own.Lines(field)
		for i, line := range lines {
			if !strings.ContainsRune(line, utf8.RuneError) {
				continue
			}
			at := slices.IndexFunc(ownLines, func(whole string) bool { return withoutLetters(whole) == withoutLetters(line) })
			if at >= 0 {
				lines[i], ownLines = ownLines[at], ownLines[at+1:]
				f.SetLines(field, lines)
			}
		}
	}
	return f
}

func withoutLetters(line string) string {
	return strings.Join(strings.FieldsFunc(line, func(r rune) bool { return r >= utf8.RuneSelf }), "\ufffd")
}

// Set stores a value in a field, or removes the field if enc is nil.
func (f Frame) Set(field string, enc []byte) {
	f[field] = enc
	if enc == nil {
		delete(f, field)
	}
}

// WithoutTitle returns a copy of f without the field Title.
func (f Frame) WithoutTitle() Frame {
	rest := Frame{}
	maps.Copy(rest, f)
	delete(rest, Title)
	return rest
}

// Changed returns the sorted names of the fields in which two versions of a [Frame], a file's content around
// its rows, differ.
func Changed(a, b Frame) []string {
	both := Frame{}
	maps.Copy(both, a)
	maps.Copy(both, b)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(both)), func(name string) bool { return value.Same(a[name], b[name]) })
}

// Merge returns the value of a field with the changes of two sides, as a merge of rows would, and false if
// they conflict. nil stands for a missing field.
func Merge(base, ours, theirs []byte) (merged []byte, ok bool) {
	switch {
	case value.Same(ours, base), value.Same(ours, theirs):
		return theirs, true
	case value.Same(theirs, base):
		return ours, true
	case base == nil, ours == nil, theirs == nil:
		return nil, false
	}
	return value.MergeListsWithMoves(base, ours, theirs)
}

// Describe formats the encoded value of a field for display in a message.
func Describe(enc []byte) string {
	const maxLength = 200
	if enc == nil {
		return "missing"
	}
	text := string(value.AppendJSON(nil, enc))
	if len(text) > maxLength {
		text = strings.ToValidUTF8(text[:maxLength], "") + "…"
	}
	return text
}
