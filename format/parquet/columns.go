package parquet

import (
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/deprecated"
	layout "github.com/parquet-go/parquet-go/format"

	"aergo/format"
	"aergo/table/value"
)

// role is what a leaf of the schema gives to a row.
type role uint8

const (
	single   role = iota // a field
	elements             // a field that is a list
	mapKeys              // the names of the entries of a map
	mapValue             // a field of each entry
	nested               // a part of a nestedColumn
)

// column is a leaf of the schema.
type column struct {
	name string // of its field, or of its map
	typ  parquet.Type
	role role
	// isDated says that the table has dates there, and not texts.
	isDated bool
	// entry is the definition level of an element of its list or map. One less says that there is none, and
	// less than that says that the list or map itself is null.
	entry int

	path, below []string // of a map's value: that of the map, and the rest below an entry

	nodes []*parquet.Column // from the top of the schema to the leaf
}

// schemaWalk goes through a schema. The library's tree has the levels, the file's list what groups mean.
type schemaWalk struct {
	rest    []layout.SchemaElement
	columns []column
	above   []*parquet.Column // the node at hand and its parents, without the root

	isNested   map[*parquet.Column]bool // by node at the top
	mapEntries map[*parquet.Column]bool // the repeated nodes of maps
}

// repetition is the list or map that a leaf is in.
type repetition struct {
	depth, level int // the length of the path to its repeated node, and that node's definition level
	isMap        bool
	first        int // its first column
}

// readSchema sets the reader's columns.
func (r *reader) readSchema(file *parquet.File) error {
	w := schemaWalk{rest: file.Metadata().Schema, isNested: map[*parquet.Column]bool{}, mapEntries: map[*parquet.Column]bool{}}
	if err := w.visit(file.Root(), nil, false); err != nil {
		return err
	}
	r.columns, r.mapEntries = w.columns, w.mapEntries
	for i := range r.columns {
		c := &r.columns[i]
		if len(c.nodes) == 0 || !w.isNested[c.nodes[0]] {
			continue
		}
		if len(r.nested) == 0 || r.nested[len(r.nested)-1].node != c.nodes[0] {
			r.nested = append(r.nested, &nestedColumn{node: c.nodes[0]})
		}
		last := r.nested[len(r.nested)-1]
		c.role, last.leaves = nested, append(last.leaves, i)
	}
	return nil
}

// visit adds the leaves below a node. in is nil outside lists and maps.
func (w *schemaWalk) visit(node *parquet.Column, in *repetition, isEntry bool) error {
	element, path := w.rest[0], node.Path()
	w.rest = w.rest[1:]
	if len(path) > 0 {
		w.above = append(w.above[:len(path)-1], node)
	}
	if node.Repeated() && len(path) > 0 {
		w.isNested[w.above[0]] = w.isNested[w.above[0]] || in != nil
		w.mapEntries[node] = isEntry
		in = &repetition{depth: len(path), level: node.MaxDefinitionLevel(), isMap: isEntry, first: len(w.columns)}
	}
	if node.Leaf() {
		return w.add(node, in)
	}
	_, isMap := element.LogicalType.Value.(*layout.MapType)
	if t := element.ConvertedType; t.Valid && (t.V == deprecated.Map || t.V == deprecated.MapKeyValue) {
		isMap = true
	}
	for _, child := range node.Columns() {
		if err := w.visit(child, in, isMap && !node.Repeated() && len(path) > 0); err != nil {
			return err
		}
	}
	return nil
}

func (w *schemaWalk) add(leaf *parquet.Column, in *repetition) error {
	c, path := column{typ: leaf.Type(), nodes: slices.Clone(w.above)}, leaf.Path()
	switch {
	case in == nil:
	case !in.isMap:
		c.role, c.entry, path = elements, in.level, withoutWrappers(path, in.depth)
	case len(w.columns) > in.first:
		c.role, c.entry, c.path, c.below = mapValue, in.level, path[:in.depth-1], path[in.depth+1:]
		path = c.path
	case len(path) == in.depth+1:
		c.role, c.entry, path = mapKeys, in.level, path[:in.depth-1]
	default:
		return unsupportedColumnError(path[0], "maps whose keys are groups")
	}
	if c.name = value.JoinPath(path...); len(path) == 1 {
		c.name = path[0] // a path that a name says is one
	}
	if strings.EqualFold(c.typ.String(), "INTERVAL") {
		return unsupportedColumnError(c.name, "intervals")
	}
	w.columns = append(w.columns, c)
	return nil
}

// unsupportedColumnError is the error about a column that has no place in a table.
func unsupportedColumnError(name, what string) error {
	return &format.Error{
		Err: format.NewError(format.ErrType, "column %q has %s, which are not supported; omit it, or convert it to JSON or text", name, what),
	}
}

// withoutWrappers returns the path of a leaf in a list without "list.element" and its like, which begin at a
// depth.
func withoutWrappers(path []string, depth int) []string {
	wrappers := []string{"list", "element", "item", "array", "bag", "array_element"}
	from := max(depth-1, 1)
	to := from
	for to < min(len(path), depth+1) && slices.Contains(wrappers, path[to]) {
		to++
	}
	return slices.Concat(path[:from], path[to:])
}
