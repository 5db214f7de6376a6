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
	c.hash(&m.Directory)
	c.hash(&m.Lineage)
	c.optionalName(&m.Head.Branch)
	c.optionalName(&m.Head.Tag)
	c.check((m.Head.Branch == "") != (m.Head.Tag == ""), "HEAD must name either a branch or a tag")
	c.list(&m.Branches, maxRefs, c.branch)
	c.list(&m.Tags, maxRefs, c.tag)
	c.hashes(&m.Boundary, maxBoundary)
	c.text(&m.Isolation, maxCodeBytes)
	c.text(&m.dialect, maxCodeBytes)
}

func (c *coder) branch(b *ref.Branch) {
	c.array(7)
	c.name(&b.Name)
	c.hash(&b.ID)
	c.hash(&b.Root)
	c.hash(&b.Head)
	c.uint(&b.Nonce)
	c.optionalName(&b.Parent)
	c.hash(&b.Logic)
}

func (c *coder) tag(t *ref.Tag) {
	c.array(3)
	c.name(&t.Name)
	c.hash(&t.Object)
	c.hash(&t.Block)
}
