package xmledit

import (
	"bytes"
	"errors"
	"iter"
	"slices"
	"strconv"
)

// ErrSyntax is returned for a text whose tags do not match.
var ErrSyntax = errors.New("its XML is not well-formed")

// maxDepth is the maximum nesting depth of elements.
const maxDepth = 256

// Node is an element, a whole document, or the text between two tags. A nil Node can be read, and behaves
// like an element without attributes or children.
type Node struct {
	Name     string // element name without its prefix; empty for other nodes
	Raw      []byte // an element's start tag, or the text between tags
	Children []*Node
}

// Parse parses a document. The returned nodes share memory with text.
func Parse(text []byte) (*Node, error) {
	open := []*Node{{}}
	for at := 0; ; {
		t, ok := Next(text, at)
		if !ok {
			t.From = len(text)
		}
		parent := open[len(open)-1]
		if t.From > at {
			parent.Children = append(parent.Children, &Node{Raw: text[at:t.From]})
		}

		switch {
		case !ok && len(open) == 1:
			return parent, nil
		case !ok, len(t.Name) == 0, len(open) > maxDepth, t.Ends && !t.Is(parent.Name):
			return nil, ErrSyntax
		case t.Ends:
			open = open[:len(open)-1]
		default:
			n := &Node{Name: string(t.Name), Raw: text[t.From:t.To]}
			parent.Children = append(parent.Children, n)
			if !t.Empty {
				open = append(open, n)
			}
		}
		at = t.To
	}
}

// Append appends the node's XML.
func (n *Node) Append(dst []byte) []byte {
	if n == nil {
		return dst
	}
	if n.Name != "" && len(n.Children) == 0 {
		return AppendElement(dst, n.Raw)
	}
	dst = append(dst, n.Raw...)
	if n.Name != "" && bytes.HasSuffix(n.Raw, []byte("/>")) {
		dst = append(dst[:len(dst)-2], '>')
	}
	for _, c := range n.Children {
		dst = c.Append(dst)
	}
	if n.Name == "" {
		return dst
	}
	return append(append(append(dst, "</"...), qualifiedName(n.Raw)...), '>')
}

// All returns an iterator over the descendant elements that have one of the given names, in document order.
// Without names, it yields every element.
func (n *Node) All(names ...string) iter.Seq[*Node] {
	return func(yield func(*Node) bool) { n.walk(names, yield) }
}

func (n *Node) walk(names []string, yield func(*Node) bool) bool {
	if n == nil {
		return true
	}
	for _, c := range n.Children {
		if c.Name != "" && (len(names) == 0 || slices.Contains(names, c.Name)) && !yield(c) || !c.walk(names, yield) {
			return false
		}
	}
	return true
}

// Find returns the first element that All yields, or nil if there is none.
func (n *Node) Find(names ...string) *Node {
	for found := range n.All(names...) {
		return found
	}
	return nil
}

// Elements returns the children that are elements.
func (n *Node) Elements() []*Node {
	if n == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(n.Children), func(c *Node) bool { return c.Name == "" })
}

// Child returns the first child with a name, nil if there is none.
func (n *Node) Child(name string) *Node {
	for i := 0; n != nil && i < len(n.Children); i++ {
		if n.Children[i].Name == name {
			return n.Children[i]
		}
	}
	return nil
}

// Insert adds a child at the position that a schema requires. order lists the names of the children in the
// schema's order. The child is inserted after the last existing child whose name does not come later in
// order.
func (n *Node) Insert(child *Node, order []string) {
	at, rank := 0, slices.Index(order, child.Name)
	for i, c := range n.Children {
		if slices.Contains(order[:rank+1], c.Name) {
			at = i + 1
		}
	}
	n.Children = slices.Insert(n.Children, at, child)
}

// Ensure returns the first child with the given name, inserting one if there is none. order is as for Insert.
func (n *Node) Ensure(name string, order []string) *Node {
	c := n.Child(name)
	if c == nil {
		c = n.New(name)
		n.Insert(c, order)
	}
	return c
}

// Get returns the value of an attribute, empty if there is none.
func (n *Node) Get(name string) string {
	if n == nil {
		return ""
	}
	return Get(n.Raw, name)
}

// Int returns the value of an attribute as an integer, or 0 if it is missing or not an integer.
func (n *Node) Int(name string) int {
	i, err := strconv.Atoi(n.Get(name))
	if err != nil {
		return 0
	}
	return i
}

// Set gives an attribute a value.
func (n *Node) Set(name, value string) {
	if Raw(n.Raw, name) == nil || n.Get(name) != value {
		n.Raw = Set(n.Raw, name, value)
	}
}

// Text returns the text directly inside the element, excluding the text of its descendants.
func (n *Node) Text() string {
	if n == nil {
		return ""
	}
	var raw []byte
	for _, c := range n.Children {
		if c.Name == "" {
			raw = append(raw, c.Raw...)
		}
	}
	return Unescape(raw)
}

// SetText replaces the element's children with text. It does nothing if the element already has that text.
func (n *Node) SetText(text string) {
	if n.Text() != text {
		n.Children = []*Node{{Raw: Escape(nil, text)}}
	}
}

// New returns a new element with the same namespace prefix as n. attributes alternates between names and
// values.
func (n *Node) New(name string, attributes ...string) *Node {
	c := &Node{Name: name, Raw: []byte("<" + Prefix(n.Raw) + name + "/>")}
	for i := 0; i+1 < len(attributes); i += 2 {
		c.Set(attributes[i], attributes[i+1])
	}
	return c
}

// Add appends a child, and updates the element's count attribute if it has one.
func (n *Node) Add(child *Node) {
	n.Children = append(n.Children, child)
	n.recount()
}

// Remove removes the descendant elements for which fn returns true, and updates count attributes. It visits
// children before their parents; emptied tells fn whether e has just lost its last child element.
func (n *Node) Remove(fn func(e *Node, emptied bool) bool) { n.remove(fn) }

func (n *Node) remove(fn func(*Node, bool) bool) (emptied bool) {
	if n == nil {
		return false
	}
	before := len(n.Children)
	n.Children = slices.DeleteFunc(n.Children, func(c *Node) bool { return c.Name != "" && fn(c, c.remove(fn)) })
	if len(n.Children) == before {
		return false
	}
	n.recount()
	return len(n.Elements()) == 0
}

func (n *Node) recount() {
	if n.Get("count") != "" {
		n.Set("count", strconv.Itoa(len(n.Elements())))
	}
}

// Copy returns a deep copy of n, which can be modified without affecting n.
func (n *Node) Copy() *Node {
	if n == nil {
		return nil
	}
	c := &Node{Name: n.Name, Raw: n.Raw}
	for _, child := range n.Children {
		c.Children = append(c.Children, child.Copy())
	}
	return c
}
