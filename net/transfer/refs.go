package transfer

import (
	"aergo/repo"
	"aergo/repo/ref"
)

// describe is the message that requests a repository's refs. It is answered by a description.
type describe struct{}

func (m *describe) fields(c *coder) { c.begin(numberDescribe, 1) }

// maxBoundary is the maximum number of blocks in the boundary at which a shallow repository's history is cut
// off.
const maxBoundary = 1 << 13

// description holds a repository's refs, its boundary if it has one, and its default isolation level. The
// number of the message says whether the repository is encrypted.
type description struct {
	repo.RemoteRefs
	dialect string // ignored here, but aergo 0.7 takes the isolation level only together with a dialect
}

func newDescription(all repo.RemoteRefs) *description { return &description{all, "postgres"} }

func (m *description) fields(c *coder) {
	number := uint64(numberDescription)
	if m.IsEncrypted {
		number = numberEncryptedDescription
	}
	c.begin(number, 10)
	c.Hash(&m.Directory)
	c.Hash(&m.Lineage)
	c.optionalName(&m.Head.Branch)
	c.optionalName(&m.Head.Tag)
	c.check((m.Head.Branch == "") != (m.Head.Tag == ""), "HEAD must name either a branch or a tag")
	c.List(&m.Branches, maxRefs, c.branch)
	c.List(&m.Tags, maxRefs, c.tag)
	c.hashes(&m.Boundary, maxBoundary)
	c.Text(&m.Isolation, maxCodeBytes)
	c.Text(&m.dialect, maxCodeBytes)
}

func (c *coder) branch(b *ref.Branch) {
	c.Array(7)
	c.name(&b.Name)
	c.Hash(&b.ID)
	c.Hash(&b.Root)
	c.Hash(&b.Head)
	c.Uint(&b.Nonce)
	c.optionalName(&b.Parent)
	c.Hash(&b.Logic)
}

func (c *coder) tag(t *ref.Tag) {
	c.Array(3)
	c.name(&t.Name)
	c.Hash(&t.Object)
	c.Hash(&t.Block)
}
