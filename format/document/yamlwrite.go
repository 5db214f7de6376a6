package document

import (
	"cmp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"aergo/internal/lists"
	"aergo/table/value"
)

func (yamlSyntax) colon() string { return ": " }

func (y yamlSyntax) name(name, like string) string {
	if value.IsNumber(parseNumber(name).enc) && !strings.ContainsAny(like, `"'`) {
		return name
	}
	return y.scalar(textNode(name), like, true)
}

func (yamlSyntax) scalar(v *node, like string, isInline bool) string {
	bytes, isText := value.AsText(v.enc)
	if !isText {
		return string(value.AppendJSON(nil, v.enc))
	}
	text := string(bytes)
	if block, ok := writeLiteral(text, like); ok && !isInline {
		return block
	}
	switch {
	case strings.HasPrefix(like, `"`) && !strings.Contains(like, `\n`), strings.ContainsFunc(text, needsEscape):
		return quote(text)
	case strings.HasPrefix(like, "'"):
		return "'" + strings.ReplaceAll(text, "'", "''") + "'"
	case isPlain(text, isInline):
		return text
	}
	return quote(text)
}

// isPlain reports whether text can be written without quotes: every YAML reader then parses it as the same
// text, or as the date that it spells.
func isPlain(text string, isInline bool) bool {
	switch {
	case text == "" || text != strings.TrimSpace(text) || strings.ContainsAny(text[:1], "-?:,[]{}#&*!|>'\"%@`=<"),
		strings.Contains(text+" ", ": ") || strings.Contains(text, " #") || strings.HasPrefix(text, "..."),
		isInline && strings.ContainsAny(text, ",[]{}?:"),
		strings.Contains(text, ":") && strings.Trim(text, "0123456789:._+") == "", // YAML 1.1 reads 8:30 as 510
		slices.Contains([]string{"y", "n", "yes", "no", "on", "off"}, strings.ToLower(text)):
		return false
	}
	tag := (&yaml.Node{Kind: yaml.ScalarNode, Value: text}).ShortTag()
	return tag == "!!str" || tag == "!!timestamp"
}

// writeLiteral formats text as a YAML literal block, copying the indentation of the existing value, like. It
// returns false if that value is not a literal block, or if text cannot be written as such a block.
func writeLiteral(text, like string) (string, bool) {
	header, body, hasBody := strings.Cut(strings.ReplaceAll(like, "\r", ""), "\n")
	body = strings.TrimLeft(body, "\n")
	indent := body[:len(body)-len(strings.TrimLeft(body, " "))]
	lines, isEnded := strings.CutSuffix(text, "\n")
	if !hasBody || header != "|" && header != "|-" || lines == "" || lines != strings.TrimSpace(lines) ||
		strings.ContainsFunc(strings.ReplaceAll(lines, "\n", ""), needsEscape) {
		return "", false
	}

	block := "|-"
	if isEnded {
		block = "|"
	}
	for line := range strings.SplitSeq(lines, "\n") {
		block += "\n"
		if line != "" {
			block += indent + line
		}
	}
	return block, true
}

// writeBlockEntry formats an entry of a block container. Lines after the first begin with indent.
func (s *source) writeBlockEntry(in kind, e, model *entry, indent string) string {
	v, like := e.value, valueOf(model)
	head := "-"
	if in == mapping {
		head = s.writeName(e.name, model) + ":"
	}
	if like != nil && (like.kind != v.kind || like.isOpaque) {
		like = nil
	}
	switch {
	case v.kind == scalar:
		return head + " " + s.scalar(v, s.styleOf(like), false)
	case len(v.entries) == 0 || like != nil && like.isInline:
		return head + " " + s.writeInline(v, like)
	}

	step := 2
	if like != nil {
		step = len(s.indentOf(like.from)) - len(s.indentOf(model.from))
	}
	if in == list || v.kind == mapping {
		step = max(step, 2)
	}
	indent += strings.Repeat(" ", max(step, 0))
	parts := lists.Map(orderedEntries(v, like), func(e *entry) string { return s.writeBlockEntry(v.kind, e, modelFor(like, e), indent) })
	if in == list {
		return head + strings.Repeat(" ", step-1) + strings.Join(parts, "\n"+indent)
	}
	return head + "\n" + indent + strings.Join(parts, "\n"+indent)
}

func (yamlSyntax) insertBlock(s *source, in *node, at int, e *entry) splice {
	if in.isStream {
		return s.insertDocument(in, at, e.value)
	}
	own, indent := in.ownEntries(), s.indentOf(in.from)
	if len(own) == 0 { // the mapping has only a merge key
		return insertion(s.lineEnd(in.to), "\n"+indent+s.writeBlockEntry(in.kind, e, nil, indent))
	}

	model, gap := own[max(at-1, 0)], "\n"
	if len(own) > 1 && s.followsBlankLine(own[min(max(at, 1), len(own)-1)].from) {
		gap = "\n\n"
	}
	text := s.writeBlockEntry(in.kind, e, model, indent)
	if at == 0 {
		return insertion(model.from, text+gap+indent)
	}
	return insertion(s.lineEnd(model.to), gap+indent+text)
}

func (s *source) insertDocument(in *node, at int, row *node) splice {
	model := in.entries[max(at-1, 0)]
	text := s.writeDocument(row, model.value)
	if at == 0 {
		return insertion(model.from, text+"\n---\n")
	}
	return insertion(s.lineEnd(model.to), "\n---\n"+text)
}

func (yamlSyntax) removeBlock(s *source, in *node, at int) []splice {
	own := in.ownEntries()
	switch e := own[at]; {
	case in.isStream && at+1 < len(own):
		return []splice{{span: span{e.from, own[at+1].from}}}
	case in.isStream && at > 0:
		return []splice{{span: span{s.lineEnd(own[at-1].to), s.lineEnd(e.to)}}}
	case in.isStream:
		return []splice{{span: e.span}}
	case e.span == in.span:
		open, end := brackets(in.kind)
		if in.kind == list && in != s.root && s.beginsLine(in.from) { // unlike dashes, brackets must be indented below their name
			open = "  " + open
		}
		return []splice{{in.span, open + end}}
	case s.beginsLine(e.from):
		return []splice{s.removeLines(e.span)}
	default: // the first member of a list item, on the line of its dash
		next := yamlWalk{text: s.text, at: e.to}
		next.skipBlank()
		return []splice{{span: span{e.from, next.at}}}
	}
}

func (s *source) writeDocument(row, like *node) string {
	members := lists.Map(orderedEntries(row, like), func(e *entry) string { return s.writeBlockEntry(mapping, e, modelFor(like, e), "") })
	return cmp.Or(strings.Join(members, "\n"), "{}")
}
