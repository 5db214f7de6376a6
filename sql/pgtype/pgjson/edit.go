package pgjson

import (
	"slices"
	"strconv"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
)

// Field returns the value of a key in an object, or nil. If the key is repeated, the last value wins.
func (n *Node) Field(key string) *Node {
	if n.Raw == "" {
		if at, ok := slices.BinarySearchFunc(n.Keys, key, compareKeys); ok {
			return n.Items[at]
		}
		return nil
	}
	for i, k := range slices.Backward(n.Keys) {
		if k == key {
			return n.Items[i]
		}
	}
	return nil
}

// Index returns an item of an array, or nil. A negative index counts from the end.
func (n *Node) Index(i int) *Node {
	if i < 0 {
		i += len(n.Items)
	}
	if n.Kind != Array || i < 0 || i >= len(n.Items) {
		return nil
	}
	return n.Items[i]
}

func parseIndex(step string) (int, bool) {
	i, err := strconv.ParseInt(strings.TrimLeft(step, " "), 10, 32)
	return int(i), err == nil
}

// Follow returns the value at the end of a path of keys and indexes, or nil.
func (n *Node) Follow(path []string) *Node {
	for _, step := range path {
		if i, ok := parseIndex(step); ok && n.Kind == Array {
			n = n.Index(i)
		} else {
			n = n.Field(step)
		}
		if n == nil {
			break
		}
	}
	return n
}

// Has reports whether n is an object with the key text, an array that contains the string text, or a string
// equal to text.
func (n *Node) Has(text string) bool {
	if n.Kind == Object {
		return n.Field(text) != nil
	}
	return slices.ContainsFunc(n.asList(), func(item *Node) bool { return item.Kind == String && item.Text == text })
}

func (n *Node) asList() []*Node {
	if n.Kind == Array {
		return n.Items
	}
	return []*Node{n}
}

// maxContainSteps bounds Contains, which compares each item of one array with each of the other.
const maxContainSteps = 1 << 25

// Contains is the operator @>.
func (n *Node) Contains(part *Node) bool {
	if n.Kind == Array && part.IsScalar() {
		part = &Node{Kind: Array, Items: part.asList()}
	}
	steps := 0
	return n.contains(part, &steps)
}

func (n *Node) contains(part *Node, steps *int) bool {
	*steps++
	if *steps > maxContainSteps {
		panic(pgparse.Errorf(pgparse.CodeLimit, "the JSON values are too large to test for containment"))
	}
	if n.Kind != part.Kind || n.IsScalar() {
		return n.Kind == part.Kind && compareNested(n, part) == 0
	}

	for i, wanted := range part.Items {
		candidates := n.Items
		if n.Kind == Object {
			candidates = []*Node{n.Field(part.Keys[i])}
		}
		if !slices.ContainsFunc(candidates, func(item *Node) bool { return item != nil && item.contains(wanted, steps) }) {
			return false
		}
	}
	return true
}

// Concat merges two objects, or concatenates any other two values as arrays.
func (n *Node) Concat(other *Node) *Node {
	CheckLimits(0, n.Size()+other.Size())
	if n.Kind == Object && other.Kind == Object {
		return NewObject(slices.Concat(n.Keys, other.Keys), slices.Concat(n.Items, other.Items))
	}
	return &Node{Kind: Array, Items: slices.Concat(n.asList(), other.asList())}
}

func invalidArgument(format string, args ...any) error {
	return pgparse.Errorf(pgparse.CodeInvalidArgument, format, args...)
}

// filter returns a copy of an array or object with the items that pass a test.
func (n *Node) filter(keeps func(i int) bool) *Node {
	if n.IsScalar() {
		panic(invalidArgument("cannot delete from scalar"))
	}
	result := &Node{Kind: n.Kind}
	for i, item := range n.Items {
		if !keeps(i) {
			continue
		}
		result.Items = append(result.Items, item)
		if n.Kind == Object {
			result.Keys = append(result.Keys, n.Keys[i])
		}
	}
	return result
}

// Without drops keys from an object, or strings from an array.
func (n *Node) Without(texts []string) *Node {
	isDropped := lists.SetOf(texts)
	return n.filter(func(i int) bool {
		if n.Kind == Object {
			return !isDropped[n.Keys[i]]
		}
		return n.Items[i].Kind != String || !isDropped[n.Items[i].Text]
	})
}

// WithoutIndex drops an item from an array.
func (n *Node) WithoutIndex(index int) *Node {
	if n.Kind == Object {
		panic(invalidArgument("cannot delete from object using integer index"))
	}
	return n.filter(func(i int) bool { return i != index && i != index+len(n.Items) })
}

// StripNulls drops the fields that are null, at all levels.
func (n *Node) StripNulls() *Node {
	if n.IsScalar() {
		return n
	}
	result := n.filter(func(i int) bool { return n.Kind == Array || n.Items[i].Kind != Null })
	for i, item := range result.Items {
		result.Items[i] = item.StripNulls()
	}
	return result
}

// Action selects the change that Edit makes at the end of a path.
type Action uint8

// The actions of Edit. Set, InsertBefore and InsertAfter add the value even if the last step of the path is
// missing.
const (
	Delete Action = iota
	Replace
	Set
	InsertBefore
	InsertAfter
)

// Edit returns a copy of a tree with a change at the end of a path.
func (n *Node) Edit(path []string, action Action, value *Node) *Node {
	if n.IsScalar() {
		panic(invalidArgument("cannot change a path in a scalar"))
	}
	if len(path) == 0 || len(n.Items) == 0 && action < Set {
		return n
	}
	if value != nil {
		CheckLimits(len(path)+value.Depth(), n.Size()+value.Size())
	}
	return n.edit(path, action, value)
}

func (n *Node) edit(path []string, action Action, value *Node) *Node {
	if n.IsScalar() {
		return n
	}
	at, exists := slices.BinarySearchFunc(n.Keys, path[0], compareKeys)
	if n.Kind == Array {
		index, ok := parseIndex(path[0])
		if !ok {
			panic(pgparse.Errorf(pgparse.CodeInvalidText, "path element is not an integer: %.40q", path[0]))
		}
		exists = n.Index(index) != nil
		if index < 0 {
			index += len(n.Items)
		}
		at = min(max(index, 0), len(n.Items))
	}

	result := &Node{Kind: n.Kind, Keys: n.Keys, Items: slices.Clone(n.Items)}
	switch {
	case !exists && (len(path) > 1 || action < Set):
	case len(path) > 1:
		result.Items[at] = n.Items[at].edit(path[1:], action, value)
	case action == Delete:
		return n.filter(func(i int) bool { return i != at })
	case exists && action <= Set:
		result.Items[at] = value
	case exists && n.Kind == Object:
		panic(invalidArgument("cannot replace existing key"))
	default:
		if exists && action == InsertAfter {
			at++
		}
		result.Items = slices.Insert(result.Items, at, value)
		if n.Kind == Object {
			result.Keys = slices.Insert(slices.Clone(n.Keys), at, path[0])
		}
	}
	return result
}
