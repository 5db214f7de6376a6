package transfer

import (
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// describe is the message that requests a repository's refs. It is answered by a description.
type describe struct{}

func (m *describe) size() int              { return 1 }
func (m *describe) append(b []byte) []byte { return appendHead(b, m, numberDescribe) }
func (m *describe) read(*object.Reader)    {}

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

func (m *description) size() int { return 10 }

func (m *description) append(b []byte) []byte {
	number := uint64(numberDescription)
	if m.IsEncrypted {
		number = numberEncryptedDescription
	}
	b = object.AppendHash(appendHead(b, m, number), m.Directory)
	b = object.AppendHash(b, m.Lineage)
	b = object.AppendText(b, string(m.Head.Branch))
	b = object.AppendText(b, string(m.Head.Tag))
	b = object.AppendList(b, m.Branches, appendBranch)
	b = appendHashes(appendTags(b, m.Tags), m.Boundary)
	return object.AppendText(object.AppendText(b, m.Isolation), m.dialect)
}

func (m *description) read(r *object.Reader) {
	m.Directory, m.Lineage = r.Hash(), r.Hash()
	m.Head.Branch = readOptionalName(r)
	if m.Head.Branch == "" {
		m.Head.Tag = readName(r)
	} else if r.Text(0) != "" {
		return
	}
	for n := r.Array(maxRefs); n > 0 && r.Err() == nil; n-- {
		m.Branches = append(m.Branches, readBranch(r))
	}
	m.Tags = readTags(r)
	if boundary := readHashes(r, maxBoundary); len(boundary) > 0 {
		m.Boundary = boundary
	}
	m.Isolation, m.dialect = r.Text(maxCodeBytes), r.Text(maxCodeBytes)
}

func appendBranch(b []byte, x ref.Branch) []byte {
	b = object.AppendArray(b, 7)
	b = object.AppendText(b, string(x.Name))
	b = object.AppendHash(b, x.ID)
	b = object.AppendHash(b, x.Root)
	b = object.AppendHash(b, x.Head)
	b = object.AppendUint(b, x.Nonce)
	b = object.AppendText(b, string(x.Parent))
	return object.AppendHash(b, x.Logic)
}

func readBranch(r *object.Reader) ref.Branch {
	r.ArrayOf(7)
	return ref.Branch{
		Name: readName(r), ID: r.Hash(), Root: r.Hash(), Head: r.Hash(), Nonce: r.Uint(), Parent: readOptionalName(r), Logic: r.Hash(),
	}
}

func appendTags(b []byte, tags []ref.Tag) []byte {
	b = object.AppendArray(b, len(tags))
	for _, t := range tags {
		b = object.AppendText(object.AppendArray(b, 3), string(t.Name))
		b = object.AppendHash(object.AppendHash(b, t.Object), t.Block)
	}
	return b
}

func readTags(r *object.Reader) []ref.Tag {
	var tags []ref.Tag
	for n := r.Array(maxRefs); n > 0 && r.Err() == nil; n-- {
		r.ArrayOf(3)
		tags = append(tags, ref.Tag{Name: readName(r), Object: r.Hash(), Block: r.Hash()})
	}
	return tags
}

// readName reads a name and refuses one that is not safe.
func readName(r *object.Reader) ref.Name {
	n := readOptionalName(r)
	if n == "" {
		r.Fail("%v", n.Check())
	}
	return n
}

func readOptionalName(r *object.Reader) ref.Name {
	n := ref.Name(r.Text(ref.NameMaxBytes))
	if n == "" || r.Err() != nil {
		return ""
	}
	if err := n.Check(); err != nil {
		r.Fail("%v", err)
	}
	return n
}
