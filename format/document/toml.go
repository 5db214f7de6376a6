package document

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"

	"aergo/format"
	"aergo/table/value"
)

// TOML is the syntax of TOML.
var TOML Syntax = tomlSyntax{}

type tomlSyntax struct{}

// section locates a table or an array of tables, whose lines need not be adjacent.
type section struct {
	path      []string // path from the root
	hasHeader bool
	// A new key/value pair is inserted after the line that contains the offset tail, with prefix before its
	// name. tail is -1 for a table that is only implied by the headers of other tables.
	tail   int
	prefix []string
	parts  []span // the header and its pairs, or the pairs whose dotted names lead through the table
}

func (tomlSyntax) parse(text []byte, start int) (*node, error) {
	// The parser alone does not check that names are defined once.
	var all map[string]any
	if err := toml.Unmarshal(text[start:], &all); err != nil {
		return nil, tomlError(err)
	}

	root := &node{kind: mapping, section: &section{tail: start}}
	w := tomlWalk{text: text, start: start, root: root, table: root, members: map[memberKey]*entry{}}
	w.parser.Reset(text[start:])
	for w.parser.NextExpression() {
		if err := w.visit(w.parser.Expression()); err != nil {
			return nil, err
		}
	}
	if err := w.parser.Error(); err != nil {
		return nil, tomlError(err)
	}
	return root, nil
}

func tomlError(err error) error {
	out := &format.Error{Err: format.NewError(format.ErrSyntax, "not valid TOML: %s", strings.TrimPrefix(err.Error(), "toml: "))}
	if at, ok := errors.AsType[*toml.DecodeError](err); ok {
		out.Line, _ = at.Position()
	}
	return out
}

type tomlWalk struct {
	text      []byte
	start     int
	parser    unstable.Parser
	root      *node
	table     *node    // the table that the last header opened
	ancestors []*entry // the entries on the path to table
	members   map[memberKey]*entry
}

type memberKey struct {
	in   *node
	name string
}

func (w *tomlWalk) spanOf(n *unstable.Node) span {
	from := w.start + int(n.Raw.Offset)
	return span{from, from + int(n.Raw.Length)}
}

// namesOf returns the parts of a dotted name, as entries without values.
func (w *tomlWalk) namesOf(n *unstable.Node) (names []*entry) {
	for parts := n.Key(); parts.Next(); {
		at := w.spanOf(parts.Node())
		names = append(names, &entry{span: at, name: string(parts.Node().Data), nameEnd: at.to})
	}
	return names
}

// enter returns the member of a table that a part of a dotted name leads to, and creates it if necessary.
func (w *tomlWalk) enter(in *node, name *entry, k kind) *entry {
	if e := w.members[memberKey{in, name.name}]; e != nil {
		return e
	}
	name.value = &node{span: name.span, kind: k, section: &section{tail: -1}}
	if in.section != nil {
		name.value.section.path = append(slices.Clone(in.section.path), name.name)
	}
	w.members[memberKey{in, name.name}] = name
	in.entries = append(in.entries, name)
	return name
}

func (w *tomlWalk) visit(n *unstable.Node) error {
	var end int
	if n.Kind == unstable.KeyValue {
		if err := w.visitPair(w.table, n, len(w.ancestors)); err != nil {
			return err
		}
		end = w.spanOf(n).to
	} else {
		names := w.namesOf(n)
		if len(names) > maxDepth/2 {
			return depthError(w.text, names[0].from)
		}
		end = names[len(names)-1].to
		w.openTable(names, n.Kind == unstable.ArrayTable)
	}

	current := w.table.section
	current.tail = end
	if current.hasHeader {
		current.parts[0].to = end
	}
	for _, e := range w.ancestors {
		e.to = end
	}
	return nil
}

func (w *tomlWalk) openTable(names []*entry, isArray bool) {
	header := span{names[0].from, names[len(names)-1].to}
	w.table, w.ancestors = w.root, nil
	for i, name := range names {
		isNewItem := isArray && i == len(names)-1
		k := mapping
		if isNewItem {
			k = list
		}
		e := w.enter(w.table, name, k)
		w.ancestors = append(w.ancestors, e)
		if array := e.value; array.kind == list {
			if isNewItem {
				item := &node{span: header, kind: mapping, section: &section{path: array.section.path}}
				array.entries = append(array.entries, &entry{span: header, value: item})
			}
			e = array.entries[len(array.entries)-1]
			w.ancestors = append(w.ancestors, e)
		}
		w.table = e.value
	}
	w.table.section.hasHeader, w.table.section.parts = true, []span{header}
}

func (w *tomlWalk) visitPair(in *node, n *unstable.Node, depth int) (err error) {
	names, whole := w.namesOf(n), w.spanOf(n)
	last := names[len(names)-1]
	if depth+len(names) > maxDepth {
		return depthError(w.text, whole.from)
	}

	var prefix []string
	for _, name := range names[:len(names)-1] {
		in.isOpaque = in.isOpaque || in.isInline // a dotted name has no brackets to edit within
		e := w.enter(in, name, mapping)
		prefix = append(prefix, name.name)
		in, e.to = e.value, whole.to
		in.section.tail, in.section.prefix = whole.to, slices.Clone(prefix)
		in.section.parts = append(in.section.parts, whole)
	}
	from := last.nameEnd + bytes.IndexByte(w.text[last.nameEnd:], '=') + 1
	last.value, err = w.visitValue(n.Value(), from, depth+len(names))
	last.to = whole.to
	in.entries = append(in.entries, last)
	return err
}

// skipBlank returns the offset of the next token, skipping one comma.
func (w *tomlWalk) skipBlank(at int) int {
	walk := yamlWalk{text: w.text, at: at} // YAML has the same white space and comments
	walk.accept(",")
	walk.skipBlank()
	return walk.at
}

// visitValue returns the node for the value that begins at the first token after the offset from.
func (w *tomlWalk) visitValue(n *unstable.Node, from, depth int) (*node, error) {
	if depth > maxDepth {
		return nil, depthError(w.text, from)
	}
	if n.Kind != unstable.Array && n.Kind != unstable.InlineTable {
		out := tomlValue(n)
		out.span = w.spanOf(n)
		return out, nil
	}

	out := &node{span: span{from: w.skipBlank(from)}, kind: mapping, isInline: true}
	if n.Kind == unstable.Array {
		out.kind = list
	}
	at := out.from + 1
	for children := n.Children(); children.Next(); {
		child := children.Node()
		if out.kind == mapping {
			if err := w.visitPair(out, child, depth); err != nil {
				return nil, err
			}
			at = w.spanOf(child).to
			continue
		}
		item, err := w.visitValue(child, at, depth+1)
		if err != nil {
			return nil, err
		}
		out.entries, at = append(out.entries, &entry{span: item.span, value: item}), item.to
	}
	out.to = w.skipBlank(at) + 1
	return out, nil
}

func tomlValue(n *unstable.Node) *node {
	text := string(n.Data)
	switch n.Kind {
	case unstable.Bool:
		return &node{enc: value.AppendBool(nil, text == "true")}
	case unstable.Integer, unstable.Float:
		if number := parseNumber(strings.TrimPrefix(strings.ReplaceAll(text, "_", ""), "+")); value.IsNumber(number.enc) {
			return number
		}
	}
	return textNode(text)
}
