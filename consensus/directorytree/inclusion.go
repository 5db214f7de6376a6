package directorytree

import (
	"fmt"

	"aergo/repo/object"
	"aergo/repo/ref"
)

// MaxProofBytes bounds an encoded InclusionProof.
const MaxProofBytes = 64 << 10

// maxSteps is the maximum number of trie nodes on the path of an inclusion proof. A path is that long only if
// the trie branches at every bit of the name that is being proven.
const maxSteps = 8*ref.NameMaxBytes + 2

// InclusionProof proves that a branch or tag is in the Tree with a given hash. Its size grows with the
// logarithm of the number of branches.
type InclusionProof struct {
	record []byte     // encoded branch or tag
	path   []pathStep // from the record to the root
}

// pathStep is one step of a Merkle path: the hash of the sibling node, and the side that the sibling is on.
type pathStep struct {
	side int // 0 if the sibling is on the left, 1 if it is on the right
	hash object.Hash
}

// Prove returns the inclusion proof of a branch or tag, and false if there is none.
func (t *Tree) Prove(name ref.Name) (InclusionProof, bool) {
	top := pathStep{hash: leafHash(t.encodeTop())}
	if b, known := t.Branch(name); known {
		record := object.Encode(nil, func(c *object.Coder) { codeBranch(&b, c) })
		return InclusionProof{record, append(t.branches.path(name), pathStep{side: 1, hash: t.tags.root()}, top)}, true
	}
	if g, known := t.Tag(name); known {
		record := object.Encode(nil, func(c *object.Coder) { codeTag(&g, c) })
		return InclusionProof{record, append(t.tags.path(name), pathStep{hash: t.branches.root()}, top)}, true
	}
	return InclusionProof{}, false
}

// path returns the Merkle path of the named record: the hashes of the sibling nodes, from the record up to
// the root. The record must exist.
func (t *trie) path(name ref.Name) []pathStep {
	if t.isLeaf() {
		return nil
	}
	side := bitOf(name, t.bit)
	return append(t.halves[side].path(name), pathStep{side: 1 - side, hash: t.halves[1-side].hash})
}

// Tree returns the hash of the tree that p belongs to.
func (p InclusionProof) Tree() object.Hash {
	h := leafHash(p.record)
	for _, s := range p.path {
		if s.side == 0 {
			h = nodeHash(s.hash, h)
		} else {
			h = nodeHash(h, s.hash)
		}
	}
	return h
}

// Head returns the name of the branch or tag, and its block. The error wraps object.ErrMalformed.
func (p InclusionProof) Head() (ref.Name, object.Hash, error) {
	r := object.NewReader(p.record)
	switch n := r.Array(branchItems); n {
	case tagItems:
		t, err := object.Decode(p.record, codeTag)
		return t.Name, t.Block, err
	case branchItems:
		b, err := object.Decode(p.record, codeBranch)
		return b.Name, b.Head, err
	default:
		r.Fail("neither a branch nor a tag has %d elements", n)
		return "", object.Hash{}, r.Err()
	}
}

// Branch returns the branch that p proves. It returns false if p proves a tag or is malformed.
func (p InclusionProof) Branch() (ref.Branch, bool) {
	b, err := object.Decode(p.record, codeBranch)
	return b, err == nil
}

func (p *InclusionProof) layout(c *object.Coder) {
	c.Array(2)
	c.Bytes(&p.record, 1<<10)
	for _, s := range c.Elements(&p.path, maxSteps) {
		c.Array(2)
		c.UintMax(&s.side, 1)
		c.Hash(&s.hash)
	}
}

// Encode returns the canonical encoding of p.
func (p InclusionProof) Encode() []byte { return object.Encode(nil, p.layout) }

// DecodeInclusionProof decodes an inclusion proof. The caller compares Tree with the hash that it knows. The
// error wraps object.ErrMalformed.
func DecodeInclusionProof(data []byte) (InclusionProof, error) {
	if len(data) > MaxProofBytes {
		return InclusionProof{}, fmt.Errorf("%w: place of %d bytes", object.ErrMalformed, len(data))
	}
	return object.Decode(data, (*InclusionProof).layout)
}
