package datamerge

import (
	"hash/maphash"
	"strings"
)

type kind uint8

const (
	scalar kind = iota
	list
	mapping
)

// node is a piece of a file: a row, a cell, a member or a list item. Its text consists of
//
//	comment head body tail
//
// where the body of a list or mapping is its items, with a gap between each two.
type node struct {
	text  string
	name  string // of a member or a cell's column
	value string // of a scalar, without quotes and escapes
	sum   uint64 // a hash of the names and values below, whatever the order of members
	*layout

	kind       kind
	isInline   bool // it is written in brackets
	isStream   bool // the list of a file's documents, or of its rows
	isAbsent   bool // a cell in a column that its version lacks
	isByLine   bool // merged by line, so only its text is known
	hasCounter bool // it is or contains a counter
}

// layout is the part of a node that cells do not need, and therefore share.
type layout struct {
	comment    string // the lines above
	head, tail string // a name, a dash or a bracket; a bracket or a comment
	items      []*node
	gaps       []string // gaps[i] follows items[i]
	usualGap   string   // where gaps has none
	dropped    string   // a row's values in the columns that the other side has removed
}

// trio holds the versions of a node, with nil for those that lack it.
type trio [3]*node

func (v trio) each(part func(*node) string) (texts [3]string) {
	for s, n := range v {
		if n != nil {
			texts[s] = part(n)
		}
	}
	return texts
}

func (n *node) body() string { return n.text[len(n.comment)+len(n.head) : len(n.text)-len(n.tail)] }

func (n *node) children() []*node {
	if n == nil {
		return nil
	}
	return n.items
}

// render sets the text of a list or mapping.
func (n *node) render() {
	var b strings.Builder
	b.WriteString(n.comment + n.head)
	for i, item := range n.items {
		if i > 0 && i <= len(n.gaps) {
			b.WriteString(n.gaps[i-1])
		} else if i > 0 {
			b.WriteString(n.usualGap)
		}
		b.WriteString(item.text)
	}
	b.WriteString(n.tail)
	n.text = b.String()
}

// seal sets the sum of a node whose items have theirs.
func (m *merger) seal(n *node) *node {
	n.sum = maphash.String(m.seed, n.value) + uint64(n.kind)
	for i, item := range n.items {
		place := uint64(i)
		if n.kind == mapping {
			place = maphash.String(m.seed, item.name)
		}
		n.sum += maphash.Comparable(m.seed, [2]uint64{place, item.sum})
	}
	return n
}

// field is a scalar, with the path that leads to it from its row.
type field struct{ path, value string }

// inList is the step of a path to any item of a list.
const inList = "[]"

func (n *node) pathTo(item *node, path string) string {
	switch {
	case n.kind == list:
		return path + inList
	case path == "":
		return item.name
	}
	return path + "." + item.name
}

// eachScalar calls fn for the scalars in n, whose own path is given.
func (n *node) eachScalar(path string, fn func(path string, n *node)) {
	if n.kind == scalar {
		fn(path, n)
	}
	for _, item := range n.items {
		item.eachScalar(n.pathTo(item, path), fn)
	}
}

// valueAt returns the scalar at a dotted path, or "".
func (n *node) valueAt(path string) string {
	for _, item := range n.items {
		rest, ok := strings.CutPrefix(path, item.name)
		if ok && rest == "" {
			return item.value
		}
		if ok && rest[0] == '.' && item.kind == mapping {
			return item.valueAt(rest[1:])
		}
	}
	return ""
}

// pick merges three values as wholes. If both sides have changed the value differently, it returns ours and
// false.
func pick[T comparable](v [3]T) (T, bool) {
	if v[ours] == v[base] {
		return v[theirs], true
	}
	return v[ours], v[theirs] == v[base] || v[theirs] == v[ours]
}
