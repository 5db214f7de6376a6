package state

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"aergo/internal/hint"
	"aergo/repo/object"
)

const (
	// MaxProofBytes is the maximum size of an encoded proof.
	MaxProofBytes = 64 << 20
	maxProofNodes = 1 << 20
	proofVersion  = 1
)

// ErrBadProof is wrapped when a proof does not belong to the given root.
var ErrBadProof = errors.New("invalid proof")

// Proof is the subset of a tree's nodes that is needed to look up some keys or to read a range. [Proof.Open]
// turns it into a partial Tree, so presence, absence, values, counts and ranges are all verified by the
// ordinary read methods. The zero Proof proves nothing.
//
// A partial tree cannot lie. Its nodes are looked up by their computed hashes, starting from a trusted root,
// so every node that a read visits is a node of the full tree. The read either takes the same path as it
// would there or fails with ErrNoNode.
//
// Say the root has the items d and g, for the leaves [a b c d] and [e g]. The root and the second leaf prove
// the value of e. They also prove that f is absent, since it could be in no other leaf. The root alone proves
// that z is absent. Looking up b in that proof fails.
type Proof struct {
	nodes [][]byte // in depth-first preorder, without duplicates
}

// Prove returns a proof of the value or absence of each key. The keys may be in any order.
func (t Tree) Prove(ctx context.Context, keys ...[]byte) (Proof, error) {
	sorted := slices.Clone(keys)
	slices.SortFunc(sorted, bytes.Compare)
	c := proofBuilder{tree: t, wanted: func(n *node, i int) bool {
		// Child i is needed if some key lies in (key of item i-1, key of item i].
		k := 0
		if i > 0 {
			k, _ = slices.BinarySearchFunc(sorted, i-1, func(key []byte, i int) int {
				if n.compare(i, key) >= 0 {
					return -1
				}
				return 1
			})
		}
		return k < len(sorted) && n.compare(i, sorted[k]) >= 0
	}}
	return c.collect(ctx)
}

// ProveRange returns a proof of exactly which rows have from <= key < to. A nil to means no upper bound.
func (t Tree) ProveRange(ctx context.Context, from, to []byte) (Proof, error) {
	c := proofBuilder{tree: t, wanted: func(n *node, i int) bool {
		// The range ends in the child that holds the first key that is not less than the upper bound to.
		return n.compare(i, from) >= 0 && (i == 0 || to == nil || n.compare(i-1, to) < 0)
	}}
	return c.collect(ctx)
}

type proofBuilder struct {
	tree   Tree
	wanted func(n *node, i int) bool
	nodes  [][]byte
	bytes  int
}

func (c *proofBuilder) collect(ctx context.Context) (Proof, error) {
	root, err := c.tree.rootNode(ctx)
	if err != nil {
		return Proof{}, err
	}
	if err := c.add(ctx, root); err != nil {
		return Proof{}, err
	}
	return Proof{nodes: c.nodes}, nil
}

func (c *proofBuilder) add(ctx context.Context, n *node) error {
	data := n.data
	c.nodes = append(c.nodes, data)
	c.bytes += len(data) + 9
	if c.bytes+16 > MaxProofBytes || len(c.nodes) > maxProofNodes {
		return fmt.Errorf("proof: %w of %d bytes", ErrTooLarge, MaxProofBytes)
	}
	if n.level == 0 {
		return nil
	}
	for i := range n.len() {
		if !c.wanted(n, i) {
			continue
		}
		child, err := c.tree.child(ctx, n, i)
		if err != nil {
			return err
		}
		if err := c.add(ctx, child); err != nil {
			return err
		}
	}
	return nil
}

// Append appends the encoding of p to dst.
func (p Proof) Append(dst []byte) []byte {
	dst = object.AppendArray(dst, 2)
	dst = object.AppendUint(dst, proofVersion)
	dst = object.AppendList(dst, p.nodes, object.AppendBytes)
	return dst
}

// DecodeProof parses the canonical encoding of a proof. The result points into data. The nodes are not
// verified until Open.
func DecodeProof(data []byte) (Proof, error) {
	if len(data) > MaxProofBytes {
		return Proof{}, hint.With(fmt.Errorf("proof of %d bytes: %w of %d", len(data), ErrTooLarge, MaxProofBytes),
			"the proof is too large to check; ask its sender for proofs of fewer rows each")
	}
	r := object.NewReader(data)
	r.ArrayOf(2)
	r.Version(proofVersion)
	p := Proof{nodes: make([][]byte, r.Array(maxProofNodes))}
	for i := range p.nodes {
		p.nodes[i] = r.Bytes(MaxNodeBytes)
	}
	if err := r.End(); err != nil {
		return Proof{}, fmt.Errorf("proof: %w", err)
	}
	return p, nil
}

// Root returns the root hash that p claims to belong to, or zero for the zero Proof.
func (p Proof) Root() object.Hash {
	if len(p.nodes) == 0 {
		return object.Hash{}
	}
	return object.Sum(p.nodes[0])
}

// Keys returns the keys in the leaves of p, in ascending order. It skips malformed nodes.
func (p Proof) Keys() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for _, data := range p.nodes {
			n, err := decode(data)
			for i := 0; err == nil && n.level == 0 && i < n.len(); i++ {
				if !yield(n.appendKey(nil, i)) {
					return
				}
			}
		}
	}
}

// Open returns the tree with the given root, backed only by the nodes of p. Reads return the same results as
// in the full tree, or ErrNoNode if they need a node that p lacks. Open fails with ErrBadProof if p has
// duplicate nodes or nodes that are not part of that tree, or if its nodes are not in the order of Tree.Walk.
func (p Proof) Open(root object.Hash) (Tree, error) {
	known := make(proofNodes, len(p.nodes))
	hashes := make([]object.Hash, len(p.nodes))
	for i, data := range p.nodes {
		hashes[i] = object.Sum(data)
		known[hashes[i]] = data
	}
	t := New(known, root)
	next := 0
	err := t.Walk(context.Background(), func(h object.Hash, level int) (bool, error) {
		if next == len(hashes) || hashes[next] != h {
			return false, nil
		}
		next++
		if level > 0 {
			return true, nil
		}
		_, err := decode(known[h])
		return false, err
	})
	switch {
	case err != nil:
		return Tree{}, hint.With(fmt.Errorf("%w: %w", ErrBadProof, err),
			"do not rely on what this proof claims; ask its sender for a new one")
	case next < len(hashes) || next == 0:
		return Tree{}, hint.With(fmt.Errorf("%w: node %d has no place below %s", ErrBadProof, next, root.Short()),
			"do not rely on what this proof claims; ask its sender for a new one")
	}
	return t, nil
}

type proofNodes map[object.Hash][]byte

func (p proofNodes) Get(_ context.Context, h object.Hash) ([]byte, error) {
	data, ok := p[h]
	if !ok {
		return nil, errNoNode(h)
	}
	return data, nil
}
