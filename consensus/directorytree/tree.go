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
		data = appendBranch(data[:0], &sorted[i])
		leaves[i] = newLeaf(sorted[i].Name, record{branch: &sorted[i]}, data)
	}
	return buildTrie(leaves)
}

func trieOfTags(sorted []ref.Tag) *trie {
	leaves := make([]*trie, len(sorted))
	var data []byte
	for i := range sorted {
		data = appendTag(data[:0], &sorted[i])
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
	b := object.AppendArray(make([]byte, 0, 64+192*t.branches.len()+128*t.tags.len()), 5)
	b = object.AppendUint(b, version)
	b = object.AppendHash(b, t.Service)
	b = object.AppendText(b, string(t.Default))
	b = appendBranches(b, t.branches.len(), t.Branches())
	return appendTags(b, t.tags.len(), t.Tags())
}

// DecodeTree decodes a tree. The error wraps object.ErrMalformed.
func DecodeTree(data []byte) (*Tree, error) {
	if len(data) > MaxTreeBytes {
		return nil, fmt.Errorf("%w: tree of %d bytes", object.ErrMalformed, len(data))
	}
	r := object.NewReader(data)
	r.ArrayOf(5)
	r.Version(version)
	service, defaultBranch, branches, tags := r.Hash(), readName(r), readBranches(r), readTags(r)
	if err := r.End(); err != nil {
		return nil, err
	}
	return NewTree(service, defaultBranch, branches, tags), nil
}

func appendBranches(b []byte, size int, all iter.Seq[ref.Branch]) []byte {
	b = object.AppendArray(b, size)
	for x := range all {
		b = appendBranch(b, &x)
	}
	return b
}

func appendBranch(b []byte, x *ref.Branch) []byte {
	b = object.AppendArray(b, 7)
	b = object.AppendText(b, string(x.Name))
	b = object.AppendHash(b, x.ID)
	b = object.AppendHash(b, x.Root)
	b = object.AppendHash(b, x.Head)
	b = object.AppendUint(b, x.Nonce)
	b = object.AppendText(b, string(x.Parent))
	return object.AppendHash(b, x.Logic)
}

func readBranches(r *object.Reader) []ref.Branch {
	var list []ref.Branch
	for range r.Array(MaxBranches) {
		r.ArrayOf(7)
		b := readBranch(r)
		if n := len(list); n > 0 && list[n-1].Name >= b.Name {
			r.Fail("branch %q is out of order", b.Name)
		}
		if r.Err() != nil {
			return nil
		}
		list = append(list, b)
	}
	return list
}

// readBranch decodes a branch from the elements of its CBOR array. The caller has already read the array's
// header.
func readBranch(r *object.Reader) ref.Branch {
	return ref.Branch{
		Name: readName(r), ID: r.Hash(), Root: r.Hash(), Head: r.Hash(), Nonce: r.Uint(), Parent: readOptionalName(r), Logic: r.Hash(),
	}
}

func appendTags(b []byte, size int, all iter.Seq[ref.Tag]) []byte {
	b = object.AppendArray(b, size)
	for x := range all {
		b = appendTag(b, &x)
	}
	return b
}

func appendTag(b []byte, x *ref.Tag) []byte {
	b = object.AppendArray(b, 3)
	b = object.AppendText(b, string(x.Name))
	b = object.AppendHash(b, x.Object)
	return object.AppendHash(b, x.Block)
}

func readTags(r *object.Reader) []ref.Tag {
	var list []ref.Tag
	for range r.Array(MaxTags) {
		r.ArrayOf(3)
		t := readTag(r)
		if n := len(list); n > 0 && list[n-1].Name >= t.Name {
			r.Fail("tag %q is out of order", t.Name)
		}
		if r.Err() != nil {
			return nil
		}
		list = append(list, t)
	}
	return list
}

// readTag reads the elements of a tag, after the head of its array.
func readTag(r *object.Reader) ref.Tag {
	return ref.Tag{Name: readName(r), Object: r.Hash(), Block: r.Hash()}
}

// maxNameBytes bounds an encoded name. ref.Name.Check has a lower limit.
const maxNameBytes = 256

func readName(r *object.Reader) ref.Name {
	name := readOptionalName(r)
	if r.Err() == nil && name == "" {
		r.Fail("%v", name.Check())
	}
	return name
}

func readOptionalName(r *object.Reader) ref.Name {
	name := ref.Name(r.Text(maxNameBytes))
	if r.Err() == nil && name != "" {
		if err := name.Check(); err != nil {
			r.Fail("%v", err)
		}
	}
	return name
}
