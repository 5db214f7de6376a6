package dtt

import (
	"bytes"

	"aergo/repo/object"
)

const formatVersion = 1

// The first element of an encoded inner node is its tag: 0 for a series, 1 for a parallel node, and tagCut.
// Other values are reserved.
const tagCut = 2

// Append appends the tree's record: [1, 9, transactions, root]. A leaf is encoded as its number of
// transactions. Any other node is an array of a tag for its kind, its children and, for a node made by
// [Halves], the values that it states in advance ([Claim]). See FORMAT.md.
func (t Tree) Append(b []byte) []byte {
	b = object.AppendArray(b, 4)
	b = object.AppendUint(b, formatVersion)
	b = object.AppendUint(b, uint64(object.KindTree))
	b = object.AppendUint(b, uint64(t.Len()))
	return t.Root().append(b)
}

func (n Node) append(b []byte) []byte {
	if n.Kind() == Leaf {
		return object.AppendUint(b, uint64(n.Len()))
	}
	elements := 1
	for range n.Children() {
		elements++
	}
	if n.Kind() == Cut {
		elements++
	}
	b = object.AppendArray(b, elements)
	b = object.AppendUint(b, uint64(n.Kind()-Series))
	for child := range n.Children() {
		b = child.append(b)
	}
	if n.Kind() != Cut {
		return b
	}
	b = object.AppendArray(b, 2*len(n.Claims()))
	for _, c := range n.Claims() {
		b = object.AppendUint(b, uint64(c.Unit))
		b = object.AppendBytes(b, c.Value)
	}
	return b
}

// Decode parses a tree. It accepts only the canonical encoding that Append produces; errors wrap
// object.ErrMalformed. The result does not point into b.
func Decode(b []byte) (Tree, error) {
	r := object.NewReader(b)
	r.ArrayOf(4)
	r.Version(formatVersion)
	if k := r.Uint(); r.Err() == nil && k != uint64(object.KindTree) {
		r.Fail("kind %d is not a tree", k)
	}
	d := decoder{Reader: r, total: uint32(r.UintMax(MaxTransactions))}
	if d.total == 0 {
		if count := r.Uint(); count != 0 {
			r.Fail("leaf of %d in a tree of no transactions", count)
		}
	} else {
		d.node(1, Leaf)
		if r.Err() == nil && d.read != d.total {
			r.Fail("leaves of %d in a tree of %d transactions", d.read, d.total)
		}
	}
	if err := r.End(); err != nil {
		return Tree{}, err
	}
	return Tree{d.nodes, d.cuts}, nil
}

type decoder struct {
	*object.Reader
	nodes       []node
	cuts        []cut
	claimed     int    // claims so far
	read, total uint32 // transactions in the leaves so far, and in the tree
}

// node reads the node at the given level under a parent of the given kind.
func (d *decoder) node(level int, parent NodeKind) {
	if level > MaxDepth || len(d.nodes) == MaxNodes {
		d.Fail("tree of more than %d levels or %d nodes", MaxDepth, MaxNodes)
		return
	}
	if d.Peek() != object.ItemArray {
		count := uint32(d.UintMax(uint64(d.total - d.read)))
		if d.Err() == nil && count == 0 {
			d.Fail("empty leaf")
		}
		d.nodes = append(d.nodes, node{first: d.read, count: count, end: uint32(len(d.nodes)) + 1, kind: Leaf})
		d.read += count
		return
	}
	elements := d.Array(MaxNodes)
	kind := Series + NodeKind(d.UintMax(tagCut))
	children := elements - 1
	if kind == Cut {
		children--
	}
	if d.Err() == nil && (children < 2 || kind == Cut && children > 2) {
		d.Fail("%v of %d children", kind, children)
	}
	if d.Err() == nil && kind == parent && kind != Cut {
		d.Fail("%v directly under %v", kind, parent)
	}
	at, first, number := len(d.nodes), d.read, len(d.cuts)
	d.nodes = append(d.nodes, node{first: first, kind: kind})
	if kind == Cut {
		d.cuts = append(d.cuts, cut{node: uint32(at)})
	}
	for ; children > 0 && d.Err() == nil; children-- {
		d.node(level+1, kind)
	}
	d.nodes[at].count, d.nodes[at].end = d.read-first, uint32(len(d.nodes))
	if kind == Cut && d.Err() == nil {
		d.cuts[number].claims = d.claims()
	}
}

// claims decodes the values that a [Cut] node states in advance (see [Claim]). They are stored as one array,
// in which each [Unit] number is followed by its value.
func (d *decoder) claims() []Claim {
	count := d.Array(2 * (MaxClaims - d.claimed))
	if d.Err() == nil && (count < 2 || count%2 != 0) {
		d.Fail("claims of %d elements", count)
	}
	var claims []Claim
	for ; count > 0 && d.Err() == nil; count -= 2 {
		c := Claim{Unit: Unit(d.UintMax(MaxUnits - 1)), Value: bytes.Clone(d.Bytes(MaxClaimBytes))}
		if n := len(claims); n > 0 && claims[n-1].Unit >= c.Unit {
			d.Fail("claims of units %d and %d out of order", claims[n-1].Unit, c.Unit)
		}
		claims = append(claims, c)
	}
	d.claimed += len(claims)
	return claims
}
