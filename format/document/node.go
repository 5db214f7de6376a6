package document

import (
	"bytes"
	"slices"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/table/value"
)

// maxDepth bounds the nesting of lists and mappings, also through aliases.
const maxDepth = 64

type kind uint8

const (
	scalar kind = iota
	list
	mapping
)

// span is the byte range [from, to) of a file.
type span struct{ from, to int }

// node is a value in a file.
type node struct {
	span
	kind    kind
	enc     []byte   // encoded value of a scalar
	entries []*entry // entries of a list or a mapping

	isInline bool // the container is written in brackets
	isOpaque bool // the entries have no bytes here, as in an alias, so edits replace the whole node
	isAlias  bool
	isStream bool     // the list of the documents of a YAML file
	section  *section // set for a TOML table that is not inline
}

// entry is an item of a list, or a member of a mapping. Its span begins with the dash or the name.
type entry struct {
	span
	name        string
	nameEnd     int
	value       *node
	isInherited bool // comes from a YAML merge key, so its bytes are elsewhere
}

func (n *node) member(name string) *entry {
	if n == nil || n.kind != mapping {
		return nil
	}
	return lists.First(n.entries, func(e *entry) bool { return e.name == name })
}

// byName returns the members of a mapping node as a Go map by name, for callers that look up many members.
func (n *node) byName() map[string]*entry {
	members := make(map[string]*entry, len(n.entries))
	for _, e := range n.entries {
		members[e.name] = e
	}
	return members
}

// ownEntries returns the entries that are written in the node itself, rather than inherited through a YAML
// merge key.
func (n *node) ownEntries() []*entry {
	if !slices.ContainsFunc(n.entries, func(e *entry) bool { return e.isInherited }) {
		return n.entries
	}
	return slices.DeleteFunc(slices.Clone(n.entries), func(e *entry) bool { return e.isInherited })
}

func (n *node) isNull() bool { return n.kind == scalar && value.KindOf(n.enc) == value.KindNull }

// isEmpty reports whether a node holds no value: it is null, an empty text, or a mapping of only such
// members.
func (n *node) isEmpty() bool {
	if n.kind == scalar {
		return format.IsEmpty(n.enc)
	}
	return n.kind == mapping && len(n.entries) > 0 && !slices.ContainsFunc(n.entries, func(e *entry) bool { return !e.value.isEmpty() })
}

func textNode(text string) *node { return &node{enc: value.AppendText(nil, text)} }

func nullNode() *node { return &node{enc: value.AppendNull(nil)} }

// equal reports whether two nodes have the same value, in whatever order of members.
func equal(a, b *node) bool {
	if a.kind != b.kind || len(a.entries) != len(b.entries) {
		return false
	}
	switch a.kind {
	case list:
		return slices.EqualFunc(a.entries, b.entries, func(x, y *entry) bool { return equal(x.value, y.value) })
	case mapping:
		others := b.byName()
		differs := func(e *entry) bool { return others[e.name] == nil || !equal(e.value, others[e.name].value) }
		return !slices.ContainsFunc(a.entries, differs)
	}
	return bytes.Equal(a.enc, b.enc)
}

func appendJSON(dst []byte, n *node) []byte {
	if n.kind == scalar {
		return value.AppendJSON(dst, n.enc)
	}
	open, end := brackets(n.kind)
	dst = append(dst, open...)
	for i, e := range n.entries {
		if i > 0 {
			dst = append(dst, ',')
		}
		if n.kind == mapping {
			dst = append(append(dst, quote(e.name)...), ':')
		}
		dst = appendJSON(dst, e.value)
	}
	return append(dst, end...)
}

func brackets(k kind) (open, end string) {
	if k == list {
		return "[", "]"
	}
	return "{", "}"
}

// checkNames refuses a mapping that has a name twice.
func checkNames(text []byte, n *node) error {
	seen := make(map[string]bool, len(n.entries))
	for _, e := range n.entries {
		if seen[e.name] {
			return errorAt(text, e.from, format.ErrSyntax, "member %q appears twice", e.name)
		}
		seen[e.name] = true
	}
	return nil
}

func errorAt(text []byte, offset int, cause error, message string, args ...any) error {
	line := 1 + bytes.Count(text[:min(offset, len(text))], []byte("\n"))
	return &format.Error{Line: line, Err: format.NewError(cause, message, args...)}
}

func depthError(text []byte, offset int) error {
	return errorAt(text, offset, format.ErrLimit, "values are nested more than %d levels deep", maxDepth)
}

// parseNumber returns a number node if text is a JSON number, and otherwise a text node, so that codes like
// 007 and 0x1F stay texts.
func parseNumber(text string) *node {
	if enc, err := value.ParseJSON([]byte(text)); err == nil && value.IsNumber(enc) {
		return &node{enc: enc}
	}
	return textNode(text)
}
