package document

import (
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"aergo/internal/lists"
	"aergo/table/value"
)

func (tomlSyntax) colon() string { return " = " }

func (t tomlSyntax) name(name, like string) string {
	isOdd := func(r rune) bool {
		return r != '-' && r != '_' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	}
	if name == "" || strings.ContainsFunc(name, isOdd) {
		return t.scalar(textNode(name), like, true)
	}
	return name
}

func (tomlSyntax) scalar(v *node, like string, _ bool) string {
	bytes, isText := value.AsText(v.enc)
	if !isText {
		return string(value.AppendJSON(nil, v.enc))
	}
	text := string(bytes)
	switch {
	case strings.HasPrefix(like, "'") && !strings.ContainsFunc(text, needsEscape) && !strings.Contains(text, "'"):
		return "'" + text + "'"
	case strings.Contains(like, "-") && like[0] >= '0' && like[0] <= '9' && isTOMLDate(text):
		return text
	}
	return quote(text)
}

func isTOMLDate(text string) bool {
	var parsed map[string]any
	return strings.Count(text, "-") >= 2 && strings.Trim(text, "0123456789-:.+TZ ") == "" && text == strings.TrimSpace(text) &&
		toml.Unmarshal([]byte("a="+text), &parsed) == nil
}

func (s *source) writePath(names []string) string {
	parts := lists.Map(names, func(name string) string { return s.name(name, "") })
	return strings.Join(parts, ".")
}

// hasHeaders reports whether a node is written with TOML [table] headers rather than as key/value pairs.
func hasHeaders(n *node) bool { return n != nil && n.section != nil && n.section.prefix == nil }

// writeTable formats the mapping v under a TOML table header. The argument like is an existing node whose
// style is copied: a member of v gets its own header if the corresponding member of like has a header.
func (s *source) writeTable(path []string, isItem bool, v, like *node) string {
	text := "[" + s.writePath(path) + "]"
	if isItem {
		text = "[" + text + "]"
	}
	var pairs, below strings.Builder
	for _, e := range orderedEntries(v, like) {
		model := modelFor(like, e)
		if e.value.kind == mapping && hasHeaders(valueOf(model)) {
			below.WriteString("\n\n" + s.writeTable(append(slices.Clone(path), e.name), false, e.value, model.value))
		} else {
			pairs.WriteString("\n" + s.writeInlineEntry(mapping, e, model))
		}
	}
	return text + pairs.String() + below.String()
}

func (tomlSyntax) insertBlock(s *source, in *node, at int, e *entry) splice {
	var model *entry
	if len(in.entries) > 0 {
		model = in.entries[max(at-1, 0)]
	}
	place := in.section
	if model != nil && hasHeaders(model.value) && e.value.kind == mapping {
		path := place.path
		if in.kind == mapping {
			path = append(slices.Clone(path), e.name)
		}
		text := s.writeTable(path, in.kind == list, e.value, model.value)
		if at == 0 || at < len(in.entries) && in.entries[at].from < model.to { // a sub-table of the model may come much later
			return insertion(s.lineStart(in.entries[at].from), text+"\n\n")
		}
		return insertion(s.lineEnd(model.to), "\n\n"+text)
	}

	pair := s.writeInlineEntry(mapping, e, model)
	if place.prefix != nil {
		pair = s.writePath(place.prefix) + "." + pair
	}
	switch {
	case place.tail < 0:
		return insertion(s.lineStart(in.from), "["+s.writePath(place.path)+"]\n"+pair+"\n\n")
	case model != nil && !hasHeaders(model.value) && at == 0:
		return insertion(s.lineStart(model.from), s.leadingSpace(model.from)+pair+"\n")
	case model != nil && !hasHeaders(model.value):
		return insertion(s.lineEnd(model.to), "\n"+s.leadingSpace(model.from)+pair)
	case place.tail == s.start:
		return insertion(s.start, pair+"\n")
	}
	return insertion(s.lineEnd(place.tail), "\n"+pair)
}

func (s *source) leadingSpace(offset int) string {
	line := s.textAt(span{s.lineStart(offset), offset})
	return line[:len(line)-len(strings.TrimLeft(line, " \t"))]
}

func (tomlSyntax) removeBlock(s *source, in *node, at int) (splices []splice) {
	var visit func(e *entry)
	visit = func(e *entry) {
		place := e.value.section
		if place == nil {
			splices = append(splices, s.removeLines(e.span))
			return
		}
		for _, part := range place.parts {
			splices = append(splices, s.removeLines(part))
		}
		for _, child := range e.value.entries {
			if hasHeaders(child.value) {
				visit(child)
			}
		}
	}
	visit(in.entries[at])
	return splices
}
