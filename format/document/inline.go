package document

import (
	"slices"
	"strings"

	"aergo/internal/lists"
)

// Bracketed lists and mappings are similar in all three syntaxes. A new entry copies its layout from a model:
// a neighbouring entry, or the same member of a neighbour. A model may be nil.

// modelFor returns the entry whose layout e should copy, or nil. If the node like is a list, that is its
// first entry; if it is a mapping, that is its member with e's name.
func modelFor(like *node, e *entry) *entry {
	switch {
	case like == nil || like.isOpaque || len(like.entries) == 0:
		return nil
	case like.kind == list:
		return like.entries[0]
	}
	return like.member(e.name)
}

func valueOf(model *entry) *node {
	if model == nil {
		return nil
	}
	return model.value
}

// orderedEntries returns the entries of v. If v is a mapping, the node like serves as a model for their
// order: the members that like also has come first, in the order that they have there.
func orderedEntries(v, like *node) []*entry {
	if v.kind != mapping || like == nil {
		return v.entries
	}
	rank := map[string]int{}
	for i, e := range like.entries {
		rank[e.name] = i - len(like.entries)
	}
	return slices.SortedStableFunc(slices.Values(v.entries), func(a, b *entry) int { return rank[a.name] - rank[b.name] })
}

func (s *source) styleOf(like *node) string {
	if like == nil || like.kind != scalar || like.isOpaque {
		return ""
	}
	return s.textAt(like.span)
}

func (s *source) writeName(name string, model *entry) string {
	if model == nil {
		return s.name(name, "")
	}
	return s.name(name, s.textAt(span{model.from, max(model.from, model.nameEnd)}))
}

// writeInline formats a value, with brackets around lists and mappings.
func (s *source) writeInline(v, like *node) string {
	if v.kind == scalar {
		return s.scalar(v, s.styleOf(like), true)
	}
	open, end := brackets(v.kind)
	between := ", "
	if like != nil && (like.kind != v.kind || like.isOpaque) {
		like = nil
	}
	if like != nil && like.isInline && len(like.ownEntries()) > 0 && len(v.entries) > 0 {
		own := like.ownEntries()
		open = withoutComments(s.textAt(span{like.from, own[0].from}))
		end = withoutComments(s.textAt(span{own[len(own)-1].to, like.to}))
		between = s.separator(own)
	}

	parts := lists.Map(orderedEntries(v, like), func(e *entry) string { return s.writeInlineEntry(v.kind, e, modelFor(like, e)) })
	return open + strings.Join(parts, between) + end
}

func (s *source) writeInlineEntry(in kind, e, model *entry) string {
	text := s.writeInline(e.value, valueOf(model))
	if in == list {
		return text
	}
	colon := s.colon()
	if model != nil && s.Syntax == JSON {
		colon = withoutComments(s.textAt(span{model.nameEnd, model.value.from}))
	}
	return s.writeName(e.name, model) + colon + text
}

// separator returns the text between the entries of a list or mapping that is written in brackets or braces,
// as in [1, 2].
func (s *source) separator(own []*entry) string {
	switch last := len(own) - 1; {
	case s.beginsLine(own[last].from):
		return ",\n" + s.indentOf(own[last].from)
	case last > 0 && own[last].from-own[last-1].to == 1:
		return ","
	}
	return ", "
}

// withoutComments strips the comments from punctuation and white space, and normalizes line breaks to line
// feeds.
func withoutComments(text string) string {
	lines := strings.Split(strings.ReplaceAll(text, "\r", ""), "\n")
	for i, line := range lines {
		if before, _, found := strings.Cut(line, "#"); found {
			lines[i] = strings.TrimRight(before, " \t")
		}
	}
	return strings.Join(lines, "\n")
}

// insertEntry returns the text edits that insert e into a list or mapping, before the entry with the index
// at, or at the end if that index equals the number of entries. Entries inherited through a YAML merge key
// are not counted.
func (s *source) insertEntry(in *node, at int, e *entry) []splice {
	own := in.ownEntries()
	switch {
	case !in.isInline:
		return []splice{s.insertBlock(s, in, at, e)}
	case len(own) == 0:
		return []splice{insertion(in.from+1, s.writeInlineEntry(in.kind, e, nil)+s.commaBeforeInherited(in))}
	}

	text, between := s.writeInlineEntry(in.kind, e, own[max(at-1, 0)]), s.separator(own)
	if at == 0 {
		return []splice{insertion(own[0].from, text+between)}
	}
	end := own[at-1].to
	if rest := s.restOfLine(end); strings.Contains(between, "\n") && strings.HasPrefix(rest, ",") && isComment(rest[1:]) {
		return []splice{insertion(s.lineEnd(end), between[1:]+text+",")} // a comment stays with its entry
	}
	return []splice{insertion(end, between+text)}
}

func (s *source) commaBeforeInherited(in *node) string {
	if len(in.entries) > 0 {
		return ", "
	}
	return ""
}

func (s *source) restOfLine(offset int) string { return s.textAt(span{offset, s.lineEnd(offset)}) }

func isComment(rest string) bool { return strings.HasPrefix(strings.TrimSpace(rest), "#") }

// removeEntry returns the splices that remove the entry with the index at from a container. Entries inherited
// through a YAML merge key are not counted.
func (s *source) removeEntry(in *node, at int) []splice {
	own := in.ownEntries()
	if !in.isInline {
		return s.removeBlock(s, in, at)
	}
	e := own[at]
	if s.beginsLine(e.from) && s.Syntax != JSON {
		if rest, hasComma := strings.CutPrefix(s.restOfLine(e.to), ","); hasComma && (rest == "" || isComment(rest)) {
			return []splice{{span: span{s.lineStart(e.from), s.nextLine(e.to)}}}
		}
	}
	switch {
	case at+1 < len(own):
		return []splice{{span: span{e.from, own[at+1].from}}}
	case at > 0:
		return []splice{{span: span{own[at-1].to, e.to}}}
	}
	return []splice{{span: span{in.from + 1, in.to - 1}}}
}
