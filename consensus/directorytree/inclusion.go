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
		return InclusionProof{appendBranch(nil, &b), append(t.branches.path(name), pathStep{side: 1, hash: t.tags.root()}, top)}, true
	}
	if g, known := t.Tag(name); known {
		return InclusionProof{appendTag(nil, &g), append(t.tags.path(name), pathStep{hash: t.branches.root()}, top)}, true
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
	var name ref.Name
	var block object.Hash
	switch n := r.Array(7); n {
	case 3:
		t := readTag(r)
		name, block = t.Name, t.Block
	case 7:
		b := readBranch(r)
		name, block = b.Name, b.Head
	default:
		r.Fail("neither a branch nor a tag has %d elements", n)
	}
	return name, block, r.End()
}

// Branch returns the branch that p proves. It returns false if p proves a tag or is malformed.
func (p InclusionProof) Branch() (ref.Branch, bool) {
	r := object.NewReader(p.record)
	r.ArrayOf(7)
	b := readBranch(r)
	return b, r.End() == nil
}

// Encode returns the canonical encoding of p.
func (p InclusionProof) Encode() []byte {
	b := object.AppendArray(nil, 2)
	b = object.AppendBytes(b, p.record)
	b = object.AppendArray(b, len(p.path))
	for _, s := range p.path {
		b = object.AppendArray(b, 2)
		b = object.AppendUint(b, uint64(s.side))
		b = object.AppendHash(b, s.hash)
	}
	return b
}

// DecodeInclusionProof decodes an inclusion proof. The caller compares Tree with the hash that it knows. The
// error wraps object.ErrMalformed.
func DecodeInclusionProof(data []byte) (InclusionProof, error) {
	if len(data) > MaxProofBytes {
		return InclusionProof{}, fmt.Errorf("%w: place of %d bytes", object.ErrMalformed, len(data))
	}
	r := object.NewReader(data)
	r.ArrayOf(2)
	p := InclusionProof{record: r.Bytes(1 << 10)}
	for range r.Array(maxSteps) {
		r.ArrayOf(2)
		p.path = append(p.path, pathStep{side: int(r.UintMax(1)), hash: r.Hash()})
		if r.Err() != nil {
			break
		}
	}
	return p, r.End()
}
