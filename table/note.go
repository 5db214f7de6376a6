package table

import (
	"bytes"
	"strconv"
	"strings"

	"aergo/internal/lists"
	"aergo/table/value"
)

// From edition 3 on, the field "note." + NAME of a schema row holds a text that execution ignores. Higher
// layers use notes for metadata about a table, such as a column's SQL type or its comment. Since a note is a
// field, it is cloned with its table, merges on its own, and disappears when the table is dropped.
const notePrefix = "note."

// FileOrderNote names the note of a table whose key columns are shown where its file has them, and not first.
const FileOrderNote = "file-order"

// MaxNoteBytes bounds the text of a note.
const MaxNoteBytes = 8 << 10

// NoteField returns the field of a schema row that holds the note with the given name.
func NoteField(name string) string { return notePrefix + name }

// IsNoteField reports whether a field of a schema row is named like a note.
func IsNoteField(field string) bool { return strings.HasPrefix(field, notePrefix) }

// HasNotes reports whether a schema row has any field that holds a note (see [IsNoteField]).
func HasNotes(row []byte) bool {
	for name := range Fields(row) {
		if IsNoteField(string(name)) {
			return true
		}
	}
	return false
}

// IsValidNote reports whether a schema can hold a note with this name and text.
func IsValidNote(name, text string) bool {
	_, _, ok := parseNote(NoteField(name), value.AppendText(nil, text))
	return ok
}

// parseNote decodes a field of a schema row, and reports whether it is a valid note.
func parseNote(field string, enc []byte) (name, text string, ok bool) {
	name, isNote := strings.CutPrefix(field, notePrefix)
	if !isNote || name == "" || value.CheckName(field) != nil {
		return "", "", false
	}
	content, isText := value.AsText(enc)
	text = string(content)
	return name, text, isText && text != "" && len(text) <= MaxNoteBytes && bytes.Equal(value.AppendText(nil, text), enc)
}

// Note returns the text of a note, or "" if there is none. s may be nil.
func (s *Schema) Note(name string) string {
	if s == nil {
		return ""
	}
	return s.Notes[name]
}

// SetNote sets the text of a note. An empty text removes the note.
func (s *Schema) SetNote(name, text string) {
	if text == "" {
		delete(s.Notes, name)
		return
	}
	lists.Put(&s.Notes, name, text)
}

// DescribeNote names a note for messages. By convention a note is named after its topic, followed by a dot
// and its subject if it is not about the whole table: "comment.qty" is the `comment of "qty"`.
func DescribeNote(name string) string {
	topic, subject, ok := strings.Cut(name, ".")
	if !ok {
		return topic
	}
	return topic + " of " + strconv.Quote(subject)
}

// ConflictRuleNote returns the name of the note that says how the conflicts in a column end. It takes the
// column's stored name, so the rule follows a rename.
func ConflictRuleNote(field string) string { return "on-conflict." + field }
