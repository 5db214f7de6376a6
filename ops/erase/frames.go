package erase

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"aergo/format/form"
	"aergo/format/frame"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/table"
	"aergo/table/value"
)

// A text file may repeat a value of its table outside the rows: in a title, a footer, the JSON members around
// the rows, or a comment in a YAML or TOML file. Earlier versions of these parts are erased entirely if they
// contain an erased value.

// minWordBytes is the minimum length of an erased value that is searched for in the text around a file's
// rows. It keeps short values such as "no" from matching by chance.
const minWordBytes = 4

// wordPattern returns a pattern that matches erased values as whole words. Numbers and short values are left
// out, since they occur by chance. It returns nil if no value is left.
func wordPattern(words []string) *regexp.Regexp {
	var quoted []string
	for _, word := range words {
		word = strings.TrimSpace(strings.ToValidUTF8(word, ""))
		if len(word) >= minWordBytes && strings.ContainsFunc(word, unicode.IsLetter) && !value.IsBool([]byte(word)) {
			quoted = append(quoted, regexp.QuoteMeta(word))
		}
	}
	if quoted == nil {
		return nil
	}
	pattern, _ := regexp.Compile(`(^|[^\pL\pN])(` + strings.Join(quoted, "|") + `)($|[^\pL\pN])`) // nil if the pattern is too large
	return pattern
}

// surroundingText takes one field of the row that describes a working file. If that field stores text from
// around the file's rows, such as title lines, surroundingText returns the text.
func surroundingText(field string, enc []byte) []byte {
	data, isBytes := value.AsBytes(enc)
	switch {
	case field == form.LayoutField:
		row, _ := table.AppendRow(nil, []value.Field{{Name: field, Enc: enc}})
		layout, _ := form.LayoutIn(row) // empty if the field is not a valid layout
		return []byte(layout.Preamble)
	case field != form.TemplateField && !form.IsAmendment(field) && !frame.IsField(field) || field == frame.RowsPath:
		return nil
	case isBytes:
		return bytes.ToValidUTF8(data, nil)
	}
	return []byte(strings.Join(frame.Frame{field: enc}.Lines(field), "\n"))
}

// frameTarget returns the [Target] for erasing values from the stored text that surrounds the rows of a text
// file. That text is kept in the file's row in the table of tracked files. frameTarget warns the user if the
// current version of the text still contains an erased value.
func frameTarget(r *plumbing.Repository, path string, row query.Row, words *regexp.Regexp, readValue func([]byte) ([]byte, error)) Target {
	hasWord := func(field string, enc []byte) bool {
		enc, err := readValue(enc)
		return err == nil && words.Match(surroundingText(field, enc))
	}
	data := bytes.Clone(row.Data)
	for field, enc := range table.Fields(data) {
		if hasWord(string(field), enc) {
			r.Opts.Note(fmt.Sprintf("%[1]s also has an erased value outside its rows (%[3]s); remove it there, "+
				"run aergo add %[1]s --form mine, commit, and erase %[2]s %[1]s", path, query.TrackedFilesTable, field))
		}
	}
	is := func(field string, enc []byte) bool {
		now, _ := table.Lookup(data, field)
		return !value.Same(now, enc) && hasWord(field, enc)
	}
	return Target{Table: query.TrackedFilesTable, Tuple: bytes.Clone(row.Tuple), Is: memoize(is)}
}
