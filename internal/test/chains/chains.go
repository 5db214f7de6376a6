// Package chains builds chains of final blocks for tests, as delegates would, but without running any nodes.
package chains

import (
	"bytes"
	"slices"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Chain is a chain of blocks as a network's delegates make them. Each block records a state of the directory
// tree (package directorytree), also called the Tree of Life. All blocks of a Chain are final.
type Chain struct {
	Lineage object.Hash
	Branch  object.Hash
	Genesis []byte        // header of the repository's Directory; may be empty
	Blocks  []object.Hash // ids, lowest first

	delegates []key.Private
	tree      *directorytree.Tree
	history   directorytree.History
	changes   []lightclient.CertifiedHeader
}

// New returns a chain without blocks.
func New(lineage object.Hash, delegates ...key.Private) *Chain {
	return &Chain{Lineage: lineage, delegates: delegates, tree: &directorytree.Tree{}}
}

// Fork returns a copy of c that can be extended independently.
func (c *Chain) Fork() *Chain {
	fork := *c
	fork.Blocks, fork.changes = slices.Clone(c.Blocks), slices.Clone(c.changes)
	return &fork
}

// Keys returns the public keys of delegates in ascending order.
func Keys(delegates []key.Private) []key.Public {
	var all []key.Public
	for _, d := range delegates {
		all = append(all, d.Public())
	}
	slices.SortFunc(all, func(a, b key.Public) int { return bytes.Compare(a[:], b[:]) })
	return all
}

// Idle adds a block without content.
func (c *Chain) Idle() { c.add(object.Hash{}, c.delegates) }

// Skip adds the given number of placeholder blocks, which have IDs but no headers.
func (c *Chain) Skip(blocks int) {
	for range blocks {
		id := object.Sum(object.AppendUint(nil, c.history.Size()))
		c.Blocks, c.history = append(c.Blocks, id), c.history.Append(id)
	}
}

// Add adds a block that changes the directory tree to tree, and returns the proof that the block is final. If
// next is not empty, it replaces the delegates after this block.
func (c *Chain) Add(tree *directorytree.Tree, next ...key.Private) *lightclient.Finality {
	if len(next) == 0 {
		next = c.delegates
	}
	content := &directorytree.Content{Tree: tree.Hash(), History: c.history.Root(), Change: directorytree.Diff(c.tree, tree)}
	f := &lightclient.Finality{Genesis: c.Genesis, Changes: slices.Clone(c.changes), Content: content, History: c.history, Tree: tree}
	f.Last = c.add(object.Sum(content.Encode()), next)
	c.tree = tree
	return f
}

func (c *Chain) add(content object.Hash, next []key.Private) lightclient.CertifiedHeader {
	keys := Keys(c.delegates)
	h := consensus.Header{
		Lineage: c.Lineage, Branch: c.Branch, Height: c.history.Size() + 1, Slot: c.history.Size() + 1, TimeMillis: 1000 * (c.history.Size() + 1),
		Content: content, Delegates: consensus.HashKeys(keys), NextDelegates: consensus.HashKeys(Keys(next)), Producer: c.delegates[0].Public(),
	}
	if len(c.Blocks) > 0 {
		h.Parent = c.Blocks[len(c.Blocks)-1]
	}
	raw := h.Encode()
	out := lightclient.CertifiedHeader{Raw: raw, Certificate: c.certify(&h, object.Sum(raw)), Keys: keys}
	c.Blocks = append(c.Blocks, object.Sum(raw))
	c.history = c.history.Append(object.Sum(raw))
	if h.Delegates != h.NextDelegates {
		c.changes = append(c.changes, out)
	}
	c.delegates = next
	return out
}

// certify returns a certificate for h that a quorum of the delegates has signed, in the format of
// consensus/FORMAT.md.
func (c *Chain) certify(h *consensus.Header, id object.Hash) *consensus.Certificate {
	b := object.AppendUint(object.AppendArray(nil, 5), 1)
	b = object.AppendUint(object.AppendHash(b, h.Branch), h.Height)
	digest := object.Sum(object.AppendHash(object.AppendHash(b, id), h.Delegates))
	out := &consensus.Certificate{Branch: h.Branch, Height: h.Height, ID: id, Delegates: h.Delegates}
	signers := slices.Clone(c.delegates)
	slices.SortFunc(signers, func(a, b key.Private) int {
		x, y := a.Public(), b.Public()
		return bytes.Compare(x[:], y[:])
	})
	for _, s := range signers[:consensus.Quorum(len(signers))] {
		out.Signed = append(out.Signed,
			consensus.DelegateSignature{Key: s.Public(), Signature: s.Sign(consensus.DomainCertificate, h.Lineage, digest)})
	}
	return out
}
