package directorytree

import (
	"cmp"
	"fmt"
	"slices"

	"aergo/internal/hint"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// MaxContentBytes bounds an encoded Content.
const MaxContentBytes = 1 << 20

// Content is the content of a block of the delegates' chain. It holds the block's change to the Tree of Life,
// and three hashes: of that tree, of the consensus engine's state, and of all earlier blocks. Its own hash is
// consensus.Header.Content. A block that is made without any work to do has no Content.
type Content struct {
	Tree    object.Hash // Tree.Hash after the block
	Engine  object.Hash // hash of consensus.Engine.State after the block's parent
	History object.Hash // History.Root of all blocks before this one
	Change  Change
}

// Change is the difference between two versions of the Tree of Life ([Tree]).
type Change struct {
	Service  object.Hash  // the new Directory block; zero if unchanged
	Default  ref.Name     // the new default branch; empty if unchanged
	Branches []ref.Branch // new and changed branches, sorted by name
	Tags     []ref.Tag    // new and changed tags, sorted by name
	Removed  []ref.Name   // names of removed branches and tags, ascending
}

// IsEmpty reports whether c changes nothing.
func (c *Change) IsEmpty() bool {
	return c.Service.IsZero() && c.Default == "" && len(c.Branches)+len(c.Tags)+len(c.Removed) == 0
}

// Diff returns the change from one tree to another.
func Diff(from, to *Tree) Change {
	var c Change
	if to.Service != from.Service {
		c.Service = to.Service
	}
	if to.Default != from.Default {
		c.Default = to.Default
	}
	gone := func(name ref.Name) {
		if !to.has(name) {
			c.Removed = append(c.Removed, name)
		}
	}
	from.branches.diff(to.branches, func(r record) { c.Branches = append(c.Branches, *r.branch) }, gone)
	from.tags.diff(to.tags, func(r record) { c.Tags = append(c.Tags, *r.tag) }, gone)
	slices.Sort(c.Removed)
	return c
}

func (t *Tree) has(name ref.Name) bool {
	_, branch := t.Branch(name)
	_, tag := t.Tag(name)
	return branch || tag
}

// With returns the tree after a change without checking it. The change's lists must be sorted by
// name. A name that is both removed and added is in the new tree.
func (t *Tree) With(c Change) *Tree {
	next := *t
	if !c.Service.IsZero() {
		next.Service = c.Service
	}
	next.Default = cmp.Or(c.Default, next.Default)
	for _, name := range c.Removed {
		next.branches, next.tags = next.branches.without(name), next.tags.without(name)
	}
	next.branches = next.branches.merge(trieOfBranches(slices.Clone(c.Branches)))
	next.tags = next.tags.merge(trieOfTags(slices.Clone(c.Tags)))
	return &next
}

// Apply returns the tree that results from applying c, a change received from another node. The error wraps
// ErrInvalid unless c is exactly the change that [Diff] computes between the old and the new tree.
func (t *Tree) Apply(c Change) (*Tree, error) {
	next := t.With(c)
	if _, known := next.Branch(next.Default); !known {
		return nil, hint.With(fmt.Errorf("%w: the default branch %q does not exist", ErrInvalid, next.Default),
			"nothing was changed; a network needs its default branch, so do not delete it")
	}
	for _, tag := range c.Tags {
		if _, both := next.Branch(tag.Name); both {
			return nil, hint.With(fmt.Errorf("%w: %q is both a branch and a tag", ErrInvalid, tag.Name),
				"nothing was changed; choose a name that is not in use; aergo branch and aergo tag list the names")
		}
	}
	for _, b := range c.Branches {
		if _, both := next.Tag(b.Name); both {
			return nil, hint.With(fmt.Errorf("%w: %q is both a branch and a tag", ErrInvalid, b.Name),
				"nothing was changed; choose a name that is not in use; aergo branch and aergo tag list the names")
		}
	}
	// Comparing with the recomputed Diff also rejects redundant and contradictory changes.
	if again := Diff(t, next); !sameChange(&again, &c) {
		return nil, fmt.Errorf("%w: the change has no effect, or contradicts itself", ErrInvalid)
	}
	return next, nil
}

func sameChange(a, b *Change) bool {
	return a.Service == b.Service && a.Default == b.Default && slices.Equal(a.Branches, b.Branches) &&
		slices.Equal(a.Tags, b.Tags) && slices.Equal(a.Removed, b.Removed)
}

func (c *Content) layout(code *object.Coder) {
	code.Versioned(9, version)
	code.Hash(&c.Tree)
	code.Hash(&c.Engine)
	code.Hash(&c.History)
	code.Hash(&c.Change.Service)
	codeOptionalName(code, &c.Change.Default)
	c.Change.codeRefs(code)
	for i, name := range code.Elements(&c.Change.Removed, MaxBranches+MaxTags) {
		codeName(code, name)
		if i > 0 && c.Change.Removed[i-1] >= *name {
			code.Fail("%q is out of order", *name)
		}
	}
}

// Encode returns the canonical encoding of c.
func (c *Content) Encode() []byte { return object.Encode(make([]byte, 0, 256), c.layout) }

// DecodeContent decodes the [Content] of a consensus block. The error wraps object.ErrMalformed.
func DecodeContent(data []byte) (*Content, error) {
	if len(data) > MaxContentBytes {
		return nil, fmt.Errorf("%w: content of %d bytes", object.ErrMalformed, len(data))
	}
	return object.DecodeNew(data, (*Content).layout)
}
