// Package pgjson implements the documents of Postgres' types json and jsonb.
//
// A jsonb value is a normalized tree: its keys are sorted and unique, and its numbers are numerics. A json
// value is its text, and is parsed into a verbatim tree where an operator looks inside. Trees are never
// changed. Functions panic with a *pgparse.Error on bad input; see pgparse.Catch.
package pgjson

import (
	"cmp"
	"encoding/json/jsontext"
	"slices"
	"strings"

	"aergo/sql/pgtype/numeric"
)

// Kind is the type of a JSON value. Kinds are ordered as jsonb sorts them.
type Kind uint8

// The kinds.
const (
	Null Kind = iota
	String
	Number
	Bool
	Array
	Object
)

func (k Kind) String() string {
	return [...]string{"null", "string", "number", "boolean", "array", "object"}[k]
}

// Node is a JSON value.
type Node struct {
	Kind  Kind
	Text  string   // the text of a scalar; strings are unquoted and unescaped
	Raw   string   // the value as it was written, in a verbatim tree
	Keys  []string // the keys of an object
	Items []*Node  // the items of an array, or the values of Keys
}

// compareKeys orders keys as jsonb stores them: shorter ones first.
func compareKeys(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b)) }

// NewObject returns a normalized object. If a key is repeated, the last value wins.
func NewObject(keys []string, items []*Node) *Node {
	order := make([]int, len(keys))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return compareKeys(keys[a], keys[b]) })

	n := &Node{Kind: Object}
	for at, i := range order {
		if at+1 == len(order) || keys[order[at+1]] != keys[i] {
			n.Keys = append(n.Keys, keys[i])
			n.Items = append(n.Items, items[i])
		}
	}
	return n
}

// IsScalar reports whether n is neither an array nor an object.
func (n *Node) IsScalar() bool { return n.Kind < Array }

// Size returns the approximate memory size of a tree, in bytes.
func (n *Node) Size() int {
	size := 96 + len(n.Text)
	for _, key := range n.Keys {
		size += 16 + len(key)
	}
	for _, item := range n.Items {
		size += item.Size()
	}
	return size
}

// Depth returns how many arrays and objects are nested in a tree.
func (n *Node) Depth() int {
	depth := 0
	for _, item := range n.Items {
		depth = max(depth, item.Depth()+1)
	}
	return depth
}

// Numeric returns the value of a number.
func (n *Node) Numeric() numeric.Number {
	number, _ := numeric.Parse(n.Text)
	return number
}

func (n *Node) String() string {
	if n.Raw != "" {
		return n.Raw
	}
	return string(n.Append(nil, ", ", ": "))
}

// Append appends the text of a tree, with the given separators after items and after keys.
func (n *Node) Append(dst []byte, comma, colon string) []byte {
	switch n.Kind {
	case String:
		return AppendString(dst, n.Text)
	case Null:
		return append(dst, "null"...)
	case Number, Bool:
		return append(dst, n.Text...)
	}

	dst = append(dst, "[{"[n.Kind-Array])
	for i, item := range n.Items {
		if i > 0 {
			dst = append(dst, comma...)
		}
		if n.Kind == Object {
			dst = append(AppendString(dst, n.Keys[i]), colon...)
		}
		dst = item.Append(dst, comma, colon)
	}
	return append(dst, "]}"[n.Kind-Array])
}

// AppendIndented appends the text of a tree with each item on a line. It stops once dst is longer than limit.
func (n *Node) AppendIndented(dst []byte, indent string, limit int) []byte {
	if n.IsScalar() {
		return n.Append(dst, "", "")
	}

	dst = append(dst, "[{"[n.Kind-Array])
	for i := 0; i < len(n.Items) && len(dst) <= limit; i++ {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, "\n    "+indent...)
		if n.Kind == Object {
			dst = append(AppendString(dst, n.Keys[i]), ": "...)
		}
		dst = n.Items[i].AppendIndented(dst, indent+"    ", limit)
	}
	return append(append(dst, "\n"+indent...), "]}"[n.Kind-Array])
}

// AppendString appends a text in quotes.
func AppendString(dst []byte, text string) []byte {
	dst, _ = jsontext.AppendQuote(dst, text) // texts are valid UTF-8
	return dst
}

// Compare orders normalized trees.
func Compare(a, b *Node) int {
	// At the top level, Postgres stores a scalar as an array of one item, and so sorts it after the empty
	// array.
	isEmptyArray := func(n *Node) bool { return n.Kind == Array && len(n.Items) == 0 }
	if isEmptyArray(a) && b.IsScalar() {
		return -1
	} else if isEmptyArray(b) && a.IsScalar() {
		return 1
	}
	return compareNested(a, b)
}

func compareNested(a, b *Node) int {
	order := cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(len(a.Items), len(b.Items)))
	switch {
	case order != 0:
		return order
	case a.Kind == Number:
		return a.Numeric().Cmp(b.Numeric())
	case a.IsScalar():
		return strings.Compare(a.Text, b.Text)
	}

	for i := 0; i < len(a.Items) && order == 0; i++ {
		if a.Kind == Object {
			order = strings.Compare(a.Keys[i], b.Keys[i])
		}
		if order == 0 {
			order = compareNested(a.Items[i], b.Items[i])
		}
	}
	return order
}

// AppendKey appends a hash key for a normalized tree. Two trees have the same key if and only if they are
// equal.
func (n *Node) AppendKey(dst []byte) []byte {
	text := n.Text
	if n.Kind == Number {
		text = n.Numeric().TrimScale().String()
	}
	dst = AppendString(append(dst, byte(n.Kind)), text)
	for i, item := range n.Items {
		if n.Kind == Object {
			dst = AppendString(dst, n.Keys[i])
		}
		dst = item.AppendKey(dst)
	}
	return append(dst, ';')
}
