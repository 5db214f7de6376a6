package directorytree

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"

	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// ErrInvalid is wrapped by errors about changes that do not apply to a tree.
var ErrInvalid = problem.Explain(errors.New("invalid directory tree"), "the network's rules forbid this change to its branches or tags",
	"nothing was changed; if another delegate proposed it, tell its operator, whom aergo network status names")

// Bounds of a tree.
const (
	MaxBranches  = 1 << 16
	MaxTags      = 1 << 16
	MaxTreeBytes = 64 << 20
	version      = 1
)

// Tree holds the branches and tags of a repository after a block of the delegates' chain. It is immutable and
// shares memory with the tree that it was derived from. Use NewTree even for an empty tree.
type Tree struct {
	Service object.Hash // newest block of the Directory
	Default ref.Name    // branch that HEAD follows

	branches *trie
	tags     *trie
}

// NewTree returns a tree of branches and tags. It keeps the slices and sorts them.
func NewTree(service object.Hash, defaultBranch ref.Name, branches []ref.Branch, tags []ref.Tag) *Tree {
	slices.SortFunc(branches, func(a, b ref.Branch) int { return cmp.Compare(a.Name, b.Name) })
	slices.SortFunc(tags, func(a, b ref.Tag) int { return cmp.Compare(a.Name, b.Name) })
	return &Tree{Service: service, Default: defaultBranch, branches: trieOfBranches(branches), tags: trieOfTags(tags)}
}

func trieOfBranches(sorted []ref.Branch) *trie {
	leaves := make([]*trie, len(sorted))
	var data []byte
	for i := range sorted {
		data = object.Encode(data[:0], func(c *object.Coder) { codeBranch(&sorted[i], c) })
		leaves[i] = newLeaf(sorted[i].Name, record{branch: &sorted[i]}, data)
	}
	return buildTrie(leaves)
}

func trieOfTags(sorted []ref.Tag) *trie {
	leaves := make([]*trie, len(sorted))
	var data []byte
	for i := range sorted {
		data = object.Encode(data[:0], func(c *object.Coder) { codeTag(&sorted[i], c) })
		leaves[i] = newLeaf(sorted[i].Name, record{tag: &sorted[i]}, data)
	}
	return buildTrie(leaves)
}

// Branches returns an iterator over the branches, sorted by name.
func (t *Tree) Branches() iter.Seq[ref.Branch] {
	return func(yield func(ref.Branch) bool) {
		t.branches.each(func(leaf *trie) bool { return yield(*leaf.record.branch) })
	}
}

// Tags returns an iterator over the tags, sorted by name.
func (t *Tree) Tags() iter.Seq[ref.Tag] {
	return func(yield func(ref.Tag) bool) {
		t.tags.each(func(leaf *trie) bool { return yield(*leaf.record.tag) })
	}
}

// Branch returns the branch of a name, and false if there is none.
func (t *Tree) Branch(name ref.Name) (ref.Branch, bool) {
	if r, ok := t.branches.get(name); ok {
		return *r.branch, true
	}
	return ref.Branch{}, false
}

// Tag returns the tag of a name, and false if there is none.
func (t *Tree) Tag(name ref.Name) (ref.Tag, bool) {
	if r, ok := t.tags.get(name); ok {
		return *r.tag, true
	}
	return ref.Tag{}, false
}

// Hash returns the Merkle root that covers all of t.
func (t *Tree) Hash() object.Hash {
	return nodeHash(leafHash(t.encodeTop()), nodeHash(t.branches.root(), t.tags.root()))
}

// encodeTop returns the encoding of all fields of t except its branches and tags.
func (t *Tree) encodeTop() []byte {
	b := object.AppendArray(make([]byte, 0, 64), 3)
	b = object.AppendUint(b, version)
	b = object.AppendHash(b, t.Service)
	return object.AppendText(b, string(t.Default))
}

// Encode returns the canonical encoding of t.
func (t *Tree) Encode() []byte {
	all := Change{
		Service: t.Service, Default: t.Default,
		Branches: slices.AppendSeq(make([]ref.Branch, 0, t.branches.len()), t.Branches()),
		Tags:     slices.AppendSeq(make([]ref.Tag, 0, t.tags.len()), t.Tags()),
	}
	return object.Encode(make([]byte, 0, 64+192*len(all.Branches)+128*len(all.Tags)), all.treeLayout)
}

// DecodeTree decodes a tree. The error wraps object.ErrMalformed.
func DecodeTree(data []byte) (*Tree, error) {
	if len(data) > MaxTreeBytes {
		return nil, fmt.Errorf("%w: tree of %d bytes", object.ErrMalformed, len(data))
	}
	all, err := object.Decode(data, (*Change).treeLayout)
	if err != nil {
		return nil, err
	}
	return NewTree(all.Service, all.Default, all.Branches, all.Tags), nil
}

// treeLayout describes a whole tree, given as the change that makes it from nothing.
func (c *Change) treeLayout(code *object.Coder) {
	code.Versioned(5, version)
	code.Hash(&c.Service)
	codeName(code, &c.Default)
	c.codeRefs(code)
}

func (c *Change) codeRefs(code *object.Coder) {
	for i, b := range code.Elements(&c.Branches, MaxBranches) {
		codeBranch(b, code)
		if i > 0 && c.Branches[i-1].Name >= b.Name {
			code.Fail("branch %q is out of order", b.Name)
		}
	}
	for i, t := range code.Elements(&c.Tags, MaxTags) {
		codeTag(t, code)
		if i > 0 && c.Tags[i-1].Name >= t.Name {
			code.Fail("tag %q is out of order", t.Name)
		}
	}
}

// The lengths of the arrays that encode a branch and a tag.
const branchItems, tagItems = 7, 3

func codeBranch(b *ref.Branch, c *object.Coder) {
	c.Array(branchItems)
	codeName(c, &b.Name)
	c.Hash(&b.ID)
	c.Hash(&b.Root)
	c.Hash(&b.Head)
	c.Uint(&b.Nonce)
	codeOptionalName(c, &b.Parent)
	c.Hash(&b.Logic)
}

func codeTag(t *ref.Tag, c *object.Coder) {
	c.Array(tagItems)
	codeName(c, &t.Name)
	c.Hash(&t.Object)
	c.Hash(&t.Block)
}

// maxNameBytes bounds an encoded name. ref.Name.Check has a lower limit.
const maxNameBytes = 256

func codeName(c *object.Coder, name *ref.Name) {
	codeOptionalName(c, name)
	if *name == "" {
		c.Fail("%v", name.Check())
	}
}

func codeOptionalName(c *object.Coder, name *ref.Name) {
	c.Text(name, maxNameBytes)
	if c.IsDecoding() && *name != "" {
		if err := name.Check(); err != nil {
			c.Fail("%v", err)
		}
	}
}
