package ui

import (
	"fmt"
	"strings"
	"unicode"

	"aergo/internal/lists"
	"aergo/repo/words"
)

// markdownBytes bounds the output of a command, so that two fit into one comment on GitHub.
const markdownBytes = 30_000

// Markdown prints tables for a comment on a pull request. Once it is full, it only counts the rows.
type Markdown struct {
	streams   *Streams
	header    string // printed with the next row
	diffTable *string
	sizeBytes int
	omitted   int64
}

// Begin starts a table. title may be empty.
func (m *Markdown) Begin(title string, columns ...Column) {
	var names, rules []string
	for _, c := range columns {
		rule := "---"
		if c.Right {
			rule = "--:"
		}
		names, rules = append(names, markdownText(c.Title)), append(rules, rule)
	}
	m.header = markdownRow(names...) + markdownRow(rules...)
	if title != "" {
		m.header = "### " + markdownText(title) + "\n\n" + m.header
	}
}

// Row adds a row of untrusted texts.
func (m *Markdown) Row(cells ...string) {
	m.print(markdownRow(lists.Map(cells, markdownText)...))
}

// RowDiff adds a changed row, with a line for each of its cells, below the name of its table.
func (m *Markdown) RowDiff(d RowDiff) {
	if m.diffTable == nil || *m.diffTable != d.Table {
		m.diffTable = &d.Table
		m.Begin(d.Table, Column{Title: "row"}, Column{Title: "change"}, Column{Title: "column"}, Column{Title: "before"}, Column{Title: "after"})
	}
	row, kind := markdownText(d.Key), string(d.Kind)
	if d.Name != "" {
		row += " (" + markdownText(Truncate(d.Name, rowNameMax)) + ")"
	}
	if len(d.Fields) == 0 {
		d.Fields = []FieldDiff{{}}
	}
	show := func(text *string) string {
		if text == nil {
			return ""
		}
		return markdownText(displayValue(text))
	}
	var lines strings.Builder
	for _, f := range d.Fields {
		lines.WriteString(markdownRow(row, kind, markdownText(f.Name), show(f.Old), show(f.New)))
		row, kind = "", ""
	}
	m.print(lines.String())
}

func (m *Markdown) print(text string) {
	if m.header != "" && m.sizeBytes > 0 {
		m.header = "\n" + m.header
	}
	text, m.header = m.header+text, ""
	m.sizeBytes += len(text)
	if m.sizeBytes > markdownBytes {
		m.omitted++
		return
	}
	m.streams.Printf("%s", text)
}

// Close ends a table: it prints the header if there were no rows, or says how many were left out.
func (m *Markdown) Close() {
	if m.header != "" {
		m.print("")
	} else if m.omitted > 0 {
		m.streams.Printf("\nRows not shown: %s\n", words.Number(m.omitted))
	}
	m.omitted = 0
}

// BeginMarkdown makes PrintRowDiff print Markdown, until end is called.
func (s *Streams) BeginMarkdown() (end func()) {
	s.Markdown = &Markdown{streams: s}
	return func() {
		s.Markdown.Close()
		s.Markdown = nil
	}
}

func markdownRow(cells ...string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

// markdownText escapes a text for a cell. Backslashes would not do: git hosts find @mentions, #references and
// links after rendering, everywhere but in code. So all that is neither words nor a number becomes code.
func markdownText(text string) string {
	text = Clean(text)
	isMark := func(r rune) bool { return r != ' ' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	switch {
	case !strings.ContainsFunc(text, isMark), strings.Trim(text, "0123456789.,-") == "":
		return text
	case !strings.ContainsAny(text, "`|"):
		return "`" + text + "`"
	}
	out := []byte("<code>")
	for _, r := range text {
		if isMark(r) {
			out = fmt.Appendf(out, "&#%d;", r)
		} else {
			out = append(out, string(r)...)
		}
	}
	return string(out) + "</code>"
}
